/**
 * Maps each storage change in one of this cluster's stranded sets to an API path and a kind, for listings. The name comes from
 * the key's put-back rule (its ruling). A bookkeeping entry, such as an index, gets the path of the main change in its WAL entry.
 */

import type { Slot } from '../../../../base/memory.ts';
import { Refusal } from '../../../../base/refusal.ts';
import { BOOKKEEPING } from '../../../../model/logical/lost-writes.ts';
import { ownStrandedRows } from '../../../../replication/skeleton/stranded/rows.ts';
import type { Core } from '../../../kernel/core.ts';
import { lostWrites } from '../put-back/lost-writes.ts';
import { keyOfOwner } from './lost-changes.ts';

export type Name = { readonly path: string; readonly kind: string };

/** `index` is undefined for an entry that a repair replaced. */
type Change = { readonly index: number | undefined; readonly key: string };
type NameOf = (change: Change) => Name;

/** The names found by one read of the stranded set `id`. `covers` says whether it reached a change. */
type NameScan = {
  readonly id: string;
  readonly nameOf: NameOf;
  readonly covers: (change: Change) => boolean;
};

/** Maximum number of changes that one pass names: ten of the largest pages. */
const NAMED_MAX = 100_000;

/** A name may depend on any WAL entry of the set, so the pages of one reader share a pass over it. */
const LAST_PASS: Slot<{ pass: NameScan | undefined }> = { create: () => ({ pass: undefined }) };

/** Returns the API paths for one page of changes. The first page reads the set again, and the last one frees the names. */
export async function namesOf(
  core: Core,
  id: string,
  page: { readonly changes: readonly Change[]; readonly isFirst: boolean; readonly isLast: boolean },
): Promise<NameOf> {
  const last = core.memory.of(LAST_PASS);
  const known = last.pass;
  const fits = known?.id === id && !page.isFirst && page.changes.every(known.covers);
  const pass = fits ? known : await readNames(core, id, page.changes[0]);
  last.pass = page.isLast ? undefined : pass;
  return pass.nameOf;
}

async function readNames(core: Core, id: string, first: Change | undefined): Promise<NameScan> {
  let named = 0;
  const records = new Map<number | undefined, Map<string, Name>>();
  /**
   * Names that cannot be derived from the key and the value alone. Keyed by storage key, or for an entry that holds many items,
   * by that collection and the WAL index.
   */
  const located = new Map<string, Name>();
  const collectionAt = (uuid: string, path: string, index: number | undefined) => `${uuid} ${path} ${index}`;
  const collections = new Map<string, readonly [uuid: string, path: string]>();
  const set = (await core.replication.strandedSets()).find((one) => one.id === id);
  try {
    const writes =
      set &&
      (await lostWrites(
        core,
        { set, keeper: '', rows: ownStrandedRows(core.store) },
        {
          rule: (rule) => 'items' in rule || rule.locate !== undefined,
          carriesRows: false,
          sees({ owner, key, record }, ruling) {
            const whole = keyOfOwner(owner, key);
            const hasBegun = named > 0 || (record?.index === first?.index && whole === first?.key);
            if (!hasBegun || named === NAMED_MAX) return;
            named += 1;
            const rule = ruling.way === 'items' ? ruling.rules[0] : ruling.rule;
            const names = records.getOrInsertComputed(record?.index, () => new Map());
            names.set(whole, { path: ruling.path, kind: rule?.kind ?? '' });
            if (rule && 'items' in rule) collections.set(whole, [owner?.mount.uuid ?? '', rule.path]);
          },
        },
      ));
    for (const { path, how, owner, changes, item } of writes ?? []) {
      const keys = item
        ? item.records.map(({ index }) => collectionAt(item.owner.mount.uuid, item.rule.path, index))
        : changes.map(({ key }) => keyOfOwner(owner, key));
      for (const key of keys) if (!located.has(key)) located.set(key, { path, kind: how.kind });
    }
  } catch (error) {
    // A set that cannot be decrypted still shows its keys.
    if (!(error instanceof Refusal)) throw error;
  }
  const own = ({ index, key }: Change): Name => {
    const collection = collections.get(key);
    const name =
      located.get(collection ? collectionAt(...collection, index) : key) ?? records.get(index)?.get(key);
    return name ?? { path: `sys/raw/${key}`, kind: 'entry' };
  };
  const mains = new Map<number, string | undefined>();
  const nameOf: NameOf = (change) => {
    const { index } = change;
    const name = own(change);
    if (name.kind !== BOOKKEEPING || index === undefined) return name;
    if (!mains.has(index)) {
      const main = [...(records.get(index) ?? [])].find(([, { kind }]) => kind !== BOOKKEEPING);
      mains.set(index, main && own({ index, key: main[0] }).path);
    }
    return { ...name, path: mains.get(index) ?? name.path };
  };
  return { id, nameOf, covers: ({ index, key }) => records.get(index)?.has(key) === true };
}
