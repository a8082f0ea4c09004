/** A role as it is stored: `cert/<name>` in the mount's own storage. */
import { certCertificate } from '@holdfast/api/endpoints/cert';
import { hasDamagedBlock, isCertificate, type PemBlock, pemBlocks, pemText } from '@holdfast/api/pem';
import { EMPTY, fromBase64 } from '../../../base/bytes.ts';
import { type Certificate, readCertificate } from '../../../base/x509/certificate.ts';
import { type Entry, rowsOf } from '../../../model/logical/field-table.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { TokenSettings } from '../old-token-fields.ts';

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

/** The role `name` (in lower case), or undefined. */
export function getRole(view: ReadTx, name: string): Promise<Role | undefined> {
  return getFrozenJson<Role>(view, ROLES + name);
}

export function putRole(view: Tx, name: string, role: Role): void {
  putJson(view, ROLES + name, role);
}

/** Decodes PEM text that is itself in base64, as one place in Vault's documentation requires. */
export function unwrapped(given: string): string {
  // PEM without padding is valid base64url.
  if (given.includes('-----BEGIN ')) return given;
  const bytes = fromBase64(given.replaceAll(/\s/g, ''));
  return bytes === undefined ? given : pemText(bytes);
}

/** The certificates in PEM text. A role of an older version may hold damaged ones, which are left out. */
export function certificatesIn(given: string): readonly Certificate[] {
  return pemBlocks(unwrapped(given)).flatMap((block) => certificateOf(block) ?? []);
}

/** Whether `certificatesIn` would leave a certificate out. */
export function hasDamagedCertificate(given: string): boolean {
  const text = unwrapped(given);
  const isMeant = (block: PemBlock) => isCertificate(block) || /PKCS|CMS/.test(block.label);
  return hasDamagedBlock(text) || pemBlocks(text).some((block) => isMeant(block) && !certificateOf(block));
}

function certificateOf(block: PemBlock): Certificate | undefined {
  return isCertificate(block) ? readCertificate(fromBase64(block.base64) ?? EMPTY) : undefined;
}
