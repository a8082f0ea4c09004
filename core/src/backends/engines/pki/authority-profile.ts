/** The certificate profile that root and intermediate CAs take from their requests. */

import { BACKDATING_FIELD, SIGNATURE_FIELDS, SUBJECT_FIELDS } from '@holdfast/api/endpoints/pki-fields';
import type {
  pkiGenerateIntermediate,
  pkiGenerateRoot,
  pkiSignIntermediate,
} from '@holdfast/api/endpoints/pki-issuers';
import type { Profile, Subtrees } from '../../../base/certificate-profile.ts';
import { isCidr, networkOf } from '../../../base/cidr.ts';
import { badRequest } from '../../../base/refusal.ts';
import { type CertificateSubject, isEmptyName } from '../../../base/x509/sign.ts';
import type { Authority } from './authority.ts';
import type { PkiStorage } from './catalog.ts';
import { checkFormat } from './encoding.ts';
import { pathLengthLeft } from './issuer-limits.ts';
import { isVisibleAscii } from './naming.ts';
import { checkSignatureBits } from './new-key.ts';
import { checkUsageNames, keyUsagesNamed, openRole, type Role } from './role.ts';
import { type Call, checkCount, warningsOf, withRequested } from './settings.ts';
import { NO_URLS, urlProfile } from './urls.ts';

type AuthorityCall = Call<typeof pkiGenerateRoot | typeof pkiSignIntermediate>;

/**
 * Returns the role under which a CA certificate is issued: it allows any name, and has the request's subject and signature
 * settings.
 */
export function authorityRole(call: AuthorityCall | Call<typeof pkiGenerateIntermediate>): Role {
  checkFormat(call.fields);
  checkSignatureBits(call.fields.signature_bits);
  checkUsageNames(call.fields);
  const open = openRole();
  return {
    ...open,
    ...withRequested({ ...SUBJECT_FIELDS, ...SIGNATURE_FIELDS, ...BACKDATING_FIELD }, open, call),
    use_csr_common_name: !call.fields.common_name,
    use_csr_sans: false,
  };
}

/** Builds a CA certificate's profile. `requested` is the path length of a CSR whose values are used. */
export async function authorityProfile(
  call: AuthorityCall,
  parent?: Authority,
  requested?: number,
): Promise<Profile> {
  const { view, fields } = call;
  const above = parent && (await requirePathLength(call, parent));
  const pathLengthMax = fields.max_path_length ?? requested ?? (above ?? 0) - 1;
  if (above !== undefined && (pathLengthMax < 0 || pathLengthMax >= above))
    throw badRequest(
      `requested max_path_length ${pathLengthMax} is not allowed: the signing CA has a pathLenConstraint of ${above}, so the intermediate's pathLenConstraint must be a non-negative value less than ${above}`,
    );
  return {
    ...(await urlProfile(view, parent?.issuer)),
    isAuthority: true,
    pathLengthMax,
    keyUsages: keyUsagesNamed(['CertSign', 'CRLSign', ...(fields.key_usage ?? [])]),
    permitted: subtreesOf(fields, 'permitted'),
    excluded: subtreesOf(fields, 'excluded'),
  };
}

/** Like `pathLengthLeft`, but throws Refusal 400 if this CA may not sign another CA. */
export async function requirePathLength(
  storage: PkiStorage,
  authority: Authority,
): Promise<number | undefined> {
  const left = await pathLengthLeft(storage, authority);
  if (left !== 0) return left;
  throw badRequest(
    'signing certificate has a max path length of zero, and cannot issue further CA certificates',
  );
}

/** A constraint takes no wildcard, scheme or port: `example.com` covers the names below it. */
function isDomain(value: string): boolean {
  return /^\.?[\w-]+(?:\.[\w-]+)*$/.test(value);
}

/** Returns the request's permitted or excluded name constraints. Throws Refusal 400 for an invalid one. */
function subtreesOf(fields: AuthorityCall['fields'], side: 'permitted' | 'excluded'): Subtrees {
  const checked = (
    kind: 'dns_domains' | 'ip_ranges' | 'email_addresses' | 'uri_domains',
    isRight = isDomain,
  ) => {
    const name = `${side}_${kind}` as const;
    const values = checkCount(name, fields[name] ?? []).filter((value) => value !== '');
    const wrong = values.find((value) => !isRight(value));
    if (wrong !== undefined) throw badRequest(`invalid value in ${name}: ${JSON.stringify(wrong)}`);
    return values;
  };
  return {
    dNSName: checked('dns_domains'),
    iPAddress: checked(
      'ip_ranges',
      (range) => /^(?:[\d.]+|[\da-f:]+)\/\d+$/i.test(range) && isCidr(range),
    ).map(networkOf),
    rfc822Name: checked(
      'email_addresses',
      (value) => isVisibleAscii(value) && isDomain(value.replace(/^[^@]+@(?!\.)/, '')),
    ),
    uniformResourceIdentifier: checked('uri_domains', (value) => isDomain(value) && !/^[\d.]+$/.test(value)),
  };
}

export function authorityWarnings(
  { subject, profile }: CertificateSubject,
  origin: 'generated' | 'signed',
): readonly string[] {
  return warningsOf(
    isEmptyName(subject) &&
      'This issuer certificate was generated without a Subject; this makes it likely that issuing leaf certs with this certificate will cause TLS validation libraries to reject this certificate.',
    profile.ocspServers === undefined && NO_URLS,
    profile.pathLengthMax === 0 &&
      `Max path length of the ${origin} certificate is zero. This certificate cannot be used to issue intermediate CA certificates.`,
  );
}
