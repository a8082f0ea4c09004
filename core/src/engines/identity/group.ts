/** identity/group, identity/group/id and identity/group/name. */

import {
  identityGroup,
  identityGroupId,
  identityGroupIds,
  identityGroupName,
  identityGroupNames,
} from '@holdfast/api/endpoints/identity';
import type { ReadTx, Tx } from '../../barrier/store.ts';
import type { Env } from '../../base/env.ts';
import { paceOf } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import { resolveMembers } from '../../identity/ancestor-members.ts';
import { deleteGroup, type Group, getGroup, groupByName, newGroup, saveGroup } from '../../identity/group.ts';
import { GROUPS } from '../../identity/keys.ts';
import { route } from '../../logical/context.ts';
import { NO_CONTENT, type Response } from '../../logical/request.ts';
import { listed } from './listed.ts';
import { checkedMetadata } from './metadata.ts';
import { checkedId, checkedName } from './name.ts';
import { groupInfo, shownGroup } from './shown.ts';

export const groupRoute = route(identityGroup, {
  update: async ({ tx, env, fields }) => {
    if (fields.id !== undefined && fields.id !== '') return changeById(tx, env, fields.id, fields);
    const named = fields.name ? await groupByName(tx, fields.name) : undefined;
    return save(tx, env, named, fields);
  },
});

export const groupIdsRoute = route(identityGroupIds, {
  list: listed(GROUPS, async (tx, id) => {
    const group = await getGroup(tx, id);
    return group === undefined ? [] : [{ key: id, info: await groupInfo(tx, group) }];
  }),
});

export const groupNamesRoute = route(identityGroupNames, {
  list: listed(GROUPS, async (tx, id) => {
    const group = await getGroup(tx, id);
    return group === undefined ? [] : [{ key: group.name }];
  }),
});

export const groupIdRoute = route(identityGroupId, {
  read: async ({ tx, fields }) => show(tx, await getGroup(tx, fields.id)),
  update: ({ tx, env, fields }) => changeById(tx, env, fields.id, fields),
  delete: async ({ env, tx, fields }) => remove(env, tx, await getGroup(tx, fields.id)),
});

export const groupNameRoute = route(identityGroupName, {
  read: async ({ tx, fields }) => show(tx, await groupByName(tx, fields.name)),
  update: async ({ tx, env, fields }) =>
    save(tx, env, checkedId(await groupByName(tx, fields.name), fields.id), fields),
  delete: async ({ env, tx, fields }) => remove(env, tx, await groupByName(tx, fields.name)),
});

type Given = {
  readonly name: string | undefined;
  readonly type: string | undefined;
  readonly metadata: Readonly<Record<string, string>> | undefined;
  readonly policies: readonly string[] | undefined;
  readonly member_entity_ids: readonly string[] | undefined;
  readonly member_group_ids: readonly string[] | undefined;
};

async function changeById(tx: Tx, env: Env, id: string, given: Given): Promise<Response> {
  const before = await getGroup(tx, id);
  if (before === undefined) throw badRequest('invalid group ID');
  return save(tx, env, before, given);
}

/** Makes a group, which is told, or changes the one given, which is not. */
async function save(tx: Tx, env: Env, before: Group | undefined, given: Given): Promise<Response> {
  const base = before ?? newGroup(env);
  const type = groupType(given.type, before);
  if (type === 'external') {
    if (given.member_entity_ids?.length) {
      throw badRequest("member entities can't be set manually for external groups");
    }
    if (given.member_group_ids?.length) throw badRequest("member groups can't be set for external groups");
  }
  const members = { entity: given.member_entity_ids, group: given.member_group_ids };
  const group: Group = {
    ...base,
    type,
    name: checkedName(given.name, base.name),
    metadata: checkedMetadata('group', given.metadata, base.metadata),
    policies: given.policies ?? base.policies,
    ...(await resolveMembers(tx, members, before, paceOf(env))),
    lastUpdateTime: env.clock.now(),
  };
  await saveGroup(tx, group, before, paceOf(env));
  return before === undefined ? { data: { id: group.id, name: group.name } } : NO_CONTENT;
}

function groupType(given: string | undefined, before: Group | undefined): Group['type'] {
  const type = given || (before?.type ?? 'internal');
  if (before !== undefined && type !== before.type) throw badRequest('group type cannot be changed');
  if (type !== 'internal' && type !== 'external') throw badRequest(`invalid group type "${type}"`);
  return type;
}

async function show(tx: ReadTx, group: Group | undefined): Promise<Response> {
  return group === undefined ? {} : { data: await shownGroup(tx, group) };
}

async function remove(env: Env, tx: Tx, group: Group | undefined): Promise<Response> {
  if (group !== undefined) await deleteGroup(tx, group, paceOf(env));
  return NO_CONTENT;
}
