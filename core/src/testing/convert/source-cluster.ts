/** A Vault cluster with a KV mount, behind the endpoints that a warm standby calls. */
import assert from 'node:assert/strict';
import type { BackupEdge } from '../../backup/deps.ts';
import { type Bytes, text, utf8 } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import type { StreamReply, StreamRequest } from '../../base/outside.ts';
import { Fault } from '../../base/refusal.ts';
import { memoryFile, TestVault } from '../../convert/source/testing/vault.ts';
import type { ArchiveFile } from '../../storage/archive/archive.ts';
import { memoryEngine } from '../../storage/engine/memory.ts';
import type { KeyWrapper } from '../../storage/seal/key-wrapper.ts';
import { NO_BACKUP_EDGE } from '../backup-edge.ts';
import { type TestMount, TestSource } from './source.ts';

export const [FIRST, SECOND] = ['https://one.test:8200', 'https://two.test:8200'];

export class SourceCluster {
  readonly data = new TestSource();
  readonly kv: TestMount = this.data.mount('kv/', 'kv');
  vault: TestVault;
  /** An address that is absent does not answer. */
  readonly nodes = new Map<string, 'active' | 'standby' | 'sealed' | 'refusing' | 'stranger'>([
    [FIRST, 'active'],
  ]);
  /** The one valid token, as lookup-self shows it. An AppRole login replaces it. */
  token = { id: 'reader', ttl: 3600, period: 3600, renewable: true };
  /** Of each request with a token or a body. */
  readonly authenticated: string[] = [];
  /** Scratch files and storages that are not discarded. */
  scratches = 0;
  voters = ['one.test:8201'];
  /** Whether standby nodes redirect requests, or forward them and name the active node. */
  redirects = true;
  beforeRequest: (path: string | undefined) => unknown = () => undefined;
  /** `FIRST` is a load balancer that sends every third connection to the active node, whose own address is out of reach. */
  isBalanced = false;
  #connections = 0;
  readonly #turns = new WeakMap<Signal, number>();
  readonly #env: Env;
  readonly #files: ArchiveFile[] = [];

  constructor(env: Env, wrapper?: KeyWrapper) {
    this.#env = env;
    this.vault = new TestVault(env, wrapper && { wrapper });
  }

  /** The body of a snapshot is the number of its file. */
  readonly edge: BackupEdge = {
    ...NO_BACKUP_EDGE,
    unpack: (bytes) => {
      const file = bytes[Symbol.asyncIterator]()
        .next()
        .then(({ value }) => this.#files[Number(text(value))] ?? assert.fail());
      return {
        foreign: async () => ({
          ...((await (await file).foreign?.()) ?? assert.fail()),
          voters: this.voters,
        }),
        read: async (take) => (await file).read(take),
      };
    },
    scratch: async () => this.#counted({ engine: memoryEngine(), discard: async () => undefined }),
    scratchFile: async () => this.#counted(await memoryFile()),
  };

  readonly stream = async ({ url, headers, body, connection }: StreamRequest): Promise<StreamReply> => {
    const [address = '', path] = url.split('/v1/');
    const [node, token] = [this.#nodeAt(address, connection), headers?.['x-vault-token']];
    if (node === undefined) throw new Fault(`${address} is not responding`);
    if (token !== undefined || body !== undefined) this.authenticated.push(url);
    await this.beforeRequest(path);
    await this.#store();
    if (node === 'refusing') return reply(403, {});
    if (node === 'sealed') return reply(503, { sealed: true });
    if (path === 'sys/health') {
      const identity = {
        cluster_id: node === 'stranger' ? 'other' : 'id',
        cluster_name: 'vault',
        version: '2.0.1',
      };
      return reply(200, {
        ...identity,
        sealed: false,
        standby: node === 'standby',
        server_time_utc: Math.floor(this.#env.clock.now() / 1000),
      });
    }
    const [active] = [...this.nodes].find(([, state]) => state === 'active' || state === 'stranger') ?? [];
    if (path === 'sys/leader')
      return reply(200, {
        raft_applied_index: this.vault.index,
        leader_address: this.redirects ? '' : this.isBalanced ? SECOND : active,
      });
    if (node === 'standby' && this.redirects) return reply(307, {}, { location: `${active}/v1/${path}` });
    if (node === 'standby' && path?.endsWith('snapshot')) return reply(200, 'cut off');
    if (path === 'auth/approle/login') this.token.id += '+';
    else if (token !== this.token.id) return reply(403, {});
    if (path === 'sys/storage/raft/snapshot')
      return reply(200, this.#files.push(await this.vault.file()) - 1);
    return reply(200, {
      data: this.token,
      auth: { client_token: this.token.id, lease_duration: this.token.ttl },
    });
  };

  #nodeAt(address: string, connection: Signal | undefined) {
    if (!this.isBalanced || address !== FIRST) return this.nodes.get(address);
    if (connection === undefined) return 'standby';
    if (!this.#turns.has(connection)) this.#turns.set(connection, ++this.#connections % 3);
    return this.#turns.get(connection) === 0 ? 'active' : 'standby';
  }

  async #store(): Promise<void> {
    const changed = this.data.takeChanged().map(async (key) => [key, await this.data.get(key)] as const);
    for (const [key, value] of await Promise.all(changed)) {
      if (value === undefined) this.vault.delete(key);
      else this.vault.put(key, value);
    }
  }

  #counted<T extends { discard(): Promise<void> }>(scratch: T): T {
    this.scratches += 1;
    const discard = () => {
      this.scratches -= 1;
      return scratch.discard();
    };
    return { ...scratch, discard };
  }
}

function reply(status: number, json: unknown, headers = {}): StreamReply {
  async function* body(): AsyncGenerator<Bytes> {
    yield utf8(JSON.stringify(json));
  }
  return { status, headers, body: body() };
}
