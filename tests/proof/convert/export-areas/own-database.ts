/** What Holdfast's drivers accept and the Go plugins do not, and rotations that are unfinished at the export. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { Site } from '../../../../tools/cluster/builder.ts';
import { until } from '../../../../tools/cluster/node.ts';
import { DATABASES } from '../../databases/servers.ts';
import { type ExportArea, findingAt } from '../area.ts';
import { mountEngine, renew, revoke } from '../engine.ts';

const MOUNT = 'own-database';
const SET_PASSWORD = `ALTER ROLE "{{name}}" PASSWORD '{{password}}'`;
const SCHEDULES = ['30 4 * * 7', '59 */5 1,15 * MON-wed', '10-50/20 23 2 JAN,jul *'];

const ownDatabase: ExportArea = async (source, { name, t, exported }) => {
  const [postgresql, mariadb, redis] = await Promise.all([
    DATABASES.postgresql(t),
    DATABASES.mariadb(t),
    DATABASES.redis(t),
  ]);
  const { write, read, fill, refuses } = await mountEngine(source, MOUNT, 'database');
  const caOf = ({ tls }: typeof redis) => readFileSync(tls.caFile, 'utf8');
  const [, port] = /:(\d+)\//.exec(String(postgresql.config['connection_url'])) ?? [];
  const bare = `postgresql://127.0.0.1:${port}/vault`;
  const connection = async (username: string, fields: object = {}) => {
    const login = await postgresql.addUser(username);
    await postgresql.run(`ALTER ROLE ${username} SUPERUSER`);
    return { ...postgresql.config, ...login, allowed_roles: '*', ...fields };
  };
  const statics = ['held', 'often', ...SCHEDULES.map((_, at) => `dated${at}`)];
  await postgresql.run(statics.map((user) => `CREATE ROLE ${user} LOGIN`).join(';'));
  await postgresql.run('CREATE TABLE gate AS SELECT 1 AS open');
  const creation_statements = postgresql.creation;
  const cache = await redis.addUser('manager');
  await fill({
    'config/bare': await connection('bare', { connection_url: `${bare}?keepalives=1` }),
    'config/words': await connection('words', {
      connection_url: `host=127.0.0.1 port=${port} dbname=vault user=words`,
    }),
    'config/trusted': await connection('trusted', { connection_url: bare, tls_ca: caOf(postgresql) }),
    'config/untrusted': await connection('untrusted', {
      connection_url: bare,
      tls_ca: caOf(redis),
      verify_connection: false,
    }),
    'config/shared': await connection('shared', { rotation_period: '24h' }),
    // It takes the new password, and then refuses every login until the gate opens.
    'config/locked': {
      ...postgresql.config,
      ...(await postgresql.addUser('locked')),
      allowed_roles: '*',
      root_rotation_statements: `${SET_PASSWORD}; SELECT lock_out()`,
    },
    'config/maria': {
      ...mariadb.config,
      ...(await mariadb.addUser('manager')),
      tls_ca: caOf(mariadb),
      allowed_roles: '*',
    },
    'config/redis': {
      plugin_name: 'valkey-database-plugin',
      connection_url: `redis://{{username}}:{{password}}@127.0.0.1:${redis.config['port']}`,
      ...cache,
      allowed_roles: '*',
    },
    ...Object.fromEntries(
      ['words', 'trusted', 'untrusted'].map((db_name) => [
        `roles/${db_name}`,
        { db_name, creation_statements },
      ]),
    ),
    'roles/loose': {
      db_name: 'bare',
      creation_statements: `CREATE ROLE "{{ name }}" LOGIN PASSWORD '{{.Password}}'`,
    },
    'roles/locked': { db_name: 'locked', creation_statements: 'CREATE ROLE "{{name}}"' },
    'roles/moved': { db_name: 'bare', creation_statements },
    'roles/local': {
      db_name: 'maria',
      creation_statements: `CREATE USER '{{name}}'@'127.0.0.1' IDENTIFIED BY '{{password}}'`,
    },
    'roles/cache': { db_name: 'redis', creation_statements: ['~orders:* +@all', '-@dangerous'] },
    'static-roles/shared': { db_name: 'shared', username: 'shared', rotation_period: '1h' },
    'static-roles/often': { db_name: 'bare', username: 'often', rotation_period: '10s' },
    'static-roles/held': {
      db_name: 'bare',
      username: 'held',
      rotation_period: '24h',
      rotation_statements: `${SET_PASSWORD}; COMMIT; SELECT 1/open FROM gate`,
    },
    ...Object.fromEntries(
      SCHEDULES.map((rotation_schedule, at) => [
        `static-roles/dated${at}`,
        { db_name: 'bare', username: `dated${at}`, rotation_schedule },
      ]),
    ),
    'rotate-root/trusted': {},
  });
  await postgresql.run(`UPDATE gate SET open = 0; CREATE FUNCTION lock_out() RETURNS void SECURITY DEFINER LANGUAGE plpgsql AS
    $$ BEGIN IF (SELECT open FROM gate) = 0 THEN ALTER ROLE locked CONNECTION LIMIT 0; END IF; END $$`);
  await refuses(source, 'rotate-role/held', {}, /division by zero/);
  await refuses(source, 'rotate-root/locked', {}, /too many connections/);
  const lease = (role: string, site = source) => site.must('GET', `${MOUNT}/creds/${role}`);
  const [loose, moved, local] = [await lease('loose'), await lease('moved'), await lease('local')];
  await write(source, 'roles/moved', { db_name: 'maria', creation_statements: mariadb.creation });
  const dueOf = async (site: Site, at: number) =>
    Date.now() + 1000 * (await read(site, `static-creds/dated${at}`)).ttl;
  const dates = await Promise.all(SCHEDULES.map((_, at) => dueOf(source, at)));
  const lossAt = (path: string) => findingAt(exported.report().losses, `${MOUNT}/${path}`);
  const statusOf = (site: Site, path: string) => site.statusOf(`${MOUNT}/${path}`);

  return {
    async 'the login and the placeholders work in every spelling'(target) {
      await postgresql.run('UPDATE gate SET open = 1; ALTER ROLE locked CONNECTION LIMIT -1');
      for (const role of ['loose', 'words'])
        assert.ok(await postgresql.letsIn(await read(target, `creds/${role}`)), role);
      for (const path of ['config/bare', 'config/words', 'config/maria', 'config/redis', 'roles/loose'])
        assert.equal(lossAt(path), '');
    },
    async 'the target verifies the server, or does not connect'(target) {
      assert.notEqual(await statusOf(target, 'creds/untrusted'), 200);
      if (name === 'openbao') {
        assert.match(lossAt('config/trusted'), /does not support tls_ca/);
        assert.notEqual(await statusOf(target, 'creds/trusted'), 200);
        const connection_url = `${postgresql.config['connection_url']}`.replace(
          'disable',
          `verify-ca&sslrootcert=${postgresql.tls.caFile}`,
        );
        await write(target, 'config/trusted', { connection_url });
      }
      assert.ok(await postgresql.letsIn(await read(target, 'creds/trusted')));
    },
    async 'a Redis user gets every rule of its role'(target) {
      const { username } = await read(target, 'creds/cache');
      assert.match((await redis.run(`ACL DRYRUN ${username} FLUSHALL`)).join(), /no permissions/);
      assert.deepEqual(await redis.run(`ACL DRYRUN ${username} SET orders:1 a`), ['OK']);
    },
    async 'leases are revoked where their users are'(target) {
      assert.equal(await renew(target, loose, 7200), 7200);
      for (const [server, held] of [
        [postgresql, loose],
        [postgresql, moved],
        [mariadb, local],
        [mariadb, await lease('local', target)],
      ] as const) {
        assert.ok(await server.letsIn(held.data));
        await revoke(target, held);
        assert.ok(!(await server.users()).includes(held.data.username), held.lease_id);
      }
    },
    async 'a schedule keeps its dates'(target) {
      for (const [at, date] of dates.entries()) {
        if (name === 'openbao') assert.match(lossAt(`static-roles/dated${at}`), /rotation_schedule/);
        else await write(target, `rotate-role/dated${at}`);
        assert.ok(Math.abs((await dueOf(target, at)) - date) < 5000, SCHEDULES[at]);
      }
    },
    async 'a static role of the root user cannot lock the connection out'(target) {
      assert.match(lossAt('static-roles/shared'), /will not be rotated/);
      assert.match(lossAt('config/shared'), /on a schedule/);
      const shared = await read(target, 'static-creds/shared');
      assert.ok(shared.ttl > 1e9 && (await postgresql.letsIn(shared)));
    },
    async 'the target goes on rotating, and finishes what was unfinished'(target) {
      const before = await read(target, 'static-creds/often');
      await until(
        'often is rotated',
        async () => (await read(target, 'static-creds/often')).password !== before.password,
      );
      await until('held has the password that works', async () =>
        postgresql.letsIn(await read(target, 'static-creds/held')),
      );
      await until(
        'the root password is rolled back',
        async () => (await statusOf(target, 'creds/locked')) === 200,
        130_000,
      );
    },
  };
};
export default ownDatabase;
