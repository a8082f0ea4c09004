/** The database engine at a real server, against real databases: every credential is verified by a login. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { toBase64 } from '@holdfast/core/base/bytes';
import { pem } from '@holdfast/core/base/x509/pem';
import { Faults } from '../../../server/src/outside/testing/faults.ts';
import { listening } from '../../../server/src/outside/testing/proxies.ts';
import { type Site, startSite } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { DATABASES, type Database } from './servers.ts';

const ends: (() => Promise<void>)[] = [];
const cleanup = { after: (end: () => Promise<void>) => void ends.push(end) };
let site: Site;
let count = 0;

before(async () => {
  site = await startSite(cleanup, 'databases');
  await site.must('POST', 'sys/mounts/database', { type: 'database' });
  const rules = [...`'"\\$;?@ é`].map(
    (charset) => `rule "charset" {\ncharset = ${JSON.stringify(charset)}\nmin-chars = 2\n}\n`,
  );
  await site.must('POST', 'sys/policies/password/awkward', { policy: `length = 30\n${rules.join('')}` });
});
after(() => Promise.all(ends.map((end) => end())));

/** A connection with a root user of its own, and a role of the same name. */
async function connect(database: Database, config: object = {}, role: object = {}) {
  const name = `c${++count}`;
  const root = await database.addUser(`root_${name}`);
  await site.must('POST', `database/config/${name}`, {
    ...database.config,
    ...root,
    allowed_roles: '*',
    ...config,
  });
  await site.must('POST', `database/roles/${name}`, {
    db_name: name,
    creation_statements: database.creation,
    default_ttl: '1h',
    ...role,
  });
  return { name, root, issue: () => site.must('GET', `database/creds/${name}`) };
}

const revoke = ({ lease_id }: { lease_id: string }) =>
  site.call('PUT', 'sys/leases/revoke', { lease_id, sync: true });
const staticCreds = (name: string) => site.read(`database/static-creds/${name}`);

for (const [kind, start] of Object.entries(DATABASES)) {
  describe(kind, () => {
    let database: Database;
    before(async () => {
      database = await start(cleanup);
    });
    const has = async (name: string) => (await database.users()).includes(name);
    const gone = (name: string) => until(`${name} is dropped`, async () => !(await has(name)));

    test('a login that is cut off or slow is no failure', async (t) => {
      const faults = new Faults();
      const { connection_url: url = '', port: given } = database.config;
      const real = String(given ?? /127\.0\.0\.1:(\d+)/.exec(String(url))?.[1]);
      const port = await listening(t, faults.tcp(Number(real)));
      const relayed = given ? { port } : { connection_url: String(url).replace(real, String(port)) };
      const { issue } = await connect(database, relayed);
      faults.plan(['reset', 'reset', 'lag']);
      const made = await issue();
      assert.deepEqual([await database.letsIn(made.data), faults.seen > 2], [true, true]);
      assert.equal((await revoke(made)).status, 204);
    });

    test('users log in until they are revoked or expire, also when role and connection are deleted', async () => {
      const { name, issue } = await connect(database);
      const [first, brief, ...others] = await Promise.all(Array.from({ length: 12 }, issue));
      assert.ok(await database.letsIn(first.data));
      assert.equal((await revoke(first)).status, 204);
      assert.equal(await has(first.data.username), false);
      await site.must('PUT', 'sys/leases/renew', { lease_id: brief.lease_id, increment: 1 });
      await gone(brief.data.username);
      await site.must('DELETE', `database/roles/${name}`);
      await site.must('DELETE', `database/config/${name}`);
      assert.equal((await site.call('PUT', `sys/leases/revoke-prefix/database/creds/${name}`)).status, 204);
      const left = await database.users();
      assert.deepEqual(
        others.filter(({ data }) => left.includes(data.username)),
        [],
      );
    });

    test('root, static and dynamic passwords may be full of quotes', async () => {
      const { name, root, issue } = await connect(database, { password_policy: 'awkward' });
      await site.must('POST', `database/rotate-root/${name}`);
      await site.must('POST', `database/reset/${name}`);
      assert.equal(await database.letsIn(root), false);
      assert.ok(await database.letsIn((await issue()).data));
      const app = await database.addUser(`app_${name}`);
      await site.must('POST', `database/static-roles/s${name}`, {
        db_name: name,
        username: app.username,
        rotation_schedule: '0 3 29 2 *',
      });
      const first = await staticCreds(`s${name}`);
      await site.must('POST', `database/rotate-role/s${name}`);
      const logins = [app, first, await staticCreds(`s${name}`)].map(database.letsIn);
      assert.deepEqual(await Promise.all(logins), [false, false, true]);
      assert.partialDeepStrictEqual(await site.read(`database/status/${name}`), {
        connected: true,
        lists_users: true,
      });
    });

    test('a self-managed user changes its own password', async () => {
      const { name, root } = await connect(database, { self_managed: true, username: 'nobody' });
      await site.must('POST', `database/static-roles/s${name}`, {
        db_name: name,
        ...root,
        rotation_period: '1h',
      });
      assert.deepEqual(await Promise.all([root, await staticCreds(`s${name}`)].map(database.letsIn)), [
        false,
        true,
      ]);
    });

    test('TLS checks the server, and a wrong password is refused without being repeated', async () => {
      const { name, issue } = await connect(
        database,
        database.overTls(readFileSync(database.tls.caFile, 'utf8')),
      );
      for (const [change, reason] of [
        [database.overTls(readFileSync(site.node.tls.caFile, 'utf8')), /certificate/],
        [{ password: 'not-the-one' }, /authentication failed|Access denied|WRONGPASS/],
      ] as const) {
        const { status, text } = await site.call('POST', `database/config/${name}`, change);
        assert.equal(status, 400);
        assert.match(text, reason);
        assert.doesNotMatch(text, /not-the-one/);
      }
      assert.ok(await database.letsIn((await issue()).data));
    });

    test('a creation that fails leaves no user and no lease, and spares a namesake', async () => {
      const broken = await connect(
        database,
        {},
        { creation_statements: [database.creation, "NONSENSE '{{password}}'"] },
      );
      const person = await database.addUser('person');
      const clashing = await connect(database, { username_template: 'person' });
      const users = await database.users();
      for (const { name } of [broken, clashing]) {
        assert.match((await site.call('GET', `database/creds/${name}`)).text, /failed to create user/);
        assert.equal((await site.call('LIST', `sys/leases/lookup/database/creds/${name}`)).status, 404);
      }
      assert.deepEqual(await database.users(), users);
      assert.ok(await database.letsIn(person));
    });

    if (kind === 'redis') return;

    test('a user that cannot be dropped is locked, and its lease says why until the role is fixed', async () => {
      const { name, issue } = await connect(database, {}, { revocation_statements: 'DROP NONSENSE' });
      const user = await issue();
      assert.equal((await revoke(user)).status, 400);
      assert.deepEqual([await has(user.data.username), await database.letsIn(user.data)], [true, false]);
      const lookup = () => site.must('PUT', 'sys/leases/lookup', { lease_id: user.lease_id });
      assert.match(
        await until('the reason shows', async () => (await lookup()).data.revoke_error),
        /syntax.*NONSENSE/,
      );
      await site.must('POST', `database/roles/${name}`, { revocation_statements: [] });
      assert.equal((await revoke(user)).status, 204);
      assert.equal(await has(user.data.username), false);
    });

    test('root statements without effect do not lock the engine out', async () => {
      const { name, issue } = await connect(database, { root_rotation_statements: 'SELECT 1' });
      assert.match((await site.call('POST', `database/rotate-root/${name}`)).text, /keeps the old one/);
      assert.ok(await database.letsIn((await issue()).data));
    });

    test('a client certificate logs in until its lease ends', async () => {
      const { issue } = await connect(
        database,
        {},
        {
          creation_statements:
            kind === 'postgresql'
              ? 'CREATE ROLE "{{name}}" LOGIN IN ROLE certified'
              : `CREATE USER '{{name}}'@'%' REQUIRE SUBJECT '/CN={{name}}'`,
          credential_type: 'client_certificate',
          credential_config: {
            ca_cert: readFileSync(database.tls.caFile, 'utf8'),
            ca_private_key: pem('PRIVATE KEY', toBase64(database.tls.authority.privateKey)),
            key_type: 'ec',
            common_name_template: '{{.RoleName}}-{{random 16}}',
          },
        },
      );
      const user = await issue();
      assert.ok(await database.letsIn(user.data));
      assert.equal(await database.letsIn({ username: user.data.username }), false);
      await revoke(user);
      assert.equal(await database.letsIn(user.data), false);
    });

    if (kind !== 'postgresql') return;

    test('a SCRAM verifier works in a block of code, and a renewal moves VALID UNTIL', async () => {
      const creation_statements = `DO $$ BEGIN ${database.creation} END $$; -- it's done`;
      const { issue } = await connect(
        database,
        { password_authentication: 'scram-sha-256', password_policy: 'awkward' },
        { creation_statements },
      );
      const { data, lease_id } = await issue();
      assert.ok(await database.letsIn(data));
      await site.must('PUT', 'sys/leases/renew', { lease_id, increment: '50h' });
      assert.deepEqual(
        await database.run(
          `SELECT rolvaliduntil > now() + '49h' FROM pg_roles WHERE rolname = '${data.username}'`,
        ),
        ['true'],
      );
    });

    test('the built-in revocation takes every privilege, and never a table', async () => {
      const grants = [
        'GRANT ALL ON DATABASE vault',
        'GRANT ALL ON SCHEMA public',
        'GRANT ALL ON orders_id_seq',
        'GRANT UPDATE (id) ON orders',
      ];
      for (const more of [grants, [...grants, 'ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES']]) {
        const { issue } = await connect(
          database,
          {},
          { creation_statements: [database.creation, ...more.map((grant) => `${grant} TO "{{name}}"`)] },
        );
        const user = await issue();
        await database.run(`CREATE TABLE kept (); ALTER TABLE kept OWNER TO "${user.data.username}"`);
        assert.match((await revoke(user)).text, /owner of table kept/);
        await database.run('DROP TABLE kept');
        assert.equal((await revoke(user)).text, '');
        assert.equal(await has(user.data.username), false);
      }
    });
  });
}

test('a restore, here or on a new server, finds the users and passwords that are newer than its snapshot', async (t) => {
  const database = await DATABASES.redis(t);
  await site.must('DELETE', 'sys/mounts/database');
  await site.must('POST', 'sys/mounts/database', { type: 'database' });
  const { name, issue } = await connect(database);
  const { username } = await database.addUser('app');
  await site.must('POST', 'database/static-roles/restored', {
    db_name: name,
    username,
    rotation_period: '1h',
  });
  const file = join(site.node.folder, 'before.snap');
  await site.command('operator', 'raft', 'snapshot', 'save', file);
  await issue();
  await site.must('POST', `database/rotate-root/${name}`);
  await site.must('POST', 'database/rotate-role/restored');
  const { password } = await staticCreds('restored');
  for (const target of [site, await startSite(t, 'restored')]) {
    await target.command('operator', 'raft', 'snapshot', 'restore', '-force', '-replace-original', file);
    target.rootToken = site.rootToken;
    await target.unseal(site.keys);
    assert.equal((await target.read('database/static-creds/restored')).password, password);
    await until(
      'the user is found',
      async () => (await target.read(`database/status/${name}`)).recovered_users === 1,
    );
  }
});
