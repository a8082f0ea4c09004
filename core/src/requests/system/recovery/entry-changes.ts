/**
 * Compares two values of a storage entry, and names the changes by API path. It uses the put-back rules of the backend's key
 * table, which declares the backend's storage keys in groups called families.
 */

import type { RecoveryChange } from '@holdfast/api/recovery';
import { type Bytes, sameValue } from '../../../base/bytes.ts';
import { sameJson } from '../../../base/json.ts';
import { familyOf, type KeyClass, type KeyFamily } from '../../../model/logical/key-table.ts';
import type { Collection, PutBack } from '../../../model/logical/lost-writes.ts';
import { RelatedRows } from '../../../model/logical/lost-writes.ts';
import { putBackContextFor } from '../../../model/logical/recovery.ts';
import { type MountEntry, mountRequestPath } from '../../../model/mounts/mount.ts';
import { isSamePolicy, POLICY_PREFIX } from '../../../model/policy/policies.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { inNamespace, storedKey } from '../../../storage/barrier/namespace-view.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import type { Core } from '../../kernel/core.ts';
import { digestOf } from '../replication/put-back/items.ts';
import { apiPath, PutBackRules } from '../replication/put-back/rules.ts';
import { keyTableOf } from '../storage-keys.ts';
import { ownerFor } from './comparison.ts';

/** A change to a storage entry, or to one item in it. `path` is relative to the root namespace. */
export type EntryChange = Omit<RecoveryChange, 'recoverable'> & {
  readonly key: string;
  /** Undefined for an undeclared key. */
  readonly family: KeyFamily | undefined;
  /**
   * The put-back rule that would write the entry, or the collection that holds the item. Absent if no rule writes the entry by
   * itself.
   */
  readonly writer?: { readonly rule: PutBack } | { readonly collection: Collection; readonly id: string };
};

/** Returns the changes between two values of the entry at `key`. */
export type EntryChanges = (
  key: string,
  before: Bytes | undefined,
  after: Bytes | undefined,
) => Promise<readonly EntryChange[]>;

/** The key classes that are compared. Entries of the other classes are derived from these, or are not data of a mount. */
export const COMPARED: readonly KeyClass[] = [
  'data',
  'setting',
  'grant',
  'credential',
  'key-material',
  'revocation',
];

/**
 * Returns the mount's key families that have one of `classes`. In a child namespace, families that exist only once per cluster
 * are left out.
 */
export function familiesOf(
  { backends }: Core,
  mount: MountEntry,
  classes: readonly KeyClass[],
): readonly KeyFamily[] {
  const isClusterWide = ({ keys }: KeyFamily) =>
    mount.namespace && /^(?:shared|local)\//.test(keys) && storedKey(mount.namespace, keys) === keys;
  const families = keyTableOf(backends, mount)?.families ?? [];
  return families.filter((family) => classes.includes(family.class) && !isClusterWide(family));
}

/** Returns the comparison function for a mount. Rules that find a name in another entry read it in `view`. */
export function entryChanges(core: Core, tx: Tx, view: Tx, mount: MountEntry): EntryChanges {
  const [rules, related, owner] = [new PutBackRules(core), new RelatedRows(), ownerFor(core, mount)];
  const table = keyTableOf(core.backends, mount);
  const mountContext = { env: core.env, tx: inNamespace(tx, mount.namespace), view, mount };
  return async (key, before, after) => {
    if (sameValue(before, after)) return [];
    const family = familyOf(table, key);
    if (
      family?.keys === POLICY_PREFIX &&
      before &&
      after &&
      isSamePolicy(parseJsonEntry(before), parseJsonEntry(after))
    )
      return [];
    const entry = { key, family, change: changeOf(before, after) };
    if (family === undefined) return [{ ...entry, path: mountRequestPath(mount) + key, kind: 'entry' }];
    if (!COMPARED.includes(family.class)) return [];
    const ruling = rules.ruling({ owner, key, value: () => after ?? before });
    if (ruling.way === 'none')
      return ruling.rule.reason === '' ? [] : [{ ...entry, path: ruling.path, kind: ruling.rule.kind }];
    if (ruling.way === 'rows') {
      const { rule } = ruling;
      const rows = new Map([[key, after ?? before]]);
      const located = await rule.locate?.(putBackContextFor(mountContext, rows, related), rows);
      // Put-back treats the local aliases of an entity as a separate write. Here they count as part of the entity.
      const path = rule.kind === 'entity' ? ruling.path.replace(/\/local-aliases$/, '') : ruling.path;
      return [
        { ...entry, path: located ? apiPath(mount, located) : path, kind: rule.kind, writer: { rule } },
      ];
    }
    return ruling.rules.flatMap((collection) => {
      const [past, now] = [collection.items(before, key), collection.items(after, key)];
      return [...new Set([...past.keys(), ...now.keys()])].flatMap((id) => {
        const [then, here] = [past.get(id), now.get(id)];
        const isSame = digestOf(core, collection, then) === digestOf(core, collection, here);
        const path = isSame ? undefined : collection.itemPath(id, here, then);
        if (path === undefined) return [];
        const named = { path: apiPath(mount, path), kind: collection.kind, change: changeOf(then, here) };
        return { ...entry, ...named, writer: { collection, id } };
      });
    });
  };
}

/** Whether two stored values are equal, ignoring the order of JSON fields. */
export function sameEntry(a: Bytes | undefined, b: Bytes | undefined): boolean {
  if (sameValue(a, b)) return true;
  try {
    return a !== undefined && b !== undefined && sameJson(parseJsonEntry(a), parseJsonEntry(b));
  } catch {
    // Key material need not be JSON.
    return false;
  }
}

function changeOf(before: unknown, after: unknown): EntryChange['change'] {
  return before === undefined ? 'created' : after === undefined ? 'deleted' : 'changed';
}
