/**
 * Implements `RaftCluster`: lists, admits, promotes and removes nodes. Each change is written to the registry, the cluster's list
 * of nodes in etcd, and the reconciler then applies it to etcd's membership. A node is identified by its pin, the hash of its
 * public key. The roster is this node's copy of the registry. A node's store is its local copy of the data, and a change must
 * leave enough voters with a complete one.
 */
import { type Bytes, utf8 } from '@holdfast/core/base/bytes';
import { Fault, Refusal } from '@holdfast/core/base/refusal';
import type { RaftCandidate, RaftCluster, RaftServer } from '@holdfast/core/model/ha/raft';
import type { MemberState } from './directory.ts';
import { type Disk, lackingSpace } from './disk-space.ts';
import { newCredentials, ownPin } from './identity.ts';
import type { LogCheck } from './log-check.ts';
import type { MemberOptions } from './options.ts';
import type { Peers } from './peers.ts';
import {
  areStoresPending,
  type LivePins,
  nodeWithId,
  type Registry,
  type Stores,
  votes,
  withAdmitted,
  withLeaving,
  withNode,
  withVote,
} from './registry.ts';
import type { RegistryStore } from './registry-store.ts';
import type { Roster } from './roster.ts';
import type { Report } from './status.ts';
import { StoredVoters } from './stored-voters.ts';

/** How long `remove` waits for the reconciler, which finishes the removal in any case. */
const REMOVAL_MS_MAX = 5000;
const REMOVAL_POLL_MS = 25;
/**
 * How long a change waits for the other voters to replace their stores after a restore. The restore itself does not wait for
 * that.
 */
const STORES_MS_MAX = 3000;
const STORES_POLL_MS = 100;
/** How long the first list of servers waits for the voters to store a change of the voters. */
const VOTERS_MS_MAX = 1000;
const VOTERS_POLL_MS = 50;
/** How long a node that was admitted and has not responded yet counts as running, ms. */
const STARTING_MS = 15_000;

type Parts = {
  readonly options: MemberOptions;
  readonly roster: Roster;
  readonly store: RegistryStore;
  readonly peers: Peers;
  readonly logCheck: LogCheck;
  stores(): Stores;
  diskOf(pin: string): Disk | undefined;
  report(): Promise<Report>;
};

export class Membership implements RaftCluster {
  readonly nodeId: string;
  readonly #parts: Parts;
  /** When this node began to admit each new node, by pin. */
  readonly #admittedAt = new Map<string, number>();
  readonly #voters: StoredVoters;
  #wait = { key: '', until: 0 };

  constructor(parts: Parts) {
    const { options, roster } = parts;
    this.nodeId = options.self.id;
    this.#parts = parts;
    this.#voters = new StoredVoters(roster.registry);
    roster.onChange(() => this.#voters.follow(roster.registry));
  }

  /** The number of recoveries with `peers.json` so far. */
  lastRecovery(): number {
    return this.#parts.roster.registry.generation;
  }

  /** The number of the last recovery that had no quorum, or 0. */
  lastForcedRecovery(): number {
    return this.#parts.roster.registry.forced ?? 0;
  }

  nodesLackingSpace(bytes: number): readonly string[] {
    const nodes = this.#parts.roster.registry.nodes.filter(({ leaving }) => !leaving);
    return lackingSpace(
      nodes.map(({ id, pin }) => ({ id, disk: this.#parts.diskOf(pin) })),
      bytes,
    );
  }

  nodeIds(): readonly string[] {
    return this.#parts.roster.registry.nodes.filter(({ leaving }) => !leaving).map(({ id }) => id);
  }

  /** Lists the servers. Works without a quorum: the exchange with the other nodes also brings the newest registry. */
  async servers(): Promise<readonly RaftServer[]> {
    const { roster, logCheck } = this.#parts;
    const reports = await this.#settledReports();
    const hasStores = this.#parts.stores() !== undefined;
    return roster.registry.nodes
      .filter(({ leaving }) => !leaving)
      .map((node) => {
        const { pin, leaving: _leaving, serial: _serial, damagedMember: _damaged, member, ...server } = node;
        return {
          ...server,
          voter: votes(node),
          hasOldVoters: !this.#voters.areOn(pin),
          hasMember: member !== undefined,
          raft: reports.get(pin)?.raft,
          store: hasStores ? (reports.get(pin)?.store ?? 'unknown') : undefined,
          isLogDamaged: logCheck.differs(node),
        };
      });
  }

  /** Adds a joining node to the registry, and returns its credentials and the registry as JSON. */
  async admit(candidate: RaftCandidate): Promise<Bytes> {
    const { options, roster, peers } = this.#parts;
    const { clock, crypto, log } = options.env;
    const credentials = await newCredentials(crypto, roster.state.authority);
    const pin = ownPin(crypto, credentials);
    const rivals = roster.peers.filter(
      ({ id, address }) => id === candidate.id || address === candidate.address,
    );
    await Promise.all(rivals.map((rival) => peers.poll(rival.pin)));
    if (rivals.length > 0) await this.#refreshWithout(candidate.id);
    this.#admittedAt.set(pin, clock.monotonic());
    await this.#update((registry) =>
      withAdmitted(registry, candidate, pin, peers.live, this.#starting(), this.#parts.stores()),
    );
    log.write('info', 'added node to the Raft configuration', {
      node_id: candidate.id,
      address: candidate.address,
    });
    return utf8(
      JSON.stringify({
        format: roster.state.format,
        ...credentials,
        registry: roster.registry,
      } satisfies MemberState),
    );
  }

  /** Requests that a node is promoted to voter, or demoted. */
  async setVoter(id: string, voter: boolean): Promise<void> {
    const { peers } = this.#parts;
    if (!voter) await this.#refreshWithout(id);
    await this.#update((registry) => withVote(registry, id, voter, peers.live, this.#parts.stores()));
  }

  /** Records an operator's promote or demote. The vote itself changes with `setVoter`. */
  async setNonVoter(id: string, nonVoter: boolean): Promise<void> {
    await this.#update((registry) => withNode(registry, nodeWithId(registry, id).pin, { nonVoter }));
  }

  async remove(id: string): Promise<void> {
    const { options, peers } = this.#parts;
    const isListed = (registry: Registry) => registry.nodes.some((node) => node.id === id);
    await this.#refreshWithout(id);
    await this.#update((registry) =>
      isListed(registry) ? withLeaving(registry, id, peers.live, this.#parts.stores()) : registry,
    );
    options.env.log.write('info', 'removing node from the Raft configuration', { node_id: id });
    // This node has to answer the request while it is still part of the cluster.
    if (id !== this.nodeId) await this.awaitRemoval(id, options.performanceMultiplier);
  }

  /** Waits a bounded time while the node is leaving. Until it has left, the others may need its vote. */
  async awaitRemoval(id: string, multiplier = 1): Promise<void> {
    const { options, roster } = this.#parts;
    const isLeaving = () => roster.registry.nodes.some((node) => node.id === id && node.leaving);
    for (let waited = 0; waited < REMOVAL_MS_MAX * multiplier && isLeaving(); waited += REMOVAL_POLL_MS)
      await options.env.timers.sleep(REMOVAL_POLL_MS);
  }

  /** The nodes' reports, by pin. The short wait keeps the failure tolerance from dipping after each promotion and takeover. */
  async #settledReports(): Promise<ReadonlyMap<string, Report>> {
    const { options, roster, peers, report } = this.#parts;
    const { clock, timers } = options.env;
    for (;;) {
      const { key } = this.#voters;
      if (key !== this.#wait.key) this.#wait = { key, until: clock.monotonic() + VOTERS_MS_MAX };
      const [own] = await Promise.all([report(), peers.refresh()]);
      const reports = new Map(peers.reports).set(roster.pin, own);
      this.#voters.observe(key, reports);
      const isPending = roster.registry.nodes.some(
        (node) => votes(node) && reports.get(node.pin)?.raft !== undefined && !this.#voters.areOn(node.pin),
      );
      if (!isPending || (key === this.#voters.key && clock.monotonic() >= this.#wait.until)) return reports;
      await timers.sleep(VOTERS_POLL_MS);
    }
  }

  /** Refreshes the nodes' reports, from which it is decided whether the cluster can do without the node `id`. */
  async #refreshWithout(id: string): Promise<void> {
    const { options, roster, peers, stores } = this.#parts;
    const { clock, timers } = options.env;
    const deadline = clock.monotonic() + STORES_MS_MAX * (options.performanceMultiplier ?? 1);
    await peers.refresh();
    while (areStoresPending(roster.registry, id, stores()) && clock.monotonic() < deadline) {
      await timers.sleep(STORES_POLL_MS);
      await peers.refresh();
    }
  }

  #starting(): LivePins {
    const { options, peers } = this.#parts;
    const since = options.env.clock.monotonic() - STARTING_MS * (options.performanceMultiplier ?? 1);
    for (const [pin, at] of this.#admittedAt)
      if (at < since || peers.hasAnswered(pin)) this.#admittedAt.delete(pin);
    return new Set(this.#admittedAt.keys());
  }

  async #update(change: (registry: Registry) => Registry): Promise<void> {
    try {
      await this.#parts.store.update(change);
    } catch (error) {
      if (error instanceof Fault)
        throw new Refusal(503, `cannot change the Raft configuration: ${error.message}`);
      throw error;
    }
  }
}
