/** Tests the ways to connect to a database, and which tables are accepted. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { chmodSync, chownSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { utf8 } from '@holdfast/core/base/bytes';
import type { NodeInfo } from '@holdfast/core/model/ha/nodes';
import { probeWitness } from '@holdfast/core/replication/dr/witness/probe';
import { NoFreeSpace } from '@holdfast/core/storage/engine/engine';
import { freePort } from '../../../../../tools/cluster/ports.ts';
import { must, needPrograms, needRoot } from '../../../../../tools/need.ts';
import { systemClock, systemEntropy } from '../../../process/system-env.ts';
import { systemEnv } from '../../../testing/system-env.ts';
import { witnessOf } from '../../../witness/testing/contract.ts';
import { databaseConfig, PostgresqlServer } from '../../testing/postgresql-server.ts';
import { Connection } from '../connection.ts';
import { postgresqlLeaser } from '../leaser.ts';
import { openPostgresqlEngine } from '../open.ts';
import { prepareTables } from '../tables.ts';

const server = await PostgresqlServer.start();
after(() => server[Symbol.asyncDispose]());

/** Writes and reads through an address. Returns the warnings that were logged. */
async function works(
  url: string,
  changes: Parameters<typeof databaseConfig>[1] = {},
): Promise<readonly string[]> {
  const { log } = systemEnv();
  const engine = await openPostgresqlEngine(databaseConfig(url, changes), { log });
  try {
    await engine.commit([{ key: 'k', value: utf8('v') }], await engine.acquire());
    assert.deepEqual(await engine.get('k'), utf8('v'));
  } finally {
    await engine.close();
  }
  return log.lines.filter(({ level }) => level === 'warn').map(({ message }) => message);
}

test('connects through a Unix socket, a list of hosts, and a role with a password', async () => {
  await works(`host=${server.folder} port=${server.port} user=vault password='secret123!' dbname=vault`);
  const dead = await freePort();
  await works(`postgres://vault:secret123!@127.0.0.1:${dead},127.0.0.1:${server.port}/vault`);
});

test('a permanent error stops the start, and its message omits the password', async () => {
  const rows: readonly (readonly [string, RegExp])[] = [
    [
      server.url().replace('secret123!', 'hunter2'),
      /cannot reach the database at 127\.0\.0\.1:\d+: password auth/,
    ],
    [server.url().replace(/vault$/, 'other'), /database "other" does not exist/],
    [server.url('?sslmode=verify-full&sslrootcert=/absent.pem'), /cannot read "sslrootcert": ENOENT/],
    [
      `postgres://vault@127.0.0.1:${server.port}/vault?passfile=/absent`,
      /it requires a password, and none is configured/,
    ],
  ];
  for (const [url, message] of rows) {
    await assert.rejects(openPostgresqlEngine(databaseConfig(url)), (error: Error) => {
      assert.match(error.message, message);
      return !/secret|hunter/.test(error.message + String(error.cause));
    });
  }
});

test('a start waits for the database, logs that, and gives up after the configured retries', async () => {
  const port = await freePort();
  const url = server.url('?sslmode=disable', port);
  await assert.rejects(
    openPostgresqlEngine(databaseConfig(url, { connectRetriesMax: 2 })),
    /cannot open the storage: cannot reach the database at 127\.0\.0\.1:\d+: .*ECONNREFUSED/,
  );
  await server.stop('fast');
  const waiting = Promise.withResolvers<void>();
  const { log } = systemEnv();
  const opening = openPostgresqlEngine(databaseConfig(server.url()), { log, waiting: waiting.resolve });
  await waiting.promise;
  await server.start();
  await (await opening).close();
  assert.equal(log.lines.filter(({ message }) => message === 'waiting for the database').length, 1);
});

test('without TLS, or with another method than the required one, no login is tried', async () => {
  await works(server.url('?require_auth=scram-sha-256'));
  await assert.rejects(
    works(server.url('?require_auth=md5')),
    /"scram-sha-256", which "require_auth" does not allow/,
  );
  for (const needsTls of ['?channel_binding=require', '?ssl_min_protocol_version=TLSv1.2'])
    await assert.rejects(works(server.url(needsTls), { connectRetriesMax: 1 }), /does not support SSL/);
});

test('no setting of the session changes what is stored or read', async () => {
  const settings = [
    ...[
      'bytea_output=escape',
      'extra_float_digits=-15',
      'standard_conforming_strings=off',
      'array_nulls=off',
    ],
    ...['default_transaction_isolation=serializable', 'IntervalStyle=iso_8601', 'DateStyle=German'],
  ];
  const storage = databaseConfig(server.url(`?${settings.join('&')}`), {
    table: 'odd',
    haTable: 'odd_locks',
  });
  const engine = await openPostgresqlEngine(storage);
  const leaser = postgresqlLeaser(storage, { clock: systemClock() });
  try {
    const every = Uint8Array.from({ length: 300_000 }, (_, index) => index % 256);
    const values = [every.slice(0, 256), utf8('\\x41\\101'), new Uint8Array(0), every];
    await engine.commit(
      values.map((value, index) => ({ key: `k${index}`, value })),
      await engine.acquire(),
    );
    assert.deepEqual(await Promise.all(values.map((_, index) => engine.get(`k${index}`))), values);
    const info = { id: 'a', apiAddress: 'http://a', clusterAddress: 'https://a' } as NodeInfo;
    await leaser.echo(info);
    assert.notEqual(await leaser.acquire(info), undefined);
    assert.partialDeepStrictEqual(await leaser.members(), [{ id: 'a', active: true }]);
  } finally {
    await Promise.all([engine.close(), leaser.close()]);
  }
});

test('TLS checks the server as its mode says', async () => {
  const file = (name: string) => join(server.folder, name);
  const names = ['-subj', '/CN=localhost', '-addext', 'subjectAltName=DNS:localhost'];
  must('openssl', [
    ...['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '2', ...names],
    ...['-keyout', file('tls.key'), '-out', file('tls.pem')],
  ]);
  const owner = Number(must('stat', ['-c', '%u', server.data]));
  chownSync(file('tls.key'), owner, -1);
  chmodSync(file('tls.key'), 0o600);
  await server.stop('fast');
  server.configure(['ssl=on', `ssl_cert_file='${file('tls.pem')}'`, `ssl_key_file='${file('tls.key')}'`]);
  await server.start();
  const root = `&sslrootcert=${file('tls.pem')}`;
  const localhost = (mode: string) => server.url(mode).replace('127.0.0.1', 'localhost');
  await works(server.url('?sslmode=require'));
  await works(server.url(`?sslmode=verify-ca${root}`));
  await works(localhost(`?sslmode=verify-full${root}`));
  await assert.rejects(works(server.url(`?sslmode=verify-full${root}`)), /does not match certificate/);
  await assert.rejects(works(localhost('?sslmode=verify-full')), /self-signed certificate/);
  await works(
    `host=localhost hostaddr=127.0.0.1 port=${server.port} user=vault password=secret123! sslmode=verify-full sslrootcert=${file('tls.pem')}`,
  );
  const [row] = await server.sql(
    "SELECT count(*)::int AS plain FROM pg_hba_file_rules WHERE type = 'hostssl'",
  );
  assert.equal(row?.['plain'], 0);
});

test('channel binding and the lowest version of TLS are obeyed', async () => {
  await works(server.url('?channel_binding=require&ssl_min_protocol_version=TLSv1.3'));
  const rules = join(server.data, 'pg_hba.conf');
  const usual = readFileSync(rules, 'utf8');
  for (const method of ['password', 'trust']) {
    await server.stop('fast');
    server.configure(["ssl_max_protocol_version='TLSv1.2'"]);
    writeFileSync(rules, `host all all 127.0.0.1/32 ${method}\n${usual}`);
    await server.start();
    await works(server.url('?sslmode=require'));
    await assert.rejects(works(server.url('?channel_binding=require')), /does not offer SCRAM/);
  }
  const newer = server.url('?ssl_min_protocol_version=TLSv1.3');
  await assert.rejects(works(newer, { connectRetriesMax: 1 }), /protocol version/);
  await server.stop('fast');
  writeFileSync(rules, usual);
  await server.start();
});

test('tables created as Vault documents them work without the privilege to create any', async () => {
  await server.sql(`
    CREATE TABLE by_hand (parent_path TEXT COLLATE "C" NOT NULL, path TEXT COLLATE "C", key TEXT COLLATE "C",
      value BYTEA, CONSTRAINT pkey PRIMARY KEY (path, key));
    CREATE INDEX parent_path_idx ON by_hand (parent_path);
    CREATE ROLE poor LOGIN PASSWORD 'p';
    GRANT SELECT, INSERT, UPDATE, DELETE ON by_hand TO poor`);
  const url = server.url().replace('vault:secret123!', 'poor:p');
  await works(url, { table: 'by_hand', createTables: false });
  await works(url, { table: 'by_hand' });
  await assert.rejects(
    works(url, { table: 'absent' }),
    /cannot create the tables: permission denied.*skip_create_table/,
  );
  await assert.rejects(works(url, { table: 'absent', createTables: false }), /the table "absent" is missing/);
});

test('a start names the permission that is missing, and the table', async () => {
  const haTable = 'locks_by_hand';
  await works(server.url(), { table: 'granted', haTable });
  await server.sql(`
    CREATE ROLE partly LOGIN PASSWORD 'p';
    GRANT SELECT, INSERT, UPDATE, DELETE ON granted TO partly;
    GRANT SELECT, INSERT ON ${haTable} TO partly`);
  const url = server.url().replace('vault:secret123!', 'partly:p');
  await works(url, { table: 'granted' });
  const start = () => works(url, { table: 'granted', haTable });
  await assert.rejects(start, /"partly" lacks the permission UPDATE, DELETE on the table "locks_by_hand"/);
  await server.sql(`GRANT UPDATE, DELETE ON ${haTable} TO partly; REVOKE SELECT ON granted FROM partly`);
  await assert.rejects(start, /lacks the permission SELECT on the table "granted"/);
  await server.sql('GRANT SELECT ON granted TO partly');
  await start();
});

test('a table with data of Vault is refused and left as it is', async () => {
  await works(server.url(), { table: 'of_vault' });
  await server.sql("DELETE FROM of_vault; INSERT INTO of_vault VALUES ('/', '/core/', 'keyring', 'x')");
  await assert.rejects(
    works(server.url(), { table: 'of_vault' }),
    /contains data of Vault or OpenBao.*docs\/moving-in\.md/,
  );
  assert.equal((await server.sql('SELECT FROM of_vault')).length, 1);
});

test('a column with a language collation is refused', async () => {
  await server.sql(
    'CREATE TABLE sorted (parent_path text, path text, key text COLLATE "en-x-icu", value bytea, PRIMARY KEY (path, key)); ALTER TABLE sorted OWNER TO vault',
  );
  await assert.rejects(works(server.url(), { table: 'sorted' }), /sorts by "en-x-icu": it needs COLLATE "C"/);
});

test('a table without the column "key" is refused', async () => {
  await server.sql('CREATE TABLE orders (id int); ALTER TABLE orders OWNER TO vault');
  await assert.rejects(works(server.url(), { table: 'orders' }), /"orders" has no text column "key"/);
});

test('a table that another node creates during the first statement is accepted', async (t) => {
  const config = databaseConfig(server.url(), { table: 'raced' });
  const connection = new Connection(config.address);
  t.after(() => connection.close());
  const run = connection.run.bind(connection);
  // The transaction gives the first statement a snapshot from before the table.
  await run('BEGIN ISOLATION LEVEL REPEATABLE READ', [], 30_000);
  await run('SELECT 1', [], 30_000);
  await works(server.url(), { table: 'raced' });
  const first: typeof run = (...statement) => run(...statement).finally(() => run('COMMIT', [], 30_000));
  t.mock.method(connection, 'run', first, { times: 1 });
  await assert.doesNotReject(prepareTables(connection, config));
});

test('a table that grows is read by its index, however small it was at first', async () => {
  const table = 'growing';
  const engine = await openPostgresqlEngine(databaseConfig(server.url(), { table }));
  await server.sql(`ALTER TABLE ${table} SET (autovacuum_enabled = false)`);
  const fence = await engine.acquire();
  const put = (count: number) =>
    engine.commit(
      Array.from({ length: count }, (_, index) => ({ key: `k${index}`, value: utf8('v') })),
      fence,
    );
  const use = async () => {
    for (let i = 0; i < 10; i++) {
      await engine.get('k1');
      await put(1);
      await engine.commit([{ key: 'absent', value: undefined }], fence);
    }
  };
  await use();
  await server.sql(`VACUUM ANALYZE ${table}`);
  await use();
  await put(20_000);
  await use();
  // Sessions report their read statistics when they end.
  await engine.close();
  const [row] = await server.sql(
    `SELECT seq_tup_read::int AS n FROM pg_stat_user_tables WHERE relname = '${table}'`,
  );
  assert.ok(Number(row?.['n']) < 20_000, `${row?.['n']} rows were read without the index`);
});

test('a pooler that gives each transaction another session changes nothing', async (t) => {
  needPrograms('pgbouncer');
  const port = await freePort();
  const folder = join(server.folder, 'pooler');
  mkdirSync(folder);
  writeFileSync(join(folder, 'users'), '"vault" "secret123!"\n', { mode: 0o644 });
  writeFileSync(
    join(folder, 'ini'),
    `[databases]
vault = host=127.0.0.1 port=${server.port}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir =
auth_type = scram-sha-256
auth_file = ${join(folder, 'users')}
pool_mode = transaction
default_pool_size = 3
`,
  );
  const owner = Number(must('stat', ['-c', '%u', server.data]));
  const pooler = spawn('pgbouncer', [join(folder, 'ini')], {
    ...{ stdio: ['ignore', 'ignore', 'pipe'], uid: owner, gid: owner },
  });
  try {
    await new Promise<void>((resolve, reject) => {
      let said = '';
      pooler.stderr.setEncoding('utf8').on('data', (text: string) => {
        said += text;
        if (said.includes('process up')) resolve();
      });
      pooler.once('close', () => reject(new Error(said)));
    });
    const haTable = 'pooled_locks';
    const storage = { ...databaseConfig(server.url('', port), { table: 'pooled', haTable }), haTable };
    // A long statement is still arriving at the pooler when the one before it ends.
    const texts = Array.from({ length: 150 }, (_, at) => 'x'.repeat(at % 2 === 0 ? at : 200_000 + at));
    const measure = async () => {
      const connection = new Connection(storage.address);
      const lengths = texts.map((text) => connection.run('SELECT length($1::text)', [text], 120_000));
      const rows = await Promise.all(lengths).finally(() => connection.close());
      assert.deepEqual(
        rows.flat(2),
        texts.map(({ length }) => length),
      );
    };
    await Promise.all([measure(), measure(), measure(), measure()]);
    const engine = await openPostgresqlEngine(storage);
    const leaser = postgresqlLeaser(storage, { clock: systemClock() });
    const info = { id: 'a', hostname: '', apiAddress: '', clusterAddress: '', version: '' };
    const lease = await leaser.acquire(info);
    const fence = await engine.acquire();
    const names = Array.from({ length: 100 }, (_, index) => `k${String(index).padStart(3, '0')}`);
    await Promise.all(
      names.flatMap((key, at) => [
        engine.commit([{ key, value: utf8(key) }], fence),
        engine.get(key),
        engine.range({ from: key, limit: 3 }),
        // Each waits for the disk, and all share one connection and a limit of two seconds.
        at % 10 === 0 && leaser.echo(info),
      ]),
    );
    const found = await engine.range({ from: '', limit: 200 });
    assert.deepEqual(
      found.map(({ key }) => key),
      names,
    );
    assert.equal(await lease?.renew(), true);
    await leaser.close();
    await engine.close();
    const witness = await witnessOf(t, `witness "postgresql" { connection_url = "${server.url('', port)}" }`);
    assert.equal(await probeWitness(witness, systemEntropy(), t.signal), undefined);
  } finally {
    pooler.kill('SIGKILL');
  }
});

test('a full disk of the database stops writing, not reading, until there is free space', async () => {
  needRoot('a small file system for the database');
  const small = join(server.folder, 'small');
  mkdirSync(small);
  must('mount', ['-t', 'tmpfs', '-o', 'size=4m', 'tmpfs', small]);
  try {
    must('chown', ['--reference', server.data, small]);
    await server.sql(`CREATE TABLESPACE small LOCATION '${small}'`);
    await works(server.url(), { table: 'on_small' });
    await server.sql('ALTER TABLE on_small SET TABLESPACE small');
    const engine = await openPostgresqlEngine(databaseConfig(server.url(), { table: 'on_small' }));
    const fence = await engine.acquire();
    const put = (key: string) => engine.commit([{ key, value: new Uint8Array(500_000).fill(7) }], fence);
    let count = 0;
    await assert.rejects(
      async () => {
        for (; ; count++) await put(`big/${count}`);
      },
      (error: unknown) =>
        error instanceof NoFreeSpace && error.message.startsWith('no space left on the disk of the'),
    );
    assert.equal(
      (await engine.range({ from: 'big/', to: 'big0', limit: 100, keysOnly: true })).length,
      count,
    );
    must('mount', ['-o', 'remount,size=64m', small]);
    await put('big/after');
    assert.equal((await engine.get('big/after'))?.length, 500_000);
    await engine.close();
  } finally {
    await server.stop('immediate');
    must('umount', [small]);
  }
});
