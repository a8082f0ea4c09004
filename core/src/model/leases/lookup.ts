/** Loads a lease by its ID. A secret's lease is found until it is revoked, even when overdue. */

import { getJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import type { TokenDeps } from '../tokens/deps.ts';
import { leaseKey } from '../tokens/keys.ts';
import { lookupTokenById } from '../tokens/lookup.ts';
import type { AfterFailover } from '../tokens/token.ts';
import { leaseAfterFailover } from './grace.ts';
import type { Lease, LeaseRow, SecretLease } from './lease.ts';

/** The lease of a secret or a token, as failovers have left it. */
export async function getLease(
  tx: ReadTx,
  deps: TokenDeps,
  id: string,
): Promise<AfterFailover<Lease> | undefined> {
  const row = await getJson<LeaseRow>(tx, leaseKey(id));
  if (row?.kind === 'secret') return leaseAfterFailover(tx, row, deps.env.clock.now(), deps);
  const token = row && (await lookupTokenById(tx, deps, row.tokenId));
  if (token?.expireTime === undefined) return undefined;
  const { path, expireTime, renewable, graceEnd } = token;
  return { kind: 'auth', path, expireTime, renewable, token, ...(graceEnd && { graceEnd }) };
}

/** The lease of a secret with its stored times, for a write. */
export async function storedLease(tx: ReadTx, id: string): Promise<SecretLease | undefined> {
  const row = await getJson<LeaseRow>(tx, leaseKey(id));
  return row?.kind === 'secret' ? row : undefined;
}
