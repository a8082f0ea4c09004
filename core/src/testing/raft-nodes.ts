/** Nodes with Raft storage in one process: the real life cycle, embedded store and replica, over machines and a consensus in memory. */
import assert from 'node:assert/strict';
import { text, utf8 } from '../base/bytes.ts';
import type { Env } from '../base/env.ts';
import { badRequest, Fault, Refusal } from '../base/refusal.ts';
import { envWith, testCrypto, testEnv } from '../base/testing/env.ts';
import { unreachableOutside } from '../base/testing/outside.ts';
import { createClusterNode } from '../cluster/election/cluster-node.ts';
import type { ApiReply, ApiRequest, Member, OldRows, RaftHost } from '../cluster/raft/host.ts';
import { createRaftNode } from '../cluster/raft/raft-node.ts';
import * as upgrade from '../cluster/raft/upgrade/upgrade.ts';
import { Replica } from '../cluster/replica/replica.ts';
import { MemoryLog } from '../cluster/replica/testing/memory-log.ts';
import { MemoryMembers } from '../cluster/replica/testing/memory-peers.ts';
import { MemoryLeases } from '../cluster/testing/memory-leases.ts';
import { MemoryRaft } from '../cluster/testing/memory-raft.ts';
import type { JoinTarget } from '../model/ha/join-target.ts';
import type { RaftCandidate } from '../model/ha/raft.ts';
import type { Json } from '../model/logical/request.ts';
import { HANDLERS } from '../node/handlers.ts';
import type { UnwrapAtPrimary } from '../replication/link/enroll/unwrap.ts';
import type { ReplicationNetwork } from '../replication/link/network.ts';
import { MemoryNetwork } from '../replication/testing/memory-network.ts';
import type { Entry, StorageEngine, WrapperOf } from '../storage/engine/engine.ts';
import { type MemoryDisk, memoryEngine } from '../storage/engine/memory.ts';
import { VolumeDisk } from '../storage/engine/testing/memory-volume.ts';
import { openFolderEngine } from '../storage/ledger/folder/testing/store.ts';
import type { SealSettings } from '../storage/seal/key-wrapper.ts';
import { type Answered, Node, SeveralNodes } from './several-nodes.ts';
import { configOf } from './stage.ts';
import { SimulatedWorkers } from './workers.ts';

const NO_TLS = {
  ...{ serverName: '', caCert: '', clientCert: '', clientKey: '' },
  ...{ caCertFile: '', clientCertFile: '', clientKeyFile: '' },
};

const crypto = testCrypto();
const validity = { commonName: 'node', notBefore: 0, notAfter: 4e12 };
const authority = await crypto.createAuthority(validity);
const leaf = await crypto.createLeaf(authority, { ...validity, dnsNames: [] });
/** Generating certificates costs more than all the rest of a join, and without a DR link nobody reads them. */
const SAME_CERTIFICATES: Env['crypto'] = {
  ...crypto,
  createAuthority: async () => authority,
  createLeaf: async () => leaf,
};

type Consensus = {
  readonly log: MemoryLog;
  readonly members: MemoryMembers;
  readonly leases: MemoryLeases;
  readonly raft: MemoryRaft;
  /** The node's rows, in a cluster of 0.2.0. */
  rows?: { readonly disk: MemoryDisk; isRaised: boolean };
};

/** What a node keeps across restarts, and what a test may change about it. */
export class Machine {
  disk: VolumeDisk = new VolumeDisk();
  nodeId: string | undefined;
  member: Consensus | undefined;
  retryJoin: readonly string[] = [];
  seals: SealSettings | undefined;
  version = '0.5.0';
  hasEtcd = true;
  hasFreeSpace = true;
  /** `readConsensus` waits for it. */
  logStall: Promise<void> | undefined;
  multiplier = 1;
  /** Whether its member reaches the others. */
  hasQuorum = true;
  /** Without a quorum, the calls to its log fail only when the member is closed. */
  logStalls = false;
  /** Runs before each call that needs the quorum. */
  onMemberCall: () => void = () => undefined;
  /** Runs at each call of a copy that it takes. */
  onCopyCall: () => void | Promise<void> = () => undefined;
  /** Runs after each durable change. */
  onStep: (step: string) => void | Promise<void> = () => undefined;
  /** Lets a test alter the rows of 0.2.0 that its member reads. */
  scanned: (page: readonly Entry[]) => readonly Entry[] = (page) => page;
  /** Tells its running member that it was removed. */
  remove: () => void = () => undefined;
}

export type RaftNodesOptions = {
  readonly performanceStandby?: boolean;
  readonly network?: (address: string) => ReplicationNetwork;
  readonly unwrapAtPrimary?: UnwrapAtPrimary;
};

export const addressOf = (name: string): string => `https://${name}.test:8200`;

export class RaftNodes extends SeveralNodes {
  /** The addresses that any `auto_join` finds. */
  discovered: readonly string[] = [];
  /** Intercepts the requests of a joining node to the cluster. */
  intercept: (request: ApiRequest, send: (request: ApiRequest) => Promise<ApiReply>) => Promise<ApiReply> = (
    request,
    send,
  ) => send(request);
  readonly #options: RaftNodesOptions;
  readonly #machines = new Map<string, Machine>();
  readonly #clusters: Consensus[] = [];

  constructor(env = testEnv(), options: RaftNodesOptions = {}) {
    super({ env });
    this.#options = options;
  }

  machine(name: string): Machine {
    return this.#machines.getOrInsertComputed(name, () => Object.assign(new Machine(), { nodeId: name }));
  }

  override async start(name: string): Promise<Node> {
    const own = envWith(this.env, `${name} at ${this.env.clock.monotonic()}`);
    const node = new Node(name, own);
    const env: Env = {
      ...own,
      crypto: this.#options.network === undefined ? SAME_CERTIFICATES : own.crypto,
      timers: { sleep: node.through(this.env.timers.sleep) },
    };
    const machine = this.machine(name);
    const nobody = () => Promise.reject(new Fault('nobody is there'));
    const { network, unwrapAtPrimary = nobody, performanceStandby = false } = this.#options;
    const retryJoin = machine.retryJoin.map(
      (peer): JoinTarget => ({ kind: 'address', address: addressOf(peer), tls: NO_TLS }),
    );
    const { seals } = machine;
    // The previous process keeps its files open, and must not reach these.
    machine.disk = machine.disk.crashed();
    node.workers = this.workers && new SimulatedWorkers(env, this.workers);
    node.vault = await createRaftNode({
      env,
      host: this.#hostOf(node),
      engine: this.#engineOf(node, await openFolderEngine(machine.disk, env, { type: 'raft' }), 'embedded'),
      settings: { retryJoin, nonVoter: false, upgradeVersion: '', zone: '' },
      failed: (reason) => assert.fail(reason),
      vault: {
        handlers: HANDLERS,
        workers: node.workers?.pool,
        seals: seals && (() => seals),
        config: {
          ...configOf(name),
          haEnabled: true,
          performanceStandby,
          storageType: 'raft',
          version: machine.version,
        },
        network: network?.(`${name}.test:8201`) ?? {
          connect: nobody,
          listen: async () => ({ close: async () => undefined }),
        },
        unwrapAtPrimary,
        outside: unreachableOutside,
        openAuditDevice: nobody,
        openLocalRecord: undefined,
        metrics: () => ({ contentType: 'text/plain', text: '' }),
        hostInfo: async () => ({}),
      },
    });
    this.nodes.push(node);
    return node;
  }

  /** Starts a lone node with two unseal keys or recovery keys, and unseals it. */
  async startLone(name: string): Promise<Node> {
    const node = await this.start(name);
    const kind = this.machine(name).seals === undefined ? 'secret' : 'recovery';
    const { json } = await this.write(node, 'sys/init', { [`${kind}_shares`]: 2, [`${kind}_threshold`]: 2 });
    this.keys = json[kind === 'secret' ? 'keys' : 'recovery_keys'] as readonly string[];
    this.token = String(json['root_token']);
    await this.submitKeys(node);
    return node;
  }

  /** Starts a node, joins it through `peer` and unseals it. */
  async startJoined(name: string, peer: Node, more: Json = {}): Promise<Node> {
    const node = await this.start(name);
    assert.deepEqual((await this.join(node, peer, more)).json, { joined: true });
    assert.equal((await this.submitKeys(node)).json['sealed'], false);
    return node;
  }

  /** Ends a node as kill -9 does. */
  kill(node: Node): void {
    node.pause();
    this.machine(node.name).member?.members.isolated.add(node.name);
    if (this.nodes.includes(node)) this.nodes.splice(this.nodes.indexOf(node), 1);
  }

  join(node: Node, peer: Pick<Node, 'name'>, more: Json = {}): Promise<Answered> {
    return this.write(node, 'sys/storage/raft/join', { leader_api_addr: addressOf(peer.name), ...more });
  }

  /** Returns the response to the last key. */
  async submitKeys(node: Node): Promise<Answered> {
    await this.write(node, 'sys/unseal', { key: this.keys[0] });
    return this.write(node, 'sys/unseal', { key: this.keys[1] });
  }

  write(node: Node, path: string, body: Json = {}): Promise<Answered> {
    return this.settle(this.call(node, 'update', path, body));
  }

  read(node: Node, path: string): Promise<Answered> {
    return this.settle(this.call(node, 'read', path));
  }

  async pass(ms: number): Promise<void> {
    const end = this.env.clock.monotonic() + ms;
    await this.until('the time has passed', () => this.env.clock.monotonic() >= end);
  }

  newConsensus(voters: readonly RaftCandidate[]): Consensus {
    const leases = new MemoryLeases(this.env.clock);
    const consensus = {
      log: new MemoryLog(),
      members: new MemoryMembers(),
      leases,
      raft: new MemoryRaft(...voters),
    };
    this.#clusters.push(consensus);
    return consensus;
  }

  async #step<T>(node: Node, step: string, change: () => T | Promise<T>): Promise<T> {
    const result = await node.through(async () => change())();
    await node.through(async () => this.machine(node.name).onStep(`after ${step}`))();
    return result;
  }

  #engineOf<Engine extends StorageEngine>(
    node: Node,
    inner: Engine,
    kind: 'embedded' | 'member',
  ): WrapperOf<Engine> {
    const machine = this.machine(node.name);
    const reach = () => (kind === 'member' ? withQuorum(machine, inner) : inner);
    return {
      type: inner.type,
      limits: inner.limits,
      folders: inner.folders,
      get: node.through(async (key) => reach().get(key)),
      range: node.through(async (range) =>
        kind === 'member' ? machine.scanned(await reach().range(range)) : inner.range(range),
      ),
      acquire: node.through(async () => reach().acquire()),
      commit: (writes, fence, need) =>
        this.#step(node, `a commit to the ${kind} engine`, () => reach().commit(writes, fence, need)),
      close: async () => undefined,
    };
  }

  #hostOf(node: Node): RaftHost {
    const machine = this.machine(node.name);
    const become = (step: string, self: RaftCandidate, consensus: Consensus | undefined) =>
      this.#step(node, step, () => {
        assert.ok(consensus !== undefined);
        machine.member = consensus;
        return this.#memberOf(node, self, consensus);
      });
    return {
      hostname: node.name,
      hasFreeSpace: async () => machine.hasFreeSpace,
      nodeId: () => machine.nodeId,
      saveNodeId: (id) =>
        this.#step(node, 'saving the node ID', () => {
          machine.nodeId ??= id;
        }),
      etcdVersion: () =>
        machine.hasEtcd ? Promise.resolve('3.6.0') : Promise.reject(badRequest(`${node.name} has no etcd`)),
      hasMember: async () => machine.member !== undefined,
      discardMember: () =>
        this.#step(node, 'discarding the member', () => {
          machine.member = undefined;
        }),
      foundCluster: (self) => become('founding the cluster', self, this.newConsensus([self])),
      joinCluster: (self, grant) => become('starting the member', self, this.#clusters[Number(text(grant))]),
      resumeMember: (self) => become('resuming the member', self, machine.member),
      createClusterNode,
      startReplica: async (deps) => Replica.start(deps),
      loadUpgrade: async () => upgrade,
      checkTarget: async () => undefined,
      addressesOf: async (target) => (target.kind === 'address' ? [target.address] : this.discovered),
      call: node.through((request) => this.intercept(request, (sent) => this.#send(sent))),
    };
  }

  #memberOf(node: Node, { id }: RaftCandidate, consensus: Consensus): Member {
    const machine = this.machine(node.name);
    const { leases, raft, members } = consensus;
    const log = consensus.log.handle();
    const closed = Promise.withResolvers<void>();
    log.transit = node.through(async (_call, leg) => {
      assert.notEqual(consensus.rows?.isRaised, false, 'the cluster has no commit log');
      if (!machine.hasQuorum && machine.logStalls) await closed.promise;
      if (leg === 'request') withQuorum(machine, undefined);
    });
    const peers = members.handle(id, raft.voters().includes(id));
    peers.transit = node.through(async (_id, call) => (call === 'copy' ? machine.onCopyCall() : undefined));
    members.isolated.delete(id);
    const removal = Promise.withResolvers<void>();
    machine.remove = removal.resolve;
    const leaser = () => withQuorum(machine, leases.of(id));
    return {
      cluster: {
        ...raft.of(id),
        setVoter: async (other, voter) => {
          await raft.of(id).setVoter(other, voter);
          members.votes.set(other, voter);
        },
        admit: async (candidate) => {
          await this.#step(node, 'the admission', () => raft.of(id).admit(candidate));
          return utf8(String(this.#clusters.indexOf(consensus)));
        },
      },
      removed: removal.promise,
      multiplier: machine.multiplier,
      log,
      peers,
      oldRows: () => this.#rowsOf(node, consensus),
      readConsensus: async () => this.machine(node.name).logStall,
      leaser: {
        acquire: node.through(async (info) => leaser().acquire(info)),
        holder: node.through(async () => leaser().holder()),
        echo: node.through(async (info) => leaser().echo(info)),
        members: node.through(async () =>
          (await leaser().members()).filter((member) => raft.ids().includes(member.id)),
        ),
      },
      confirmQuorum: async () => withQuorum(machine, undefined),
      isVoter: () => raft.voters().includes(id),
      awaitsVote: () => raft.awaitsVote(id),
      setActive: () => undefined,
      quorumLost: () => (machine.hasQuorum ? closed.promise : Promise.resolve()),
      close: async () => closed.resolve(),
    };
  }

  async #rowsOf(node: Node, { rows }: Consensus): Promise<OldRows | undefined> {
    withQuorum(this.machine(node.name), undefined);
    if (rows === undefined) return undefined;
    const inner = memoryEngine('raft', rows.disk);
    const engine = this.#engineOf(node, inner, 'member');
    if ((await engine.range({ from: 'g/', to: 'g0', limit: 1 })).length === 0) return undefined;
    return {
      engine: {
        ...engine,
        acquire: () =>
          rows.isRaised ? Promise.reject(new Fault('the cluster has a commit log')) : engine.acquire(),
      },
      compact: async () => undefined,
      raise: () =>
        this.#step(node, 'beginning the log', () => {
          rows.isRaised = true;
        }),
      delete: (from, to) =>
        this.#step(node, 'deleting rows', async () => {
          for (const { key } of await inner.range({ from, to, limit: inner.limits.rangeEntriesMax }))
            rows.disk.rows.delete(key);
        }),
    };
  }

  async #send({ address, path, body, timeoutMs }: ApiRequest): Promise<ApiReply> {
    const node = this.nodes.find(({ name }) => address === addressOf(name));
    if (node === undefined) throw new Fault(`${address}: connection refused`);
    const answer = this.call(node, body === undefined ? 'read' : 'update', path, body, '').catch(
      (error: unknown) =>
        error instanceof Refusal
          ? { status: error.status, json: { errors: error.errors } }
          : Promise.reject(error),
    );
    const timeout = this.env.timers.sleep(timeoutMs).then(() => Promise.reject(new Fault('no response')));
    return Promise.race([answer, timeout]);
  }
}

function withQuorum<T>(machine: Machine, result: T): T {
  machine.onMemberCall();
  if (!machine.hasQuorum) throw new Fault('no leader');
  return result;
}

export function logOf({ log }: Node, pattern: RegExp): readonly string[] {
  const lines = log.lines.map(
    ({ level, message, fields }) => `${level}: ${message} ${JSON.stringify(fields)}`,
  );
  return lines.filter((line) => pattern.test(line));
}

export function errorsOf({ status, json }: Answered): string {
  return `${status} ${String(json['errors'])}`;
}

/** Raft nodes on a replication network. Secondaries unwrap their activation tokens at `primary`. */
export function linkedRaftNodes(primary: () => Node): { raft: RaftNodes; network: MemoryNetwork } {
  const env = testEnv();
  const network = new MemoryNetwork(env.timers);
  const raft: RaftNodes = new RaftNodes(env, {
    network: (address) => network.at(address),
    unwrapAtPrimary: async ({ token }) =>
      (await raft.call(primary(), 'update', 'sys/wrapping/unwrap', {}, token)).json['data'] as Json,
  });
  return { raft, network };
}

/** Rekeys with `raft.keys`, and returns the two new shares. */
export async function newShares(raft: RaftNodes, node: Node, path = 'sys/rekey'): Promise<readonly string[]> {
  const { nonce } = (await raft.write(node, `${path}/init`, { secret_shares: 2, secret_threshold: 2 })).json;
  await raft.write(node, `${path}/update`, { nonce, key: raft.keys[0] });
  const { json } = await raft.write(node, `${path}/update`, { nonce, key: raft.keys[1] });
  return json['keys'] as readonly string[];
}
