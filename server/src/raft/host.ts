/**
 * Implements `RaftHost`, the I/O that a Raft node's life cycle needs: its files, its etcd process (the member), and calls to
 * other nodes. A standalone node without `retry_join` loads none of the code for etcd or joining.
 */
import { statfs } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { Env } from '@holdfast/core/base/env';
import { badRequest } from '@holdfast/core/base/refusal';
import type { ClusterNode, ClusterNodeDeps } from '@holdfast/core/cluster/election/cluster-node';
import type { Member, RaftHost } from '@holdfast/core/cluster/raft/host';
import type { LocalVaultDeps } from '@holdfast/core/cluster/raft/local-vault';
import type { RaftCandidate } from '@holdfast/core/model/ha/raft';
import type { ClusterPort, Service } from '../cluster/port.ts';
import type { RaftConfig } from '../config/storage-stanza.ts';
import { MEMBER_FOLDER } from '../storage/open-storage.ts';
import { isolatedDeps, warnOfIsolation } from './isolation.ts';
import { deleteMember, hasMember, isIsolated } from './member/directory.ts';
import type { EtcdProgram } from './member/find-etcd.ts';
import type { MemberOptions, RaftMember } from './member/options.ts';
import type { NodeId } from './node-id.ts';

export type HostOptions = {
  readonly env: Env;
  readonly storage: RaftConfig;
  readonly nodeId: NodeId;
  readonly embedded?: MemberOptions['embedded'];
  /** Undefined with `disable_clustering`. */
  readonly port: ClusterPort | undefined;
  /** What the active node serves to standby nodes. */
  readonly forStandbys: readonly Service[];
  readonly askVersion?: ClusterNodeDeps['askVersion'];
};

/** How long the result of a search for etcd is cached, ms. Any client can trigger the search, which starts a process. */
const ETCD_FOUND_MS = 2000;

const calls = () => import('./join-calls.ts');

export class MachineHost implements RaftHost {
  readonly hostname: string = hostname();
  readonly #options: HostOptions;
  readonly #folder: string;
  #etcd: { readonly program: Promise<EtcdProgram>; until: number } | undefined;
  #node: ClusterNode | undefined;
  #isIsolated = false;

  constructor(options: HostOptions) {
    this.#options = options;
    this.#folder = join(options.storage.path, MEMBER_FOLDER);
  }

  nodeId: RaftHost['nodeId'] = () => this.#options.nodeId.value;
  saveNodeId: RaftHost['saveNodeId'] = (id) => this.#options.nodeId.save(id);
  etcdVersion: RaftHost['etcdVersion'] = async () => (await this.#findEtcd()).version;
  hasMember: RaftHost['hasMember'] = () => hasMember(this.#folder);
  discardMember: RaftHost['discardMember'] = () => deleteMember(this.#folder);
  checkTarget: RaftHost['checkTarget'] = async (target) => (await calls()).checkTarget(target);
  addressesOf: RaftHost['addressesOf'] = async (...args) => (await calls()).addressesOf(...args);
  call: RaftHost['call'] = async (...args) => (await calls()).call(...args);
  startReplica: RaftHost['startReplica'] = async (deps) =>
    (await import('@holdfast/core/cluster/replica/replica')).Replica.start(deps);
  loadUpgrade: RaftHost['loadUpgrade'] = () => import('@holdfast/core/cluster/raft/upgrade/upgrade');

  get isIsolated(): boolean {
    return this.#isIsolated;
  }

  /**
   * Reads the marker file of an isolated copy, which is a copy of a node's directory that must not contact its original cluster.
   * A process that is isolated stays so, even if the file is deleted.
   */
  async readIsolation(): Promise<void> {
    if (this.#isIsolated || !(await isIsolated(this.#folder))) return;
    this.#isIsolated = true;
    warnOfIsolation(this.#options.env, this.#folder);
  }

  /** Returns `deps`, without their access to other systems if this node is an isolated copy. */
  permitted(deps: LocalVaultDeps): LocalVaultDeps {
    return this.#isIsolated ? isolatedDeps(this.#options.env, deps) : deps;
  }

  /** Whether the disk still has enough free space after `bytes` more. True if the file system reports no size. */
  async hasFreeSpace(bytes: number): Promise<boolean> {
    const disk = await statfs(this.#options.storage.path).catch(() => undefined);
    if (disk === undefined || disk.blocks === 0) return true;
    const { spaceLevelOf: roomOf } = await import('./member/disk-space.ts');
    return roomOf(disk.bavail * disk.bsize - bytes, disk.blocks * disk.bsize) === 'enough';
  }

  /** Creates a new Raft cluster with this node as its only voter, and an empty commit log. */
  async foundCluster(self: RaftCandidate): Promise<Member> {
    const { foundCluster } = await import('./member/member.ts');
    const { createLog: foundLog } = await import('./log/format.ts');
    return this.#start(self, async (options) => {
      const member = await foundCluster(options);
      await foundLog(member.client).catch((error: unknown) =>
        member.close().then(() => Promise.reject(error)),
      );
      return member;
    });
  }

  /**
   * Starts this node's member in an existing cluster. `grant` has the credentials and node list that the cluster returned when it
   * admitted this node.
   */
  async joinCluster(self: RaftCandidate, grant: Bytes): Promise<Member> {
    const { joinCluster } = await import('./member/member.ts');
    return this.#start(self, (options) => joinCluster(options, grant));
  }

  /** Restarts the member whose files are in the storage directory. */
  async resumeMember(self: RaftCandidate): Promise<Member> {
    return this.#start(self, (await import('./member/member.ts')).resumeMember);
  }

  async createClusterNode(deps: ClusterNodeDeps): Promise<ClusterNode> {
    const { createClusterNode } = await import('@holdfast/core/cluster/election/cluster-node');
    this.#node = await createClusterNode({
      ...deps,
      vault: this.permitted(deps.vault),
      askVersion: this.#options.askVersion,
    });
    return this.#node;
  }

  async #start(self: RaftCandidate, start: (options: MemberOptions) => Promise<RaftMember>): Promise<Member> {
    const { env, storage, port, forStandbys, embedded } = this.#options;
    if (port === undefined) throw badRequest('a member of a Raft cluster cannot have "disable_clustering"');
    const { withStorage } = await import('./member-storage.ts');
    const { performanceMultiplier } = storage.raft;
    const seeds = (signal: AbortSignal) => this.#seeds(signal);
    const options = { env, folder: this.#folder, port, etcd: await this.#findEtcd(), self, seeds, embedded };
    const listener = await port.serve(forStandbys);
    try {
      const isSealed = () => ['sealed', 'uninitialized'].includes(this.#node?.core.nodeState() ?? 'sealed');
      const started = await start({ ...options, isSealed, performanceMultiplier });
      await this.readIsolation();
      const member = withStorage(env, started);
      // Close the listener last: until another node is active, it tells standby nodes that their requests did not run here.
      return { ...member, close: () => member.close().finally(() => listener.close()) };
    } catch (error) {
      await listener.close();
      throw error;
    }
  }

  async #seeds(signal: AbortSignal): Promise<readonly string[]> {
    const { retryJoin } = this.#options.storage.raft;
    const found = await Promise.all(
      retryJoin.map((target) => this.addressesOf(target, signal).catch(() => [])),
    );
    return found.flat().map((address) => new URL(address).hostname.replace(/^\[|\]$/g, ''));
  }

  #findEtcd(): Promise<EtcdProgram> {
    const { clock } = this.#options.env;
    if (this.#etcd !== undefined && clock.monotonic() < this.#etcd.until) return this.#etcd.program;
    const program = import('./member/find-etcd.ts')
      .then(({ findEtcd }) => findEtcd())
      .catch((error: unknown) => Promise.reject(badRequest(messageOf(error))))
      .finally(() => {
        search.until = clock.monotonic() + ETCD_FOUND_MS;
      });
    const search = { program, until: Number.POSITIVE_INFINITY };
    this.#etcd = search;
    return program;
  }
}
