/**
 * Folds a stranded set into one change for each key: its state before the lost writes, and after them. A set holds WAL entries,
 * and may also hold single entries that a Merkle sync or a repair replaced. A purge is the background deletion of a disabled
 * mount's data.
 */

import { isSecretIdExpiredAt } from '../../../../backends/auth/approle/secret-id.ts';
import { ROLES as TOKEN_ROLES } from '../../../../backends/auth/token/role.ts';
import { type Bytes, toHex } from '../../../../base/bytes.ts';
import { parseBuiltinUuid } from '../../../../base/namespace.ts';
import { paceOf } from '../../../../base/pace.ts';
import { Fault, Refusal } from '../../../../base/refusal.ts';
import { ROOT as IDENTITY, LOCAL_ROOT as LOCAL_IDENTITY } from '../../../../model/identity/keys.ts';
import type { Backend } from '../../../../model/logical/backend.ts';
import type { PutBackContext } from '../../../../model/logical/lost-writes.ts';
import { RelatedRows } from '../../../../model/logical/lost-writes.ts';
import { isPurgeStep, removedBy } from '../../../../model/mounts/deletions.ts';
import { MIGRATION_KEY } from '../../../../model/mounts/layout.ts';
import type { MountEntry } from '../../../../model/mounts/mount.ts';
import { mountView } from '../../../../model/mounts/split-view.ts';
import { mountAt, mountByUuid } from '../../../../model/mounts/table.ts';
import { TOKEN_PREFIX } from '../../../../model/tokens/keys.ts';
import type { LocatedStrandedSet } from '../../../../replication/operations/stranded-survey.ts';
import { keyringIn, replacedIn, walEntriesIn } from '../../../../replication/skeleton/stranded/rows.ts';
import { inNamespace, logicalKey, storedKey } from '../../../../storage/barrier/namespace-view.ts';
import { isSetKey } from '../../../../storage/barrier/set-keys.ts';
import type { ReadTx, Tx } from '../../../../storage/barrier/store.ts';
import { viewOf } from '../../../../storage/barrier/view.ts';
import type { LogRecord, Op } from '../../../../storage/ledger/ledger.ts';
import type { Core } from '../../../kernel/core.ts';
import { SYSTEM_MOUNT } from '../../../kernel/routing/system-mount.ts';
import { successorOf } from '../../../kernel/snapshots/counterparts.ts';

/**
 * The mount on this cluster that owns a storage key, and the prefix of its storage. Tokens, leases and policies belong to `sys/`.
 * They have an empty prefix, as identity data and token roles do, and their keys are relative to their namespace.
 */
export type KeyOwner = {
  readonly mount: MountEntry;
  readonly backend: Backend | undefined;
  readonly prefix: string;
  /** The mount was created by the lost writes, so this cluster may lack it. */
  readonly isLost?: boolean;
};

export type LostChange = {
  readonly owner: KeyOwner;
  /** Below the owner's prefix. */
  readonly key: string;
  /** Hash of the stored value before the first lost write; '' when there was none, undefined when the WAL no longer had it. */
  readonly was: string | undefined;
  /** Plaintext; undefined when it was deleted. */
  readonly value: Bytes | undefined;
  /** What the first lost write left, when that is small. */
  readonly first: Bytes | undefined;
  /** A lost write has deleted it, even if a later one wrote it again. */
  readonly wasDeleted: boolean;
  readonly time: number | undefined;
  /** As in `PutBackContext`. */
  readonly since: number | undefined;
  readonly isUsedUp: boolean;
  /** The WAL entries of its first and its last change; undefined when the set has none. */
  readonly firstIndex: number | undefined;
  readonly index: number | undefined;
  /** The UUID that its mount had then, or ''. */
  readonly uuid: string;
};

/** One operation of the set. `record` is undefined for an entry that a repair replaced. */
export type LostOp = {
  /** Undefined for a key of a mount that this cluster lacks. */
  readonly owner: KeyOwner | undefined;
  readonly key: string;
  /** As in `LostChange`. */
  readonly uuid: string;
  readonly value: () => Bytes | undefined;
  readonly record: LogRecord | undefined;
};

/**
 * A mount of the set that this cluster has as `here`, under another UUID. Up to the WAL entry `filledAt` a recovery was filling
 * it.
 */
export type RecoveredMount = { readonly uuid: string; readonly here: MountEntry; readonly filledAt: number };

/** Callbacks for one pass over a stranded set. */
export type FoldOptions = {
  /** Selects the operations to fold. */
  readonly wants: (op: LostOp, stored: Pick<Op, 'key' | 'value'>) => boolean;
  /** Called for each WAL entry of the set. */
  readonly sees?: (record: LogRecord) => void;
  /** Called for each change of a key that `wants` accepts. */
  readonly each?: (change: LostChange, record: LogRecord | undefined) => void;
  /** Called for each mount that is not built in, before its first operation. */
  readonly meets?: (mount: MountEntry) => Promise<void>;
  /** Mounts that own their keys, whether this cluster has them or not. */
  readonly lostMounts?: readonly MountEntry[];
  readonly recovered?: readonly RecoveredMount[];
};

/** Memory limit of one request, and the overhead that is counted for each change. */
const FOLDED_BYTES_MAX = 256 * 1024 * 1024;
const CHANGE_BYTES = 512;
const FIRST_BYTES_MAX = 16 * 1024;

const SYSTEM: KeyOwner = { mount: SYSTEM_MOUNT, backend: undefined, prefix: '' };

/** Returns the storage key for `key` of `owner`. */
export function keyOfOwner(owner: KeyOwner | undefined, key: string): string {
  return storedKey(owner?.mount.namespace, (owner?.prefix ?? '') + key);
}

/** Returns the part of a set that was written before its cluster became a copy. */
export function beforeCopy(stranded: LocatedStrandedSet): LocatedStrandedSet {
  const { copy } = stranded.set;
  return copy === undefined ? stranded : { ...stranded, upTo: copy.index };
}

/**
 * Returns the folded changes. Throws Refusal 503 if the cluster that holds the set fails meanwhile, or 413 if they do not fit in
 * memory.
 */
export async function lostChanges(
  core: Core,
  stranded: LocatedStrandedSet,
  fold: FoldOptions,
): Promise<Iterable<LostChange>> {
  try {
    return await folded(core, stranded, fold);
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    throw new Refusal(503, `the stranded set ${stranded.set.id} could not be read: ${error.message}`);
  }
}

/**
 * Returns the hash of the ciphertext at `key`, or '' if there is none. The key is also read in `tx`, so the transaction is
 * retried if it changes before the commit.
 */
export async function storedHash({ barrier, env }: Core, tx: ReadTx, key: string): Promise<string> {
  if ((await tx.get(key)) === undefined) return '';
  const stored = await barrier.ledger.begin().get(key);
  return stored === undefined ? '' : toHex(env.crypto.sha256(stored));
}

/** Builds the context in which `changes` of one owner are put back in `tx`. Undefined if the mount has been deleted meanwhile. */
export async function putBackContextOf(
  core: Core,
  whole: Tx,
  owner: KeyOwner,
  changes: readonly LostChange[],
  {
    wasPutBack = false,
    related = new RelatedRows(),
    fork,
  }: Partial<Pick<PutBackContext, 'wasPutBack' | 'related' | 'fork'>> = {},
): Promise<PutBackContext | undefined> {
  const here = owner === SYSTEM ? SYSTEM_MOUNT : await mountByUuid(whole, owner.mount, owner.mount.uuid);
  const mount = here ?? (owner.isLost ? owner.mount : undefined);
  if (mount === undefined) return undefined;
  const tx = inNamespace(whole, mount.namespace);
  const touched = new Set<string>();
  for (const { key, was } of changes)
    if (was !== (await storedHash(core, tx, keyOfOwner(owner, key)))) touched.add(key);
  const firstVersions = new Map(changes.map(({ key, first }) => [key, first]));
  const view = await viewOfOwner(tx, owner);
  return {
    env: core.env,
    tx,
    view,
    mount,
    untouched: touched.size === 0,
    touched,
    isNew: changes.every(({ was }) => was === ''),
    wasPutBack,
    firstVersions,
    related,
    fork,
    since: changes[0]?.since,
    wasDeleted: changes.some(({ wasDeleted }) => wasDeleted),
    isUsedUp: changes.some(({ isUsedUp }) => isUsedUp),
  };
}

/**
 * Returns the storage view that an owner's rules use. A backend with local paths has one view, whichever prefix the lost write
 * had.
 */
export async function viewOfOwner(tx: Tx, { mount, backend, prefix }: KeyOwner): Promise<Tx> {
  return backend?.keys.localPaths === undefined
    ? viewOf(tx, prefix)
    : mountView(tx, mount, backend.keys.localPaths);
}

/**
 * Returns the lost writes of a WAL entry. The migration that moves a mount's local data to its own storage prefix changes no
 * data, so its WAL entries hold none. During it, a client's write deletes an entry at its old key and stores it at the new one,
 * which counts as one change.
 */
function writesIn({ ops }: LogRecord): LogRecord['ops'] {
  if (ops.some(({ key, was }) => key === MIGRATION_KEY && was !== undefined)) return [];
  const inMount = (key: string) => /^\w+\/(logical\/.+)$/s.exec(key)?.[1];
  const deleted = new Map(ops.filter(({ value }) => value === undefined).map((op) => [inMount(op.key), op]));
  deleted.delete(undefined);
  const replaced = new Set<Op>();
  const writes = ops.map((op) => {
    const old = op.value && deleted.get(inMount(op.key));
    if (old === undefined) return op;
    replaced.add(old);
    return { ...op, was: op.was ?? old.was };
  });
  return writes.filter((op) => !replaced.has(op));
}

async function folded(
  core: Core,
  { set, rows, upTo }: LocatedStrandedSet,
  { wants, sees, each, meets, lostMounts = [], recovered = [] }: FoldOptions,
): Promise<Iterable<LostChange>> {
  const keyring = await keyringIn(rows, set);
  const open = keyring && core.barrier.openerOf(keyring);
  const ownerOf = await keyOwnerResolver(core, lostMounts, recovered);
  const pace = paceOf(core.env);
  const changes = new Map<string, LostChange>();
  let bytes = 0;
  let isPurge = false;
  const disabled = new Set<string>();
  let isUsedUp = false;
  // The former primary may have made a write after the promotion, and its clock may be ahead.
  const promotion =
    set.cause === undefined
      ? core.barrier.ledger.epochs().find(({ counter }) => counter > set.head.epoch.counter)
      : undefined;
  const foldOperation = async (
    op: Pick<Op, 'key' | 'value'>,
    replaced: string | undefined,
    record?: LogRecord,
  ) => {
    await pace();
    const owner = await ownerOf(op.key);
    const uuid = owner?.prefix ? (op.key.split('/')[2] ?? '') : '';
    if (owner?.prefix) await meets?.(owner.mount);
    const key = (owner?.prefix === '' && logicalKey(op.key)?.key) || op.key.slice(owner?.prefix.length);
    const keyHere = owner?.prefix ? owner.prefix + key : op.key;
    const relatives = recovered.filter(({ here }) => here.uuid === owner?.mount.uuid);
    // The purge before a recovery, and its copies, are not writes of clients. A copy would bring back what was revoked here.
    if (record && isPurge && (keyHere !== op.key || relatives.length > 0)) return;
    if (record && relatives.some((one) => record.index <= one.filledAt && one.uuid === uuid)) return;
    const opened = () => op.value && open?.(op.key, op.value);
    if (!wants({ owner, key, uuid, value: opened, record }, op) || owner === undefined) return;
    const value = opened();
    if (op.value !== undefined && value === undefined)
      throw new Fault('the keys of this cluster do not open it');
    const before = changes.get(keyHere);
    if (before !== undefined && record === undefined) return;
    // The disable of an auth method waits for an operator, so its purge must not hide an earlier revocation.
    if (disabled.has(uuid) && before?.was && owner.mount.table === 'auth' && value === undefined) return;
    const was = before?.was ?? replaced;
    const small = (value?.length ?? 0) <= FIRST_BYTES_MAX ? value : undefined;
    const { first, firstIndex } = before ?? { first: small, firstIndex: record?.index };
    const change = {
      owner,
      key,
      uuid,
      was,
      value,
      first,
      firstIndex,
      wasDeleted: value === undefined || before?.wasDeleted === true,
      index: record?.index,
      time: record?.time,
      since: before?.since ?? (record && Math.min(record.time, promotion?.time ?? record.time)),
      isUsedUp: record !== undefined && isUsedUp,
    };
    each?.(change, record);
    if (was === '' && value === undefined) changes.delete(keyHere);
    else changes.set(keyHere, change);
    bytes += sizeOf(changes.get(keyHere)) - sizeOf(before);
    if (bytes > FOLDED_BYTES_MAX)
      throw new Refusal(
        413,
        `the stranded set ${set.id} is too large to compare at once: narrow it with "prefix"`,
      );
  };
  for await (const record of walEntriesIn(rows, set)) {
    if (record.index > (upTo ?? Infinity)) break;
    sees?.(record);
    isPurge = isPurgeStep(record.ops);
    for (const uuid of removedBy(record.ops)) disabled.add(uuid);
    isUsedUp = record.ops.some(({ key, value, was }) =>
      value ? key.startsWith(TOKEN_PREFIX) && !was : isSecretIdExpiredAt(key, record.time),
    );
    for (const op of writesIn(record))
      await foldOperation(op, op.was === undefined ? '' : toHex(op.was), record);
  }
  // A replaced entry has no index, and may be of any time.
  if (upTo !== undefined) return changes.values();
  const followsSet = core.replication.performance.mode() === 'secondary';
  for await (const entry of replacedIn(rows, set)) {
    // Shared entries on a performance secondary came from its primary, so they are not lost writes of this cluster.
    if (followsSet && isSetKey(entry.key)) continue;
    // A repair also replaces entries that are damaged, or encrypted with keys of another history. They cannot be decrypted, and
    // are skipped.
    if (set.cause === 'damage' && open !== undefined && open(entry.key, entry.value) === undefined) continue;
    if (!changes.has(entry.key)) await foldOperation(entry, undefined);
  }
  return changes.values();
}

function sizeOf(change: LostChange | undefined): number {
  if (change === undefined) return 0;
  const { key, value, first } = change;
  return CHANGE_BYTES + key.length + (value?.length ?? 0) + (first === value ? 0 : (first?.length ?? 0));
}

async function keyOwnerResolver(
  { store, backends }: Core,
  lostMounts: readonly MountEntry[],
  recovered: readonly RecoveredMount[],
): Promise<(key: string) => Promise<KeyOwner | undefined>> {
  const builtin = async (table: MountEntry['table'], name: string) => {
    const mount = await store.read((tx) => mountAt(tx, table, `${name}/`));
    return mount && { mount, backend: backends.find((one) => one.name === name), prefix: '' };
  };
  const identity = await builtin('mounts', 'identity');
  const token = await builtin('auth', 'token');
  const known = new Map<string, KeyOwner | undefined>();
  return async (key) => {
    const [prefix, area, uuid = ''] = /^\w+\/(logical|auth)\/([^/]+)\//.exec(key) ?? [];
    if (prefix === undefined) {
      if (key.startsWith(IDENTITY) || key.startsWith(LOCAL_IDENTITY)) return identity;
      return key.startsWith(TOKEN_ROLES.from) || key.startsWith(TOKEN_ROLES.to) ? token : SYSTEM;
    }
    if (known.has(prefix)) return known.get(prefix);
    const [table, kind] = area === 'auth' ? (['auth', 'auth'] as const) : (['mounts', 'secret'] as const);
    // A shared mount may keep rows below `local/` too.
    const here = await store.read(
      async (tx) =>
        (await mountByUuid(tx, { table, local: false }, uuid)) ??
        mountByUuid(tx, { table, local: true }, uuid),
    );
    const lost = lostMounts.find((one) => one.uuid === uuid);
    const isBuiltin = parseBuiltinUuid(uuid) !== undefined;
    const mount =
      here ??
      lost ??
      recovered.find((one) => one.uuid === uuid)?.here ??
      (isBuiltin ? undefined : await store.read((tx) => successorOf(tx, table, uuid)));
    const backend = backends.find((one) => one.kind === kind && one.name === mount?.type);
    const below = isBuiltin ? '' : prefix.replace(uuid, mount?.uuid ?? uuid);
    known.set(prefix, mount && { mount, backend, prefix: below, isLost: lost !== undefined });
    return known.get(prefix);
  };
}
