/**
 * Finds or creates the entity of a login, and updates its external groups. A performance secondary (`isSetReadOnly`) cannot write
 * shared identity data: it throws `IdentityWrite`, the primary makes the change, and the login runs again. A login that changes
 * nothing writes nothing: logins of one entity would conflict with each other, and a performance secondary would need its
 * primary.
 */

import type { Env } from '../../base/env.ts';
import { permissionDenied } from '../../base/refusal.ts';
import { isSetReadOnly } from '../../storage/barrier/set-keys.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { policyNames } from '../policy/names.ts';
import type { Alias } from './alias.ts';
import { type IdentityChange, type IdentityChanged, IdentityWrite, type Login } from './change.ts';
import {
  aliasOn,
  type Entity,
  entityByFactors,
  entityOfToken,
  newAlias,
  policiesOf,
  sameMap,
  saveEntity,
  unnamedEntity,
} from './entity.ts';
import {
  externalGroupChanges,
  groupHead,
  groupsAbove,
  joinExternalGroup,
  leaveExternalGroup,
} from './group.ts';
import { entityGroupKey } from './keys.ts';
import { storeLoginMetadata } from './local-aliases.ts';
import { usableMethod } from './mfa/methods.ts';
import { addSecrets } from './mfa/secrets.ts';
import { createReserved, takeReserved } from './reserved-entity.ts';

/** `identityChanged` is set when the performance primary has made this request's change. */
export type LoginCall = {
  readonly tx: Tx;
  readonly env: Env;
  readonly identityChanged?: IdentityChanged | undefined;
  /** State shared by the attempts of one request: the alias as the first attempt found it. */
  readonly attempts?: { firstAlias: Alias | undefined };
};

export type LoginIdentity = {
  readonly entityId: string;
  /** This login has created the entity. */
  readonly isNew: boolean;
  /** The policies of the entity and its groups. */
  readonly policies: readonly string[];
  /** The login's group aliases that match an external group. */
  readonly groupAliases: readonly string[];
};

/**
 * Returns the entity of a login, and creates it at the first one. Updates the alias's metadata and the external groups to what
 * the auth method reports now. Refusal 403 if the entity is disabled.
 */
export async function entityOfLogin(call: LoginCall, login: Login, isLocal = false): Promise<LoginIdentity> {
  const { tx } = call;
  const { mountAccessor, name, groupAliases } = login;
  const found = await entityByFactors(tx, mountAccessor, name);
  if (found?.disabled) throw permissionDenied();
  const entity = found ?? (await createFor(call, login, isLocal));
  // On a performance secondary, a new entity comes from the primary, where it may have joined groups.
  if (found === undefined && !(await isSetReadOnly(tx))) return firstLogin(tx, entity.id, login);
  const groups =
    groupAliases && (await syncExternalGroups(call, entity.id, mountAccessor, groupAliases, isLocal));
  if (found !== undefined) await refreshMetadata(call, found, login, groups?.hasChanged === true);
  const isNew = found === undefined || (!isLocal && call.identityChanged?.createdEntityId === entity.id);
  return {
    entityId: entity.id,
    isNew,
    policies: await policiesOf(tx, entity),
    groupAliases: groups?.known ?? [],
  };
}

/**
 * Makes the entity a member of the external groups that `groupAliases` name on a mount, and of no other external group of that
 * mount, nor of one without an alias. `known` are the names that match a group.
 */
export async function syncExternalGroups(
  { tx, identityChanged }: LoginCall,
  entityId: string,
  mountAccessor: string,
  groupAliases: readonly string[],
  isLocal = false,
): Promise<{ readonly known: readonly string[]; readonly hasChanged: boolean }> {
  const present = await tx.list(entityGroupKey(entityId));
  const { known, joined, left } = await externalGroupChanges(tx, present, mountAccessor, groupAliases);
  // The primary creates the entity of a local alias without its groups.
  const isWritten = identityChanged !== undefined && !(isLocal && identityChanged.createdEntityId);
  // After the primary's write, a difference comes from a later login, which wins.
  if (joined.length + left.length === 0 || isWritten) return { known, hasChanged: isWritten };
  // For a local mount, only the names that match a group leave this cluster.
  if (await isSetReadOnly(tx))
    throw new IdentityWrite({
      kind: 'groups',
      entityId,
      mountAccessor,
      groupAliases: isLocal ? known : groupAliases,
    });
  for (const id of left) leaveExternalGroup(tx, entityId, id);
  for (const id of joined) joinExternalGroup(tx, entityId, id);
  return { known, hasChanged: true };
}

/**
 * Returns the aliases, on one mount, of the external groups that the token's entity is in now. They reflect its latest login, and
 * a renewal keeps them unless it asks the identity provider again. A group alias that was changed after the token's creation, and
 * may have replaced one of the token's own, is left out: it names other users.
 */
export async function presentGroups(
  tx: ReadTx,
  token: Pick<Login, 'groupAliases'> & { readonly entityId: string; readonly creationTime: number },
  mountAccessor: string,
): Promise<readonly string[]> {
  const entity = await entityOfToken(tx, token.entityId);
  if (entity === undefined) return [];
  const own = new Set(token.groupAliases);
  const { known, joined } = await externalGroupChanges(tx, [], mountAccessor, [...own]);
  const names: string[] = [];
  for (const id of await tx.list(entityGroupKey(entity.id))) {
    const group = await groupHead(tx, id);
    if (group?.alias?.mountAccessor !== mountAccessor) continue;
    const isChanged =
      group.creationTime <= token.creationTime && token.creationTime <= group.alias.lastUpdateTime;
    if (known.length === own.size || !isChanged || joined.includes(id)) names.push(group.alias.name);
  }
  return names;
}

/** Applies a secondary's identity change on the performance primary. */
export async function applyIdentityChange(
  tx: Tx,
  env: Env,
  change: IdentityChange,
): Promise<IdentityChanged> {
  switch (change.kind) {
    case 'login': {
      const { entityId, isNew } = await entityOfLogin({ tx, env }, change);
      return isNew ? { createdEntityId: entityId } : {};
    }
    case 'entity':
      return createReserved(tx, env, change.id);
    case 'enrollment': {
      const entity = await entityOfToken(tx, change.entityId);
      if (entity === undefined || entity.disabled) throw permissionDenied();
      for (const id of Object.keys(change.secrets))
        if (!(await usableMethod(tx, id))?.selfEnrollment) throw permissionDenied();
      await addSecrets(tx, entity.id, change.secrets);
      return {};
    }
    case 'groups': {
      const entity = await entityOfToken(tx, change.entityId);
      if (entity === undefined || entity.disabled) throw permissionDenied();
      await syncExternalGroups({ tx, env }, entity.id, change.mountAccessor, change.groupAliases);
      return {};
    }
  }
}

async function createFor(
  { tx, env, identityChanged }: LoginCall,
  login: Login,
  isLocal: boolean,
): Promise<Entity> {
  if (!isLocal && (await isSetReadOnly(tx))) throw new IdentityWrite({ ...login, kind: 'login' });
  const { mountAccessor, name, metadata, customMetadata = null } = login;
  const before = await takeReserved(tx, login, identityChanged);
  if (before?.disabled) throw permissionDenied();
  const alias = newAlias(env, { mountAccessor, name, metadata, customMetadata, local: isLocal });
  const entity = {
    ...(before ?? (await unnamedEntity(tx, env))),
    aliases: [...(before?.aliases ?? []), alias],
  };
  await saveEntity(tx, entity, before);
  return entity;
}

/** An entity that this transaction has created has no policies or groups yet, so none are listed. */
async function firstLogin(
  tx: Tx,
  entityId: string,
  { mountAccessor, groupAliases = [] }: Login,
): Promise<LoginIdentity> {
  const { known, joined } = await externalGroupChanges(tx, [], mountAccessor, groupAliases);
  const policies: string[] = [];
  for (const id of [...joined, ...(await groupsAbove(tx, joined))])
    policies.push(...((await groupHead(tx, id))?.policies ?? []));
  for (const id of joined) joinExternalGroup(tx, entityId, id);
  return { entityId, isNew: true, policies: policyNames(policies), groupAliases: known };
}

/**
 * Updates the alias's metadata from a login. The jobs of a CI pipeline often share an alias, and differ in their metadata. If a
 * retried login finds that another one has written the metadata meanwhile, it counts as the earlier of the two and writes
 * nothing, unless it has changed groups.
 */
async function refreshMetadata(
  { tx, env, attempts }: LoginCall,
  entity: Entity,
  login: Login,
  hasChangedGroups: boolean,
): Promise<void> {
  const { metadata } = login;
  const alias = aliasOn(entity, login.mountAccessor, login.name);
  if (attempts !== undefined) attempts.firstAlias ??= alias;
  if (alias === undefined || sameMap(alias.metadata ?? {}, metadata)) return;
  const first = attempts?.firstAlias;
  if (!hasChangedGroups && first?.id === alias.id && !sameMap(first.metadata ?? {}, alias.metadata ?? {}))
    return;
  if (!alias.local && (await isSetReadOnly(tx))) return storeLoginMetadata(tx, entity.id, alias, metadata);
  const renewed = { ...alias, metadata, lastUpdateTime: env.clock.now() };
  const aliases = entity.aliases.map((candidate) => (candidate === alias ? renewed : candidate));
  await saveEntity(tx, { ...entity, aliases }, entity);
}
