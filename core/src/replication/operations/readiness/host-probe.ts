/**
 * Probes what a promotion will need on this host: after a role change, every minute, and right before a promotion. Nothing
 * stays open. An audit device is closed again, and what it creates (a folder, an empty file) is what a promotion would create.
 */

import { wipe } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import type { Jobs } from '../../../base/jobs.ts';
import { HEARTBEAT_MS, IDLE_SAVE_MS } from '../../../base/limits.ts';
import { Fault, Refusal } from '../../../base/refusal.ts';
import { orAborted, withDeadline } from '../../../base/scope.ts';
import { SingleFlight } from '../../../base/single-flight.ts';
import { DeviceFull, probeDevice } from '../../../model/audit/probe.ts';
import { listAuditEntries } from '../../../model/audit/table.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReplicationDeps } from '../../dr/deps.ts';
import type { Dr } from '../../dr/dr.ts';
import type { Role } from '../../dr/role.ts';
import type { RoleRow } from '../../dr/rows.ts';
import type { HostFacts, OperationsDeps } from '../deps.ts';
import { type AuditProbe, allUnfilteredDevicesFail, type ProbeResults } from './host-checks.ts';
import { COMMIT_MS_MAX } from './readiness.ts';

/** The probe state for the current replication mode. It is discarded when the mode changes. */
type ModeProbeState = {
  readonly mode: RoleRow['mode'];
  results?: ProbeResults;
  last?: { readonly role: Role; readonly startedMonotonic: number; readonly done: Promise<ProbeResults> };
};

type ProbeContext = Pick<Dr, 'deps' | 'log' | 'state' | 'roles'>;

const PROBE_INTERVAL_MS = 60_000;
/** A network disk may not respond at all. */
const PROBE_MS_MAX = 5000;
/** An overloaded host is slow too, so an audit device fails only after this long. */
const AUDIT_MS_MAX = 20_000;
const TIMED_OUT = 'it did not open in time';
const FULL = 'its disk is full';
const TEST_WRITE_KEY = 'own/replication/dr/trial';

export class HostProbe {
  readonly #dr: ProbeContext;
  readonly #host: OperationsDeps;
  readonly #jobs: Jobs;
  #period: ModeProbeState = { mode: 'disabled' };
  #portHolders = 0;
  /** The running probe of each audit device, by its UUID. */
  readonly #auditProbes = new SingleFlight<string | undefined>();
  /** When the next routine test write is due, monotonic ms. */
  #testWriteAt = 0;

  constructor(dr: ProbeContext, host: OperationsDeps, jobs: Jobs) {
    this.#host = host;
    this.#dr = dr;
    this.#jobs = jobs;
  }

  start(): void {
    this.#jobs.every(HEARTBEAT_MS, {
      name: 'schedule the host probe',
      failure: ['debug', 'could not probe this host'],
      run: async () => this.refreshInBackground(),
    });
  }

  reset(): void {
    this.#period = { mode: 'disabled' };
  }

  /** Undefined before the first probe in the current mode. */
  results(): ProbeResults | undefined {
    return this.#period.mode === this.#dr.state.row().mode ? this.#period.results : undefined;
  }

  /** Probes now. It never rejects, and takes a bounded time. */
  probeNow(): Promise<ProbeResults> {
    return this.#probe(this.#currentPeriod(), false);
  }

  /**
   * Probes again unless the results were taken in the current role and are at most a minute old. On a Raft cluster, a successful
   * test write is repeated less often. Concurrent callers share one probe.
   */
  async refresh(): Promise<void> {
    const { deps, state } = this.#dr;
    const role = state.role();
    if (deps.barrier.sealed() || role === 'bootstrapping') return;
    const period = this.#currentPeriod();
    const now = deps.env.clock.monotonic();
    const previous = period.last?.role === role ? period.last : undefined;
    const isCurrent = previous !== undefined && now - previous.startedMonotonic < PROBE_INTERVAL_MS;
    const { commit } = period.results ?? {};
    const wasSlow = typeof commit === 'number' && commit > COMMIT_MS_MAX;
    // The first probe of a role makes no test write: the role change has just committed.
    const writes = !isCurrent && previous !== undefined && (wasSlow || now >= this.#testWriteAt);
    if (writes && deps.barrier.ledger.member !== undefined) this.#testWriteAt = now + IDLE_SAVE_MS;
    period.last = isCurrent ? previous : { role, startedMonotonic: now, done: this.#probe(period, writes) };
    await period.last.done;
  }

  /** Whether this node can write a test entry to the audit log. */
  async takesAuditLine(): Promise<boolean> {
    return (await this.#host.takesAuditLine?.()) ?? true;
  }

  refreshInBackground(): void {
    if (this.#dr.state.role() === 'disabled') return;
    this.#jobs.once({
      name: 'probe this host',
      failure: ['debug', 'could not probe this host'],
      run: (signal) => orAborted(this.refresh(), signal),
    });
  }

  /** Starts a probe if the new role is that of a secondary. */
  roleStarting(): void {
    // A primary is about to open its cluster port, which a probe would occupy for a moment.
    if (this.#currentPeriod().mode === 'secondary') this.refreshInBackground();
  }

  /** While `work` runs, this secondary listens on its own cluster port, so the port is not reported as taken. */
  async holdingPort<T>(work: () => Promise<T>): Promise<T> {
    this.#portHolders += 1;
    try {
      return await work();
    } finally {
      this.#portHolders -= 1;
    }
  }

  #currentPeriod(): ModeProbeState {
    const { mode } = this.#dr.state.row();
    if (this.#period.mode !== mode) this.#period = { mode };
    return this.#period;
  }

  async #probe(period: ModeProbeState, writes: boolean): Promise<ProbeResults> {
    const { deps, state } = this.#dr;
    const before = period.results;
    // A cluster that serves clients has its audit devices open.
    const serves = ['primary', 'disabled'].includes(state.role());
    const [audit, host, commit, keyringOpens] = await Promise.all([
      // The audit table may be unreadable during a Merkle sync. Then the previous result remains.
      serves ? [] : this.#probeAudit(before).catch(() => before?.audit ?? []),
      this.#probeHost(),
      writes || before?.commit === 'failed' ? testWrite(deps) : before?.commit,
      serves || keyringOpensWithRootKey(deps).catch(() => true),
    ]);
    if (allUnfilteredDevicesFail(audit)) this.#host.auditProbeFailed?.();
    period.results = { audit, host, commit, keyringOpens, time: deps.env.clock.now() };
    return period.results;
  }

  async #probeAudit(before: ProbeResults | undefined): Promise<readonly AuditProbe[]> {
    const { env, barrier } = this.#dr.deps;
    const entries = await barrier.read(listAuditEntries);
    const open = this.#host.openAuditDevice;
    const probes = entries.map(async (entry) => {
      const { path } = entry;
      const last = before?.audit.find((probe) => probe.path === path);
      const isKnown = last !== undefined && !last.isLate;
      const opened = open && this.#auditProbes.share(entry.uuid, () => problemOf(probeDevice(open, entry)));
      const problem =
        opened && (await withTimeout(env, opened, TIMED_OUT, isKnown ? PROBE_MS_MAX : AUDIT_MS_MAX));
      if (problem === TIMED_OUT && isKnown && last.problem === undefined) return { ...last, isLate: true };
      const hasFilter = Boolean(entry.options['filter']);
      if (problem === FULL) return { path, problem: undefined, isFull: true, hasFilter };
      if (problem !== undefined && last?.problem === undefined) {
        const message = 'this DR secondary could not open an audit device of its primary';
        this.#dr.log.write('warn', message, { path, reason: problem });
      }
      return { path, problem, hasFilter };
    });
    return Promise.all(probes);
  }

  async #probeHost(): Promise<HostFacts | undefined> {
    const { env } = this.#dr.deps;
    const listened = this.#listens();
    const facts = this.#host.hostFacts?.().catch(() => undefined);
    const host = facts && (await withTimeout(env, facts, undefined));
    // The host would mistake this server's own listener for another program.
    return host !== undefined && (listened || this.#listens()) ? { ...host, clusterPorts: [] } : host;
  }

  #listens(): boolean {
    const { state, roles } = this.#dr;
    if (this.#host.performanceListens?.()) return true;
    return this.#portHolders > 0 || state.row().mode === 'primary' || roles.primary() !== undefined;
  }
}

function testWrite({ env, barrier }: ReplicationDeps): Promise<ProbeResults['commit']> {
  const started = env.clock.monotonic();
  const took = barrier
    .transact(async (tx) => putJson(tx, TEST_WRITE_KEY, env.clock.now()))
    .then(
      () => env.clock.monotonic() - started,
      () => 'failed' as const,
    );
  return withTimeout(env, took, PROBE_MS_MAX);
}

async function keyringOpensWithRootKey({ barrier }: ReplicationDeps): Promise<boolean> {
  const rootKey = barrier.rootKey();
  return barrier.verifyRootKey(rootKey).finally(() => wipe(rootKey));
}

function problemOf(probe: Promise<void>): Promise<string | undefined> {
  return probe.then(
    () => undefined,
    (error: unknown) => (error instanceof DeviceFull ? FULL : publicReasonOf(error)),
  );
}

/**
 * Returns a reason that is safe to show without a token. This program writes the messages of refusals and faults, but any other
 * message may name a path on the host.
 */
function publicReasonOf(error: unknown): string {
  return error instanceof Refusal || error instanceof Fault ? error.message : 'it failed; see the server log';
}

function withTimeout<T>(env: Env, work: Promise<T>, onTimeout: T, ms = PROBE_MS_MAX): Promise<T> {
  return withDeadline(env.timers, ms, 'timed out', () => work).catch(() => onTimeout);
}
