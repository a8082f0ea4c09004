/**
 * Put-back for the TLS certificate auth method: reapplies a CRL write that a failover lost. A CRL is stored as `crl/<name>` and
 * as groups of serial numbers at `serials/<group>/<name>`, which are put back together.
 */
import { toHex } from '../../../base/bytes.ts';
import { eachSerial } from '../../../base/x509/revocation-list.ts';
import {
  copyingBy,
  type LostRows,
  onlyRow,
  type PutBack,
  type PutBackContext,
  REVOKES,
} from '../../../model/logical/lost-writes.ts';
import { deleteList, getOrigin, SERIALS } from './lists.ts';

const nameOf = (key: string) => /^(?:crl|serials\/[^/]+)\/(.+)$/.exec(key)?.[1];

/** Copies the lost CRL over this cluster's. Every write but a deletion counts as a restriction, since it may revoke certificates. */
export const crlPutBack: PutBack = {
  kind: 'crl',
  withMount: true,
  pathOf(key) {
    const name = nameOf(key);
    return name && `crls/${name}`;
  },
  plan: copyingBy(async ({ view, untouched }, rows, copy) => {
    const name = nameOf(onlyRow(rows)[0]) ?? '';
    // If this cluster has changed the CRL since, delete its version first: it may have groups that the lost one lacks.
    const here = untouched ? undefined : await getOrigin(view, name);
    if (here !== undefined) deleteList(view, name, here);
    await copy();
  }),
  async restrictions(at, rows, { action }) {
    if (action !== 'write') return [];
    return [(await keepsSerials(at, rows)) ? REVOKES : { isCredential: true }];
  },
};

/** Whether the lost CRL lists every certificate that this cluster's does. */
async function keepsSerials({ view }: PutBackContext, rows: LostRows): Promise<boolean> {
  for (const [key, lost] of rows) {
    const here = key.startsWith(SERIALS) ? await view.get(key) : undefined;
    if (here === undefined) continue;
    const listed = new Set(lost ? [...eachSerial(lost)].map((serial) => toHex(serial)) : []);
    for (const serial of eachSerial(here)) if (!listed.has(toHex(serial))) return false;
  }
  return true;
}
