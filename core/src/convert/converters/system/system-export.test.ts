import assert from 'node:assert/strict';
import { test } from 'node:test';
import { putLock } from '../../../backends/auth/lockout/locks.ts';
import { text } from '../../../base/bytes.ts';
import { certify } from '../../../base/x509/testing/authority.ts';
import { SECONDARIES_PREFIX } from '../../../replication/performance/rows.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import { emptyCluster, exported, roundTrip } from '../../../testing/convert/exported.ts';
import { entries } from '../../../testing/convert/exported-entries.ts';

const ofSystem = (findings: readonly string[]) =>
  findings.filter((line) => line.includes('sys/')).map((line) => line.split(':')[0]);

test('settings and rate limits return, and the target sets its own rotation', async (t) => {
  const cluster = await emptyCluster(t);
  const settings = {
    'sys/config/cors': { allowed_origins: ['https://app.example'], allowed_headers: ['X-App'] },
    'sys/config/ui/headers/X-App': { values: ['a'] },
    'sys/quotas/config': {
      rate_limit_exempt_paths: [],
      absolute_rate_limit_exempt_paths: ['a'],
      enable_rate_limit_audit_logging: true,
    },
    'sys/quotas/rate-limit/all': { rate: 1000 },
    'sys/quotas/rate-limit/tools': { path: 'sys/tools/*', rate: 5.5, interval: '1m', block_interval: '1h' },
  };
  for (const [path, body] of Object.entries(settings)) await cluster.site.write(path, body);
  await cluster.site.write('sys/rotate/config', { interval: '48h', max_operations: 2_000_000 });
  const { back, losses, notes, report } = await roundTrip(t, cluster, { isDryRun: true });
  assert.deepEqual([losses, ofSystem(notes)], [[], []]);
  for (const path of Object.keys(settings))
    assert.deepEqual((await back.site.read(path)).at('data'), (await cluster.site.read(path)).at('data'));
  assert.deepEqual(report.preparations, [
    { path: 'sys/rotate/config', body: { max_operations: 2_000_000, interval: 48 * 3600, enabled: true } },
  ]);
});

test('quotas and password policies that the target cannot obey are losses', async (t) => {
  const cluster = await emptyCluster(t);
  const charset = String.fromCodePoint(...Array.from({ length: 257 }, (_, n) => 0x4e00 + n));
  const writes = {
    'sys/namespaces/team': {},
    'sys/auth/hub': { type: 'github' },
    'sys/policies/password/wide': { policy: `length = 8\nrule "charset" { charset = "${charset}" }` },
    'sys/quotas/config': { absolute_rate_limit_exempt_paths: ['a'] },
    'sys/quotas/lease-count/leases': { max_leases: 5 },
    'sys/quotas/rate-limit/grouped': { rate: 900, group_by: 'entity_then_ip', secondary_rate: 800 },
    'sys/quotas/rate-limit/hub': { path: 'auth/hub', rate: 1 },
    'team/sys/quotas/rate-limit/own': { rate: 1000 },
  };
  for (const [path, body] of Object.entries(writes)) await cluster.site.write(path, body);
  const { back, losses, notes } = await roundTrip(t, cluster, { product: 'openbao' });
  assert.deepEqual(
    ofSystem(losses).sort(),
    Object.keys(writes)
      .slice(2)
      .filter((path) => !path.endsWith('hub')),
  );
  assert.deepEqual(ofSystem(notes), ['sys/quotas/rate-limit/hub']);
  assert.deepEqual((await back.call('list', 'sys/quotas/rate-limit/')).at('data.keys'), ['grouped']);
  assert.equal((await back.site.read('sys/quotas/rate-limit/grouped')).at('data.rate'), 800);
});

test('a lock ends at the same time on the target, and one that it cannot store keeps its mount out', async (t) => {
  const { site, env } = await emptyCluster(t);
  const lock = async (mount: string, user: string, until: number) => {
    const accessor = String((await site.read(`sys/auth/${mount}`)).at('data.accessor'));
    await site.vault.core.store.transact(async (tx) => putLock(tx, env, accessor, { user, until }));
    return `core/login/lockedUsers/root/${accessor}/${user}`;
  };
  for (const mount of ['users', 'odd']) await site.write(`sys/auth/${mount}`, { type: 'userpass' });
  const seconds = Math.ceil(env.clock.now() / 1000);
  const [ann, bob] = [await lock('users', 'ann', (seconds + 3600) * 1000), await lock('users', 'bob', 1)];
  await lock('odd', 'a/../b', (seconds + 60) * 1000);
  const { target, losses } = await exported(site);
  assert.equal(text((await target.get(ann)) ?? assert.fail()), String(seconds + 3600 - 15 * 60));
  assert.equal(await target.get(bob), undefined);
  assert.match(losses.join('\n'), /^auth\/odd\/: the mount is not exported: .*locked users[^\n]*$/);
});

test('deleted mounts and performance secondaries are reported once', async (t) => {
  const { site } = await emptyCluster(t);
  for (const name of ['a', 'b']) {
    await site.write(`sys/mounts/${name}`, { type: 'kv' });
    await site.send('delete', `sys/mounts/${name}`);
    await site.vault.core.store.transact(async (tx) => putJson(tx, SECONDARIES_PREFIX + name, { id: name }));
  }
  const { losses, notes } = await exported(site);
  assert.deepEqual([ofSystem(losses), ofSystem(notes)], [['sys/replication/performance'], ['sys/mounts']]);
});

test("no mount in a namespace arrives configured for the server's own credentials", async (t) => {
  const cluster = await emptyCluster(t);
  const { pem } = await certify('CN=Root', { authority: {} });
  const database = { plugin_name: 'postgresql-database-plugin', verify_connection: false };
  const urls = {
    socket: 'postgresql://u@/d?host=/run/postgresql',
    file: 'postgresql://u@db/d?sslkey=/etc/key',
    remote: 'postgresql://u@db/d?sslrootcert=system',
  };
  await cluster.site.write('sys/namespaces/team');
  for (const home of ['', 'team/']) {
    await cluster.site.write(`${home}sys/mounts/db`, { type: 'database' });
    for (const [name, connection_url] of Object.entries(urls))
      await cluster.site.write(`${home}db/config/${name}`, { ...database, connection_url });
    await cluster.site.write(`${home}sys/auth/k8s`, { type: 'kubernetes' });
    await cluster.site.write(`${home}auth/k8s/config`, {
      kubernetes_host: 'https://k8s',
      kubernetes_ca_cert: pem,
    });
  }
  const result = await exported(cluster.site, { product: 'openbao' });
  assert.deepEqual(
    result.losses.map((line) => line.split(':')[0]),
    ['team/db/config/file', 'team/db/config/socket'],
  );
  assert.match(result.warnings.join('\n'), /^team\/: .*the server's own credentials/m);
  for (const [key, isConfined] of [
    [/^auth\/[^/]+\/config$/, false],
    [/^namespaces\/.*auth\/[^/]+\/config$/, true],
  ] as const)
    assert.equal((await entries(result, key))[0].disable_local_ca_jwt, isConfined);
});

test('a rate limit on a name that ignores case gets a warning', async (t) => {
  const { site } = await emptyCluster(t);
  await site.write('sys/auth/people', { type: 'userpass' });
  for (const [name, path] of Object.entries({ one: 'login/admin', all: 'login/*', mount: '' }))
    await site.write(`sys/quotas/rate-limit/${name}`, { path: `auth/people/${path}`, rate: 3 });
  const { warnings } = (await exported(site)).report;
  assert.deepEqual(
    warnings.map(({ paths }) => paths),
    [['sys/quotas/rate-limit/one']],
  );
});
