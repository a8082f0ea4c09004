/**
 * The storage keys of a backend, declared once, with one row for each family of keys. Locality, key material, put-back and
 * recovery all derive from this table. A key without a row is never put back or recovered, and writing one fails the tests.
 * Put-back applies a write that a failover lost, and recovery copies from a snapshot. A rule's `restrictions` find the access
 * that a lost write took away, and `withMount` puts its entries back together with a lost mount.
 *
 * Keys are relative to the mount. The built-in backends declare whole logical keys, such as `shared/identity/entity/`.
 * `keyTableOf` in requests/system/storage-keys.ts gives the table of any mount, and `familyOf` the row of a key.
 */

import { badRequest } from '../../base/refusal.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import {
  BOOKKEEPING,
  copyRows,
  type LostRule,
  type PutBack,
  type Restrictions,
  revokesIfDeleted,
  revokesIfNew,
  unlessDeleted,
  unlessWidened,
} from './lost-writes.ts';
import {
  asInSnapshot,
  asLastReplaced,
  asLastStored,
  asLastWritten,
  ifKnown,
  type RecoverKey,
} from './recovery.ts';
import { asRecovered, endingWithDeletion, ifRestored, keepingKey, type RestoreKey } from './restore.ts';

/** The kind of data in a family of keys. The class decides its default rules for put-back and recovery. */
export type KeyClass =
  /** Data that clients store, such as a secret. It grants no access. */
  | 'data'
  /** Configuration. If it embeds a credential, it needs a `recover` rule that keeps the later credential. */
  | 'setting'
  /** Says who may do what: a role, a policy, a group. */
  | 'grant'
  /** Proves an identity, here or in another system. Replacing or deleting it revokes the former value. */
  | 'credential'
  /** Its loss cannot be repaired by writing it again, so a DR primary waits for its secondaries before it uses it. */
  | 'key-material'
  /** Records that a credential was revoked or spent. */
  | 'revocation'
  /** Derived from other entries: an index, a counter, a salt. */
  | 'index'
  /** Ends with a lease, a login or a job, and is never recovered. */
  | 'ephemeral'
  /** State of the cluster itself, such as the keyring or the mount table. Recovery neither compares nor copies it. */
  | 'cluster';

/**
 * An API path relative to the mount. After a trailing slash the name is appended, which is the rest of the key after the family's
 * prefix.
 */
type Path = string | ((name: string) => string);

/** The options of a put-back rule that is derived from the class. */
type DerivedRule = Pick<PutBack, 'withMount'> & {
  readonly path: Path;
  /** Finds the access that a lost write took away. `none` is for entries that govern no access. */
  readonly restrictions?: Restrictions | 'none';
  /** What operators call the item at that path. */
  readonly kind?: string;
  /** Why a lost write is not put back, and what the operator does instead. Empty for entries that are put back with another write. */
  readonly staysLost?: string;
};

/** Custom put-back rules. `kernel` is for built-in mounts, whose rules need the running node (put-back/rules.ts). */
type SpecialRule = { readonly putBack: readonly LostRule[] | 'kernel' };

type Material = {
  /** The API path by which operators know the key. */
  readonly keyPath: Path;
  /** Whether this entry is key material, for a family in which only some are. The mount's own storage decides. */
  readonly isKey?: (view: ReadTx, name: string) => Promise<boolean>;
  /** Endpoints whose `read` loads the key only to show its settings or its public half. They never wait for a secondary. */
  readonly describedAt?: readonly string[];
};

type Keys = {
  /** One key, or with a trailing slash all keys below it. */
  readonly keys: string;
  /** Narrows the family to the names that match. The first row that matches a key applies. */
  readonly names?: RegExp;
  /** In a shared mount, each cluster of a performance replication set has its own entries (mounts/layout.ts). */
  readonly isLocal?: true;
};

/** A row of the table, as a backend declares it. */
export type KeyRow = Keys &
  (({ readonly class: 'key-material' } & Material) | { readonly class: Exclude<KeyClass, 'key-material'> }) &
  (DerivedRule | SpecialRule) & {
    /** The recovery rule, in place of the default of the class. `omit` is for entries that are rebuilt from others. */
    readonly recover?: RecoverKey | 'omit';
    /** Some writes to it revoke or spend a credential, although its class is not `revocation`. */
    readonly revokes?: true;
    /** What a restore in place keeps of the later writes, in place of the default of the class. With `omit` they are undone. */
    readonly restore?: RestoreKey | 'omit';
    /** Its restore rule keeps keys, and so runs even if credentials are revived. It is the default of the class `key-material`. */
    readonly holdsKeys?: boolean;
    /** Each entry is somebody who can log in. After its deletion it returns only if the operator asks for that. */
    readonly isLogin?: true;
  };

/** A row with the defaults of its class filled in. */
export type KeyFamily = Keys &
  SpecialRule & {
    readonly class: KeyClass;
    readonly material: Material | undefined;
    /** The recovery rule, which writes a key into the recovered mount. Undefined if these keys are not recovered. */
    readonly recover: RecoverKey | undefined;
    /** The recovery rule needs the writes that followed the snapshot. */
    readonly needsLaterWrites: boolean;
    /** The recovery rule also needs the writes that a failover or a restore has stranded. */
    readonly revokes: boolean;
    /** The restore rule. Undefined if these keys go back with the other data. */
    readonly restore: RestoreKey | undefined;
    readonly holdsKeys: boolean;
    readonly isLogin: boolean;
  };

export type KeyTable = {
  readonly families: readonly KeyFamily[];
  /** Undefined when all keys are shared. */
  readonly localPaths: readonly string[] | undefined;
  /** The families of class `key-material`. The keys that a request reads are checked against them. */
  readonly keyMaterial: readonly KeyFamily[];
};

type Defaults = {
  /** If absent, a lost write is not put back by itself. */
  readonly putBack?: Pick<PutBack, 'kind' | 'withMount' | 'restrictions'>;
  readonly recover: RecoverKey | 'omit';
};

const DEFAULTS: Readonly<Record<KeyClass, Defaults>> = {
  data: { putBack: { kind: 'entry' }, recover: asInSnapshot },
  setting: {
    putBack: { kind: 'config', withMount: true, restrictions: unlessDeleted },
    recover: asInSnapshot,
  },
  grant: { putBack: { kind: 'role', restrictions: unlessWidened }, recover: asInSnapshot },
  credential: {
    putBack: { kind: 'credential', withMount: true, restrictions: revokesIfDeleted },
    recover: ifKnown(asLastWritten),
  },
  // Copying a lost key could overwrite one that is in use, so only a custom rule puts it back.
  'key-material': { recover: asLastReplaced },
  revocation: {
    putBack: { kind: 'revocation', withMount: true, restrictions: revokesIfNew },
    recover: asLastStored,
  },
  index: { recover: asInSnapshot },
  ephemeral: { recover: 'omit' },
  cluster: { recover: 'omit' },
};

/** Builds a backend's table from its rows, and fills in the default rules of each class. */
export function keyTable(rows: readonly KeyRow[]): KeyTable {
  const families = rows.map(withDefaults);
  const localPaths = [...new Set(families.filter(({ isLocal }) => isLocal).map(({ keys }) => keys))];
  return {
    families,
    localPaths: localPaths.length > 0 ? localPaths : undefined,
    keyMaterial: families.filter(({ material }) => material !== undefined),
  };
}

/** The row of a key; undefined for an undeclared key, and for a type of mount that this version does not know. */
export function familyOf(table: KeyTable | undefined, key: string): KeyFamily | undefined {
  return table?.families.find((family) => includes(family, key));
}

/**
 * Like `familyOf`, but throws Refusal 400 for an undeclared key, which might be a credential that was revoked since. Its name may
 * be secret, so only its folder is shown.
 */
export function familyToRecover(table: KeyTable | undefined, key: string): KeyFamily {
  const family = familyOf(table, key);
  if (family !== undefined) return family;
  const folder = key.slice(0, key.lastIndexOf('/') + 1) || key;
  throw badRequest(
    `the snapshot has a storage entry at "${folder}" that this version does not know: upgrade if a newer version wrote it, or else recover single items`,
  );
}

/** The API path of the key material at `key`; undefined for every other entry. */
export function keyMaterialPath({ keyMaterial }: KeyTable, key: string): string | undefined {
  const family = keyMaterial.find((one) => includes(one, key));
  return family?.material && pathFor(family.material.keyPath, key.slice(family.keys.length));
}

/** Whether a key that has a `keyMaterialPath` really holds key material. `view` is the storage of its mount. */
export async function isKeyInMount({ keyMaterial }: KeyTable, view: ReadTx, key: string): Promise<boolean> {
  const family = keyMaterial.find((one) => includes(one, key));
  return family?.material?.isKey?.(view, key.slice(family.keys.length)) ?? true;
}

function includes({ keys, names }: Keys, key: string): boolean {
  if (!key.startsWith(keys)) return false;
  return keys.endsWith('/') ? (names?.test(key.slice(keys.length)) ?? true) : key === keys;
}

function pathFor(path: Path, name: string): string {
  if (typeof path !== 'string') return path(name);
  return path.endsWith('/') ? path + name : path;
}

function withDefaults(row: KeyRow): KeyFamily {
  const { keys, names, isLocal, recover = DEFAULTS[row.class].recover } = row;
  return {
    keys,
    ...(names && { names }),
    ...(isLocal && { isLocal }),
    class: row.class,
    material: row.class === 'key-material' ? row : undefined,
    putBack: 'putBack' in row ? row.putBack : [derivedRule(row)],
    recover: recover === 'omit' ? undefined : recover,
    needsLaterWrites: recover !== 'omit' && recover !== asInSnapshot,
    revokes: row.revokes ?? row.class === 'revocation',
    restore: row.restore === 'omit' ? undefined : (row.restore ?? derivedRestore(row, recover)),
    holdsKeys: row.holdsKeys ?? row.class === 'key-material',
    isLogin: row.isLogin ?? false,
  };
}

/** By default a restore keeps what a recovery takes from the later writes, except for data and indexes. */
function derivedRestore(row: KeyRow, recover: RecoverKey | 'omit'): RestoreKey | undefined {
  if (recover === 'omit' || recover === asInSnapshot || ['data', 'index'].includes(row.class))
    return undefined;
  if (row.isLogin) return endingWithDeletion(recover);
  if (row.class === 'key-material') return keepingKey(recover);
  return row.class === 'revocation' ? asRecovered(recover) : ifRestored(asRecovered(recover));
}

function derivedRule(row: KeyRow & DerivedRule): LostRule {
  const defaults = DEFAULTS[row.class].putBack;
  const pathOf = (key: string) =>
    includes(row, key) ? pathFor(row.path, key.slice(row.keys.length)) : undefined;
  if (defaults === undefined || row.staysLost !== undefined)
    return { kind: row.kind ?? BOOKKEEPING, pathOf, reason: row.staysLost ?? '' };
  const { kind, withMount = false, restrictions = 'none' } = { ...defaults, ...row };
  return { kind, pathOf, plan: copyRows, withMount, ...(restrictions !== 'none' && { restrictions }) };
}
