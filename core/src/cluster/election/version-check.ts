/**
 * Spares a standby node its catch-up with the storage while nothing is committed. On Raft storage that catch-up is a quorum read,
 * which costs far more than asking the active node for its commit version, a string that changes with every commit.
 *
 * Invariant: a result is reused only if the active node gives, after the call, the version that it gave before the storage read
 * began. That read saw every commit of the version, and there has been none since.
 */
import type { Bytes } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { withDeadline } from '../../base/scope.ts';
import type { Key } from '../../storage/engine/engine.ts';
import type { StandbyLedger } from '../../storage/ledger/standby-ledger.ts';
import type { ActiveNode, FetchCommitVersion } from './commit-version.ts';

/**
 * How long a result may be reused, ms. After that the storage is read whatever the version is, so a node without a quorum stops
 * serving.
 */
export const REUSE_MS_MAX = 1000;
/** How long reads wait for the active node, ms. */
export const VERSION_WAIT_MS_MAX = 100;
/** After this many misses in a row, or one failure, the active node is not asked for BACKOFF_MS. */
export const MISSES_MAX = 3;
export const BACKOFF_MS = 1000;

export type VersionCheckDeps = {
  readonly env: Pick<Env, 'clock' | 'timers' | 'metrics'>;
  readonly ledger: Pick<StandbyLedger, 'catchUp' | 'head'>;
  /** Returns the active node, or undefined while this node knows of none that it can reach. */
  readonly activeNode: () => ActiveNode | undefined;
  readonly ask: FetchCommitVersion;
};

type Values = readonly (Bytes | undefined)[];

/** A successful catch-up with the storage. */
type Result = {
  /** The commit version that was received before the catch-up began. */
  readonly version: string | undefined;
  /** On the monotonic clock. */
  readonly begun: number;
  readonly ownKeys: readonly Key[];
  readonly values: Values;
  readonly headHash: string;
};

export class VersionCheck {
  readonly #deps: VersionCheckDeps;
  #last: Result | undefined;
  #misses = 0;
  /** The end of the backoff, on the monotonic clock. */
  #notBefore = Number.NEGATIVE_INFINITY;

  constructor(deps: VersionCheckDeps) {
    this.#deps = deps;
  }

  /**
   * Catches up with the storage, unless nothing has changed, and returns the values of the cluster-local `ownKeys`. See
   * `StandbyLedger.catchUp`.
   */
  async catchUp(ownKeys: readonly Key[]): Promise<Values> {
    const { env, ledger, activeNode } = this.#deps;
    const last = this.#last;
    const active = activeNode();
    if (last === undefined || active === undefined || !this.#shouldQuery(last, ownKeys))
      return this.#readStorage(ownKeys, last?.version);
    const version = await this.#queryActiveNode(active);
    const isUnchanged = version !== undefined && version === last.version;
    // The ledger also follows the storage by itself, and goes back with a database that has lost commits.
    if (isUnchanged && ledger.head().hash === last.headHash) {
      this.#misses = 0;
      env.metrics.increment('vault.ha.standby.version_check.hit');
      return last.values;
    }
    this.#misses += 1;
    if (this.#misses >= MISSES_MAX) this.#backOff();
    env.metrics.increment('vault.ha.standby.version_check.miss');
    return this.#readStorage(ownKeys, version);
  }

  #shouldQuery(last: Result, ownKeys: readonly Key[]): boolean {
    const now = this.#deps.env.clock.monotonic();
    const isSameRead =
      ownKeys.length === last.ownKeys.length && ownKeys.every((key, i) => key === last.ownKeys[i]);
    return isSameRead && now >= this.#notBefore && now - last.begun < REUSE_MS_MAX;
  }

  async #queryActiveNode(active: ActiveNode): Promise<string | undefined> {
    const { env, ask } = this.#deps;
    try {
      return await withDeadline(
        env.timers,
        VERSION_WAIT_MS_MAX,
        'the active node did not respond in time',
        (signal) => ask(active, signal),
      );
    } catch {
      // Whatever the failure is, fall back to reading the storage.
      this.#backOff();
      return undefined;
    }
  }

  #backOff(): void {
    this.#misses = 0;
    this.#notBefore = this.#deps.env.clock.monotonic() + BACKOFF_MS;
  }

  async #readStorage(ownKeys: readonly Key[], version: string | undefined): Promise<Values> {
    const { env, ledger } = this.#deps;
    const begun = env.clock.monotonic();
    this.#last = undefined;
    const values = await ledger.catchUp(ownKeys);
    this.#last = { version, begun, ownKeys, values, headHash: ledger.head().hash };
    return values;
  }
}
