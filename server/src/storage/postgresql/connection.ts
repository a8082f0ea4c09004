/**
 * One connection to the database, opened on demand and reopened when it is lost. Statements are pipelined and answered in order,
 * and each is its own transaction. Through a pooler, each statement waits for the previous response, because the pooler may
 * reassign the session while the next statement is still arriving.
 *
 * Of several hosts, the writable one is used (hosts.ts): a replica may lack the latest writes. A problem is 'unreached' if
 * nothing was sent, 'rejected' if the login or its settings cannot work, and 'lost' if the outcome of a statement is unknown.
 */
import { readFileSync, statSync } from 'node:fs';
import type { Socket } from 'node:net';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { pemText } from '@holdfast/api/pem';
import { messageOf } from '@holdfast/api/values';
import type { Log } from '@holdfast/core/base/env';
import { pem, pemBlocks } from '@holdfast/core/base/x509/pem';
import pg from 'pg';
import { hostPortText } from '../../config/address.ts';
import type { DatabaseAddress, DatabaseHost } from '../../config/database-address.ts';
import { dial, type TlsOptions, withName } from '../../outside/dial.ts';
import { type Trust, tlsOptions } from '../../outside/trust.ts';
import { type History, type HostSession, Hosts, mostInformative } from './hosts.ts';
import { logIn } from './login.ts';
import { connectProblem, DatabaseProblem, statementProblem } from './problem.ts';

/** A Buffer is sent as it is, everything else as text. */
export type Parameter = Buffer | string | number;
export type Row = readonly unknown[];

/** Runs one SQL statement and returns its rows. */
export type RunQuery = (sql: string, values: readonly Parameter[]) => Promise<readonly Row[]>;

const KEEP_ALIVE_MS = 10_000;
/** Time for pending responses and the Terminate message, ms. A silent host must not delay a shutdown. */
const CLOSE_MS_MAX = 1000;
const BYTEA = 17;

const SESSION_INFO =
  "SELECT pg_is_in_recovery(), current_setting('transaction_read_only') = 'on', pg_backend_pid()";

/** The name of a WAL file begins with its timeline. The control file has that only after the next checkpoint. */
const HISTORY =
  'SELECT system_identifier::text, left(pg_walfile_name(pg_current_wal_lsn()), 8) FROM pg_control_system()';

/** A host, and whether to use TLS with it. */
type Target = DatabaseHost & { readonly tls: boolean };

type Session = HostSession & { readonly client: pg.Client };

export class Connection {
  readonly #address: DatabaseAddress;
  readonly #log: Log | undefined;
  readonly #hosts: Hosts;
  #client: Promise<pg.Client> | undefined;
  /** For each client that is connected to a pooler, a promise that settles when its last statement has finished. */
  readonly #pooled = new WeakMap<pg.Client, Promise<unknown>>();
  readonly #closing = new AbortController();
  /** Whether the warning about an unencrypted connection has been logged. */
  #warned = false;
  #opened: (query: RunQuery) => Promise<void> = async () => undefined;

  constructor(address: DatabaseAddress, log?: Log) {
    this.#address = address;
    this.#log = log;
    this.#hosts = Hosts.of(address);
  }

  /** Sets a hook that runs first on each new connection. If it rejects, the connection is closed. */
  onOpen(opened: (query: RunQuery) => Promise<void>): void {
    this.#opened = opened;
  }

  /**
   * Runs a statement, and rejects with DatabaseProblem. `msMax` covers both connecting and the response. On a timeout an open
   * connection is dropped, while one that is still being opened is kept for the next statement.
   */
  async run(sql: string, values: readonly Parameter[], msMax: number): Promise<readonly Row[]> {
    const until = performance.now() + msMax;
    const msLeft = () => Math.max(1, Math.ceil(until - performance.now()));
    const client = await this.#within(msMax, this.#connected());
    const earlier = this.#pooled.get(client);
    if (earlier === undefined) return this.#send(client, sql, values, msLeft());
    const response = this.#within(msLeft(), earlier).then(() => this.#send(client, sql, values, msLeft()));
    this.#pooled.set(
      client,
      Promise.allSettled([earlier, response]).then(() => undefined),
    );
    return response;
  }

  async #send(
    client: pg.Client,
    sql: string,
    values: readonly Parameter[],
    msMax: number,
  ): Promise<readonly Row[]> {
    try {
      return await runQuery(client, sql, values, msMax);
    } catch (error) {
      const problem = statementProblem(error);
      if (problem.kind === 'lost') this.#drop(client);
      throw problem;
    }
  }

  async close(): Promise<void> {
    this.#closing.abort(new DatabaseProblem('unreached', 'the connection is closed'));
    const client = await this.#client?.catch(() => undefined);
    if (client !== undefined) await closeClient(client);
  }

  async #within<T>(msMax: number, work: Promise<T>): Promise<T> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const late = new Promise<never>((_, reject) => {
      const hostList = this.#address.hosts.map(hostPortText).join(', ');
      const text = `cannot reach the database at ${hostList} within ${msMax} ms`;
      timer = setTimeout(() => reject(new DatabaseProblem('unreached', text)), msMax);
    });
    try {
      return await Promise.race([work, late]);
    } finally {
      clearTimeout(timer);
    }
  }

  async #connected(): Promise<pg.Client> {
    this.#closing.signal.throwIfAborted();
    if (this.#client === undefined) {
      const opening = this.#open().then((client) => this.#runOpenHook(client));
      this.#client = opening;
      opening.catch(() => {
        if (this.#client === opening) this.#client = undefined;
      });
    }
    return this.#client;
  }

  async #runOpenHook(client: pg.Client): Promise<pg.Client> {
    try {
      const { connectMsMax } = this.#address;
      await this.#opened((sql, values) => runQuery(client, sql, values, connectMsMax));
      return client;
    } catch (error) {
      void closeClient(client);
      throw connectProblem(error);
    }
  }

  #drop(client: pg.Client): void {
    const current = this.#client;
    void current?.then(
      (known) => {
        if (known === client && this.#client === current) this.#client = undefined;
      },
      () => undefined,
    );
    void closeClient(client);
  }

  async #open(): Promise<pg.Client> {
    const session = await this.#hosts.find(
      (host, signal) => this.#connectToHost(host, signal),
      this.#closing.signal,
    );
    session.client.once('end', () => this.#hosts.forget(session));
    return session.client;
  }

  async #connectToHost(host: DatabaseHost, signal: AbortSignal): Promise<Session> {
    const problems: DatabaseProblem[] = [];
    for (const attempt of targetsFor(host, this.#address.tls.mode)) {
      signal.throwIfAborted();
      try {
        const opened = await this.#connectAndLogIn(attempt, signal);
        return { host, ...opened, end: () => this.#drop(opened.client) };
      } catch (error) {
        problems.push(connectProblem(error));
      }
    }
    // Unless a login was rejected, report the last attempt: with "prefer" that is the one without TLS, whose error says more.
    throw mostInformative(problems);
  }

  /** Connects and logs in. Rejects if the server is a replica. */
  async #connectAndLogIn(
    attempt: Target,
    signal: AbortSignal,
  ): Promise<Pick<Session, 'client' | 'readOnly' | 'history'>> {
    const ssl = attempt.tls && withName(attempt.host, await sslOptions(this.#address.tls));
    const database = hostPortText(attempt);
    const unreached = (error: unknown): never => {
      const { kind, message, state } = connectProblem(error);
      throw new DatabaseProblem(kind, `cannot reach the database at ${database}: ${message}`, state);
    };
    const host = dialledAddress(attempt);
    const target = host.startsWith('/') ? { path: host } : { host, port: attempt.port };
    const socket = await dial(target, { signal, msMax: this.#address.connectMsMax }).catch(unreached);
    const client = this.#clientFor(socket, attempt, ssl);
    const abort = () => client.connection.stream.destroy();
    signal.addEventListener('abort', abort);
    try {
      const [info] = await logIn(client, this.#address.auth)
        .then(() => runQuery(client, SESSION_INFO, [], this.#address.connectMsMax))
        .catch(unreached);
      const [replica, readOnly, processId] = info ?? [true, true];
      // A pooler announces a process ID of its own at the login.
      if (processId !== Reflect.get(client, 'processID')) this.#pooled.set(client, Promise.resolve());
      if (replica) {
        throw new DatabaseProblem('unreached', `the database at ${database} is a read-only replica`);
      }
      if (!attempt.tls && !isLocal(attempt.host) && !this.#warned) {
        this.#warned = true;
        this.#log?.write('warn', 'the connection to the database is not encrypted', { database });
      }
      const history =
        this.#address.hosts.length > 1 ? await historyOf(client, this.#address).catch(unreached) : undefined;
      return { client, readOnly: readOnly === true, history };
    } catch (error) {
      void closeClient(client);
      throw error;
    } finally {
      signal.removeEventListener('abort', abort);
    }
  }

  #clientFor(socket: Socket, attempt: Target, ssl: TlsOptions | false): pg.Client {
    const client = clientOver(socket, this.#address, {
      password: () => this.#password(attempt),
      ssl,
      keepAlive: true,
      keepAliveInitialDelayMillis: KEEP_ALIVE_MS,
      pipeline: true,
      types: { getTypeParser },
    });
    // The error itself is reported by the statements on this connection, and by the next one.
    client.on('error', () => this.#drop(client));
    return client;
  }

  #password({ host, port }: DatabaseHost): string {
    const { password, passwordFile, database, user } = this.#address;
    const found = password ?? passwordFromFile(passwordFile, { host, port, database, user });
    if (found === undefined)
      throw new DatabaseProblem('rejected', 'it requires a password, and none is configured');
    return found;
  }
}

/**
 * Runs a statement. It is never a named prepared statement: its plan would stay that of the small table at its first use, and a
 * pooler that gives each transaction another session would not know the name.
 */
async function runQuery(
  client: pg.Client,
  text: string,
  values: readonly Parameter[],
  msMax: number,
): Promise<readonly Row[]> {
  const query = { text, values: [...values], rowMode: 'array' as const, query_timeout: msMax };
  const { rows } = await client.query<unknown[]>(query);
  return rows;
}

/** Undefined if the server refuses the query, as some managed services do. */
async function historyOf(client: pg.Client, { connectMsMax }: DatabaseAddress): Promise<History | undefined> {
  try {
    const [[system, timeline] = []] = await runQuery(client, HISTORY, [], connectMsMax);
    return { system: String(system), timeline: Number.parseInt(String(timeline), 16) };
  } catch (error) {
    if (statementProblem(error).kind === 'refused') return undefined;
    throw error;
  }
}

/**
 * Creates a driver client on an open socket. All settings come from `address`: the driver would fill any gap from PGOPTIONS and
 * similar variables.
 */
export function clientOver(socket: Socket, address: DatabaseAddress, config: pg.ClientConfig): pg.Client {
  const { user, database, options, applicationName, connectMsMax, tls, auth } = address;
  const connect = () => process.nextTick(() => socket.emit('connect'));
  const client = new pg.Client({
    ...config,
    stream: () => Object.assign(socket, { connect }),
    // A placeholder that is never dialled. A host name would replace the server name of `config.ssl`.
    host: '0.0.0.0',
    application_name: applicationName ?? 'holdfast',
    client_encoding: 'utf8',
    sslnegotiation: config.ssl && tls.direct ? 'direct' : 'postgres',
    enableChannelBinding: auth.bindsChannel,
    connectionTimeoutMillis: connectMsMax,
  });
  // The constructor treats an empty setting as a missing one.
  Object.assign(Reflect.get(client, 'connectionParameters'), {
    user,
    database,
    options,
    replication: undefined,
  });
  return Object.assign(client, { user, database });
}

/** The address to dial: a host name, an IP address, or the path of a Unix socket. */
export function dialledAddress({ host, port, address = host }: DatabaseHost): string {
  return address.startsWith('/') ? `${address}/.s.PGSQL.${port}` : address;
}

/** Closes a client gracefully, and destroys its socket if that takes too long. */
export async function closeClient(client: pg.Client): Promise<void> {
  const late = setTimeout(() => client.connection.stream.destroy(), CLOSE_MS_MAX);
  await client.end().catch(() => undefined);
  clearTimeout(late);
}

/** The connection attempts for a host under an `sslmode`, in order. */
export function targetsFor(host: DatabaseHost, mode: DatabaseAddress['tls']['mode']): readonly Target[] {
  const plain = { ...host, tls: false };
  const encrypted = { ...host, tls: true };
  if (host.host.startsWith('/') || mode === 'disable') return [plain];
  if (mode === 'allow') return [plain, encrypted];
  return mode === 'prefer' ? [encrypted, plain] : [encrypted];
}

/**
 * Builds the TLS options. The files are read for each connection, so that renewed ones are used. The modes mean the same as in
 * libpq.
 */
export async function sslOptions(tls: DatabaseAddress['tls'], inline: Trust = {}): Promise<TlsOptions> {
  const own = tls.rootCertificate !== undefined && tls.rootCertificate !== 'system';
  const checksChain = tls.mode.startsWith('verify') || (tls.mode === 'require' && own);
  const options = await tlsOptions({
    skipVerify: !checksChain,
    ...(tls.versionMin !== undefined && { minVersion: tls.versionMin }),
    ...(tls.versionMax !== undefined && { maxVersion: tls.versionMax }),
    ...(tls.revocationList !== undefined && { crl: revocationLists(tls.revocationList) }),
    ...(own && { ca: readTlsFile('sslrootcert', tls.rootCertificate) }),
    ...(tls.certificate !== undefined && { cert: readTlsFile('sslcert', tls.certificate) }),
    ...(tls.key !== undefined && { key: readTlsFile('sslkey', tls.key) }),
    ...(tls.keyPassword !== undefined && { passphrase: tls.keyPassword }),
    ...inline,
  }).catch((error: unknown) => {
    throw new DatabaseProblem('rejected', `cannot use the TLS settings: ${messageOf(error)}`);
  });
  return tls.mode === 'verify-full' ? options : { ...options, checkServerIdentity: () => undefined };
}

/** Node.js reads only the first CRL of a text. */
function revocationLists(path: string): string[] {
  const lists = pemBlocks(readTlsFile('sslcrl', path)).filter(({ label }) => label === 'X509 CRL');
  if (lists.length === 0) throw new DatabaseProblem('rejected', '"sslcrl" contains no PEM CRL');
  return lists.map(({ label, base64 }) => pem(label, base64));
}

function readTlsFile(setting: string, path = ''): string {
  try {
    return pemText(readFileSync(path));
  } catch (error) {
    throw new DatabaseProblem('rejected', `cannot read "${setting}": ${(error as Error).message}`);
  }
}

function isLocal(host: string): boolean {
  return host.startsWith('/') || host === 'localhost' || host === '::1' || /^127\./.test(host);
}

/**
 * Parses `bytea` in either text form that `bytea_output` can select. The setting is not changed, because a pooler would not keep
 * it.
 */
function getTypeParser(type: number): (text: string) => unknown {
  if (type !== BYTEA) return pg.types.getTypeParser(type);
  return (text) => {
    const bytes = text.startsWith('\\x') ? Buffer.from(text.slice(2), 'hex') : unescaped(text);
    return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
  };
}

/** The `escape` form: printable ASCII as it is, a backslash twice, and other bytes as a backslash and three octal digits. */
function unescaped(text: string): Buffer {
  const bytes = Buffer.allocUnsafe(text.length);
  let length = 0;
  for (let at = 0; at < text.length; length++) {
    const width = text[at] !== '\\' ? 1 : text[at + 1] === '\\' ? 2 : 4;
    bytes[length] = width === 4 ? Number.parseInt(text.slice(at + 1, at + 4), 8) : text.charCodeAt(at);
    at += width;
  }
  return Buffer.from(bytes.subarray(0, length));
}

type Login = {
  readonly host: string;
  readonly port: number;
  readonly database: string;
  readonly user: string;
};

/**
 * Reads libpq's password file. Each line is `host:port:database:user:password`, where `*` matches anything. The password of the
 * first line that matches. Throws Error when others could read the file.
 */
function passwordFromFile(path: string | undefined, login: Login): string | undefined {
  const file = path ?? join(homedir(), '.pgpass');
  const mode = statSync(file, { throwIfNoEntry: false })?.mode;
  if (mode === undefined) return undefined;
  if ((mode & 0o077) !== 0)
    throw new Error(`the password file ${file} can be read by others: chmod 600 ${file}`);
  // In this file, localhost stands for a Unix socket directory.
  const host = login.host.startsWith('/') ? 'localhost' : login.host;
  const wanted = [host, String(login.port), login.database, login.user];
  for (const line of readFileSync(file, 'utf8').split('\n')) {
    if (line.startsWith('#')) continue;
    const fields = [...line.matchAll(/((?:[^:\\]|\\.)*)(?::|$)/g)].map(([, field = '']) =>
      field.replace(/\\(.)/g, '$1'),
    );
    if (fields.length < 5) continue;
    if (wanted.every((value, index) => fields[index] === '*' || fields[index] === value)) return fields[4];
  }
  return undefined;
}
