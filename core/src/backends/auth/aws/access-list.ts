/**
 * The identity access list, and auth/<mount>/identity-accesslist. Every process on an instance can read its identity document,
 * so the first login fixes a nonce that later ones must repeat. Each cluster of a performance replication set has its own list.
 */

import { awsAuthAccessEntry, awsAuthAccessList } from '@holdfast/api/endpoints/aws-auth';
import type { Migrated } from '../../../base/as-migrated.ts';
import { displayTime } from '../../../base/as-migrated.ts';
import { equalConstantTime, utf8 } from '../../../base/bytes.ts';
import { badRequest } from '../../../base/refusal.ts';
import { deleting, type Route, routes } from '../../../model/logical/context.ts';
import { namesIn } from '../../../model/logical/page.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';

export type AccessEntry = Migrated & {
  readonly role: string;
  /** Secret. Empty when the instance may not log in again. */
  readonly nonce: string;
  readonly isSingleLogin: boolean;
  /** The `pendingTime` of the newest identity document that has logged in. */
  readonly pendingTime: string;
  /** ms since 1970. An entry counts until a tidy removes it, also after it has expired. */
  readonly creationTime: number;
  readonly lastUpdatedTime: number;
  readonly expirationTime: number;
};

export const ACCESS_LIST = 'identity-accesslist/';

export function getAccessEntry(view: ReadTx, instanceId: string): Promise<AccessEntry | undefined> {
  return getJson<AccessEntry>(view, ACCESS_LIST + instanceId);
}

export function putAccessEntry(view: Tx, instanceId: string, entry: AccessEntry): void {
  putJson(view, ACCESS_LIST + instanceId, entry);
}

/** Throws Refusal 400 unless the instance of `entry` may log in again with this nonce and document. */
export function checkReauthentication(
  entry: AccessEntry,
  given: { readonly nonce: string; readonly pendingTime: string },
  allowMigration: boolean,
): void {
  if (entry.isSingleLogin || entry.nonce === '') throw badRequest('reauthentication is disabled');
  const newerByMs = Date.parse(given.pendingTime) - Date.parse(entry.pendingTime);
  if (!equalConstantTime(utf8(given.nonce), utf8(entry.nonce))) {
    if (!allowMigration) throw badRequest('client nonce mismatch');
    if (!(newerByMs > 0)) throw badRequest('client nonce mismatch and instance meta-data incorrect');
  }
  if (newerByMs < 0) throw badRequest('instance meta-data is older than the one used for previous login');
}

export const accessListRoutes: readonly Route[] = [
  ...routes(awsAuthAccessList, () => ({ list: namesIn(ACCESS_LIST) })),
  ...routes(awsAuthAccessEntry, () => ({
    async read({ view, fields }) {
      const entry = await getAccessEntry(view, fields.instance_id);
      if (entry === undefined) return {};
      return {
        data: {
          role: entry.role,
          client_nonce: entry.nonce,
          disallow_reauthentication: entry.isSingleLogin,
          pending_time: entry.pendingTime,
          creation_time: displayTime(entry, 'creationTime'),
          last_updated_time: displayTime(entry, 'lastUpdatedTime'),
          expiration_time: displayTime(entry, 'expirationTime'),
        },
      };
    },
    delete: deleting(({ fields }) => ACCESS_LIST + fields.instance_id),
  })),
];
