/**
 * Remembers the IDs of revoked performance secondaries. Their paths filters still matter: a cluster that missed the revocation
 * and takes over would accept such a secondary, and trust its report of its filter.
 */
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';

const REVOKED_KEY = 'local/replication/performance/revoked-ids';
const IDS_MAX = 1000;

export async function noteRevoked(tx: Tx, id: string): Promise<void> {
  const others = (await revokedIds(tx)).filter((other) => other !== id);
  putJson(tx, REVOKED_KEY, [...others, id].slice(-IDS_MAX));
}

export async function wasRevoked(tx: ReadTx, id: string): Promise<boolean> {
  return (await revokedIds(tx)).includes(id);
}

async function revokedIds(tx: ReadTx): Promise<readonly string[]> {
  return (await getJson<readonly string[]>(tx, REVOKED_KEY)) ?? [];
}
