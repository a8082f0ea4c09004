/** identity/group, identity/group/id and identity/group/name. */

import {
  identityGroup,
  identityGroupId,
  identityGroupIds,
  identityGroupName,
  identityGroupNames,
} from '@holdfast/api/endpoints/identity';
import type { Env } from '../../../base/env.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import { hasIdleMembers, resolveMembers } from '../../../model/identity/foreign-members.ts';
import {
  deleteGroup,
  type Group,
  getGroup,
  groupByName,
  groupHead,
  groupsAbove,
  newGroup,
  saveGroup,
} from '../../../model/identity/group.ts';
import { GROUPS } from '../../../model/identity/keys.ts';
import { allEnforcements } from '../../../model/identity/mfa/enforcements.ts';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import { nothingEndedWarning } from '../../../model/logical/ended.ts';
import { NO_CONTENT, type Response, warned } from '../../../model/logical/request.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { pagedListHandler } from './listed.ts';
import { checkedMetadata } from './metadata.ts';
import { checkedId, checkedName } from './name.ts';
import { groupInfo, shownGroup } from './shown.ts';

type Call = Pick<Context, 'tx' | 'env' | 'caller' | 'useFeature'>;

const IDLE_MEMBERS =
  'Members from outside this namespace and its ancestors get the policies of this group only while group_policy_application_mode is "any".';

export const groupRoutes: readonly Route[] = [
  route(identityGroup, {
    update: async (call) => {
      const { tx, env, fields } = call;
      if (fields.id !== undefined && fields.id !== '') return changeById(call, fields.id, fields);
      const named = fields.name ? await groupByName(tx, fields.name, paceOf(env)) : undefined;
      return save(call, named, fields);
    },
  }),
  route(identityGroupIds, {
    list: pagedListHandler(GROUPS, async (tx, id, pace) => {
      const group = await getGroup(tx, id, pace);
      return group === undefined ? [] : [{ key: id, info: await groupInfo(tx, group, pace) }];
    }),
  }),
  route(identityGroupNames, {
    list: pagedListHandler(GROUPS, async (tx, id) => {
      const group = await groupHead(tx, id);
      return group === undefined ? [] : [{ key: group.name }];
    }),
  }),
  route(identityGroupId, {
    read: async ({ tx, env, fields }) => show(tx, env, await getGroup(tx, fields.id, paceOf(env))),
    update: (call) => changeById(call, call.fields.id, call.fields),
    delete: async ({ env, tx, fields }) => remove(env, tx, await getGroup(tx, fields.id, paceOf(env))),
  }),
  route(identityGroupName, {
    read: async ({ tx, env, fields }) => show(tx, env, await groupByName(tx, fields.name, paceOf(env))),
    update: async (call) =>
      save(
        call,
        checkedId(await groupByName(call.tx, call.fields.name, paceOf(call.env)), call.fields.id),
        call.fields,
      ),
    delete: async ({ env, tx, fields }) => remove(env, tx, await groupByName(tx, fields.name, paceOf(env))),
  }),
];

type Given = Omit<Context<typeof identityGroup>['fields'], 'id'>;

async function changeById(call: Call, id: string, given: Given): Promise<Response> {
  const before = await getGroup(call.tx, id, paceOf(call.env));
  if (before === undefined) throw badRequest('invalid group ID');
  return save(call, before, given);
}

/** Creates a group and returns it, or updates `before` and returns no data. */
async function save(
  { tx, env, caller, useFeature }: Call,
  before: Group | undefined,
  given: Given,
): Promise<Response> {
  const base = before ?? newGroup(env);
  const type = groupType(given.type, before);
  if (type === 'external') {
    if (given.member_entity_ids?.length) {
      throw badRequest("member entities can't be set manually for external groups");
    }
    if (given.member_group_ids?.length) throw badRequest("member groups can't be set for external groups");
  }
  const memberIds = { entity: given.member_entity_ids, group: given.member_group_ids };
  const group: Group = {
    ...base,
    type,
    name: checkedName(given.name, base.name),
    metadata: checkedMetadata('group', given.metadata, base.metadata),
    policies: given.policies ?? base.policies,
    ...(await resolveMembers(tx, memberIds, before, caller?.token, paceOf(env))),
    lastUpdateTime: env.clock.now(),
  };
  await saveGroup(tx, group, before, paceOf(env), { useFeature });
  const response = before === undefined ? { data: { id: group.id, name: group.name } } : NO_CONTENT;
  return (await hasIdleMembers(tx, group))
    ? { ...response, status: 200, warnings: [IDLE_MEMBERS] }
    : response;
}

function groupType(given: string | undefined, before: Group | undefined): Group['type'] {
  const type = given || (before?.type ?? 'internal');
  if (before !== undefined && type !== before.type) throw badRequest('group type cannot be changed');
  if (type !== 'internal' && type !== 'external') throw badRequest(`invalid group type "${type}"`);
  return type;
}

async function show(tx: ReadTx, env: Env, group: Group | undefined): Promise<Response> {
  return group === undefined ? {} : shownGroup(tx, group, paceOf(env));
}

async function remove(env: Env, tx: Tx, group: Group | undefined): Promise<Response> {
  if (group === undefined) return warned([nothingEndedWarning('group')]);
  const ids = new Set([group.id, ...(await groupsAbove(tx, [group.id]))]);
  const lifted = (await allEnforcements(tx)).filter(({ groupIds }) => groupIds.some((id) => ids.has(id)));
  await deleteGroup(tx, group, paceOf(env));
  return warned(
    lifted.map(({ name }) => `The login enforcement "${name}" no longer requires MFA through this group.`),
  );
}
