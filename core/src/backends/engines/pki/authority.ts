/** Loads an issuer with its key and chain for signing. The result is an `Authority`. */

import type { SIGNATURE_FIELDS } from '@holdfast/api/endpoints/pki-fields';
import { badRequest } from '../../../base/refusal.ts';
import type { Certificate } from '../../../base/x509/certificate.ts';
import type { PublicKeyInfo } from '../../../base/x509/key-info.ts';
import type { Signer } from '../../../base/x509/sign.ts';
import { algorithmFor, algorithmNamed } from '../../../base/x509/signature.ts';
import {
  type Catalog,
  chainOf,
  getCatalog,
  type ISSUER_USAGES,
  type Issuer,
  issuerCertificate,
  keyOfIssuer,
  type PkiReadStorage,
  requireIssuer,
  signOf,
} from './catalog.ts';
import type { Settings } from './settings.ts';

export type Authority = Signer & {
  readonly issuer: Issuer;
  readonly certificate: Certificate;
  readonly key: PublicKeyInfo;
  /** Begins with the issuer. */
  readonly chain: readonly Issuer[];
};

type Usage = (typeof ISSUER_USAGES)[number];

const NO_AUTHORITY = 'could not fetch the CA certificate (was one set?): ';

export function canSign(catalog: Catalog, issuer: Issuer, usage: Usage): boolean {
  return issuer.settings.usage.includes(usage) && keyOfIssuer(catalog, issuer) !== undefined;
}

/**
 * Loads an issuer for signing. Its `algorithm` is the one for CRLs and OCSP. Throws Refusal 400 if the issuer cannot serve
 * `usage`.
 */
export async function authorityFor(
  { view, env }: PkiReadStorage,
  reference: string | undefined,
  usage: Usage = 'issuing-certificates',
): Promise<Authority> {
  const catalog = await getCatalog(view);
  const issuer = requireIssuer(catalog, reference || 'default', NO_AUTHORITY);
  const { id, name, settings } = issuer;
  if (!settings.usage.includes(usage)) {
    throw badRequest(
      `error fetching CA certificate: error while attempting to use issuer ${id}: requested usage ${usage} for issuer [id:${id}${name && ` / name:${name}`}] but only had usage ${settings.usage.join()}`,
    );
  }
  const key = keyOfIssuer(catalog, issuer);
  if (key === undefined)
    throw badRequest(
      `${NO_AUTHORITY}unable to fetch corresponding key for issuer ${id}; unable to use this issuer for signing`,
    );
  const sign = await signOf({ view, env }, key);
  return {
    issuer,
    key,
    sign,
    certificate: await issuerCertificate(view, issuer),
    chain: chainOf(catalog, issuer),
    algorithm: algorithmNamed(settings.revocation_signature_algorithm) ?? algorithmFor(key),
  };
}

/** Returns a signer for the issuer with the requested hash size and padding. */
export function signingWith(authority: Authority, wanted: Settings<typeof SIGNATURE_FIELDS>): Signer {
  return { ...authority, algorithm: algorithmFor(authority.key, wanted.signature_bits, wanted.use_pss) };
}
