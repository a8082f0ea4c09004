/**
 * Saves the shared writes that a new primary lacks as a stranded set, before the first of its entries replaces them. The stranded
 * set is *incomplete* if the WAL does not reach back far enough. It then also receives the old value of each entry that the
 * primary replaces.
 *
 * It has only shared entries that pass the paths filter, and only the keyring of the shared data (the set keyring). So every
 * cluster of the replication set can decrypt it, and no local data leaves this cluster with it.
 */

import { assert } from '../../../base/assert.ts';
import { type Bytes, EMPTY } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { type Pace, paceOf } from '../../../base/pace.ts';
import type { MountSet } from '../../../model/mounts/mount-set.ts';
import { type BarrierControl, SET_KEYRING_KEY, type StoredWrite } from '../../../storage/barrier/barrier.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import { joinKept } from '../../../storage/barrier/kept-keyrings.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { Entry } from '../../../storage/engine/engine.ts';
import { StrandedRowBatch } from '../../skeleton/stranded/batch.ts';
import { Quarantine } from '../../skeleton/stranded/quarantine.ts';
import { keyringIn, ownStrandedRows } from '../../skeleton/stranded/rows.ts';
import {
  isEmpty,
  type LostWrites,
  logStranded,
  saveLostWrites,
  saveReplaced,
} from '../../skeleton/stranded/save.ts';
import { findStranded, incompleteText, type StrandedSet } from '../../skeleton/stranded/set.ts';
import type { PerformanceDeps } from '../deps.ts';
import { selectionOf } from '../filters/selection.ts';
import { EPOCHS_KEY, loadEpochs, loadProgress, loadRole } from '../rows.ts';
import type { History } from './history.ts';
import { findLostRange } from './lost-range.ts';

/** The ID of an incomplete set, until the Merkle roots have matched. Replaced entries are added to it meanwhile. */
const UNFINISHED_KEY = 'own/replication/performance/unfinished-stranded-set';

type Open = (key: string, stored: Bytes) => Bytes | undefined;

/** Saves the stranded writes of one connection. */
export class StrandedWriteSaver {
  /** Undefined during the initial sync, which replaces nothing. */
  quarantine: Quarantine | undefined;
  /** The primary's WAL index at which the data last matched. */
  #matchedAt = 0;
  readonly #deps: Pick<PerformanceDeps, 'env' | 'recordEvent'>;
  readonly #barrier: BarrierControl;
  #unfinished: { readonly id: string; readonly open: Open } | undefined;

  constructor(deps: Pick<PerformanceDeps, 'env' | 'recordEvent'>, barrier: BarrierControl) {
    this.#deps = deps;
    this.#barrier = barrier;
  }

  /**
   * Loads the state for a new connection. `primary` is the primary's cluster ID, and `index` is this cluster's position in the
   * primary's WAL.
   */
  async load(primary: string, index: number): Promise<void> {
    const barrier = this.#barrier;
    const { env, recordEvent } = this.#deps;
    const role = await barrier.read(loadRole);
    this.#matchedAt = index;
    if (role.mode === 'secondary')
      this.quarantine = new Quarantine({
        ...{ env, barrier, primary, setId: role.setId, cause: 'performance' },
        keyring: keptKeyring,
        stranded: ({ id }) =>
          recordEvent(
            'stranded',
            'warn',
            `Entries that the primary may have lost were saved as the stranded set ${id}.`,
          ),
      });
    const set = await barrier.read(async (tx) => {
      const id = await getJson<string>(tx, UNFINISHED_KEY);
      return id === undefined ? undefined : findStranded(tx, id);
    });
    const open = set && (await this.#openerOfSet(set));
    this.#unfinished = set && open && { id: set.id, open };
  }

  /** Saves the lost writes when the primary's WAL does not continue this cluster's position. Only the data of `mounts` is saved. */
  async saveLost(history: History, mounts: MountSet, signal: Signal): Promise<void> {
    const barrier = this.#barrier;
    const { env, recordEvent } = this.#deps;
    const role = await barrier.read(loadRole);
    const keyring = await barrier.read(keptKeyring);
    if (role.mode !== 'secondary' || keyring === undefined) return;
    const yieldSlice = paceOf(env);
    const pace: Pace = async () => {
      await yieldSlice();
      if (signal.aborted) throw signal.reason;
    };
    const isKept = keptKeys(mounts);
    const range = await findLostRange({
      ...{ open: this.#openerOf(keyring), isKept, pace },
      ledger: barrier.ledger,
      history,
      progress: await barrier.read(loadProgress),
      ownEpochs: (await barrier.read(loadEpochs)).filter(({ memberId }) => memberId === role.memberId),
    });
    if (range === undefined) return;
    const { from, last, isComplete, origin } = range;
    // The head moves with local writes. This ID is the same after a reconnection.
    const id = `${last?.index ?? origin.position.index}-${(last?.hash ?? origin.epoch.id).slice(0, 16)}`;
    const before = await barrier.read((tx) => findStranded(tx, id));
    if (before !== undefined && (before.from <= from || last === undefined)) return;
    const open = (before && (await this.#openerOfSet(before))) ?? this.#openerOf(keyring);
    const { epoch, index, hash } = last ?? barrier.ledger.head();
    const lost: LostWrites = {
      description: {
        id,
        kept: env.clock.now(),
        setId: role.setId,
        to: last?.index ?? from - 1,
        head: { epoch, index, hash },
        epoch: undefined,
        performanceEpoch: origin.epoch.counter,
        cause: 'performance',
      },
      from,
      isForkKnown: isComplete,
      select(entry) {
        // A value that does not decrypt is from an earlier branch, and was stranded when its keyring was replaced.
        const ops = entry.ops.filter(
          ({ key, value }) => isKept(key) && (value === undefined || open(key, value)),
        );
        return ops.length === 0 ? undefined : ops;
      },
      keyring: async () => keyring,
      saving(tx, { complete }) {
        if (!complete) putJson(tx, UNFINISHED_KEY, id);
      },
    };
    const { set } = await saveLostWrites(barrier, lost, pace);
    if (isEmpty(set)) return;
    if (!set.complete) this.#unfinished = { id, open };
    logStranded(env.log.named('replication'), set);
    recordEvent(
      'stranded',
      'warn',
      `Shared writes that the primary lacks were saved as the stranded set ${id}.${set.complete ? '' : ` ${incompleteText(set)}`}`,
    );
  }

  /** Call it before `writes` are committed. An incomplete set keeps the first value that each key loses. */
  async beforeWrites(writes: readonly StoredWrite[], mounts: () => MountSet): Promise<void> {
    if (this.#unfinished === undefined) return;
    const { id, open } = this.#unfinished;
    await this.#keepOld(writes, mounts(), open, (entries) => saveReplaced(this.#barrier, id, entries));
  }

  /**
   * Like `beforeWrites`, for the writes of a Merkle sync. Their old values are kept in a quarantined set until the primary has
   * verified its data.
   */
  async beforeReplacing(writes: readonly StoredWrite[], mounts: MountSet): Promise<void> {
    const { quarantine } = this;
    if (quarantine === undefined || this.#unfinished !== undefined || writes.length === 0) return;
    const keyring = await this.#barrier.read(keptKeyring);
    if (keyring === undefined) return;
    await this.#keepOld(writes, mounts, this.#openerOf(keyring), (entries) =>
      quarantine.keep(entries, this.#matchedAt),
    );
  }

  async #keepOld(
    writes: readonly StoredWrite[],
    mounts: MountSet,
    open: Open,
    keep: (entries: readonly Entry[]) => Promise<void>,
  ): Promise<void> {
    const { ledger } = this.#barrier;
    const pace = paceOf(this.#deps.env);
    const batch = new StrandedRowBatch(keep);
    for (const key of new Set(writes.map((write) => write.key).filter(keptKeys(mounts)))) {
      await pace();
      if (ledger.integrity.has(key)) continue;
      const value = await ledger.begin().get(key);
      // A value that the saved keyring cannot decrypt is from another branch.
      if (value !== undefined && open(key, value) !== undefined) await batch.add({ key, value });
    }
    await batch.flush();
  }

  /** Call it when the Merkle roots have matched at `index` of the primary's WAL. */
  async finish(index: number): Promise<void> {
    this.#matchedAt = index;
    await this.quarantine?.synced();
    if (this.#unfinished === undefined) return;
    await this.#barrier.transact(async (tx) => tx.delete(UNFINISHED_KEY));
    this.#unfinished = undefined;
  }

  async #openerOfSet(set: StrandedSet): Promise<Open | undefined> {
    const keyring = await keyringIn(ownStrandedRows(this.#barrier), set);
    return keyring && this.#openerOf(keyring);
  }

  #openerOf(keyring: Bytes): Open {
    const open = this.#barrier.openerOf(keyring);
    assert(open !== undefined, 'a set keyring that was kept alone needs no other');
    return open;
  }
}

async function keptKeyring(tx: ReadTx): Promise<Bytes | undefined> {
  const setKeyring = await tx.get(SET_KEYRING_KEY);
  return setKeyring && joinKept(EMPTY, setKeyring);
}

/** Selects the keys to save. The keyring and the epochs are left out: they change with every promotion, and are not client writes. */
function keptKeys(mounts: MountSet): (key: string) => boolean {
  const { includes } = selectionOf(mounts);
  return (key) => key !== SET_KEYRING_KEY && key !== EPOCHS_KEY && includes(key);
}
