/** Readiness, history, gauges and topology of performance replication. It only reads the roles, except in `promote`. */

import type { ReplicationTopology } from '@holdfast/api/history';
import type { PerformanceCheckName, PerformanceReadiness } from '@holdfast/api/performance-readiness';
import type { PerformanceStatus } from '@holdfast/api/performance-status';
import type { Signal } from '../../../base/env.ts';
import { Jobs } from '../../../base/jobs.ts';
import { paceOf } from '../../../base/pace.ts';
import type { Response } from '../../../model/logical/request.ts';
import { lackingMounts } from '../../../model/mounts/hidden.ts';
import { type PromoteOptions, promote } from '../../performance/commands/promote.ts';
import type { Performance } from '../../performance/performance.ts';
import type { OperationsDeps } from '../deps.ts';
import { PUBLISH_INTERVAL_MS } from '../gauges.ts';
import { HistoryRecorder } from '../history/history.ts';
import { readinessAnnouncer } from '../history/readiness-change.ts';
import { rootKeyChecks } from '../readiness/root-key-check.ts';
import type { PrimaryLocator } from '../status/locator.ts';
import { publishGauges } from './gauges.ts';
import { changesBetween, DORMANT, type Observation, observe } from './observation.ts';
import { performanceReadinessOf } from './readiness.ts';
import { membersOf, storeMembers, topologyOf } from './topology.ts';

/** The promotion's own response reports these checks as possible data loss, so they are not repeated as warnings. */
const LOSS_CHECKS: readonly PerformanceCheckName[] = ['link', 'epoch', 'lag', 'equality'];

export class PerformanceMonitor {
  readonly history: HistoryRecorder<Observation>;
  readonly #performance: Performance;
  readonly #locator: PrimaryLocator;
  readonly #host: OperationsDeps;
  readonly #jobs: Jobs;

  constructor(performance: Performance, locator: PrimaryLocator, host: OperationsDeps) {
    const { roles } = performance;
    this.#performance = performance;
    this.#locator = locator;
    this.#host = host;
    this.#jobs = new Jobs(roles.deps.env, 'replication');
    this.history = new HistoryRecorder<Observation>(roles.deps.env, roles.deps.barrier, {
      prefix: 'own/replication/performance/history/',
      observe: (last = DORMANT) => observe(roles, last),
      changesBetween,
    });
  }

  start(sealed: Signal): void {
    const { roles } = this.#performance;
    const announce = readinessAnnouncer(this.history);
    this.history.start(sealed);
    this.#jobs.start(sealed);
    this.#jobs.every(PUBLISH_INTERVAL_MS, {
      name: 'update the metrics of performance replication',
      // A role change closes the Merkle indexes that the status reads.
      failure: ['debug', 'could not update the metrics of performance replication; retrying'],
      run: async () => {
        if (!roles.isStarted() && roles.row().mode !== 'disabled') return;
        const status = await this.#performance.status();
        const readiness = status.mode === 'disabled' ? undefined : await this.#readinessOf(status);
        publishGauges(roles.deps.env.metrics, status, readiness);
        announce(readiness);
        if (roles.isStarted() && roles.deps.dr.mode() === 'primary')
          await storeMembers(roles.deps.barrier, await membersOf(roles));
      },
    });
  }

  /** Clears the gauges. A sealed or standby node knows none of them, and the last values must not be mistaken for current ones. */
  async stop(): Promise<void> {
    await this.#jobs.stop();
    await this.history.stop();
    publishGauges(this.#performance.roles.deps.env.metrics, { mode: 'disabled' }, undefined);
  }

  async readiness(): Promise<PerformanceReadiness> {
    return this.#readinessOf(await this.#performance.status());
  }

  /**
   * Promotes this cluster. The promotion is refused if a newer epoch is known, a sync is incomplete, or a paths filter has
   * withheld data. Other checks that do not pass become warnings.
   */
  async promote(options: PromoteOptions): Promise<Response> {
    const { checks } = await this.readiness();
    const response = await promote(this.#performance.roles, options);
    const findings = checks
      .filter(({ name, state }) => state !== 'go' && !LOSS_CHECKS.includes(name))
      .map(({ name, subject, reason }) => `Readiness check ${name}${subject && ` ${subject}`}: ${reason}`);
    return { ...response, warnings: [...(response.warnings ?? []), ...findings] };
  }

  async topology(): Promise<ReplicationTopology> {
    const { roles } = this.#performance;
    const own = await this.#locator.topology();
    return topologyOf(await membersOf(roles), own, roles.deps.dr.mode() !== 'disabled');
  }

  async #readinessOf(status: PerformanceStatus): Promise<PerformanceReadiness> {
    const { roles } = this.#performance;
    const { barrier, env, identity } = roles.deps;
    const role = roles.running();
    const secondary = role?.kind === 'secondary' ? role : undefined;
    const isReadable = status.mode === 'primary' || (status.mode === 'secondary' && !status.partial);
    const lacking = isReadable ? await barrier.read((tx) => lackingMounts(tx, paceOf(env))) : [];
    const { clusterName = '', software } = identity('');
    return performanceReadinessOf({
      status,
      clusterName,
      build: software,
      lackingMounts: lacking.length,
      audit: this.#host.auditDevices?.() ?? [],
      keyChecks:
        status.mode === 'primary' || status.mode === 'secondary'
          ? await rootKeyChecks(barrier, secondary?.follower?.session?.awaitedRootKey)
          : [],
      pluginChecks: this.#host.pluginBinaries?.checks() ?? [],
      loss: secondary?.loss(),
      completeAt: secondary?.applier.progress.completeAt,
    });
  }
}
