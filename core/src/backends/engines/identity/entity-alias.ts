/** identity/entity-alias and identity/entity-alias/id, and their former names: `alias` and `persona`. */

import {
  identityAlias,
  identityAliasId,
  identityAliasIds,
  identityEntityAlias,
  identityEntityAliasId,
  identityEntityAliasIds,
  identityPersona,
  identityPersonaId,
  identityPersonaIds,
} from '@holdfast/api/endpoints/identity';
import type { Env } from '../../../base/env.ts';
import { namespaceId } from '../../../base/namespace.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Alias } from '../../../model/identity/alias.ts';
import {
  aliasOn,
  type Entity,
  entityByAliasId,
  entityByFactors,
  getEntity,
  newAlias,
  sameMap,
  saveEntity,
  unnamedEntity,
} from '../../../model/identity/entity.ts';
import { ALIASES, localKey } from '../../../model/identity/keys.ts';
import type { LoginCall } from '../../../model/identity/login.ts';
import { takeReserved } from '../../../model/identity/reserved-entity.ts';
import { type Context, type Route, route, withSubject } from '../../../model/logical/context.ts';
import { parseCustomMetadata } from '../../../model/logical/custom-metadata.ts';
import { nothingEndedWarning } from '../../../model/logical/ended.ts';
import { NO_CONTENT, type Response, warned } from '../../../model/logical/request.ts';
import type { Subject } from '../../../model/logical/subject.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { mountByAccessor } from '../../../model/mounts/table.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { subjectOfAliases } from './alias-mounts.ts';
import { pagedListHandler } from './listed.ts';
import { aliasInfo, mountsOf, shownAlias } from './shown.ts';

type Found = { readonly entity: Entity; readonly alias: Alias };

type Given = Omit<Context<typeof identityEntityAlias>['fields'], 'id'>;

const onAlias = {
  update: async (call: Context<typeof identityEntityAlias>) => {
    const { tx, env, fields } = call;
    if (fields.id) return changeById(tx, env, fields.id, fields);
    const { name, mount_accessor: mountAccessor } = fields;
    if (!name || !mountAccessor) throw badRequest("'id' or 'mount_accessor' and 'name' must be provided");
    const mount = await authMount(tx, mountAccessor);
    const entity = await entityByFactors(tx, mountAccessor, name);
    const alias = entity && aliasOn(entity, mountAccessor, name);
    if (entity !== undefined && alias !== undefined) {
      // A write by name replaces the whole alias, as in Vault; a write by ID changes only the given fields.
      const found = { entity, alias };
      const response = await change(tx, env, found, {
        ...fields,
        custom_metadata: fields.custom_metadata ?? {},
      });
      const warnings = overwritten(found, fields);
      return warnings.length === 0 ? response : { ...response, warnings };
    }
    return create(call, name, mount, fields);
  },
};

const onAliasIds = {
  list: pagedListHandler<typeof identityEntityAliasIds>([ALIASES, localKey(ALIASES)], async (tx, id) => {
    const found = await findAlias(tx, id);
    return found === undefined
      ? []
      : [{ key: id, info: aliasInfo(await mountsOf(tx, [found.alias]), found.alias, found.entity.id) }];
  }),
};

const onAliasId = {
  read: async ({ tx, fields }: Context<typeof identityEntityAliasId>) => {
    const found = await findAlias(tx, fields.id);
    if (found === undefined) return {};
    const shown = shownAlias(await mountsOf(tx, [found.alias]), found.alias, found.entity.id);
    return { data: { ...shown, namespace_id: namespaceId(tx.namespace) } };
  },
  update: ({ tx, env, fields }: Context<typeof identityEntityAliasId>) =>
    changeById(tx, env, fields.id, fields),
  delete: async ({ tx, env, fields }: Context<typeof identityEntityAliasId>) => {
    const found = await findAlias(tx, fields.id);
    if (found === undefined) return warned([nothingEndedWarning('alias')]);
    await saveEntity(tx, without(found, env), found.entity);
    return NO_CONTENT;
  },
};

export const entityAliasRoutes: readonly Route[] = [
  withSubject(route(identityEntityAlias, onAlias), subject),
  route(identityEntityAliasIds, onAliasIds),
  withSubject(route(identityEntityAliasId, onAliasId), subject),
  withSubject(route(identityAlias, onAlias), subject),
  route(identityAliasIds, onAliasIds),
  withSubject(route(identityAliasId, onAliasId), subject),
  withSubject(route(identityPersona, onAlias), subject),
  route(identityPersonaIds, onAliasIds),
  withSubject(route(identityPersonaId, onAliasId), subject),
];

/** Classifies a request as local or shared for performance replication, by the auth mounts of the aliases that it names. */
async function subject({ tx, fields }: Context<typeof identityEntityAlias>): Promise<Subject> {
  const { id, mount_accessor: mountAccessor } = fields;
  const found = id ? await findAlias(tx, id) : undefined;
  return subjectOfAliases(tx, [found?.alias, mountAccessor ? { mountAccessor } : undefined]);
}

/** Warns about what a write overwrites, in case it was meant to create an alias. */
function overwritten({ entity, alias }: Found, given: Given): readonly string[] {
  const exists = `The alias ${JSON.stringify(alias.name)} already existed`;
  const isMoved = (given.canonical_id || given.entity_id || entity.id) !== entity.id;
  const isCleared = given.custom_metadata === undefined && Object.keys(alias.customMetadata ?? {}).length > 0;
  return [
    ...(isMoved
      ? [
          `${exists}, and was taken from the entity ${entity.id}. Its logins no longer get that entity's policies, groups and MFA secrets.`,
        ]
      : []),
    ...(isCleared
      ? [`${exists}, and its custom_metadata was removed. Write to its ID to keep omitted fields.`]
      : []),
  ];
}

async function findAlias(tx: ReadTx, id: string): Promise<Found | undefined> {
  const entity = await entityByAliasId(tx, id);
  const alias = entity?.aliases.find((candidate) => candidate.id === id);
  return entity === undefined || alias === undefined ? undefined : { entity, alias };
}

async function authMount(tx: ReadTx, accessor: string): Promise<MountEntry> {
  const mount = await mountByAccessor(tx, accessor);
  if (mount?.table !== 'auth') throw badRequest(`invalid mount accessor "${accessor}"`);
  return mount;
}

function hasAliasOn(entity: Entity, mountAccessor: string): boolean {
  return entity.aliases.some((alias) => alias.mountAccessor === mountAccessor);
}

function without({ entity, alias }: Found, env: Env): Entity {
  const aliases = entity.aliases.filter((candidate) => candidate.id !== alias.id);
  return { ...entity, aliases, lastUpdateTime: env.clock.now() };
}

/**
 * Creates an alias on the entity `canonical_id`. Without one it uses a new entity, which on a performance secondary the primary
 * has created and reserved for it.
 */
async function create(
  { tx, env, identityChanged }: LoginCall,
  name: string,
  { accessor: mountAccessor, local }: MountEntry,
  given: Given,
): Promise<Response> {
  const customMetadata = given.custom_metadata ? parseCustomMetadata(given.custom_metadata, false) : null;
  const canonicalId = given.canonical_id || given.entity_id;
  const before = canonicalId
    ? await getEntity(tx, canonicalId)
    : await takeReserved(tx, { mountAccessor, name }, identityChanged);
  if (canonicalId && before === undefined) throw badRequest('invalid canonical ID');
  const entity = before ?? (await unnamedEntity(tx, env));
  if (hasAliasOn(entity, mountAccessor)) {
    throw badRequest('Alias already exists for requested entity and mount accessor');
  }
  const alias = newAlias(env, { mountAccessor, name, local, customMetadata });
  const after = { ...entity, aliases: [...entity.aliases, alias], lastUpdateTime: env.clock.now() };
  await saveEntity(tx, after, before);
  return { data: { canonical_id: entity.id, id: alias.id } };
}

async function changeById(tx: Tx, env: Env, id: string, given: Given): Promise<Response> {
  const found = await findAlias(tx, id);
  if (found === undefined) throw badRequest('invalid alias ID provided');
  return change(tx, env, found, given);
}

function sameAlias(a: Alias, b: Alias): boolean {
  return (
    a.name === b.name &&
    a.mountAccessor === b.mountAccessor &&
    sameMap(a.customMetadata ?? {}, b.customMetadata ?? {})
  );
}

/** Renames, moves to another auth method or another entity, or sets metadata. */
async function change(tx: Tx, env: Env, found: Found, given: Given): Promise<Response> {
  const { entity, alias } = found;
  const mountAccessor = given.mount_accessor || alias.mountAccessor;
  const after: Alias = {
    ...alias,
    mountAccessor,
    local: mountAccessor === alias.mountAccessor ? alias.local : (await authMount(tx, mountAccessor)).local,
    name: given.name || alias.name,
    customMetadata: given.custom_metadata
      ? parseCustomMetadata(given.custom_metadata, false)
      : alias.customMetadata,
    lastUpdateTime: env.clock.now(),
  };
  const canonicalId = given.canonical_id || given.entity_id || entity.id;
  if (canonicalId === entity.id && sameAlias(alias, after)) return NO_CONTENT;
  if (mountAccessor !== alias.mountAccessor && hasAliasOn(entity, mountAccessor)) {
    throw badRequest(
      "Alias cannot be updated as the entity already has an alias for the given 'mount_accessor' ",
    );
  }
  if (canonicalId === entity.id) {
    const aliases = entity.aliases.map((candidate) => (candidate.id === alias.id ? after : candidate));
    await saveEntity(tx, { ...entity, aliases, lastUpdateTime: env.clock.now() }, entity);
  } else {
    await moveTo(tx, env, found, after, canonicalId);
  }
  return { data: { canonical_id: canonicalId, id: alias.id } };
}

async function moveTo(tx: Tx, env: Env, found: Found, alias: Alias, canonicalId: string): Promise<void> {
  const target = await getEntity(tx, canonicalId);
  if (target === undefined) throw badRequest("given 'canonical_id' is not associated with an entity");
  if (hasAliasOn(target, alias.mountAccessor)) {
    throw badRequest('Alias cannot be updated as the given entity already has an alias for this mount ');
  }
  await saveEntity(tx, without(found, env), found.entity);
  const after = { ...target, aliases: [...target.aliases, alias], lastUpdateTime: env.clock.now() };
  await saveEntity(tx, after, target);
}
