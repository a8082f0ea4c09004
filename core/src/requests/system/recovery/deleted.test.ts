import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Sites } from '../../../testing/sites.ts';

const DELETED = 'sys/recovery/deleted';

async function cluster() {
  const sites = new Sites();
  const site = await sites.add('a');
  const disable = async (path: string, type = 'kv') => {
    await site.write(path, { type });
    await sites.env.clock.advance(10);
    await site.send('delete', path);
  };
  const rows = async (namespace = '') =>
    (await site.read(namespace + DELETED)).rows('data.deleted', 'path', 'in_use');
  return { clock: sites.env.clock, site, disable, rows };
}

test('a tenant sees its own deletions, and none of its parent or of an earlier owner of its name', async () => {
  const { clock, site, disable, rows } = await cluster();
  await disable('sys/auth/people', 'userpass');
  assert.equal(Date.parse((await site.read(DELETED)).text('data.deleted.0.existed_at')), clock.now() - 1);
  await site.write('sys/namespaces/team');
  await disable('team/sys/mounts/kv');
  assert.deepEqual(await rows(), ['team/kv/ false', 'auth/people/ false']);
  assert.deepEqual(await rows('team/'), ['kv/ false']);
  await site.send('delete', 'sys/namespaces/team');
  await site.write('sys/namespaces/team');
  await site.write('sys/auth/people', { type: 'userpass' });
  assert.deepEqual(await rows(), ['team/ true', 'auth/people/ true']);
  assert.deepEqual(await rows('team/'), []);
});

test('only the newest deletions are kept', async () => {
  const { disable, rows } = await cluster();
  for (let n = 0; n <= 200; n++) await disable(`sys/mounts/m${n}`);
  const kept = await rows();
  assert.deepEqual([kept.length, kept[0], kept.at(-1)], [200, 'm200/ false', 'm1/ false']);
});
