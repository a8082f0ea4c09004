/** Reads lease IDs and login roles from storage, for counting leases against quotas (`lease-tally.ts`). */

import type { Backend } from '../../../model/logical/backend.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import { findMountInCluster } from '../../../model/mounts/table.ts';
import { LEASE_PREFIX, leaseKey, TOKEN_LEASE_ID_PATTERN, tokenKey } from '../../../model/tokens/keys.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import { scanKeys } from '../../../storage/barrier/listing.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { Core } from '../core.ts';
import type { LeaseSource } from './lease-tally.ts';

/** The backends are loaded after the start. */
export type SourceDeps = Pick<Core, 'barrier' | 'store'> & { readonly backends: () => readonly Backend[] };

/** The role of the login that made a token, or ''. */
export async function roleOfToken(
  tx: ReadTx,
  backends: readonly Backend[],
  token: TokenEntry,
): Promise<string> {
  const found = token.mountPath === '' ? undefined : await findMountInCluster(tx, token.mountPath);
  return (found && backendAt(backends, found.mount)?.roleOfToken?.(token)) ?? '';
}

export function leaseSource(core: SourceDeps): LeaseSource {
  const { ledger } = core.barrier;
  return {
    async page(prefix, after, limit) {
      // The read is not checked for conflicts: under load it would never succeed, and the caller accounts for concurrent changes.
      const reading = ledger.begin();
      const behind = after === undefined ? undefined : leaseKey(after);
      const keys = await scanKeys((range) => reading.range(range), leaseKey(prefix), limit, behind);
      // A commit is visible in storage before the ledger's listeners learn of it, so wait until they have.
      await ledger.writerAccess().settled();
      return keys.map((key) => key.slice(LEASE_PREFIX.length));
    },
    roles: (ids) =>
      core.store.read((tx) => Promise.all(ids.map((id) => roleOfLease(tx, core.backends(), id)))),
  };
}

async function roleOfLease(tx: ReadTx, backends: readonly Backend[], id: string): Promise<string> {
  const tokenId = TOKEN_LEASE_ID_PATTERN.exec(id)?.[1];
  const token = tokenId === undefined ? undefined : await getJson<TokenEntry>(tx, tokenKey(tokenId));
  return token === undefined ? '' : roleOfToken(tx, backends, token);
}
