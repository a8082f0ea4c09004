/** Converts a cert auth mount from Vault or OpenBao. */
import { groupedSerials, putList } from '../../../backends/auth/cert/lists.ts';
import { paceOf } from '../../../base/pace.ts';
import type { Converter, Item } from '../../contract/converter.ts';
import { renewedByMetadata } from './renewal.ts';
import { tokenFields } from './token-fields.ts';

/** The stored names of the deprecated token fields. */
export const TWINS = {
  policies: 'Policies',
  ttl: 'TTL',
  max_ttl: 'MaxTTL',
  period: 'Period',
  bound_cidrs: 'BoundCIDRs',
};

/** The stored name of each field of a role that has the same form in a request. */
export const ROLE_FIELDS = {
  certificate: 'Certificate',
  display_name: 'DisplayName',
  allowed_names: 'AllowedNames',
  allowed_common_names: 'AllowedCommonNames',
  allowed_dns_sans: 'AllowedDNSSANs',
  allowed_email_sans: 'AllowedEmailSANs',
  allowed_uri_sans: 'AllowedURISANs',
  allowed_organizations: 'AllowedOrganizations',
  allowed_organizational_units: 'AllowedOrganizationalUnits',
  required_extensions: 'RequiredExtensions',
  allowed_metadata_extensions: 'AllowedMetadataExtensions',
  ocsp_enabled: 'OcspEnabled',
  ocsp_ca_certificates: 'OcspCaCertificates',
  ocsp_servers_override: 'OcspServersOverride',
  ocsp_fail_open: 'OcspFailOpen',
  ocsp_query_all_servers: 'OcspQueryAllServers',
  ocsp_max_retries: 'OcspMaxRetries',
};

export const certConverter: Converter = {
  sections: () => [
    { entries: 'config', path: () => 'config', convert: convertConfig },
    {
      entries: 'crls/',
      path: (name) => `crls/${name}`,
      convert: convertList,
      ifExcluded: 'the certificates that it revokes can log in again',
    },
    { entries: 'cert/', path: (name) => `certs/${name}`, convert: convertRole },
  ],
  // A renewal needs no internal data, because the metadata identifies the certificate by its serial number, common name and key
  // IDs.
  login: renewedByMetadata('certificate', 'subject_key_id', 'authority_key_id'),
};

async function convertConfig(item: Item): Promise<void> {
  // A cache size of 0 means unset, and no write accepts it.
  const chosen = Object.entries(item.stored().rest()).filter(([, value]) => value !== 0);
  await item.write('config', Object.fromEntries(chosen));
}

/** A fetched CRL keeps its serial numbers until it is fetched again. */
async function convertList(item: Item): Promise<void> {
  const stored = item.stored();
  const origin = stored.object('cdp');
  const list = {
    nextUpdate: origin.time('valid_until'),
    serials: await groupedSerials(stored.object('serials').names(), paceOf(item.env)),
  };
  await putList((work) => work(item.view), item.name, list, origin.text('url') || undefined);
}

async function convertRole(item: Item): Promise<void> {
  const stored = item.stored().ignore('Name');
  const present = Object.entries(ROLE_FIELDS).filter(([, name]) => stored.has(name));
  await item.write(`certs/${item.name}`, {
    ...Object.fromEntries(present.map(([field, name]) => [field, stored.raw(name)])),
    ocsp_this_update_max_age: stored.seconds('OcspThisUpdateMaxAge'),
    ...tokenFields(stored, TWINS),
  });
}
