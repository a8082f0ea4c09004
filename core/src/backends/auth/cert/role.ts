/** auth/<mount>/certs, and a role as it is stored: `cert/<name>` in the mount's own storage. */

import { certCertificate, certCertificates } from '@holdfast/api/endpoints/cert';
import { hasDamagedBlock, isCertificate, type PemBlock, pemBlocks, pemText } from '@holdfast/api/pem';
import { messageOf, undefinedOnError } from '@holdfast/api/values';
import { type Bytes, EMPTY, fromBase64 } from '../../../base/bytes.ts';
import { badRequest } from '../../../base/refusal.ts';
import { seconds } from '../../../base/time.ts';
import { type Certificate, readCertificate } from '../../../base/x509/certificate.ts';
import { allowsClients } from '../../../base/x509/chain.ts';
import { latin } from '../../../base/x509/values.ts';
import { type Context, deleting, type Route, route } from '../../../model/logical/context.ts';
import { checkDuration } from '../../../model/logical/duration.ts';
import { type Entry, rowsOf, shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { lowerCaseNamesIn } from '../../../model/logical/page.ts';
import { type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { shownTokenSettings, type TokenSettings, tokenSettingsAfter } from '../old-token-fields.ts';
import { roleName } from '../role-name.ts';
import type { TokenParameters } from '../token-parameters.ts';

const field = rowsOf(certCertificate.fields);

export const ROLE_FIELDS = {
  /** PEM as it was given. */
  certificate: field('certificate', { vault: 'Certificate' }),
  displayName: field('display_name', { vault: 'DisplayName' }),
  /** The name patterns, of which one in each list must match. */
  allowed: {
    any: field('allowed_names', { vault: 'AllowedNames', default: null }),
    commonNames: field('allowed_common_names', { vault: 'AllowedCommonNames', default: null }),
    dnsNames: field('allowed_dns_sans', { vault: 'AllowedDNSSANs', default: null }),
    emailAddresses: field('allowed_email_sans', { vault: 'AllowedEmailSANs', default: null }),
    uris: field('allowed_uri_sans', { vault: 'AllowedURISANs', default: null }),
    /** Absent in roles of format 2. */
    organizations: field('allowed_organizations', {
      vault: 'AllowedOrganizations',
      default: null,
      optional: true,
    }),
    organizationalUnits: field('allowed_organizational_units', {
      vault: 'AllowedOrganizationalUnits',
      default: null,
    }),
  },
  requiredExtensions: field('required_extensions', { vault: 'RequiredExtensions', default: null }),
  metadataExtensions: field('allowed_metadata_extensions', {
    vault: 'AllowedMetadataExtensions',
    default: null,
  }),
  ocsp: {
    enabled: field('ocsp_enabled', { vault: 'OcspEnabled' }),
    /** Further CA certificates for verifying OCSP responses, as PEM. */
    authorities: field('ocsp_ca_certificates', { vault: 'OcspCaCertificates' }),
    servers: field('ocsp_servers_override', { vault: 'OcspServersOverride', default: null }),
    failOpen: field('ocsp_fail_open', { vault: 'OcspFailOpen' }),
    /** Queries every responder, instead of stopping at the first that reports a status. */
    askAll: field('ocsp_query_all_servers', { vault: 'OcspQueryAllServers' }),
    /** 0 sets no limit. */
    ageMsMax: field('ocsp_this_update_max_age', { vault: 'OcspThisUpdateMaxAge' }),
    retriesMax: field('ocsp_max_retries', { vault: 'OcspMaxRetries', default: 4 }),
  },
};

export type Role = Entry<typeof ROLE_FIELDS> & TokenSettings;
export type AllowedNames = Role['allowed'];
export type OcspRules = Role['ocsp'];

export const ROLES = 'cert/';

type Call = Context<typeof certCertificate>;
type Given = Call['fields'];

export const roleRoutes: readonly Route[] = [
  route(certCertificates, { list: lowerCaseNamesIn(ROLES) }),
  route(certCertificate, { read, update, delete: deleting(({ fields }) => ROLES + roleName(fields.name)) }),
];

/** The role `name` (in lower case), or undefined. */
export function getRole(view: ReadTx, name: string): Promise<Role | undefined> {
  return getFrozenJson<Role>(view, ROLES + name);
}

function putRole(view: Tx, name: string, role: Role): void {
  putJson(view, ROLES + name, role);
}

/**
 * Decodes PEM text that is itself in base64, as one place in Vault's documentation requires. `decode` reads those bytes, by
 * default as those of a stored role.
 */
export function unwrapped(given: string, decode = storedPem): string {
  // PEM without padding is valid base64url.
  if (given.includes('-----BEGIN ')) return given;
  const bytes = fromBase64(given.replaceAll(/\s/g, ''));
  return bytes === undefined ? given : decode(bytes);
}

/** A role that 0.5.0 stored may have UTF-16 without a byte-order mark, and keeps its certificates. */
function storedPem(bytes: Bytes): string {
  return undefinedOnError(() => pemText(bytes)) ?? latin(bytes).replaceAll('\0', '');
}

/** The certificates in PEM text. A role of an older version may hold damaged ones, which are left out. */
export function certificatesIn(given: string): readonly Certificate[] {
  return pemBlocks(unwrapped(given)).flatMap((block) => certificateOf(block) ?? []);
}

/** Throws Refusal 400 if `certificatesIn` would leave a certificate out, or would have to guess its encoding. */
function checkPem(field: string, given = ''): void {
  const text = unwrapped(given, (bytes) => {
    try {
      return pemText(bytes, `"${field}"`);
    } catch (error) {
      throw badRequest(`failed to parse certificate: ${messageOf(error)}`);
    }
  });
  const isMeant = (block: PemBlock) => isCertificate(block) || /PKCS|CMS/.test(block.label);
  if (hasDamagedBlock(text) || pemBlocks(text).some((block) => isMeant(block) && !certificateOf(block)))
    throw badRequest(`failed to parse certificate: a PEM block of "${field}" is damaged`);
}

function certificateOf(block: PemBlock): Certificate | undefined {
  return isCertificate(block) ? readCertificate(fromBase64(block.base64) ?? EMPTY) : undefined;
}

async function read({ view, fields }: Call): Promise<Response> {
  const role = await getRole(view, roleName(fields.name));
  if (role === undefined) return {};
  return { data: { ...shownFields(ROLE_FIELDS, role), ...shownTokenSettings(role) } };
}

async function update({ view, fields, defaultLeaseTtlMs, maxLeaseTtlMs }: Call): Promise<Response> {
  const name = roleName(fields.name);
  const role = roleOf(name, await getRole(view, name), fields);
  putRole(view, name, role);
  const warnings = ttlWarnings(role.token, defaultLeaseTtlMs, maxLeaseTtlMs);
  return warnedWith200(warnings);
}

/** Returns `before` updated with the given fields. Throws Refusal 400 with Vault's message for invalid values. */
function roleOf(name: string, before: Role | undefined, given: Given): Role {
  // The oldest field name applies if neither newer one is given.
  const isOldest = given.lease !== undefined && given.token_ttl === undefined;
  const ttl = given.ttl ?? (isOldest ? (given.lease ?? 0) * 1000 : undefined);
  // Policies are stored and shown as they were written; tokens get them in lower case.
  const policies = given.token_policies ?? given.policies ?? before?.token.policies ?? [];
  const { token, oldNames } = tokenSettingsAfter(before, { ...given, ttl });
  const own = withGiven(ROLE_FIELDS, before, { fields: given });
  const role: Role = {
    ...own,
    displayName: own.displayName || name,
    token: { ...token, policies },
    oldNames,
  };
  check(role);
  for (const field of ['certificate', 'ocsp_ca_certificates'] as const) checkPem(field, given[field]);
  return role;
}

function check({ certificate, requiredExtensions, ocsp }: Role): void {
  checkDuration('ocsp_this_update_max_age', ocsp.ageMsMax);
  if (ocsp.retriesMax < 0) throw badRequest('ocsp_max_retries can not be a negative number');
  const unclear = requiredExtensions?.find((one) => !/^(?:hex:)?\d+(?:\.\d+)+:/.test(one));
  if (unclear !== undefined) {
    throw badRequest(`required_extensions has to be OID:TEXT or hex:OID:DIGITS, not "${unclear}"`);
  }
  const [first] = certificatesIn(certificate);
  if (first === undefined) throw badRequest('failed to parse certificate');
  if (!first.isAuthority && !allowsClients(first)) {
    throw badRequest('nonCA certificates should have TLS client authentication set as an extended key usage');
  }
}

/** Returns Vault's warnings for TTLs that exceed the mount's limits. */
function ttlWarnings(token: TokenParameters, defaultMs: number, maxMs: number): readonly string[] {
  const warnings: string[] = [];
  const warn = (what: string, ms: number, limitMs: number, limit: string) => {
    if (ms > limitMs) {
      warnings.push(
        `Given ${what} of ${seconds(ms)} seconds is greater than ${limit} of ${seconds(limitMs)} seconds`,
      );
    }
  };
  warn('ttl', token.ttlMs, defaultMs, 'current mount/system default');
  warn('max_ttl', token.maxTtlMs, maxMs, 'current mount/system default');
  warn('period', token.periodMs, maxMs, "the backend's maximum TTL");
  return warnings;
}
