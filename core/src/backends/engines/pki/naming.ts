/** A certificate's subject and alternative names: those that the request and the CSR name, if the role allows each. */

import type { CERTIFICATE_REQUEST_FIELDS } from '@holdfast/api/endpoints/pki-fields';
import { matchesAny } from '@holdfast/api/glob';
import type { Bytes } from '../../../base/bytes.ts';
import { addressBytes } from '../../../base/cidr.ts';
import type { Env } from '../../../base/env.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import { type StepMeter, stepMeter } from '../../../base/step-meter.ts';
import { type Names, NO_NAMES, type OtherName, writeNames, writeSubject } from '../../../base/x509/names.ts';
import type { CertificateSubject } from '../../../base/x509/sign.ts';
import type { SigningRequest } from '../../../base/x509/signing-request.ts';
import {
  addressText,
  allowedOtherNames,
  allowsAddress,
  allowsCommonName,
  allowsName,
  dnsNameOf,
  parseOtherName,
} from './allowed-names.ts';
import type { Role } from './role.ts';
import { checkCount, type Settings, warningsOf } from './settings.ts';

type FieldValues = Settings<typeof CERTIFICATE_REQUEST_FIELDS> & { readonly user_ids: readonly string[] };
/** The names and lifetime that a client requests for a certificate. */
export type CertificateFields = { readonly [name in keyof FieldValues]?: FieldValues[name] | undefined };

export type Naming = Pick<CertificateSubject, 'subject' | 'names'> & { readonly warnings: readonly string[] };

/** The maximum total length of all names in one request. */
const NAMES_LENGTH_MAX: number = 64 * 1024;

/** Builds the subject and alternative names of a certificate. Throws Refusal 400 for a name that the role does not allow. */
export async function namingOf(
  env: Env,
  role: Role,
  requested: CertificateFields,
  csr?: SigningRequest,
  spend: StepMeter = stepMeter(),
): Promise<Naming> {
  const commonName =
    (role.use_csr_common_name && csr?.subjectNames.commonName) || requested.common_name || '';
  const fromCsr = role.use_csr_sans ? csr : undefined;
  checkSize(requested, fromCsr);
  if (commonName === '' && role.require_cn)
    throw badRequest(
      'the common_name field is required, or must be provided in a CSR with "use_csr_common_name" set to true, unless "require_cn" is set to false',
    );
  if (commonName !== '' && (/\p{Cc}/u.test(commonName) || !allowsCommonName(role, commonName, spend)))
    throw badRequest(`common name ${commonName} not allowed by this role`);
  const listed = fromCsr ? [] : nonEmpty(requested.alt_names);
  const candidates = requested.exclude_cn_from_sans ? listed : [commonName, ...listed];
  const given = fromCsr?.alternativeNames ?? NO_NAMES;
  const names: Names = {
    dnsNames: await allowedNames(env, role, spend, 'subject alternate name', [
      ...given.dnsNames,
      ...candidates.flatMap((name) => dnsNameOf(name) ?? []),
    ]),
    emailAddresses: await allowedNames(env, role, spend, 'email address', [
      ...given.emailAddresses,
      ...candidates.filter((name) => name.includes('@')),
    ]),
    ipAddresses: addressesOf(role, requested, fromCsr, spend),
    uris: urisOf(role, requested, fromCsr, spend),
  };
  const dropped = listed.find((name) => !name.includes('@') && dnsNameOf(name) === undefined);
  if (dropped !== undefined)
    throw badRequest(
      `subject alternate name ${dropped} is not a valid DNS name and cannot be included as a SAN`,
    );
  const { ip_sans, uri_sans } = requested;
  return {
    subject: subjectFor(role, commonName, requested, csr, spend),
    names: writeNames(names, othersOf(role, requested, fromCsr, spend)),
    warnings: warningsOf(
      fromCsr && unusedNames({ ip_sans, uri_sans }, 'the role has use_csr_sans, and takes them from the CSR'),
      !requested.exclude_cn_from_sans &&
        !/[\s@:/]/.test(commonName) &&
        commonName.slice(1, -1).includes('.') &&
        dnsNameOf(commonName) === undefined &&
        !names.dnsNames.includes(commonName) &&
        `The common name ${commonName} is not a valid DNS name, so it is not among the alternative names. TLS clients will not match it.`,
    ),
  };
}

/** A warning for the fields of a request that have no effect, because the names come from its CSR. */
export function unusedNames(requested: CertificateFields, why: string): string | false {
  const unused = (['ip_sans', 'uri_sans', 'other_sans', 'user_ids'] as const).filter(
    (field) => nonEmpty(requested[field]).length > 0,
  );
  return unused.length > 0 && `These fields were ignored, because ${why}: ${unused.join(', ')}`;
}

function nonEmpty(values: readonly string[] = []): readonly string[] {
  return values.filter((value) => value !== '');
}

function checkSize(requested: CertificateFields, csr: SigningRequest | undefined): void {
  const all = [
    requested.common_name,
    requested.serial_number,
    requested.alt_names,
    requested.ip_sans,
    requested.uri_sans,
    requested.other_sans,
    requested.user_ids,
  ].flatMap((value) => value ?? []);
  checkCount('the list of names', all);
  if (csr)
    checkCount(
      'the list of names in the CSR',
      [...Object.values(csr.alternativeNames), csr.otherNames].flat(),
    );
  if (all.reduce((sum, name) => sum + name.length, 0) > NAMES_LENGTH_MAX)
    throw badRequest(`the names are longer than ${NAMES_LENGTH_MAX} bytes together`);
}

/** IA5String without spaces and control characters. */
export function isVisibleAscii(name: string): boolean {
  return /^[!-~]+$/.test(name);
}

async function allowedNames(
  env: Env,
  role: Role,
  spend: StepMeter,
  kind: string,
  names: readonly string[],
): Promise<readonly string[]> {
  const pace = paceOf(env);
  for (const name of names) {
    if (!/^[ -~]+$/.test(name) || !allowsName(role, name, spend))
      throw badRequest(`${kind} ${name} not allowed by this role`);
    await pace();
  }
  return [...new Set(names)].sort();
}

function addressesOf(
  role: Role,
  requested: CertificateFields,
  csr: SigningRequest | undefined,
  spend: StepMeter,
): readonly Bytes[] {
  const candidates = csr?.alternativeNames.ipAddresses ?? nonEmpty(requested.ip_sans);
  if (candidates.length > 0 && !role.allow_ip_sans)
    throw badRequest(
      `IP Subject Alternative Names are not allowed in this role, but was provided ${csr ? 'some via CSR' : `[${candidates.join(' ')}]`}`,
    );
  return candidates.map((given) => {
    const address = typeof given === 'string' ? addressBytes(given) : given;
    if (address?.length !== 4 && address?.length !== 16)
      throw badRequest(`the value ${JSON.stringify(String(given))} is not a valid IP address`);
    if (allowsAddress(role, address, spend)) return address;
    throw badRequest(`the IP address "${addressText(address)}" is not allowed in this role`);
  });
}

/** Go cannot parse a certificate with a URI that has a bad escape, port or host. */
function isUri(uri: string): boolean {
  const host = /^[^/?#]*\/\/(?:[^/?#]*@)?([^/?#]*)/.exec(uri)?.[1] ?? '';
  return (
    isVisibleAscii(uri) &&
    !/^:|^[^?]*%(?![\da-f]{2})/i.test(uri) &&
    /^(?:\[[\da-f:.]+\]|[^[\]:.\\^`{|}]+(?:\.[^[\]:.\\^`{|}]+)*)?(?::\d*)?$/i.test(host)
  );
}

function urisOf(
  role: Role,
  requested: CertificateFields,
  csr: SigningRequest | undefined,
  spend: StepMeter,
): readonly string[] {
  const uris = csr?.alternativeNames.uris ?? nonEmpty(requested.uri_sans);
  const source = csr ? 'CSR' : 'the API';
  for (const uri of uris) {
    if (role.allowed_uri_sans.length === 0)
      throw badRequest(
        `URI Subject Alternative Names are not allowed in this role, but were provided via ${source}`,
      );
    if (!matchesAny(role.allowed_uri_sans, uri, spend))
      throw badRequest(
        `URI Subject Alternative Names were provided via ${source} which are not valid for this role`,
      );
    if (!isUri(uri))
      throw badRequest(`the provided URI Subject Alternative Name ${JSON.stringify(uri)} is not a valid URI`);
  }
  return uris;
}

function othersOf(
  role: Role,
  requested: CertificateFields,
  csr: SigningRequest | undefined,
  spend: StepMeter,
): readonly OtherName[] {
  const others = [
    ...nonEmpty(requested.other_sans).map((one) =>
      parseOtherName(one, 'could not parse requested other SAN'),
    ),
    ...(csr?.otherNames ?? []),
  ];
  const rules = others.length === 0 ? undefined : allowedOtherNames(role);
  if (rules === undefined) return others;
  for (const { id, value } of others) {
    spend(rules.length);
    const patterns = rules.filter((rule) => rule.id === id).map((rule) => rule.value);
    if (patterns.length === 0) throw badRequest(`other SAN OID ${id} not allowed by this role`);
    if (!matchesAny(patterns, value, spend))
      throw badRequest(`other SAN ${value} not allowed for OID ${id} by this role`);
  }
  return others;
}

function subjectFor(
  role: Role,
  commonName: string,
  requested: CertificateFields,
  csr: SigningRequest | undefined,
  spend: StepMeter,
): Bytes {
  const inCsr = role.serial_number_source === 'json' ? '' : csr?.subjectNames.serialNumber;
  const serial = requested.serial_number || inCsr || '';
  if (serial !== '' && !matchesAny(role.allowed_serial_numbers, serial, spend))
    throw badRequest(`serial_number ${serial} not allowed by this role`);
  const userId = nonEmpty(requested.user_ids?.length ? requested.user_ids : csr?.subjectNames.userIds);
  const named = new Set(role.allowed_user_ids.map((one) => one.toLowerCase()));
  for (const id of userId) {
    if (!named.has(id.toLowerCase()) && !matchesAny(role.allowed_user_ids, id, spend))
      throw badRequest(`user_id ${id} is not allowed by this role`);
  }
  const { country, province, locality, organization } = role;
  return writeSubject({
    country,
    province,
    locality,
    organization,
    streetAddress: role.street_address,
    postalCode: role.postal_code,
    organizationalUnit: role.ou,
    commonName: [commonName],
    serialNumber: [serial],
    userId,
  });
}
