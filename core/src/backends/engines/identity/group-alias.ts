/** identity/group-alias and identity/group-alias/id. */

import {
  identityGroupAlias,
  identityGroupAliasId,
  identityGroupAliasIds,
} from '@holdfast/api/endpoints/identity';
import { namespaceId } from '../../../base/namespace.ts';
import { badRequest } from '../../../base/refusal.ts';
import {
  type Group,
  type GroupAlias,
  getGroup,
  groupByAliasId,
  groupByFactors,
  newGroup,
  newGroupAlias,
  saveGroup,
} from '../../../model/identity/group.ts';
import { GROUP_ALIASES } from '../../../model/identity/keys.ts';
import { type Context, type Route, route, withSubject } from '../../../model/logical/context.ts';
import { nothingEndedWarning } from '../../../model/logical/ended.ts';
import { NO_CONTENT, type Response, warned } from '../../../model/logical/request.ts';
import { SHARED_SUBJECT, type Subject, unknownMount } from '../../../model/logical/subject.ts';
import { mountByAccessor } from '../../../model/mounts/table.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { subjectOfAliases } from './alias-mounts.ts';
import { pagedListHandler } from './listed.ts';
import { groupAliasInfo, mountsOf, shownGroupAlias } from './shown.ts';

type Call = Context<typeof identityGroupAlias>;

export const groupAliasRoutes: readonly Route[] = [
  withSubject(
    route(identityGroupAlias, {
      update: (call) => (call.fields.id ? changeById(call, call.fields.id) : save(call, undefined)),
    }),
    subject,
  ),
  route(identityGroupAliasIds, {
    list: pagedListHandler(GROUP_ALIASES, async (tx, id) => {
      const group = await groupByAliasId(tx, id);
      return group?.alias === undefined
        ? []
        : [{ key: id, info: groupAliasInfo(await mountsOf(tx, [group.alias]), group.alias, group.id) }];
    }),
  }),
  withSubject(
    route(identityGroupAliasId, {
      read: async ({ tx, fields }) => {
        const group = await groupByAliasId(tx, fields.id);
        if (group?.alias === undefined) return {};
        const shown = shownGroupAlias(await mountsOf(tx, [group.alias]), group.alias, group.id);
        return {
          data: {
            ...shown,
            custom_metadata: null,
            local: group.alias.local === true,
            namespace_id: namespaceId(tx.namespace),
          },
        };
      },
      update: (call) => changeById(call, call.fields.id),
      delete: async ({ tx, fields }) => {
        const group = await groupByAliasId(tx, fields.id);
        if (group === undefined) return warned([nothingEndedWarning('alias')]);
        await saveGroup(tx, withoutAlias(group), group);
        return NO_CONTENT;
      },
    }),
    subject,
  ),
];

/**
 * Classifies a request as local or shared for performance replication. An alias is part of its group, and always replicated. Only
 * a performance secondary knows its local mounts, so it checks the mount before it forwards the request.
 */
async function subject(call: Call): Promise<Subject> {
  const { tx, request, fields } = call;
  const known = fields.id ? (await groupByAliasId(tx, fields.id))?.alias : undefined;
  const given = fields.mount_accessor;
  if (request.forwarded !== undefined) {
    const accessors = [known?.mountAccessor, given];
    return subjectOfAliases(
      tx,
      accessors.map((one) => (one ? { mountAccessor: one } : undefined)),
    );
  }
  if (given && given !== known?.mountAccessor) await isLocalMount(call, given, known);
  return SHARED_SUBJECT;
}

/** Whether the accessor is a local mount's. Throws Refusal 400 if it is not an auth mount of any cluster. */
async function isLocalMount(
  { tx, request }: Call,
  accessor: string,
  known: GroupAlias | undefined,
): Promise<boolean> {
  const mount = await mountByAccessor(tx, accessor);
  if (mount?.table === 'auth') return mount.local;
  const wasChecked = accessor === known?.mountAccessor ? known.local : request.forwarded !== undefined;
  if (mount === undefined && wasChecked) return true;
  throw await unknownMount(tx, `invalid mount accessor "${accessor}"`);
}

function withoutAlias(group: Group): Group {
  const { alias: _, ...rest } = group;
  return rest;
}

async function changeById(call: Call, id: string): Promise<Response> {
  const owner = await groupByAliasId(call.tx, id);
  if (owner === undefined) throw badRequest('invalid group alias ID');
  return save(call, owner);
}

/** Creates an alias, or updates and moves that of `owner`. A group that gets another alias loses its own. */
async function save(call: Call, owner: Group | undefined): Promise<Response> {
  const { tx, env, fields } = call;
  const { name, mount_accessor: mountAccessor, canonical_id: canonicalId } = fields;
  if (!name) throw badRequest('missing alias name');
  if (!mountAccessor) throw badRequest('missing mount_accessor');
  const known = owner?.alias;
  const stays = !canonicalId || canonicalId === owner?.id;
  if (stays && known?.name === name && known.mountAccessor === mountAccessor) return NO_CONTENT;
  const requested = canonicalId ? await externalGroup(tx, canonicalId) : undefined;
  const local = (await isLocalMount(call, mountAccessor, known)) || undefined;
  await checkFactors(tx, mountAccessor, name, known);
  const now = env.clock.now();
  const alias: GroupAlias =
    known === undefined
      ? { ...newGroupAlias(env, mountAccessor, name), local }
      : { ...known, name, mountAccessor, local, lastUpdateTime: now };
  if (owner !== undefined && !stays) await saveGroup(tx, withoutAlias(owner), owner);
  const before = requested ?? owner;
  const group: Group = before ?? { ...newGroup(env), type: 'external' };
  await saveGroup(tx, { ...group, alias, lastUpdateTime: now }, before);
  const data = { canonical_id: group.id, id: alias.id };
  const replaced = group.alias;
  return replaced === undefined || replaced.id === alias.id
    ? { data }
    : { data, warnings: [replacedText(replaced)] };
}

function replacedText({ id, name, mountAccessor }: GroupAlias): string {
  return (
    `A group has one alias, so this one replaced ${JSON.stringify(name)} on ${mountAccessor} (ID ${id}). ` +
    'Current members stay until they log in at the mount of the new alias. ' +
    'To use both names, create an external group for each, and add those to an internal group.'
  );
}

async function externalGroup(tx: ReadTx, id: string): Promise<Group> {
  const group = await getGroup(tx, id);
  if (group === undefined) throw badRequest("invalid group ID given in 'canonical_id'");
  if (group.type !== 'external') throw badRequest("alias can't be set on an internal group");
  return group;
}

/** Throws Refusal 400 if another group alias has this mount and name. */
async function checkFactors(
  tx: ReadTx,
  mountAccessor: string,
  name: string,
  known: GroupAlias | undefined,
): Promise<void> {
  const existing = (await groupByFactors(tx, mountAccessor, name))?.alias;
  if (existing !== undefined && existing.id !== known?.id) {
    throw badRequest('combination of mount and group alias name is already in use');
  }
}
