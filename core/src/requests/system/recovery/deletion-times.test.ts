import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RecoveryChanges } from '@holdfast/api/recovery';
import { rfc3339 } from '../../../base/time.ts';
import { dropWal, RecoveryWorld } from '../../../testing/recovery.ts';

async function cluster() {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv-v2', plain: 'kv', 'auth/people': 'userpass' });
  for (const name of ['team', 'gone']) await a.write(`sys/namespaces/${name}`);
  await a.write('team/sys/mounts/kv', { type: 'kv' });
  await a.write('team/sys/policies/acl/app', { policy: 'path "a" { capabilities = ["read"] }' });
  for (const path of ['kv/data/soft', 'kv/data/hard', 'kv/data/destroyed', 'plain/a', 'plain/b', 'team/kv/a'])
    await a.write(path, { data: { v: 1 } });
  const { id } = await world.snapshot(a);
  /** Gives the simulated time of the request. */
  const remove = async (path: string, body?: { readonly versions: number[] }) => {
    await world.env.clock.advance(5000);
    const time = rfc3339(world.env.clock.now());
    await (body ? a.write(path, body) : a.send('delete', path));
    return time;
  };
  const changes = async () => {
    const answer = await world.settle(a.send('read', 'sys/recovery/changes', { snapshot_id: id }));
    return (answer.at('data') as RecoveryChanges).changes;
  };
  const times = async () => Object.fromEntries((await changes()).map((one) => [one.path, one.deleted_at]));
  return { a, remove, changes, times };
}

test('each kind of deletion has its own time, and a change has none', async () => {
  const { a, remove, times } = await cluster();
  const expected = {
    'kv/data/soft': await remove('kv/data/soft'),
    'kv/data/hard': await remove('kv/metadata/hard'),
    'kv/data/destroyed': await remove('kv/destroy/destroyed', { versions: [1] }),
    'team/kv/a': await remove('team/kv/a'),
    'team/sys/policies/acl/app': await remove('team/sys/policies/acl/app'),
    'auth/people/': await remove('sys/auth/people'),
    'gone/': await remove('sys/namespaces/gone'),
    'plain/a': undefined,
  };
  await remove('plain/a');
  await a.write('plain/a', { v: 2 });
  await a.write('kv/metadata/soft', { max_versions: 3 });
  assert.deepEqual(await times(), expected);
});

test('the last deletion of a path counts, also in a long WAL', async () => {
  const { a, remove, times } = await cluster();
  const early = await remove('plain/b');
  await remove('plain/a');
  for (let v = 0; v < 1100; v++) await a.write('plain/a', { v });
  const late = await remove('plain/a');
  assert.deepEqual(await times(), { 'plain/a': late, 'plain/b': early });
});

test('without its WAL entry, a deletion is only known to follow the snapshot', async () => {
  const { a, remove, changes } = await cluster();
  const time = await remove('plain/a');
  await a.write('plain/b', { v: 2 });
  await dropWal(a);
  const [deleted, changed] = await changes();
  assert.equal(deleted?.deleted_at, undefined);
  assert.ok(Date.parse(deleted?.deleted_after ?? '') < Date.parse(time));
  assert.deepEqual(changed, { path: 'plain/b', kind: 'secret', change: 'changed', recoverable: true });
});
