/** A server under measurement, Holdfast or a peer with Vault's API: the same TLS, storage stanza and audit device for all. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync } from 'node:fs';
import { basename, join } from 'node:path';
import { V8_FLAGS } from '@holdfast/server/process/v8-flags';
import { Cluster } from '../../tools/cluster/cluster.ts';
import { ClusterNode, type NodeOptions, until } from '../../tools/cluster/node.ts';
import { Site } from '../../tools/cluster/site.ts';
import { ROOT } from '../../tools/layers.ts';
import { must, needOpenBao } from '../../tools/need.ts';
import type { Run } from '../measurement.ts';
import { type Client, clientOf } from './client.ts';
import { SECRET_BODY, secretPath } from './secrets.ts';

export type Keys = { readonly share: string; readonly token: string };

export type Peer = { readonly name: string; readonly program: string; readonly native: boolean };

export type ServerOptions = Pick<
  NodeOptions,
  'storage' | 'storageConfig' | 'dataFolder' | 'ui' | 'extraConfig'
> & {
  /** The server's core by default. */
  readonly cores?: string;
  readonly peer?: Peer;
  /** The folder of an installed Holdfast; this clone by default. */
  readonly root?: string;
  /** Arguments of Node.js, which `bin/holdfast` does not pass on. */
  readonly nodeFlags?: readonly string[];
  /** A program that runs the server and leaves it its process id. */
  readonly prefix?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
};

export function requestWorkers(count: number): ServerOptions {
  return { extraConfig: `request_workers = ${count}` };
}

/** The program of `--peer`, or the `usual` one; none under `--alone`. */
export function peerOf(run: Run, usual: () => string = needOpenBao): Peer | undefined {
  if (run.alone) return undefined;
  const program = run.peer ?? usual();
  const said = must(program, ['version']);
  const [, name, version] = /^(\w+) v?([\d.]+)/.exec(said) ?? [];
  return {
    name: name === undefined ? basename(program) : `${name} ${version}`,
    program,
    native: !/holdfast/i.test(said),
  };
}

export class Server implements AsyncDisposable {
  readonly node: ClusterNode;
  /** The unseal key and root token. A secondary takes over those of its primary. */
  keys: Keys = { share: '', token: '' };
  readonly #profiled: boolean;
  #client: { readonly pid: number; readonly keys: Keys; readonly client: Client } | undefined;

  private constructor(node: ClusterNode, profiled: boolean) {
    this.node = node;
    this.#profiled = profiled;
  }

  /** Configures a server without starting it. It is stopped when the measurement ends, at the latest. */
  static async create(run: Run, name: string, options: ServerOptions = {}): Promise<Server> {
    const {
      cores = run.cores.server,
      peer,
      root = ROOT,
      nodeFlags = [],
      prefix = [],
      env = {},
      ...storage
    } = options;
    const folder = mkdtempSync(join(run.scratch, `${name}-`));
    const profiled = run.profile !== undefined && peer === undefined;
    const profile = ['--cpu-prof', `--cpu-prof-dir=${run.profile}/${basename(folder)}`];
    const flags = [...nodeFlags, ...(profiled ? profile : [])];
    const node = await ClusterNode.create({
      ...{ name, folder, ui: false, ...storage },
      ...(peer?.name.startsWith('OpenBao') && {
        extraConfig: `unsafe_allow_api_audit_creation = true\n${options.extraConfig ?? ''}`,
      }),
      launch: {
        prefix: [
          ...prefix,
          'taskset',
          '-c',
          cores,
          ...(flags.length > 0 ? [process.execPath, ...V8_FLAGS, ...flags] : []),
        ],
        program: peer?.program ?? join(root, 'bin', flags.length > 0 ? 'holdfast.cjs' : 'holdfast'),
        env,
      },
    });
    mkdirSync(node.dataFolder, { recursive: true, mode: 0o700 });
    return run.cleanup.use(new Server(node, profiled));
  }

  /** A new cluster that serves, with KV v2 at secret/. */
  static async fresh(run: Run, name: string, options: ServerOptions = {}): Promise<Server> {
    const server = await Server.create(run, name, options);
    const { node } = server;
    await node.start();
    const cluster = new Cluster(name, [new Site(node)]);
    await cluster.initialize({ shares: 1, threshold: 1 });
    server.keys = {
      share: Buffer.from(cluster.keys[0] ?? '', 'base64').toString('hex'),
      token: cluster.token,
    };
    const answers = (path: string) =>
      until(`${name} answers ${path}`, async () => {
        return (await node.call('GET', path, undefined, { token: cluster.token })).status === 200;
      });
    // Vault and OpenBao elect a leader first, and prepare a new mount in the background.
    await answers('sys/health');
    await server.client.call('POST', 'sys/mounts/secret', { type: 'kv', options: { version: '2' } });
    await answers('secret/config');
    return server;
  }

  /** Like `fresh`, with an audit device and secrets written through the API. */
  static async withSecrets(run: Run, secrets: number, options: ServerOptions = {}): Promise<Server> {
    run.say(`starting ${options.peer?.name ?? 'Holdfast'}`);
    const server = await Server.fresh(run, 'server', options);
    await server.audit();
    await server.client.many(secrets, (n) => server.client.call('POST', secretPath(n), SECRET_BODY));
    return server;
  }

  get pid(): number {
    const { pid, name } = this.node;
    if (pid === undefined) throw new Error(`${name} does not run`);
    return pid;
  }

  /** A client with the root token, connected to the current process. */
  get client(): Client {
    const { pid, keys, node } = this;
    if (this.#client?.pid !== pid || this.#client.keys !== keys)
      this.#client = { pid, keys, client: clientOf(node.address, node.tls.caFile, keys.token) };
    return this.#client.client;
  }

  async unseal(): Promise<void> {
    await this.client.call('PUT', 'sys/unseal', { key: this.keys.share });
  }

  async open(): Promise<void> {
    await this.node.start();
    await this.unseal();
  }

  async audit(): Promise<void> {
    await this.client.call('PUT', 'sys/audit/file', {
      type: 'file',
      options: { file_path: this.#auditFile },
    });
  }

  /** The first series of a Prometheus metric; 0 before it is reported. */
  async metric(name: string): Promise<number> {
    const metrics = String(await this.client.call('GET', 'sys/metrics?format=prometheus'));
    return Number(new RegExp(`^${name}(?:\\{.*\\})? (\\S+)`, 'm').exec(metrics)?.[1] ?? 0);
  }

  /** Discards the audit lines. Otherwise the kernel would flush them to disk during another server's turn. */
  dropAuditLines(): void {
    if (existsSync(this.#auditFile)) truncateSync(this.#auditFile);
  }

  /** Counts the audited responses since the last `dropAuditLines`. */
  auditedAnswers(): number {
    return readFileSync(this.#auditFile, 'latin1').split('"type":"response"').length - 1;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // Node.js writes a profile only on a clean exit.
    if (this.#profiled) await this.node.stop();
    await this.node.retire();
    rmSync(this.node.folder, { recursive: true, force: true });
  }

  get #auditFile(): string {
    return join(this.node.folder, 'audit.log');
  }
}
