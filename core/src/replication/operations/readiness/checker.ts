/** Gathers the inputs of the readiness checks, and owns the background probes that supply them. `readiness.ts` evaluates them. */

import type { Check, Readiness } from '@holdfast/api/failover';
import type { Signal } from '../../../base/env.ts';
import { Jobs } from '../../../base/jobs.ts';
import { SEAL_CONFIG_KEY } from '../../../storage/barrier/barrier.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { SealConfig } from '../../../storage/seal/seal-config.ts';
import type { Dr } from '../../dr/dr.ts';
import { lastCheck } from '../../dr/facts/last-check.ts';
import { listSecondaries } from '../../dr/known-secondaries.ts';
import { sealReportOf } from '../../dr/protocol/seal-report.ts';
import { OPERATION_TOKEN_KEY } from '../../dr/rows.ts';
import { stopsReads } from '../../dr/safety/stop-reads.ts';
import { autoFailoverChecks } from '../auto-failover/status.ts';
import type { OperationsDeps } from '../deps.ts';
import { lastPromotion } from '../facts/former-primary.ts';
import { lastDrill } from '../facts/last-drill.ts';
import { storedPeerList } from '../facts/peer-registry.ts';
import { promotionWaitMs } from '../facts/promotion-wait.ts';
import { drSnapshotOf } from '../facts/snapshot.ts';
import { finding } from '../findings/table.ts';
import { fitnessChecks } from './fitness-checks.ts';
import { unattendedAuditChecks } from './host-checks.ts';
import { HostProbe } from './host-probe.ts';
import { interruptionChecks } from './interruption-checks.ts';
import { keyMaterialChecks, sharesNoticeOf } from './key-material-checks.ts';
import { readinessOf, type StoredFacts, sealedReadiness } from './readiness.ts';
import { safetyChecks } from './safety-checks.ts';
import { ownVersionCheck, secondaryVersionChecks } from './version-checks.ts';
import { WayBackProbe } from './way-back.ts';

export class ReadinessChecker {
  readonly host: HostProbe;
  readonly wayBack: WayBackProbe;
  readonly #dr: Dr;
  readonly #backupChecks: OperationsDeps['backupChecks'];
  readonly #autopilot: OperationsDeps['autopilot'];
  readonly #plugins: OperationsDeps['pluginBinaries'];
  readonly #jobs: Jobs;

  constructor(dr: Dr, deps: OperationsDeps) {
    this.#backupChecks = deps.backupChecks;
    this.#autopilot = deps.autopilot;
    this.#plugins = deps.pluginBinaries;
    this.#jobs = new Jobs(dr.deps.env, 'replication');
    this.host = new HostProbe(dr, deps, this.#jobs);
    this.wayBack = new WayBackProbe(dr, this.host);
    this.#dr = dr;
  }

  start(sealed: Signal): void {
    this.#jobs.start(sealed);
    this.host.start();
    this.wayBack.start(this.#jobs);
  }

  async stop(): Promise<void> {
    await this.#jobs.stop();
    this.host.reset();
  }

  roleStarting(): void {
    this.host.roleStarting();
    this.wayBack.roleStarting();
  }

  secondaryConnected(): void {
    this.host.refreshInBackground();
  }

  /** Returns the steps for a promotion report that tell the operator which plugin binaries to install. */
  pluginSteps(): readonly string[] {
    return this.#plugins?.nextSteps() ?? [];
  }

  /** The checks for interrupted calls to external systems. Only the cluster that serves clients reports them. */
  async interruptions(): Promise<readonly Check[]> {
    return ['primary', 'disabled'].includes(this.#dr.state.role()) ? interruptionChecks(this.#dr) : [];
  }

  /** Returns the readiness, after a new host probe if the last one is out of date. */
  async refreshed(): Promise<Readiness> {
    await this.host.refresh();
    return this.current();
  }

  /**
   * The checks for automatic failover. They are stricter than for an operator, who can weigh a warning: a cluster that could
   * serve nothing must not promote itself.
   */
  async forAutoFailover(): Promise<readonly Check[]> {
    const { checks } = await this.refreshed();
    const causes = this.#dr.deps.unfitCauses?.() ?? [];
    return [
      ...checks,
      ...fitnessChecks(
        causes.filter((cause) => cause !== 'audit'),
        undefined,
        'stop',
      ),
      ...unattendedAuditChecks(this.host.results()?.audit ?? [], causes.includes('audit')),
    ];
  }

  /** Returns the readiness by the latest host probe. Also works on a sealed node. */
  async current(): Promise<Readiness> {
    const dr = this.#dr;
    const { deps, state, guard } = dr;
    const bootstrapping = state.row().mode === 'bootstrapping';
    const stored = bootstrapping || deps.barrier.sealed() ? undefined : await this.#readStored();
    // An unfit node (one whose self-tests fail) only warns on a secondary, because a failed check would make a promotion need
    // `force`.
    const ifUnfit = ['primary', 'disabled'].includes(state.role()) ? 'stop' : 'warn';
    const checks = [
      ...fitnessChecks(deps.unfitCauses?.() ?? [], deps.whySiteUnfit?.(), ifUnfit),
      ...(stored && state.role() === 'primary' ? await safetyChecks(guard).catch(() => []) : []),
      ...(deps.identity() === undefined ? [] : await this.#versionChecks(stored !== undefined)),
      ...this.wayBack.checks(),
      ...(stored ? await keyMaterialChecks(dr).catch(() => []) : []),
      ...(stored ? await this.interruptions().catch(() => []) : []),
      ...(deps.identity() === undefined ? [] : autoFailoverChecks(dr.witness.view(), state.role())),
      ...((stored &&
        this.#plugins?.checks(state.sessions().filter(({ id }) => stored.secondaries.includes(id)))) ??
        []),
    ];
    const autoSeal = sealReportOf(deps.seal);
    // The barrier also closes for a moment at the end of an initial sync, which is not a seal.
    if (deps.identity() === undefined || (deps.barrier.sealed() && !bootstrapping))
      return sealedReadiness(
        (await storedPeerList(deps.barrier.ledger))?.self.clusterName ?? '',
        autoSeal !== undefined,
      );
    return readinessOf({
      snapshot: drSnapshotOf(dr),
      stored,
      probe: this.host.results(),
      otherChecks: [...checks, ...(this.#backupChecks?.() ?? []), ...(this.#autopilot?.checks() ?? [])],
      quorumTime: stored?.seal && deps.keyProofs?.timeOf(stored.seal.nonce),
      autoSeal,
      promotionWaitMs: promotionWaitMs(dr) ?? 0,
      isOutOfService: stopsReads(guard),
    });
  }

  /** On a primary, checks whether each secondary's release supports the data in use. */
  secondaryVersions(): Promise<readonly Check[]> {
    return secondaryVersionChecks(this.#dr);
  }

  /**
   * Returns the notice about key shares for the report of a DR operation that began at `started`. It describes a rekey that the
   * new primary lacks, or says which shares are valid now.
   */
  sharesNotice(started: number): Promise<string | undefined> {
    return sharesNoticeOf(this.#dr, started);
  }

  async #versionChecks(isReadable: boolean): Promise<readonly Check[]> {
    const role = this.#dr.state.role();
    if (role === 'disabled') return [];
    if (role !== 'primary') return [await ownVersionCheck(this.#dr, isReadable && role !== 'syncing')];
    return this.secondaryVersions().catch(() => [finding('versions-unread')]);
  }

  /**
   * Reads the stored facts. Monitors poll a secondary many times a second, so there it skips the listing, which needs a pool
   * thread.
   */
  #readStored(): Promise<StoredFacts | undefined> {
    const isPrimary = this.#dr.state.row().mode === 'primary';
    const read = async (tx: ReadTx): Promise<StoredFacts> => ({
      seal: await getJson<SealConfig>(tx, SEAL_CONFIG_KEY),
      hasToken: (await tx.get(OPERATION_TOKEN_KEY)) !== undefined,
      check: await lastCheck(tx),
      drill: await lastDrill(tx),
      promotion: isPrimary ? await lastPromotion(tx) : undefined,
      secondaries: isPrimary ? (await listSecondaries(tx)).map(({ id }) => id) : [],
    });
    return this.#dr.deps.barrier.read(read).catch(() => undefined);
  }
}
