/**
 * Groups the storage changes of a stranded set into lost writes, one for each API path that clients wrote. plan.ts compares each
 * with this cluster. A lost mount is one that was created by the lost writes. A ruling is the put-back rule and API path found
 * for a storage key. Its `way` is `rows` if whole entries are put back, and `items` if single items of a collection are, an entry
 * that holds many, such as a mount table. An owner is the mount that a key belongs to, and `origins` tracks where each mount was
 * at each time.
 */

import { builtinUuid, type Namespace } from '../../../../base/namespace.ts';
import { mapPaced, paceOf } from '../../../../base/pace.ts';
import type { Collection, PutBack } from '../../../../model/logical/lost-writes.ts';
import { RelatedRows } from '../../../../model/logical/lost-writes.ts';
import { deletionsEndedBy, removedBy } from '../../../../model/mounts/deletions.ts';
import { sameLocation } from '../../../../model/mounts/location.ts';
import { firstUuid, type MountEntry, mountRequestPath } from '../../../../model/mounts/mount.ts';
import { mountByUuid } from '../../../../model/mounts/table.ts';
import type { LocatedStrandedSet } from '../../../../replication/operations/stranded-survey.ts';
import { parseJsonEntry } from '../../../../storage/barrier/json-entry.ts';
import { withoutWrites } from '../../../../storage/barrier/store.ts';
import type { LogRecord } from '../../../../storage/ledger/ledger.ts';
import type { Core } from '../../../kernel/core.ts';
import { SYSTEM_MOUNT } from '../../../kernel/routing/system-mount.ts';
import {
  type FoldOptions,
  type KeyOwner,
  keyOfOwner,
  type LostChange,
  type LostOp,
  lostChanges,
  putBackContextOf,
  type RecoveredMount,
} from '../stranded/lost-changes.ts';
import { markKey } from '../stranded/marks.ts';
import { type ComparedItems, ItemChanges, type LostItem } from './items.ts';
import { groupPutBack } from './of-identity.ts';
import {
  asTune,
  comesWithNamespace,
  disables,
  movedTo,
  newMountOf,
  newMountPutBack,
  sameMountHere,
  tunedTo,
} from './of-mounts.ts';
import { Origins, pathAsWritten } from './origins.ts';
import { itemPutBack, type LostWrite, rowsOf } from './plan.ts';
import { PolicyHolders } from './policy-holders.ts';
import { apiPath, PutBackRules, type RuleMatch } from './rules.ts';
import { underlyingSets } from './underlying-sets.ts';

/** Selects the lost writes to return. */
export type WriteFilter = {
  readonly path?: (path: string) => boolean;
  readonly rule?: (rule: PutBack | Collection) => boolean;
  /** If false, a lost mount is returned without the storage entries that are put back with it. */
  readonly carriesRows?: boolean;
  /** Called for every operation of the set, with the path at which it was written. */
  readonly sees?: (op: LostOp, ruling: RuleMatch) => void;
  /** The result of `mountWrites`, if the request already has it. This saves a pass over the set. */
  readonly mounts?: MountWrites | undefined;
};

/**
 * The lost writes to the mount tables, the mounts that this cluster has under another UUID after a recovery, and where each mount
 * was at each time.
 */
export type MountWrites = {
  readonly drafts: readonly Draft[];
  readonly recovered: readonly RecoveredMount[];
  readonly origins: Origins;
};

/** A lost write before its times, WAL indexes and location are known. */
type Draft = Pick<LostWrite, 'id' | 'path' | 'owner' | 'how' | 'changes' | 'item'>;

/** A write with the path that its mount has on this cluster. */
type Unplaced = Omit<LostWrite, 'origins' | 'below'>;

/** Returns the selected lost writes: those to the mount tables first, then the others in WAL order. */
export async function lostWrites(
  core: Core,
  stranded: LocatedStrandedSet,
  { path: isChosen = () => true, rule: isWanted = () => true, carriesRows = true, sees, mounts }: WriteFilter,
): Promise<readonly LostWrite[]> {
  const rules = new PutBackRules(core);
  const { drafts: bare, recovered, origins } = mounts ?? (await mountWrites(core, stranded));
  // Rows are added to these, and other callers share the originals.
  const ofMounts = bare.map((draft) => ({ ...draft, changes: [...draft.changes] }));
  const lostMounts = ofMounts.filter(({ owner }) => owner.isLost);
  const lostMountWrites = new Map(
    lostMounts
      .filter(({ path, item }) => carriesRows && isChosen(path) && item && isWanted(item.rule))
      .map((write) => [write.owner.mount.uuid, write]),
  );
  const isOwnWrite = (
    ruling: RuleMatch,
    { owner, uuid }: Pick<LostOp, 'owner' | 'uuid'>,
  ): ruling is RuleMatch & { way: 'rows' } =>
    ruling.way === 'rows' &&
    isWanted(ruling.rule) &&
    (ruling.rule.locate !== undefined ||
      isChosen(ruling.path) ||
      (owner !== undefined && origins.hasMoved(owner.mount, uuid)));
  const lostMountWriteOf = ({ mount }: KeyOwner, ruling: RuleMatch) =>
    ruling.way !== 'rows' || ruling.rule.withMount ? lostMountWrites.get(mount.uuid) : undefined;
  const collectionsOf = (ruling: RuleMatch) =>
    ruling.way === 'items' && ruling.rules.some((rule) => !isOfMounts(rule) && isWanted(rule))
      ? ruling.rules
      : [];
  const rulingOf = ({ owner, key, value }: LostChange) => rules.ruling({ owner, key, value: () => value });

  const collected = new CollectionChanges();
  const disabled = new Map<string, number>();
  const lostUuids = new Set(lostMounts.map(({ owner }) => owner.mount.uuid));
  const halfRecovered = new Set<string>();
  const changes = await lostChanges(core, stranded, {
    meets: (mount) => origins.load(mount),
    wants(op) {
      const { owner, key, uuid, record } = op;
      const ruling = rules.ruling(op);
      sees?.(op, {
        ...ruling,
        path: owner
          ? pathAsWritten(ruling.path, owner.mount, origins.of(owner.mount, uuid, record?.index))
          : ruling.path,
      });
      if (owner === undefined) return false;
      if (isOwnWrite(ruling, op) || lostMountWriteOf(owner, ruling) !== undefined) return true;
      return collectionsOf(ruling).length > 0 || rules.isRelated(owner, key);
    },
    each: (change, record) => collected.add(collectionsOf(rulingOf(change)), change, record),
    sees({ ops, index }) {
      for (const uuid of removedBy(ops)) disabled.set(uuid, index);
      // A recovery schedules the deletion of its mount at its start, and cancels that at its end.
      for (const uuid of deletionsEndedBy(ops))
        if (lostUuids.has(uuid) && !disabled.delete(uuid)) halfRecovered.add(uuid);
    },
    lostMounts: lostMounts.map(({ owner }) => owner.mount),
    recovered,
  });
  for (const { here } of recovered) disabled.delete(here.uuid);

  const pace = paceOf(core.env);
  const drafts = new Map<string, Draft>();
  const related = new Map<MountEntry['uuid'], RelatedRows>();
  const relatedOf = (uuid: string) => related.getOrInsertComputed(uuid, () => new RelatedRows());
  for (const change of changes) {
    const { owner, key, value } = change;
    const ruling = rulingOf(change);
    if (rules.isRelated(owner, key)) relatedOf(owner.mount.uuid).set(key, value);
    lostMountWriteOf(owner, ruling)?.changes.push({ ...change, key: keyOfOwner(owner, key) });
    if (isOwnWrite(ruling, change)) {
      const { id, path, rule } = ruling;
      const draft = drafts.getOrInsertComputed(id, () => ({ id, path, owner, how: rule, changes: [] }));
      draft.changes.push(change);
    }
    await pace();
  }
  const groups = [...drafts.values()].filter(({ how }) => how.kind === 'group');
  const ofGroups = await groupPutBack(
    core,
    stranded,
    groups.flatMap((group) => group.changes),
  );
  const all = [
    ...ofMounts.filter(({ item }) => item && isWanted(item.rule) && !comesWithNamespace(item)),
    ...(await collected.items(core, stranded))
      .filter(({ rule }) => isWanted(rule))
      .map((item) => draftOf(core, item)),
    ...drafts.values(),
  ];
  const writes: LostWrite[] = [];
  const holders = new PolicyHolders(core);
  for (const write of await mapPaced(all, pace, (draft): Unplaced => {
    const { uuid } = draft.owner.mount;
    const walPoints = draft.item?.records ?? draft.changes;
    const time = walPoints.reduce((last, one) => Math.max(last, one.time ?? 0), 0);
    const firstIndex = (draft.item ? [draft.item] : draft.changes)
      .map((one) => one.firstIndex)
      .reduce<number>((first, index) => Math.min(first, index ?? 0), stranded.set.to);
    return {
      ...draft,
      how: isHalfRecovered(draft, halfRecovered)
        ? halfRecoveredPutBack(draft.how)
        : draft.how.kind === 'group'
          ? ofGroups
          : draft.how,
      related: relatedOf(uuid),
      holders,
      fork: forkOf(stranded),
      mark: markKey(core, stranded, draft.id),
      markInSet: markKey(core, { set: stranded.set }, draft.id),
      time: time || undefined,
      firstIndex: walPoints.length > 0 ? firstIndex : undefined,
      lastIndex: [...walPoints, ...draft.changes].reduce(
        (last, one) => Math.max(last, one.index ?? 0),
        stranded.set.from,
      ),
      isCollateral: walPoints.some(
        ({ index = 0 }) => index >= (disabled.get(uuid) ?? Number.POSITIVE_INFINITY),
      ),
    };
  })) {
    const placed = await locationOf(core, origins, write);
    if (isChosen(placed.path)) writes.push({ ...write, ...placed });
    await pace();
  }
  return writes;
}

/**
 * Returns the lost writes to the mount tables. They are read first, in a separate pass, because the new mounts own other keys of
 * the set. `known` replaces the search for the underlying sets.
 */
export async function mountWrites(
  core: Core,
  stranded: LocatedStrandedSet,
  known?: readonly LocatedStrandedSet[],
): Promise<MountWrites> {
  const rules = new PutBackRules(core);
  const tables = (owner: KeyOwner, key: string) =>
    rules
      .of(owner)
      .filter(
        (rule): rule is Collection =>
          'items' in rule && isOfMounts(rule) && rule.collectionOf(key) !== undefined,
      );
  const collected = new CollectionChanges();
  const wants: FoldOptions['wants'] = ({ owner, key }) =>
    owner?.mount === SYSTEM_MOUNT && tables(owner, key).length > 0;
  const underlying = known ?? (await underlyingSets(core, stranded.set));
  const origins = new Origins(core, stranded.set, underlying !== undefined);
  for (const other of underlying ?? [])
    await lostChanges(core, other, { wants, each: (change) => origins.seeUnderlying(change) });
  const filledAt = new Map<string, number>();
  await lostChanges(core, stranded, {
    sees({ ops, index }) {
      for (const uuid of deletionsEndedBy(ops)) filledAt.set(uuid, index);
    },
    wants,
    each(change, record) {
      collected.add(tables(change.owner, change.key), change, record);
      origins.see(change);
    },
  });
  const drafts: Draft[] = [];
  const pace = paceOf(core.env);
  const recovered: RecoveredMount[] = [];
  const items = await collected.items(core, stranded);
  for (const item of items) {
    if (await isMoveOfThisCluster(core, origins, item)) continue;
    const mount = newMountOf(item);
    const here = mount && (await core.store.read((tx) => sameMountHere(tx, mount, items)));
    if (here !== undefined) {
      recovered.push({ uuid: item.id, here, filledAt: filledAt.get(item.id) ?? 0 });
      drafts.push(draftOf(core, asTune(core, item, here)));
      continue;
    }
    const draft = draftOf(core, item);
    const owner = mount && { mount, backend: undefined, prefix: '', isLost: true };
    drafts.push(
      owner
        ? {
            ...draft,
            id: owner.mount.uuid,
            owner,
            how: newMountPutBack(core, owner.mount, item.was !== null),
          }
        : draft,
    );
    await pace();
  }
  const isUndone = ({ item }: Draft) => item && recovered.some(({ here }) => disables(item, here));
  return { drafts: drafts.filter((draft) => !isUndone(draft)), recovered, origins };
}

/**
 * Whether a difference is a move that only this cluster made. Where both clusters have changed a table, such a mount also differs
 * from the lost table.
 */
async function isMoveOfThisCluster(core: Core, origins: Origins, item: LostItem): Promise<boolean> {
  const lost = item.was === null ? movedTo(item) : undefined;
  const here = lost && (await mountHere(core, origins, lost));
  const start = here && origins.startOf(here);
  return lost !== undefined && start !== undefined && sameLocation(start, lost);
}

/**
 * Returns this cluster's entry for a mount of the stranded set, or for the mount with the UUID `id`, and loads its move history
 * into `origins`.
 */
async function mountHere(
  core: Core,
  origins: Origins,
  lost: MountEntry,
  id = lost.uuid,
): Promise<MountEntry | undefined> {
  const here = await core.store.read((tx) => mountByUuid(tx, lost, id));
  if (here !== undefined) await origins.load(here);
  return here;
}

/**
 * Whether a write belongs to a recovery that began before the set. `uuids` are the mounts of such recoveries. A namespace is
 * identified by its built-in mounts.
 */
function isHalfRecovered({ owner, how, changes }: Draft, uuids: ReadonlySet<string>): boolean {
  const entry = how.kind === 'namespace' ? changes[0]?.value : undefined;
  return uuids.has(entry ? builtinUuid('system', parseJsonEntry<Namespace>(entry).id) : owner.mount.uuid);
}

function halfRecoveredPutBack({ kind }: Draft['how']): Draft['how'] {
  return {
    kind,
    plan: async () => undefined,
    otherwise:
      'The stranded set has only the end of a recovery from a snapshot. Repeat the recovery, then put back the writes that followed it. For a namespace, export the set.',
  };
}

/**
 * Returns the point at which the set diverged from this cluster's WAL, if known. A set from performance replication has none,
 * because its indexes belong to another WAL.
 */
function forkOf({ set: { complete, cause, from, head } }: LocatedStrandedSet): LostWrite['fork'] {
  return complete && (cause === undefined || cause === 'restore')
    ? { index: from - 1, epoch: head.epoch.counter }
    : undefined;
}

function isOfMounts({ path }: Collection): boolean {
  return path === 'mounts';
}

function draftOf(core: Core, item: LostItem): Draft {
  const { owner, rule, id, path } = item;
  return {
    id: `${firstUuid(owner.mount)}/${rule.kind}:${id}:${path}`,
    path: apiPath(owner.mount, path),
    owner,
    how: itemPutBack(core, item),
    changes: [],
    item,
  };
}

/** Returns the path and the mount locations at which a write was made. A tune belongs to the mount that it changes. */
async function locationOf(
  core: Core,
  origins: Origins,
  write: Unplaced,
): Promise<Pick<LostWrite, 'path' | 'origins' | 'below'>> {
  const { owner, item, changes, lastIndex } = write;
  const tuned = tunedTo(item);
  if (item && tuned) {
    const here = await mountHere(core, origins, tuned, item.id);
    return { path: write.path, below: undefined, origins: origins.of(here ?? tuned, tuned.uuid, lastIndex) };
  }
  const moved = movedTo(item);
  const here = moved && (await mountHere(core, origins, moved));
  const start = here && origins.startOf(here);
  // This cluster has moved the mount too, so the lost move would undo an administrator's later decision.
  if (here && !(start && sameLocation(start, here)))
    return { path: write.path, below: undefined, origins: [here] };
  const path = write.how.locate === undefined ? write.path : await located(core, write);
  const base = mountRequestPath(owner.mount);
  const isInMount = path.startsWith(base) && !(item && isOfMounts(item.rule));
  const below = isInMount ? path.slice(base.length) : undefined;
  if (owner.prefix === '') return { path, below, origins: undefined };
  const last = changes.reduce((a, b) => ((b.index ?? 0) > (a?.index ?? 0) ? b : a), changes[0]);
  const written = origins.of(owner.mount, last?.uuid ?? item?.uuid ?? '', last ? last.index : lastIndex);
  return { path: pathAsWritten(path, owner.mount, written), below, origins: written };
}

function located(core: Core, write: Unplaced): Promise<string> {
  return core.store.read(async (tx) => {
    const at = await putBackContextOf(core, withoutWrites(tx), write.owner, write.changes, write);
    const below = at && (await write.how.locate?.(at, rowsOf(write)));
    return below === undefined ? write.path : apiPath(write.owner.mount, below);
  });
}

/** The changes of all collections of a set. */
class CollectionChanges {
  /** By entry, then by kind. */
  readonly #entries = new Map<string, Map<string, ItemChanges>>();

  add(rules: readonly Collection[], change: LostChange, record: LogRecord | undefined): void {
    for (const rule of rules) {
      const entry = keyOfOwner(change.owner, rule.collectionOf(change.key) ?? '');
      const kinds = this.#entries.getOrInsertComputed(entry, () => new Map());
      const changes = kinds.getOrInsertComputed(
        rule.kind,
        () => new ItemChanges(change.owner, rule, `${entry} ${rule.kind}`),
      );
      changes.add(change, record);
    }
  }

  async items(core: Core, stranded: LocatedStrandedSet): Promise<readonly LostItem[]> {
    const all: (readonly LostItem[])[] = [];
    for (const kinds of this.#entries.values()) {
      const compared: ComparedItems[] = [];
      for (const changes of kinds.values()) compared.push(await changes.items(core, stranded));
      // Putting back one kind, such as a tune, rewrites the entry that the others are compared with.
      const remember: LostItem['remember'] = async (tx) => {
        for (const kind of compared) await kind.remember(tx);
      };
      all.push(compared.flatMap(({ items }) => items.map((item) => ({ ...item, remember }))));
    }
    return all.flat().sort((a, b) => (a.records[0]?.index ?? 0) - (b.records[0]?.index ?? 0));
  }
}
