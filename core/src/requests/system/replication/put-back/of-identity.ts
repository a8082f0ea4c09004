/**
 * Put-back rules for entities and groups. They keep their IDs, and pass the same checks of names, aliases and members as a
 * client's write. A user whose entity was lost gets a new one at the next login: its successor. `lost` is the stranded value, and
 * `here` this cluster's. `untouched` means
 * that this cluster has not changed the entries since the failover, and `danger` explains a conflict.
 */

import type { Bytes } from '../../../../base/bytes.ts';
import { sameJson } from '../../../../base/json.ts';
import { mapPaced, type Pace, paceOf } from '../../../../base/pace.ts';
import {
  deleteEntity,
  type Entity,
  entityByFactors,
  entityByName,
  getEntity,
  saveEntity,
  saveLocalAliases,
  sharedEntity,
} from '../../../../model/identity/entity.ts';
import { memberFolder } from '../../../../model/identity/foreign-members.ts';
import {
  deleteGroup,
  directGroupIds,
  type Group,
  getGroup,
  groupByName,
  groupsAbove,
  inheritMemberships,
  leaveExternalGroup,
  type ShardedGroup,
  saveGroup,
  withMembers,
} from '../../../../model/identity/group.ts';
import { idsWithout, sortedIds } from '../../../../model/identity/id-lists.ts';
import {
  ENTITIES,
  entityKey,
  GROUP_MEMBERS,
  GROUP_SHARDS,
  GROUPS,
  groupKey,
  groupShardKey,
  LOCAL_ENTITIES,
  mergedKey,
} from '../../../../model/identity/keys.ts';
import { type LocalRow, localRow } from '../../../../model/identity/local-aliases.ts';
import { shardOf } from '../../../../model/identity/member-shards.ts';
import { allEnforcements } from '../../../../model/identity/mfa/enforcements.ts';
import { inheritSecrets } from '../../../../model/identity/mfa/secrets.ts';
import {
  copyRows,
  type LostRows,
  type LostRule,
  lostDocument,
  NARROWS,
  nameBelow,
  namedRows,
  onlyRow,
  type PutBack,
  type PutBackContext,
  type PutBackPlan,
  RESTRICTS,
  type Restriction,
  refused,
} from '../../../../model/logical/lost-writes.ts';
import { type HeldPolicies, mayRestrict, roleOnlyNarrows } from '../../../../model/policy/widening.ts';
import type { LocatedStrandedSet } from '../../../../replication/operations/stranded-survey.ts';
import { parseJsonEntry } from '../../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../../storage/barrier/store.ts';
import type { Feature } from '../../../../storage/ledger/features.ts';
import type { Core } from '../../../kernel/core.ts';
import { type LostChange, lostChanges } from '../stranded/lost-changes.ts';
import { policiesOfGroups } from './login-policies.ts';

const MERGES = 'its user has logged in here since and got another entity: put-back merges that one into it';

const LACKS_MEMBERS =
  'this cluster has deleted the group, and the lost write lacks its member list: recover the group from a snapshot first';

const GROUP_PUT_BACK: PutBack = {
  kind: 'group',
  pathOf(key) {
    const id = groupIdOf(key);
    return id && `group/id/${id}`;
  },
  plan: copyRows,
  restrictions: groupRestrictions,
};

/**
 * The rules for entities, groups and memberships. Before a group is planned, its rule must be replaced by the result of
 * `groupPutBack`.
 */
export const MEMBER_RULES: readonly LostRule[] = [
  {
    ...namedRows('entity', ENTITIES, 'entity/id/'),
    needs: [mergedKey('')],
    plan: planEntity,
    restrictions: entityRestrictions,
  },
  GROUP_PUT_BACK,
  {
    ...namedRows('member', GROUP_MEMBERS, 'group-member/'),
    locate: async (_at, rows) => `group/id/${nameBelow(GROUP_MEMBERS, rows).split('/')[0]}`,
    plan: planExternalMember,
    otherwise:
      'The auth method decides who is in an external group: the next login or renewal joins it again.',
    restrictions: async (at, rows) => [
      (await onlyGrant(at, nameBelow(GROUP_MEMBERS, rows).split('/', 1))) ? NARROWS : RESTRICTS,
    ],
  },
  {
    kind: 'entity',
    pathOf: (key) =>
      key.startsWith(LOCAL_ENTITIES)
        ? `entity/id/${key.slice(LOCAL_ENTITIES.length)}/local-aliases`
        : undefined,
    plan: planLocalAliases,
    async restrictions(at, rows) {
      const { lost, here } = await localAliasesOf(at, rows);
      return keepsAliases(here, lost) ? [] : [RESTRICTS];
    },
  },
];

/** Returns the put-back rule for groups. It reads the stranded set again to find the lost entities that `changes` name as members. */
export async function groupPutBack(
  core: Core,
  stranded: LocatedStrandedSet,
  changes: readonly LostChange[],
): Promise<PutBack> {
  const pace = paceOf(core.env);
  const wanted = new Set<string>();
  for (const { key, value } of changes) {
    const ids = key.startsWith(GROUP_SHARDS)
      ? parsed<readonly string[]>(value)
      : parsed<Partial<Group>>(value)?.memberEntityIds;
    for (const id of ids ?? []) wanted.add(entityKey(id));
    await pace();
  }
  const entities =
    wanted.size === 0 ? [] : await lostChanges(core, stranded, { wants: ({ key }) => wanted.has(key) });
  const members = new Map([...entities].map(({ key, value }) => [key, value]));
  return { ...GROUP_PUT_BACK, plan: (at, rows) => planGroup(core, at, rows, members) };
}

/** Returns a readable name for an entity, because the name that a first login generates does not identify the user. */
export function nameOfEntity({ id, name, aliases: [alias] }: Entity): string {
  return alias !== undefined && name === `entity_${id.slice(0, 8)}` ? alias.name : name;
}

async function planEntity({ tx, env, untouched }: PutBackContext, rows: LostRows): Promise<PutBackPlan> {
  const lost = lostDocument<Entity>(rows);
  const here = await sharedEntity(tx, nameBelow(ENTITIES, rows));
  const pace = paceOf(env);
  const same = contentOf(here) === contentOf(lost);
  const state = same ? 'same' : untouched ? 'ready' : 'conflict';
  if (lost === undefined)
    return {
      action: 'delete',
      state,
      name: here && nameOfEntity(here),
      apply: () => here && deleteEntity(tx, here, pace),
    };
  const successors = await successorsOf(tx, lost);
  const plan: PutBackPlan = {
    action: 'write',
    state,
    name: nameOfEntity(lost),
    deletedAt: [`entity/name/${lost.name}`, ...lost.aliases.map(({ id }) => `entity-alias/id/${id}`)],
    replaces: successors.map(({ id }) => entityKey(id)),
    apply: () => mergeSuccessors(tx, { lost, here, successors }, pace),
  };
  if (same || (here === undefined && isCreatedByLogin(lost) && successors.length > 0))
    return { ...plan, state: 'same' };
  const replacement =
    createdSince(await entityByName(tx, lost.name), lost) ?? successors.find((one) => !isCreatedByLogin(one));
  if (replacement !== undefined) return refusedAsReplaced(plan, `the entity ${replacement.id}`);
  return successors.length === 0 ? plan : { ...plan, state: 'conflict', danger: MERGES };
}

async function planLocalAliases(at: PutBackContext, rows: LostRows): Promise<PutBackPlan> {
  const { id, lost, here } = await localAliasesOf(at, rows);
  const plan = await copyRows(at, rows);
  return {
    ...plan,
    state: sameJson(here, lost) ? 'same' : plan.state,
    name: (lost[0] ?? here[0])?.name,
    deletedAt: lost.map((alias) => `entity-alias/id/${alias.id}`),
    // The aliases take effect once their entity exists here. It may be put back after them.
    apply: () => saveLocalAliases(at.tx, { id, aliases: lost }),
  };
}

async function localAliasesOf({ tx }: PutBackContext, rows: LostRows) {
  const id = nameBelow(LOCAL_ENTITIES, rows);
  return {
    id,
    lost: lostDocument<LocalRow>(rows)?.aliases ?? [],
    here: (await localRow(tx, id))?.aliases ?? [],
  };
}

/**
 * Whether every alias keeps its name and custom metadata, which policy templates can read. Other metadata is ignored, because
 * each login rewrites it.
 */
function keepsAliases(before: Entity['aliases'], after: Entity['aliases']): boolean {
  return before.every(({ id, name, customMetadata }) =>
    after.some((one) => one.id === id && one.name === name && sameJson(one.customMetadata, customMetadata)),
  );
}

/** Deleting or disabling an entity invalidates all its tokens. A merge also deletes an entity, but its tokens stay valid. */
async function entityRestrictions(at: PutBackContext, rows: LostRows): Promise<readonly Restriction[]> {
  const { tx, untouched, related, firstVersions } = at;
  const lost = lostDocument<Entity>(rows);
  const here = await sharedEntity(tx, nameBelow(ENTITIES, rows));
  if (here === undefined || here.disabled) return [];
  if (lost === undefined) {
    if (related.get(mergedKey(here.id)) !== undefined) return [];
    // The next login creates a new entity, which escapes the deny rules and the MFA of this one.
    const isSafe =
      (await onlyGrant(at, await directGroupIds(tx, here.id), here.policies)) &&
      (await allEnforcements(tx)).length === 0;
    return [{ isCredential: true, narrow: isSafe ? 'whole' : undefined }];
  }
  if (lost.disabled) {
    const disable = () => saveEntity(tx, { ...here, disabled: true }, here);
    // If it was disabled before the failover, this cluster has enabled it since.
    const isLost = untouched || parsed<Entity>(firstVersions.get(onlyRow(rows)[0]))?.disabled === false;
    const isAll = sameJson({ ...lost, lastUpdateTime: 0 }, { ...here, disabled: true, lastUpdateTime: 0 });
    return [{ isCredential: true, narrow: !isLost ? undefined : untouched && isAll ? 'whole' : disable }];
  }
  const isAlike =
    lost.name === here.name &&
    sameJson(lost.metadata, here.metadata) &&
    keepsAliases(here.aliases, lost.aliases);
  if (!isAlike) return [RESTRICTS];
  if (!(await narrows(tx, here.policies, lost.policies))) return [];
  const isOnlyNarrower =
    lost.aliases.length === here.aliases.length &&
    (await roleOnlyNarrows(at, { policies: here.policies }, { policies: lost.policies }));
  return [isOnlyNarrower ? NARROWS : RESTRICTS];
}

async function groupRestrictions(at: PutBackContext, rows: LostRows): Promise<readonly Restriction[]> {
  const { tx, env } = at;
  const pace = paceOf(env);
  const { here, written: lost } = await groupsOfWrite(tx, rows, pace);
  const restriction = async () =>
    here !== undefined && (await onlyGrant(at, [here.id])) ? NARROWS : RESTRICTS;
  if (lost === undefined) return [await restriction()];
  const membersOf = (group?: Group) => [
    ...(group?.memberEntityIds ?? []),
    ...(group?.memberGroupIds ?? []),
    ...(group?.ancestorMembers ?? []).map(memberFolder),
  ];
  const [before, after] = [membersOf(here), membersOf(lost)];
  const factsOf = ({ name, metadata, alias }: Group) => [name, metadata, alias?.name, alias?.mountAccessor];
  const isNarrower =
    (await idsWithout(before, after, pace)).length > 0 ||
    (here !== undefined && !sameJson(factsOf(here), factsOf(lost))) ||
    (await narrows(tx, here?.policies ?? [], lost.policies)) ||
    // New members become subject to the deny rules of the group's policies.
    (after.length > before.length && (await narrows(tx, [], lost.policies))) ||
    (after.length > before.length && (await requiresMfa(tx, lost.id)));
  if (!isNarrower) return [];
  const grantsNothing =
    here !== undefined &&
    sameJson(factsOf(here), factsOf(lost)) &&
    lost.policies.every((name) => here.policies.includes(name)) &&
    (await idsWithout(after, before, pace)).length === 0;
  return [grantsNothing ? await restriction() : RESTRICTS];
}

/** Whether these groups and policies only grant, so that nobody gains by losing them. */
async function onlyGrant(
  held: HeldPolicies,
  groupIds: readonly string[],
  own: readonly string[] = [],
): Promise<boolean> {
  const { tx } = held;
  for (const id of groupIds) if (await requiresMfa(tx, id)) return false;
  const policies = [...own, ...(await policiesOfGroups(tx, groupIds))];
  return roleOnlyNarrows(held, { policies }, { policies: [] });
}

async function requiresMfa(tx: ReadTx, groupId: string): Promise<boolean> {
  const ids = [groupId, ...(await groupsAbove(tx, [groupId]))];
  return (await allEnforcements(tx)).some(({ groupIds }) => ids.some((id) => groupIds.includes(id)));
}

async function narrows(tx: ReadTx, before: readonly string[], after: readonly string[]): Promise<boolean> {
  if (before.some((name) => !after.includes(name))) return true;
  for (const name of after) if (!before.includes(name) && (await mayRestrict(tx, name))) return true;
  return false;
}

/**
 * Plans a lost removal from an external group, made when a login found that the auth method no longer lists the user in it.
 * Without it, older tokens here keep the group's policies.
 */
async function planExternalMember(
  { tx, untouched }: PutBackContext,
  rows: LostRows,
): Promise<PutBackPlan | undefined> {
  const [key, stored] = onlyRow(rows);
  if (stored !== undefined) return undefined;
  const [groupId = '', entityId = ''] = key.slice(GROUP_MEMBERS.length).split('/');
  const entity = await getEntity(tx, entityId);
  return {
    action: 'delete',
    state: (await tx.get(key)) === undefined ? 'same' : untouched ? 'ready' : 'conflict',
    name: entity ? nameOfEntity(entity) : entityId,
    apply: () => leaveExternalGroup(tx, entityId, groupId),
  };
}

/** Merges the successors into the lost entity, which gets their tokens and groups. */
export async function mergeSuccessors(
  tx: Tx,
  { lost, here, successors }: { lost: Entity; here: Entity | undefined; successors: readonly Entity[] },
  pace: Pace,
): Promise<void> {
  const ended = [lost, here, ...successors].flatMap((one) => one?.mergedEntityIds ?? []);
  const mergedEntityIds = [...new Set([...ended, ...successors.map(({ id }) => id)])];
  // First store the entity without aliases: a group accepts only members that exist, and the aliases are free only after the
  // successors are deleted.
  const interim = successors.length === 0 ? here : { ...lost, aliases: [], mergedEntityIds: [] };
  if (interim !== undefined && interim !== here) await saveEntity(tx, interim, here);
  for (const successor of successors) {
    await inheritSecrets(tx, successor.id, lost.id);
    await inheritMemberships(tx, successor.id, lost.id, pace);
    await deleteEntity(tx, successor, pace);
  }
  await saveEntity(tx, { ...lost, ...(mergedEntityIds.length > 0 && { mergedEntityIds }) }, interim);
}

async function planGroup(
  { replication }: Core,
  { tx, env, untouched }: PutBackContext,
  rows: LostRows,
  members: LostRows,
): Promise<PutBackPlan> {
  const pace = paceOf(env);
  const { here, written, lacksMembers } = await groupsOfWrite(tx, rows, pace);
  const lost = written && { ...written, memberEntityIds: await membersHere(tx, written, members, pace) };
  const isSame = (await groupContent(here, pace)) === (await groupContent(lost, pace));
  const useFeature = (feature: Feature) => replication.versionGate.use(tx, feature);
  const plan: PutBackPlan = {
    action: lost === undefined ? 'delete' : 'write',
    state: isSame ? 'same' : untouched ? 'ready' : 'conflict',
    name: (lost ?? here)?.name,
    deletedAt: [`group/name/${lost?.name}`, ...(lost?.alias ? [`group-alias/id/${lost.alias.id}`] : [])],
    async apply() {
      await (lost ? saveGroup(tx, lost, here, pace, { useFeature }) : here && deleteGroup(tx, here, pace));
    },
  };
  if (lacksMembers) return refused(plan, LACKS_MEMBERS);
  const replacement = lost && createdSince(await groupByName(tx, lost.name, pace), lost);
  return replacement === undefined ? plan : refusedAsReplaced(plan, `the group ${replacement.id}`);
}

function groupIdOf(key: string): string | undefined {
  const prefix = [GROUPS, GROUP_SHARDS].find((one) => key.startsWith(one));
  return prefix && key.slice(prefix.length).split('/')[0];
}

/**
 * A group as it is here, and as the lost writes left it. A write of the member list stores all shards, while the deletion of an
 * entity stores one. This cluster then supplies the others.
 */
async function groupsOfWrite(
  tx: ReadTx,
  rows: LostRows,
  pace: Pace,
): Promise<{
  readonly here: Group | undefined;
  readonly written: Group | undefined;
  readonly lacksMembers?: boolean;
}> {
  const id = groupIdOf(onlyRow(rows)[0]) ?? '';
  const here = await getGroup(tx, id, pace);
  // Each write stores the group's own entry, so shards without it were only repaired.
  const stored = rows.has(groupKey(id)) ? parsed<Group | ShardedGroup>(rows.get(groupKey(id))) : here;
  if (stored === undefined || !('shardedCount' in stored)) return { here, written: stored };
  const ids: string[] = [];
  for (const [key, value] of rows) {
    if (key.startsWith(GROUP_SHARDS))
      for (const member of parsed<readonly string[]>(value) ?? []) ids.push(member);
    await pace();
  }
  const isPartial = ids.length < stored.shardedCount;
  if (isPartial)
    await mapPaced(here?.memberEntityIds ?? [], pace, (member) => {
      if (!rows.has(groupShardKey(id, shardOf(member)))) ids.push(member);
    });
  return { here, written: withMembers(stored, ids), lacksMembers: isPartial && here === undefined };
}

/** Returns a group's members on this cluster. A successor replaces a member that this cluster lacks. */
async function membersHere(
  tx: ReadTx,
  group: Group,
  members: LostRows,
  pace: Pace,
): Promise<readonly string[]> {
  const ids = new Set<string>();
  for (const id of group.memberEntityIds) {
    const lost = parsed<Entity>(members.get(entityKey(id)));
    const [successor] = lost === undefined || (await getEntity(tx, id)) ? [] : await successorsOf(tx, lost);
    ids.add(successor?.id ?? id);
    await pace();
  }
  return [...ids];
}

/**
 * Returns the entities that logins have created here in place of `lost`. An older owner of an alias is not a successor: the lost
 * writes have deleted it, or merged it into `lost`.
 */
async function successorsOf(tx: ReadTx, lost: Entity): Promise<readonly Entity[]> {
  const successors = new Map<string, Entity>();
  for (const { id, mountAccessor, name, creationTime } of lost.aliases) {
    const owner = await entityByFactors(tx, mountAccessor, name);
    const alias = owner?.aliases.find((one) => one.mountAccessor === mountAccessor);
    if (owner && alias && owner.id !== lost.id && alias.id !== id && alias.creationTime >= creationTime)
      successors.set(owner.id, owner);
  }
  return [...successors.values()];
}

/** Whether an entity holds nothing but what a first login creates. */
export function isCreatedByLogin({
  aliases: [alias, second],
  policies,
  metadata,
  disabled,
}: Entity): boolean {
  return (
    alias !== undefined && !(second || policies.length > 0 || metadata || alias.customMetadata || disabled)
  );
}

function createdSince<T extends Entity | Group>(owner: T | undefined, lost: T): T | undefined {
  return owner && owner.id !== lost.id && owner.creationTime >= lost.lastUpdateTime ? owner : undefined;
}

function refusedAsReplaced(plan: PutBackPlan, replacement: string): PutBackPlan {
  const danger = `this cluster has made ${replacement} in its place: change that one by hand, or delete it first`;
  return refused(plan, danger);
}

/** Serializes an entity for comparison, without the list of entities that were merged into it. */
function contentOf(entity: Entity | undefined): string | undefined {
  return entity && JSON.stringify({ ...entity, mergedEntityIds: undefined });
}

/** Serializes a group for comparison. The modify index and the order of members are ignored, because they differ between clusters. */
async function groupContent(group: Group | undefined, pace: Pace): Promise<string | undefined> {
  if (group === undefined) return undefined;
  const { modifyIndex: _, memberEntityIds, ...rest } = group;
  return JSON.stringify([rest, await sortedIds(memberEntityIds, pace)]);
}

function parsed<T>(stored: Bytes | undefined): T | undefined {
  return stored && parseJsonEntry<T>(stored);
}
