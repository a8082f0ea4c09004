/**
 * The TOTP secrets of entities, at `shared/identity/mfa/secret/<entity>/<method>`. They are deleted with their entity. The secret
 * of a deleted method is never read again.
 */
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { ROOT } from '../keys.ts';
import { methodById, type TotpSettings } from './methods.ts';

export const SECRETS = `${ROOT}mfa/secret/`;

/** A secret has its own copy of the settings, because the user's app does not learn of a change of the method. */
export type MfaSecret = TotpSettings & {
  /** Random. Used passcodes and failed attempts are stored under it, so they follow the secret through a merge. */
  readonly id: string;
  /** base64. Secret. */
  readonly secret: string;
  /** ms since 1970. */
  readonly creationTime: number;
};

/** By the ID of the method. */
export type MfaSecrets = Readonly<Record<string, MfaSecret>>;

/** The storage key of an entity's MFA secret. With no method it is the prefix of all secrets of the entity. */
export const secretKey = (entityId: string, methodId = ''): string => `${SECRETS}${entityId}/${methodId}`;

export function getSecret(tx: ReadTx, entityId: string, methodId: string): Promise<MfaSecret | undefined> {
  return getJson<MfaSecret>(tx, secretKey(entityId, methodId));
}

/** Never replaces a secret. */
export async function addSecrets(tx: Tx, entityId: string, secrets: MfaSecrets): Promise<void> {
  for (const [methodId, secret] of Object.entries(secrets)) {
    const key = secretKey(entityId, methodId);
    if ((await tx.get(key)) === undefined) putJson(tx, key, secret);
  }
}

export async function deleteSecrets(tx: Tx, entityId: string): Promise<void> {
  for (const methodId of await tx.list(secretKey(entityId))) tx.delete(secretKey(entityId, methodId));
}

/** Copies the secrets of `from` that `to` lacks. Returns the IDs of the existing methods for which both have one. */
export async function inheritSecrets(tx: Tx, from: string, to: string): Promise<readonly string[]> {
  const clashes: string[] = [];
  for (const methodId of await tx.list(secretKey(from))) {
    if ((await getSecret(tx, to, methodId)) === undefined)
      putJson(tx, secretKey(to, methodId), await getSecret(tx, from, methodId));
    else if ((await methodById(tx, methodId)) !== undefined) clashes.push(methodId);
  }
  return clashes;
}
