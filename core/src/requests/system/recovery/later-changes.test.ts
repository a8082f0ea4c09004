import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecoveryWorld } from '../../../testing/recovery.ts';

test('a recovered namespace names the later secrets and mounts that it lacks, and keeps a tightened quota', async () => {
  const { world, a } = await RecoveryWorld.with({});
  await a.write('sys/namespaces/team');
  await a.write('team/sys/mounts/kv', { type: 'kv-v2' });
  for (const name of ['same', 'changed']) await a.write(`team/kv/data/${name}`, { data: { v: 1 } });
  await a.write('sys/quotas/rate-limit/q', { path: 'team/kv/', rate: 1000 });
  const past = await world.snapshot(a);
  for (const name of ['changed', 'new']) await a.write(`team/kv/data/${name}`, { data: { v: 2 } });
  await a.write('team/sys/mounts/transit', { type: 'transit' });
  await a.write('sys/quotas/rate-limit/q', { path: 'team/kv/', rate: 10 });
  await world.remove(a, 'sys/namespaces/team');
  const blind = past.as(await world.token(a, { 'sys/namespaces/team': 'recover sudo' }));
  const { left_out } = await blind.send({ path: 'team/', dry_run: true });
  assert.deepEqual(
    left_out.map(({ path }) => path),
    ['team/sys/', 'team/kv/'],
  );
  const { dry } = await past.recover('team/');
  assert.deepEqual(
    dry.left_out.map(({ path }) => path),
    ['team/transit/', 'team/kv/data/changed', 'team/kv/data/new'],
  );
  assert.equal((await a.read('sys/quotas/rate-limit/q')).at('data.rate'), 10);
});
