/**
 * Rebuilds the quorum with `peers.json`. If the listed nodes are a quorum, they remove the others through Raft. Otherwise they
 * wait for each other, and exchange offers, which describe each node's log and store. The one with the most recent log then
 * becomes the only member, and the others replicate from it. `planRecovery` says which store continues that log. A node's
 * holdings summarize the commits in its store and its log. The roster is this node's copy of the registry, in which a pin (a
 * public key hash) identifies a node.
 *
 * Invariants
 *   -    From the start, no node that the file does not list is trusted.
 *   -    A recovery changes the registry (the cluster's list of nodes) once, and raises its generation: the file of a node that starts late changes nothing.
 *   -    Nothing changes while a commit that a survivor knows of would be lost, unless the file accepts that.
 *   -    The file is deleted last, and every step before that can be repeated after a crash.
 */
import { readFile, rm } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import { withInvisibleNamed } from '@holdfast/api/invisible';
import { messageOf } from '@holdfast/api/values';
import type { Signal } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { rfc3339 } from '@holdfast/core/base/time';
import type { Holdings, RecoveryPlan, Survivor } from '@holdfast/core/cluster/membership/recovery-plan';
import { syncPath } from '../../process/durable-file.ts';
import type { EtcdClient } from '../../storage/etcd/client.ts';
import { truncateLog } from '../log/format.ts';
import type { Dialler } from './dialler.ts';
import { dataFolder, exists, type MemberState, peersFile, setDataAside } from './directory.ts';
import { acceptedPlan, noCopy, storeHoldings, unreadableLog, withLog } from './holdings.ts';
import { ownPin } from './identity.ts';
import type { LocalMember } from './local-member.ts';
import type { MemberOptions } from './options.ts';
import type { Peers } from './peers.ts';
import {
  entryOf,
  mostRecent,
  needsForce,
  type PeerEntry,
  parsePeers,
  recovered,
  unknownAmong,
  withListedOnly,
  withOnlyMember,
} from './peers-file.ts';
import { nodeWithPin, type Registry, type Stores, withNode } from './registry.ts';
import type { RegistryStore } from './registry-store.ts';
import type { Roster } from './roster.ts';
import type { Report } from './status.ts';
import { commitLog, type LogEnd, logEnd } from './wal.ts';

const POLL_MS = 100;
const REMINDER_MS = 10_000;

/** The inputs of a recovery: the operator's peer list, and this node's data. */
export type RecoveryRequest = {
  readonly listed: readonly PeerEntry[];
  readonly end: LogEnd;
  /** The member whose log this node has. */
  readonly memberId: string | undefined;
  /** A summary of this node's store. It includes the Raft log only if this node is listed alone. */
  readonly holdings: Holdings | undefined;
};

type Offer = NonNullable<Report['recovery']>;

type Parts = {
  readonly options: MemberOptions;
  readonly roster: Roster;
  readonly store: RegistryStore;
  readonly local: LocalMember;
  readonly peers: Peers;
  readonly dialler: Dialler;
  readonly client: EtcdClient;
  stores(): Stores;
};

/**
 * Reads `peers.json`, or returns undefined if there is none. Rejects with Fault, before anything has changed, if it cannot be
 * applied.
 */
export async function readRecoveryRequest(
  options: MemberOptions,
  state: MemberState,
  dialler: Dialler,
): Promise<RecoveryRequest | undefined> {
  const { env, folder, self } = options;
  const path = peersFile(folder);
  if (!(await exists(path))) return undefined;
  try {
    const { registry, data } = state;
    const pin = ownPin(env.crypto, state);
    const node = nodeWithPin(registry, pin);
    const listed = await listedNodes(path, { id: self.id, pin }, registry, dialler);
    // The files of a member that was removed are of no use: etcd never accepts its ID again.
    const hasCopy = data !== undefined && node?.member?.id === data.memberId;
    return await examined(options, listed, hasCopy ? data.memberId : undefined);
  } catch (error) {
    throw new Fault(`cannot recover with ${path}: ${messageOf(error)}`);
  }
}

/** The nodes of the `peers.json` at `path`. Throws for a file with which no recovery begins. */
export async function listedNodes(
  path: string,
  { id: ownId, pin }: { readonly id: string; readonly pin: string },
  registry: MemberState['registry'],
  dialler: Dialler,
): Promise<readonly PeerEntry[]> {
  const isRenamed = nodeWithPin(registry, pin)?.id !== ownId;
  const entries = parsePeers(await readFile(path, 'utf8'), ownId).map((entry) =>
    entry.id === ownId ? { ...entry, pin } : entry,
  );
  const listed = await identified(entries, registry, dialler);
  const [unknown] = unknownAmong(listed, registry);
  // If this node has a new ID itself, another unknown ID is not treated as a typo: the recovery waits for that node.
  if (unknown !== undefined && !isRenamed) {
    throw new Fault(
      `"${withInvisibleNamed(unknown.id)}" is not a node of this cluster, whose nodes are ${registry.nodes.map(({ id }) => id).join(', ')}. New nodes join once the quorum is rebuilt. If it is a survivor with a new node_id, start it first`,
    );
  }
  return listed;
}

async function examined(
  options: MemberOptions,
  listed: readonly PeerEntry[],
  member: string | undefined,
): Promise<RecoveryRequest> {
  const { folder, self } = options;
  const stored = await storeHoldings(options);
  const failed = (error: unknown) => Promise.reject(stored ? unreadableLog(folder, error) : error);
  const end = member === undefined ? { term: 0, index: 0 } : await logEnd(dataFolder(folder)).catch(failed);
  const memberId = end.index > 0 ? member : undefined;
  if (listed.length > 1) return { listed, end, memberId, holdings: stored };
  const holdings = stored && (await withLog(stored, options, memberId));
  if (holdings !== undefined) acceptedPlan([{ id: self.id, end, ...holdings }], listed);
  else if (memberId === undefined) throw noCopy(listed);
  return { listed, end, memberId, holdings };
}

export class Recovery {
  readonly #parts: Parts;
  readonly #request: RecoveryRequest;
  readonly #ids: readonly string[];
  /** The registry's generation before this recovery. */
  readonly #generation: number;
  #listed: readonly PeerEntry[];
  /** Reading the log starts an etcd, so that waits until the log is needed. */
  #holdings: Offer['holdings'];
  #isDone: boolean;
  #isPrepared = false;

  constructor(parts: Parts, request: RecoveryRequest) {
    const { options, roster } = parts;
    this.#parts = parts;
    this.#request = request;
    this.#listed = request.listed;
    this.#holdings = request.listed.length === 1 ? request.holdings : request.holdings && 'pending';
    this.#ids = request.listed.map(({ id }) => id).sort();
    const { recovery, registry } = roster.state;
    this.#generation =
      recovery !== undefined && isDeepStrictEqual(recovery.listed, this.#ids)
        ? recovery.generation
        : registry.generation;
    this.#isDone = registry.generation > this.#generation;
    if (this.#isDone) return;
    roster.trustOnly(this.#listed);
    options.env.log.write('info', 'raft recovery initiated', {
      recovery_file: 'peers.json',
      nodes: this.#ids.join(', '),
    });
  }

  /** This node's offer, for its status report. Undefined once the recovery is done. */
  get report(): Report['recovery'] {
    return this.#isDone ? undefined : this.#offer();
  }

  /**
   * Whether store copies are refused. Until the log is truncated to match the chosen store, that store may seem to have another
   * history, and no copy must replace it.
   */
  get withholdsCopies(): boolean {
    return !this.#isPrepared;
  }

  /** Resolves when the listed nodes can have a quorum. Until then etcd must not be started otherwise. */
  async prepare(signal: Signal): Promise<void> {
    await this.#prepare(signal);
    this.#isPrepared = true;
  }

  async #prepare(signal: Signal): Promise<void> {
    const { options, roster, dialler } = this.#parts;
    const { log, timers } = options.env;
    await roster.setRecovery({ listed: this.#ids, generation: this.#generation });
    for (let waited = 0; this.#hasUnknown() || this.#needsForce(); waited += POLL_MS) {
      if (this.#hasUnknown()) {
        this.#listed = await identified(this.#listed, roster.registry, dialler);
        roster.trustOnly(this.#listed);
      }
      const offers = this.#offers();
      const missing = this.#ids.filter((id) => !offers.has(id));
      if (missing.length === 0 && this.#needsForce() && (await this.#forceIfChosen(offers, signal))) return;
      if (missing.length > 0 && waited % REMINDER_MS === 10 * POLL_MS) {
        log.write(
          'warn',
          'raft recovery is waiting for nodes: start them with the same peers.json, or take them out of it',
          {
            nodes: missing.join(', '),
          },
        );
      }
      await timers.sleep(POLL_MS, signal);
    }
    const { self, state } = roster;
    if (self !== undefined && self.member?.id !== state.data?.memberId) await setDataAside(options.folder);
  }

  /** Completes the recovery. Needs the quorum. */
  async finish(signal: Signal): Promise<void> {
    const { options, roster, store } = this.#parts;
    await this.#awaitStore(signal);
    if (!this.#isDone) await store.update((registry) => recovered(registry, this.#listed, this.#generation));
    await roster.save();
    this.#isDone = true;
    roster.trustOnly(undefined);
    await rm(peersFile(options.folder), { force: true });
    await syncPath(options.folder);
    await roster.setRecovery(undefined);
    const { log } = options.env;
    const nodes = roster.registry.nodes.map(({ id }) => id).sort();
    if (!isDeepStrictEqual(nodes, this.#ids)) {
      log.write('warn', 'peers.json is outdated and was not applied: the quorum has already been rebuilt', {
        nodes: nodes.join(', '),
      });
    }
    log.write('info', 'raft recovery deleted peers.json');
  }

  #hasUnknown(): boolean {
    const { self, registry } = this.#parts.roster;
    const isRenamed = self !== undefined && self.id !== this.#parts.options.self.id;
    return (
      isRenamed && registry.generation <= this.#generation && unknownAmong(this.#listed, registry).length > 0
    );
  }

  /**
   * Whether one etcd member has to be forced to become the only one. Not any more once a listed node has passed on a registry
   * that is recovered, or that lacks this node.
   */
  #needsForce(): boolean {
    const { self, registry } = this.#parts.roster;
    return (
      self !== undefined &&
      registry.generation <= this.#generation &&
      needsForce(registry, this.#listed, ({ pin }) => this.#hasLog(pin))
    );
  }

  /** Whether a survivor has its log. One with only its store cannot vote. One that has not responded is waited for either way. */
  #hasLog(pin: string): boolean {
    const { roster, peers } = this.#parts;
    if (this.#request.holdings === undefined) return true;
    const report = pin === roster.pin ? { recovery: this.#offer() } : peers.reportOf(pin);
    return report !== undefined && report.recovery?.end.index !== 0;
  }

  /** The offers of the nodes that recover with the same list. */
  #offers(): ReadonlyMap<string, Offer> {
    const { options, roster, peers } = this.#parts;
    const offers = new Map([[options.self.id, this.#offer()]]);
    for (const node of roster.peers) {
      const { id } = entryOf(this.#listed, node) ?? node;
      const recovery = peers.reportOf(node.pin)?.recovery;
      if (recovery !== undefined && isDeepStrictEqual(recovery.listed, this.#ids)) offers.set(id, recovery);
    }
    return offers;
  }

  #offer(): Offer {
    return { listed: this.#ids, end: this.#request.end, holdings: this.#holdings };
  }

  async #forceIfChosen(offers: ReadonlyMap<string, Offer>, signal: Signal): Promise<boolean> {
    const { options } = this.#parts;
    let plan: RecoveryPlan | undefined;
    if ([...offers.values()].some(({ holdings }) => holdings !== undefined)) {
      if (typeof this.#holdings !== 'object')
        this.#holdings = await withLog(this.#request.holdings, options, this.#request.memberId);
      const survivors = [...offers].flatMap(([id, { end, holdings }]): Survivor[] =>
        typeof holdings === 'object' ? [{ id, end, ...holdings }] : [],
      );
      if (survivors.length < offers.size) return false;
      plan = acceptedPlan(survivors, this.#listed);
    }
    const chosen = plan?.leader.id ?? mostRecent(new Map([...offers].map(([id, { end }]) => [id, end])));
    if (chosen === options.self.id) await this.#force(plan, signal);
    return chosen === options.self.id;
  }

  /**
   * Makes this node's etcd the only member. `plan` is undefined for a cluster that still keeps its data in etcd, as version 0.2.0
   * does.
   */
  async #force(plan: RecoveryPlan | undefined, signal: Signal): Promise<void> {
    const { options, roster, store, local } = this.#parts;
    const kept = plan !== undefined && plan.leader.log === undefined ? undefined : this.#request.memberId;
    if (kept === undefined && plan === undefined) throw noCopy(this.#listed);
    await local.stop();
    await (kept === undefined ? setDataAside(options.folder) : commitLog(dataFolder(options.folder), kept));
    const id = await local.startAlone(kept === undefined ? 'found' : 'force', signal);
    if (plan !== undefined) await this.#fitLog(plan, signal);
    await roster.setData({ memberId: id, served: true });
    const member = { id, serial: roster.self?.member?.serial ?? 1, voter: true };
    const generation = roster.registry.generation + 1;
    await store.update((registry) =>
      withListedOnly(
        withOnlyMember(withNode(registry, roster.pin, { member }), roster.pin, generation),
        this.#listed,
      ),
    );
    options.env.log.write('info', 'raft recovery continues from the log of this node', {
      index: this.#request.end.index,
      ...(plan && { last_commit: plan.last, data_from: plan.source }),
    });
  }

  /** Leaves only the commits that the chosen store can apply, unless that is all of them. */
  async #fitLog({ leader: { log }, store, last, known }: RecoveryPlan, signal: Signal): Promise<void> {
    const { options, client } = this.#parts;
    if (log?.last === last && log.obstacles.every(({ swapId }) => swapId !== undefined)) return;
    await truncateLog(client, { oldest: store.applied + 1, last }, { signal });
    const fields = { last_commit: last, last_stored_write: rfc3339(store.time) };
    if (last < known)
      options.env.log.write('warn', 'raft recovery has dropped acknowledged writes, as peers.json allows', {
        ...fields,
        lost_commits: known - last,
      });
    else if (log === undefined)
      options.env.log.write(
        'warn',
        'raft recovery found no Raft log: any writes that no survivor had applied are lost',
        fields,
      );
  }

  /**
   * Waits for a node with the data. A quorum of votes need not have the data, and the unlisted nodes may be the only ones that
   * do.
   */
  async #awaitStore(signal: Signal): Promise<void> {
    const { options, roster, stores } = this.#parts;
    const isOpen = () =>
      this.#request.holdings !== undefined && roster.registry.generation <= this.#generation;
    for (let waited = 0; isOpen(); waited += POLL_MS) {
      const known = [...(stores()?.values() ?? [])].filter((store) => store !== undefined);
      if (known.some(({ state }) => state !== 'incomplete')) return;
      if (known.length > 0 && waited % REMINDER_MS === 20 * POLL_MS) {
        options.env.log.write(
          'error',
          'raft recovery is waiting for a node with a complete copy of the data: list and start one. If none is left, list one node alone, and it reports what would be lost',
        );
      }
      await options.env.timers.sleep(POLL_MS, signal);
    }
  }
}

/**
 * Resolves entries whose ID the registry lacks. Such an ID means the node that responds at its address, unless that node is
 * listed already.
 */
async function identified(
  listed: readonly PeerEntry[],
  registry: Registry,
  dialler: Dialler,
): Promise<readonly PeerEntry[]> {
  const unknown = unknownAmong(listed, registry);
  return Promise.all(
    listed.map(async (entry) => {
      const remote = unknown.includes(entry) ? await dialler.identify(entry.address) : undefined;
      const node = remote && nodeWithPin(registry, remote.pin);
      return node !== undefined && entryOf(listed, node) === undefined ? { ...entry, pin: node.pin } : entry;
    }),
  );
}
