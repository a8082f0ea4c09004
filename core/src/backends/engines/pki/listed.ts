/**
 * Looks up an issuer's revocations for the CRLs and the OCSP responder. A unified CRL covers all clusters of a performance
 * replication set. Each revocation has an index key, `listed/<CA>/<serial>/<seconds>`.
 */

import type { CrlEntry } from '../../../base/x509/write-crl.ts';
import { isSplit } from '../../../model/mounts/split-view.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { authorityOf, getCatalog, type Issuer } from './catalog.ts';
import { wholeSeconds } from './settings.ts';
import { listsOf } from './stored.ts';
import { UNIFIED_PREFIX } from './unified.ts';

/**
 * Returns the prefixes of an issuer's `<serial>/<seconds>` keys. A unified CRL includes this cluster's own too, which it may not
 * have reported yet.
 */
export function listedPrefixes(issuer: Issuer, isUnified: boolean): readonly string[] {
  const own = listsOf(issuer).map((list) => `listed/${list}/`);
  return isUnified ? [...own, ...own.map((prefix) => UNIFIED_PREFIX + prefix)] : own;
}

/** The revoked issuers that `issuer` signed. In a replication set, only the cluster that revoked one has it below `listed/`. */
export async function revokedIssuers(view: ReadTx, issuer: Issuer): Promise<readonly CrlEntry[]> {
  if (!isSplit(view)) return [];
  const { issuers } = await getCatalog(view);
  const signers = issuers.filter((one) => authorityOf(one) === authorityOf(issuer)).map(({ id }) => id);
  return issuers.flatMap(({ id, parents, serial, revocationTime }) =>
    revocationTime !== undefined && parents.some((parent) => parent !== id && signers.includes(parent))
      ? [{ serial: BigInt(`0x${serial}`), time: 1000 * wholeSeconds(revocationTime) }]
      : [],
  );
}
