import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyCluster, exported, roundTrip } from '../../../testing/convert/exported.ts';

test('a key returns with its codes, and a used code is named while it is valid', async (t) => {
  const cluster = await emptyCluster(t);
  const { site, env } = cluster;
  await site.write('sys/mounts/totp', { type: 'totp' });
  await site.write('totp/keys/ann', {
    key: 'mfrgg',
    issuer: 'shop',
    algorithm: 'SHA512',
    digits: 8,
    period: 2,
  });
  const code = (await site.read('totp/code/ann')).at('data.code');
  await site.write('totp/code/ann', { code });
  const { back, losses, warnings } = await roundTrip(t, cluster);
  assert.deepEqual(losses, []);
  assert.match(warnings.join(), /totp\/keys\/ann: a code that was just used/);
  for (const path of ['totp/keys/ann', 'totp/code/ann'])
    assert.deepEqual((await back.site.read(path)).at('data'), (await site.read(path)).at('data'));
  await env.clock.advance(4000);
  assert.doesNotMatch((await exported(site)).warnings.join(), /just used/);
});
