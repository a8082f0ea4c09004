/**
 * Keeps the old values that a Merkle sync deletes or replaces, in case the primary lost them to storage damage. They stay in a
 * quarantined set until the primary has verified its own data. The set is then dropped, or becomes a stranded set if the primary
 * has "adopted damage": rebuilt its Merkle index over damaged data, and so accepted the loss.
 *
 * A quarantined set is stored like a stranded set, and every command takes its ID. No list of lost writes includes it, because it
 * usually holds only outdated values.
 */

import type { Bytes } from '../../../base/bytes.ts';
import type { Env, Signal } from '../../../base/env.ts';
import { Mutex } from '../../../base/mutex.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import type { Entry } from '../../../storage/engine/engine.ts';
import type { Verified } from '../../sync/verification.ts';
import { saveReplaced, setOfEntries } from './save.ts';
import {
  dropStranded,
  findStranded,
  listQuarantined,
  putStrandedSet,
  releaseQuarantined,
  type StrandedSet,
} from './set.ts';

export type QuarantineDeps = {
  readonly env: Env;
  readonly barrier: BarrierControl;
  /** The cluster ID of the primary. No other cluster's verification counts. */
  readonly primary: string;
  readonly setId: string;
  readonly cause: 'damage' | 'performance';
  readonly keyring: (tx: Tx) => Promise<Bytes | undefined>;
  /** Called when a quarantined set has become a stranded set. */
  readonly stranded: (set: StrandedSet) => void;
};

/** For each cause: the primary's last adoption of damage, as of the last verification. */
const SETTLED_PREFIX = 'own/replication/settled-adoption/';

/** Manages the quarantined sets of one connection. */
export class Quarantine {
  readonly #deps: QuarantineDeps;
  readonly #mutex = new Mutex();
  /** The set of the sync in progress. */
  #filling: StrandedSet | undefined;
  #requests = 0;
  #awaited: { readonly request: number; readonly sets: readonly StrandedSet[] } | undefined;

  constructor(deps: QuarantineDeps) {
    this.#deps = deps;
  }

  /** The verification request for the next ping. */
  get verifyRequest(): number | undefined {
    return this.#awaited?.request;
  }

  /**
   * Saves `entries` before they are replaced. `index` is the data's position in the primary's WAL. If the two `differed` at the
   * same position, no missed write explains the change, and the set is a stranded set from the start.
   */
  keep(entries: readonly Entry[], index: number, differed = false): Promise<void> {
    return this.#mutex.run(async () => {
      if (entries.length === 0) return;
      this.#awaited = undefined;
      this.#filling ??= await this.#open(index, differed);
      await saveReplaced(this.#deps.barrier, this.#filling.id, entries);
    });
  }

  /**
   * Call it when the data matches the primary's. It asks the primary to verify its data, on behalf of all sets that wait for that
   * primary, including those of earlier connections.
   */
  async synced(): Promise<void> {
    const { barrier, primary } = this.#deps;
    if (this.#filling === undefined && this.#requests > 0) return;
    this.#filling = undefined;
    const sets = (await barrier.read(listQuarantined)).filter((set) => set.awaits === primary);
    this.#requests += 1;
    this.#awaited = sets.length === 0 ? undefined : { request: this.#requests, sets };
  }

  /** Handles the primary's report that it has verified its data: drops the waiting sets, or turns them into stranded sets. */
  verified({ request, adoptedAt }: Verified, signal: Signal): Promise<void> {
    return this.#mutex.run(async () => {
      if (this.#awaited?.request !== request) return;
      const { barrier } = this.#deps;
      const { sets } = this.#awaited;
      this.#awaited = undefined;
      const key = `${SETTLED_PREFIX}${this.#deps.cause}`;
      // An adoption that this cluster has not seen before always counts, whatever its index: streaming may have passed it before
      // the loss was noticed.
      const isNew = adoptedAt !== ((await barrier.read((tx) => getJson<number>(tx, key))) ?? 0);
      for (const { id, to } of sets) {
        if (adoptedAt > 0 && (isNew || adoptedAt >= to)) await this.#release(id);
        else await dropStranded(barrier, id, signal);
      }
      if (isNew) await barrier.transact(async (tx) => putJson(tx, key, adoptedAt));
    });
  }

  async #open(index: number, differed: boolean): Promise<StrandedSet> {
    const { env, barrier, primary, keyring } = this.#deps;
    const set = { ...setOfEntries(this.#deps, primary), from: index + 1, to: index, awaits: primary };
    await barrier.transact(async (tx) => {
      if ((await findStranded(tx, set.id)) === undefined) putStrandedSet(tx, set, await keyring(tx));
    });
    if (differed) await this.#release(set.id);
    else
      env.log
        .named('replication')
        .write('info', 'quarantining replaced entries until the primary has verified its data', {
          set: set.id,
        });
    return set;
  }

  async #release(id: string): Promise<void> {
    const { env, barrier, stranded } = this.#deps;
    const set = await barrier.transact((tx) => releaseQuarantined(tx, id));
    if (set === undefined) return;
    stranded(set);
    env.log
      .named('replication')
      .write('warn', 'the primary may have lost entries to damage; they are kept as a stranded set', {
        set: id,
      });
  }
}
