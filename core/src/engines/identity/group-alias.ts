/** identity/group-alias and identity/group-alias/id. */

import {
  identityGroupAlias,
  identityGroupAliasId,
  identityGroupAliasIds,
} from '@holdfast/api/endpoints/identity';
import type { ReadTx, Tx } from '../../barrier/store.ts';
import type { Env } from '../../base/env.ts';
import { namespaceId } from '../../base/namespace.ts';
import { badRequest } from '../../base/refusal.ts';
import {
  type Group,
  type GroupAlias,
  getGroup,
  groupByAliasId,
  groupByFactors,
  newGroup,
  newGroupAlias,
  saveGroup,
} from '../../identity/group.ts';
import { GROUP_ALIASES } from '../../identity/keys.ts';
import { type Context, route, withSubject } from '../../logical/context.ts';
import { NO_CONTENT, type Response } from '../../logical/request.ts';
import type { Subject } from '../../logical/subject.ts';
import { mountByAccessor } from '../../mounts/table.ts';
import { subjectOfAliases } from './alias-mounts.ts';
import { listed } from './listed.ts';
import { groupAliasInfo, mountsOf, shownGroupAlias } from './shown.ts';

type Given = {
  readonly name: string | undefined;
  readonly mount_accessor: string | undefined;
  readonly canonical_id: string | undefined;
};

export const groupAliasRoute = withSubject(
  route(identityGroupAlias, {
    update: ({ tx, env, fields }) =>
      fields.id ? changeById(tx, env, fields.id, fields) : save(tx, env, undefined, fields),
  }),
  subject,
);

export const groupAliasIdsRoute = route(identityGroupAliasIds, {
  list: listed(GROUP_ALIASES, async (tx, id) => {
    const group = await groupByAliasId(tx, id);
    return group?.alias === undefined
      ? []
      : [{ key: id, info: groupAliasInfo(await mountsOf(tx, [group.alias]), group.alias, group.id) }];
  }),
});

export const groupAliasIdRoute = withSubject(
  route(identityGroupAliasId, {
    read: async ({ tx, fields }) => {
      const group = await groupByAliasId(tx, fields.id);
      if (group?.alias === undefined) return {};
      const shown = shownGroupAlias(await mountsOf(tx, [group.alias]), group.alias, group.id);
      return {
        data: { ...shown, custom_metadata: null, local: false, namespace_id: namespaceId(tx.namespace) },
      };
    },
    update: ({ tx, env, fields }) => changeById(tx, env, fields.id, fields),
    delete: async ({ tx, fields }) => {
      const group = await groupByAliasId(tx, fields.id);
      if (group !== undefined) await saveGroup(tx, withoutAlias(group), group);
      return NO_CONTENT;
    },
  }),
  subject,
);

async function subject({ tx, fields }: Context<typeof identityGroupAlias>): Promise<Subject> {
  const { id, mount_accessor: mountAccessor } = fields;
  const group = id ? await groupByAliasId(tx, id) : undefined;
  return subjectOfAliases(tx, [group?.alias, mountAccessor ? { mountAccessor } : undefined]);
}

function withoutAlias(group: Group): Group {
  const { alias: _, ...rest } = group;
  return rest;
}

async function changeById(tx: Tx, env: Env, id: string, given: Given): Promise<Response> {
  const owner = await groupByAliasId(tx, id);
  if (owner === undefined) throw badRequest('invalid group alias ID');
  return save(tx, env, owner, given);
}

/** Makes an alias, or changes and moves the one of `owner`. A group that gets another alias loses its own. */
async function save(tx: Tx, env: Env, owner: Group | undefined, given: Given): Promise<Response> {
  const { name, mount_accessor: mountAccessor, canonical_id: canonicalId } = given;
  if (!name) throw badRequest('missing alias name');
  if (!mountAccessor) throw badRequest('missing mount_accessor');
  const known = owner?.alias;
  const stays = !canonicalId || canonicalId === owner?.id;
  if (stays && known?.name === name && known.mountAccessor === mountAccessor) return NO_CONTENT;
  const asked = canonicalId ? await externalGroup(tx, canonicalId) : undefined;
  await checkFactors(tx, mountAccessor, name, known);
  const now = env.clock.now();
  const alias: GroupAlias =
    known === undefined
      ? newGroupAlias(env, mountAccessor, name)
      : { ...known, name, mountAccessor, lastUpdateTime: now };
  if (owner !== undefined && !stays) await saveGroup(tx, withoutAlias(owner), owner);
  const before = asked ?? owner;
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

async function checkFactors(
  tx: ReadTx,
  mountAccessor: string,
  name: string,
  known: GroupAlias | undefined,
): Promise<void> {
  const mount = await mountByAccessor(tx, mountAccessor);
  if (mount?.table !== 'auth') throw badRequest(`invalid mount accessor "${mountAccessor}"`);
  if (mount.local) throw badRequest(`mount accessor "${mountAccessor}" is a local mount`);
  const taken = (await groupByFactors(tx, mountAccessor, name))?.alias;
  if (taken !== undefined && taken.id !== known?.id) {
    throw badRequest('combination of mount and group alias name is already in use');
  }
}
