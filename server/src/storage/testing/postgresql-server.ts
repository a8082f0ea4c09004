/**
 * A dedicated PostgreSQL server for a test: a new data folder, a free port, an unprivileged user. It can be stopped in every way
 * that a real one dies, and it can have a replica.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import {
  appendFileSync,
  chmodSync,
  chownSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';
import { freePort } from '../../../../tools/cluster/ports.ts';
import { isRoot, must, needPostgresql } from '../../../../tools/need.ts';
import { parseDatabaseAddress } from '../../config/database-address.ts';
import { type PostgresqlConfig, withAddress } from '../../config/database-stanza.ts';

const OWNER = 'postgres';
const USER = 'vault';
/** Has a character that is special in a URL. */
const PASSWORD = 'secret123!';
const DATABASE = 'vault';

/** No fsync: the tests kill the process, never the machine. */
const SETTINGS = ['fsync=off', 'shared_buffers=32MB', 'max_connections=40', 'autovacuum_naptime=10s'];

/** A network namespace for a server. Only root enters one. */
export type ServerHost = {
  readonly address: string;
  /** Program and arguments that run another program there. */
  readonly enter: readonly string[];
};

/** A host has no other server, so a new one takes the place of an old one. */
const HOST_PORT = 5432;

export type ServerOptions = {
  /** This machine's 127.0.0.1 by default. */
  readonly host?: ServerHost;
  /** Lines of postgresql.conf. */
  readonly settings?: readonly string[];
  /** Syncs the write-ahead log to disk as a production server does. */
  readonly durable?: boolean;
};

export class PostgresqlServer implements AsyncDisposable {
  readonly folder: string;
  readonly address: string;
  readonly port: number;
  readonly password: string = PASSWORD;
  readonly #programs: string;
  readonly #host: ServerHost | undefined;
  readonly #owner: { readonly uid: number; readonly gid: number } | undefined;
  #child: ChildProcess | undefined;
  #said = '';

  private constructor(
    folder: string,
    port: number,
    programs: string,
    owner?: { uid: number; gid: number },
    host?: ServerHost,
  ) {
    this.folder = folder;
    this.address = host?.address ?? '127.0.0.1';
    this.#host = host;
    this.port = port;
    this.#programs = programs;
    this.#owner = owner;
  }

  /** Creates a server and starts it. */
  static async start(options: ServerOptions = {}): Promise<PostgresqlServer> {
    const server = await PostgresqlServer.#prepare(options.host);
    const passwordFile = join(server.folder, 'password');
    writeFileSync(passwordFile, PASSWORD, { mode: 0o644 });
    server.#run('initdb', [
      ...['-D', server.data, '-U', OWNER, '-E', 'UTF8', '--locale=C', '--no-sync'],
      ...['-A', 'scram-sha-256', `--pwfile=${passwordFile}`],
    ]);
    const durable = options.durable === true ? ['fsync=on'] : [];
    server.configure([...SETTINGS, ...durable, ...(options.settings ?? [])]);
    if (options.host !== undefined) {
      appendFileSync(join(server.data, 'pg_hba.conf'), 'host all,replication all samenet scram-sha-256\n');
    }
    await server.start();
    await server.sql(`CREATE ROLE ${USER} LOGIN PASSWORD '${PASSWORD}'`, 'postgres');
    await server.sql(`CREATE DATABASE ${DATABASE} OWNER ${USER}`, 'postgres');
    return server;
  }

  static async #prepare(host?: ServerHost): Promise<PostgresqlServer> {
    const programs = needPostgresql();
    const folder = mkdtempSync(join(tmpdir(), 'holdfast-postgresql-'));
    // The server refuses to run as root.
    const id = (flag: string) => Number(must('id', [flag, 'nobody']));
    const owner = isRoot() ? { uid: id('-u'), gid: id('-g') } : undefined;
    if (owner !== undefined) chownSync(folder, owner.uid, owner.gid);
    chmodSync(folder, 0o755);
    return new PostgresqlServer(
      folder,
      host === undefined ? await freePort() : HOST_PORT,
      programs,
      owner,
      host,
    );
  }

  get data(): string {
    return join(this.folder, 'data');
  }

  /** Adds lines to postgresql.conf, for the next start. */
  configure(settings: readonly string[]): void {
    appendFileSync(join(this.data, 'postgresql.conf'), `${settings.join('\n')}\n`);
  }

  /** The address as an operator writes it. */
  url(parameters = '', port: number = this.port): string {
    return `postgres://${USER}:${PASSWORD}@${this.address}:${port}/${DATABASE}${parameters}`;
  }

  async start(): Promise<void> {
    const [program = '', ...args] = [
      ...this.#enterHostCommand(),
      ...[
        join(this.#programs, 'postgres'),
        '-D',
        this.data,
        '-p',
        String(this.port),
        '-h',
        this.address,
        '-k',
        this.folder,
      ],
    ];
    const child = spawn(program, args, {
      stdio: ['ignore', 'ignore', 'pipe'],
      cwd: this.folder,
      env: { LC_ALL: 'C', PATH: process.env['PATH'] },
      ...(this.#host === undefined && this.#owner),
    });
    this.#child = child;
    this.#said = '';
    await new Promise<void>((resolve, reject) => {
      child.stderr?.setEncoding('utf8').on('data', (text: string) => {
        this.#said += text;
        if (/ready to accept (?:read-only )?connections/.test(this.#said)) resolve();
      });
      child.once('close', () => reject(new Error(`PostgreSQL did not start:\n${this.#said}`)));
    });
  }

  /** What the server has logged since its start. */
  get log(): string {
    return this.#said;
  }

  /** "fast" closes connections cleanly, "immediate" is a crash, and "killed" is a crash that clients are not notified of. */
  async stop(how: 'fast' | 'immediate' | 'killed'): Promise<void> {
    const child = this.#child;
    if (how === 'killed') this.signal('SIGKILL');
    this.#child = undefined;
    if (child === undefined || child.exitCode !== null) return;
    const closed = new Promise((resolve) => child.once('close', resolve));
    if (how !== 'killed') child.kill(how === 'fast' ? 'SIGINT' : 'SIGQUIT');
    await closed;
  }

  /** Sends `signal` to every process of the server. Each leads a process group of its own. */
  signal(signal: 'SIGSTOP' | 'SIGCONT' | 'SIGKILL'): void {
    const child = this.#child;
    // A stopped parent neither starts nor reaps a child, so the list stays accurate.
    if (child === undefined || !child.kill('SIGSTOP')) return;
    const children = readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8');
    for (const pid of children.match(/\d+/g) ?? []) process.kill(Number(pid), signal);
    child.kill(signal);
  }

  /** Runs statements as superuser. Returns the rows of the last one. */
  async sql(text: string, database: string = DATABASE): Promise<readonly Record<string, unknown>[]> {
    const client = new pg.Client({
      ...{ host: this.address, port: this.port, user: OWNER, password: PASSWORD, database },
    });
    await client.connect();
    try {
      const answer = (await client.query(text)) as unknown as pg.QueryResult | pg.QueryResult[];
      return (Array.isArray(answer) ? answer.at(-1) : answer)?.rows ?? [];
    } finally {
      await client.end();
    }
  }

  /** A second server that follows this one. */
  async replica(host?: ServerHost): Promise<PostgresqlServer> {
    const copy = await PostgresqlServer.#prepare(host);
    copy.#run('pg_basebackup', ['-D', copy.data, '-R', '-X', 'stream', '-c', 'fast', '--no-sync'], {
      ...{ PGHOST: this.address, PGPORT: String(this.port), PGUSER: OWNER, PGPASSWORD: PASSWORD },
    });
    await copy.start();
    return copy;
  }

  /** Sets whether a commit waits for a replica. */
  async setSynchronous(waits: boolean): Promise<void> {
    await this.sql(`ALTER SYSTEM SET synchronous_standby_names = '${waits ? '*' : ''}'`, 'postgres');
    await this.sql('SELECT pg_reload_conf()', 'postgres');
  }

  async promote(): Promise<void> {
    await this.sql('SELECT pg_promote(true, 60)', 'postgres');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop('immediate');
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Root enters the host and drops its privileges there. The shared memory of a killed server ends with its namespace. */
  #enterHostCommand(): readonly string[] {
    if (this.#host === undefined || this.#owner === undefined) return [];
    const { uid, gid } = this.#owner;
    return [...this.#host.enter, 'unshare', '--ipc', `--setuid=${uid}`, `--setgid=${gid}`];
  }

  #run(program: string, args: readonly string[], env: Readonly<Record<string, string>> = {}): void {
    execFileSync(join(this.#programs, program), args, {
      ...{ cwd: this.folder, env: { LC_ALL: 'C', ...env }, stdio: ['ignore', 'ignore', 'pipe'] },
      ...this.#owner,
    });
  }
}

/** The parsed configuration of a storage stanza with this address. */
export function databaseConfig(url: string, changes: Partial<PostgresqlConfig> = {}): PostgresqlConfig {
  const storage = {
    ...{ kind: 'postgresql' as const, type: 'postgresql' as const },
    ...{
      table: 'vault_kv_store',
      haTable: undefined,
      createTables: true,
      connections: 4,
      connectRetriesMax: 0,
    },
    ...changes,
  };
  return withAddress(storage, changes.address ?? parseDatabaseAddress(url, {}));
}
