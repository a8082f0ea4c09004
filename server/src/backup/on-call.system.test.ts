import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ON_CALL_POLICY } from '@holdfast/api/operator-policies';
import { DR, type Site, sites } from './testing/sites.ts';

async function onCallToken(site: Site, type = 'batch'): Promise<string> {
  await site.call('POST', 'sys/policies/acl/on-call', { policy: ON_CALL_POLICY });
  return (await site.call('POST', 'auth/token/create-orphan', { type, policies: ['on-call'] })).auth
    .client_token;
}

async function backedUp(world: ReturnType<typeof sites>, site: Site) {
  await site.configure({ increment_interval: '1h' });
  await site.task('run');
  const time = world.pass();
  return async (token: string, dry_run = false): Promise<string> =>
    (await site.call('POST', `${DR}/backup/restore`, { name: 'main', time, dry_run }, token)).warnings.join();
}

test('the valid on-call token survives restores, and a revoked one stays invalid', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  const leaked = await onCallToken(a);
  const restore = await backedUp(world, a);
  await a.call('POST', 'sys/rotate/root', { revoke_batch_tokens: true });
  const tokens = [await onCallToken(a)];
  await a.call('POST', 'sys/rotate');
  for (let round = 0; round < 2; round++) {
    const token = await onCallToken(a);
    tokens.push(token);
    assert.doesNotMatch(await restore(token), /your token/i);
    for (const valid of tokens) await a.call('GET', `${DR}/put-back`, {}, valid);
    await assert.rejects(a.call('GET', `${DR}/put-back`, {}, leaked), /403/);
  }
});

test('a restore and its dry run say when the token or its policy is newer than the restore point', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  const restore = await backedUp(world, a);
  const batch = await onCallToken(a);
  assert.match(await restore(batch, true), /keeps working only if its policies/);
  assert.match(await restore(batch), /restored policies do not let your token/);
  const service = await onCallToken(a, 'service');
  assert.match(await restore(service, true), /the restore ends it/);
  assert.match(await restore(service), /has ended your token/);
});

test("on-call cannot name an endpoint for the server's own credentials", async (t) => {
  const a = await sites(t).start('a');
  const token = await onCallToken(a);
  const place = { aws_s3_bucket: 'backups', aws_s3_endpoint: 'https://127.0.0.1:1' };
  for (const path of ['files', 'load', 'restore'])
    await assert.rejects(a.call('POST', `${DR}/backup/${path}`, place, token), /403 .*own AWS credentials/);
});
