/** Debian's PostgreSQL, MariaDB and Redis, each started for one test file, behind one interface. All offer TLS. */
import { chownSync, globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { Redis } from 'iovalkey';
import { createConnection } from 'mysql2/promise';
import pg from 'pg';
import type { Cleanup } from '../../../tools/cluster/builder.ts';
import { type TlsFiles, writeTlsFiles } from '../../../tools/cluster/certificates.ts';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { startDatabase } from '../../../tools/cluster/postgresql.ts';
import { Workspace } from '../../../tools/cluster/workspace.ts';
import { must, needPrograms } from '../../../tools/need.ts';

/** Credentials as the secrets engine returns them. */
export type Credentials = {
  readonly username: string;
  readonly password?: string;
  readonly client_certificate?: string;
  readonly private_key?: string;
};

export type Database = {
  readonly tls: TlsFiles;
  /** Fields of a connection, without the login. */
  readonly config: Readonly<Record<string, unknown>>;
  /** Further fields for TLS with these CAs. */
  readonly overTls: (ca: string) => object;
  readonly creation: string;
  /** Runs statements as a superuser, and returns the first column. */
  readonly run: (statements: string) => Promise<readonly string[]>;
  /** Creates a user that may manage other users, but is not a superuser if the database distinguishes the two. */
  readonly addUser: (username: string) => Promise<Credentials>;
  readonly users: () => Promise<readonly string[]>;
  readonly letsIn: (credentials: Credentials) => Promise<boolean>;
};

/** Contains characters that are special in a URL. */
const PASSWORD = 'p@ss/w:rd%41?#&';
const host = '127.0.0.1';

export const DATABASES = { postgresql: startPostgresql, mariadb: startMariadb, redis: startRedis };

export async function startPostgresql(t: Cleanup): Promise<Database> {
  const server = await startDatabase(t);
  const tls = await writeTlsFiles(server.folder);
  const { uid, gid } = statSync(server.data);
  chownSync(tls.keyFile, uid, gid);
  server.configure([
    'ssl=on',
    `ssl_cert_file='${tls.certFile}'`,
    `ssl_key_file='${tls.keyFile}'`,
    `ssl_ca_file='${tls.caFile}'`,
  ]);
  writeFileSync(
    join(server.data, 'pg_hba.conf'),
    `hostssl all +certified ${host}/32 cert\nhost all all ${host}/32 scram-sha-256\n`,
  );
  await server.sql('CREATE ROLE certified; SET ROLE vault; CREATE TABLE orders (id serial)');
  await server.stop('fast');
  await server.start();
  const run = async (text: string) => (await server.sql(text)).map((row) => String(Object.values(row)[0]));
  const url = `postgresql://{{username}}:{{password}}@${host}:${server.port}/vault?sslmode=`;
  return {
    tls,
    run,
    config: { plugin_name: 'postgresql-database-plugin', connection_url: `${url}disable` },
    overTls: (tls_ca) => ({ connection_url: `${url}verify-full`, tls_ca }),
    creation: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}';
      GRANT SELECT, INSERT ON ALL TABLES IN SCHEMA public TO "{{name}}";`,
    async addUser(username) {
      await run(`CREATE ROLE "${username}" LOGIN CREATEROLE PASSWORD '${PASSWORD}' IN ROLE vault`);
      return { username, password: PASSWORD };
    },
    users: () => run('SELECT rolname FROM pg_roles'),
    letsIn(credentials) {
      const client = new pg.Client({ ...loginOf(credentials, tls), port: server.port, database: 'vault' });
      return succeeds(client.connect().finally(() => client.end()));
    },
  };
}

async function startMariadb(t: Cleanup): Promise<Database> {
  const program = '/usr/sbin/mariadbd';
  const { folder, port, tls, start } = await prepare(t, program);
  const socketPath = join(folder, 'socket');
  const options = [
    '--no-defaults',
    `--datadir=${folder}`,
    `--user=${userInfo().username}`,
    '--skip-innodb',
    '--default-storage-engine=Aria',
    '--aria-pagecache-buffer-size=8M',
    '--key-buffer-size=1M',
  ];
  mkdirSync(join(folder, 'mysql'));
  const scripts = globSync('/usr/share/{mysql,mariadb}/*_system_tables{,_data}.sql').sort();
  must(
    program,
    [...options, '--bootstrap'],
    ['USE mysql;', ...scripts.map((file) => readFileSync(file, 'utf8'))].join('\n'),
  );
  const run = async (text: string) => {
    const root = await createConnection({
      socketPath,
      user: 'root',
      multipleStatements: true,
      rowsAsArray: true,
    });
    const [rows] = await root.query(text).finally(() => root.end());
    return Array.isArray(rows) ? rows.map(String) : [];
  };
  const files = [`--ssl-ca=${tls.caFile}`, `--ssl-cert=${tls.certFile}`, `--ssl-key=${tls.keyFile}`];
  await start(
    [
      ...options,
      ...files,
      `--port=${port}`,
      `--bind-address=${host}`,
      `--socket=${socketPath}`,
      '--skip-name-resolve',
    ],
    () => run('SELECT 1'),
  );
  return {
    tls,
    run,
    config: {
      plugin_name: 'mysql-database-plugin',
      connection_url: `{{username}}:{{password}}@tcp(${host}:${port})/`,
    },
    overTls: (tls_ca) => ({ tls_ca }),
    creation: `CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}';GRANT SELECT ON *.* TO '{{name}}'@'%';`,
    async addUser(username) {
      await run(
        `GRANT CREATE USER, SELECT ON *.* TO '${username}'@'%' IDENTIFIED BY '${PASSWORD}' WITH GRANT OPTION`,
      );
      return { username, password: PASSWORD };
    },
    users: () => run('SELECT User FROM mysql.user'),
    letsIn: (credentials) =>
      succeeds(createConnection({ ...loginOf(credentials, tls), port }).then((user) => user.end())),
  };
}

async function startRedis(t: Cleanup): Promise<Database> {
  const { folder, port, tls, start } = await prepare(t, 'redis-server');
  const tlsPort = await freePort();
  const call = async (command = '', ...words: readonly string[]) => {
    const client = new Redis({ host, port, retryStrategy: () => null }).on('error', () => undefined);
    return [await client.call(command, ...words).finally(() => client.disconnect())].flat().map(String);
  };
  const settings = {
    dir: folder,
    bind: host,
    port,
    'tls-port': tlsPort,
    'tls-cert-file': tls.certFile,
    'tls-key-file': tls.keyFile,
    'tls-auth-clients': 'no',
  };
  await start(
    Object.entries(settings).flatMap(([name, value]) => [`--${name}`, String(value)]),
    () => call('PING'),
  );
  return {
    tls,
    run: (text) => call(...text.split(' ')),
    config: { plugin_name: 'redis-database-plugin', host, port },
    overTls: (ca_cert) => ({ port: tlsPort, tls: true, ca_cert }),
    creation: '["~orders:*", "+@read"]',
    async addUser(username) {
      await call('ACL', 'SETUSER', username, 'on', `>${PASSWORD}`, '+acl');
      return { username, password: PASSWORD };
    },
    users: () => call('ACL', 'USERS'),
    letsIn: ({ username, password = '' }) => succeeds(call('AUTH', username, password)),
  };
}

async function prepare(t: Cleanup, program: string) {
  needPrograms(program);
  const workspace = new Workspace(t, 'database');
  const { folder } = workspace;
  const start = (args: readonly string[], ask: () => Promise<unknown>) =>
    new Daemon(workspace, [program, ...args]).start(ask);
  return { folder, port: await freePort(), tls: await writeTlsFiles(folder), start };
}

function loginOf(
  { username, password = '', client_certificate: cert, private_key: key }: Credentials,
  tls: TlsFiles,
) {
  return {
    host,
    user: username,
    password,
    ...(cert && key && { ssl: { cert, key, ca: readFileSync(tls.caFile, 'utf8') } }),
  };
}

function succeeds(attempt: Promise<unknown>): Promise<boolean> {
  return attempt.then(
    () => true,
    () => false,
  );
}
