import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecoveryWorld } from '../../../testing/recovery.ts';

test('a setting is recovered by its path, also to its defaults, and a refusal names the missing rule', async () => {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv-v2', pki: 'pki', 'auth/approle': 'approle' });
  await a.write('pki/config/urls', { ocsp_servers: 'https://old.test' });
  await a.write('sys/quotas/rate-limit/q', { path: 'kv/', rate: 1000 });
  const changes = {
    'kv/config': { cas_required: true },
    'pki/config/crl': { expiry: '48h' },
    'pki/config/urls': { ocsp_servers: 'https://new.test' },
    'sys/quotas/rate-limit/q': { path: 'kv/', rate: 2000 },
    'sys/mounts/kv/tune': { max_lease_ttl: '1h' },
    'sys/auth/approle/tune': { max_lease_ttl: '1h' },
  };
  const past = await world.snapshot(a);
  const reader = past.as(await world.token(a, { '*': 'read' }));
  for (const [path, body] of Object.entries(changes)) {
    const before = (await a.read(path)).at('data');
    await a.write(path, body);
    await assert.rejects(reader.recover(path), new RegExp(`403.*it needs "recover" on "${path}"`, 's'));
    assert.equal((await past.recover(path)).counts.update, 1, path);
    assert.deepEqual((await a.read(path)).at('data'), before, path);
  }
});
