/**
 * Tracks whether this node is fit to serve clients (docs/decisions/0123-node-fitness.md). An unfit active node hands its role to
 * a fitter standby node. The cause then stays "distrusted": it counts against the node for a while, even if its tests pass. The
 * tracker outlives the node's `Vault` instances. `node/self-tests.ts` supplies the outcomes, and `cluster/election/candidacy.ts`
 * compares the nodes.
 *
 * Invariant: only this node's own tests make it unfit. A failed request only starts a test, so no client can make a node unfit.
 */
import type { Env } from '../../base/env.ts';

/** The causes of unfitness, worst first. Unauthenticated endpoints show these texts, so they name no path or address. */
export const CAUSES = {
  audit: {
    reason: 'no audit device works',
    remedy: 'Free space on the disk of the audit log, repair its collector, or enable another audit device.',
  },
  witness: {
    reason: 'the witness is unavailable',
    remedy: "Repair the witness, or this node's route and credentials to it.",
  },
  secondary: {
    reason: 'no DR secondary is reachable to grant the write lease',
    remedy: "Repair the DR secondary, or this node's route to it.",
  },
  commits: { reason: 'commits fail or hang', remedy: 'Check the disk or database, and the server log.' },
  storage: {
    reason: 'the storage refuses writes',
    remedy: 'Free space on the disk or in the database, and check that it is writable.',
  },
  disk: { reason: 'the disk is nearly full', remedy: 'Free disk space, or move the data to a larger disk.' },
  primary: {
    reason: 'the DR primary is unreachable',
    remedy: "Repair the DR primary, or this node's route to it.",
  },
} as const;

export type Cause = keyof typeof CAUSES;

// `Object.keys` loses the type of the keys.
export const ALL_CAUSES = Object.keys(CAUSES) as readonly Cause[];
/** The causes for which clients' requests fail, whatever the state of the other site. */
export const LOCAL_CAUSES: readonly Cause[] = ['audit', 'commits', 'storage'];

/** `skipped`: the cause does not apply to this node now. */
export type SelfTestOutcome = 'passed' | 'skipped' | { readonly problem: string };

/**
 * The active node asks its standby nodes to test themselves. With `routes`, its role depends on a route out of the site. With
 * `audit`, its audit devices accept no line. With `commits`, its commits fail or hang.
 */
export type FitnessQuery = {
  readonly id: string;
  readonly routes: boolean;
  readonly audit?: boolean;
  readonly commits?: boolean;
};

/** A node's fitness. `answers` is the ID of the query since which every test has run. Only a node that may lead sets it. */
export type FitnessReport = { readonly causes: readonly string[]; readonly answers?: string | undefined };

/** A failure must last this long, ms, before it makes the node unfit. */
const CONFIRM_MS = 3000;
/** When a shared cause ends, the active node notices within this time. Until then no standby node counts as fitter, ms. */
const RECOVERING_MS = 6000;
/** How long a cause counts that only showed while this node was active, ms. It grows with each repetition. */
const DISTRUST_MS = { first: 60_000, factor: 4, max: 3_600_000 } as const;

type Failure = { readonly since: number; isConfirmed: boolean };
/**
 * A cause for which this node gave up the active role, and which keeps counting against it until `until`. `isReproduced` means
 * that the test has also failed on the standby node, so that a passing test will show the repair.
 */
type Distrust = { readonly until: number; readonly ms: number; isReproduced: boolean };

export class Fitness {
  /** A commit has failed, and none was tested since. */
  suspectsCommits = false;
  /** The audit devices have failed to write, so merely opening them proves nothing. */
  suspectsAudit = false;
  /** Set while commits make no progress: whether they wait for this node's disk or for something else. */
  stall: 'disk' | 'elsewhere' | undefined;
  readonly #env: Pick<Env, 'clock' | 'log' | 'metrics'>;
  readonly #failures = new Map<Cause, Failure>();
  readonly #recoveredAt = new Map<Cause, number>();
  readonly #distrust = new Map<Cause, Distrust>();

  constructor(env: Pick<Env, 'clock' | 'log' | 'metrics'>) {
    this.#env = env;
  }

  /** Why this node is unfit, the worst cause first. */
  causes(): readonly Cause[] {
    return ALL_CAUSES.filter((cause) => this.#failures.get(cause)?.isConfirmed);
  }

  /** Whether the test for `cause` is failing, even before the failure is confirmed. */
  isFailing(cause: Cause): boolean {
    return this.#failures.has(cause);
  }

  /** Whether the node is unfit because commits hang. Whatever waits for one will not end. */
  isHung(): boolean {
    return this.stall !== undefined && this.causes().includes('commits');
  }

  isDistrusted(cause: Cause): boolean {
    return this.#now() < (this.#distrust.get(cause)?.until ?? Number.NEGATIVE_INFINITY);
  }

  /**
   * Returns the causes that might keep this node from serving if it became active: those that are failing, distrusted or only
   * just ended.
   */
  doubts(): readonly Cause[] {
    const isRecovering = (cause: Cause) =>
      this.#now() - (this.#recoveredAt.get(cause) ?? Number.NEGATIVE_INFINITY) < RECOVERING_MS;
    return ALL_CAUSES.filter(
      (cause) => this.isFailing(cause) || this.isDistrusted(cause) || isRecovering(cause),
    );
  }

  /** Records the outcome of a self-test. With `hasLasted`, real work has already been failing for long enough. */
  note(cause: Cause, outcome: SelfTestOutcome, { isStandby = false, hasLasted = false } = {}): void {
    const distrust = this.#distrust.get(cause);
    if (outcome === 'passed' && distrust?.isReproduced) this.#distrust.delete(cause);
    if (typeof outcome === 'string') {
      this.#clear(cause);
      return;
    }
    if (distrust !== undefined && isStandby) distrust.isReproduced = true;
    const failure = this.#failures.getOrInsertComputed(cause, () => ({
      since: this.#now(),
      isConfirmed: false,
    }));
    if (failure.isConfirmed || !(hasLasted || this.#now() - failure.since >= CONFIRM_MS)) return;
    failure.isConfirmed = true;
    this.publish();
    const fields = { cause, reason: outcome.problem };
    this.#env.log.named('core').write('warn', `this node is unfit: ${CAUSES[cause].reason}`, fields);
  }

  /**
   * Records that this node gave up the active role, and distrusts it for a while. This keeps the role from circling among nodes
   * whose tests pass only while they are standby nodes.
   */
  handedOver(): void {
    const { first, factor, max } = DISTRUST_MS;
    for (const cause of this.causes()) {
      const last = this.#distrust.get(cause);
      const ms = last && this.#now() - last.until < max ? Math.min(factor * last.ms, max) : first;
      this.#distrust.set(cause, { until: this.#now() + ms, ms, isReproduced: false });
    }
  }

  /** Forgets all failures, because a sealed node runs no tests. */
  sealed(): void {
    this.#failures.clear();
    this.stall = undefined;
    this.publish();
  }

  /** Sets the `vault.core.unfit` gauge for each cause. */
  publish(): void {
    const causes = this.causes();
    for (const cause of ALL_CAUSES)
      this.#env.metrics.gauge('vault.core.unfit', Number(causes.includes(cause)), { cause });
  }

  #clear(cause: Cause): void {
    const wasUnfit = this.#failures.get(cause)?.isConfirmed;
    if (this.#failures.delete(cause)) this.#recoveredAt.set(cause, this.#now());
    if (!wasUnfit) return;
    this.publish();
    this.#env.log.named('core').write('info', 'a cause of unfitness has ended on this node', { cause });
  }

  #now(): number {
    return this.#env.clock.monotonic();
  }
}

export function isSameReport(one: FitnessReport | undefined, other: FitnessReport | undefined): boolean {
  return one?.answers === other?.answers && one?.causes.join() === other?.causes.join();
}

/**
 * Whether a node with the causes `one` is fitter than a node with `other`. The worst cause that only one of them has decides. An
 * unknown cause, from a later version, is worse than all.
 */
export function isFitter(one: readonly string[], other: readonly string[], isSecondary: boolean): boolean {
  if (one.some((cause) => !Object.hasOwn(CAUSES, cause))) return false;
  // On a DR secondary, storing data matters most.
  const order = isSecondary ? ['commits', 'storage', ...ALL_CAUSES] : ALL_CAUSES;
  const decisive = order.find((cause) => one.includes(cause) !== other.includes(cause));
  return decisive !== undefined && other.includes(decisive);
}
