/**
 * Cleans up after departures. A departure is a stored record that replication has disabled, moved or filtered out a shared mount.
 * This cluster then revokes its own leases and tokens of that mount, and deletes the mount's local data. If a promotion or a
 * restore has only lost the mount, it retains them. A mount is *held* if this cluster has its data, and the data is *partial*
 * during a Merkle sync.
 *
 * Invariants
 *   -    A departure is stored before the replicated commit that causes it, so the cleanup continues after a crash, a DR failover or a promotion.
 *   -    No cleanup runs between those two commits, or during a Merkle sync: it would find the mount still in place, and drop the departure.
 *   -    Replication waits for no external system, and continues when a cleanup step fails.
 */
import { messageOf } from '@holdfast/api/values';
import { Jobs } from '../../../base/jobs.ts';
import { Mutex } from '../../../base/mutex.ts';
import type { Scope } from '../../../base/scope.ts';
import {
  difference,
  heldMounts,
  includesMount,
  intersection,
  sameMounts,
} from '../../../model/mounts/mount-set.ts';
import { isInSet } from '../../../storage/barrier/set-keys.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import type { PerformanceDeps, PerformanceHooks } from '../deps.ts';
import { loadProgress } from '../rows.ts';
import { departuresBy, droppedUnintentionally, type ReplicatedCommit } from './detect.ts';
import {
  addDeparture,
  awaitsRevocation,
  DEPARTURES_PREFIX,
  type Departure,
  findDeparture,
  storeDeparture,
} from './rows.ts';
import { clearStep, deleteLocalStep, revokeStep, type StepResult } from './steps.ts';

type Step = (tx: Tx, departure: Departure) => Promise<StepResult>;

/** The most departures that one transaction stores or checks. */
const BATCH_MAX = 200;
const INTERVAL_MS = 1000;

const CLEANUP_FAILED = 'could not clean up after a disabled, moved or filtered mount; retrying';

export class Departures {
  readonly #deps: Pick<PerformanceDeps, 'env' | 'barrier'>;
  readonly #hooks: PerformanceHooks;
  readonly #scope: Scope;
  readonly #mutex = new Mutex();
  /** Whether a stored departure may await its revocation. */
  #mayRevoke = true;
  #mayHaveRows = true;
  /**
   * Whether the Merkle roots have matched since the paths filter last dropped a mount. Only then is the mount table known to be
   * as new as the paths filter.
   */
  #isVerified = false;

  private constructor(deps: PerformanceDeps, hooks: PerformanceHooks, scope: Scope) {
    this.#deps = deps;
    this.#hooks = hooks;
    this.#scope = scope;
  }

  /**
   * Revokes what is due, and continues in the background until `scope` ends. Undefined on a cluster that has never been in a
   * replication set.
   */
  static async start(deps: PerformanceDeps, scope: Scope): Promise<Departures | undefined> {
    const hooks = deps.performanceHooks;
    if (hooks === undefined || !(await deps.barrier.read(isInSet))) return undefined;
    const departures = new Departures(deps, hooks, scope);
    await departures.#revoke().catch((error: unknown) => departures.#report(error));
    new Jobs(deps.env, 'replication', scope).every(INTERVAL_MS, {
      name: 'clean up after removed mounts',
      failure: ['warn', CLEANUP_FAILED],
      run: () => departures.#work(),
    });
    return departures;
  }

  /**
   * Stores the departures that `change` causes, then runs its `commit`. When it returns, the tokens of the departed mounts are
   * revoked.
   */
  around(change: ReplicatedCommit, commit: () => Promise<void>): Promise<void> {
    return this.#mutex.run(async () => {
      await this.#prepare(change);
      await commit();
      if (!change.partial) await this.#revoke().catch((error: unknown) => this.#report(error));
    });
  }

  /** Call it when the Merkle roots have matched under the current filter. */
  verified(): void {
    this.#mayRevoke ||= !this.#isVerified;
    this.#isVerified = true;
  }

  async #prepare(change: ReplicatedCommit): Promise<void> {
    const { barrier } = this.#deps;
    const { found, held } = await barrier.read(async (tx) => ({
      found: await departuresBy(this.#deps, tx, change),
      held: await heldMounts(tx),
    }));
    this.#mayHaveRows ||= found.length > 0;
    this.#mayRevoke ||= found.some(awaitsRevocation);
    for (let at = 0; at < found.length; at += BATCH_MAX) {
      await barrier.transact(async (tx) => {
        for (const departure of found.slice(at, at + BATCH_MAX)) await addDeparture(tx, departure);
      });
    }
    if (sameMounts(held, change.held)) return;
    this.#isVerified &&= sameMounts(held, intersection(held, change.held));
    const returning = difference(change.held, held);
    const unintendedDrops = await barrier.read((tx) => droppedUnintentionally(tx, change));
    const step: Step = async (tx, departure) => {
      if (includesMount(unintendedDrops, departure.uuid))
        storeDeparture(tx, { ...departure, isUnordered: true });
      // A mount must not return while its local data is half deleted.
      return departure.stage === 'deleting' && includesMount(returning, departure.uuid)
        ? deleteLocalStep(tx, departure)
        : 'next';
    };
    await this.#pass(step, (work) => barrier.transact(work));
  }

  /** Revokes the leases and tokens of all departures that await it. The caller holds the mutex, or nothing else runs yet. */
  async #revoke(): Promise<void> {
    const { barrier } = this.#deps;
    if (!this.#mayRevoke || (await barrier.read(loadProgress)).partial) return;
    await this.#pass(
      (tx, departure) => this.#revokeStep(tx, departure),
      (work) => barrier.transact(work),
    );
    this.#mayRevoke = false;
  }

  #revokeStep(tx: Tx, departure: Departure): Promise<StepResult> {
    return revokeStep(
      tx,
      { env: this.#deps.env, hooks: this.#hooks, isVerified: this.#isVerified },
      departure,
    );
  }

  async #work(): Promise<void> {
    const { barrier } = this.#deps;
    if (!this.#mayHaveRows) return;
    const steps: readonly Step[] = [
      (tx, departure) => this.#revokeStep(tx, departure),
      (tx, departure) => clearStep(tx, barrier.ledger, departure),
    ];
    // Replicated commits come in between the transactions of a long deletion.
    for (const step of steps) {
      await this.#pass(
        async (tx, departure) => ((await loadProgress(tx)).partial ? 'next' : step(tx, departure)),
        (work) => this.#mutex.run(() => barrier.transact(work)),
      );
    }
    await this.#mutex.run(async () => {
      this.#mayHaveRows = (await barrier.read((tx) => tx.scan(DEPARTURES_PREFIX, 1))).length > 0;
    });
  }

  /** Runs `step` for every departure. Throws when the scope ends first. */
  async #pass(step: Step, transact: <T>(work: (tx: Tx) => Promise<T>) => Promise<T>): Promise<void> {
    const { signal } = this.#scope;
    for (let next: string | undefined = DEPARTURES_PREFIX; next !== undefined;) {
      const after: string = next;
      next = await transact((tx) => stepBatch(tx, step, after));
      if (next !== undefined && signal.aborted) throw signal.reason;
    }
  }

  #report(error: unknown): void {
    if (this.#scope.signal.aborted) return;
    this.#deps.env.log.named('replication').write('warn', CLEANUP_FAILED, { error: messageOf(error) });
  }
}

/** Returns the key after which the next batch begins; undefined at the end. */
async function stepBatch(tx: Tx, step: Step, after: string): Promise<string | undefined> {
  const keys = await tx.scan(DEPARTURES_PREFIX, BATCH_MAX, after);
  for (const [at, key] of keys.entries()) {
    const departure = await findDeparture(tx, key.slice(DEPARTURES_PREFIX.length));
    const result = departure === undefined ? 'next' : await step(tx, departure);
    if (result !== 'next') return result === 'full' ? key : (keys[at - 1] ?? after);
  }
  return keys[BATCH_MAX - 1];
}
