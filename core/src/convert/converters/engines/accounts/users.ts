/**
 * Converts the dynamic users that a Vault or OpenBao cluster has created in an external system. Unlike the names that Holdfast
 * generates, theirs do not show who created them. So an engine deletes such a user only while it has a storage entry for it.
 */

import { limitsOf } from '../../../../backends/accounts/life.ts';
import { setUserState, type UserId } from '../../../../backends/accounts/serials.ts';
import type { TtlLimits } from '../../../../model/tokens/ttl.ts';
import type { Item } from '../../../contract/converter.ts';
import { sha256Hex } from '../entries.ts';

/**
 * Creates the storage entry for the user of the lease or write-ahead entry `id`. Each user gets its own epoch, so no counter is
 * shared, and the engine checks the external system for renewals after the snapshot, as it does for a former primary's users.
 */
export function adoptUser(item: Item, connection: string, id: string): UserId & { readonly isUnique: false } {
  const user = { connection, epoch: `converted-${sha256Hex(item, id).slice(0, 32)}`, serial: 0 };
  setUserState(item.view, user, 'leased');
  return { ...user, isUnique: false };
}

/**
 * Handles a lease whose user cannot be revoked, because its connection or role at `path` was not converted. Returns 'closed' if
 * that item was kept in a disabled form. Otherwise the lease is dropped, with a note.
 */
export async function leaveUser(item: Item, path: string): Promise<'closed' | undefined> {
  if (await item.isClosed(path)) return 'closed';
  item.note(path, 'it is not converted, and neither are its leases; delete their users manually');
  return undefined;
}

/** Returns the default and maximum lease TTL of the item's mount. */
export function leaseLimitsOf({ mount, config }: Item): TtlLimits {
  return limitsOf(mount, { defaultTtlMs: config.defaultLeaseTtlMs, maxTtlMs: config.maxLeaseTtlMs });
}
