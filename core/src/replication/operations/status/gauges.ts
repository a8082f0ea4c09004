/** Publishes the replication gauges that the alert rules read, and records an event when failover readiness changes. */

import { CHECK_NAMES, type CheckState, type Readiness } from '@holdfast/api/failover';
import type { Metrics, Signal } from '../../../base/env.ts';
import { Jobs } from '../../../base/jobs.ts';
import { durableIndex } from '../../../storage/ledger/inbox/durable-index.ts';
import type { Dr } from '../../dr/dr.ts';
import { lagRecords, unappliedRecords } from '../../dr/facts/outlook.ts';
import { silentMs } from '../../dr/facts/serving.ts';
import { listSecondaries } from '../../dr/known-secondaries.ts';
import { knownLost, type Promotion } from '../../dr/rows.ts';
import { stopsReads } from '../../dr/safety/stop-reads.ts';
import type { WriteGuard } from '../../dr/safety/write-guard.ts';
import { readFailoverRecords } from '../auto-failover/records.ts';
import { autoFailoverGauges } from '../auto-failover/status.ts';
import { lastPromotion, strandedKept } from '../facts/former-primary.ts';
import { lagSeconds, shownSeconds } from '../facts/lag.ts';
import { lostWritesOf } from '../facts/lost-writes.ts';
import { type Protection, protectionOf } from '../facts/protection.ts';
import { type DrSnapshot, drSnapshotOf, type SnapshotSource } from '../facts/snapshot.ts';
import { type GaugeValues, PUBLISH_INTERVAL_MS, publishChecks, publishValues } from '../gauges.ts';
import type { ClusterHistory } from '../history/history.ts';
import { type ReadinessSample, readinessAnnouncer } from '../history/readiness-change.ts';
import type { Hooks } from '../hooks/hooks.ts';
import type { ReadinessChecker } from '../readiness/checker.ts';
import { hostChecks, type ProbeResults } from '../readiness/host-checks.ts';

type GaugeContext = SnapshotSource & Pick<Dr, 'witness'>;
type PublicAddressHooks = Pick<Hooks, 'isReachedByClients'>;

/** A load balancer needs a moment to follow a role change, and a busy host can miss one deadline. */
const PUBLIC_RETRY_MS = 1000;

export class Gauges {
  readonly #dr: GaugeContext;
  readonly #readiness: ReadinessChecker;
  readonly #history: ClusterHistory;
  readonly #jobs: Jobs;
  readonly #announce: (sample: ReadinessSample) => void;
  readonly #hooks: PublicAddressHooks;
  #couldTakeOver = true;

  constructor(
    dr: GaugeContext,
    readiness: ReadinessChecker,
    history: ClusterHistory,
    hooks: PublicAddressHooks,
  ) {
    this.#hooks = hooks;
    this.#dr = dr;
    this.#readiness = readiness;
    this.#history = history;
    this.#announce = readinessAnnouncer(history);
    this.#jobs = new Jobs(dr.deps.env, 'replication');
  }

  start(sealed: Signal): void {
    this.#jobs.start(sealed);
    this.#jobs.every(PUBLISH_INTERVAL_MS, {
      name: 'update the replication metrics',
      failure: ['error', 'could not update the replication metrics; retrying'],
      run: () => this.#publishAll(),
    });
  }

  /**
   * Clears the gauges. A sealed or standby node knows none of these values, and the last ones must not be mistaken for current
   * ones.
   */
  async stop(): Promise<void> {
    await this.#jobs.stop();
    this.#publish({ ...NOT_A_SECONDARY, ...primaryGauges(undefined), ...promotionGauges(undefined) });
    this.#publish({
      semi_synchronous: undefined,
      durability_mode_seconds: undefined,
      write_lease_held: undefined,
      durability_required: undefined,
      durability_following: undefined,
      safety_suspended: undefined,
      auto_failover_armed: undefined,
      witness_reachable: undefined,
      seconds_since_auto_failover: undefined,
      serving_epoch: undefined,
      former_primary_away_seconds: undefined,
      public_address_reached: undefined,
    });
    this.#publishReadiness(undefined);
  }

  async #publishAll(): Promise<void> {
    const { deps, guard } = this.#dr;
    const snapshot = drSnapshotOf(this.#dr);
    const { mode } = snapshot.row;
    const isSecondary = mode === 'secondary' || mode === 'bootstrapping';
    publishVaultGauges(deps.env.metrics, snapshot);
    this.#publish(await safetyGauges(guard, mode === 'primary', snapshot.now));
    this.#publish(isSecondary ? secondaryGauges(snapshot, this.#readiness.host.results()) : NOT_A_SECONDARY);
    this.#publish(primaryGauges(mode === 'primary' ? await this.#protection() : undefined));
    const promotion = mode === 'bootstrapping' ? undefined : await deps.barrier.read(lastPromotion);
    const serves = snapshot.role === 'primary' && !stopsReads(guard);
    const isAway = promotion && lostWritesOf(snapshot, promotion)?.state === 'unknown';
    this.#publish({
      ...promotionGauges(promotion),
      serving_epoch: serves ? snapshot.ledger.head().epoch.counter : undefined,
      former_primary_away_seconds: isAway
        ? Math.max(0, Math.round((snapshot.now - promotion.time) / 1000))
        : undefined,
    });
    this.#publish(autoFailoverGauges(this.#dr.witness.view(), snapshot.role));
    this.#publish({ seconds_since_auto_failover: deps.witness && (await this.#sinceAutoFailover(snapshot)) });
    const readiness = mode === 'disabled' ? undefined : await this.#readiness.current();
    this.#publishReadiness(readiness);
    this.#announce(readiness);
    if (readiness !== undefined) this.#recordChange(readiness);
    const hasClients = serves || mode === 'disabled';
    this.#publish({ public_address_reached: hasClients ? await this.#isReachedByClients() : undefined });
  }

  async #isReachedByClients(): Promise<boolean | undefined> {
    const first = await this.#hooks.isReachedByClients();
    if (first !== false) return first;
    await this.#dr.deps.env.timers.sleep(PUBLIC_RETRY_MS);
    return this.#hooks.isReachedByClients();
  }

  async #protection(): Promise<Protection> {
    const ids = (await this.#dr.deps.barrier.read(listSecondaries)).map(({ id }) => id);
    return protectionOf(drSnapshotOf(this.#dr), ids);
  }

  /**
   * Returns the seconds since the last automatic failover, on the promoted cluster only. It is published as an age, because a
   * counter that starts at 1 on a newly active node would show no increase.
   */
  async #sinceAutoFailover({ ledger, self, now }: DrSnapshot): Promise<number | undefined> {
    const { lastFailover } = await readFailoverRecords(this.#dr);
    const epoch = ledger.epochs().find(({ counter }) => counter === lastFailover?.epoch);
    if (lastFailover === null || epoch?.clusterId !== self.clusterId) return undefined;
    return Math.max(0, Math.round((now - Date.parse(lastFailover.time)) / 1000));
  }

  #recordChange({ can_take_over: can, summary }: Readiness): void {
    if (can === !this.#couldTakeOver) this.#history.record('verdict-changed', can ? 'info' : 'warn', summary);
    this.#couldTakeOver = can ?? true;
  }

  #publishReadiness(readiness: Readiness | undefined): void {
    this.#publish({ can_take_over: readiness?.can_take_over });
    publishChecks(this.#dr.deps.env.metrics, 'dr', CHECK_NAMES, readiness?.checks);
  }

  #publish(values: GaugeValues): void {
    publishValues(this.#dr.deps.env.metrics, 'dr', values);
  }
}

function publishVaultGauges(metrics: Metrics, { row, ledger }: DrSnapshot): void {
  const { index } = ledger.head();
  metrics.gauge('vault.replication.wal.last_wal', index);
  metrics.gauge('vault.replication.wal.last_dr_wal', index);
  metrics.gauge('vault.replication.merkle.commit_index', index);
  if (row.mode === 'secondary') metrics.gauge('vault.replication.fsm.last_remote_wal', index);
}

async function safetyGauges(guard: WriteGuard, isPrimary: boolean, now: number): Promise<GaugeValues> {
  const required = isPrimary ? await guard.mostWanted() : 0;
  const lease = guard.lease();
  const current = guard.hasMode ? guard.mode() : undefined;
  return {
    semi_synchronous: current && guard.isSemiSynchronous ? Number(current.mode === 'semi-sync') : undefined,
    durability_mode_seconds: current && Math.max(0, Math.round((now - current.since) / 1000)),
    write_lease_held: lease && Number(lease.grants.length >= lease.required),
    durability_required: required === 0 ? undefined : required,
    durability_following: required === 0 ? undefined : guard.following().length,
    safety_suspended: Number(guard.suspension() !== undefined),
  };
}

function secondaryGauges(snapshot: DrSnapshot, probe: ProbeResults | undefined) {
  const checks = hostChecks(snapshot, probe);
  const { source } = snapshot.view;
  const count = (state: CheckState) => checks?.filter((check) => check.state === state).length;
  return {
    connected: Number(snapshot.view.connection === 'ready'),
    seconds_since_contact: shownSeconds(silentMs(snapshot)),
    lag_records: lagRecords(snapshot),
    lag_seconds: lagSeconds(snapshot),
    last_durable_wal: durableIndex(snapshot.ledger),
    unapplied_records: unappliedRecords(snapshot),
    checks_warn: count('warn'),
    checks_stop: count('stop'),
    snapshot_interval_seconds: source && source.settings.intervalMs / 1000,
    source_needs_keys: source && source.state === 'needs-keys',
  };
}

const NOT_A_SECONDARY: { readonly [name in keyof ReturnType<typeof secondaryGauges>]: undefined } = {
  connected: undefined,
  seconds_since_contact: undefined,
  lag_records: undefined,
  lag_seconds: undefined,
  last_durable_wal: undefined,
  unapplied_records: undefined,
  checks_warn: undefined,
  checks_stop: undefined,
  snapshot_interval_seconds: undefined,
  source_needs_keys: undefined,
};

function primaryGauges(protection: Protection | undefined): GaugeValues {
  return {
    protected: protection && Number(protection.caughtUp > 0),
    connected_secondaries: protection?.connected,
    unconfirmed_records: protection?.unconfirmed,
  };
}

function promotionGauges(promotion: Promotion | undefined): GaugeValues {
  return {
    known_lost_records: promotion && knownLost(promotion),
    stranded_records: promotion && strandedKept(promotion),
  };
}
