/**
 * Records which performance secondaries are disconnected (absent), in an entry that DR replicates. Such a secondary may have
 * missed a change of its paths filter, so after a DR failover replication to it is paused. After any other known loss of WAL
 * entries, replication to every secondary is paused.
 *
 * Invariant: a DR secondary that has the WAL entry `recordedAt(id)` pauses the link to `id` if it is promoted now. Every DR
 * secondary does so for an ID whose activation token is unused.
 */

import type { Signal } from '../../../base/env.ts';
import { LINK_SILENCE_MS_MAX } from '../../../base/limits.ts';
import { Mutex } from '../../../base/mutex.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import { ABSENCES_KEY } from '../../../storage/barrier/set-keys.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { EPOCHS_KEY } from '../../../storage/ledger/epochs.ts';
import type { PerformanceDeps } from '../deps.ts';
import { openGap, timelineOf } from '../filters/gap.ts';
import { pauseAll, pauseLink } from '../filters/paused-links.ts';
import { currentEpoch, SECONDARIES, SECONDARIES_PREFIX } from '../rows.ts';

/**
 * The stored IDs of the absent secondaries. The other fields detect lost writes: `setEpochId` changes with a performance
 * promotion, `epochId` (of the WAL) with a DR failover or lost storage, and `recovery` with a forced Raft recovery.
 */
type Row = {
  readonly setEpochId: string;
  readonly epochId: string;
  readonly recovery: number;
  readonly ids: readonly string[];
};

/** Undefined for a secondary that has not connected since this role started. */
type IsConnected = (id: string) => boolean | undefined;

export class Absences {
  readonly #deps: PerformanceDeps;
  readonly #memberId: string;
  readonly #isConnected: IsConnected;
  readonly #started: number;
  readonly #mutex = new Mutex();
  readonly #recorded = new Map<string, number>();
  #enrolled: readonly string[] = [];
  #registryChanges = 0;
  /** What the stored row was derived from. */
  #inputs: string | undefined;

  constructor(deps: PerformanceDeps, memberId: string, isConnected: IsConnected) {
    this.#memberId = memberId;
    this.#deps = deps;
    this.#isConnected = isConnected;
    this.#started = deps.env.clock.monotonic();
  }

  /** Returns the WAL index at which the absence of `id` was stored. Undefined if it is connected or not recorded. */
  recordedAt(id: string): number | undefined {
    return this.#isConnected(id) ? undefined : this.#recorded.get(id);
  }

  /** Watches for new WAL epochs until `signal` is aborted. One begins under a running role when the storage has lost entries. */
  watch(signal: Signal, epochOpened: () => void): void {
    const unwatch = this.#deps.barrier.ledger.onChange((keys) => {
      if (keys.some((key) => key.startsWith(SECONDARIES_PREFIX))) this.#registryChanges += 1;
      if (keys.includes(EPOCHS_KEY)) epochOpened();
    });
    signal.addEventListener('abort', unwatch, { once: true });
  }

  /** Stores the current absences. A new session sends nothing before this has succeeded. */
  record(): Promise<void> {
    const { barrier } = this.#deps;
    return this.#mutex.run(async () => {
      const inputs = this.#readInputs();
      if (inputs === this.#inputs) return;
      this.#inputs = undefined;
      const ids = await barrier.transact((tx) => this.#write(tx));
      for (const id of ids) if (!this.#recorded.has(id)) this.#recorded.set(id, barrier.ledger.head().index);
      if (inputs === this.#readInputs()) this.#inputs = inputs;
    });
  }

  #readInputs(): string {
    const links = this.#enrolled.map((id) => [this.#isConnected(id), this.#isAbsent(id)]);
    return JSON.stringify([timelineOf(this.#deps), this.#registryChanges, links]);
  }

  /**
   * Whether the secondary is disconnected, after it has had time to connect. An absence begins only while a DR secondary follows
   * this cluster, and so would learn of it.
   */
  #isAbsent(id: string): boolean {
    const { dr, env } = this.#deps;
    const hadTime = env.clock.monotonic() - this.#started > LINK_SILENCE_MS_MAX;
    return dr.isFollowed() && !(this.#isConnected(id) ?? !hadTime);
  }

  async #write(tx: Tx): Promise<readonly string[]> {
    const { barrier, raft } = this.#deps;
    const setEpochId = (await currentEpoch(tx)).id;
    const epochId = barrier.ledger.head().epoch.id;
    const recovery = raft?.lastForcedRecovery() ?? 0;
    const found = await getJson<Row>(tx, ABSENCES_KEY);
    const stored = found?.setEpochId === setEpochId ? found : undefined;
    if (stored !== undefined && stored.epochId !== epochId) await this.#afterNewEpoch(tx, stored);
    else if (stored !== undefined && stored.recovery < recovery)
      await pauseAll(this.#deps, tx, this.#memberId);
    const before = stored?.epochId === epochId ? stored.ids : [];
    const enrolled = await SECONDARIES.list(tx);
    this.#enrolled = enrolled.flatMap(({ id, usedBy }) => (usedBy === undefined ? [] : id));
    const ids = this.#enrolled.filter(
      (id) => this.#isAbsent(id) || (before.includes(id) && !this.#isConnected(id)),
    );
    for (const id of this.#recorded.keys()) if (!ids.includes(id)) this.#recorded.delete(id);
    const row: Row = { setEpochId, epochId, recovery, ids };
    if (JSON.stringify(row) !== JSON.stringify(stored)) putJson(tx, ABSENCES_KEY, row);
    return ids;
  }

  async #afterNewEpoch(tx: Tx, { epochId, ids }: Row): Promise<void> {
    const deps = this.#deps;
    const promotion = await deps.dr.lastPromotion(tx);
    if (promotion?.epoch.id !== deps.barrier.ledger.head().epoch.id || promotion.wasOutdated)
      return pauseAll(deps, tx, this.#memberId);
    if (promotion.planned) return;
    const enrolled = await SECONDARIES.list(tx);
    await openGap(tx, this.#memberId, {
      cause: 'failover',
      known: enrolled.map(({ id }) => id),
      witnesses: enrolled.flatMap(({ id, usedBy }) => (ids.includes(id) ? [] : (usedBy ?? []))),
    });
    for (const { id, usedBy } of enrolled) {
      if (usedBy === undefined || ids.includes(id))
        await pauseLink(deps, tx, id, { fork: { epochId, index: promotion.lastIndex } });
    }
  }
}
