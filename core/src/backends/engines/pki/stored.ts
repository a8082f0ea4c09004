/**
 * Issued certificates and their revocations. An issuance writes one entry and reads none of them, however many there are.
 *
 *   certs/<serial>                     DER
 *   revoked/<serial>                   Revocation
 *   listed/<list>/<serial>/<seconds>   nothing: the keys alone give a CRL or an OCSP response
 *
 * `<list>` identifies a CA. If a certificate's issuer is deleted, it is the hash of the issuer's name, and applies to every
 * issuer of that name.
 */

import type { Migrated } from '../../../base/as-migrated.ts';
import type { Bytes } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import { rfc3339 } from '../../../base/time.ts';
import { type Certificate, readCertificate } from '../../../base/x509/certificate.ts';
import type { CrlEntry } from '../../../base/x509/write-crl.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import type { Page } from '../../../model/logical/page.ts';
import type { Json } from '../../../model/logical/request.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { authorityOf, type Catalog, type Issuer } from './catalog.ts';
import { serialHex } from './encoding.ts';
import { wholeSeconds } from './settings.ts';

export const CERTIFICATE_PREFIX = 'certs/';
export const REVOKED_PREFIX = 'revoked/';
export const METADATA_PREFIX = 'metadata/';

export type Revocation = Migrated & {
  readonly time: number;
  readonly notAfter: number;
  readonly list: string;
  /** Present while the certificate is unknown (lost.ts): the other lists that have its serial number. */
  readonly otherLists?: readonly string[] | undefined;
};

export function putCertificate(view: Tx, serial: bigint, der: Bytes): void {
  view.put(CERTIFICATE_PREFIX + serialHex(serial), der);
}

export async function getCertificate(
  view: ReadTx,
  serial: string | undefined,
): Promise<Certificate | undefined> {
  const der = serial === undefined ? undefined : await view.get(CERTIFICATE_PREFIX + serial);
  return der && readCertificate(der);
}

export function getRevocation(view: ReadTx, serial: string): Promise<Revocation | undefined> {
  return getJson<Revocation>(view, REVOKED_PREFIX + serial);
}

export function listedKey(serial: string, revocation: Revocation): string {
  return `listed/${revocation.list}/${serial}/${wholeSeconds(revocation.time)}`;
}

/** Returns one of 256 lists that appear on no CRL. They count the revocations of unknown certificates, each in a short scan. */
export function unknownList(serial: string): string {
  return `unknown-${serial.slice(-2)}`;
}

/** Returns all index keys of a revocation, one for each list that has it. */
export function listedKeys(serial: string, revocation: Revocation): readonly string[] {
  const { otherLists } = revocation;
  return [revocation.list, ...(otherLists ? [...otherLists, unknownList(serial)] : [])]
    .filter((list) => list !== '')
    .map((list) => listedKey(serial, { ...revocation, list }));
}

/** Parses an index key into a CRL entry. */
export function listedEntry(key: string): CrlEntry {
  const [serial, seconds] = key.split('/').slice(-2);
  return { serial: BigInt(`0x${serial}`), time: 1000 * Number(seconds) };
}

/** Returns the `<list>` values whose revocations belong on an issuer's CRL. */
export function listsOf(issuer: Issuer): readonly string[] {
  return [authorityOf(issuer), issuer.subjectHash];
}

export function issuerOfRevocation({ issuers }: Catalog, { list }: Revocation): Issuer | undefined {
  return issuers.find((issuer) => listsOf(issuer).includes(list));
}

export function shownRevocation(ms: number | undefined, text?: string): Json {
  return {
    revocation_time: wholeSeconds(ms ?? 0),
    revocation_time_rfc3339: ms === undefined ? '' : (text ?? rfc3339(ms)),
  };
}

const PAGE_KEYS_MAX = 256;

/** Yields the keys under a prefix in pages. Each page has its own transaction, so new certificates restart nothing. */
export async function* keyPages(
  { read, env }: Pick<ExternalContext, 'read' | 'env'>,
  prefix: string,
  page: Page = {},
): AsyncGenerator<readonly string[]> {
  const pace = paceOf(env);
  let after = page.after && prefix + page.after;
  for (let left = page.limit ?? Number.POSITIVE_INFINITY; left > 0; left -= PAGE_KEYS_MAX) {
    const keys = await read((view) => view.scan(prefix, Math.min(left, PAGE_KEYS_MAX), after));
    yield keys;
    if (keys.length < PAGE_KEYS_MAX) return;
    after = keys.at(-1);
    await pace();
  }
}
