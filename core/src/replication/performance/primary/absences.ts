/**
 * Tells the DR secondaries which performance secondaries are disconnected, and pauses the links to those after a failover.
 *
 * Invariant: a DR secondary that has the WAL entry `recordedAt(id)` pauses the link to `id` if it is promoted now. So does any
 * DR secondary for an activation token that is unused.
 */
import { getJson, putJson } from '../../../barrier/json-entry.ts';
import { ABSENCES_KEY } from '../../../barrier/set-keys.ts';
import type { Tx } from '../../../barrier/store.ts';
import { LINK_SILENCE_MS_MAX } from '../../../base/limits.ts';
import { Mutex } from '../../../base/mutex.ts';
import { PROMOTION_KEY, type Promotion } from '../../dr/rows.ts';
import type { PerformanceDeps } from '../deps.ts';
import { pauseLink } from '../paused-links.ts';
import { SECONDARIES } from '../rows.ts';

/** `epochId` is that of the WAL when it was written. */
type Row = { readonly epochId: string; readonly ids: readonly string[] };

/** Undefined for a secondary that has not connected since this role started. */
type IsConnected = (id: string) => boolean | undefined;

export class Absences {
  readonly #deps: PerformanceDeps;
  readonly #isConnected: IsConnected;
  readonly #started: number;
  readonly #order = new Mutex();
  readonly #recorded = new Map<string, number>();

  constructor(deps: PerformanceDeps, isConnected: IsConnected) {
    this.#deps = deps;
    this.#isConnected = isConnected;
    this.#started = deps.env.clock.monotonic();
  }

  recordedAt(id: string): number | undefined {
    return this.#isConnected(id) ? undefined : this.#recorded.get(id);
  }

  /** A new session sends nothing before this has succeeded. */
  async record(): Promise<void> {
    const { barrier, drMode } = this.#deps;
    if (drMode() !== 'primary') return;
    await this.#order.run(async () => {
      const ids = await barrier.transact((tx) => this.#write(tx));
      for (const id of ids) if (!this.#recorded.has(id)) this.#recorded.set(id, barrier.ledger.head().index);
    });
  }

  async #write(tx: Tx): Promise<readonly string[]> {
    const { barrier, dr, env } = this.#deps;
    const epochId = barrier.ledger.head().epoch.id;
    const stored = await getJson<Row>(tx, ABSENCES_KEY);
    if (stored !== undefined && stored.epochId !== epochId) await this.#pauseAbsent(tx, stored);
    const before = stored?.epochId === epochId ? stored.ids : undefined;
    const hadTime = env.clock.monotonic() - this.#started > LINK_SILENCE_MS_MAX;
    const isHeard = dr.guard.following().length > 0;
    const ids = (await SECONDARIES.list(tx)).flatMap(({ id, usedBy }) => {
      const isConnected = this.#isConnected(id);
      if (isConnected || usedBy === undefined) return [];
      return before?.includes(id) || (isHeard && (isConnected === false || hadTime)) ? [id] : [];
    });
    for (const id of this.#recorded.keys()) if (!ids.includes(id)) this.#recorded.delete(id);
    if (JSON.stringify(ids) !== JSON.stringify(before))
      putJson(tx, ABSENCES_KEY, { epochId, ids } satisfies Row);
    return ids;
  }

  async #pauseAbsent(tx: Tx, { epochId, ids }: Row): Promise<void> {
    const promotion = await getJson<Promotion>(tx, PROMOTION_KEY);
    if (promotion === undefined || promotion.planned) return;
    for (const { id, usedBy } of await SECONDARIES.list(tx)) {
      if (usedBy === undefined || ids.includes(id))
        await pauseLink(this.#deps, tx, id, { fork: { epochId, index: promotion.lastIndex } });
    }
  }
}
