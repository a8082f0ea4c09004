/**
 * A Raft member's copy of the cluster's data. The commit log orders the commits, and the replica applies them to the member's
 * embedded store. All of it is ciphertext, so it also runs while the node is sealed (docs/decisions/0099-raft-log.md). The
 * follower applies the log. It is anchored once the store's last commit is known to be in that log, and has a gap if the log
 * cannot continue the store. The copier then fetches another member's files. `Salvage` repairs single entries when no member is
 * intact. A generation is one complete copy of the data, and a swap is a commit that makes a prepared generation the current one.
 */

import type { Env, Signal } from '../../base/env.ts';
import { Jobs } from '../../base/jobs.ts';
import { Fault, NotActive } from '../../base/refusal.ts';
import { createScope, orAborted } from '../../base/scope.ts';
import type { FencingToken } from '../../storage/engine/engine.ts';
import type { FileExport } from '../../storage/ledger/copy/by-files.ts';
import { exportGeneration } from '../../storage/ledger/copy/files/member-generation.ts';
import type { MemberStore } from '../../storage/ledger/member/store.ts';
import type { StoreStatus } from '../../storage/ledger/member/store-status.ts';
import type { StandbyLedger } from '../../storage/ledger/standby-ledger.ts';
import { CheckRequests } from './check-requests.ts';
import type { CommitLog } from './commit-log.ts';
import { Copier } from './copier.ts';
import { Follower } from './follower.ts';
import { startJob } from './jobs.ts';
import { LocalStore } from './local-store.ts';
import { MemberLedger } from './member-ledger.ts';
import type { Peer, Peers, ReplicaService } from './peers.ts';
import { hasMajority, isSource, LOG_LIMITS, type LogLimits } from './retention.ts';
import { Salvage } from './salvage.ts';
import { Scrub } from './scrub.ts';
import { memberView } from './view.ts';

export type ReplicaDeps = {
  readonly env: Env;
  readonly store: MemberStore;
  readonly log: CommitLog;
  readonly peers: Peers;
  readonly limits?: LogLimits | undefined;
  /** `performance_multiplier`. */
  readonly multiplier?: number | undefined;
};

type Parts = {
  readonly local: LocalStore;
  readonly follower: Follower;
  readonly copier: Copier;
  readonly scrub: Scrub;
  readonly requests: CheckRequests;
  readonly salvage: Salvage;
  ledger: MemberLedger;
};

/** The interval at which a standby node applies commits, in one batch, ms. */
const TICK_MS = 250;
const STARTING_TICK_MS = 50;
/** After a commit, the log is read at each tick for this long, and otherwise every IDLE_READ_MS, ms. */
const BUSY_MS = 1000;
const IDLE_READ_MS = 5000;

export class Replica implements ReplicaService {
  readonly #deps: ReplicaDeps;
  readonly #scope = createScope();
  readonly #jobs: Jobs;
  readonly #opening: Promise<Parts>;
  readonly #caughtUp = Promise.withResolvers<void>();
  #parts: Parts | undefined;
  #hasCaughtUp = false;
  /** The ledger that a vault is using. */
  #lent: MemberLedger | undefined;
  /** On the monotonic clock. */
  #readAt = 0;
  #moved = { sequence: 0, at: 0 };

  static start(deps: ReplicaDeps): Replica {
    return new Replica({ ...deps, env: { ...deps.env, log: deps.env.log.named('storage.raft') } });
  }

  private constructor(deps: ReplicaDeps) {
    this.#deps = deps;
    this.#jobs = new Jobs(deps.env, undefined, this.#scope);
    this.#opening = this.#open();
    deps.peers.serve(this);
    this.#scope.run(
      (signal) => this.#run(signal),
      (error) =>
        deps.env.log.write('error', 'the Raft storage stopped after an error', { reason: String(error) }),
    );
  }

  /** Opens the ledger for the node's next vault. The first call waits until the store has caught up with a quorum. */
  async openLedger(signal: Signal): Promise<StandbyLedger> {
    const parts = await orAborted(this.#opening, signal);
    await orAborted(orAborted(this.#caughtUp.promise, this.#scope.signal), signal);
    await this.#lent?.close();
    this.#lent = parts.ledger;
    return parts.ledger.forVault();
  }

  /** Makes this node the writer of the commit log. */
  acquire(): Promise<FencingToken> {
    return this.#deps.log.takeOver();
  }

  /** Always true: the replica applies new commits in the background. */
  followsByItself(): boolean {
    return true;
  }

  /** Stops being the writer of the commit log. */
  retreat(): void {
    this.#deps.log.retreat();
  }

  /**
   * Returns why this node must not become active, or undefined if it may. Damaged data is better than none, so a node with a
   * damaged store may become active once a majority has reported, and none of them is intact.
   */
  whyNotLead(): string | undefined {
    const [status, follower] = [this.status(), this.#parts?.follower];
    if (status === undefined || follower?.isAnchored !== true)
      return status?.problem ?? 'this node has yet to read the Raft log';
    if (status.state !== 'damaged' || follower.failure !== undefined) return follower.gap ?? follower.failure;
    const nodes = this.#nodes();
    const isKnown = (node: Peer) => node.isLive && node.status !== undefined;
    return nodes.some(isSource) || !hasMajority(nodes, isKnown) ? status.problem : undefined;
  }

  /** Returns the status that this node reports to the other members. Undefined until the store has been compared with the log. */
  status(): StoreStatus | undefined {
    if (this.#parts === undefined) return undefined;
    const { local, follower, copier, scrub, requests } = this.#parts;
    const { gap, failure, isAnchored } = follower;
    if (!isAnchored && gap === undefined && copier.progress === undefined) return undefined;
    const damage = scrub.damage();
    const state =
      gap !== undefined || !isAnchored ? 'incomplete' : damage === undefined ? 'complete' : 'damaged';
    const needsCopy = state !== 'complete' || copier.wantedSwap() !== undefined;
    return {
      state,
      problem: [gap ?? damage, failure, needsCopy && copier.failure].filter(Boolean).join('; ') || undefined,
      applied: local.position.sequence,
      root: local.machine.content.head.root,
      walIndex: local.machine.content.head.index,
      synced: local.synced,
      logStart: this.#parts.ledger.writer?.logStart,
      swapped: local.position.swapped,
      prepared: local.hasObsoletePrepared() ? undefined : local.store.prepared()?.id,
      // Report no compaction while another generation may still hold data that was purged from this one.
      compacted: local.generations.hasOtherFolders() ? 0 : local.compacted,
      copy: copier.progress,
      unindexed: scrub.unindexed,
      checkWanted: requests.wanted,
      checks: requests.answers,
    };
  }

  /** Exports the files of the current data to another member, or those staged for the swap `swapId`. */
  async exportCopy(swapId: string | undefined): Promise<FileExport> {
    const { local, ledger } = await this.#opening;
    if (swapId === undefined) {
      // The receiver verifies it, and may need only the intact entries of a damaged one.
      if ((this.status()?.state ?? 'incomplete') === 'incomplete')
        throw new Fault('the data of that node is not complete');
      return exportGeneration(local.machine);
    }
    const { offered } = ledger;
    // A member may read the `prepare` commit before its writer has stored it.
    await local.machine.settled();
    if (offered === undefined || offered !== ledger.offered || local.position.swap?.id !== swapId)
      throw new Fault('that node no longer offers the staged data');
    return exportGeneration(offered);
  }

  /** Closes the replica. The caller still owns the store and the log. */
  async close(): Promise<void> {
    const ended = this.#scope.end();
    this.#deps.peers.serve(undefined);
    this.retreat();
    const parts = await this.#opening.catch(() => undefined);
    await ended;
    await parts?.ledger.close({ checkpoint: true });
    await parts?.local.machine.index.close();
  }

  async #open(): Promise<Parts> {
    const { env, store, log, peers, limits = LOG_LIMITS, multiplier = 1 } = this.#deps;
    const local = await LocalStore.open(store, env, {
      fence: store.fence,
      commit: (writes, content, need) =>
        parts.ledger.writer?.commit(writes, content, need) ?? Promise.reject(new NotActive()),
      hasIntactPeer: () => peers.list().some(isSource),
    });
    const ledger = () => parts.ledger;
    const follower = new Follower(local, log, ledger);
    const [nodes, whyNotLead] = [() => this.#nodes(), () => this.whyNotLead()];
    const requests = new CheckRequests(env, nodes);
    const scrub = new Scrub({ env, local, peers, requests });
    const foundDamage = () => requests.ask();
    const copier = new Copier({ env, local, follower, log, peers, scrub, ledger, foundDamage });
    const salvage = new Salvage({ env, local, peers, copier, scrub });
    const view = memberView({ env, local, follower, peers, requests, salvage, status: () => this.status() });
    const closed = () => {
      if (this.#scope.signal.aborted) return;
      local.renewMachine();
      parts.ledger = newLedger();
    };
    const newLedger = () => {
      const next = new MemberLedger({
        env,
        local,
        log,
        peers,
        limits,
        multiplier,
        follower,
        nodes,
        view,
        whyNotLead,
        closed,
      });
      next.sweep();
      return next;
    };
    const parts: Parts = {
      local,
      follower,
      copier,
      requests,
      salvage,
      scrub,
      ledger: newLedger(),
    };
    this.#parts = parts;
    return parts;
  }

  async #run(signal: Signal): Promise<void> {
    const parts = await this.#opening;
    for (;;) {
      if (parts.local.machine.failure === undefined) this.#startDueJobs(parts);
      await this.#deps.env.timers.sleep(this.#hasCaughtUp ? TICK_MS : STARTING_TICK_MS, signal);
    }
  }

  #startDueJobs(parts: Parts): void {
    const { local, ledger } = parts;
    const { writer } = ledger;
    const jobs = this.#jobs;
    if (local.synced.sequence < local.position.sequence) startJob(jobs, 'sync', () => local.sync());
    if (local.compacted < local.position.compact)
      startJob(jobs, 'compact', (signal) => orAborted(ledger.compactFiles(), signal));
    if (local.hasObsoletePrepared()) startJob(jobs, 'drop', () => dropPrepared(parts));
    this.#startChecks(parts);
    if (writer !== undefined) {
      if (ledger.hasAbandonedSwap) startJob(jobs, 'abort', (signal) => orAborted(ledger.abortSwap(), signal));
      startJob(jobs, 'trim', (signal) => orAborted(writer.trim(), signal));
      return;
    }
    if (this.#isReadDue(parts)) startJob(jobs, 'follow', (signal) => this.#follow(parts, signal));
    this.#startCopy(parts);
  }

  #startChecks({ follower, scrub, salvage, requests }: Parts): void {
    requests.review();
    if (!follower.isAnchored || follower.gap !== undefined) return;
    scrub.startDue(this.#jobs);
    const source = salvage.source();
    if (source !== undefined) startJob(this.#jobs, 'copy', (signal) => salvage.run(source, signal));
  }

  #isReadDue({ local, follower }: Parts): boolean {
    const now = this.#deps.env.clock.monotonic();
    const { sequence, swap } = local.position;
    if (sequence !== this.#moved.sequence) this.#moved = { sequence, at: now };
    if (follower.gap !== undefined) return now - this.#readAt >= BUSY_MS;
    if (!this.#hasCaughtUp || !follower.isAnchored || swap !== undefined) return true;
    if (now - this.#moved.at < BUSY_MS || now - this.#readAt >= IDLE_READ_MS) return true;
    return this.#deps.peers.list().some(({ isLive, status }) => isLive && (status?.applied ?? 0) > sequence);
  }

  async #follow({ follower }: Parts, signal: Signal): Promise<void> {
    this.#readAt = this.#deps.env.clock.monotonic();
    const isSteady = this.#hasCaughtUp && follower.isAnchored && follower.gap === undefined;
    if (!(await orAborted(isSteady ? follower.followInBackground() : follower.follow('latest'), signal)))
      return;
    this.#hasCaughtUp = true;
    this.#caughtUp.resolve();
  }

  /**
   * Starts a copy from another node, if one is needed. A damaged store fetches the files of a pending swap (a replacement of all
   * data) first: they repair it too, and the writer waits for them.
   */
  #startCopy({ scrub, follower, copier }: Parts): void {
    const swap = follower.isAnchored && follower.gap === undefined ? copier.wantedSwap() : undefined;
    const reason = follower.gap ?? scrub.damage();
    if (
      swap !== undefined &&
      this.#deps.peers.list().some(({ id, isLive }) => id === swap.source && isLive)
    ) {
      startJob(this.#jobs, 'copy', (signal) => copier.prepare(swap, signal));
    } else if (reason !== undefined) {
      const source = copier.source();
      if (source !== undefined)
        startJob(this.#jobs, 'copy', (signal) => copier.replaceStore(source, reason, signal));
    }
  }

  #nodes(): readonly Peer[] {
    const { peers } = this.#deps;
    return [
      { id: peers.selfId, isVoter: peers.isVoter(), isLive: true, status: this.status() },
      ...peers.list(),
    ];
  }
}

async function dropPrepared({ local, ledger }: Parts): Promise<void> {
  await local.machine.exclusive(async () => {
    if (local.hasObsoletePrepared()) await local.store.setPrepared(undefined);
  });
  ledger.sweep();
}
