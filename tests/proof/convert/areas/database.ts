/** The database secrets engine, with PostgreSQL and Redis. */
import assert from 'node:assert/strict';
import { until } from '../../../../tools/cluster/node.ts';
import { DATABASES } from '../../databases/servers.ts';
import type { Area } from '../area.ts';
import { mountEngine, renew, revoke } from '../engine.ts';

const SET_PASSWORD = `ALTER ROLE "{{username}}" PASSWORD '{{password}}'`;

const database: Area = async (source, { name, t, exported }) => {
  const [postgresql, redis] = await Promise.all([DATABASES.postgresql(t), DATABASES.redis(t)]);
  const { write, read, fill, sameReads, refuses } = await mountEngine(source, 'database', 'database');
  await source.must('POST', 'sys/policies/password/database', {
    policy: 'length = 31\nrule "charset" { charset = "abcdef" }',
  });
  const creation_statements = postgresql.creation;
  const unused = { verify_connection: false, connection_url: '{{username}}:{{password}}@tcp(127.0.0.1:9)/' };
  const manager = await postgresql.addUser('manager');
  await postgresql.run('ALTER ROLE manager SUPERUSER; CREATE ROLE reports LOGIN; CREATE ROLE yearly LOGIN');
  const paths = await fill({
    'config/full': {
      ...postgresql.config,
      ...manager,
      allowed_roles: 'web,gone,reports,year*',
      password_policy: 'database',
      root_rotation_statements: SET_PASSWORD,
      username_template: 'app-{{random 20}}',
      password_authentication: 'scram-sha-256',
      max_open_connections: '3',
      max_idle_connections: 2,
      max_connection_lifetime: '90s',
      disable_escaping: false,
      backend: 'database',
    },
    // The database takes the new password, and the source does not learn of it.
    'config/cut': {
      ...postgresql.config,
      ...(await postgresql.addUser('cut')),
      allowed_roles: '*',
      root_rotation_statements: `${SET_PASSWORD}; COMMIT; SELECT 1/0`,
    },
    'config/redis': {
      ...redis.config,
      ...(await redis.addUser('manager')),
      allowed_roles: '*',
      ...(name === 'openbao' && { plugin_name: 'valkey-database-plugin' }),
    },
    'config/mysql': {
      ...unused,
      plugin_name: 'mysql-database-plugin',
      tls_server_name: 'db',
      tls_skip_verify: 'true',
      // Holdfast encrypts because of these fields, so an export would add it.
      ...(exported && { connection_url: `${unused.connection_url}?tls=skip-verify` }),
    },
    'config/aurora': { ...unused, plugin_name: 'mysql-aurora-database-plugin' },
    'roles/web': {
      db_name: 'full',
      creation_statements,
      default_ttl: '1h',
      max_ttl: '5h',
      credential_config: { password_policy: 'database' },
      revocation_statements: ['DROP OWNED BY "{{name}}"', 'DROP ROLE "{{name}}"'],
      rollback_statements: 'DROP ROLE IF EXISTS "{{name}}"',
      renew_statements: `ALTER ROLE "{{name}}" VALID UNTIL '{{expiration}}'`,
    },
    'roles/cut': { db_name: 'cut', creation_statements },
    'roles/cache': { db_name: 'redis', creation_statements: redis.creation },
    'roles/keys': {
      db_name: 'mysql',
      credential_type: 'rsa_private_key',
      credential_config: { key_bits: 3072 },
    },
    'static-roles/reports': {
      db_name: 'full',
      username: 'reports',
      rotation_period: '24h',
      rotation_statements: SET_PASSWORD,
      credential_config: { password_policy: 'database' },
    },
    'static-roles/yearly': {
      db_name: 'full',
      username: 'yearly',
      ...(name === 'openbao'
        ? { rotation_period: '8760h' }
        : { rotation_schedule: `0 3 1 ${1 + ((new Date().getMonth() + 6) % 12)} *`, rotation_window: '2h' }),
    },
  });
  await write(source, 'roles/gone', {
    db_name: 'full',
    creation_statements,
    revocation_statements: `ALTER ROLE "{{name}}" NOLOGIN`,
  });
  await write(source, 'rotate-root/full');
  // OpenBao rolls its intent back with the request, and loses that password itself.
  if (name !== 'openbao') await refuses(source, 'rotate-root/cut', {}, /division by zero/);
  const lease = (role: string) => source.must('GET', `database/creds/${role}`);
  const [web, gone, cache] = [await lease('web'), await lease('gone'), await lease('cache')];
  await source.must('DELETE', 'database/roles/gone');
  const reports = await read(source, 'static-creds/reports');

  return {
    'connections, roles and passwords read the same': await sameReads(
      [...paths, 'static-creds/reports', 'static-creds/yearly'],
      // OpenBao does not show verify_connection.
      ['ttl', ...(exported && name === 'openbao' ? ['verify_connection'] : [])],
    ),
    async 'a rotated root password creates users, also when its rotation was cut off'(target) {
      // The target of an export finishes the rotation within a minute, unless Holdfast already has.
      if (exported)
        await until(
          'the root password works',
          async () => (await target.statusOf('database/creds/cut')) === 200,
          90_000,
        );
      for (const role of ['web', 'cut'])
        assert.ok(await postgresql.letsIn(await read(target, `creds/${role}`)), role);
      assert.ok(await redis.letsIn(await read(target, 'creds/cache')));
    },
    async 'a static role keeps its password until it is rotated'(target) {
      assert.ok(await postgresql.letsIn(reports));
      assert.ok((await read(target, 'static-creds/reports')).ttl <= reports.ttl);
      await write(target, 'rotate-role/reports');
      assert.ok(await postgresql.letsIn(await read(target, 'static-creds/reports')));
      assert.ok(!(await postgresql.letsIn(reports)));
    },
    async 'leases are renewed and revoked, also without their role'(target) {
      assert.equal(await renew(target, web, 7200), 7200);
      assert.deepEqual(
        await postgresql.run(
          `SELECT rolvaliduntil > now() + '90 min' FROM pg_roles WHERE rolname = '${web.data.username}'`,
        ),
        ['true'],
      );
      for (const [server, held] of [
        [postgresql, web],
        [postgresql, gone],
        [redis, cache],
      ] as const) {
        assert.ok(await server.letsIn(held.data));
        await revoke(target, held);
        assert.ok(!(await server.letsIn(held.data)));
        assert.equal((await server.users()).includes(held.data.username), held === gone);
      }
    },
  };
};
export default database;
