/**
 * Entities: the users or applications behind tokens, whichever auth method they logged in with.
 *
 * A local alias belongs to a local auth mount. Once a cluster has been in a performance replication set, it stores such aliases
 * in a separate entry (local-aliases.ts), and reads add them to the shared entity. Until then (`tx.isOutsideSet`, or the storage
 * layout `joined`) they are stored in the entity itself. The "factors" of an alias are its mount accessor and its name.
 */

import type { Migrated } from '../../base/as-migrated.ts';
import type { Env } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import { type Pace, UNPACED } from '../../base/pace.ts';
import { badRequest, permissionDenied } from '../../base/refusal.ts';
import { getFrozenJson, getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { layoutOf } from '../mounts/layout.ts';
import { addTombstone } from '../mounts/tombstones.ts';
import { policyNames } from '../policy/names.ts';
import type { TemplateIdentity } from '../policy/template.ts';
import { type Alias, aliasKeys, type StringMap } from './alias.ts';
import { type GroupHead, groupsOfEntity, leaveGroups } from './group.ts';
import { aliasKey, entityKey, entityNameKey, factorKey, localKey, mergedKey } from './keys.ts';
import { storeLocalAliases, withLocalAliases } from './local-aliases.ts';
import { deleteSecrets } from './mfa/secrets.ts';

export type Entity = Migrated & {
  readonly id: string;
  readonly name: string;
  readonly metadata: StringMap | null;
  readonly policies: readonly string[];
  readonly disabled: boolean;
  /** At most one per mount, unless the performance primary has merged two entities with local aliases here. */
  readonly aliases: readonly Alias[];
  /** IDs of the entities that were merged into this one. Their tokens now belong to it. */
  readonly mergedEntityIds?: readonly string[];
  /** The local aliases of other clusters that merges were asked to keep, oldest first. */
  readonly keptAliasIds?: readonly string[];
  /** ms since 1970. */
  readonly creationTime: number;
  readonly lastUpdateTime: number;
};

const FACTOR_TAKEN = 'alias with combination of mount accessor and name already exists';

/** The entity `id` with this cluster's local aliases, or undefined. */
export async function getEntity(tx: ReadTx, id: string): Promise<Entity | undefined> {
  const entity = await sharedEntity(tx, id);
  return entity === undefined || tx.isOutsideSet ? entity : withLocalAliases(tx, entity);
}

/**
 * Returns the entity as it is stored in shared data, without the local aliases that are stored separately. In the layout `joined`
 * it includes the local aliases. Saving it leaves them unchanged.
 */
export function sharedEntity(tx: ReadTx, id: string): Promise<Entity | undefined> {
  return getFrozenJson<Entity>(tx, entityKey(id));
}

/** The entity behind a token that was made for the entity `id`, which may have been merged into another since. */
export async function entityOfToken(tx: ReadTx, id: string): Promise<Entity | undefined> {
  const entity = await getEntity(tx, id);
  if (entity !== undefined) return entity;
  const successor = await getJson<string>(tx, mergedKey(id));
  return successor === undefined ? undefined : getEntity(tx, successor);
}

/** The entity called `name`, case ignored, or undefined. */
export async function entityByName(tx: ReadTx, name: string): Promise<Entity | undefined> {
  const id = await getJson<string>(tx, entityNameKey(name));
  return id === undefined ? undefined : getEntity(tx, id);
}

/** The entity that has the alias `aliasId`, or undefined. */
export function entityByAliasId(tx: ReadTx, aliasId: string): Promise<Entity | undefined> {
  return ownerOf(tx, aliasKey(aliasId));
}

/** The entity that has the alias `name` on a mount, case ignored, or undefined. */
export function entityByFactors(
  tx: ReadTx,
  mountAccessor: string,
  name: string,
): Promise<Entity | undefined> {
  return ownerOf(tx, factorKey(mountAccessor, name));
}

/** The alias `name` of `entity` on a mount, case ignored. */
export function aliasOn(entity: Entity, mountAccessor: string, name: string): Alias | undefined {
  const exact = entity.aliases.find((alias) => alias.mountAccessor === mountAccessor && alias.name === name);
  return exact ?? aliasAt(entity, factorKey(mountAccessor, name));
}

/** The entity that has the alias with the index key `key`. */
async function ownerOf(tx: ReadTx, key: string): Promise<Entity | undefined> {
  const id = await getFrozenJson<string>(tx, key);
  if (id !== undefined) return getEntity(tx, id);
  const localId = await getJson<string>(tx, localKey(key));
  const entity = localId === undefined ? undefined : await entityOfToken(tx, localId);
  return entity && aliasAt(entity, key) && entity;
}

function aliasAt({ aliases }: Entity, key: string): Alias | undefined {
  return aliases.find((alias) => aliasKeys(alias).includes(key));
}

/** A new entity, not stored yet. A name is generated if none is given. */
export function newEntity(env: Env, name = '', id: string = uuid(env.entropy)): Entity {
  const now = env.clock.now();
  return {
    id,
    name: name === '' ? `entity_${id.slice(0, 8)}` : name,
    metadata: null,
    policies: [],
    disabled: false,
    aliases: [],
    creationTime: now,
    lastUpdateTime: now,
  };
}

/** A new entity with a generated name that is not taken. The short names collide about once among 100,000 entities. */
export async function unnamedEntity(tx: ReadTx, env: Env, id?: string): Promise<Entity> {
  const entity = newEntity(env, '', id);
  const isTaken = (await tx.get(entityNameKey(entity.name))) !== undefined;
  return isTaken ? { ...entity, name: `entity_${entity.id}` } : entity;
}

/** A new alias, to be put into an entity. */
export function newAlias(
  env: Env,
  fields: Pick<Alias, 'mountAccessor' | 'name' | 'local'> &
    Partial<Pick<Alias, 'metadata' | 'customMetadata'>>,
): Alias {
  const now = env.clock.now();
  const times = { creationTime: now, lastUpdateTime: now };
  return { metadata: null, customMetadata: null, ...fields, id: uuid(env.entropy), ...times };
}

/**
 * Stores `entity` with its name and aliases, moving what changed since `before` (undefined for a new one).
 * Refusal 400 when a policy may not be assigned or the name or an alias belongs to another entity.
 */
export async function saveEntity(tx: Tx, entity: Entity, before: Entity | undefined): Promise<void> {
  const hasLocal = [...entity.aliases, ...(before?.aliases ?? [])].some(({ local }) => local);
  if (!hasLocal || (await layoutOf(tx)) === 'joined') return saveShared(tx, entity, before);
  await saveLocalAliases(tx, entity);
  const shared = sharedPart(entity);
  const stored = await sharedEntity(tx, entity.id);
  // A performance secondary changes local aliases by itself, so the time of such a change is not stored.
  const contentOf = (one: Entity) => JSON.stringify({ ...sharedPart(one), lastUpdateTime: 0 });
  const isSame =
    before && contentOf(before) === contentOf(entity) && stored?.aliases.length === shared.aliases.length;
  if (!isSame) await saveShared(tx, shared, stored);
}

/** Stores those of the entity's aliases that are local. Refusal 400 if one belongs to another entity. */
export async function saveLocalAliases(
  tx: Tx,
  entity: Pick<Entity, 'id' | 'aliases' | 'mergedEntityIds'>,
): Promise<void> {
  const local = entity.aliases.filter((alias) => alias.local);
  for (const alias of local) {
    const owner = await entityByFactors(tx, alias.mountAccessor, alias.name);
    if (owner !== undefined && owner.id !== entity.id) throw badRequest(FACTOR_TAKEN);
  }
  await storeLocalAliases(tx, entity, local);
}

function sharedPart(entity: Entity): Entity {
  return { ...entity, aliases: entity.aliases.filter(({ local }) => !local) };
}

async function saveShared(tx: Tx, entity: Entity, before: Entity | undefined): Promise<void> {
  const policies = policyNames(entity.policies);
  if (policies.includes('root')) throw badRequest('policies cannot contain root');

  // Among many entities, each index entry is a read from the disk.
  if (entity.name !== before?.name || entity.aliases !== before.aliases) await reindex(tx, entity, before);
  const mergedBefore = new Set(before?.mergedEntityIds);
  for (const id of entity.mergedEntityIds ?? []) {
    if (!mergedBefore.has(id)) putJson(tx, mergedKey(id), entity.id);
  }
  putJson(tx, entityKey(entity.id), { ...entity, policies });
}

async function reindex(tx: Tx, entity: Entity, before: Entity | undefined): Promise<void> {
  const nameKey = entityNameKey(entity.name);
  if (before !== undefined && entityNameKey(before.name) !== nameKey) tx.delete(entityNameKey(before.name));
  await claim(tx, nameKey, entity.id, 'entity name is already in use');

  const kept = new Set(entity.aliases.flatMap(aliasKeys));
  for (const alias of before?.aliases ?? []) dropAlias(tx, alias, kept);
  for (const alias of entity.aliases) {
    await claim(tx, aliasKey(alias.id), entity.id, 'alias belongs to another entity');
    await claim(tx, factorKey(alias.mountAccessor, alias.name), entity.id, FACTOR_TAKEN);
  }
}

/** Removes the entity with its aliases, memberships and MFA secrets. Each cluster removes its local aliases in the background. */
export async function deleteEntity(tx: Tx, entity: Entity, pace: Pace = UNPACED): Promise<void> {
  await leaveGroups(tx, entity.id, pace);
  await deleteSecrets(tx, entity.id);
  for (const alias of entity.aliases) dropAlias(tx, alias, new Set());
  for (const id of entity.mergedEntityIds ?? []) tx.delete(mergedKey(id));
  tx.delete(entityNameKey(entity.name));
  tx.delete(entityKey(entity.id));
  for (const id of [entity.id, ...(entity.mergedEntityIds ?? [])]) await addTombstone(tx, 'entity', id);
}

/** The identity data that an entity adds to its tokens. */
export type IdentityOfToken = {
  /** The policies of the entity and of all its groups, sorted. */
  readonly policies: readonly string[];
  /** The values that policy templates can use. */
  readonly template: TemplateIdentity;
  /** Its own, and those of the entities merged into it. */
  readonly entityIds: readonly string[];
};

/** The identity behind a token. Refusal 403 if the entity is disabled or deleted, which invalidates its tokens. */
export async function identityOfToken(tx: ReadTx, entityId: string): Promise<IdentityOfToken> {
  const entity = await entityOfToken(tx, entityId);
  if (entity === undefined || entity.disabled) throw permissionDenied();
  return identityOf(tx, entity);
}

/** The identity of `entity`, even if it is disabled. */
export async function identityOf(tx: ReadTx, entity: Entity): Promise<IdentityOfToken> {
  const { direct, inherited } = await groupsOfEntity(tx, entity.id);
  const groups = [...direct, ...inherited];
  const entityIds = [entity.id, ...(entity.mergedEntityIds ?? [])];
  return { policies: allPolicies(entity, groups), template: templateOf(entity, groups), entityIds };
}

/** Policies of the entity and of all its groups, sorted, whether it is disabled or not. */
export async function policiesOf(tx: ReadTx, entity: Entity): Promise<readonly string[]> {
  const { direct, inherited } = await groupsOfEntity(tx, entity.id);
  return allPolicies(entity, [...direct, ...inherited]);
}

/** The policy names of all groups of an entity are sorted in one step. A name counts once for each group. */
const GROUP_POLICIES_MAX = 100_000;

function allPolicies(entity: Entity, groups: readonly GroupHead[]): readonly string[] {
  if (groups.reduce((sum, { policies }) => sum + policies.length, 0) > GROUP_POLICIES_MAX)
    throw badRequest(`the groups of the entity name more than ${GROUP_POLICIES_MAX} policies together`);
  return policyNames([...entity.policies, ...groups.flatMap((group) => group.policies)]);
}

function templateOf(entity: Entity, groups: readonly GroupHead[]): TemplateIdentity {
  return {
    entity: {
      id: entity.id,
      name: entity.name,
      metadata: entity.metadata ?? {},
      aliases: entity.aliases.map((alias) => ({
        id: alias.id,
        mountAccessor: alias.mountAccessor,
        name: alias.name,
        metadata: alias.metadata ?? {},
        customMetadata: alias.customMetadata ?? {},
      })),
    },
    groups: groups.map(templateGroup),
  };
}

export function templateGroup({ id, name, metadata }: GroupHead): TemplateIdentity['groups'][number] {
  return { id, name, metadata: metadata ?? {} };
}

/** Makes `key` point to `id`. Refuses with the message `taken` if it points elsewhere. */
async function claim(tx: Tx, key: string, id: string, taken: string): Promise<void> {
  const owner = await getJson<string>(tx, key);
  if (owner === id) return;
  if (owner !== undefined) throw badRequest(taken);
  putJson(tx, key, id);
}

function dropAlias(tx: Tx, alias: Alias, kept: ReadonlySet<string>): void {
  for (const key of aliasKeys(alias)) if (!kept.has(key)) tx.delete(key);
}

/** Whether both maps have the same entries. */
export function sameMap(a: StringMap, b: StringMap): boolean {
  const names = Object.keys(a);
  return (
    names.length === Object.keys(b).length &&
    names.every((name) => Object.hasOwn(b, name) && a[name] === b[name])
  );
}
