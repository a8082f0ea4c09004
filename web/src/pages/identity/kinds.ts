/**
 * Describes the two kinds of identity object, entities and groups, so that they can share their pages, and parses the server's
 * lists of them. Pure.
 */
import type { Endpoint } from '@holdfast/api';
import {
  identityEntity,
  identityEntityAlias,
  identityEntityAliasId,
  identityEntityId,
  identityEntityIds,
  identityGroup,
  identityGroupAlias,
  identityGroupAliasId,
  identityGroupId,
  identityGroupIds,
} from '@holdfast/api/endpoints/identity';
import { objectOf } from '@holdfast/api/values';
import type { Json } from '../../api/call.ts';
import type { IdentityKind } from '../../route-paths.ts';
import { namespaceLabel } from '../../session/namespace.ts';

export type Kind = {
  readonly name: IdentityKind;
  readonly one: string;
  readonly many: string;
  readonly text: string;
  readonly ids: Endpoint;
  readonly item: Endpoint;
  readonly create: Endpoint;
  readonly alias: Endpoint;
  readonly createAlias: Endpoint;
  /** The API path prefix of this kind. */
  readonly request: string;
};

export const KINDS: Readonly<Record<IdentityKind, Kind>> = {
  entities: {
    name: 'entities',
    one: 'entity',
    many: 'Entities',
    text: 'An entity represents a person or a machine across auth methods. It is created at the first login, and its policies are added to those of each of its tokens.',
    ids: identityEntityIds,
    item: identityEntityId,
    create: identityEntity,
    alias: identityEntityAliasId,
    createAlias: identityEntityAlias,
    request: 'identity/entity',
  },
  groups: {
    name: 'groups',
    one: 'group',
    many: 'Groups',
    text: 'Members of a group have its policies. An external group takes its members from an auth method at each login.',
    ids: identityGroupIds,
    item: identityGroupId,
    create: identityGroup,
    alias: identityGroupAliasId,
    createAlias: identityGroupAlias,
    request: 'identity/group',
  },
};

export type Alias = {
  readonly id: string;
  /** What the auth method calls the user or group. */
  readonly name: string;
  readonly accessor: string;
  /** Where the method is mounted; the accessor when the method is gone. */
  readonly mount: string;
};

export function aliasOf(facts: Json): Alias {
  const accessor = String(facts['mount_accessor'] ?? '');
  const mount = String(facts['mount_path'] ?? accessor).replace(/^auth\//, '');
  return { id: String(facts['id'] ?? ''), name: String(facts['name'] ?? ''), accessor, mount };
}

/** An entity or a group, as it appears in a list. */
export type Member = {
  readonly id: string;
  readonly name: string;
  readonly aliases: readonly Alias[];
  /** For a group: the number of entities in it. */
  readonly entities?: number;
  /** Set only when it belongs to another namespace than the current one. */
  readonly namespace?: string;
};

/** Returns the entities or groups in the data of a list by ID, sorted by name. */
export function membersIn(data: Json | undefined): readonly Member[] {
  return Object.entries(objectOf(data?.['key_info']))
    .map(([id, info]) => {
      const facts = objectOf(info);
      const aliases = Array.isArray(facts['aliases']) ? facts['aliases'] : [facts['alias']];
      return {
        id,
        name: String(facts['name'] ?? id),
        aliases: aliases.map((alias) => aliasOf(objectOf(alias))).filter((alias) => alias.id !== ''),
        ...('num_member_entities' in facts && { entities: Number(facts['num_member_entities']) }),
      };
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Describes an entity or group. A generated name is meaningless, so its aliases are added. */
export function memberText({ name, aliases, namespace }: Member): string {
  const text = aliases.length === 0 ? name : `${name} (${aliases.map((alias) => alias.name).join(', ')})`;
  return namespace === undefined ? text : `${text} in namespace ${namespaceLabel(namespace)}`;
}

/** Returns the pairs of aliases that two entities have on the same auth method. A merge can keep only one alias of each pair. */
export function conflictsOf(
  one: readonly Alias[],
  other: readonly Alias[],
): readonly (readonly [Alias, Alias])[] {
  return one.flatMap((alias) => {
    const found = other.find(({ accessor }) => accessor === alias.accessor);
    return found === undefined ? [] : [[alias, found] as const];
  });
}

export function textsOf(value: unknown): readonly string[] {
  return Array.isArray(value) ? value.map(String) : [];
}
