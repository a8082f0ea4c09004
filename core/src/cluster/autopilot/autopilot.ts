/**
 * Autopilot runs on the active node of a Raft cluster, in every DR role. Each round observes the servers (`health.ts`) and
 * applies the next changes (`plan.ts`). A migration is an automated upgrade in progress, which moves the votes to nodes of a
 * newer version.
 */

import type { Check } from '@holdfast/api/failover';
import type { RaftState } from '@holdfast/api/raft-state';
import type { Log, Signal } from '../../base/env.ts';
import { Jobs } from '../../base/jobs.ts';
import { createScope, orAborted, type Scope, withDeadline } from '../../base/scope.ts';
import type { AutopilotControl, AutopilotDeps } from '../../model/ha/autopilot.ts';
import { type AutopilotSettings, readSettings } from '../../model/ha/autopilot-settings.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import { type AutopilotState, describeState } from './describe.ts';
import { assessHealth } from './health.ts';
import { type Change, planChanges } from './plan.ts';
import { logHealthChanges, raftCheck, reportMetrics, withdrawRemoved } from './reports.ts';
import { type Migration, upgradeOf } from './upgrade.ts';

type Survey = AutopilotState & {
  readonly stored: Migration | undefined;
  /** On the monotonic clock. */
  readonly time: number;
  /** How long the Raft members took to respond. */
  readonly askedMs: number;
};

const MIGRATION_KEY = 'own/core/raft/upgrade';
const ROUND_MS = 1000;
/** The shorter round interval while a new server waits for its vote, because the cluster may not survive a failure until then. */
const ROUND_MS_JOINING = 250;
const JOINING_MS_MAX = 5000;
/** A survey is one observation of all servers. The readiness check ignores one that is older than this. */
const SURVEY_AGE_MS_MAX = 10_000;
/** How long `refresh` waits. Without a quorum a survey takes much longer. */
const REFRESH_MS_MAX = 1000;

const LOG_LINES: { readonly [kind in Change['kind']]: string } = {
  promote: 'promoting server',
  demote: 'demoting server',
  remove: 'removing dead server',
  'step-down': 'transferring leadership',
};

export class Autopilot implements AutopilotControl {
  readonly #deps: AutopilotDeps;
  readonly #log: Log;
  #scope: Scope | undefined;
  #latest: Survey | undefined;
  /** On the monotonic clock. */
  #lastReconcile = Number.NEGATIVE_INFINITY;
  /** A change that is retried is announced only once. */
  #isRetrying = false;
  /** When the cluster began to serve clients, on the monotonic clock. */
  #servingSince: number | undefined;

  constructor(deps: AutopilotDeps) {
    this.#deps = deps;
    this.#log = deps.env.log.named('autopilot');
  }

  start(isServing: boolean): void {
    this.#servingSince = isServing ? this.#deps.env.clock.monotonic() : undefined;
    this.#scope = createScope();
    new Jobs(this.#deps.env, 'autopilot', this.#scope).loop({
      name: 'autopilot',
      failure: () => {
        this.#isRetrying = true;
        return ['warn', 'failed to reconcile the servers; retrying'];
      },
      retryMs: () => this.#roundMs(),
      run: async (signal) => {
        await orAborted(this.#round(signal), signal);
        this.#isRetrying = false;
        return this.#roundMs();
      },
    });
  }

  async stop(): Promise<void> {
    await this.#scope?.end();
    this.#scope = undefined;
    this.#servingSince = undefined;
  }

  async state(apiLevel: string): Promise<RaftState> {
    return describeState(await this.#survey(), apiLevel);
  }

  async refresh(): Promise<void> {
    if (this.#scope === undefined) return;
    const survey = () => this.#survey();
    // The rounds log why a survey fails.
    await withDeadline(this.#deps.env.timers, REFRESH_MS_MAX, 'the survey is late', survey).catch(
      () => undefined,
    );
  }

  /** Returns the readiness check of the Raft cluster, or none while autopilot is stopped. */
  checks(): readonly Check[] {
    if (this.#scope === undefined) return [];
    const latest = this.#latest;
    const isCurrent = latest && this.#deps.env.clock.monotonic() - latest.time < SURVEY_AGE_MS_MAX;
    return [raftCheck(isCurrent ? latest.servers : undefined)];
  }

  #roundMs(): number {
    const isJoining = this.#latest?.servers.some(
      ({ voter, nonVoter, stableMs }) => !voter && !nonVoter && stableMs < JOINING_MS_MAX,
    );
    return Math.min(
      isJoining ? ROUND_MS_JOINING : ROUND_MS,
      this.#deps.intervals?.updateIntervalMs ?? ROUND_MS,
    );
  }

  async #round(signal: Signal): Promise<void> {
    const { env, store, ha, intervals } = this.#deps;
    const { servers, settings, upgrade, stored, time, askedMs } = await this.#survey();
    if (signal.aborted) return;
    reportMetrics(env.metrics, servers, askedMs);
    if (time - this.#lastReconcile < (intervals?.reconcileIntervalMs ?? 0)) return;
    this.#lastReconcile = time;
    const migration = upgrade.kind === 'migrating' ? upgrade.migration : undefined;
    if (migration?.version !== stored?.version) {
      await store.transact(async (tx) =>
        migration ? putJson(tx, MIGRATION_KEY, migration) : tx.delete(MIGRATION_KEY),
      );
    }
    for (const change of planChanges(servers, settings, upgrade)) {
      // Membership changes are not fenced, and this node may have been paused since the survey.
      await ha.confirmLease();
      if (signal.aborted || (change.kind === 'step-down' && this.#deps.isChangingRole())) return;
      if (!this.#isRetrying) this.#log.write('info', LOG_LINES[change.kind], { id: change.id });
      await this.#apply(change);
    }
  }

  async #survey(): Promise<Survey> {
    const { env, store, raft, ha } = this.#deps;
    const begun = env.clock.monotonic();
    const [{ servers, askedMs }, heartbeats, settings, stored] = await Promise.all([
      raft.servers().then((found) => ({ servers: found, askedMs: env.clock.monotonic() - begun })),
      ha.members(),
      this.#settings(),
      store.read((tx) => getJson<Migration>(tx, MIGRATION_KEY)),
    ]);
    const time = env.clock.monotonic();
    const previous = this.#latest?.servers ?? [];
    const elapsedMs = time - (this.#latest?.time ?? time);
    const seen = { leaderId: raft.nodeId, servers, heartbeats, elapsedMs, now: env.clock.now() };
    const health = assessHealth(previous, { ...seen, multiplier: ha.multiplier ?? 1 }, settings);
    logHealthChanges(this.#log, previous, health);
    withdrawRemoved(env.metrics, previous, health);
    this.#latest = {
      servers: health,
      settings,
      upgrade: upgradeOf(health, settings, stored),
      stored,
      time,
      askedMs,
    };
    return this.#latest;
  }

  /**
   * Loads the autopilot settings. A promotion or a restore may turn cleanup on. A server that is already down then gets the whole
   * threshold to return.
   */
  async #settings(): Promise<AutopilotSettings> {
    const { env, store } = this.#deps;
    const since = this.#servingSince;
    const settings = await store.read((tx) => readSettings(tx, since !== undefined));
    const isEarly =
      since !== undefined && env.clock.monotonic() - since < settings.deadServerLastContactThresholdMs;
    return isEarly ? { ...settings, cleanupDeadServers: false } : settings;
  }

  #apply({ kind, id }: Change): Promise<void> {
    const { raft, stepDown } = this.#deps;
    if (kind === 'step-down') return stepDown();
    return kind === 'remove' ? raft.remove(id) : raft.setVoter(id, kind === 'promote');
  }
}
