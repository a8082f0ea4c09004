/** Formats entities, aliases and groups for responses. */

import { displayTime } from '../../../base/as-migrated.ts';
import { namespaceId } from '../../../base/namespace.ts';
import type { Pace } from '../../../base/pace.ts';
import type { Alias } from '../../../model/identity/alias.ts';
import { type Entity, identityOf } from '../../../model/identity/entity.ts';
import { foreignMemberIds } from '../../../model/identity/foreign-members.ts';
import {
  type Group,
  type GroupAlias,
  groupsOfEntity,
  memberEntityIds,
  parentIds,
} from '../../../model/identity/group.ts';
import { foreignParents, type Survey, surveyMemberships } from '../../../model/identity/group-survey.ts';
import { sortedIds } from '../../../model/identity/id-lists.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import { shownType } from '../../../model/mounts/closed.ts';
import { type MountEntry, pathInNamespace } from '../../../model/mounts/mount.ts';
import { mountByAccessor } from '../../../model/mounts/table.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';

const INCOMPLETE =
  'Some groups of other namespaces are not listed: there are too many, or a paths filter withholds them from this cluster.';

/** Returns null for an empty value. Go leaves these nil, so Vault's clients expect `null`. */
function orNull<T extends object | null>(value: T): T | null {
  return value !== null && (Array.isArray(value) ? value : Object.keys(value)).length === 0 ? null : value;
}

export type Mounts = ReadonlyMap<string, MountEntry>;

/** The mounts at which `aliases` log in. */
export async function mountsOf(tx: ReadTx, aliases: readonly (Alias | GroupAlias)[]): Promise<Mounts> {
  const mounts = new Map<string, MountEntry>();
  for (const { mountAccessor } of aliases) {
    const mount = await mountByAccessor(tx, mountAccessor);
    if (mount !== undefined) mounts.set(mountAccessor, mount);
  }
  return mounts;
}

/** Returns the path and type of an alias's mount; nothing if the auth method is disabled. */
export function mountOf(
  mounts: Mounts,
  accessor: string,
): { readonly mount_path?: string; readonly mount_type?: string } {
  const mount = mounts.get(accessor);
  return mount === undefined ? {} : { mount_path: pathInNamespace(mount), mount_type: shownType(mount) };
}

export function shownAlias(mounts: Mounts, alias: Alias, canonicalId: string): Json {
  return {
    canonical_id: canonicalId,
    creation_time: displayTime(alias, 'creationTime'),
    custom_metadata: alias.customMetadata,
    id: alias.id,
    last_update_time: displayTime(alias, 'lastUpdateTime'),
    local: mounts.get(alias.mountAccessor)?.local ?? alias.local,
    merged_from_canonical_ids: orNull(alias.mergedFromCanonicalIds ?? []),
    metadata: orNull(alias.metadata),
    mount_accessor: alias.mountAccessor,
    ...mountOf(mounts, alias.mountAccessor),
    name: alias.name,
  };
}

export async function shownEntity(tx: ReadTx, entity: Entity, pace: Pace): Promise<Response> {
  const { direct, inherited } = await groupsOfEntity(tx, entity.id);
  const identity = { ...(await identityOf(tx, entity)), namespace: tx.namespace };
  const membershipSearch = await surveyMemberships(tx, identity, pace);
  const directIds = [
    ...direct.map(({ id }) => id),
    ...membershipSearch.memberships.flatMap((one) => one.directIds),
  ];
  const isDirect = new Set(directIds);
  const others = [...inherited, ...membershipSearch.memberships.flatMap(({ groups }) => groups)].map(
    ({ id }) => id,
  );
  const inheritedIds = [...new Set(others)].filter((id) => !isDirect.has(id));
  const mounts = await mountsOf(tx, entity.aliases);
  const data = {
    aliases: entity.aliases.map((alias) => shownAlias(mounts, alias, entity.id)),
    creation_time: displayTime(entity, 'creationTime'),
    direct_group_ids: directIds,
    disabled: entity.disabled,
    group_ids: [...directIds, ...inheritedIds],
    id: entity.id,
    inherited_group_ids: inheritedIds,
    last_update_time: displayTime(entity, 'lastUpdateTime'),
    merged_entity_ids: orNull(entity.mergedEntityIds ?? []),
    metadata: entity.metadata,
    name: entity.name,
    namespace_id: namespaceId(tx.namespace),
    policies: entity.policies,
  };
  return withCompletenessWarning(data, membershipSearch);
}

/** Builds the response, with a warning if the search for groups in other namespaces was incomplete. */
function withCompletenessWarning(data: Json, { isComplete }: Pick<Survey, 'isComplete'>): Response {
  return isComplete ? { data } : { data, warnings: [INCOMPLETE] };
}

export function shownGroupAlias(mounts: Mounts, alias: GroupAlias, canonicalId: string): Json {
  return {
    canonical_id: canonicalId,
    creation_time: displayTime(alias, 'creationTime'),
    id: alias.id,
    last_update_time: displayTime(alias, 'lastUpdateTime'),
    merged_from_canonical_ids: null,
    metadata: null,
    mount_accessor: alias.mountAccessor,
    ...mountOf(mounts, alias.mountAccessor),
    name: alias.name,
  };
}

export async function shownGroup(tx: ReadTx, group: Group, pace: Pace): Promise<Response> {
  const foreign = await foreignParents(tx, group.id, pace);
  const data = {
    alias:
      group.alias === undefined
        ? {}
        : shownGroupAlias(await mountsOf(tx, [group.alias]), group.alias, group.id),
    creation_time: displayTime(group, 'creationTime'),
    id: group.id,
    last_update_time: displayTime(group, 'lastUpdateTime'),
    member_entity_ids: orNull(await sortedIds(await allEntityIds(tx, group), pace)),
    member_group_ids: orNull(
      [...group.memberGroupIds, ...(await foreignMemberIds(tx, group, 'group'))].sort(),
    ),
    metadata: group.metadata,
    modify_index: group.modifyIndex,
    name: group.name,
    namespace_id: namespaceId(tx.namespace),
    parent_group_ids: orNull([...(await parentIds(tx, group.id)), ...foreign.ids]),
    policies: orNull(group.policies),
    type: group.type,
  };
  return withCompletenessWarning(data, foreign);
}

async function allEntityIds(tx: ReadTx, group: Group): Promise<readonly string[]> {
  return [...(await memberEntityIds(tx, group)), ...(await foreignMemberIds(tx, group, 'entity'))];
}

function aliasRow(mounts: Mounts, { id, name, mountAccessor }: Alias | GroupAlias): Json {
  return { id, mount_accessor: mountAccessor, ...mountOf(mounts, mountAccessor), name };
}

/** One row of key_info in lists of entities. */
export function entityInfo(mounts: Mounts, entity: Entity): Json {
  if (entity.aliases.length === 0) return { name: entity.name };
  return { aliases: entity.aliases.map((alias) => aliasRow(mounts, alias)), name: entity.name };
}

/** One row of key_info in the list of aliases. */
export function aliasInfo(mounts: Mounts, alias: Alias, canonicalId: string): Json {
  return {
    canonical_id: canonicalId,
    custom_metadata: alias.customMetadata,
    local: mounts.get(alias.mountAccessor)?.local ?? alias.local,
    metadata: orNull(alias.metadata),
    mount_accessor: alias.mountAccessor,
    ...mountOf(mounts, alias.mountAccessor),
    name: alias.name,
  };
}

/** One row of key_info in the list of aliases of groups. */
export function groupAliasInfo(mounts: Mounts, alias: GroupAlias, canonicalId: string): Json {
  return {
    canonical_id: canonicalId,
    custom_metadata: null,
    local: alias.local === true,
    metadata: null,
    mount_accessor: alias.mountAccessor,
    ...mountOf(mounts, alias.mountAccessor),
    name: alias.name,
  };
}

/** One row of key_info in lists of groups. */
export async function groupInfo(tx: ReadTx, group: Group, pace: Pace): Promise<Json> {
  return {
    ...(group.alias && { alias: aliasRow(await mountsOf(tx, [group.alias]), group.alias) }),
    name: group.name,
    num_member_entities: (await allEntityIds(tx, group)).length,
    num_parent_groups:
      (await parentIds(tx, group.id)).length + (await foreignParents(tx, group.id, pace)).ids.length,
  };
}
