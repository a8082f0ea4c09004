/**
 * Records revocations. Each writes three small entries, however long the CRL is; the CRL is rebuilt when it is next read. A
 * revocation's `list` identifies the CA on whose CRL it appears. `otherLists` is set while only its serial number is known.
 */

import { displayTime, withTimeTexts } from '../../../base/as-migrated.ts';
import { EMPTY, equalConstantTime } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Certificate } from '../../../base/x509/certificate.ts';
import { isSignedBy } from '../../../base/x509/signature.ts';
import type { Response } from '../../../model/logical/request.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import {
  authorityOf,
  getCatalog,
  type Issuer,
  issuerCertificate,
  type PkiStorage,
  shortHash,
} from './catalog.ts';
import {
  crlConfig,
  hasUnified,
  missingListWarnings,
  outdateLists,
  outdateListsEverywhere,
  outdateUnified,
} from './crl-store.ts';
import { serialHex, withColons } from './encoding.ts';
import {
  CERTIFICATE_PREFIX,
  getRevocation,
  listedKey,
  listedKeys,
  REVOKED_PREFIX,
  type Revocation,
  shownRevocation,
} from './stored.ts';
import { report } from './unified.ts';

/** The issuer of this mount that signed a certificate. */
export async function signerOf(
  { view, env }: PkiStorage,
  certificate: Certificate,
): Promise<Issuer | undefined> {
  const named = shortHash(env, certificate.issuer);
  const pace = paceOf(env);
  for (const issuer of (await getCatalog(view)).issuers) {
    await pace();
    if (
      issuer.subjectHash === named &&
      (await isSignedBy(env, certificate, (await issuerCertificate(view, issuer)).publicKey))
    )
      return issuer;
  }
  return undefined;
}

/** A lease expires with its certificate, within this tolerance. */
const EXPIRED_WITHIN_MS = 2000;

/**
 * Revokes a certificate, and builds the response. An expired one only gets a warning. Throws Refusal 400 for one of the mount's
 * own issuers.
 */
export async function revokeCertificate(storage: PkiStorage, certificate: Certificate): Promise<Response> {
  const { view, env } = storage;
  const serial = serialHex(certificate.serial);
  const keyHash = shortHash(env, certificate.publicKey);
  const catalog = await getCatalog(view);
  const own = catalog.issuers.find((issuer) => issuer.serial === serial && issuer.keyHash === keyHash);
  if (own !== undefined) throw badRequest(`adding issuer (id: ${own.id}) to its own CRL is not allowed`);
  let revocation = await settledRevocation(storage, certificate);
  if (revocation === undefined) {
    const now = env.clock.now();
    if (certificate.notAfter < now + EXPIRED_WITHIN_MS)
      return {
        status: 200,
        warnings: [`certificate with serial ${withColons(serial)} already expired; refusing to add to CRL`],
      };
    revocation = await revocationOf(storage, certificate, now);
    await recordRevocation(storage, serial, revocation);
  }
  const { time, list } = revocation;
  const signers = catalog.issuers.filter((issuer) => authorityOf(issuer) === list);
  return {
    data: { ...shownRevocation(time, displayTime(revocation, 'time')), state: 'revoked' },
    warnings: missingListWarnings(catalog, signers),
  };
}

/** The revocation of a certificate. One that was recorded without the certificate now gets its issuer and its expiry. */
export async function settledRevocation(
  storage: PkiStorage,
  certificate: Certificate,
): Promise<Revocation | undefined> {
  const serial = serialHex(certificate.serial);
  const before = await getRevocation(storage.view, serial);
  if (before?.otherLists === undefined) return before;
  return replaceRevocation(storage, serial, before, await revocationOf(storage, certificate, before.time));
}

/** Replaces the stored revocation `before`, if any, with `after`, and updates its index keys. */
export async function replaceRevocation(
  storage: PkiStorage,
  serial: string,
  before: Revocation | undefined,
  after: Revocation,
): Promise<Revocation> {
  for (const key of before ? listedKeys(serial, before) : []) storage.view.delete(key);
  // On a new list it is dated now, so that it appears in the next delta CRL.
  const revocation = {
    ...after,
    time: before && isOnList(before, after.list) ? before.time : storage.env.clock.now(),
  };
  await recordRevocation(storage, serial, revocation);
  return revocation;
}

/** Whether the revocation appears on the CRL of the CA `wanted`. */
export function isOnList({ list, otherLists = [] }: Revocation, wanted: string): boolean {
  return list === wanted || otherLists.includes(wanted);
}

/** Builds the revocation record of a certificate, for the CRL of the issuer that signed it. */
export async function revocationOf(
  storage: PkiStorage,
  certificate: Certificate,
  time: number,
): Promise<Revocation> {
  const signer = await signerOf(storage, certificate);
  return {
    time,
    notAfter: certificate.notAfter,
    list: signer ? authorityOf(signer) : shortHash(storage.env, certificate.issuer),
  };
}

export function putRevocation(view: PkiStorage['view'], serial: string, revocation: Revocation): void {
  putJson(view, REVOKED_PREFIX + serial, revocation);
  for (const key of listedKeys(serial, revocation)) view.put(key, EMPTY);
}

/** Stores a revocation, marks the CRLs as out of date where needed, and queues a report for the unified CRL. */
export async function recordRevocation(
  storage: PkiStorage,
  serial: string,
  revocation: Revocation,
): Promise<void> {
  const { view } = storage;
  putRevocation(view, serial, revocation);
  if (!(await crlConfig.get(view)).auto_rebuild) outdateLists(storage);
  if (!(await hasUnified(view))) return;
  report(view, { kind: 'revoked', serial, ...revocation });
  outdateUnified(storage, 'here');
}

/**
 * Records the revocation of an issuer on its parent's CRL. An imported issuer may have the serial number of another certificate
 * of this mount, which is not revoked.
 */
export async function recordIssuerRevocation(
  storage: PkiStorage,
  certificate: Certificate,
  parent: Issuer | undefined,
  now: number,
  timeText?: string,
): Promise<void> {
  const { view } = storage;
  const serial = serialHex(certificate.serial);
  const revocation = withTimeTexts(
    { time: now, notAfter: certificate.notAfter, list: parent ? authorityOf(parent) : '' },
    { time: timeText },
  );
  if (equalConstantTime((await view.get(CERTIFICATE_PREFIX + serial)) ?? EMPTY, certificate.der)) {
    if (await settledRevocation(storage, certificate)) return outdateListsEverywhere(storage);
    putJson(view, REVOKED_PREFIX + serial, revocation);
  }
  if (parent) view.put(listedKey(serial, revocation), EMPTY);
  outdateListsEverywhere(storage);
}
