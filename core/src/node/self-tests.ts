/**
 * The self-tests that decide whether an unsealed node is fit to be the active node. `Fitness` stores their results by cause:
 * audit, storage, commits, disk, and the network routes to the witness and the peer cluster. An unfit active node sends the
 * standby nodes a fitness query, and hands over to a fitter one.
 *
 * A test repeats work that has failed, until it works again. A standby node does little work, so it also tests for each query,
 * and once a minute. A healthy node writes nothing for this. A cause is "distrusted" for a while after this node has handed over
 * because of it. A "grant" is a DR secondary's renewal of the primary's write lease.
 *
 * Only the calls to other hosts have a deadline: a slow disk is not a dead one. A disk or audit device counts as failed only when
 * it completes nothing.
 */
import { messageOf } from '@holdfast/api/values';
import type { Signal } from '../base/env.ts';
import { uuid } from '../base/ids.ts';
import type { Outside } from '../base/outside.ts';
import { PAUSE_MS, wakesOnTime } from '../base/pause-detection.ts';
import { Fault } from '../base/refusal.ts';
import { createScope, type Scope, withDeadline } from '../base/scope.ts';
import {
  ALL_CAUSES,
  type Cause,
  type Fitness,
  type FitnessQuery,
  LOCAL_CAUSES,
  type SelfTestOutcome,
} from '../model/ha/fitness.ts';
import type { WitnessStore } from '../replication/dr/witness/store.ts';
import type { PluginBinaries } from '../replication/operations/readiness/plugin-binaries.ts';
import type { Core } from '../requests/kernel/core.ts';
import { putJson } from '../storage/barrier/json-entry.ts';
import { Backpressure, NoFreeSpace } from '../storage/engine/engine.ts';
import { WRITE_TEST_BYTES, WRITE_TEST_KEY } from '../storage/ledger/state-machine.ts';
import type { HaMode } from './ha-mode.ts';

export type SelfTestDeps = {
  readonly core: Core;
  readonly ha: HaMode;
  readonly fitness: Fitness;
  readonly outside: Outside;
  readonly witness: WitnessStore | undefined;
  /** Checked at each tick too, although a missing binary makes no node unfit. */
  readonly pluginBinaries: PluginBinaries;
  /** Undefined while the node starts or changes its role. */
  readonly position: () => 'active' | 'standby' | undefined;
};

/** One run of a test. `isWanted`: it is due even if nothing has failed. */
type Run = { readonly isStandby: boolean; readonly isWanted: boolean };
/** A cause that is left out keeps its state. */
type Outcomes = { readonly [cause in Cause]?: SelfTestOutcome };
type Test = {
  readonly run: (run: Run) => Promise<Outcomes>;
  isRunning?: boolean;
  wantedAt?: number;
  /** The ID of the fitness query that its last run answered. */
  answers?: string | undefined;
};

const TICK_MS = 1000;
const ROUTINE_MS = 60_000;
/** A write lease renewal is overdue after this long, ms. Grants come every second, and renewals at the witness every two. */
const LEASE_OVERDUE_MS = 2500;
/** Timeout of one call to another site, ms. It is the same on every node, so a slow witness makes none fitter. */
const CALL_MS_MAX = 2000;
/** Ticks in which this node's disk completes no write, times `performance_multiplier`. `Fitness` waits another 3 s. */
const DISK_TICKS_MAX = 5;
const DR_SECONDARY_STATUS = 472;

export class SelfTests {
  readonly #deps: SelfTestDeps;
  readonly #tests: readonly Test[] = [
    { run: (run) => this.#testAudit(run) },
    { run: (run) => this.#testStorage(run) },
    { run: (run) => this.#testRoutes(run) },
  ];
  #scope: Scope | undefined;
  #query: FitnessQuery | undefined;
  #isTestingRoutes = false;
  #isAuditDue = false;
  /** The last query for which a test line was written. */
  #auditedFor: string | undefined;
  #isCheckOverdue = false;
  #diskWait: { readonly id: number | undefined; ticks: number } = { id: undefined, ticks: 0 };

  constructor(deps: SelfTestDeps) {
    this.#deps = deps;
  }

  start(): void {
    const { core, fitness } = this.#deps;
    fitness.publish();
    this.#scope = createScope();
    this.#scope.run(
      async (signal) => {
        // After a hand-over, the cause must be reproduced before an operator repairs it.
        if (ALL_CAUSES.some((cause) => fitness.isDistrusted(cause))) this.#startTests();
        for (let ms = TICK_MS; ; ms += TICK_MS) {
          if (await wakesOnTime(core.env, TICK_MS, signal)) this.#watchDisk();
          // A gauge that is not set again expires.
          if (ms % ROUTINE_MS === 0) fitness.publish();
          this.#startTests();
        }
      },
      (error) => this.#inconclusive(error),
    );
  }

  /** Stops the tests without waiting, because a test may hang. */
  stop(next: 'sealed' | 'retired'): void {
    if (next === 'sealed') this.#deps.fitness.sealed();
    void this.#scope?.end();
    this.#scope = undefined;
    this.#diskWait.ticks = 0;
  }

  /** On a standby node: sets the active node's fitness query, and starts the tests if it is new. */
  setQuery(query: FitnessQuery | undefined): void {
    const isNew = query !== undefined && query.id !== this.#query?.id;
    this.#query = query;
    if (isNew) this.#startTests();
  }

  /**
   * On a DR secondary: schedules an audit test after a failed probe. The failure prevents an automatic failover, which another
   * node may be able to run.
   */
  auditProbeFailed(): void {
    this.#isAuditDue = this.#usesWitness();
  }

  /** On a DR secondary: whether an audit line can be written. After a failure the test repeats, so that a fitter node takes over. */
  async testAuditWrite(): Promise<boolean> {
    const { core, fitness } = this.#deps;
    const problem = await core.audit.test('write');
    if (problem === undefined) return true;
    fitness.suspectsAudit = true;
    // Nobody serves meanwhile, and a hand-over here disturbs no client.
    if (this.#scope !== undefined) fitness.note('audit', { problem }, { hasLasted: true });
    return false;
  }

  /**
   * Records whether the regular commit of a primary with automatic failover is overdue. It is also called while a start or a stop
   * hangs.
   */
  commitChecked(isOverdue: boolean): void {
    this.#isCheckOverdue = isOverdue;
    this.#noteStall();
  }

  /** The current query, and whether every test has run since. */
  query(): (FitnessQuery & { readonly isAnswered: boolean }) | undefined {
    const query = this.#query;
    return query && { ...query, isAnswered: this.#tests.every(({ answers }) => answers === query.id) };
  }

  /**
   * On the active node: the causes that it suspects. A lost route shows only by a timeout, and the standby nodes test theirs
   * meanwhile.
   */
  suspicions(): readonly Cause[] {
    return ALL_CAUSES.filter(
      (cause) => this.#deps.fitness.isFailing(cause) || (cause === 'witness' && this.#isTestingRoutes),
    );
  }

  /** On the active node: whether its successor would need a route out of the site. */
  needsRoutes(): boolean {
    const { replication } = this.#deps.core;
    if (replication.drMode() === 'secondary') return this.#usesWitness();
    const lease = replication.guard.lease();
    if (lease?.state !== 'held') return lease?.state === 'lapsed';
    const fresh = lease.grants.filter(({ remainingMs }) => lease.ttlMs - remainingMs < LEASE_OVERDUE_MS);
    return fresh.length < lease.required;
  }

  /**
   * Returns the local cause that makes requests fail on this active node. Undefined if another node of its cluster may yet take
   * over.
   */
  siteCause(): Cause | undefined {
    const { fitness, ha, position } = this.#deps;
    const cause = fitness.causes().find((each) => LOCAL_CAUSES.includes(each));
    const isActive = position() === 'active' || this.#isCheckOverdue;
    return cause !== undefined && isActive && !ha.mayHandOver?.() ? cause : undefined;
  }

  #watchDisk(): void {
    const { barrier, replication } = this.#deps.core;
    const id = replication.drMode() === 'bootstrapping' ? undefined : barrier.ledger.diskWait();
    if (id !== undefined && id === this.#diskWait.id) this.#diskWait.ticks += 1;
    else this.#diskWait = { id, ticks: 0 };
    this.#noteStall();
  }

  #noteStall(): void {
    const { core, ha, fitness } = this.#deps;
    // A storage that refuses the check is a cause of its own.
    const isOverdue = this.#isCheckOverdue && !fitness.isFailing('storage');
    if (isOverdue || this.#diskWait.ticks >= DISK_TICKS_MAX * (ha.multiplier ?? 1)) {
      fitness.stall = core.barrier.ledger.diskWait() === undefined ? 'elsewhere' : 'disk';
      fitness.note('commits', { problem: 'no commit completes' });
    } else if (fitness.stall !== undefined) {
      fitness.stall = undefined;
      if (!fitness.suspectsCommits) fitness.note('commits', 'skipped');
    }
  }

  #startTests(): void {
    const { core, position } = this.#deps;
    const at = position();
    if (at === undefined || core.barrier.sealed()) return;
    if (at === 'active') this.#query = undefined;
    void this.#deps.pluginBinaries.probe();
    for (const test of this.#tests) {
      if (test.isRunning) continue;
      this.#scope?.run(
        (signal) => this.#run(test, at === 'standby', signal),
        (error) => this.#inconclusive(error),
      );
    }
  }

  async #run(test: Test, isStandby: boolean, signal: Signal): Promise<void> {
    const { core, ha, fitness, position } = this.#deps;
    const [now, query] = [core.env.clock.monotonic(), this.#query];
    test.wantedAt ??= now;
    const isWanted = query !== undefined || now - test.wantedAt >= ROUTINE_MS;
    if (isWanted) test.wantedAt = now;
    test.isRunning = true;
    const outcomes = await test.run({ isStandby, isWanted }).finally(() => {
      test.isRunning = false;
    });
    if (signal.aborted || position() !== (isStandby ? 'standby' : 'active')) return;
    for (const cause of ALL_CAUSES) {
      const outcome = cause === 'commits' && fitness.stall !== undefined ? undefined : outcomes[cause];
      const hasLasted = cause === 'witness' && !isStandby && core.replication.drMode() === 'primary';
      if (outcome !== undefined) fitness.note(cause, outcome, { isStandby, hasLasted });
    }
    test.answers = query?.id;
    ha.tested?.();
  }

  async #testAudit({ isStandby, isWanted }: Run): Promise<Outcomes> {
    const { core, fitness } = this.#deps;
    const { audit, replication } = core;
    if (replication.drMode() === 'bootstrapping') return { audit: 'skipped' };
    if (audit.isFailing()) fitness.suspectsAudit = true;
    const isSuspect = fitness.suspectsAudit || fitness.isFailing('audit') || this.#isAuditDue;
    this.#isAuditDue = false;
    if (!isSuspect && !(isWanted && (isStandby || audit.isStopped))) return {};
    const isAsked = this.#query?.audit === true && this.#query.id !== this.#auditedFor;
    this.#auditedFor = this.#query?.id;
    const unasked = fitness.suspectsAudit ? 'retry' : 'open';
    const how = isAsked ? 'write' : unasked;
    const problem = await audit.test(how);
    if (how !== 'open') fitness.suspectsAudit = problem !== undefined;
    return { audit: outcomeOf(problem) };
  }

  async #testStorage({ isStandby }: Run): Promise<Outcomes> {
    const { core, ha, fitness } = this.#deps;
    const { ledger } = core.barrier;
    const freeSpace = ha.raftFreeSpace?.();
    // A commit makes these same checks first.
    const problem =
      freeSpace?.whyQuorumFull ?? ((await ledger.hasFreeSpace()) ? undefined : 'no space left on device');
    if (problem !== undefined) return { storage: { problem }, commits: 'skipped', disk: 'skipped' };
    const disk = outcomeOf(freeSpace?.isShort ? 'only the reserve of Raft storage is free' : undefined);
    const storage = 'passed';
    // Without the Raft log no node could take over, and the active one still serves reads. So the query stays unanswered.
    if (isStandby && this.#query?.commits)
      await withDeadline(core.env.timers, CALL_MS_MAX, 'timed out', async () => ha.readConsensus?.());
    if (isStandby || !(fitness.suspectsCommits || ledger.wasRefused()))
      return { storage, commits: 'skipped', disk };
    try {
      const value = String(core.env.clock.now()).padEnd(WRITE_TEST_BYTES);
      await core.barrier.transact(async (tx) => putJson(tx, WRITE_TEST_KEY, value));
    } catch (error) {
      if (error instanceof Backpressure) return { storage, disk };
      if (error instanceof NoFreeSpace) return { storage: { problem: error.why }, disk: 'skipped' };
      // The failure ends this vault, whose outcomes are then dropped.
      if (error instanceof Fault && fitness.suspectsCommits)
        fitness.note('commits', { problem: error.message });
      throw error;
    }
    fitness.suspectsCommits = false;
    return { storage, commits: 'passed', disk };
  }

  async #testRoutes({ isStandby, isWanted }: Run): Promise<Outcomes> {
    const { core, fitness } = this.#deps;
    if (!isStandby) return this.#testRoutesOfActive();
    const isAsked = this.#query?.routes === true;
    const writes = isAsked || fitness.isFailing('witness');
    const isRoutine = isWanted && this.#query === undefined;
    const witness =
      this.#usesWitness() && (writes || isRoutine) ? await this.#testWitness(writes) : 'skipped';
    const needsGrant =
      witness !== 'passed' &&
      core.replication.drMode() === 'primary' &&
      (isAsked || fitness.isDistrusted('secondary'));
    const mustGrant =
      typeof witness !== 'string' &&
      core.replication.drMode() === 'secondary' &&
      (isAsked || fitness.isDistrusted('primary'));
    return {
      witness,
      secondary: needsGrant ? await this.#testPeer('secondary') : 'skipped',
      primary: mustGrant ? await this.#testPeer('primary') : 'skipped',
    };
  }

  async #testRoutesOfActive(): Promise<Outcomes> {
    const { core, ha, fitness } = this.#deps;
    const skipped = { witness: 'skipped', secondary: 'skipped', primary: 'skipped' } as const;
    if (!this.#areRoutesFailing() || !ha.otherNodes?.().length) return skipped;
    const needsGrant =
      core.replication.guard.lease()?.state === 'lapsed' &&
      (!this.#usesWitness() || fitness.isFailing('witness'));
    this.#isTestingRoutes = this.#usesWitness();
    const [witness, secondary, primary] = await Promise.all([
      this.#usesWitness() ? this.#testWitness(true) : skipped.witness,
      needsGrant ? this.#testPeer('secondary') : skipped.secondary,
      this.#testPrimaryOfActive(),
    ]).finally(() => {
      this.#isTestingRoutes = false;
    });
    return this.#areRoutesFailing() && witness !== 'passed' ? { witness, secondary, primary } : skipped;
  }

  /**
   * On a DR secondary: tests the route to the primary. Without the witness, a primary serves only on the grants of its
   * secondary's active node.
   */
  async #testPrimaryOfActive(): Promise<SelfTestOutcome> {
    const { core, fitness } = this.#deps;
    if (core.replication.drMode() !== 'secondary' || !fitness.isFailing('witness')) return 'skipped';
    const status = await core.replication.status();
    const isConnected = 'connection_state' in status && status.connection_state === 'ready';
    return isConnected ? 'skipped' : this.#testPeer('primary');
  }

  /** Whether the active node's real calls out of the site fail. A primary needs no witness while it gets grants. */
  #areRoutesFailing(): boolean {
    const { replication } = this.#deps.core;
    if (replication.drMode() === 'secondary')
      return this.#usesWitness() && replication.witness.view().witness?.state === 'unreachable';
    // A hand-over for the sake of a route would restart the failover delay.
    if (this.siteCause() !== undefined && replication.witness.awaitsTakeover()) return false;
    const lease = replication.guard.lease();
    if (lease?.state !== 'held') return lease?.state === 'lapsed';
    return lease.ttlMs - lease.remainingMs >= LEASE_OVERDUE_MS;
  }

  #usesWitness(): boolean {
    const { replication } = this.#deps.core;
    return replication.drSetId() !== undefined && replication.witness.view().settings.mode === 'on';
  }

  /**
   * Tests the witness. It uses this cluster's record for test writes, never that of the replication set. A conflict is a response
   * too.
   */
  async #testWitness(writes: boolean): Promise<SelfTestOutcome> {
    const { core, witness } = this.#deps;
    if (witness === undefined) return { problem: 'the configuration has no witness block' };
    const name = `check-${core.identity()?.clusterId}`;
    let version: string | undefined;
    const read = await this.#call(async (signal) => {
      version = (await witness.read(name, signal))?.version;
    });
    if (read !== 'passed' || !writes) return read;
    return this.#call((signal) => witness.swap(name, version, uuid(core.env.entropy), signal));
  }

  /**
   * Tests the route to the peer cluster. Only the active nodes have a replication link, so this calls the peer's API instead. The
   * request carries no secret.
   */
  async #testPeer(role: 'primary' | 'secondary'): Promise<SelfTestOutcome> {
    const { core, outside } = this.#deps;
    const probeAddress = (address: string) =>
      this.#call(async (signal) => {
        const url = `${address.replace(/\/+$/, '')}/v1/sys/health`;
        const { status } = await outside.http({ method: 'GET', url, unverified: true }, signal);
        if ((status === DR_SECONDARY_STATUS) !== (role === 'secondary'))
          throw new Fault(`${url} responded with status ${status}`);
      });
    const outcomes = await Promise.all((await core.replication.locator.peerAddresses()).map(probeAddress));
    return outcomes.includes('passed') ? 'passed' : (outcomes[0] ?? 'skipped');
  }

  /** Runs one call with a timeout, and returns its outcome. Rejects if this process was paused. */
  async #call(work: (signal: Signal) => Promise<unknown>): Promise<SelfTestOutcome> {
    const { clock, timers } = this.#deps.core.env;
    const begun = clock.monotonic();
    try {
      await withDeadline(timers, CALL_MS_MAX, 'timed out', work);
      return 'passed';
    } catch (error) {
      if (clock.monotonic() - begun > CALL_MS_MAX + PAUSE_MS) throw error;
      return { problem: messageOf(error) };
    }
  }

  #inconclusive(error: unknown): void {
    const log = this.#deps.core.env.log.named('core');
    log.write('debug', 'a self-test was inconclusive; retrying', { reason: messageOf(error) });
  }
}

function outcomeOf(problem: string | undefined): SelfTestOutcome {
  return problem === undefined ? 'passed' : { problem };
}
