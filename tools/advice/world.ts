import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { selfSigned } from '@holdfast/cli/testing/self-signed';
import { testGitHub } from '@holdfast/core/backends/auth/github/testing/github';
import { MemoryDirectory } from '@holdfast/core/backends/directory/testing/memory-directory';
import type { BackupEdge } from '@holdfast/core/backup/deps';
import { text, utf8 } from '@holdfast/core/base/bytes';
import type { Outside } from '@holdfast/core/base/outside';
import { FakeAws } from '@holdfast/core/base/testing/aws';
import { unreachableOutside } from '@holdfast/core/base/testing/outside';
import { HANDLERS } from '@holdfast/core/node/handlers';
import { createVault, type Vault, type VaultDeps } from '@holdfast/core/node/vault';
import { MemoryNetwork } from '@holdfast/core/replication/testing/memory-network';
import { MemoryDisk, memoryEngine } from '@holdfast/core/storage/engine/memory';
import { openLedger } from '@holdfast/core/storage/ledger/open';
import { TestKeyService } from '@holdfast/core/storage/seal/testing/key-service';
import { SourceCluster } from '@holdfast/core/testing/convert/source-cluster';
import { configOf } from '@holdfast/core/testing/stage';
import { backupEdge } from '@holdfast/server/backup/edge';
import { UNAUTHENTICATED_DEFAULT } from '@holdfast/server/config/settings';
import { openEdge } from '@holdfast/server/http/testing/edge';
import { systemEnv } from '@holdfast/server/testing/system-env';
import type { AnyJson } from '../cluster/api.ts';
import { until } from '../cluster/node.ts';

/** The examples recover to 03:12 of this day, and to an hour ago. */
const START = Date.parse('2026-03-01T02:00:00Z');
export const NOW = Date.parse('2026-03-01T03:30:00Z');

const WORK_MS_MAX = 120_000;

export type Site = {
  readonly name: string;
  readonly address: string;
  readonly disk: MemoryDisk;
  vault: Vault;
  keys: readonly string[];
  token: string;
  /** Returns `data`, or the whole response if it has none. Rejects on an error. */
  call(method: string, path: string, body?: object, token?: string): Promise<AnyJson>;
  read(path: string): Promise<AnyJson>;
  write(path: string, body?: object): Promise<AnyJson>;
};

export type Step = (world: World) => Promise<unknown>;

export class World implements AsyncDisposable {
  /** The ports of all open listeners. */
  static readonly ports = new Set<number>();
  readonly env = systemEnv();
  readonly folder = mkdtempSync(join(tmpdir(), 'holdfast-advice-'));
  readonly network = new MemoryNetwork(this.env.timers);
  readonly aws = new FakeAws(this.env.clock);
  readonly directory = new MemoryDirectory();
  readonly keyService = new TestKeyService(this.env);
  readonly source = new SourceCluster(this.env);
  readonly cleanup = new AsyncDisposableStack();
  /** The bodies of the responses that went through a listener. */
  readonly responses: string[] = [];
  /** For the servers that start from now on. */
  readonly deps: { -readonly [Name in keyof VaultDeps]?: VaultDeps[Name] } = {};
  /** The HTTP services that servers can call, by the start of their URLs. */
  readonly services: { readonly url: string; readonly answer: Outside['http'] }[] = [
    testGitHub('https://api.github.com'),
  ];
  /** Whether a command under test has changed a role. */
  hasChangedRole = false;
  readonly #done = new Map<unknown, Promise<unknown>>();
  readonly #edge = backupEdge(this.env, { kind: 'memory', type: 'inmem' });

  constructor() {
    this.env.clock.setNow(START);
    this.cleanup.defer(() => rmSync(this.folder, { recursive: true }));
  }

  /** The result of the first call with this `step`. */
  once<T>(step: (world: World) => Promise<T>): Promise<T> {
    if (!this.#done.has(step)) this.#done.set(step, step(this));
    // The map has the result of each step under that step.
    return this.#done.get(step) as Promise<T>;
  }

  /** The world's folder is both the root and the working directory. */
  pathOf(file: string): string {
    const path = join(this.folder, resolve('/', file.replace(this.folder, '')));
    mkdirSync(dirname(path), { recursive: true });
    return path;
  }

  writeFile(file: string, content: string | Uint8Array): void {
    writeFileSync(this.pathOf(file), content, { mode: 0o700 });
  }

  /** Opens a listener for `vault`, or else for a new server that is not initialized. */
  async listen(name: string, vault?: Vault, tls?: Readonly<Record<string, string>>): Promise<Site> {
    const edge = await openEdge({
      settings: tls ?? {},
      handle: async (request) => {
        const answer = await site.vault.handle(request);
        this.responses.push(Buffer.from(answer.body).toString());
        return answer;
      },
    });
    World.ports.add(edge.port);
    this.cleanup.use(edge);
    this.cleanup.defer(() => void World.ports.delete(edge.port));
    const place = {
      name,
      address: `${tls ? 'https' : 'http'}://127.0.0.1:${edge.port}`,
      disk: new MemoryDisk(),
    };
    const site: Site = {
      ...place,
      vault: vault ?? (await this.start(place)),
      keys: [],
      token: '',
      call: async (method, path, body = {}, token = site.token) => {
        const headers = { 'x-vault-token': token };
        const question = { method, target: `/v1/${path}`, headers, body: utf8(JSON.stringify(body)) };
        const answer = await site.vault.handle(await this.#edge.readRequest(question, undefined));
        const json = JSON.parse(text(answer.body) || '{}');
        if (answer.status >= 400) throw new Error(`in the preparation, ${method} ${path}: ${json.errors}`);
        return json.data ?? json;
      },
      read: (path) => site.call('GET', path),
      write: (path, body) => site.call('POST', path, body),
    };
    this.cleanup.defer(() => site.vault.close());
    return site;
  }

  async start({ name, address, disk }: Pick<Site, 'name' | 'address' | 'disk'>): Promise<Vault> {
    const engine = memoryEngine('inmem', disk);
    const nothing = async () => undefined;
    return createVault({
      handlers: HANDLERS,
      env: this.env,
      ledger: await openLedger(engine, await engine.acquire(), this.env),
      config: {
        ...configOf(name, name),
        apiAddress: address,
        version: '0.5.0',
        rawStorageEndpoint: true,
        haEnabled: true,
        unauthenticatedAccess: UNAUTHENTICATED_DEFAULT,
      },
      network: this.network.at(`${name}.test:8201`),
      unwrapAtPrimary: async ({ apiAddress, token }) => {
        const init = { method: 'POST', headers: { 'x-vault-token': token } };
        const json: AnyJson = await (await fetch(`${apiAddress}/v1/sys/wrapping/unwrap`, init)).json();
        return json.data;
      },
      outside: this.#outside(),
      backupEdge: this.#backups(),
      openAuditDevice: async () => ({ write: nothing, reopen: nothing, close: nothing }),
      openLocalRecord: undefined,
      metrics: () => ({ contentType: 'application/json', text: '{}' }),
      hostInfo: async () => ({}),
      ...this.deps,
    });
  }

  /** Returns the result of `work`, or fails if it does not end. */
  async settle<T>(work: Promise<T>): Promise<T> {
    const late = Promise.withResolvers<never>();
    using _timer = setTimeout(() => late.reject(new Error('it does not end')), WORK_MS_MAX);
    return await Promise.race([work, late.promise]);
  }

  async until(condition: () => Promise<unknown>): Promise<void> {
    await until('a state that the command needs', async () => Boolean(await condition()), WORK_MS_MAX);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.settle(this.cleanup.disposeAsync());
  }

  #outside(): Outside {
    return {
      ...unreachableOutside,
      podFiles: async () => ({ caPem: selfSigned().cert, token: 'pod' }),
      aws: this.aws,
      directories: this.directory,
      databases: { session: (_lane, _target, _signal, work) => work(async () => []) },
      stream: this.source.stream,
      http: (question, signal) => {
        const service = this.services.find(({ url }) => question.url.startsWith(url));
        return (service?.answer ?? unreachableOutside.http)(question, signal);
      },
    };
  }

  /** Every directory and bucket is the same folder. */
  #backups(): BackupEdge {
    const local = { storage_type: 'local', path_prefix: this.pathOf('backups') } as const;
    return {
      ...this.#edge,
      destination: (settings, signal) => this.#edge.destination({ ...settings, ...local }, signal),
    };
  }
}
