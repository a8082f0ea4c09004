/**
 * Keeps the designated secondary, the one that may promote itself, eligible for an automatic failover. Everything that is slow or
 * needs the primary happens here, before the failure. It runs the readiness checks, and gives the primary the credentials with
 * which that primary will later follow this cluster (the agreement). It also sends the primary its observations, which say what a
 * failover would have done in `observe` mode. A primary is unfit while it reports that it cannot serve clients.
 */

import type { Check, CheckName } from '@holdfast/api/failover';
import type { Signal } from '../../../base/env.ts';
import { Jobs } from '../../../base/jobs.ts';
import { HEARTBEAT_MS } from '../../../base/limits.ts';
import { orAborted } from '../../../base/scope.ts';
import type { Dr } from '../../dr/dr.ts';
import { callPrimary } from '../../dr/peer-rpc.ts';
import { failoverIn, type Link } from '../../dr/rows.ts';
import { loadAgreement, saveAgreement } from '../../dr/switchover-agreement.ts';
import { REASON } from '../../dr/witness/texts.ts';
import { reasonOf } from '../../skeleton/words.ts';
import { selfOf } from '../facts/peers.ts';
import { preventsServing } from '../readiness/check.ts';
import type { ReadinessChecker } from '../readiness/checker.ts';
import { isFollowingPrimary } from '../workflows/steps.ts';
import { prepareAgreement } from '../workflows/switchover.ts';
import { readFailoverRecords } from './records.ts';

/** Checks that are probed again early, because the routine host probe would show their repair only after a minute. */
const REPROBED: readonly CheckName[] = ['audit', 'disk', 'storage'];
const REPROBE_MS = 3000;
/**
 * The interval between test entries to the audit devices. If a cause that affects both sites ends, the primary also notices
 * within this time.
 */
const AUDIT_TEST_MS = 4000;

/** The state that was gathered since this role started. */
type CandidateState = {
  failed?: readonly Check[] | undefined;
  /** The agreement that the primary confirmed, and the stream in which it did, because a primary may restart from an older disk. */
  agreed?: string;
  observed?: string;
  agreementError?: string;
  wasFollowing?: boolean;
  /** Monotonic. */
  reprobeAt?: number;
  /** Set while the primary is unfit. Both times are monotonic. */
  auditTest?: { readonly nextAt: number; readonly failsUntil: number } | undefined;
};

export class FailoverCandidate {
  readonly #dr: Dr;
  readonly #readiness: ReadinessChecker;
  readonly #jobs: Jobs;
  #known: CandidateState = {};

  constructor(dr: Dr, readiness: ReadinessChecker) {
    this.#dr = dr;
    this.#readiness = readiness;
    this.#jobs = new Jobs(dr.deps.env, 'replication');
  }

  start(sealed: Signal): void {
    this.#jobs.start(sealed);
    this.#jobs.every(HEARTBEAT_MS, {
      name: 'test the audit devices for an automatic failover',
      failure: ['debug', 'could not test the audit devices for an automatic failover'],
      run: (signal) => orAborted(this.#testAudit(this.#known), signal),
    });
    // A call to a lost primary hangs, which must not delay the checks.
    this.#jobs.every(HEARTBEAT_MS, {
      name: 'check the readiness for an automatic failover',
      failure: ['debug', 'could not check the readiness for an automatic failover'],
      run: (signal) => orAborted(this.#check(this.#known), signal),
    });
    this.#jobs.every(HEARTBEAT_MS, {
      name: 'prepare an automatic failover with the primary',
      failure: ['debug', 'could not prepare an automatic failover with the primary'],
      run: (signal) => this.#callPrimary(this.#known, signal),
    });
  }

  stop(): Promise<void> {
    return this.#jobs.stop();
  }

  roleStarting(): void {
    this.#known = {};
  }

  /** Why this cluster must not promote itself. Undefined when it is eligible. */
  obstacle(): string | undefined {
    const { failed, agreed, agreementError, auditTest } = this.#known;
    if (failed === undefined) return REASON.unchecked;
    const [first] = isFollowingPrimary(this.#dr) ? failed : failed.filter(preventsServing);
    // Readiness may show the same finding as a mere warning.
    if (first !== undefined)
      return `its readiness check "${first.name}" rules out an automatic failover: ${reasonOf(first.reason)}`;
    if (auditTest !== undefined && this.#dr.deps.env.clock.monotonic() < auditTest.failsUntil)
      return 'its readiness check "audit" rules out an automatic failover: no audit device takes a test entry';
    // The pair arms only after an agreement, which is stored. An unfit primary may be unable to repeat it.
    const isArmed = failoverIn(this.#dr.state.row())?.armedRevision !== undefined;
    if (agreed !== undefined || isArmed || !isFollowingPrimary(this.#dr)) return undefined;
    return `the credentials for a rejoin are not agreed yet${agreementError ? ` (${agreementError})` : ''}`;
  }

  /** Whether the primary is unfit and this cluster's audit test has no result yet. A failover waits for it. */
  isTesting(): boolean {
    return this.#known.auditTest === undefined && this.#dr.witness.isPrimaryUnfit();
  }

  /** Tests the audit devices. Both sites have the same ones, so what makes the primary unfit may fail here too. */
  async #testAudit(known: CandidateState): Promise<void> {
    const { clock } = this.#dr.deps.env;
    if (!this.#dr.witness.isPrimaryUnfit() || !this.#isDesignated()) {
      known.auditTest = undefined;
      return;
    }
    const { nextAt = 0, failsUntil = 0 } = known.auditTest ?? {};
    if (clock.monotonic() < nextAt) return;
    const isTaken = await this.#readiness.host.takesAuditLine();
    const later = clock.monotonic() + AUDIT_TEST_MS;
    known.auditTest = isTaken
      ? { nextAt: later, failsUntil: Math.min(failsUntil, later) }
      : { nextAt: 0, failsUntil: Number.POSITIVE_INFINITY };
  }

  #isDesignated(): boolean {
    const { settings, isDesignated } = this.#dr.witness.view();
    return isDesignated && settings.mode !== 'off';
  }

  async #check(known: CandidateState): Promise<void> {
    let checks: readonly Check[] | undefined;
    try {
      if (!this.#isDesignated()) return;
      const { wasFollowing } = known;
      known.wasFollowing = isFollowingPrimary(this.#dr);
      const now = this.#dr.deps.env.clock.monotonic();
      const isDue =
        now >= (known.reprobeAt ?? now) && known.failed?.some(({ name }) => REPROBED.includes(name));
      if (isDue) known.reprobeAt = now + REPROBE_MS;
      // Probe the host as soon as the primary is lost, as a manual promotion does. The failover delay leaves time for that.
      if (isDue || (wasFollowing && !known.wasFollowing)) await this.#readiness.host.probeNow();
      checks = await this.#readiness.forAutoFailover();
    } finally {
      known.failed = checks?.filter(({ state }) => state === 'stop');
    }
  }

  async #callPrimary(known: CandidateState, signal: Signal): Promise<void> {
    const row = this.#dr.state.row();
    if (row.mode !== 'secondary' || row.link === undefined || !isFollowingPrimary(this.#dr)) return;
    if (this.#isDesignated()) {
      await this.#agree(known, row.link, signal).catch((error: unknown) => {
        known.agreementError = reasonOf(error);
      });
    }
    await this.#sendObservations(known, row.link, signal);
  }

  /** This side stores the agreement first, so the primary never holds credentials that a promotion would not honour. */
  async #agree(known: CandidateState, link: Link, signal: Signal): Promise<void> {
    const dr = this.#dr;
    const agreement = await prepareAgreement(dr, '');
    const heir = selfOf(dr);
    const subject = `${dr.state.view().streamStarted} ${agreement.former.pin} ${heir.clusterAddresses}`;
    if (subject === known.agreed) return;
    if ((await loadAgreement(dr, 'failover'))?.former.pin !== agreement.former.pin)
      await saveAgreement(dr, { ...agreement, agreed: undefined }, 'failover');
    await callPrimary(
      dr.deps,
      link,
      { kind: 'agree-failover', heir, activation: agreement.activation },
      signal,
    );
    known.agreed = subject;
  }

  async #sendObservations(known: CandidateState, link: Link, signal: Signal): Promise<void> {
    const { observations } = await readFailoverRecords(this.#dr);
    const subject = `${this.#dr.state.view().streamStarted} ${observations[0]?.time}`;
    if (observations.length === 0 || subject === known.observed) return;
    await callPrimary(this.#dr.deps, link, { kind: 'observations', observations }, signal);
    known.observed = subject;
  }
}
