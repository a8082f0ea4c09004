/**
 * The entity of a new local alias on a performance secondary. The primary creates it, and never learns the alias. So the
 * secondary stores the entity's ID first: concurrent logins, and those after one that failed, all ask for the same entity.
 */

import type { Env } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import { permissionDenied } from '../../base/refusal.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import { isSetReadOnly } from '../../storage/barrier/set-keys.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import { hasTombstone } from '../mounts/tombstones.ts';
import { type AliasName, EntityNeeded, type IdentityChange, type IdentityChanged } from './change.ts';
import { type Entity, entityByFactors, entityOfToken, saveEntity, unnamedEntity } from './entity.ts';
import { reservedKey } from './keys.ts';

/**
 * Reserves an entity ID, and returns the change to request from the primary. Undefined if another request has created the alias
 * meanwhile.
 */
export async function reserveEntity(
  tx: Tx,
  env: Env,
  { mountAccessor, name }: AliasName,
): Promise<IdentityChange | undefined> {
  if ((await entityByFactors(tx, mountAccessor, name)) !== undefined) return undefined;
  const key = reservedKey(mountAccessor, name);
  const reserved = await getJson<string>(tx, key);
  const id = reserved === undefined || (await wasDeleted(tx, reserved)) ? uuid(env.entropy) : reserved;
  if (id !== reserved) putJson(tx, key, id);
  return { kind: 'entity', id };
}

/** Creates the reserved entity on the primary. A late call does not bring a deleted entity back, whose tokens would work again. */
export async function createReserved(
  tx: Tx,
  env: Env,
  id: string = uuid(env.entropy),
): Promise<IdentityChanged> {
  if ((await entityOfToken(tx, id)) === undefined) {
    if (await wasDeleted(tx, id)) throw permissionDenied();
    await saveEntity(tx, await unnamedEntity(tx, env, id), undefined);
  }
  return { createdEntityId: id };
}

/**
 * On a performance secondary: returns the entity that the primary has created for a new alias, and ends its reservation. Throws
 * `EntityNeeded` if it does not exist yet. Returns undefined on other clusters. Call it in the transaction that stores the alias.
 */
export async function takeReserved(
  tx: Tx,
  alias: AliasName,
  changed: IdentityChanged | undefined,
): Promise<Entity | undefined> {
  if (!(await isSetReadOnly(tx))) return undefined;
  const key = reservedKey(alias.mountAccessor, alias.name);
  const id = changed?.createdEntityId ?? (await getJson<string>(tx, key));
  const entity = id === undefined ? undefined : await entityOfToken(tx, id);
  if (entity === undefined) throw new EntityNeeded(alias);
  tx.delete(key);
  return entity;
}

/** Whether the entity was deleted. A tombstone alone does not tell, because a merged entity has one too. */
async function wasDeleted(tx: Tx, id: string): Promise<boolean> {
  return (await hasTombstone(tx, 'entity', id)) && (await entityOfToken(tx, id)) === undefined;
}
