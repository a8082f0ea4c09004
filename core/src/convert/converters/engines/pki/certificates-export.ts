/**
 * Exports a PKI mount's certificates and revocations to Vault or OpenBao (the target). In Holdfast, a revocation's `list`
 * identifies the CRL that it belongs on. `authorityOf` gives the `list` of an issuer. A stand-in is an unsigned placeholder for a
 * revoked certificate that Holdfast does not store.
 *
 * A revocation of the target names one issuer. OCSP finds it by its key, and responds for that issuer, or for all if it names
 * none. A CRL is built from all entries, whatever their keys. So a serial number that belongs on further CRLs gets one more entry
 * for each, whose key has leading zeros.
 */

import { canSign } from '../../../../backends/engines/pki/authority.ts';
import {
  authorityOf,
  type Catalog,
  findIssuer,
  getCatalog,
  type Issuer,
  issuerCertificate,
  keyOfIssuer,
} from '../../../../backends/engines/pki/catalog.ts';
import { serialHex, withColons } from '../../../../backends/engines/pki/encoding.ts';
import { isOnList } from '../../../../backends/engines/pki/revocation.ts';
import { wholeSeconds } from '../../../../backends/engines/pki/settings.ts';
import {
  CERTIFICATE_PREFIX,
  getCertificate,
  getRevocation,
  listedEntry,
  METADATA_PREFIX,
  REVOKED_PREFIX,
  type Revocation,
} from '../../../../backends/engines/pki/stored.ts';
import {
  OUTBOX_PREFIX,
  QUEUE_PREFIX,
  UNIFIED_PREFIX,
  UNIFIED_REVOKED_PREFIX,
  type UnifiedRevocation,
} from '../../../../backends/engines/pki/unified.ts';
import { displayTime } from '../../../../base/as-migrated.ts';
import { sameValue, toBase64 } from '../../../../base/bytes.ts';
import { paceOf } from '../../../../base/pace.ts';
import type { Certificate } from '../../../../base/x509/certificate.ts';
import type { Json } from '../../../../model/logical/request.ts';
import type { ExportItem, ExportSection } from '../../../contract/exporter.ts';
import { fieldsOf, goTimeOf } from '../../../contract/fields.ts';
import { Unconvertible } from '../../../source/storage.ts';
import { withHyphens } from './certificates.ts';
import { standIn } from './stand-in.ts';

/** The issuer that represents a CA in the target, and the number of leading zeros of its further entries. */
type CrlIssuer = { readonly issuer: Issuer; readonly hasKey: boolean; readonly zeros: number };

/** RFC 5280, 4.1.2.5. */
const NO_EXPIRY = Date.UTC(9999, 11, 31, 23, 59, 59);

const revokedPath = (serial: string) => `certs/revoked/${withColons(serial)}`;

export const certificateExports: readonly ExportSection[] = [
  {
    keys: CERTIFICATE_PREFIX,
    path: (serial) => `cert/${withColons(serial)}`,
    export: exportCertificate,
    ifLeftOut: 'nothing',
  },
  {
    keys: METADATA_PREFIX,
    path: (serial) => `cert-metadata/${withColons(serial)}`,
    export: () => Promise.reject(new Unconvertible('the target stores no cert_metadata; read it first')),
    ifLeftOut: 'nothing',
  },
  { keys: REVOKED_PREFIX, path: revokedPath, export: exportRevocation, ifLeftOut: 'mount' },
  { keys: 'listed/', export: exportListed, ifLeftOut: 'mount' },
  { keys: UNIFIED_REVOKED_PREFIX, path: revokedPath, export: exportUnified, ifLeftOut: 'mount' },
  { keys: UNIFIED_PREFIX, skipped: 'an index of the revocations of all clusters' },
  { keys: QUEUE_PREFIX, export: reportPendingRevocation, ifLeftOut: 'mount' },
  { keys: `${OUTBOX_PREFIX}requested/`, export: reportPendingRevocation, ifLeftOut: 'mount' },
  { keys: OUTBOX_PREFIX, skipped: 'reports of revocations that this cluster has stored' },
];

/** Returns the target's two fields for a revocation time. `text` is its original formatting, if there is one. */
export function revocationTimeFields(time: number | undefined, text: string | undefined): Json {
  return { revocation_time: wholeSeconds(time ?? 0), revocation_time_utc: text ?? goTimeOf(time) };
}

/**
 * Writes a revocation entry for each revoked issuer. The target puts such an issuer on the CRL of its parent by itself, but its
 * OCSP responder needs an entry.
 */
export async function exportRevokedIssuers(item: ExportItem, catalog: Catalog): Promise<void> {
  const pace = paceOf(item.env);
  for (const issuer of catalog.issuers) {
    const { id, serial, parents, revocationTime: time } = issuer;
    const parent = findIssuer(catalog, parents.find((one) => one !== id) ?? '');
    if (time === undefined || parent === undefined) continue;
    const certificate = await issuerCertificate(item.view, issuer);
    const revocation = { time, notAfter: certificate.notAfter, list: authorityOf(parent) };
    await putUnlessLocal(item, serial, revocation, certificate);
    await pace();
  }
}

async function exportCertificate(item: ExportItem): Promise<void> {
  item.put(`certs/${withHyphens(item.name)}`, item.value);
  // Vault's own choice among the issuers of one CA is arbitrary too.
  item.verify(`cert/${withColons(item.name)}`, { except: ['issuer_id'] });
}

async function exportRevocation(item: ExportItem): Promise<void> {
  const certificate = await getCertificate(item.view, item.name);
  await putEntries(item, item.name, item.json<Revocation>(), certificate, true);
  if (certificate !== undefined) item.verify(`cert/${withColons(item.name)}`, { except: ['issuer_id'] });
}

/**
 * Exports a `listed/` entry, which is one line of a CRL. Nearly all repeat a revocation, but that of an imported issuer has no
 * other entry once the issuer is deleted.
 */
async function exportListed(item: ExportItem): Promise<void> {
  const [list = ''] = item.name.split('/');
  const entry = listedEntry(item.name);
  const serial = serialHex(entry.serial);
  const signers = (await crlIssuersOf(item)).get(list)?.map(({ issuer }) => issuer.id) ?? [];
  if (signers.length === 0) return;
  const revokedIssuers = await item.once('revoked issuers', async () =>
    (await getCatalog(item.view)).issuers.filter(({ revocationTime }) => revocationTime !== undefined),
  );
  const isOfIssuer = ({ serial: own, parents }: Issuer) =>
    own === serial && parents.some((id) => signers.includes(id));
  if (!revokedIssuers.some(isOfIssuer))
    await putUnlessLocal(item, serial, { time: entry.time, notAfter: NO_EXPIRY, list }, undefined);
}

/** Exports a unified revocation. The target has no unified CRL, so its own CRL lists these. */
async function exportUnified(item: ExportItem): Promise<void> {
  const stored = await getCertificate(item.view, item.name);
  for (const { cluster: _, ...revocation } of item.json<readonly UnifiedRevocation[]>()) {
    const isStored = revocation.otherLists !== undefined || stored?.notAfter === revocation.notAfter;
    await putUnlessLocal(item, item.name, revocation, isStored ? stored : undefined);
  }
}

async function reportPendingRevocation(item: ExportItem): Promise<void> {
  if ((await getRevocation(item.view, item.name)) === undefined)
    item.report(
      'loss',
      'the request for a cross-cluster revocation is still pending, and the target has no queue; wait for it, or revoke the certificate itself',
      `certs/revocation-queue/${withColons(item.name)}`,
    );
}

/**
 * Exports a revocation unless one below `revoked/` already covers it. It may also share its serial number with a certificate of
 * another CA.
 */
async function putUnlessLocal(
  item: ExportItem,
  serial: string,
  revocation: Revocation,
  certificate: Certificate | undefined,
): Promise<void> {
  const local = await getRevocation(item.view, serial);
  // One without its certificate has a random serial number, which no other CA uses.
  if (local && (revocation.otherLists !== undefined || isOnList(local, revocation.list))) return;
  const stored = await item.view.get(CERTIFICATE_PREFIX + serial);
  const listsBySerial = await item.once('serial numbers', () => new Map<string, string>());
  const lists = listsIn(revocation).join();
  const isFirst =
    local === undefined &&
    (stored === undefined || sameValue(stored, certificate?.der)) &&
    (listsBySerial.get(serial) ?? lists) === lists;
  if (isFirst) listsBySerial.set(serial, lists);
  await putEntries(item, serial, revocation, certificate, isFirst);
}

/** Writes the target's entries for one revocation. With `isFirst`, it gets the key without leading zeros, which OCSP reads. */
async function putEntries(
  item: ExportItem,
  serial: string,
  revocation: Revocation,
  certificate: Certificate | undefined,
  isFirst: boolean,
): Promise<void> {
  // Go cannot parse a negative serial number, and would build no CRL.
  const der = certificate && certificate.serial >= 0n ? certificate.der : undefined;
  const fields = fieldsOf(revocation, {
    time: (time) => revocationTimeFields(time, displayTime(revocation, 'time')),
    notAfter: (notAfter) => ({ certificate_bytes: toBase64(der ?? standIn(serial, notAfter)) }),
    list: { omitted: 'in issuer_id' },
    otherLists: { omitted: 'each has an entry' },
    asMigrated: { omitted: 'in revocation_time_utc' },
  });
  const put = (zeros: number, issuerId = '') =>
    item.put(`revoked/${'00-'.repeat(zeros)}${withHyphens(serial)}`, { ...fields, issuer_id: issuerId });
  const byList = await crlIssuersOf(item);
  const named = listsIn(revocation).flatMap((list) => byList.get(list) ?? []);
  // Under the name of a deleted issuer. The target finds the signer of a certificate, or lists it on the default CRL.
  if (isFirst && der && named.some(({ issuer }) => issuer.subjectHash === revocation.list)) return put(0);
  const listers = named.length > 1 ? named.filter(({ hasKey }) => hasKey) : named;
  if (isFirst && listers.length <= 1) return put(0, listers[0]?.issuer.id);
  if (isFirst) put(0);
  for (const { zeros, issuer } of listers) put(zeros, issuer.id);
  if (isFirst)
    item.report(
      'note',
      'its issuer is unknown, so it goes on every CRL; certs/revoked on the target lists it again for each, with leading zeros',
      revokedPath(serial),
    );
  else
    item.report(
      'loss',
      'two CAs use this serial number. It stays on their CRLs, but the OCSP responder of the target knows it for only one',
      revokedPath(serial),
    );
}

function listsIn({ list, otherLists = [] }: Revocation): readonly string[] {
  return [list, ...otherLists];
}

/**
 * Returns the issuers that sign each CRL, by `list`. The target ignores a revocation whose own issuer lacks the CRL signing
 * usage, even if another issuer of the CA has it.
 */
function crlIssuersOf(item: ExportItem): Promise<ReadonlyMap<string, readonly CrlIssuer[]>> {
  return item.once('listers', async () => {
    const catalog = await getCatalog(item.view);
    const rank = (issuer: Issuer) =>
      2 * Number(canSign(catalog, issuer, 'crl-signing')) + Number(canSign(catalog, issuer, 'ocsp-signing'));
    const ranked = catalog.issuers.map((issuer) => ({ issuer, rank: rank(issuer) }));
    const byList = new Map<string, CrlIssuer[]>();
    let zeros = 0;
    for (const { issuer } of ranked.sort((a, b) => b.rank - a.rank)) {
      if (byList.has(authorityOf(issuer))) continue;
      const lister = { issuer, hasKey: keyOfIssuer(catalog, issuer) !== undefined, zeros: ++zeros };
      byList.set(authorityOf(issuer), [lister]);
      byList.getOrInsert(issuer.subjectHash, []).push(lister);
    }
    return byList;
  });
}
