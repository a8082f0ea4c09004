/** Entities, their aliases on auth methods, and groups. */
import { declareIn, type Field } from '../endpoint.ts';
import { SERVED_EVERYWHERE } from './placements.ts';

const declare = declareIn('identity');

const ENTITY_FIELDS = {
  metadata: { type: 'kvpairs', description: 'Metadata of the entity, also available to policy templates.' },
  policies: {
    type: 'list',
    compared: 'policy',
    description: 'Policies that every token of the entity gets.',
  },
  disabled: { type: 'bool', description: 'Whether tokens of the entity are refused. They are not revoked.' },
} as const satisfies Readonly<Record<string, Field>>;

export const identityEntity = declare({
  path: 'entity',
  synopsis: 'Creates or changes an entity.',
  description: `An entity represents a person or a machine across auth methods. Its policies are added to those of
each of its tokens. With "id" or with the name of an existing entity the entity is changed.`,
  fields: {
    id: { type: 'string', uuid: true, pasted: true, description: 'ID of the entity to change.' },
    name: { type: 'string', description: 'Name of the entity; names are case-insensitive.' },
    ...ENTITY_FIELDS,
  },
  operations: { update: { summary: 'Create or change an entity.', access: 'token' } },
});

export const identityEntityIds = declare({
  path: 'entity/id',
  synopsis: 'Lists the entities by ID.',
  description: 'Shows the ID of each entity, with its name and aliases in key_info.',
  operations: { list: { summary: 'List the entities by ID.', access: 'token' } },
});

export const identityEntityId = declare({
  path: 'entity/id/{id}',
  synopsis: 'Shows, changes and deletes an entity by its ID.',
  description: 'Deleting an entity invalidates its tokens.',
  fields: {
    id: { type: 'string', uuid: true, pasted: true, in: 'path', description: 'ID of the entity.' },
    name: { type: 'string', description: 'New name of the entity.' },
    ...ENTITY_FIELDS,
  },
  operations: {
    read: { summary: 'Show an entity.', access: 'token' },
    update: { summary: 'Change an entity.', access: 'token', status: 204 },
    delete: { summary: 'Delete an entity.', access: 'token', status: 204 },
  },
});

export const identityEntityNames = declare({
  path: 'entity/name',
  synopsis: 'Lists the entities by name.',
  description: 'Lists the names of all entities.',
  operations: { list: { summary: 'List the entities by name.', access: 'token' } },
});

export const identityEntityName = declare({
  path: 'entity/name/{name...}',
  synopsis: 'Shows, creates, changes and deletes an entity by its name.',
  description: 'Deleting an entity invalidates its tokens.',
  fields: {
    name: {
      type: 'string',
      in: 'path',
      compared: 'caseless',
      description: 'Name of the entity; names are case-insensitive.',
    },
    id: { type: 'string', uuid: true, description: 'A write is refused unless the entity has this ID.' },
    ...ENTITY_FIELDS,
  },
  operations: {
    read: { summary: 'Show an entity.', access: 'token' },
    update: { summary: 'Create or change an entity.', access: 'token' },
    delete: { summary: 'Delete an entity.', access: 'token', status: 204 },
  },
});

export const identityEntityBatchDelete = declare({
  path: 'entity/batch-delete',
  synopsis: 'Deletes several entities.',
  description: 'Deletes every entity whose ID is given; unknown IDs are ignored.',
  fields: { entity_ids: { type: 'list', uuid: true, description: 'Required. IDs of the entities.' } },
  operations: { update: { summary: 'Delete several entities.', access: 'token', status: 204 } },
});

export const identityEntityMerge = declare({
  path: 'entity/merge',
  synopsis: 'Merges entities into one.',
  description: `The aliases, groups, MFA secrets and tokens of the other entities move to to_entity_id. Their own policies and
metadata are deleted with them. An entity has one alias per auth method: if both sides have one, merge one entity at a
time and specify the aliases to keep.`,
  fields: {
    from_entity_ids: {
      type: 'list',
      uuid: true,
      description: 'Required. IDs of the entities to merge and delete.',
    },
    to_entity_id: {
      type: 'string',
      uuid: true,
      pasted: true,
      description: 'Required. ID of the entity to keep.',
    },
    conflicting_alias_ids_to_keep: {
      type: 'list',
      uuid: true,
      description: 'IDs of the aliases to keep where both sides have one on the same auth method.',
    },
    force: {
      type: 'bool',
      description:
        'Overrides the refusal to merge entities that each have a secret of the same MFA method. Risk: only the secret of to_entity_id is kept.',
    },
  },
  operations: { update: { summary: 'Merge entities into one.', access: 'token', status: 204 } },
});

const CANONICAL_ID = {
  canonical_id: {
    type: 'string',
    uuid: true,
    pasted: true,
    description: 'ID of the entity that the alias belongs to.',
  },
  entity_id: {
    type: 'string',
    uuid: true,
    pasted: true,
    description: 'Old name of canonical_id.',
    sameAs: 'canonical_id',
    deprecated: true,
  },
  custom_metadata: {
    type: 'kvpairs',
    description: 'Custom metadata of the alias, also available to templates.',
  },
  name: {
    type: 'string',
    description: 'Required for a new alias. Name under which the auth method knows the user.',
  },
  mount_accessor: {
    type: 'string',
    pasted: true,
    description: 'Required for a new alias. Accessor of the auth method.',
  },
} as const satisfies Readonly<Record<string, Field>>;

export const identityEntityAlias = declare({
  path: 'entity-alias',
  synopsis: 'Creates or changes an alias of an entity.',
  description: `An alias maps a user of an auth method to an entity. Each entity has at most one alias for each auth
method. Without canonical_id a new entity is created.`,
  fields: {
    id: { type: 'string', uuid: true, pasted: true, description: 'ID of the alias to change.' },
    ...CANONICAL_ID,
  },
  operations: { update: { summary: 'Create or change an alias.', access: 'token' } },
});

export const identityEntityAliasIds = declare({
  path: 'entity-alias/id',
  synopsis: 'Lists the aliases of all entities.',
  description: 'Shows the ID of each alias, with its details in key_info.',
  operations: { list: { summary: 'List the aliases by ID.', access: 'token' } },
});

export const identityEntityAliasId = declare({
  path: 'entity-alias/id/{id}',
  synopsis: 'Shows, changes and deletes an alias.',
  description: 'If the user of a deleted alias logs in again, a new alias and entity are created.',
  fields: {
    id: { type: 'string', uuid: true, pasted: true, in: 'path', description: 'ID of the alias.' },
    ...CANONICAL_ID,
  },
  operations: {
    read: { summary: 'Show an alias.', access: 'token' },
    update: { summary: 'Change an alias.', access: 'token' },
    delete: { summary: 'Delete an alias.', access: 'token', status: 204 },
  },
});

export const identityAlias = declare({
  ...identityEntityAlias,
  path: 'alias',
  synopsis: 'Old name of entity-alias.',
});

export const identityAliasIds = declare({
  ...identityEntityAliasIds,
  path: 'alias/id',
  synopsis: 'Old name of entity-alias/id.',
});

export const identityAliasId = declare({
  ...identityEntityAliasId,
  path: 'alias/id/{id}',
  synopsis: 'Old name of entity-alias/id/{id}.',
});

export const identityPersona = declare({
  ...identityEntityAlias,
  path: 'persona',
  synopsis: 'Old name of entity-alias.',
});

export const identityPersonaIds = declare({
  ...identityEntityAliasIds,
  path: 'persona/id',
  synopsis: 'Old name of entity-alias/id.',
});

export const identityPersonaId = declare({
  ...identityEntityAliasId,
  path: 'persona/id/{id}',
  synopsis: 'Old name of entity-alias/id/{id}.',
});

const GROUP_FIELDS = {
  type: { type: 'string', description: '"internal" (the default) or "external".' },
  metadata: { type: 'kvpairs', description: 'Metadata of the group, also available to policy templates.' },
  policies: { type: 'list', compared: 'policy', description: 'Policies that members get.' },
  member_entity_ids: { type: 'list', uuid: true, description: 'IDs of the entities in the group.' },
  member_group_ids: { type: 'list', uuid: true, description: 'IDs of the groups in the group.' },
} as const satisfies Readonly<Record<string, Field>>;

export const identityGroup = declare({
  path: 'group',
  synopsis: 'Creates or changes a group.',
  description: `Members of a group have its policies, and those of all groups that it is in. With "id" or with the name of
an existing group the group is changed.`,
  fields: {
    id: { type: 'string', uuid: true, pasted: true, description: 'ID of the group to change.' },
    name: { type: 'string', description: 'Name of the group; names are case-insensitive.' },
    ...GROUP_FIELDS,
  },
  operations: { update: { summary: 'Create or change a group.', access: 'token' } },
});

export const identityGroupIds = declare({
  path: 'group/id',
  synopsis: 'Lists the groups by ID.',
  description: 'Shows the ID of each group, with its name and the number of its members in key_info.',
  operations: { list: { summary: 'List the groups by ID.', access: 'token' } },
});

export const identityGroupId = declare({
  path: 'group/id/{id}',
  synopsis: 'Shows, changes and deletes a group by its ID.',
  description: 'Deleting a group removes its policies from its members immediately.',
  fields: {
    id: { type: 'string', uuid: true, pasted: true, in: 'path', description: 'ID of the group.' },
    name: { type: 'string', description: 'New name of the group.' },
    ...GROUP_FIELDS,
  },
  operations: {
    read: { summary: 'Show a group.', access: 'token' },
    update: { summary: 'Change a group.', access: 'token', status: 204 },
    delete: { summary: 'Delete a group.', access: 'token', status: 204 },
  },
});

export const identityGroupNames = declare({
  path: 'group/name',
  synopsis: 'Lists the groups by name.',
  description: 'Lists the names of all groups.',
  operations: { list: { summary: 'List the groups by name.', access: 'token' } },
});

export const identityGroupName = declare({
  path: 'group/name/{name...}',
  synopsis: 'Shows, creates, changes and deletes a group by its name.',
  description: 'Deleting a group removes its policies from its members immediately.',
  fields: {
    name: {
      type: 'string',
      in: 'path',
      compared: 'caseless',
      description: 'Name of the group; names are case-insensitive.',
    },
    id: { type: 'string', uuid: true, description: 'A write is refused unless the group has this ID.' },
    ...GROUP_FIELDS,
  },
  operations: {
    read: { summary: 'Show a group.', access: 'token' },
    update: { summary: 'Create or change a group.', access: 'token' },
    delete: { summary: 'Delete a group.', access: 'token', status: 204 },
  },
});

const GROUP_ALIAS_FIELDS = {
  name: {
    type: 'string',
    description: 'Required for a new alias. The name of the group at the auth method.',
  },
  mount_accessor: {
    type: 'string',
    pasted: true,
    description: 'Required for a new alias. Accessor of the auth method.',
  },
  canonical_id: {
    type: 'string',
    uuid: true,
    pasted: true,
    description: 'ID of the external group that the alias belongs to.',
  },
} as const satisfies Readonly<Record<string, Field>>;

export const identityGroupAlias = declare({
  path: 'group-alias',
  synopsis: 'Creates or changes the alias of an external group.',
  description: `An alias ties an external group to a group of an auth method: users that log in with it are members.
A group has one alias. Without canonical_id a new group is created.`,
  fields: {
    id: { type: 'string', uuid: true, pasted: true, description: 'ID of the alias to change.' },
    ...GROUP_ALIAS_FIELDS,
  },
  operations: { update: { summary: 'Create or change an alias of a group.', access: 'token' } },
});

export const identityGroupAliasIds = declare({
  path: 'group-alias/id',
  synopsis: 'Lists the aliases of all groups.',
  description: 'Shows the ID of each alias, with its details in key_info.',
  operations: { list: { summary: 'List the aliases of groups by ID.', access: 'token' } },
});

export const identityGroupAliasId = declare({
  path: 'group-alias/id/{id}',
  synopsis: 'Shows, changes and deletes the alias of a group.',
  description: 'Without its alias a group loses each member at the next login.',
  fields: {
    id: { type: 'string', uuid: true, pasted: true, in: 'path', description: 'ID of the alias.' },
    ...GROUP_ALIAS_FIELDS,
  },
  operations: {
    read: { summary: 'Show an alias of a group.', access: 'token' },
    update: { summary: 'Change an alias of a group.', access: 'token' },
    delete: { summary: 'Delete an alias of a group.', access: 'token', status: 204 },
  },
});

const LOOKUP_FIELDS = {
  id: { type: 'string', uuid: true, pasted: true, description: 'The ID to look up.' },
  name: { type: 'string', description: 'Its name.' },
  alias_id: { type: 'string', uuid: true, pasted: true, description: 'ID of one of its aliases.' },
  alias_name: { type: 'string', description: 'Name of one of its aliases.' },
  alias_mount_accessor: {
    type: 'string',
    pasted: true,
    description: 'Accessor of the auth method of that alias.',
  },
} as const satisfies Readonly<Record<string, Field>>;

export const identityLookupEntity = declare({
  path: 'lookup/entity',
  synopsis: 'Finds an entity by its ID, its name or an alias.',
  description: 'Takes one of id, name, alias_id, or alias_name together with alias_mount_accessor.',
  fields: LOOKUP_FIELDS,
  operations: {
    update: { summary: 'Find an entity.', access: 'token', ...SERVED_EVERYWHERE },
  },
});

export const identityLookupGroup = declare({
  path: 'lookup/group',
  synopsis: 'Finds a group by its ID, its name or its alias.',
  description: 'Takes one of id, name, alias_id, or alias_name together with alias_mount_accessor.',
  fields: LOOKUP_FIELDS,
  operations: {
    update: { summary: 'Find a group.', access: 'token', ...SERVED_EVERYWHERE },
  },
});
