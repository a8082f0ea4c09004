/**
 * The leader election of one node. This class holds its one state and makes every transition (`state.ts`). The node waits as a
 * standby until it wins the leader lease, leads until its `Leadership` ends, and steps down. A leadership ends as `resigning`,
 * which releases the lease, or as `restarting`, which keeps it while the storage is reopened. `storage.retreat` gives up writing.
 *
 * A standby takes over within its `Vault` instance. Stepping down closes that instance and opens a new one over the same storage
 * with the root key still in memory, so nothing of a failure survives and nobody has to unseal.
 */
import { messageOf } from '@holdfast/api/values';
import { assert } from '../../base/assert.ts';
import { type Bytes, wipe } from '../../base/bytes.ts';
import type { Log, Signal } from '../../base/env.ts';
import { createScope, orAborted, type Scope } from '../../base/scope.ts';
import { stopwatch } from '../../base/stopwatch.ts';
import type { RecentOwnWrites } from '../../storage/ledger/commit/recent-own-writes.ts';
import type { StandbyLedger } from '../../storage/ledger/standby-ledger.ts';
import type { Lease } from '../lease/lease.ts';
import { type ClusterParts, type Election, isSealed } from './election.ts';
import type { InitRequest } from './init-request.ts';
import { Leadership } from './leadership.ts';
import { pollPauseMs } from './polling.ts';
import {
  assertTransition,
  type ElectionState,
  type Leading,
  leadershipOf,
  type VaultInstance,
} from './state.ts';

export type LeaderLoopDeps = ClusterParts & {
  readonly election: Election;
  /** Opens a sealed vault. Its ledger is told what `previous` has seen, to detect lost commits. */
  readonly openInstance: (signal: Signal, previous?: StandbyLedger) => Promise<VaultInstance>;
};

/**
 * A leadership term that is about to begin. When the node restarts with the same lease, `own` has the previous instance's writes
 * below own/, the prefix of cluster-local entries.
 */
type Term = {
  readonly lease: Lease;
  readonly init?: InitRequest | undefined;
  readonly own?: RecentOwnWrites | undefined;
};

/** How long a node whose takeover failed leaves the lease to others, ms. */
const FAILED_TAKEOVER_PAUSE_MS = 1000;
/** How long a Raft node keeps the lease while it reopens its storage, times `performance_multiplier`, ms. */
const REOPEN_MS_MAX = 5000;
/**
 * How long an unfit node (one with a failed self-test), or one whose commit has failed, keeps the lease while it closes its
 * vault, ms. Its requests may be waiting for the component that failed.
 */
const UNFIT_DRAIN_MS_MAX = 500;

const SHUTTING_DOWN = 'this node is shutting down';
/** Reasons that an operator caused. All others are logged as warnings. */
const REQUESTED: ReadonlySet<string> = new Set(['step-down', 'sealed', SHUTTING_DOWN]);

export class LeaderLoop {
  readonly #deps: LeaderLoopDeps;
  readonly #log: Log;
  readonly #scope = createScope();
  #state: ElectionState;

  constructor(deps: LeaderLoopDeps, instance: VaultInstance) {
    this.#deps = deps;
    this.#log = deps.env.log.named('core');
    this.#state = { kind: 'standby', instance };
  }

  get state(): ElectionState {
    return this.#state;
  }

  start(): void {
    const failed = (task: string) => (error: unknown) =>
      this.#log.write('error', `${task} stopped after an error`, { reason: String(error) });
    this.#scope.run((signal) => this.#deps.database.watch(signal), failed('the database monitor'));
    this.#scope.run((signal) => this.#run(signal), failed('the leader election'));
    this.#state.instance.vault.core.seal.start();
  }

  /** Seals, and releases the lease so that another node takes over at once. */
  async close(): Promise<void> {
    await this.#scope.end();
    const { vault, ledger } = this.#state.instance;
    try {
      const rootKey = await vault.core.seal.retire();
      if (rootKey !== undefined) wipe(rootKey);
    } finally {
      this.#deps.handover.forget();
      await ledger.close();
      const leadership = leadershipOf(this.#state);
      if (leadership !== undefined) await this.#release(leadership);
    }
  }

  /** Reports that the storage shows an older state than this node wrote. The node restarts from what is stored. */
  storeWentBack(reason: string): void {
    if (this.#state.kind === 'standby') this.#deps.storage.retreat();
    else this.#state.leadership.end('restarting', reason);
  }

  #become(next: ElectionState): void {
    assertTransition(this.#state.kind, next.kind);
    const replaced = next.instance !== this.#state.instance;
    assert(
      replaced === (next.kind === 'standby'),
      'a vault is replaced exactly when its node becomes a standby',
    );
    this.#state = next;
    this.#deps.consensus?.setActive(next.kind === 'taking-over' || next.kind === 'active');
    if (replaced) next.instance.vault.core.seal.start();
  }

  async #run(signal: Signal): Promise<void> {
    for (let kept: Term | undefined; !signal.aborted;) {
      const term = kept ?? (await this.#deps.election.campaign(this.#state.instance, signal));
      kept = await this.#lead(term, signal);
    }
  }

  /** Leads until the leadership ends, then steps down. Returns the next term if the node keeps the lease. */
  async #lead({ lease, init, own }: Term, signal: Signal): Promise<Term | undefined> {
    const leading = { instance: this.#state.instance, leadership: new Leadership(this.#deps.env, lease) };
    this.#become({ kind: init === undefined ? 'taking-over' : 'initializing', ...leading });
    const background = this.#startBackground(leading.leadership, signal);
    try {
      if (init === undefined) await this.#serve(leading, own, signal);
      else await this.#initialize(leading, init);
      if (signal.aborted) return undefined;
      await this.#stepDown(leading, signal);
      const keepsLease = await this.#keepsLease(leading.leadership);
      return keepsLease ? { lease, own: leading.instance.ledger.seen()?.own } : undefined;
    } finally {
      await background.end();
      init?.answer();
      leading.leadership.finish();
    }
  }

  async #serve(leading: Leading, own: RecentOwnWrites | undefined, signal: Signal): Promise<void> {
    const { leadership } = leading;
    const shutDown = () => leadership.end('resigning', SHUTTING_DOWN);
    if (signal.aborted) shutDown();
    signal.addEventListener('abort', shutDown, { once: true });
    const setupFailed = stopwatch(this.#deps.env, 'vault.core.leadership_setup_failed');
    const leadershipLost = stopwatch(this.#deps.env, 'vault.core.leadership_lost');
    try {
      await this.#takeOver(leading, own, signal);
    } catch (error) {
      setupFailed();
      this.#deps.election.abstain(FAILED_TAKEOVER_PAUSE_MS);
      leadership.end('resigning', `the takeover failed: ${messageOf(error)}`);
    }
    const reason = await leadership.ended;
    if (this.#state.kind === 'active') leadershipLost();
    signal.removeEventListener('abort', shutDown);
    this.#log.write(REQUESTED.has(reason) ? 'info' : 'warn', 'this node is no longer active', { reason });
  }

  async #takeOver(leading: Leading, own: RecentOwnWrites | undefined, signal: Signal): Promise<void> {
    const { storage, membership } = this.#deps;
    const { instance, leadership } = leading;
    const continues = membership.servedUntilNow();
    const lost = await instance.ledger.write(await storage.acquire(), own);
    // This wait ends only when the ledger can no longer write.
    instance.ledger.advanced(Number.MAX_SAFE_INTEGER, signal).catch((error: unknown) => {
      if (leadership.status === 'held') this.#deps.fitness.suspectsCommits = true;
      leadership.end('restarting', messageOf(error));
    });
    if (!(await instance.vault.node.takeOver({ continues, lost })))
      return leadership.end('resigning', 'sealed');
    this.#become({ kind: 'active', ...leading });
    membership.logLeader(membership.self);
  }

  async #initialize({ instance, leadership }: Leading, init: InitRequest): Promise<void> {
    await init.run(async () => instance.ledger.write(await this.#deps.storage.acquire()));
    leadership.end('resigning', 'the init has ended');
  }

  async #stepDown(leading: Leading, signal: Signal): Promise<void> {
    const { storage, membership, candidacy, consensus } = this.#deps;
    const { leadership } = leading;
    assert(leadership.status !== 'held', 'a node steps down only after its leadership has ended');
    this.#become({ kind: 'stepping-down', ...leading });
    // Requests in flight end sooner when they stop waiting for a storage that takes no commit from this node.
    const isOrderly = leadership.status === 'resigning';
    if (!isOrderly || this.#deps.fitness.isHung()) storage.retreat();
    const reopening = createScope(signal);
    const draining = createScope(reopening.signal);
    if (candidacy.isHandingOver() || (consensus !== undefined && !isOrderly))
      this.#releaseAfter(UNFIT_DRAIN_MS_MAX, leadership, draining);
    await this.#replaceVault(signal, async () => {
      await draining.end();
      if (leadership.status !== 'restarting') await this.#release(leadership);
      // Each Raft node has its own store, so another one may serve while this one cannot open its data.
      else if (consensus !== undefined) this.#releaseAfter(REOPEN_MS_MAX, leadership, reopening);
      membership.forgetLeader();
    }).finally(() => reopening.end());
  }

  /** Releases the lease after `ms`. Requests that are still in flight then end as after a lost lease. */
  #releaseAfter(ms: number, leadership: Leadership, scope: Scope): void {
    const { env, consensus, failures } = this.#deps;
    scope.run(
      async (signal) => {
        await env.timers.sleep(ms * (consensus?.multiplier ?? 1), signal);
        await leadership.release();
      },
      (error) => failures.failed(error),
    );
  }

  /** Closes the `Vault` instance, runs `between`, and opens a new instance as a standby, with the same root key. */
  async #replaceVault(signal: Signal, between: () => Promise<void>): Promise<void> {
    const { vault, ledger } = this.#state.instance;
    const rootKey = await vault.core.seal.retire();
    try {
      this.#deps.storage.retreat();
      await ledger.close();
      await between();
      this.#become({ kind: 'standby', instance: await this.#reopen(ledger, rootKey, signal) });
    } finally {
      if (rootKey !== undefined) wipe(rootKey);
    }
  }

  async #reopen(previous: StandbyLedger, rootKey: Bytes | undefined, signal: Signal): Promise<VaultInstance> {
    const { env, openInstance, failures, timer } = this.#deps;
    for (; ; await timer.sleep(pollPauseMs(env), signal)) {
      try {
        const instance = await openInstance(signal, previous);
        if (rootKey !== undefined) await instance.vault.reopen(rootKey);
        failures.succeeded();
        return instance;
      } catch (error) {
        if (signal.aborted) throw signal.reason;
        failures.failed(error);
      }
    }
  }

  /** Whether this node still holds the lease. Another node may have taken it during the restart, and only the storage knows. */
  async #keepsLease(leadership: Leadership): Promise<boolean> {
    if (leadership.status !== 'restarting') return false;
    const mayLead = this.#deps.candidacy.whyResign() === undefined;
    if (mayLead && (await leadership.lease.renew().catch(() => false))) return true;
    await this.#release(leadership);
    return false;
  }

  /** Releases the lease. If that fails, the lease expires. */
  #release(leadership: Leadership): Promise<void> {
    return leadership.release().catch((error: unknown) => this.#deps.failures.failed(error));
  }

  /** Renews the lease and sends heartbeats until the returned scope ends. */
  #startBackground(leadership: Leadership, parent: Signal): Scope {
    const { membership, failures } = this.#deps;
    const scope = createScope(parent);
    const renewed = () => {
      if (this.#state.kind === 'active') membership.noteServing();
      if (leadership.status !== 'held' && this.#deps.fitness.isHung()) void this.#release(leadership);
      const unfit = leadership.status === 'held' ? this.#deps.candidacy.whyResign() : undefined;
      if (unfit !== undefined) leadership.end('resigning', unfit);
    };
    scope.run(
      (signal) => leadership.keepRenewing(signal, renewed),
      (error) => leadership.end('resigning', `lease renewal failed: ${messageOf(error)}`),
    );
    scope.run(
      (signal) => this.#sendHeartbeats(signal),
      (error) => failures.failed(error),
    );
    return scope;
  }

  async #sendHeartbeats(signal: Signal): Promise<void> {
    const { env, membership, failures } = this.#deps;
    for (;;) {
      await env.timers.sleep(this.#deps.candidacy.heartbeatIntervalMs(), signal);
      const { node, core } = this.#state.instance.vault;
      node.renewTls()?.catch((error: unknown) => failures.failed(error));
      const disarm = () => core.replication.witness.disarmForSeal();
      const servesForMs = () => (leadershipOf(this.#state)?.isCertain() ? node.servesForMs() : 0);
      const reads = { kind: 'granting', servesForMs } as const;
      await orAborted(
        membership.heartbeat(isSealed(node), reads, disarm).catch((error: unknown) => failures.failed(error)),
        signal,
      );
    }
  }
}
