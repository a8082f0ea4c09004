/**
 * Determines which items of a collection the lost writes changed. A collection stores many items in one storage entry, as a mount
 * table does. Until this cluster rewrites that entry, it holds the state before the lost writes, so the comparison is exact. The
 * first put-back rewrites it, and therefore saves the result of the comparison in storage. `early` are the items after the first
 * lost change, `late` those after the last, and `here` is this cluster's value. An owner is the mount that an entry belongs to.
 */

import { type Bytes, toHex, utf8 } from '../../../../base/bytes.ts';
import { paceOf } from '../../../../base/pace.ts';
import type { Collection } from '../../../../model/logical/lost-writes.ts';
import type { LocatedStrandedSet } from '../../../../replication/operations/stranded-survey.ts';
import { getJson, putJson } from '../../../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../../../storage/barrier/namespace-view.ts';
import { type Tx, withoutWrites } from '../../../../storage/barrier/store.ts';
import { viewOf } from '../../../../storage/barrier/view.ts';
import type { LogRecord } from '../../../../storage/ledger/ledger.ts';
import type { Core } from '../../../kernel/core.ts';
import { type KeyOwner, keyOfOwner, type LostChange, storedHash } from '../stranded/lost-changes.ts';
import { markKey } from '../stranded/marks.ts';

/** `was` is the digest of the item before the lost writes: '' when there was none, null when that is unknown. */
type ChangedItem = {
  readonly id: string;
  readonly path: string;
  readonly was: string | null;
  /** Whether the state before the lost writes is known exactly. If not, the first lost change may have changed the item too. */
  readonly isExact?: boolean;
};

/** An item of a collection, such as one mount of a mount table, that the lost writes changed. */
export type LostItem = ChangedItem & {
  readonly owner: KeyOwner;
  readonly rule: Collection;
  readonly lost: unknown;
  /** The UUID that the item's mount had at the last lost change. */
  readonly uuid: string;
  /** The earliest WAL entry that may have changed it. */
  readonly firstIndex: number | undefined;
  /** The WAL entries that changed it, as far as they are known. */
  readonly records: readonly WalPoint[];
  /** Stores the result of the comparison. Call it in each transaction that puts the item back. */
  readonly remember: (tx: Tx) => Promise<void>;
};

export type ComparedItems = Pick<LostItem, 'remember'> & {
  readonly items: readonly Omit<LostItem, 'remember'>[];
};
type WalPoint = Pick<LogRecord, 'index' | 'time'>;
type Items = ReadonlyMap<string, unknown>;

/** A larger entry is compared only by its first and last state: a mount table may be written thousands of times. */
const FOLLOWED_BYTES_MAX = 64 * 1024;
const DIGEST_DIGITS = 32;

/** Returns a short hash of the fields of an item that `rule` compares, or '' for a missing item. */
export function digestOf({ env }: Core, rule: Collection, item: unknown): string {
  return item === undefined ? '' : toHex(env.crypto.sha256(utf8(textOf(rule, item)))).slice(0, DIGEST_DIGITS);
}

/** Collects the lost changes of one collection, and compares them with this cluster. */
export class ItemChanges {
  readonly #owner: KeyOwner;
  readonly #rule: Collection;
  readonly #name: string;
  readonly #entries = new Map<string, { readonly first: LostChange; last: LostChange }>();
  readonly #changedIn = new Map<string, WalPoint[]>();
  #first: (WalPoint & { readonly keys: readonly string[] }) | undefined;
  #last: WalPoint | undefined;
  #uuid = '';
  /** False once a change was too large to compare by item. */
  #isFollowed = true;

  constructor(owner: KeyOwner, rule: Collection, name: string) {
    this.#owner = owner;
    this.#rule = rule;
    this.#name = name;
  }

  /** Records one lost change of the collection's entry. Call it in WAL order. */
  add(change: LostChange, record: LogRecord | undefined): void {
    const entry = this.#entries.get(change.key);
    const before = entry?.last.value;
    if (entry === undefined) this.#entries.set(change.key, { first: change, last: change });
    else entry.last = change;
    this.#uuid = change.uuid;
    if (record === undefined) return;
    const moment = { index: record.index, time: record.time };
    this.#last = moment;
    this.#first ??= { ...moment, keys: record.ops.map(({ key }) => key.slice(this.#owner.prefix.length)) };
    const isLarge = Math.max(before?.length ?? 0, change.value?.length ?? 0) > FOLLOWED_BYTES_MAX;
    this.#isFollowed &&= !isLarge;
    if (entry === undefined || isLarge) return;
    const [old, now] = [this.#rule.items(before, change.key), this.#rule.items(change.value, change.key)];
    for (const id of new Set([...old.keys(), ...now.keys()])) {
      if (!this.#same(old.get(id), now.get(id))) this.#changedIn.getOrInsert(id, []).push(moment);
    }
  }

  /** Returns the items that the lost writes changed. */
  async items(core: Core, stranded: LocatedStrandedSet): Promise<ComparedItems> {
    const firsts = [...this.#entries.values()].map(({ first }) => first);
    const early = await this.#itemsOf(core, async (key) => this.#entries.get(key)?.first.value);
    const late = await this.#itemsOf(core, async (key) => this.#entries.get(key)?.last.value);
    const key = markKey(core, stranded, `${this.#name} ${firsts[0]?.was}`);
    const changedItems = await core.store.read(
      async (tx) =>
        (await getJson<readonly ChangedItem[]>(tx, key)) ??
        this.#compare(core, inNamespace(withoutWrites(tx), this.#owner.mount.namespace), firsts, early, late),
    );
    const remember = async (tx: Tx) => {
      if ((await tx.get(key)) === undefined) putJson(tx, key, changedItems);
    };
    const items = changedItems.map((one) => {
      const isFirst = one.was !== digestOf(core, this.#rule, early.get(one.id));
      const walPoints = [isFirst ? this.#first : undefined, ...(this.#changedIn.get(one.id) ?? [])];
      const known = walPoints.filter((moment) => moment !== undefined);
      const records = known.length > 0 || this.#last === undefined ? known : [this.#last];
      const firstIndex = ((this.#isFollowed && one.isExact ? known[0] : undefined) ?? this.#first)?.index;
      return {
        ...one,
        firstIndex,
        owner: this.#owner,
        rule: this.#rule,
        lost: late.get(one.id),
        uuid: this.#uuid,
        records,
      };
    });
    return { items, remember };
  }

  async #compare(
    core: Core,
    tx: Tx,
    firsts: readonly LostChange[],
    early: Items,
    late: Items,
  ): Promise<readonly ChangedItem[]> {
    const rule = this.#rule;
    const view = viewOf(tx, this.#owner.prefix);
    const stored = await this.#itemsOf(core, (key) => view.get(key));
    let untouched = true;
    for (const { key, was } of firsts)
      untouched &&= was === (await storedHash(core, tx, keyOfOwner(this.#owner, key)));
    const wasEmpty = firsts.every(({ was }) => was === '');
    const base = untouched ? stored : wasEmpty ? await this.#itemsOf(core, async () => undefined) : undefined;
    const lastId = [...early.keys()].at(-1);
    const pace = paceOf(core.env);
    const found: ChangedItem[] = [];
    for (const id of new Set([...(base ?? stored).keys(), ...early.keys(), ...late.keys()])) {
      await pace();
      const lost = late.get(id);
      let before = (base ?? early).get(id);
      // Items can move between the pages of a collection, so with several pages the first lost state of an entry does not show an
      // item's earlier state.
      let isKnown = base !== undefined || firsts.length === 1;
      if (this.#same(before, lost)) {
        if (base !== undefined) continue;
        const here = stored.get(id) ?? (await rule.find({ tx, view }, id));
        if (this.#same(here, lost)) continue;
        const isLast = id === lastId || firsts.length > 1 || this.#first === undefined;
        if (rule.mayBeLost?.({ id, lost, here, isLast }, this.#first?.keys ?? []) === false) continue;
        [before, isKnown] = [here, false];
      } else if (base === undefined && id === lastId && (await rule.find({ tx, view }, id)) === undefined) {
        // The first change may have added it.
        if (lost === undefined) continue;
        [before, isKnown] = [undefined, false];
      }
      const path = rule.itemPath(id, lost, before);
      const was = isKnown ? digestOf(core, rule, before) : null;
      if (path !== undefined) found.push({ id, path, was, isExact: base !== undefined });
    }
    return found;
  }

  async #itemsOf(core: Core, read: (key: string) => Promise<Bytes | undefined>): Promise<Items> {
    const pace = paceOf(core.env);
    const items = new Map<string, unknown>();
    for (const key of this.#entries.keys()) {
      for (const [id, item] of this.#rule.items(await read(key), key)) items.set(id, item);
      await pace();
    }
    return items;
  }

  #same(a: unknown, b: unknown): boolean {
    return textOf(this.#rule, a) === textOf(this.#rule, b);
  }
}

function textOf(rule: Collection, item: unknown): string {
  return item === undefined ? '' : JSON.stringify(rule.compared ? rule.compared(item) : item);
}
