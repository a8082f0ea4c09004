/**
 * Groups of entities and of other groups. Members have the policies of the group and of all groups that contain it (the groups
 * "above" it).
 *
 * Each membership normally has an index entry, called a row. An internal group with more members than one WAL entry can index is
 * "sharded" instead: its member IDs are spread over a fixed number of entries (member-shards.ts). The "factors" of an alias are
 * its mount accessor and its name.
 */

import type { Migrated } from '../../base/as-migrated.ts';
import { type Bytes, text, utf8 } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { dataBytes, detached, REFERENCE_BYTES, textsBytes } from '../../base/footprint.ts';
import { uuid } from '../../base/ids.ts';
import { GROUPS_OF_ENTITY_MAX, RECORD_OPS_MAX } from '../../base/limits.ts';
import { type Pace, UNPACED } from '../../base/pace.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import { derive } from '../../storage/barrier/derive.ts';
import { getFrozenJson, getJson, parseFrozen, putJson } from '../../storage/barrier/json-entry.ts';
import type { DerivedKind, ReadTx, Tx } from '../../storage/barrier/store.ts';
import { type Feature, featureKey } from '../../storage/ledger/features.ts';
import { policyNames } from '../policy/names.ts';
import { type GroupMembers, indexForeignMembers, storedAmong } from './foreign-members.ts';
import { idsWithout } from './id-lists.ts';
import {
  entityGroupKey,
  GROUP_PARENTS,
  groupAliasKey,
  groupFactorKey,
  groupKey,
  groupMemberKey,
  groupNameKey,
  groupParentKey,
} from './keys.ts';
import {
  deleteShards,
  isSharded,
  readShards,
  setInShard,
  withShardedGroups,
  writeShards,
} from './member-shards.ts';
import { hasPendingMemberships, refuseEarlyReturn, removeMemberships } from './membership-cleanup.ts';

/** The name by which an auth method knows an external group. */
export type GroupAlias = Migrated & {
  readonly id: string;
  readonly mountAccessor: string;
  readonly name: string;
  /** Set for a local mount, which may be that of another cluster. */
  readonly local?: boolean | undefined;
  /** ms since 1970. */
  readonly creationTime: number;
  readonly lastUpdateTime: number;
};

export type Group = Migrated & {
  readonly id: string;
  readonly name: string;
  /** External groups take their members from an auth method. */
  readonly type: 'internal' | 'external';
  readonly metadata: Readonly<Record<string, string>> | null;
  readonly policies: readonly string[];
  /** Only for internal groups. The members of external groups have rows of their own (the function `memberEntityIds` reads both). */
  readonly memberEntityIds: readonly string[];
  readonly memberGroupIds: readonly string[];
  /** The members from other namespaces, which the two lists leave out. */
  readonly ancestorMembers?: GroupMembers['ancestorMembers'];
  /** ms since 1970. */
  readonly creationTime: number;
  readonly lastUpdateTime: number;
  /** Number of changes, counted from 1. */
  readonly modifyIndex: number;
  /** Only external groups have one. */
  readonly alias?: GroupAlias;
};

/** A group without its member lists, which is all that a member's request needs. */
export type GroupHead = Omit<Group, 'memberEntityIds' | 'memberGroupIds'>;

/** The entry of a group whose member entities are in shards. It has no list that an older version could take for all of them. */
export type ShardedGroup = Omit<Group, 'memberEntityIds'> & { readonly shardedCount: number };

/** Options that allow `saveGroup` to move the member entities into shards, or back. */
export type Sharding = {
  readonly useFeature: (feature: Feature) => Promise<void>;
  /** The transaction has no limit on its writes. */
  readonly isUnbounded?: boolean;
};

/** The writes of a group's own entry and of its name index. */
const GROUP_WRITES = 2;
/** Writes reserved in a WAL entry for what a request writes besides the group, such as a token's use or a wrapped response. */
const OTHER_WRITES_MAX = 32;
/** Writes reserved for the move into shards: the shards, the first rows to be removed, and the other writes. */
const SHARDING_WRITES_MAX = 800;
/** Each sharded group costs every entity a read, so one that shrinks to this size gets rows again. */
const UNSHARDED_MEMBERS_MAX = 1000;

/** IDs have no brackets, and no other field with such a name holds a list. */
const MEMBER_LISTS = /,"member(?:Entity|Group)Ids":\[[^\]]*\]/g;

type GroupsOfEntity = { readonly direct: readonly GroupHead[]; readonly inherited: readonly GroupHead[] };

const HEAD: DerivedKind<GroupHead | undefined> = { name: 'group', bytesOf: dataBytes, replacesEntries: true };
const PARENTS: DerivedKind<readonly string[]> = {
  name: 'parents',
  bytesOf: textsBytes,
  replacesEntries: true,
};
/** An array that has grown has capacity for up to twice its items, and for 17 at least. */
const GROUPS_OF_ENTITY: DerivedKind<GroupsOfEntity> = {
  name: 'groups',
  bytesOf: ({ direct, inherited }) => 2 * REFERENCE_BYTES * (17 + direct.length + inherited.length),
};

/** The group `id` with all its members, or undefined. */
export async function getGroup(tx: ReadTx, id: string, pace: Pace = UNPACED): Promise<Group | undefined> {
  const stored = await getJson<Group | ShardedGroup>(tx, groupKey(id));
  return stored && 'shardedCount' in stored ? withMembers(stored, await readShards(tx, id, pace)) : stored;
}

/** Returns a sharded group as an ordinary one, with the member IDs that were read from its shards. */
export function withMembers(
  { shardedCount: _, ...rest }: ShardedGroup,
  memberEntityIds: readonly string[],
): Group {
  return { ...rest, memberEntityIds };
}

/** The group `id`, or undefined. Its member lists are not parsed. */
export function groupHead(tx: ReadTx, id: string): Promise<GroupHead | undefined> {
  return derive(tx, HEAD, id, (from) => from.parsed(groupKey(id), parseHead));
}

function parseHead(bytes: Bytes): GroupHead {
  return parseFrozen(utf8(text(bytes).replace(MEMBER_LISTS, '')));
}

/** The group called `name`, case ignored, or undefined. */
export async function groupByName(tx: ReadTx, name: string, pace?: Pace): Promise<Group | undefined> {
  const id = await getJson<string>(tx, groupNameKey(name));
  return id === undefined ? undefined : getGroup(tx, id, pace);
}

/** The group that the auth method calls `name`, case ignored, or undefined. */
export async function groupByFactors(
  tx: ReadTx,
  mountAccessor: string,
  name: string,
): Promise<Group | undefined> {
  const id = await getJson<string>(tx, groupFactorKey(mountAccessor, name));
  return id === undefined ? undefined : getGroup(tx, id);
}

/**
 * Whether every external group that `groupAliases` match on the mount has a local alias. False if one is the alias of a shared
 * mount, such as a disabled one.
 */
export async function namesLocalAliases(
  tx: ReadTx,
  {
    mountAccessor,
    groupAliases,
  }: { readonly mountAccessor: string; readonly groupAliases: readonly string[] },
): Promise<boolean> {
  for (const name of groupAliases) {
    const group = await groupByFactors(tx, mountAccessor, name);
    if (group !== undefined && !group.alias?.local) return false;
  }
  return true;
}

/** The group that has the alias `aliasId`, or undefined. */
export async function groupByAliasId(tx: ReadTx, aliasId: string): Promise<Group | undefined> {
  const id = await getJson<string>(tx, groupAliasKey(aliasId));
  return id === undefined ? undefined : getGroup(tx, id);
}

/** Ids of the entities in the group itself. */
export function memberEntityIds(tx: ReadTx, group: Group): Promise<readonly string[]> {
  return group.type === 'external'
    ? tx.list(groupMemberKey(group.id))
    : Promise.resolve(group.memberEntityIds);
}

/** A new alias, to be put into a group. */
export function newGroupAlias(env: Env, mountAccessor: string, name: string): GroupAlias {
  const now = env.clock.now();
  return { id: uuid(env.entropy), mountAccessor, name, creationTime: now, lastUpdateTime: now };
}

/** A new internal group, not stored yet. */
export function newGroup(env: Env, name = ''): Group {
  const id = uuid(env.entropy);
  const now = env.clock.now();
  return {
    id,
    name: name === '' ? `group_${id.slice(0, 8)}` : name,
    type: 'internal',
    metadata: null,
    policies: [],
    memberEntityIds: [],
    memberGroupIds: [],
    creationTime: now,
    lastUpdateTime: now,
    modifyIndex: 0,
  };
}

/**
 * Stores `group` with its memberships, moving what changed since `before` (undefined for a new one). Refusal 400 when the name or
 * the alias is taken, a member does not exist, or groups would form a cycle.
 */
export async function saveGroup(
  tx: Tx,
  group: Group,
  before: Group | undefined,
  pace: Pace = UNPACED,
  sharding?: Sharding,
  modifyIndex: number = (before?.modifyIndex ?? 0) + 1,
): Promise<void> {
  await pace();
  const policies = policyNames(group.policies);
  if (policies.includes('root')) throw badRequest('policies cannot contain root');
  if (before === undefined) await refuseEarlyReturn(tx, group.id);
  const entities = await changeOf(before?.memberEntityIds ?? [], group.memberEntityIds, pace);
  const groups = await changeOf(before?.memberGroupIds ?? [], group.memberGroupIds, pace);
  await checkMembers(tx, group.id, entities.joined, groups.joined, pace);

  const nameKey = groupNameKey(group.name);
  const owner = await getJson<string>(tx, nameKey);
  if (owner !== undefined && owner !== group.id) throw badRequest('group name is already in use');
  const isRenamed = before !== undefined && groupNameKey(before.name) !== nameKey;
  if (isRenamed) tx.delete(groupNameKey(before.name));
  if (owner === undefined) putJson(tx, nameKey, group.id);

  await moveAlias(tx, group, before);
  await moveRows(tx, pace, groups, (id) => groupParentKey(id, group.id));
  const foreignRows = indexForeignMembers(tx, group.id, before?.ancestorMembers, group.ancestorMembers);
  const saved: Group = {
    ...group,
    policies,
    memberEntityIds: entities.after,
    memberGroupIds: groups.after,
    modifyIndex,
  };
  const capacity = RECORD_OPS_MAX - GROUP_WRITES - Number(isRenamed) - rowsOf(groups) - foreignRows;
  const store = (await isSharded(tx, group.id)) ? storeSharded : storeUnsharded;
  await store(tx, saved, { entities, capacity, pace, sharding });
}

/** Removes the group from its members, from the groups it is in, and itself. */
export async function deleteGroup(tx: Tx, group: Group, pace: Pace = UNPACED): Promise<void> {
  if (await isSharded(tx, group.id)) await deleteShards(tx, group.id);
  else await removeMemberships(tx, group.id, group.memberEntityIds);
  indexForeignMembers(tx, group.id, group.ancestorMembers);
  for (const id of group.memberGroupIds) tx.delete(groupParentKey(id, group.id));
  for (const parentId of await parentIds(tx, group.id)) {
    const parent = await getGroup(tx, parentId, pace);
    if (parent === undefined) continue;
    const memberGroupIds = parent.memberGroupIds.filter((id) => id !== group.id);
    await saveGroup(tx, { ...parent, memberGroupIds }, parent, pace);
  }
  for (const key of aliasKeys(group.alias)) tx.delete(key);
  tx.delete(groupNameKey(group.name));
  tx.delete(groupKey(group.id));
}

/** Ids of the groups that have `groupId` as a member. */
export function parentIds(tx: ReadTx, groupId: string): Promise<readonly string[]> {
  return derive(tx, PARENTS, groupId, async (from) => detached(await from.list(groupParentKey(groupId))));
}

/** Ids of the groups that have the entity itself as a member. Deleted ones may be among them. */
export async function directGroupIds(tx: ReadTx, entityId: string): Promise<readonly string[]> {
  return withShardedGroups(tx, entityId, await tx.list(entityGroupKey(entityId)));
}

/** The groups an entity is in, directly and through groups in groups. */
export function groupsOfEntity(outer: ReadTx, entityId: string): Promise<GroupsOfEntity> {
  return derive(outer, GROUPS_OF_ENTITY, entityId, async (tx) => {
    const directIds = await directGroupIds(tx, entityId);
    const inheritedIds = await groupsAbove(tx, directIds);
    return {
      direct: await groupsOf(tx, directIds),
      inherited: await groupsOf(tx, without(inheritedIds, directIds)),
    };
  });
}

/** Removes a deleted entity from its groups. */
export async function leaveGroups(tx: Tx, entityId: string, pace: Pace): Promise<void> {
  for (const id of await directGroupIds(tx, entityId)) await replaceMember(tx, id, { from: entityId }, pace);
}

/** Replaces the entity `from` with `to` in every group of which `from` is a direct member. */
export async function inheritMemberships(tx: Tx, from: string, to: string, pace: Pace): Promise<void> {
  for (const id of await directGroupIds(tx, from)) await replaceMember(tx, id, { from, to }, pace);
}

/** Removes the entity `from` from a group, and adds `to`, which must exist. */
export async function replaceMember(
  tx: Tx,
  groupId: string,
  { from, to }: { readonly from?: string; readonly to?: string },
  pace: Pace,
): Promise<void> {
  await pace();
  const group = await getJson<Group | ShardedGroup>(tx, groupKey(groupId));
  if (group === undefined) return;
  const changed = { ...group, modifyIndex: group.modifyIndex + 1 };
  if (group.type === 'external') {
    if (from !== undefined) leaveExternalGroup(tx, from, groupId);
    if (to !== undefined) joinExternalGroup(tx, to, groupId);
  } else if ('shardedCount' in group) {
    let { shardedCount } = group;
    if (from !== undefined) shardedCount += await setInShard(tx, groupId, from, false);
    if (to !== undefined) shardedCount += await setInShard(tx, groupId, to, true);
    putJson(tx, groupKey(groupId), { ...changed, shardedCount });
  } else {
    const memberEntityIds = group.memberEntityIds.filter((id) => id !== from);
    if (from !== undefined) tx.delete(entityGroupKey(from, groupId));
    if (to !== undefined && !memberEntityIds.includes(to)) {
      memberEntityIds.push(to);
      putJson(tx, entityGroupKey(to, groupId), true);
    }
    putJson(tx, groupKey(groupId), { ...changed, memberEntityIds });
  }
}

/**
 * Compares the external groups that a login reports (`names`) with the groups that the entity is in (`present`). Returns the IDs
 * of the groups to join and to leave, and in `known` the names that match a group.
 */
export async function externalGroupChanges(
  tx: ReadTx,
  present: readonly string[],
  mountAccessor: string,
  names: readonly string[],
): Promise<Readonly<Record<'known' | 'joined' | 'left', readonly string[]>>> {
  const known = new Set<string>();
  const joined = new Set<string>();
  const left: string[] = [];
  for (const name of names) {
    const id = await getFrozenJson<string>(tx, groupFactorKey(mountAccessor, name));
    if (id === undefined) continue;
    known.add(name);
    joined.add(id);
  }
  for (const id of present) {
    if (joined.delete(id)) continue;
    const group = await groupHead(tx, id);
    if (group?.type !== 'external') continue;
    if (group.alias === undefined || group.alias.mountAccessor === mountAccessor) left.push(id);
  }
  return { known: [...known], joined: [...joined], left };
}

export function joinExternalGroup(tx: Tx, entityId: string, groupId: string): void {
  putJson(tx, entityGroupKey(entityId, groupId), true);
  putJson(tx, groupMemberKey(groupId, entityId), true);
}

export function leaveExternalGroup(tx: Tx, entityId: string, groupId: string): void {
  tx.delete(entityGroupKey(entityId, groupId));
  tx.delete(groupMemberKey(groupId, entityId));
}

function aliasKeys(alias: GroupAlias | undefined): readonly string[] {
  return alias === undefined
    ? []
    : [groupAliasKey(alias.id), groupFactorKey(alias.mountAccessor, alias.name)];
}

async function moveAlias(tx: Tx, group: Group, before: Group | undefined): Promise<void> {
  const keys = aliasKeys(group.alias);
  for (const key of aliasKeys(before?.alias)) if (!keys.includes(key)) tx.delete(key);
  for (const key of keys) {
    const owner = await getJson<string>(tx, key);
    if (owner === group.id) continue;
    if (owner !== undefined) throw badRequest('combination of mount and group alias name is already in use');
    putJson(tx, key, group.id);
  }
}

async function checkMembers(
  tx: ReadTx,
  groupId: string,
  newEntities: readonly string[],
  newGroups: readonly string[],
  pace: Pace,
): Promise<void> {
  const stored = await storedAmong(tx, 'entity', newEntities, pace);
  if (stored.size < newEntities.length)
    throw badRequest(`invalid entity ID "${newEntities.find((id) => !stored.has(id))}"`);
  if (newGroups.length === 0) return;
  const above = new Set([groupId, ...(await groupsAbove(tx, [groupId]))]);
  for (const id of newGroups) {
    if (id === groupId) throw badRequest(`member group ID "${id}" is same as the ID of the group`);
    if (above.has(id)) throw badRequest(`cyclic relationship detected for member group ID "${id}"`);
    if ((await tx.get(groupKey(id))) === undefined) throw badRequest(`invalid member group ID "${id}"`);
    await pace();
  }
}

/** Up to this many groups, the cached parents of each are read. The result then survives changes to the nesting of other groups. */
const PARENTS_LISTED_MAX = 64;

/** Ids of all groups above those of `ids`. */
export async function groupsAbove(tx: ReadTx, ids: readonly string[]): Promise<readonly string[]> {
  const seen = new Set<string>();
  const queue = [...ids];
  const nested =
    ids.length > PARENTS_LISTED_MAX ? await foldersAmong(tx, GROUP_PARENTS, ids.length) : undefined;
  for (let id = queue.pop(); id !== undefined; id = queue.pop()) {
    if (nested !== undefined && !nested.has(id)) continue;
    for (const parent of await parentIds(tx, id)) {
      if (seen.has(parent)) continue;
      seen.add(parent);
      if (seen.size > GROUPS_OF_ENTITY_MAX) throw badRequest('too many groups above one group');
      queue.push(parent);
    }
  }
  return [...seen];
}

/** From this many IDs on, one listing of which IDs have a folder is faster than listing the folder of each. */
const BULK_LISTING_IDS_MIN = 8;
const FOLDERS_LISTED_MAX = 256;

/** The IDs that have a folder below `prefix`; undefined when listing each of the `wanted` ones is quicker. */
export async function foldersAmong(
  tx: ReadTx,
  prefix: string,
  wanted: number,
): Promise<ReadonlySet<string> | undefined> {
  if (wanted < BULK_LISTING_IDS_MIN) return undefined;
  const names = await tx.list(prefix, { limit: FOLDERS_LISTED_MAX + 1 });
  return names.length > FOLDERS_LISTED_MAX ? undefined : new Set(names.map((name) => name.slice(0, -1)));
}

async function groupsOf(tx: ReadTx, ids: readonly string[]): Promise<readonly GroupHead[]> {
  const groups: GroupHead[] = [];
  for (const id of ids) {
    const group = await groupHead(tx, id);
    if (group !== undefined) groups.push(group);
  }
  return groups;
}

type Change = Readonly<Record<'before' | 'after' | 'joined' | 'left', readonly string[]>>;

type StoreGroupOptions = {
  readonly entities: Change;
  /** How many more rows of member entities fit in the WAL entry. */
  readonly capacity: number;
  readonly pace: Pace;
  readonly sharding: Sharding | undefined;
};

async function changeOf(before: readonly string[], wanted: readonly string[], pace: Pace): Promise<Change> {
  if (wanted === before) return { before, after: before, joined: [], left: [] };
  const after = await idsWithout(wanted, [], pace);
  const joined = await idsWithout(after, before, pace);
  return { before, after, joined, left: await idsWithout(before, after, pace) };
}

function rowsOf({ joined, left }: Change): number {
  return joined.length + left.length;
}

/**
 * Whether the group's members must move into shards. The flag `large-groups` starts with a write that cannot fit otherwise.
 * From then on, a group also moves before it reaches that limit.
 */
async function needsShards(
  tx: ReadTx,
  { entities, capacity, sharding }: StoreGroupOptions,
): Promise<boolean> {
  const spare = sharding?.isUnbounded ? Number.POSITIVE_INFINITY : Math.max(0, capacity) - rowsOf(entities);
  if (spare < 0) return true;
  const isLarge = spare < OTHER_WRITES_MAX || entities.after.length > RECORD_OPS_MAX;
  return (
    isLarge && capacity >= SHARDING_WRITES_MAX && (await tx.get(featureKey('large-groups'))) !== undefined
  );
}

async function storeUnsharded(tx: Tx, group: Group, storing: StoreGroupOptions): Promise<void> {
  const { entities, pace, sharding } = storing;
  if (sharding === undefined || group.type === 'external') putJson(tx, groupKey(group.id), group);
  else if ((await needsShards(tx, storing)) || !putIfItFits(tx, group)) {
    putWithoutEntities(tx, group);
    await sharding.useFeature('large-groups');
    await removeMemberships(tx, group.id, entities.before);
    return writeShards(tx, group.id, entities.after, pace);
  }
  await moveRows(tx, pace, entities, (id) => entityGroupKey(id, group.id));
}

async function storeSharded(
  tx: Tx,
  group: Group,
  { entities, capacity, pace, sharding }: StoreGroupOptions,
): Promise<void> {
  const isSmall = entities.after.length <= UNSHARDED_MEMBERS_MAX && capacity >= 2 * UNSHARDED_MEMBERS_MAX;
  if (sharding && isSmall && !(await hasPendingMemberships(tx, group.id)) && putIfItFits(tx, group)) {
    await deleteShards(tx, group.id);
    return moveRows(tx, pace, { joined: entities.after, left: [] }, (id) => entityGroupKey(id, group.id));
  }
  putWithoutEntities(tx, group);
  if (rowsOf(entities) > 0) await writeShards(tx, group.id, entities.after, pace);
}

/** Stores the group, and returns false if it is too large for one entry. Only the transaction knows `max_entry_size`. */
function putIfItFits(tx: Tx, group: Group): boolean {
  try {
    putJson(tx, groupKey(group.id), group);
    return true;
  } catch (failure) {
    if (failure instanceof Refusal && failure.status === 413) return false;
    throw failure;
  }
}

function putWithoutEntities(tx: Tx, { memberEntityIds, ...rest }: Group): void {
  putJson(tx, groupKey(rest.id), { ...rest, shardedCount: memberEntityIds.length } satisfies ShardedGroup);
}

async function moveRows(
  tx: Tx,
  pace: Pace,
  { joined, left }: Pick<Change, 'joined' | 'left'>,
  keyOf: (id: string) => string,
): Promise<void> {
  for (const id of left) {
    tx.delete(keyOf(id));
    await pace();
  }
  for (const id of joined) {
    putJson(tx, keyOf(id), true);
    await pace();
  }
}

function without(ids: readonly string[], others: readonly string[]): readonly string[] {
  const known = new Set(others);
  return ids.filter((id) => !known.has(id));
}
