/**
 * Revokes, by its serial number alone, a certificate that a failover or a restore may have lost. Its issuer is unknown, so the
 * number goes on the CRL of each. That harms no other certificate, because only long, random numbers are accepted. A "list"
 * identifies the CRL of one CA, and `otherLists` has the further CRLs that carry the number.
 */

import { paceOf } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Context } from '../../../model/logical/context.ts';
import type { Response } from '../../../model/logical/request.ts';
import { localPrefix, mountPrefix } from '../../../model/mounts/mount.ts';
import { isSplit } from '../../../model/mounts/split-view.ts';
import { mayLackWrites, siblingMounts } from '../../../replication/lost-items.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { authorityOf, getCatalog, issuerCertificate, type PkiStorage } from './catalog.ts';
import { getRecovered } from './crl-number.ts';
import { missingListWarnings } from './crl-store.ts';
import { recordRevocation, signerOf } from './revocation.ts';
import {
  CERTIFICATE_PREFIX,
  getCertificate,
  getRevocation,
  type Revocation,
  shownRevocation,
  unknownList,
} from './stored.ts';

type Call = Omit<Context, 'fields'>;

/** Holdfast and Vault generate 20 bytes. Vault's may begin with zeros. */
const GENERATED_SERIAL = /^[0-9a-f]{32,40}$/;

/**
 * Revocations of unknown certificates are counted in 256 groups, by serial number, and this is the limit for each. An entry stays
 * on every CRL until the issuers expire, and anyone who may revoke can invent one.
 */
const UNKNOWN_MAX = 64;

const TOO_MANY =
  'certificate not found, and this mount has revoked too many unknown serial numbers: give the certificate instead, or put it back first';
const UNKNOWN =
  'This mount has no certificate with this serial number. A failover or restore may have lost it, so the number is revoked for every issuer of the mount. If you typed it, check the number and the mount.';
const ELSEWHERE = 'If another cluster issued the certificate, also revoke it there.';

/** Revokes a serial number if its certificate may be lost. Otherwise returns undefined. */
export async function revokeLost(call: Call, serial: string): Promise<Response | undefined> {
  const { view } = call;
  if (!GENERATED_SERIAL.test(serial) || (await view.get(CERTIFICATE_PREFIX + serial))) return undefined;
  if (!(await mayLackWrites(call, call.mount)) && (await getRecovered(view)) === undefined) return undefined;
  const catalog = await getCatalog(view);
  const own = catalog.issuers.find((issuer) => issuer.serial === serial);
  if (own !== undefined) throw badRequest(`adding issuer (id: ${own.id}) to its own CRL is not allowed`);
  if (await isOfOtherMount(call, serial)) return undefined;
  const known = await getRevocation(view, serial);
  if (!known && (await view.scan(`listed/${unknownList(serial)}/`, UNKNOWN_MAX)).length === UNKNOWN_MAX)
    throw badRequest(TOO_MANY);
  const { time, otherLists } = known ?? (await recordUnknown(call, serial, call.maxLeaseTtlMs));
  const warnings = [
    UNKNOWN,
    ...(isSplit(view) ? [ELSEWHERE] : []),
    ...missingListWarnings(catalog, catalog.issuers),
  ];
  return { data: { ...shownRevocation(time), state: 'revoked' }, ...(otherLists && { warnings }) };
}

/** Whether another mount has the certificate. One that this mount has signed, such as an intermediate CA, is still its own. */
async function isOfOtherMount(call: Call, serial: string): Promise<boolean> {
  for await (const other of siblingMounts(call)) {
    const tx = inNamespace(call.tx, other.namespace);
    for (const prefix of new Set([mountPrefix(other), localPrefix(other)])) {
      const certificate = await getCertificate(viewOf(tx, prefix), serial);
      if (certificate !== undefined) return (await signerOf(call, certificate)) === undefined;
    }
  }
  return false;
}

/** Records the revocation of a serial number without its certificate, on the CRL of every issuer. */
export async function recordUnknown(storage: PkiStorage, serial: string, maxTtlMs = 0): Promise<Revocation> {
  const { view, env } = storage;
  const { issuers } = await getCatalog(view);
  const time = env.clock.now();
  const pace = paceOf(env);
  // Tidy must keep it while the certificate can be valid.
  let notAfter = time + maxTtlMs;
  for (const issuer of issuers) {
    notAfter = Math.max(notAfter, (await issuerCertificate(view, issuer)).notAfter);
    await pace();
  }
  const [list = '', ...otherLists] = new Set(issuers.map(authorityOf));
  const revocation = { time, notAfter, list, otherLists };
  await recordRevocation(storage, serial, revocation);
  return revocation;
}
