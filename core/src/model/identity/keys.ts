/**
 * The storage keys of identity. Below `shared/identity/`, the same on every cluster of a set:
 *
 *   entity/<id>                    the entity with its aliases
 *   entity-name/<name>             its id; names are folded to lower case, as Vault compares them
 *   alias/<id>                     the id of the entity an alias belongs to
 *   factor/<accessor>/<name>       likewise, by mount and login name
 *   merged/<id>                    the id of the entity that this one was merged into
 *   group/<id>, group-name/<name>  the same for groups
 *   entity-group/<entity>/<group>  membership, written with the group
 *   group-member/<group>/<entity>  the same for external groups, which logins join by thousands without a common entry
 *   group-shard/<group>/<0..255>   the member entities of a large internal group, which have no rows (member-shards.ts)
 *   sharded-groups                 the IDs of those groups
 *   gone-group/<group>             members of a deleted or newly sharded group whose rows are still to be removed
 *   group-alias/<id>               the id of the group that the alias belongs to
 *   group-factor/<accessor>/<name> likewise, by mount and by what the auth method calls the group
 *   group-parent/<group>/<parent>  membership of groups in groups
 *   group-open/<group>             it has members from other namespaces (foreign-members.ts)
 *   group-source/<ns>/<group>      among them is a group of that namespace
 *   mfa/…                          login MFA (mfa/), which also has entries below `local/identity/mfa/` on every cluster
 *
 * Below `local/identity/`, besides the codes of OIDC providers, only on a cluster that has been in a performance replication set:
 *
 *   entity/<id>                    what this cluster adds to the entity (local-aliases.ts)
 *   alias/<id>, factor/…           as above, for local aliases. The entity may have been merged or deleted since
 *   reserved/<accessor>/<name>     the ID of the entity that the primary is asked to create for a new local alias
 */
import { toBase64Url, utf8 } from '../../base/bytes.ts';

export const ROOT = 'shared/identity/';

export const ENTITIES = `${ROOT}entity/`;
export const GROUPS = `${ROOT}group/`;

/** Names may hold any character, including a slash, so they are encoded. */
function encoded(name: string): string {
  return toBase64Url(utf8(name.toLowerCase()));
}

export const entityKey = (id: string): string => `${ENTITIES}${id}`;
export const entityNameKey = (name: string): string => `${ROOT}entity-name/${encoded(name)}`;
export const ALIASES = `${ROOT}alias/`;
export const aliasKey = (id: string): string => `${ALIASES}${id}`;
export const factorKey = (mountAccessor: string, name: string): string =>
  `${ROOT}factor/${mountAccessor}/${encoded(name)}`;
export const mergedKey = (id: string): string => `${ROOT}merged/${id}`;
export const groupKey = (id: string): string => `${GROUPS}${id}`;
export const groupNameKey = (name: string): string => `${ROOT}group-name/${encoded(name)}`;
/** The key of an entity-to-group index entry. With no group it is the prefix of all groups of the entity. */
export const entityGroupKey = (entityId: string, groupId = ''): string =>
  `${ROOT}entity-group/${entityId}/${groupId}`;
export const GROUP_MEMBERS = `${ROOT}group-member/`;
/** The key of an external group's member entry. With no entity it is the prefix of all members of the external group. */
export const groupMemberKey = (groupId: string, entityId = ''): string =>
  `${GROUP_MEMBERS}${groupId}/${entityId}`;
export const GROUP_SHARDS = `${ROOT}group-shard/`;
export const groupShardKey = (groupId: string, shard: number): string => `${GROUP_SHARDS}${groupId}/${shard}`;
export const SHARDED_GROUPS = `${ROOT}sharded-groups`;
export const DELETED_GROUPS = `${ROOT}gone-group/`;
export const deletedGroupKey = (id: string): string => `${DELETED_GROUPS}${id}`;
export const GROUP_ALIASES = `${ROOT}group-alias/`;
export const groupAliasKey = (id: string): string => `${GROUP_ALIASES}${id}`;
export const groupFactorKey = (mountAccessor: string, name: string): string =>
  `${ROOT}group-factor/${mountAccessor}/${encoded(name)}`;
export const GROUP_PARENTS = `${ROOT}group-parent/`;
/** The key of a group-to-parent index entry. With no parent it is the prefix of all parents of the group. */
export const groupParentKey = (groupId: string, parentId = ''): string =>
  `${GROUP_PARENTS}${groupId}/${parentId}`;
export const OPEN_GROUPS = `${ROOT}group-open/`;
export const GROUP_SOURCES = `${ROOT}group-source/`;

export const LOCAL_ROOT = 'local/identity/';

/** The key or prefix below `LOCAL_ROOT` that corresponds to one below `ROOT`. */
export const localKey = (key: string): string => LOCAL_ROOT + key.slice(ROOT.length);
export const LOCAL_ENTITIES: string = localKey(ENTITIES);
export const localEntityKey = (id: string): string => LOCAL_ENTITIES + id;
export const reservedKey = (mountAccessor: string, name: string): string =>
  `${LOCAL_ROOT}reserved/${mountAccessor}/${encoded(name)}`;
