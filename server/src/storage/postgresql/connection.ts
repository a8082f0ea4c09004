/**
 * One connection to the database, made when it is needed and anew when it was lost. Statements go out at once, one behind
 * the other, and are answered in order; each is a transaction of its own. Through a pooler each waits for the answer to the one
 * before it, because a pooler may give the session away while the next statement is still arriving.
 *
 * Of several hosts the one that takes writes is used (hosts.ts): a replica may lack what was just written.
 */
import { readFileSync } from 'node:fs';
import { isIP, type Socket } from 'node:net';
import { pemText } from '@holdfast/api/pem';
import { messageOf } from '@holdfast/api/values';
import type { Log } from '@holdfast/core/base/env';
import { pem, pemBlocks } from '@holdfast/core/base/x509/pem';
import pg from 'pg';
import type { DatabaseAddress, DatabaseHost } from '../../config/database-address.ts';
import { dial, type TlsOptions, withName } from '../../outside/dial.ts';
import { type Trust, tlsOptions } from '../../outside/trust.ts';
import { Hosts, mostTelling, type Reached } from './hosts.ts';
import { logIn } from './login.ts';
import { passwordFromFile } from './password-file.ts';
import { connectProblem, DatabaseProblem, statementProblem } from './problem.ts';

/** A Buffer is sent as it is, everything else as text. */
export type Parameter = Buffer | string | number;
export type Row = readonly unknown[];

export type Ask = (asked: string, values: readonly Parameter[]) => Promise<readonly Row[]>;

const KEEP_ALIVE_MS = 10_000;
/** Time for the last answers and the farewell, ms: a silent host must not hold up a shutdown. */
const CLOSE_MS_MAX = 1000;
const BYTEA = 17;

const FACTS = "SELECT pg_is_in_recovery(), current_setting('transaction_read_only') = 'on', pg_backend_pid()";

/** A host, and whether to speak TLS with it. */
type Way = DatabaseHost & { readonly tls: boolean };

type Session = Reached & { readonly client: pg.Client };

export class Connection {
  readonly #address: DatabaseAddress;
  readonly #log: Log | undefined;
  readonly #hosts: Hosts;
  #client: Promise<pg.Client> | undefined;
  /** For each client that speaks to a pooler, the end of its last statement. */
  readonly #pooled = new WeakMap<pg.Client, Promise<unknown>>();
  readonly #closing = new AbortController();
  /** Whether the log has said that the connection is not encrypted. */
  #warned = false;
  #opened: (ask: Ask) => Promise<void> = async () => undefined;

  constructor(address: DatabaseAddress, log?: Log) {
    this.#address = address;
    this.#log = log;
    this.#hosts = Hosts.of(address);
  }

  /** Sets what is to be done first on each new connection. When it rejects, the connection is given up. */
  onOpen(opened: (ask: Ask) => Promise<void>): void {
    this.#opened = opened;
  }

  /**
   * Runs a statement; rejects with DatabaseProblem. `msMax` counts for the way to the database and for the answer: a
   * connection that does not answer is given up, one that is being made is there for the next statement.
   */
  async run(asked: string, values: readonly Parameter[], msMax: number): Promise<readonly Row[]> {
    const until = performance.now() + msMax;
    const msLeft = () => Math.max(1, Math.ceil(until - performance.now()));
    const client = await this.#within(msMax, this.#connected());
    const earlier = this.#pooled.get(client);
    if (earlier === undefined) return this.#send(client, asked, values, msLeft());
    const answer = this.#within(msLeft(), earlier).then(() => this.#send(client, asked, values, msLeft()));
    this.#pooled.set(
      client,
      Promise.allSettled([earlier, answer]).then(() => undefined),
    );
    return answer;
  }

  async #send(
    client: pg.Client,
    asked: string,
    values: readonly Parameter[],
    msMax: number,
  ): Promise<readonly Row[]> {
    try {
      return await ask(client, asked, values, msMax);
    } catch (error) {
      const problem = statementProblem(error);
      if (problem.kind === 'lost') this.#drop(client);
      throw problem;
    }
  }

  async close(): Promise<void> {
    this.#closing.abort(new DatabaseProblem('unreached', 'the connection is closed'));
    const client = await this.#client?.catch(() => undefined);
    if (client !== undefined) await leave(client);
  }

  async #within<T>(msMax: number, wanted: Promise<T>): Promise<T> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const late = new Promise<never>((_, reject) => {
      const places = this.#address.hosts.map(placeText).join(', ');
      const text = `cannot reach the database at ${places} within ${msMax} ms`;
      timer = setTimeout(() => reject(new DatabaseProblem('unreached', text)), msMax);
    });
    try {
      return await Promise.race([wanted, late]);
    } finally {
      clearTimeout(timer);
    }
  }

  async #connected(): Promise<pg.Client> {
    this.#closing.signal.throwIfAborted();
    if (this.#client === undefined) {
      const opening = this.#open().then((client) => this.#greet(client));
      this.#client = opening;
      opening.catch(() => {
        if (this.#client === opening) this.#client = undefined;
      });
    }
    return this.#client;
  }

  async #greet(client: pg.Client): Promise<pg.Client> {
    try {
      const { connectMsMax } = this.#address;
      await this.#opened((asked, values) => ask(client, asked, values, connectMsMax));
      return client;
    } catch (error) {
      void leave(client);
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
    void leave(client);
  }

  async #open(): Promise<pg.Client> {
    const session = await this.#hosts.find((host, signal) => this.#reach(host, signal), this.#closing.signal);
    session.client.once('end', () => this.#hosts.forget(session));
    return session.client;
  }

  async #reach(host: DatabaseHost, signal: AbortSignal): Promise<Session> {
    const problems: DatabaseProblem[] = [];
    for (const way of waysTo(host, this.#address.tls.mode)) {
      signal.throwIfAborted();
      try {
        const { client, readOnly } = await this.#enter(way, signal);
        return { host, client, readOnly, end: () => this.#drop(client) };
      } catch (error) {
        problems.push(connectProblem(error));
      }
    }
    // Of two ways to one host the second is the one without TLS, which says more about why.
    throw mostTelling(problems);
  }

  /** Logs in at a server that is no replica. */
  async #enter(way: Way, signal: AbortSignal): Promise<Pick<Session, 'client' | 'readOnly'>> {
    const ssl = way.tls && withName(way.host, await sslOptions(this.#address.tls));
    const database = placeText(way);
    const unreached = (error: unknown): never => {
      const { kind, message, state } = connectProblem(error);
      throw new DatabaseProblem(kind, `cannot reach the database at ${database}: ${message}`, state);
    };
    const host = dialledAddress(way);
    const target = host.startsWith('/') ? { path: host } : { host, port: way.port };
    const socket = await dial(target, { signal, msMax: this.#address.connectMsMax }).catch(unreached);
    const client = this.#clientFor(socket, way, ssl);
    const giveUp = () => client.connection.stream.destroy();
    signal.addEventListener('abort', giveUp);
    try {
      const [facts] = await logIn(client, this.#address.auth)
        .then(() => ask(client, FACTS, [], this.#address.connectMsMax))
        .catch(unreached);
      const [replica, readOnly, processId] = facts ?? [true, true];
      // A pooler announces a process ID of its own at the login.
      if (processId !== Reflect.get(client, 'processID')) this.#pooled.set(client, Promise.resolve());
      if (replica) {
        throw new DatabaseProblem('unreached', `the database at ${database} is a read-only replica`);
      }
      if (!way.tls && !isNear(way.host) && !this.#warned) {
        this.#warned = true;
        this.#log?.write('warn', 'the connection to the database is not encrypted', { database });
      }
      return { client, readOnly: readOnly === true };
    } catch (error) {
      void leave(client);
      throw error;
    } finally {
      signal.removeEventListener('abort', giveUp);
    }
  }

  #clientFor(socket: Socket, way: Way, ssl: TlsOptions | false): pg.Client {
    const client = clientOver(socket, this.#address, {
      password: () => this.#password(way),
      ssl,
      keepAlive: true,
      keepAliveInitialDelayMillis: KEEP_ALIVE_MS,
      pipeline: true,
      types: { getTypeParser },
    });
    // What ends a connection shows in the statements on it, and in the next one.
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
 * Never as a prepared statement with a name: its plan would be that of the small table which it met first, and a pooler
 * that gives each transaction another session would not know it.
 */
async function ask(
  client: pg.Client,
  text: string,
  values: readonly Parameter[],
  msMax: number,
): Promise<readonly Row[]> {
  const query = { text, values: [...values], rowMode: 'array' as const, query_timeout: msMax };
  const { rows } = await client.query<unknown[]>(query);
  return rows;
}

/** A client on an open connection. Only `address` counts: the driver would fill each gap from PGOPTIONS and its like. */
export function clientOver(socket: Socket, address: DatabaseAddress, config: pg.ClientConfig): pg.Client {
  const { user, database, options, applicationName, connectMsMax, tls, auth } = address;
  const connect = () => process.nextTick(() => socket.emit('connect'));
  const client = new pg.Client({
    ...config,
    stream: () => Object.assign(socket, { connect }),
    // It is not dialled. A name would replace the server name of `config.ssl`.
    host: '0.0.0.0',
    application_name: applicationName ?? 'holdfast',
    client_encoding: 'utf8',
    sslnegotiation: config.ssl && tls.direct ? 'direct' : 'postgres',
    enableChannelBinding: auth.bindsChannel,
    connectionTimeoutMillis: connectMsMax,
  });
  // The constructor takes an empty setting for a missing one.
  Object.assign(Reflect.get(client, 'connectionParameters'), {
    user,
    database,
    options,
    replication: undefined,
  });
  return Object.assign(client, { user, database });
}

/** A name, an IP address, or the path of the socket in a folder. */
export function dialledAddress({ host, port, address = host }: DatabaseHost): string {
  return address.startsWith('/') ? `${address}/.s.PGSQL.${port}` : address;
}

export async function leave(client: pg.Client): Promise<void> {
  const late = setTimeout(() => client.connection.stream.destroy(), CLOSE_MS_MAX);
  await client.end().catch(() => undefined);
  clearTimeout(late);
}

export function waysTo(host: DatabaseHost, mode: DatabaseAddress['tls']['mode']): readonly Way[] {
  const plain = { ...host, tls: false };
  const encrypted = { ...host, tls: true };
  if (host.host.startsWith('/') || mode === 'disable') return [plain];
  if (mode === 'allow') return [plain, encrypted];
  return mode === 'prefer' ? [encrypted, plain] : [encrypted];
}

/** Read for each connection, so that renewed files are used. The modes mean what they mean to PostgreSQL's programs. */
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

function isNear(host: string): boolean {
  return host.startsWith('/') || host === 'localhost' || host === '::1' || /^127\./.test(host);
}

function placeText({ host, port }: DatabaseHost): string {
  return isIP(host) === 6 ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Bytes come as text, in the form that `bytea_output` names. No setting is changed: a pooler would not keep it. */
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
