/** The stored form of a static role: an existing IAM user whose access key the engine rotates. The key has an entry of its own. */

import { awsStaticRole } from '@holdfast/api/endpoints/aws';
import type { Migrated } from '../../../base/as-migrated.ts';
import type { AwsKeys } from '../../../base/aws.ts';
import { badRequest } from '../../../base/refusal.ts';
import { type Entry, rowsOf, SAME } from '../../../model/logical/field-table.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { AT_ONCE, setPlan } from '../../accounts/agenda.ts';

const field = rowsOf(awsStaticRole.fields);

export const STATIC_ROLE_FIELDS = {
  username: field('username', { vault: SAME }),
  periodMs: field('rotation_period', { vault: SAME }),
  assumeRoleArn: field('assume_role_arn', { vault: SAME }),
  sessionName: field('assume_role_session_name', { vault: SAME }),
  externalId: field('external_id', { vault: SAME }),
};

/** An IAM user, and the IAM role through which the engine manages it. The strings are empty if there is no such role. */
export type ManagedUser = Omit<Entry<typeof STATIC_ROLE_FIELDS>, 'periodMs'>;

export type StaticRole = Entry<typeof STATIC_ROLE_FIELDS> & {
  /** Distinguishes the user from a later one with the same name. */
  readonly userId: string;
  /** The keys that the user had when the role was created. */
  readonly priorKeyIds: readonly string[];
};

export type StaticKey = Migrated & {
  readonly keys: AwsKeys;
  /** The key that the role issued before; it stays valid for one more period. */
  readonly previousKeyId?: string;
  /** When it was created, and when it is rotated; ms since 1970. */
  readonly time: number;
  readonly expireTime: number;
  /**
   * The epoch in which the key was stored. In any other epoch, finding a newer key of the user in AWS postpones the rotation
   * once.
   */
  readonly epoch: string;
  /** The epoch in which the key was imported. It is used while `epoch` is empty. */
  readonly importEpoch?: string | undefined;
};

/** The keys of a deleted role, until AWS has deleted them. */
export type RetiredKeys = {
  readonly role: StaticRole;
  readonly keyIds: readonly string[];
  /** When the newest was created. Version 0.2.0 did not store it. */
  readonly time?: number;
};

export const STATIC_ROLES = 'static-role/';
export const STATIC_KEYS = 'static-key/';
export const RETIRED = 'retired/';

export function getStaticRole(view: ReadTx, name: string): Promise<StaticRole | undefined> {
  return getFrozenJson(view, STATIC_ROLES + name);
}

export function getStaticKey(view: ReadTx, name: string): Promise<StaticKey | undefined> {
  return getFrozenJson(view, STATIC_KEYS + name);
}

/** Refuses a user that another static role manages: two roles would delete each other's keys. */
export async function refuseSharedUser(
  view: ReadTx,
  name: string,
  { userId, username }: StaticRole,
): Promise<void> {
  for (const other of await view.list(STATIC_ROLES)) {
    if (other !== name && (await getStaticRole(view, other))?.userId === userId)
      throw badRequest(`the static role "${other}" already manages the IAM user ${username}`);
  }
}

/** Deletes the role. Returns the name under RETIRED at which its keys await deletion. */
export async function retireRole(view: Tx, name: string): Promise<string | undefined> {
  const [role, key] = [await getStaticRole(view, name), await getStaticKey(view, name)];
  if (role === undefined) return undefined;
  view.delete(STATIC_ROLES + name);
  view.delete(STATIC_KEYS + name);
  await setPlan(view, `static/${name}`, undefined);
  if (key === undefined) return undefined;
  const { accessKeyId: id } = key.keys;
  const retired: RetiredKeys = {
    role,
    time: key.time,
    keyIds: [id, ...(key.previousKeyId ? [key.previousKeyId] : [])],
  };
  putJson(view, RETIRED + id, retired);
  await setPlan(view, `retired/${id}`, AT_ONCE);
  return id;
}
