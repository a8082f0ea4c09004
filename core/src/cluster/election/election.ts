/**
 * The standby node's loop: it follows the WAL of the active node and polls for the leader lease until it wins it. Two rules
 * can make it leave a free lease to another node: `Candidacy` prefers a node with fewer failed self-tests, and `Succession` one
 * that has not been active since this one stepped down. After a database outage, `Precedence` prefers the node that wrote last.
 * An init is a `sys/init` request, which needs the lease in order to write.
 */
import type { Clock, Env, Signal } from '../../base/env.ts';
import { NODE_ECHO_MS, STEP_DOWN_MS } from '../../base/limits.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import { orAborted } from '../../base/scope.ts';
import type { Wakeup } from '../../base/wakeup.ts';
import type { Fitness } from '../../model/ha/fitness.ts';
import type { Node } from '../../node/node.ts';
import type { Lease, Leaser } from '../lease/lease.ts';
import { Precedence } from '../lease/precedence.ts';
import type { Candidacy } from './candidacy.ts';
import type { Consensus } from './consensus.ts';
import type { DatabaseMonitor } from './database-monitor.ts';
import type { ExclusiveUse } from './exclusive-use.ts';
import { type InitRequest, PendingInit } from './init-request.ts';
import type { KeyHandover } from './key-handover.ts';
import type { Membership } from './membership.ts';
import { pollPauseMs, type ReadFailures } from './polling.ts';
import type { VaultInstance } from './state.ts';
import type { ClusterStorage } from './storage.ts';

/** The parts of a cluster node that outlive its `Vault` instances, which are replaced at every step-down. */
export type ClusterParts = {
  readonly env: Env;
  readonly storage: ClusterStorage;
  readonly leaser: Leaser;
  readonly membership: Membership;
  readonly handover: KeyHandover;
  readonly fitness: Fitness;
  readonly candidacy: Candidacy;
  readonly database: DatabaseMonitor;
  /** Present on a node without `ha_enabled`. */
  readonly exclusiveUse: ExclusiveUse | undefined;
  /** Present on a member of a Raft cluster. */
  readonly consensus: Consensus | undefined;
  readonly failures: ReadFailures;
  readonly timer: Wakeup;
};

/** The result of a won election. `init` is set if the lease was taken only to run it. */
export type WonLease = { readonly lease: Lease; readonly init?: InitRequest | undefined };

const ALREADY_INITIALIZED = 'Vault is already initialized';

/**
 * The head start, from the last sign of an active node, times `performance_multiplier`, ms. It ends before the Raft lease of a
 * dead node does.
 */
const HEAD_START_MS = 1000;
/** How long a step-down counts, ms. A node that cannot lead, such as a non-voter, must not delay every later takeover. */
const REMEMBERED_MS = 60_000;
/** A node that is silent for longer gets no head start. This is two heartbeat intervals between standby nodes, ms. */
const SILENT_MS_MAX = 10_000;

/**
 * Makes repeated step-downs reach every node. The fastest standby wins a free lease, so two nodes could pass it back and forth. A
 * node that has stepped down therefore gives a head start to those that have not been active since.
 */
class Succession {
  readonly #clock: Clock;
  readonly #membership: Membership;
  readonly #headStartMs: number;
  #stepDown: { readonly at: number; readonly activeSince: Set<string> } | undefined;

  constructor(clock: Clock, membership: Membership, multiplier = 1) {
    this.#clock = clock;
    this.#membership = membership;
    this.#headStartMs = HEAD_START_MS * multiplier;
  }

  steppedDown(): void {
    this.#stepDown = { at: this.#clock.monotonic(), activeSince: new Set() };
  }

  sawActive(id: string): void {
    this.#activeSince()?.add(id);
  }

  /** Whether this node leaves a free lease to another for now. */
  yields(): boolean {
    const activeSince = this.#activeSince();
    const vacantMs = this.#membership.activeSeenAgoMs() ?? this.#headStartMs;
    if (activeSince === undefined || vacantMs >= this.#headStartMs) return false;
    return this.#membership
      .otherNodes()
      .some(
        ({ id, sealed, lastEchoAgoMs }) => !sealed && lastEchoAgoMs < SILENT_MS_MAX && !activeSince.has(id),
      );
  }

  #activeSince(): Set<string> | undefined {
    const last = this.#stepDown;
    return last && this.#clock.monotonic() - last.at < REMEMBERED_MS ? last.activeSince : undefined;
  }
}

export class Election {
  readonly #parts: ClusterParts;
  readonly #succession: Succession;
  /** On the monotonic clock. */
  #notBefore = 0;
  #init: InitRequest | undefined;

  constructor(parts: ClusterParts) {
    const { env, leaser, membership, database, consensus, timer } = parts;
    this.#parts = parts;
    this.#succession = new Succession(env.clock, membership, consensus?.multiplier);
    // Forwarding must not depend on the poll, which may be waiting for a stalled storage.
    leaser.watch?.(() => {
      const holder = leaser.lastRenewal?.()?.holder;
      if (holder !== undefined) database.answered();
      if (membership.noteLeader(holder)) timer.wake();
    });
  }

  /** Sends heartbeats, follows the WAL and polls until this node has won the leader lease. */
  async campaign(instance: VaultInstance, signal: Signal): Promise<WonLease> {
    const { env, storage, membership, handover, candidacy, consensus, failures, timer } = this.#parts;
    const { node } = instance.vault;
    const precedence = new Precedence(env.clock);
    let wasSealed = isSealed(node);
    // Send a heartbeat promptly: autopilot counts a node as failed until its heartbeat reports the unseal, and the node would not
    // get a new root key without the public key (ticket) in its heartbeat.
    const hasHeartbeatChanged = () =>
      isSealed(node) !== wasSealed || (!wasSealed && handover.lacksTicket()) || candidacy.hasReportChanged();
    const pause = () => timer.sleep(pollPauseMs(env, hasHeartbeatChanged() ? 0 : this.#quietMs()), signal);
    for (let refreshed = Number.NEGATIVE_INFINITY; ; await pause()) {
      try {
        const now = env.clock.monotonic();
        const isDue = now - refreshed >= NODE_ECHO_MS || hasHeartbeatChanged();
        if (isDue) {
          [refreshed, wasSealed] = [now, isSealed(node)];
          // Without a quorum these calls wait long, and a shutdown must not.
          const isServing = node.standbyReads()?.isServing();
          const reads = isServing === undefined ? undefined : ({ kind: 'asking', isServing } as const);
          await orAborted(membership.heartbeat(wasSealed, reads), signal);
          candidacy.afterHeartbeat();
          await orAborted(node.refresh(), signal);
        }
        // A database may lose its last commits, which only a standby that has seen them can rewrite. Raft loses none.
        if ((isDue || consensus === undefined) && !storage.followsByItself?.())
          await orAborted(instance.ledger.follow(), signal);
        const won = await this.#poll(node, precedence);
        if (won !== undefined) return won;
        failures.succeeded();
      } catch (error) {
        if (signal.aborted) throw signal.reason;
        precedence.pollFailed();
        failures.failed(error);
      }
    }
  }

  /** Leaves the lease to other nodes for `ms`, times `performance_multiplier`. */
  abstain(ms: number): void {
    const { env, consensus } = this.#parts;
    this.#notBefore = env.clock.monotonic() + ms * (consensus?.multiplier ?? 1);
  }

  /** Abstains from the next election, for `sys/step-down`. */
  stepDown(): void {
    if (!this.#parts.membership.hasOthers()) return;
    this.abstain(STEP_DOWN_MS);
    this.#succession.steppedDown();
  }

  /** Runs the init once this node holds the lease. */
  async runInit<T>(node: Node, work: () => Promise<T>): Promise<T> {
    if (node.reportedState() !== 'uninitialized') throw badRequest(ALREADY_INITIALIZED);
    if (this.#init !== undefined)
      throw new Refusal(503, 'this node is writing for another request; try again');
    const init = new PendingInit(work);
    this.#init = init;
    this.#parts.timer.wake();
    return init.result;
  }

  /**
   * How long the next poll can wait: until the next heartbeat, or the end of a lease whose release would be reported. Undefined
   * if the lease can only be polled.
   */
  #quietMs(): number | undefined {
    const renewal = this.#parts.leaser.lastRenewal?.();
    // A timer may fire a little early.
    return renewal && Math.ceil(Math.min(renewal.leftMs, NODE_ECHO_MS)) + 2;
  }

  async #poll(node: Node, precedence: Precedence): Promise<WonLease | undefined> {
    const { env, storage, leaser, membership, candidacy, database, exclusiveUse, consensus } = this.#parts;
    await membership.readLeader();
    if (consensus === undefined) database.answered();
    const leader = membership.otherLeader();
    if (leader !== undefined) this.#succession.sawActive(leader.id);
    const mayTry =
      consensus === undefined
        ? precedence.polled(leader !== undefined)
        : leader === undefined && consensus.isVoter();
    // A sealed node forwards nothing, so it does not name the active node.
    if (exclusiveUse !== undefined) exclusiveUse.noteHolder(leader?.id);
    else if (leader !== undefined && node.reportedState() === 'standby') membership.logLeader(leader);

    const init = await this.#pendingInit(node);
    const isCandidate =
      node.reportedState() === 'standby' &&
      env.clock.monotonic() >= this.#notBefore &&
      !this.#succession.yields();
    if (init === undefined && !(isCandidate && mayTry && !candidacy.yields())) return undefined;
    if (storage.whyNotLead() !== undefined) return undefined;
    const lease = await leaser.acquire(membership.self);
    if (lease === undefined) return undefined;
    if (init !== undefined) this.#init = undefined;
    return { lease, init };
  }

  /** Refuses a waiting init if another node has initialized the cluster meanwhile. */
  async #pendingInit(node: Node): Promise<InitRequest | undefined> {
    const init = this.#init;
    if (init === undefined) return undefined;
    await node.refresh();
    if (node.reportedState() === 'uninitialized') return init;
    this.#init = undefined;
    init.refuse(badRequest(ALREADY_INITIALIZED));
    return undefined;
  }
}

/** Whether the node is sealed or uninitialized. */
export function isSealed(node: Node): boolean {
  const state = node.reportedState();
  return state === 'sealed' || state === 'uninitialized';
}
