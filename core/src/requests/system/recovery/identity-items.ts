/**
 * Recovers entities and groups from a snapshot, with their original IDs. A deletion also removed them from their groups, so they
 * rejoin the groups that the caller may recover. An alias that now belongs to another entity or group stays with it. `past` is
 * the value in the snapshot, and `here` the live value. `later` has the writes since the snapshot. A remark is a line of the
 * report: `regains` for access that works again, `kept` for something that stays as it is now.
 */

import { lastMfaSecret, wasDisabledLater } from '../../../backends/engines/identity/recovery.ts';
import { lastMembers } from '../../../backends/engines/identity/restore.ts';
import { sameJson } from '../../../base/json.ts';
import { type Pace, paceOf } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Alias } from '../../../model/identity/alias.ts';
import {
  type Entity,
  entityByAliasId,
  entityByFactors,
  entityByName,
  entityOfToken,
  getEntity,
} from '../../../model/identity/entity.ts';
import { memberFolder } from '../../../model/identity/foreign-members.ts';
import {
  directGroupIds,
  type Group,
  getGroup,
  groupByAliasId,
  groupByFactors,
  groupByName,
  groupHead,
  parentIds,
  replaceMember,
  saveGroup,
} from '../../../model/identity/group.ts';
import { sortedIds } from '../../../model/identity/id-lists.ts';
import { entityKey, groupKey } from '../../../model/identity/keys.ts';
import { refuseEarlyReturn } from '../../../model/identity/membership-cleanup.ts';
import { METHODS } from '../../../model/identity/mfa/methods.ts';
import { secretKey } from '../../../model/identity/mfa/secrets.ts';
import {
  type Recoverable,
  type RecoveryContext,
  type RecoveryPlan,
  type Remark,
  requireSameName,
} from '../../../model/logical/recovery.ts';
import { wasDeleted } from '../../../model/logical/restore.ts';
import { quoted } from '../../../model/mounts/mount-path.ts';
import { mountByAccessorInCluster } from '../../../model/mounts/table.ts';
import { inAncestors } from '../../../model/namespaces/lineage.ts';
import { jsonEntry } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { Core } from '../../kernel/core.ts';
import { isCreatedByLogin, mergeSuccessors, nameOfEntity } from '../replication/put-back/of-identity.ts';

type Lookup<T> = (tx: ReadTx, name: string, pace: Pace) => Promise<T | undefined>;
type MemberList = 'memberEntityIds' | 'memberGroupIds';

const ALIAS_IS_TAKEN = 'The alias was replaced, or belongs to somebody else now.';
const STAYS_REMOVED = 'To undo that, add -revive-credentials.';
const ALIAS_IS_DENIED = 'This token may not write the alias.';

/** Returns the recovery rules for entities and groups, by ID and by name. */
export function identityItems(core: Core): readonly Recoverable[] {
  return [
    ...byIdOrName('entity', getEntity, entityByName, planEntity),
    ...byIdOrName('group', getGroup, groupByName, (at, past, here) => planGroup(core, at, past, here)),
  ];
}

function byIdOrName<T extends Entity | Group>(
  kind: string,
  byId: Lookup<T>,
  byName: Lookup<T>,
  plan: (at: RecoveryContext, past: T, here: T | undefined) => Promise<RecoveryPlan>,
): readonly Recoverable[] {
  return [byId, byName].map((lookup) => ({
    kind,
    folder: `${kind}/${lookup === byId ? 'id' : 'name'}/`,
    needsLater: true,
    async plan(at, from, to) {
      requireSameName(from, to, 'it returns with its ID');
      const pace = paceOf(at.env);
      const past = await lookup(at.past.view, from, pace);
      if (past === undefined) return undefined;
      const [here, sameNamed] = [await byId(at.tx, past.id, pace), await byName(at.tx, past.name, pace)];
      if (sameNamed !== undefined && sameNamed.id !== past.id)
        throw badRequest(`another ${kind} has the name ${quoted(past.name)} now: rename or delete it first`);
      // The item was renamed, so a policy for its former name no longer covers it.
      if (lookup === byName && here !== undefined && sameNamed === undefined)
        throw badRequest(`it was renamed: recover identity/${kind}/id/${past.id}`);
      return plan(at, past, here);
    },
  }));
}

async function planEntity(
  at: RecoveryContext,
  past: Entity,
  here: Entity | undefined,
): Promise<RecoveryPlan> {
  const { tx, env, later } = at;
  const name = quoted(nameOfEntity(past));
  if (here === undefined && (await entityOfToken(tx, past.id)) !== undefined) {
    const reason = `${name} was merged into another entity, which has its tokens.`;
    return { here, isSame: true, apply() {}, remarks: [{ effect: 'unrecoverable', reason }] };
  }
  const remarks: Remark[] = [];
  const { aliases, successors } = await aliasesOf(at, past, here, remarks);
  const disabled = past.disabled || (here?.disabled ?? wasDisabledLater(later, past.id));
  if (disabled && !past.disabled)
    remarks.push({ effect: 'kept', reason: `${name} was disabled later, and stays so.` });
  const { policies, metadata } = past;
  const entity = { ...(here ?? past), name: past.name, policies, metadata, disabled, aliases };
  const isSame = sameJson(entity, here);
  if (!isSame) {
    const what = here
      ? 'has the policies and aliases of the snapshot again'
      : 'returns, and its unexpired tokens work again';
    const secrets =
      here || later.isKnown ? '' : ' So do the MFA secrets of the snapshot: later changes are unknown.';
    remarks.push({ effect: 'regains', reason: `${name} ${what}.${secrets}` });
  }
  const groupIds = await directGroupIds(at.past.view, past.id);
  const { join, joined } = await planRejoin(
    at,
    { id: past.id, name, isDeleted: !here },
    'memberEntityIds',
    groupIds,
    remarks,
  );
  return {
    // A login writes the metadata of its alias, which is no conflict.
    here:
      here &&
      jsonEntry({
        policies: here.policies,
        name: here.name,
        metadata: here.metadata,
        disabled: here.disabled,
        aliases: here.aliases.map(settingsOf),
      }),
    isSame,
    remarks,
    rejoinedGroups: joined,
    async apply() {
      await mergeSuccessors(
        tx,
        { lost: { ...entity, lastUpdateTime: env.clock.now() }, here, successors },
        paceOf(env),
      );
      await join();
      if (here === undefined) await storeMfaSecrets(at, past.id);
    },
  };
}

function newerAlias({ name }: Pick<Alias, 'name'>): Remark {
  return { effect: 'kept', reason: `Its newer alias ${quoted(name)} stays.` };
}

function settingsOf({ id, mountAccessor, name, customMetadata }: Alias) {
  return { id, mountAccessor, name, customMetadata };
}

/**
 * Returns the aliases that the recovered entity gets: its current ones and those in the snapshot. `successors` are the entities
 * that logins have created in place of a deleted one.
 */
async function aliasesOf(at: RecoveryContext, past: Entity, here: Entity | undefined, remarks: Remark[]) {
  const aliases = new Map(here?.aliases.map((alias) => [alias.id, alias]));
  const successors: Entity[] = [];
  const remark = ({ id }: Alias, effect: Remark['effect'], reason: string) =>
    remarks.push({ path: `entity-alias/id/${id}`, kind: 'alias', effect, reason });
  for (const alias of aliases.values())
    if (!past.aliases.some(({ id }) => id === alias.id)) remarks.push(newerAlias(alias));
  for (const alias of past.aliases) {
    const present = aliases.get(alias.id);
    if (present && sameJson(settingsOf(present), settingsOf(alias))) continue;
    const owner = await entityByFactors(at.tx, alias.mountAccessor, alias.name);
    const otherOwner = owner?.id === past.id ? undefined : owner;
    const isTaken =
      [...aliases.values()].some(
        ({ id, mountAccessor }) => id !== alias.id && mountAccessor === alias.mountAccessor,
      ) ||
      (!present && (await entityByAliasId(at.tx, alias.id)) !== undefined) ||
      (otherOwner !== undefined && !(await isSuccessor(at, otherOwner)));
    if (isTaken) remark(alias, 'kept', ALIAS_IS_TAKEN);
    else if (here && present?.name !== alias.name && !at.revives)
      remark(alias, 'kept', `The alias was removed or renamed later. ${STAYS_REMOVED}`);
    else if (await isAliasForbidden(at, 'entity-alias', alias.id, here))
      remark(alias, 'unrecoverable', ALIAS_IS_DENIED);
    else {
      aliases.set(alias.id, { ...(present ?? alias), ...settingsOf(alias) });
      if (otherOwner !== undefined) successors.push(otherOwner);
      const merged = otherOwner ? ' The entity that its logins got since is merged into this one.' : '';
      const when = (await mountByAccessorInCluster(at.tx, alias.mountAccessor))
        ? ''
        : ', once its auth method is recovered';
      remark(
        alias,
        'regains',
        `${quoted(alias.name)} logs in as ${quoted(past.name)} again${when}.${merged}`,
      );
    }
  }
  return { aliases: [...aliases.values()], successors };
}

async function isSuccessor({ past, rights }: RecoveryContext, entity: Entity): Promise<boolean> {
  const isNew = (await past.view.get(entityKey(entity.id))) === undefined;
  return isNew && isCreatedByLogin(entity) && rights.mayRecover(`entity/id/${entity.id}`);
}

/**
 * Whether the caller may not recover an alias. A deleted owner returns with its aliases unless a rule forbids that. Giving one to
 * an existing owner needs the right to write it.
 */
async function isAliasForbidden(
  { rights }: RecoveryContext,
  folder: string,
  id: string,
  owner: object | undefined,
): Promise<boolean> {
  const path = `${folder}/id/${id}`;
  if ((await rights.isForbidden(folder)) || (await rights.isForbidden(path))) return true;
  return owner !== undefined && !(await rights.mayWrite(folder)) && !(await rights.mayWrite(path));
}

/** Recovers an entity's MFA secrets. A secret that a successor has enrolled is kept. */
async function storeMfaSecrets({ tx, past, later }: RecoveryContext, entityId: string): Promise<void> {
  const folder = secretKey(entityId);
  const keys = new Set((await past.view.list(folder)).map((method) => folder + method));
  for (const home of [tx, past.view, ...(await inAncestors(tx))])
    for (const method of await home.list(METHODS)) keys.add(folder + method);
  for (const key of keys) {
    const secret = lastMfaSecret(later, key, await past.view.get(key));
    if (secret !== undefined && (await tx.get(key)) === undefined) tx.put(key, secret);
  }
}

/**
 * Returns the step that adds a deleted member to its former groups again. A member that still exists was removed on purpose, so
 * its former groups are only reported.
 */
async function planRejoin(
  at: RecoveryContext,
  { id, name, isDeleted }: { readonly id: string; readonly name: string; readonly isDeleted: boolean },
  list: MemberList,
  groupIds: readonly string[],
  remarks: Remark[],
): Promise<{ readonly join: () => Promise<void>; readonly joined: readonly string[] }> {
  const { tx, rights } = at;
  const pace = paceOf(at.env);
  const joined: string[] = [];
  const present =
    groupIds.length === 0 ? [] : await (list === 'memberGroupIds' ? parentIds : directGroupIds)(tx, id);
  for (const groupId of groupIds) {
    await pace();
    const group = await groupHead(tx, groupId);
    if (group?.type === 'external' || (group && present.includes(groupId))) continue;
    const path = `group/id/${groupId}`;
    const remark = (effect: Remark['effect'], reason: string) =>
      remarks.push({ path, kind: 'group', effect, reason });
    if (group === undefined || !isDeleted)
      remark('kept', `${name} is no longer in this group: recover the group.`);
    else if ((await rights.mayRecover(path)) || (await rights.mayRecover(`group/name/${group.name}`))) {
      // If the group is also being recovered, it adds all its entities in one write.
      if (list === 'memberGroupIds' || !at.isPlanned(path)) joined.push(groupId);
      remark('regains', `${name} is in ${quoted(group.name)} again.`);
    } else remark('unrecoverable', `${name} was in this group, which this token may not recover.`);
  }
  const join = async () => {
    for (const groupId of joined) {
      if (list === 'memberEntityIds') {
        await replaceMember(tx, groupId, { to: id }, pace);
        continue;
      }
      const group = await getGroup(tx, groupId, pace);
      if (group !== undefined) await saveGroup(tx, { ...group, [list]: [...group[list], id] }, group, pace);
    }
  };
  return { join, joined };
}

async function planGroup(
  { replication }: Core,
  at: RecoveryContext,
  past: Group,
  here: Group | undefined,
): Promise<RecoveryPlan> {
  const { tx, env } = at;
  const pace = paceOf(env);
  if (here === undefined) await refuseEarlyReturn(tx, past.id);
  const remarks: Remark[] = [];
  const name = quoted(past.name);
  const { alias: _alias, ...rest } = past;
  const alias = await groupAliasOf(at, past, here, remarks);
  const group: Group = {
    ...rest,
    ...(alias && { alias }),
    memberEntityIds: await presentMembers(at, 'entity', past, here, remarks),
    memberGroupIds: await presentMembers(at, 'group', past, here, remarks),
    ...(!at.revives &&
      past.ancestorMembers && { ancestorMembers: await ancestorMembersLeft(at, past, here) }),
    lastUpdateTime: env.clock.now(),
  };
  const isSame = here !== undefined && sameJson(await contentOf(group, pace), await contentOf(here, pace));
  const joining = past.type === 'external' ? ' Its members join it at their next login or renewal.' : '';
  if (!isSame)
    remarks.unshift({
      effect: 'regains',
      reason: `${name} grants the policies of the snapshot again.${joining}`,
    });
  const parents = await parentIds(at.past.view, past.id);
  const { join, joined } = await planRejoin(
    at,
    { id: past.id, name, isDeleted: !here },
    'memberGroupIds',
    parents,
    remarks,
  );
  // Deleted member groups rejoin this group when they are recovered, perhaps just before it. That must not count as a conflicting
  // client write.
  const returning = new Set(
    past.memberGroupIds.filter(
      (id) => !at.later.isKnown || at.later.writes.get(groupKey(id))?.some(({ value }) => !value),
    ),
  );
  const gainsMember = (list: MemberList) => {
    const present = new Set(here?.[list]);
    return group[list].some((id) => !present.has(id));
  };
  return {
    here: here && jsonEntry(await contentOf(here, pace, returning)),
    isSame,
    remarks,
    rejoinedGroups:
      gainsMember('memberEntityIds') || gainsMember('memberGroupIds') ? [past.id, ...joined] : joined,
    async apply() {
      await saveGroup(tx, group, here, pace, {
        useFeature: (feature) => replication.versionGate.use(tx, feature),
      });
      await join();
    },
  };
}

async function contentOf(
  group: Group,
  pace: Pace,
  ignored: ReadonlySet<string> = new Set(),
): Promise<unknown> {
  const groupIds = group.memberGroupIds.filter((id) => !ignored.has(id));
  const members = await sortedIds(group.memberEntityIds.concat(groupIds), pace);
  const { name, policies, metadata, alias = null, ancestorMembers = null } = group;
  return { name, policies, metadata, alias, ancestorMembers, members };
}

async function groupAliasOf(
  at: RecoveryContext,
  { id, alias }: Group,
  here: Group | undefined,
  remarks: Remark[],
): Promise<Group['alias']> {
  const shown = alias ?? here?.alias;
  if (shown === undefined || sameJson(alias, here?.alias)) return alias;
  const keep = (effect: Remark['effect'], reason: string) => {
    remarks.push({ path: `group-alias/id/${shown.id}`, kind: 'alias', effect, reason });
    return here?.alias;
  };
  if (alias === undefined) {
    remarks.push(newerAlias(shown));
    return shown;
  }
  const owners = [
    await groupByFactors(at.tx, alias.mountAccessor, alias.name),
    await groupByAliasId(at.tx, alias.id),
  ];
  if (shown.id !== (here?.alias ?? shown).id || owners.some((owner) => owner && owner.id !== id))
    return keep('kept', ALIAS_IS_TAKEN);
  if (await isAliasForbidden(at, 'group-alias', alias.id, here))
    return keep('unrecoverable', ALIAS_IS_DENIED);
  remarks.push({ effect: 'regains', reason: `Its alias is ${quoted(alias.name)} again.` });
  return alias;
}

/** Whether a member has left its groups only because it was deleted, and has been recovered since. */
function leftByDeletion(at: RecoveryContext, kind: 'entity' | 'group', id: string): boolean {
  return at.later.isKnown
    ? wasDeleted(at, (kind === 'entity' ? entityKey : groupKey)(id))
    : at.isPlanned(`${kind}/id/${id}`);
}

async function ancestorMembersLeft(at: RecoveryContext, past: Group, here: Group | undefined) {
  const last = here ? new Set(here.ancestorMembers?.map(memberFolder)) : await lastMembers(at, past.id);
  return past.ancestorMembers?.filter((member) => last.has(memberFolder(member)));
}

/**
 * Returns the group's members in the snapshot that still exist, and were not removed from it. A merged entity is replaced by the entity that it was merged
 * into.
 */
async function presentMembers(
  at: RecoveryContext,
  kind: 'entity' | 'group',
  past: Group,
  here: Group | undefined,
  remarks: Remark[],
): Promise<readonly string[]> {
  const list = kind === 'entity' ? 'memberEntityIds' : 'memberGroupIds';
  const [pace, present, ids] = [paceOf(at.env), new Set(here?.[list]), new Set<string>()];
  const last = here ? present : await lastMembers(at, past.id);
  for (const id of past[list]) {
    await pace();
    const member = await (kind === 'entity' ? entityOfToken : groupHead)(at.tx, id);
    const remark = (effect: Remark['effect'], reason: string) =>
      remarks.push({ path: `${kind}/id/${member?.id ?? id}`, kind, effect, reason });
    if (member === undefined)
      remark('kept', `This member of ${quoted(past.name)} was deleted: recover it too.`);
    else if (!at.revives && !last.has(member.id) && !last.has(id) && !leftByDeletion(at, kind, id))
      remark('kept', `It was removed from ${quoted(past.name)} later. ${STAYS_REMOVED}`);
    else {
      ids.add(member.id);
      if (present.has(member.id)) continue;
      const isShown = await at.rights.maySee(`${kind}/id/${member.id}`);
      const name = isShown ? quoted('aliases' in member ? nameOfEntity(member) : member.name) : 'It';
      remark('regains', `${name} is in ${quoted(past.name)} again.`);
    }
  }
  for (const id of present)
    if (!ids.has(id))
      remarks.push({
        path: `${kind}/id/${id}`,
        kind,
        effect: 'regains',
        reason: `It joined ${quoted(past.name)} later, and leaves it: what that group denies no longer applies.`,
      });
  return [...ids];
}
