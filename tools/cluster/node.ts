/** A Holdfast server as a real process with a folder of its own, for the demo and the acceptance tests. */

import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, existsSync, fstatSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Certificate } from '../../core/src/base/crypto.ts';
import { ROOT } from '../layers.ts';
import { type Answer, type ApiOptions, callApi } from './api.ts';
import { type TlsFiles, writeTlsFiles } from './certificates.ts';
import { ExitWatch, type MayExit } from './exit-watch.ts';
import { freePort } from './ports.ts';

export type NodeOptions = {
  readonly name: string;
  /** Name of its cluster; `name` by default. */
  readonly cluster?: string;
  /** An empty folder; everything the node writes is below it. */
  readonly folder: string;
  /** Lines added to the configuration file. */
  readonly extraConfig?: string;
  /** Lines added inside of the listener stanza. */
  readonly listenerConfig?: string;
  /** Lines added inside of the stanza of `raft` or `file` storage. */
  readonly storageConfig?: string;
  /** The CA that signs its certificate; a new one by default. */
  readonly authority?: Certificate;
  /** A free one by default. */
  readonly apiPort?: number;
  /** Whether it serves the Web UI; true by default. */
  readonly ui?: boolean;
  /** An address of PostgreSQL or etcd is a store that the node shares with the others of its cluster. */
  readonly storage?: 'raft' | 'file' | 'inmem' | { readonly postgresql: string } | { readonly etcd: string };
  /** Address the node listens on; 127.0.0.1 by default. */
  readonly host?: string;
  /** The advertised `host:port`, if a proxy is in front of the node. */
  readonly advertisedApi?: string;
  readonly advertisedCluster?: string;
  /** Folder of the data; `data` below `folder` by default. */
  readonly dataFolder?: string;
  readonly launch?: Launch;
};

/** A node whose `holdfast.hcl` is already in its folder. The fields repeat what that file says. */
export type ExistingNode = Pick<NodeOptions, 'name' | 'folder' | 'host' | 'dataFolder' | 'launch'> &
  Pick<ClusterNode, 'apiPort' | 'clusterPort' | 'tls'>;

/** How the server process is started. */
export type Launch = {
  /** Program and arguments that run the server program as their last arguments (`prlimit`, `strace -D`). */
  readonly prefix?: readonly string[];
  /** The server program; the one of this tree by default. */
  readonly program?: string;
  readonly env?: Readonly<Record<string, string>>;
};

/** The default timeout of a wait. It is long enough for any machine, and only decides how late a test notices a hang. */
export const NEVER_MS = 180_000;
const REST_MS_MIN = 25;
const REST_MS_MAX = 1000;

/**
 * Waits until `condition` returns a value. Throws after `limitMs` with the description `what`, which may be computed at that
 * time. An error of `condition` is final.
 */
export async function until<T>(
  what: string | (() => string),
  condition: () => Promise<T | undefined | false> | T | undefined | false,
  limitMs: number = NEVER_MS,
): Promise<T> {
  const end = performance.now() + limitMs;
  for (;;) {
    const start = performance.now();
    const value = await condition();
    if (value !== undefined && value !== false) return value;
    if (performance.now() > end) {
      throw new Error(`gave up waiting: ${typeof what === 'string' ? what : what()}`);
    }
    // A slow condition is polled less often, which leaves a busy machine's time to the servers.
    await pause(Math.min(Math.max(performance.now() - start, REST_MS_MIN), REST_MS_MAX));
  }
}

/** Waits until `find` returns nothing. A timeout names what it returned last. */
export async function untilNone(what: string, find: () => Promise<readonly unknown[]>): Promise<void> {
  let left: readonly unknown[] = [];
  await until(
    () => `${what}: ${left.join('; ')}`,
    async () => {
      left = await find();
      return left.length === 0;
    },
  );
}

/** The status of `sys/health`; undefined when the node does not answer at once. */
export async function healthOf(node: ClusterNode): Promise<number | undefined> {
  if (!node.running) return undefined;
  const answer = await node.call('GET', 'sys/health', undefined, { timeoutMs: 500 }).catch(() => undefined);
  return answer?.status;
}

/** Waits until one of them is the active node of a cluster that is no DR secondary. */
export function activeOf<T extends ClusterNode | { readonly node: ClusterNode }>(
  candidates: readonly T[],
): Promise<T> {
  return until('a node is active', async () => {
    for (const one of candidates)
      if ((await healthOf(one instanceof ClusterNode ? one : one.node)) === 200) return one;
    return undefined;
  });
}

export class ClusterNode {
  readonly name: string;
  readonly folder: string;
  readonly apiPort: number;
  readonly clusterPort: number;
  readonly tls: TlsFiles;
  readonly host: string;
  readonly dataFolder: string;
  /** The launch options for the next start. */
  launch: Launch;
  /** Set by a test whose fault may make the server stop itself. Otherwise such an exit fails the test file. */
  mayExit: MayExit = false;
  #process: ChildProcess | undefined;
  #watch: ExitWatch | undefined;
  /** The one that was started last, stopped or not. */
  #last: ChildProcess | undefined;
  #retired = false;

  constructor(options: ExistingNode) {
    this.name = options.name;
    this.folder = options.folder;
    this.apiPort = options.apiPort;
    this.clusterPort = options.clusterPort;
    this.tls = options.tls;
    this.host = options.host ?? '127.0.0.1';
    this.launch = options.launch ?? {};
    this.dataFolder = options.dataFolder ?? join(options.folder, 'data');
  }

  /** Writes configuration and certificates; does not start the process. */
  static async create(options: NodeOptions): Promise<ClusterNode> {
    mkdirSync(options.folder, { recursive: true, mode: 0o700 });
    const { host = '127.0.0.1', authority } = options;
    const tls = await writeTlsFiles(options.folder, { hosts: [host], ...(authority && { authority }) });
    const apiPort = options.apiPort ?? (await freePort());
    const node = new ClusterNode({ ...options, apiPort, clusterPort: await freePort(), tls });
    const storage = options.storage ?? 'raft';
    writeFileSync(
      node.configFile,
      `${storageStanza(storage, node, options.storageConfig)}

listener "tcp" {
  address         = "${host}:${node.apiPort}"
  cluster_address = "${host}:${node.clusterPort}"
  tls_cert_file   = "${tls.certFile}"
  tls_key_file    = "${tls.keyFile}"
${options.listenerConfig ?? ''}
}

api_addr      = "https://${options.advertisedApi ?? `${host}:${node.apiPort}`}"
cluster_addr  = "https://${options.advertisedCluster ?? `${host}:${node.clusterPort}`}"
cluster_name  = "${options.cluster ?? options.name}"
disable_mlock = true
ui            = ${options.ui ?? true}
${options.extraConfig ?? ''}
`,
      { mode: 0o600 },
    );
    return node;
  }

  get configFile(): string {
    return join(this.folder, 'holdfast.hcl');
  }

  get logFile(): string {
    return join(this.folder, 'server.log');
  }

  get address(): string {
    return `https://${this.host}:${this.apiPort}`;
  }

  get pid(): number | undefined {
    return this.#process?.pid;
  }

  /** Whether the process was started and has neither been stopped nor ended by itself. */
  get running(): boolean {
    const child = this.#process;
    return child !== undefined && child.exitCode === null && child.signalCode === null;
  }

  /** Whether the process has exited by itself, and neither `stop` nor `ended` has acknowledged that. */
  get hasExited(): boolean {
    return this.#process !== undefined && !this.running;
  }

  async log(): Promise<string> {
    return existsSync(this.logFile) ? readFileSync(this.logFile, 'utf8') : '';
  }

  /** Edits the configuration file, for the next start or reload. */
  reconfigure(old: string | RegExp, text: string): void {
    writeFileSync(this.configFile, readFileSync(this.configFile, 'utf8').replace(old, text));
  }

  /** Environment with which a Vault client reaches this node. */
  clientEnv(token?: string): Record<string, string> {
    return {
      VAULT_ADDR: this.address,
      VAULT_CACERT: this.tls.caFile,
      HOME: this.folder,
      ...(token !== undefined && { VAULT_TOKEN: token }),
    };
  }

  /** Starts the process and waits until it answers. */
  async start(): Promise<void> {
    if (this.#retired) throw new Error(`${this.name} was removed`);
    const command = [
      ...(this.launch.prefix ?? []),
      this.launch.program ?? join(ROOT, 'bin', 'holdfast'),
      'server',
      `-config=${this.configFile}`,
    ];
    const log = openSync(this.logFile, 'a', 0o600);
    const logStart = fstatSync(log).size;
    const readLog = (): string =>
      existsSync(this.logFile) ? readFileSync(this.logFile).subarray(logStart).toString() : '';
    const child = spawn(command[0] ?? '', command.slice(1), {
      stdio: ['ignore', log, log],
      // AWS's SDK must not look for the instance role of the machine that runs the tests.
      env: { ...process.env, AWS_EC2_METADATA_DISABLED: 'true', ...this.launch.env, HOME: this.folder },
    });
    closeSync(log);
    this.#process = child;
    this.#last = child;
    // An exit during the start is reported to the caller.
    let isStarting = true;
    this.#watch = new ExitWatch(child, this.name, readLog, () => this.mayExit || isStarting);
    await until(`${this.name} answers`, async () => {
      if (child.exitCode !== null || child.signalCode !== null) {
        throw new Error(`${this.name} stopped:\n${readLog().slice(-2000)}`);
      }
      return (await this.call('GET', 'sys/seal-status').catch(() => undefined))?.status === 200;
    });
    isStarting = false;
  }

  /** Sends `signal` and waits for the exit. Returns the exit code, or null if a signal killed the process. */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    const child = this.#process;
    if (child === undefined) return 0;
    this.#process = undefined;
    if (child.exitCode !== null || child.signalCode !== null) return child.exitCode;
    const ended = new Promise<number | null>((resolve) => child.once('exit', (code) => resolve(code)));
    this.#watch?.kill(signal);
    return ended;
  }

  /** Kills the process permanently: a later start fails. */
  async retire(): Promise<void> {
    this.#retired = true;
    this.#process = this.#last;
    await this.stop('SIGKILL');
  }

  /** Waits until the process exits by itself, which needs `mayExit`. Returns the exit code, or null if a signal killed it. */
  async ended(limitMs: number = NEVER_MS): Promise<number | null> {
    const child = this.#process;
    if (child === undefined) return 0;
    await until(
      `${this.name} ends by itself`,
      async () => child.exitCode !== null || child.signalCode !== null,
      limitMs,
    );
    this.#process = undefined;
    return child.exitCode;
  }

  /** Sends a signal without waiting (SIGSTOP, SIGCONT, SIGHUP). */
  signal(signal: NodeJS.Signals): void {
    if (this.#process !== undefined) this.#watch?.kill(signal);
  }

  /** Lets this process exit while the server keeps running. */
  release(): void {
    this.#process?.unref();
  }

  /** One API call; see `callApi`. */
  call(method: string, path: string, body?: unknown, options: Partial<ApiOptions> = {}): Promise<Answer> {
    return callApi({ address: this.address, caFile: this.tls.caFile, ...options }, method, path, body);
  }
}

function storageStanza(
  storage: NonNullable<NodeOptions['storage']>,
  { name, dataFolder }: ClusterNode,
  lines: string | undefined,
): string {
  if (typeof storage === 'object' && 'etcd' in storage) {
    return `storage "etcd" {\n  address    = "${storage.etcd}"\n  sync       = false\n  ha_enabled = true\n}`;
  }
  if (typeof storage === 'object') {
    return `storage "postgresql" {\n  connection_url = "${storage.postgresql}"\n  ha_enabled     = "true"\n}`;
  }
  if (storage === 'inmem') return 'storage "inmem" {}';
  const id = storage === 'raft' ? `\n  node_id = "${name}"` : '';
  return `storage "${storage}" {\n  path = "${dataFolder}"${id}${lines === undefined ? '' : `\n${lines}`}\n}`;
}
