/** Groups of entities and of other groups. Members have the policies of the group and of all groups above it. */

import type { Env } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import { GROUPS_OF_ENTITY_MAX } from '../../base/limits.ts';
import { type Pace, UNPACED } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { policyNames } from '../policy/names.ts';
import { indexForeignMembers, type Members } from './foreign-members.ts';
import { forgetMembers } from './gone-members.ts';
import {
  entityGroupKey,
  entityKey,
  GROUP_PARENTS,
  groupAliasKey,
  groupFactorKey,
  groupKey,
  groupMemberKey,
  groupNameKey,
  groupParentKey,
} from './keys.ts';

/** What an auth method calls an external group. */
export type GroupAlias = {
  readonly id: string;
  readonly mountAccessor: string;
  readonly name: string;
  /** Of a local mount, which may be that of another cluster. Storing it needs the feature `group-aliases-local`. */
  readonly local?: boolean | undefined;
  /** ms since 1970. */
  readonly creationTime: number;
  readonly lastUpdateTime: number;
};

export type Group = {
  readonly id: string;
  readonly name: string;
  /** External groups take their members from an auth method. */
  readonly type: 'internal' | 'external';
  readonly metadata: Readonly<Record<string, string>> | null;
  readonly policies: readonly string[];
  /** Of internal groups. Those of external groups have rows of their own (`memberEntityIds` reads both). */
  readonly memberEntityIds: readonly string[];
  readonly memberGroupIds: readonly string[];
  /** Those from other namespaces, which the two lists leave out. */
  readonly ancestorMembers?: Members['ancestorMembers'];
  /** ms since 1970. */
  readonly creationTime: number;
  readonly lastUpdateTime: number;
  /** Number of changes, counted from 1. */
  readonly modifyIndex: number;
  /** Only external groups have one. */
  readonly alias?: GroupAlias;
};

/** The group `id`, or undefined. */
export function getGroup(tx: ReadTx, id: string): Promise<Group | undefined> {
  return getJson<Group>(tx, groupKey(id));
}

/** The group called `name`, case ignored, or undefined. */
export async function groupByName(tx: ReadTx, name: string): Promise<Group | undefined> {
  const id = await getJson<string>(tx, groupNameKey(name));
  return id === undefined ? undefined : getGroup(tx, id);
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

/** False when one of the names is the alias of a shared mount, such as a disabled one. */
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
 * Stores `group` with its memberships, moving what changed since `before` (undefined for a new one). Refusal 400
 * when the name or the alias is taken, a member does not exist, or groups would contain each other in a circle.
 */
export async function saveGroup(
  tx: Tx,
  group: Group,
  before: Group | undefined,
  pace: Pace = UNPACED,
): Promise<void> {
  await pace();
  const policies = policyNames(group.policies);
  if (policies.includes('root')) throw badRequest('policies cannot contain root');
  const entities = [...new Set(group.memberEntityIds)];
  const groups = [...new Set(group.memberGroupIds)];
  await checkMembers(tx, group.id, entities, groups, before, pace);

  const nameKey = groupNameKey(group.name);
  const owner = await getJson<string>(tx, nameKey);
  if (owner !== undefined && owner !== group.id) throw badRequest('group name is already in use');
  if (before !== undefined && groupNameKey(before.name) !== nameKey) tx.delete(groupNameKey(before.name));
  putJson(tx, nameKey, group.id);

  await moveAlias(tx, group, before);
  await moveMembers(tx, pace, before?.memberEntityIds ?? [], entities, (id) => entityGroupKey(id, group.id));
  await moveMembers(tx, pace, before?.memberGroupIds ?? [], groups, (id) => groupParentKey(id, group.id));
  indexForeignMembers(tx, group.id, before?.ancestorMembers, group.ancestorMembers);
  putJson(tx, groupKey(group.id), {
    ...group,
    policies,
    memberEntityIds: entities,
    memberGroupIds: groups,
    modifyIndex: (before?.modifyIndex ?? 0) + 1,
  });
}

/** Removes the group from its members, from the groups it is in, and itself. */
export async function deleteGroup(tx: Tx, group: Group, pace: Pace = UNPACED): Promise<void> {
  await forgetMembers(tx, group.id, group.memberEntityIds);
  indexForeignMembers(tx, group.id, group.ancestorMembers);
  for (const id of group.memberGroupIds) tx.delete(groupParentKey(id, group.id));
  for (const parent of await groupsOf(tx, await parentIds(tx, group.id))) {
    const memberGroupIds = parent.memberGroupIds.filter((id) => id !== group.id);
    await saveGroup(tx, { ...parent, memberGroupIds }, parent, pace);
  }
  for (const key of aliasKeys(group.alias)) tx.delete(key);
  tx.delete(groupNameKey(group.name));
  tx.delete(groupKey(group.id));
}

/** Ids of the groups that have `groupId` as a member. */
export function parentIds(tx: ReadTx, groupId: string): Promise<readonly string[]> {
  return tx.list(groupParentKey(groupId));
}

/** The groups an entity is in, directly and through groups in groups. */
export async function groupsOfEntity(
  tx: ReadTx,
  entityId: string,
): Promise<{ readonly direct: readonly Group[]; readonly inherited: readonly Group[] }> {
  const directIds = await tx.list(entityGroupKey(entityId));
  const inheritedIds = await groupsAbove(tx, directIds);
  return {
    direct: await groupsOf(tx, directIds),
    inherited: await groupsOf(tx, without(inheritedIds, directIds)),
  };
}

/** Takes a deleted entity out of its groups. */
export async function leaveGroups(tx: Tx, entityId: string, pace: Pace): Promise<void> {
  for (const group of await groupsOf(tx, await tx.list(entityGroupKey(entityId)))) {
    if (group.type === 'external') {
      leaveExternalGroup(tx, entityId, group.id);
      continue;
    }
    const memberEntityIds = group.memberEntityIds.filter((id) => id !== entityId);
    await saveGroup(tx, { ...group, memberEntityIds }, group, pace);
  }
}

/** Puts the entity `to` into every group that `from` is in itself, in its place. */
export async function inheritMemberships(tx: Tx, from: string, to: string, pace: Pace): Promise<void> {
  for (const group of await groupsOf(tx, await tx.list(entityGroupKey(from)))) {
    if (group.type === 'external') {
      leaveExternalGroup(tx, from, group.id);
      joinExternalGroup(tx, to, group.id);
    } else {
      const memberEntityIds = group.memberEntityIds.map((id) => (id === from ? to : id));
      await saveGroup(tx, { ...group, memberEntityIds }, group, pace);
    }
  }
}

/** What `keepGroups` has to change, as group IDs. `known` are the names that a group has. */
export async function externalGroupChanges(
  tx: ReadTx,
  entityId: string,
  mountAccessor: string,
  names: readonly string[],
): Promise<Readonly<Record<'known' | 'joined' | 'left', readonly string[]>>> {
  const known = new Set<string>();
  const joined = new Set<string>();
  const left: string[] = [];
  for (const name of names) {
    const id = await getJson<string>(tx, groupFactorKey(mountAccessor, name));
    if (id === undefined) continue;
    known.add(name);
    joined.add(id);
  }
  for (const id of await tx.list(entityGroupKey(entityId))) {
    if (joined.delete(id)) continue;
    const group = await getGroup(tx, id);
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
  entities: readonly string[],
  groups: readonly string[],
  before: Group | undefined,
  pace: Pace,
): Promise<void> {
  for (const id of without(entities, before?.memberEntityIds)) {
    if ((await tx.get(entityKey(id))) === undefined) throw badRequest(`invalid entity ID "${id}"`);
    await pace();
  }
  const newGroups = without(groups, before?.memberGroupIds);
  if (newGroups.length === 0) return;
  const above = new Set([groupId, ...(await groupsAbove(tx, [groupId]))]);
  for (const id of newGroups) {
    if (id === groupId) throw badRequest(`member group ID "${id}" is same as the ID of the group`);
    if (above.has(id)) throw badRequest(`cyclic relationship detected for member group ID "${id}"`);
    if ((await tx.get(groupKey(id))) === undefined) throw badRequest(`invalid member group ID "${id}"`);
    await pace();
  }
}

/** Ids of all groups above those of `ids`. */
export async function groupsAbove(tx: ReadTx, ids: readonly string[]): Promise<readonly string[]> {
  const seen = new Set<string>();
  const queue = [...ids];
  const nested = await foldersAmong(tx, GROUP_PARENTS, ids.length);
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

/** From so many on it is quicker to ask once which IDs have a folder than to list the folder of each. */
const FOLDERS_WANTED_MIN = 8;
const FOLDERS_LISTED_MAX = 256;

/** The IDs that have a folder below `prefix`; undefined when listing each of the `wanted` ones is quicker. */
export async function foldersAmong(
  tx: ReadTx,
  prefix: string,
  wanted: number,
): Promise<ReadonlySet<string> | undefined> {
  if (wanted < FOLDERS_WANTED_MIN) return undefined;
  const names = await tx.list(prefix, { limit: FOLDERS_LISTED_MAX + 1 });
  return names.length > FOLDERS_LISTED_MAX ? undefined : new Set(names.map((name) => name.slice(0, -1)));
}

async function groupsOf(tx: ReadTx, ids: readonly string[]): Promise<readonly Group[]> {
  const groups: Group[] = [];
  for (const id of ids) {
    const group = await getGroup(tx, id);
    if (group !== undefined) groups.push(group);
  }
  return groups;
}

async function moveMembers(
  tx: Tx,
  pace: Pace,
  before: readonly string[],
  after: readonly string[],
  keyOf: (id: string) => string,
): Promise<void> {
  for (const id of without(before, after)) {
    tx.delete(keyOf(id));
    await pace();
  }
  for (const id of without(after, before)) {
    putJson(tx, keyOf(id), true);
    await pace();
  }
}

/** By a set, for a group may have thousands of members. */
function without(ids: readonly string[], others: readonly string[] = []): readonly string[] {
  const known = new Set(others);
  return ids.filter((id) => !known.has(id));
}
