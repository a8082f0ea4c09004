/**
 * Converts a PKI mount's certificates, revocations and CRL numbers from Vault or OpenBao (the source). Each certificate and
 * revocation writes only its own entries. The catalog lists the mount's issuers and keys. A revocation's `list` identifies the
 * CRL that it belongs on, and `otherLists` is set only if its certificate is unknown.
 */

import {
  authorityOf,
  findIssuer,
  getCatalog,
  type Issuer,
  issuerCertificate,
} from '../../../../backends/engines/pki/catalog.ts';
import { JUMP_MIN } from '../../../../backends/engines/pki/crl-number.ts';
import { continueLists } from '../../../../backends/engines/pki/crl-store.ts';
import { parseSerial, withColons } from '../../../../backends/engines/pki/encoding.ts';
import {
  putRevocation,
  recordIssuerRevocation,
  revocationOf,
} from '../../../../backends/engines/pki/revocation.ts';
import {
  CERTIFICATE_PREFIX,
  getRevocation,
  type Revocation,
} from '../../../../backends/engines/pki/stored.ts';
import { displayTime, withTimeTexts } from '../../../../base/as-migrated.ts';
import { readCertificate } from '../../../../base/x509/certificate.ts';
import type { Item, Section } from '../../../contract/converter.ts';
import { Unconvertible } from '../../../source/storage.ts';
import { jsonOf, Stored } from '../../../source/stored.ts';
import { isStandIn } from './stand-in.ts';

const LISTS = ['crl', 'crls/', 'delta-wal/', 'unified-crls/', 'unified-delta-wal/'];

export const certificateSections: readonly Section[] = [
  { entries: 'certs/', path: (name) => `cert/${name.replaceAll('-', ':')}`, convert: convertCertificate },
  { entries: 'config/issuer/', convert: convertIssuerRevocation },
  {
    entries: 'revoked/',
    path: (name) => `certs/revoked/${name.replaceAll('-', ':')}`,
    convert: convertRevocation,
  },
  { entries: 'crls/config', convert: convertListNumbers },
  ...LISTS.map((entries) => ({ entries, skipped: 'CRLs are built from the revocations' })),
];

/** Parses the serial number in a storage key. Vault writes hyphens between the bytes, and once wrote colons. */
export function serialOf(name: string): string {
  const serial = parseSerial(name);
  if (serial === undefined) throw new Unconvertible('its serial number is not hexadecimal');
  return serial;
}

export function withHyphens(serial: string): string {
  return withColons(serial).replaceAll(':', '-');
}

/** Returns the revocation time in ms. Old entries have only whole seconds. */
export function revocationTimeOf(stored: Stored): number {
  const seconds = stored.number('revocation_time');
  return stored.time('revocation_time_utc') ?? 1000 * seconds;
}

/** Copies a certificate. An empty entry is skipped, here and below `revoked/`, because Vault's tidy deletes it. */
async function convertCertificate({ view, name, value }: Item): Promise<void> {
  if (value.length > 0) view.put(CERTIFICATE_PREFIX + serialOf(name), value);
}

/** Converts an issuer's revocation. It runs after all issuers, since it belongs to the parent's CRL. */
async function convertIssuerRevocation(item: Item): Promise<void> {
  const catalog = await getCatalog(item.view);
  const issuer = findIssuer(catalog, item.name);
  if (issuer?.revocationTime === undefined) return;
  const parent = catalog.issuers.find(({ id }) => id !== issuer.id && issuer.parents.includes(id));
  await recordIssuerRevocation(
    item,
    await issuerCertificate(item.view, issuer),
    parent,
    issuer.revocationTime,
    displayTime(issuer, 'revocationTime'),
  );
}

async function convertRevocation(item: Item): Promise<void> {
  const { view } = item;
  const serial = serialOf(item.name);
  const known = await getRevocation(view, serial);
  if (item.value.length === 0 || (known !== undefined && known.otherLists === undefined)) return;
  const stored = item.stored();
  const certificate = readCertificate(stored.bytes('certificate_bytes'));
  if (certificate === undefined) throw new Unconvertible('its certificate cannot be parsed');
  const time = revocationTimeOf(stored);
  // Where Vault has found the issuer, no signature has to be verified.
  const issuer = findIssuer(await getCatalog(view), stored.text('issuer_id'));
  if (isStandIn(certificate))
    return putRevocation(view, serial, unknownRevocation(known, time, certificate.notAfter, issuer));
  const revocation = issuer
    ? { time, notAfter: certificate.notAfter, list: authorityOf(issuer) }
    : await revocationOf(item, certificate, time);
  putRevocation(view, serial, withTimeTexts(revocation, { time: stored.text('revocation_time_utc') }));
}

/**
 * Merges a revocation whose certificate is a placeholder from a Holdfast export. Such an export writes one entry for each CRL
 * that has the serial number.
 */
function unknownRevocation(
  known: Revocation | undefined,
  time: number,
  notAfter: number,
  issuer: Issuer | undefined,
): Revocation {
  const lists = [known?.list, ...(known?.otherLists ?? []), issuer && authorityOf(issuer)];
  const [list = '', ...otherLists] = new Set(lists.flatMap((one) => one || []));
  return { time: known?.time ?? time, notAfter, list, otherLists };
}

/**
 * Converts the CRL numbers. They are raised by JUMP_MIN, because clients may have CRLs from after the snapshot. The other fields
 * describe the source's CRLs.
 */
async function convertListNumbers({ view, value }: Item): Promise<void> {
  const stored = new Stored(jsonOf(value));
  for (const issuer of (await getCatalog(view)).issuers) {
    const list = stored.object('issuer_id_crl_map').text(issuer.id);
    await continueLists(view, issuer, stored.object('crl_number_map').number(list) + JUMP_MIN);
  }
}
