/** identity/entity/merge. */

import { identityEntityMerge } from '@holdfast/api/endpoints/identity';
import type { Env } from '../../../base/env.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest, errorList, Refusal } from '../../../base/refusal.ts';
import type { Alias } from '../../../model/identity/alias.ts';
import { deleteEntity, type Entity, getEntity, saveEntity } from '../../../model/identity/entity.ts';
import { inheritMemberships } from '../../../model/identity/group.ts';
import { inheritSecrets } from '../../../model/identity/mfa/secrets.ts';
import { type Context, route, withSubject } from '../../../model/logical/context.ts';
import { warned } from '../../../model/logical/request.ts';
import { SHARED_SUBJECT, type Subject } from '../../../model/logical/subject.ts';
import { isInSet } from '../../../storage/barrier/set-keys.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { type Mounts, mountOf, mountsOf } from './shown.ts';

const mergeRoute = route(identityEntityMerge, {
  update: async ({ tx, env, fields }) => {
    const { to_entity_id: toId, from_entity_ids: fromIds = [], conflicting_alias_ids_to_keep: kept } = fields;
    if (!toId) throw badRequest('missing entity id to merge to');
    if (fromIds.length === 0) throw badRequest('missing entity ids to merge from');
    const to = await getEntity(tx, toId);
    if (to === undefined) throw badRequest('entity id to merge to is invalid');
    const warnings = await merge(tx, env, to, [...new Set(fromIds)], kept ?? [], fields.force === true);
    return warned(warnings);
  },
});

export const entityMergeRoute = withSubject(mergeRoute, checkLocalAliases);

/**
 * Checks a merge for conflicts between local aliases. Only a performance secondary knows its local aliases, so it checks them
 * before it forwards the merge to the primary.
 */
async function checkLocalAliases({
  tx,
  request,
  fields,
}: Context<typeof identityEntityMerge>): Promise<Subject> {
  const { to_entity_id: toId, from_entity_ids: fromIds, conflicting_alias_ids_to_keep: kept = [] } = fields;
  const to = toId && request.forwarded === undefined ? await getEntity(tx, toId) : undefined;
  if (to === undefined) return SHARED_SUBJECT;
  const others: Entity[] = [];
  for (const id of new Set(fromIds)) {
    const from = id === to.id ? undefined : await getEntity(tx, id);
    if (from === undefined) return SHARED_SUBJECT;
    if (from.aliases.some(({ local }) => local)) others.push(from);
  }
  await aliasesAfter(tx, to, others, kept);
  return SHARED_SUBJECT;
}

/**
 * Merges the entities `fromIds` into `to`, and returns any warnings. `kept` are the IDs of the aliases that win a conflict. Those
 * that are not on this cluster are stored as `keptAliasIds`, for the performance secondary that has them as local aliases.
 */
async function merge(
  tx: Tx,
  env: Env,
  to: Entity,
  fromIds: readonly string[],
  kept: readonly string[],
  force: boolean,
): Promise<readonly string[]> {
  if (fromIds.length > 1 && kept.length > 1) {
    throw badRequest(
      'aliases conflicts cannot be resolved with multiple from entity ids - merge one entity at a time',
    );
  }
  const others: Entity[] = [];
  for (const id of fromIds) {
    if (id === to.id) throw badRequest('to_entity_id should not be present in from_entity_ids');
    const from = await getEntity(tx, id);
    if (from === undefined) throw badRequest('entity id to merge from is invalid');
    others.push(from);
  }
  const aliases = await aliasesAfter(tx, to, others, kept);
  const mergedIds = others.flatMap((from) => [...(from.mergedEntityIds ?? []), from.id]);
  const pace = paceOf(env);
  for (const from of others) {
    const [clash] = await inheritSecrets(tx, from.id, to.id);
    if (clash !== undefined && !force)
      throw badRequest(
        `conflicting MFA config ID "${clash}" in entity ID "${from.id}"; force=true keeps the secret of to_entity_id`,
      );
    await inheritMemberships(tx, from.id, to.id, pace);
    await deleteEntity(tx, from);
  }
  const mergedEntityIds = [...(to.mergedEntityIds ?? []), ...mergedIds];
  const here = new Set(aliases.map(({ id }) => id));
  const elsewhere = (await isInSet(tx)) ? kept.filter((id) => !here.has(id)) : [];
  const keptAliasIds = [...[...others, to].flatMap((one) => one.keptAliasIds ?? []), ...elsewhere];
  const merged = { aliases, mergedEntityIds, ...(keptAliasIds.length > 0 && { keptAliasIds }) };
  await saveEntity(tx, { ...to, ...merged, lastUpdateTime: env.clock.now() }, to);
  const policies = new Set(to.policies);
  return others.flatMap((from) => changedAccess(from, to, policies));
}

/** Warns about changed access: the users of `from` get the policies and the state of `to`, as in Vault. */
function changedAccess(from: Entity, to: Entity, policies: ReadonlySet<string>): readonly string[] {
  const named = `The entity ${JSON.stringify(from.name)}`;
  const lost = from.policies.filter((name) => !policies.has(name));
  const state = to.disabled
    ? `${named} was merged into a disabled entity, so its logins and tokens no longer work.`
    : `${named} was disabled. Its logins and tokens now work again.`;
  return [
    ...(lost.length > 0
      ? [`${named} had policies that a merge does not carry over: ${lost.join(', ')}.`]
      : []),
    ...(from.disabled === to.disabled ? [] : [state]),
  ];
}

async function aliasesAfter(
  tx: Tx,
  to: Entity,
  others: readonly Entity[],
  kept: readonly string[],
): Promise<readonly Alias[]> {
  if (kept.length === 0) refuseClashes(to, others, await mountsOf(tx, to.aliases));
  return others.reduce((aliases, from) => mergedAliases(aliases, from, kept), to.aliases);
}

/** Merges aliases, keeping one per auth method: of two, the one that the request names. Throws Refusal 400 if it names neither. */
function mergedAliases(aliases: readonly Alias[], from: Entity, kept: readonly string[]): readonly Alias[] {
  let merged = aliases;
  for (const alias of from.aliases) {
    const conflicting = merged.find((candidate) => candidate.mountAccessor === alias.mountAccessor);
    if (conflicting !== undefined && kept.includes(conflicting.id)) continue;
    if (conflicting !== undefined && !kept.includes(alias.id)) {
      throw badRequest(
        'conflicting mount accessors in following alias IDs and neither were present in ' +
          `conflicting_alias_ids_to_keep: ${alias.id}, ${conflicting.id}`,
      );
    }
    const mergedFromCanonicalIds = [...(alias.mergedFromCanonicalIds ?? []), from.id];
    merged = [
      ...merged.filter((candidate) => candidate !== conflicting),
      { ...alias, mergedFromCanonicalIds },
    ];
  }
  return merged;
}

/**
 * Throws Refusal 400 with every pair of aliases on the same auth method, also in `data`, from which Vault's web UI builds its
 * prompt.
 */
function refuseClashes(to: Entity, others: readonly Entity[], mounts: Mounts): void {
  const owners = new Map<string, string>();
  const clashes: string[] = [];
  const involved: object[] = [];
  const row = (entity: Entity, alias: Alias) => {
    const { mount_type: mount = '', mount_path: path = '' } = mountOf(mounts, alias.mountAccessor);
    return { alias: alias.name, entity: entity.name, entity_id: entity.id, mount, mount_path: path };
  };
  for (const from of others) {
    for (const alias of from.aliases) {
      const { mountAccessor } = alias;
      const owner = owners.get(mountAccessor);
      if (owner !== undefined && owner !== from.id) {
        throw badRequest(
          `mount accessor ${mountAccessor} found in multiple fromEntities, merge should be done with one fromEntity at a time`,
        );
      }
      owners.set(mountAccessor, from.id);
      const conflicting = to.aliases.find((candidate) => candidate.mountAccessor === mountAccessor);
      if (conflicting === undefined) continue;
      clashes.push(
        `mountAccessor: ${mountAccessor}, toEntity ID: ${to.id}, fromEntity ID: ${from.id}, ` +
          `conflicting toEntity alias ID: ${conflicting.id}, conflicting fromEntity alias ID: ${alias.id}`,
      );
      involved.push(row(to, conflicting), row(from, alias));
    }
  }
  if (clashes.length === 0) return;
  const lines = [
    'toEntity and at least one fromEntity have aliases with the same mount accessor, repeat the merge request ' +
      'specifying exactly one fromEntity, clashes: ',
    ...clashes,
  ];
  throw new Refusal(400, errorList(lines), { data: involved });
}
