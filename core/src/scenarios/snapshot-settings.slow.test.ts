import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CONFIG, MemoryDirectory } from '../backends/directory/testing/memory-directory.ts';
import type { Json } from '../model/logical/request.ts';
import { CONNECTION } from '../testing/backends/database.ts';
import { RecoveryWorld } from '../testing/recovery.ts';

const SECRET = 'never-shown';

const WRITES: Readonly<Record<string, Json>> = {
  'identity/entity/name/ann': { policies: 'a' },
  'identity/group/name/team': { policies: 'a' },
  'identity/oidc/config': { issuer: 'https://issuer.test' },
  'identity/oidc/key/k': { algorithm: 'EdDSA', allowed_client_ids: '*' },
  'identity/oidc/role/r': { key: 'k' },
  'identity/oidc/scope/s': { description: 'd' },
  'identity/oidc/assignment/a': {},
  'identity/oidc/provider/p': {},
  'sys/quotas/config': { enable_rate_limit_audit_logging: true },
  'sys/quotas/rate-limit/q': { path: 'pki/', rate: 1000 },
  'auth/aws/config/client': { access_key: 'id', secret_key: SECRET },
  'auth/cert/config': { disable_binding: true },
  'auth/kubernetes/config': { kubernetes_host: 'https://pods.test', disable_local_ca_jwt: true },
  'auth/ldap/config': { ...CONFIG, bindpass: SECRET },
  'aws/config/root': { access_key: 'id', secret_key: SECRET },
  'database/config/c': { ...CONNECTION, password: SECRET, verify_connection: false },
  'ldap/config': { ...CONFIG, bindpass: SECRET },
  'pki/config/crl': { expiry: '50h' },
  'transit/config/keys': { disable_upsert: true },
};

test('a snapshot shows identities, quotas and settings as they were, and none of their secrets', async () => {
  const world = new RecoveryWorld();
  world.outside = { ...world.accounts, directories: new MemoryDirectory() };
  const mounts = Object.keys(WRITES).flatMap((path) => /^(?!sys|identity)(.+)\/config/.exec(path)?.[1] ?? []);
  const { a } = await RecoveryWorld.with(
    Object.fromEntries(mounts.map((path) => [path, path.replace('auth/', '')])),
    world,
  );
  for (const [path, body] of Object.entries(WRITES)) await world.settle(a.write(path, body));
  await a.write('identity/oidc/client/c', { key: 'k' });
  await a.write('sys/quotas/lease-count/q', { path: 'pki/', max_leases: 5 });
  const mount_accessor = (await a.read('sys/auth/cert')).at('data.accessor');
  const alias = (await a.write('identity/entity-alias', { name: 'bob', mount_accessor })).text('data.id');
  const before = new Map<string, unknown>();
  for (const path of [...Object.keys(WRITES), `identity/entity-alias/id/${alias}`])
    before.set(path, (await a.read(path)).at('data') ?? assert.fail(path));
  const past = await world.snapshot(a);
  await world.remove(
    a,
    'identity/entity/name/ann',
    'identity/group/name/team',
    'identity/oidc/role/r',
    ...mounts.map((path) => (path.startsWith('auth/') ? `sys/${path}` : `sys/mounts/${path}`)),
  );
  for (const [path, data] of before) {
    const shown = await past.read(path);
    assert.deepEqual(shown, { status: 200, data }, path);
    assert.ok(!JSON.stringify(shown).includes(SECRET), path);
  }
  assert.equal((await past.read('sys/quotas/lease-count/q')).data?.['max_leases'], 5);
  for (const path of [
    'client/c',
    'token/r',
    'provider/p/authorize',
    'provider/p/userinfo',
    '.well-known/keys',
  ])
    assert.equal((await past.read(`identity/oidc/${path}`)).status, 400, path);
});
