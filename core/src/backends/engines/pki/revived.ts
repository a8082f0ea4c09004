/**
 * Finds certificates that are valid again because a failover lost their revocation, including those whose issuance was lost too.
 * `revoke` puts them on the CRL again.
 */

import type { FindRevived } from '../../../model/logical/lost-writes.ts';
import { mountRequestPath } from '../../../model/mounts/mount.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { withColons } from './encoding.ts';
import { isOnList, replaceRevocation } from './revocation.ts';
import { getRevocation, REVOKED_PREFIX, type Revocation } from './stored.ts';

export const pkiRevived: FindRevived = async (at, key, lost) => {
  if (!key.startsWith(REVOKED_PREFIX) || lost === undefined) return undefined;
  const serial = key.slice(REVOKED_PREFIX.length);
  const revocation = parseJsonEntry<Revocation>(lost);
  const now = at.env.clock.now();
  const here = await getRevocation(at.view, serial);
  const isRevoked = here !== undefined && (here.otherLists === undefined || isOnList(here, revocation.list));
  if (revocation.notAfter <= now || isRevoked) return undefined;
  return {
    kind: 'certificate',
    name: withColons(serial),
    path: `${mountRequestPath(at.mount)}cert/${withColons(serial)}`,
    revoke: () => replaceRevocation(at, serial, here, revocation),
  };
};
