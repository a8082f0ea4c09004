/**
 * Automatic failover as operators see it. `dr/witness/` decides when a promotion is safe. This side decides whether the cluster
 * is ready (candidate.ts), runs the `failover` workflow, and brings the other clusters back (rejoiner.ts).
 */

import type { AutoFailoverStatus } from '@holdfast/api/auto-failover';
import type { Signal } from '../../../base/env.ts';
import { Jobs } from '../../../base/jobs.ts';
import { rfc3339 } from '../../../base/time.ts';
import type { Dr } from '../../dr/dr.ts';
import type { SettingsChange } from '../../dr/witness/settings.ts';
import type { Claim, Outage } from '../../dr/witness/view.ts';
import { utc } from '../../skeleton/words.ts';
import type { PeerRegistry } from '../facts/peer-registry.ts';
import { otherPrimaryOf } from '../facts/peers.ts';
import { drSnapshotOf } from '../facts/snapshot.ts';
import { clusterNameOf } from '../facts/words.ts';
import type { ReadinessChecker } from '../readiness/checker.ts';
import { automaticRequest, type RunWorkflow } from '../workflows/request.ts';
import { FailoverCandidate } from './candidate.ts';
import { addObservations, readFailoverRecords } from './records.ts';
import { Rejoiner } from './rejoiner.ts';
import { autoFailoverStatusOf } from './status.ts';

export class FailoverDriver {
  readonly #dr: Dr;
  readonly #run: RunWorkflow;
  readonly #jobs: Jobs;
  readonly #candidate: FailoverCandidate;
  readonly #rejoiner: Rejoiner;

  constructor(dr: Dr, readiness: ReadinessChecker, peers: PeerRegistry, run: RunWorkflow) {
    this.#dr = dr;
    this.#run = run;
    this.#jobs = new Jobs(dr.deps.env, 'replication');
    this.#candidate = new FailoverCandidate(dr, readiness);
    this.#rejoiner = new Rejoiner(dr, peers, run);
  }

  start(sealed: Signal): void {
    if (this.#dr.deps.witness !== undefined)
      for (const part of [this.#jobs, this.#candidate]) part.start(sealed);
    // The rejoiner also runs without a witness. Only the primary and the secondary that may take over need one.
    this.#rejoiner.start(sealed);
  }

  async stop(): Promise<void> {
    for (const part of [this.#jobs, this.#candidate, this.#rejoiner]) await part.stop();
  }

  roleStarting(): void {
    this.#candidate.roleStarting();
    this.#rejoiner.roleStarting();
  }

  /** Changes the settings. Unsafe ones get Refusal 400, and nothing changes. */
  async configure(change: SettingsChange): Promise<AutoFailoverStatus> {
    await this.#dr.witness.configure(change);
    return this.status();
  }

  async status(): Promise<AutoFailoverStatus> {
    const records = await readFailoverRecords(this.#dr);
    const view = this.#dr.witness.view();
    return autoFailoverStatusOf(view, records, this.#rejoiner.status());
  }

  /** The fields that the DR status and the topologies add. */
  async fields(): Promise<{ readonly auto_failover?: AutoFailoverStatus }> {
    const { witness, settings } = this.#dr.witness.view();
    return witness === undefined && settings.mode === 'off' ? {} : { auto_failover: await this.status() };
  }

  /** Why this cluster must not promote itself. Undefined when it is eligible. */
  obstacle(): string | undefined {
    return this.#candidate.obstacle();
  }

  /** Whether a failover must wait for a running test of this cluster's audit devices. */
  isTesting(): boolean {
    return this.#candidate.isTesting();
  }

  /** Runs the failover under `claim`, this cluster's accepted bid at the witness to become primary. */
  async failOver(claim: Claim): Promise<void> {
    await this.#run(automaticRequest('failover', { claim }));
  }

  /** In `observe` mode: records whether this outage would have caused a failover in mode `on`. */
  observe({ lastGrant, obstacle }: Outage): void {
    const snapshot = drSnapshotOf(this.#dr);
    const outcome =
      obstacle === undefined ? 'would have taken over' : `would not have taken over: ${obstacle}`;
    const observation = {
      time: rfc3339(snapshot.now),
      last_contact: rfc3339(lastGrant),
      would_fail_over: obstacle === undefined,
      summary: `${clusterNameOf(snapshot.self)} lost contact with ${clusterNameOf(otherPrimaryOf(snapshot))} at ${utc(lastGrant)}, and ${outcome}.`,
    };
    this.#jobs.once({
      name: 'store an observation',
      failure: ['error', `could not store an observation: ${observation.summary}`],
      run: () => addObservations(this.#dr, [observation]),
    });
  }
}
