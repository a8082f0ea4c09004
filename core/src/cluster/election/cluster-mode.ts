/**
 * The HA state of a cluster node, as seen by one `Vault` instance. A node replaces its instance whenever it steps down, and a
 * replaced instance is never active again. The instance uses this object to find the other nodes, check the leader lease and step
 * down.
 */

import type { Bytes } from '../../base/bytes.ts';
import { NotActive } from '../../base/refusal.ts';
import type { Member, NodeInfo } from '../../model/ha/nodes.ts';
import type { RaftFreeSpace } from '../../model/ha/raft.ts';
import type { HaMode } from '../../node/ha-mode.ts';
import { ensureNodeMaterial, type NodeMaterial } from '../../replication/link/enroll/node-material.ts';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import type { StandbyLedger } from '../../storage/ledger/standby-ledger.ts';
import type { ClusterParts, Election } from './election.ts';
import { type ElectionState, leadershipOf } from './state.ts';

export class ClusterMode implements HaMode {
  readonly idleState = 'standby';
  readonly database: HaMode['database'];
  /**
   * Lets a standby node serve reads: `catchUp` applies the latest commits, and `readGrantMs` is how much longer the active node
   * permits such reads.
   */
  readonly follower: HaMode['follower'];
  readonly multiplier: HaMode['multiplier'];
  readonly fitness: HaMode['fitness'];
  readonly #parts: ClusterParts;
  readonly #election: Election;
  readonly #clusterState: () => ElectionState;

  constructor(
    parts: ClusterParts,
    election: Election,
    ledger: Pick<StandbyLedger, 'catchUp'>,
    clusterState: () => ElectionState,
  ) {
    this.follower =
      parts.exclusiveUse === undefined
        ? {
            catchUp: (ownKeys) => ledger.catchUp(ownKeys),
            readGrantMs: () => parts.membership.readGrantMs(),
          }
        : undefined;
    this.database = parts.database;
    this.multiplier = parts.consensus?.multiplier;
    this.fitness = parts.fitness;
    this.#parts = parts;
    this.#election = election;
    this.#clusterState = clusterState;
  }

  leader(): NodeInfo | undefined {
    const { membership } = this.#parts;
    if (this.database.isUnreachable()) return undefined;
    return this.#clusterState().kind === 'active' ? membership.self : membership.leader();
  }

  members(): Promise<readonly Member[]> {
    return this.#parts.membership.readMembers();
  }

  activeSeenAgoMs = (): number | undefined => this.#parts.membership.activeSeenAgoMs();

  otherAddresses = (): readonly string[] => this.#parts.membership.otherAddresses();

  otherNodes = (): readonly Member[] => this.#parts.membership.otherNodes();

  /** Tells the active node that this standby node is about to seal, and resolves with whether it has confirmed. */
  announceSeal = (): Promise<boolean> => this.#parts.membership.announceSeal();

  /** Returns the free disk space of the Raft cluster, or undefined on other storage. */
  raftFreeSpace = (): RaftFreeSpace | undefined => this.#parts.consensus?.freeSpace?.();

  readConsensus = async (): Promise<void> => this.#parts.consensus?.readConsensus?.();

  async hasJoined(): Promise<boolean> {
    const { consensus, storage } = this.#parts;
    await this.readConsensus();
    return storage.whyNotLead() === undefined && consensus?.awaitsVote?.() !== true;
  }

  mayHandOver = (): boolean => this.#parts.candidacy.mayHandOver();

  /** Called after a self-test. A standby node whose fitness has changed sends its heartbeat at once. */
  tested(): void {
    if (this.#state()?.kind === 'standby' && this.#parts.candidacy.hasReportChanged())
      this.#parts.timer.wake();
  }

  /**
   * Returns undefined if no other node can be active, and otherwise a promise that resolves once the leader lease is renewed. It
   * rejects with NotActive if the lease is lost, or the instance was replaced. A standby node needs no lease: it only reports its
   * own state, or has caught up with the storage.
   */
  confirmLease(): Promise<void> | undefined {
    const state = this.#state();
    return state === undefined ? Promise.reject(new NotActive()) : leadershipOf(state)?.confirm();
  }

  leaseLeftMs(): number {
    const state = this.#state();
    const leadership = state && leadershipOf(state);
    return leadership?.isCertain() ? leadership.lease.until() - this.#parts.env.clock.monotonic() : 0;
  }

  commitFailure(): NotActive {
    return new NotActive();
  }

  /** Resigns if this node's data is damaged and awaits a copy from another node. Returns whether that is so. */
  yieldToIntactNode(): boolean {
    const state = this.#state();
    if (state?.instance.ledger.member?.awaitsCopy() !== true) return false;
    leadershipOf(state)?.end('resigning', 'the stored data of this node is damaged');
    return true;
  }

  isSteppingDown(): boolean {
    const state = this.#state();
    return state === undefined || (state.kind !== 'standby' && state.leadership.status !== 'held');
  }

  /** Returns the new root key that the stored hand-over entry holds for this node, if any. */
  handedRootKey = (stored: Bytes): Bytes | undefined => this.#parts.handover.open(stored);

  ensureTls(barrier: BarrierControl): Promise<NodeMaterial> {
    return ensureNodeMaterial(barrier, this.#parts.env);
  }

  /** Runs `work` with the right to write. A standby node first acquires the leader lease, which it may do only for `sys/init`. */
  async withWriteAccess<T>(work: () => Promise<T>): Promise<T> {
    const state = this.#state();
    if (state === undefined) throw new NotActive();
    return state.kind === 'standby' ? this.#election.runInit(state.instance.vault.node, work) : work();
  }

  /**
   * Called after an unseal. A node that is still active starts serving again; any other becomes a standby node, and polls for the
   * lease at once.
   */
  async unsealed(next: Parameters<HaMode['unsealed']>[0]): Promise<void> {
    // The active node has replaced its data, and kept the lease.
    if (this.#state()?.kind === 'active' && !this.isSteppingDown()) return next.start();
    await next.standBy();
    this.#parts.timer.wake();
  }

  /** Called after a seal. An active node resigns, and this resolves when it has stepped down. */
  async sealed(): Promise<void> {
    const state = this.#state();
    if (state !== undefined) this.#parts.handover.forget();
    if (state === undefined || state.kind === 'standby') return;
    state.leadership.end('resigning', 'sealed');
    await state.leadership.finished;
  }

  /** Resigns, and leaves the next election to the other nodes. Resolves when this node is a standby. */
  async stepDown(): Promise<void> {
    const state = this.#state();
    if (state === undefined || state.kind === 'standby') throw new NotActive();
    this.#election.stepDown();
    state.leadership.end('resigning', 'step-down');
    await state.leadership.finished;
  }

  /** Returns the election state, or undefined if this object's `Vault` instance has been replaced. */
  #state(): ElectionState | undefined {
    const state = this.#clusterState();
    return state.instance.ha === this ? state : undefined;
  }
}
