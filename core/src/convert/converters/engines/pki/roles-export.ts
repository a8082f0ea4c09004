/**
 * Exports PKI roles to Vault or OpenBao (the target). A request that names a missing role is refused on every path, so it is safe
 * to leave a role out.
 */

import { getRole, ROLE_PREFIX, type Role } from '../../../../backends/engines/pki/role.ts';
import { toBase64 } from '../../../../base/bytes.ts';
import { addressBytes, networkOf } from '../../../../base/cidr.ts';
import type { Json } from '../../../../model/logical/request.ts';
import type { ExportItem, ExportSection } from '../../../contract/exporter.ts';
import { asDuration, type Decisions, fieldsOf, sameNames } from '../../../contract/fields.ts';
import { Unconvertible } from '../../../source/storage.ts';

export const roleExports: readonly ExportSection[] = [
  { keys: ROLE_PREFIX, path: 'roles/', export: exportRole, ifLeftOut: 'nothing' },
];

const DECISIONS: Decisions<Role> = {
  issuer_ref: 'issuer',
  ttl: asDuration('ttl_duration'),
  max_ttl: asDuration('max_ttl_duration'),
  not_after: (time) => ({ not_after: withGoTimeCase(time) }),
  not_after_bound: (bound) => ({ not_after_bound: withGoTimeCase(bound) }),
  not_before_duration: asDuration('not_before_duration'),
  allowed_domains: 'allowed_domains_list',
  ...sameNames('allowed_domains_template', 'allow_bare_domains', 'allow_subdomains', 'allow_glob_domains'),
  ...sameNames('allow_wildcard_certificates', 'allow_localhost', 'allow_any_name', 'enforce_hostnames'),
  ...sameNames('allow_ip_sans', 'allowed_uri_sans', 'allowed_uri_sans_template', 'allowed_other_sans'),
  allowed_ip_sans_cidr: (ranges) => ({ allowed_ip_sans_cidr: ranges.map(ipNetOf) }),
  ...sameNames('allowed_serial_numbers', 'serial_number_source', 'allowed_user_ids'),
  ...sameNames('require_cn', 'cn_validations', 'use_csr_common_name', 'use_csr_sans'),
  ...sameNames('key_type', 'key_bits', 'signature_bits', 'use_pss'),
  ...sameNames('server_flag', 'client_flag', 'code_signing_flag', 'email_protection_flag'),
  key_usage: 'key_usage_list',
  ext_key_usage: 'extended_key_usage_list',
  ...sameNames('ext_key_usage_oids', 'policy_identifiers', 'basic_constraints_valid_for_non_ca'),
  organization: 'organization_list',
  ou: 'ou_list',
  ...sameNames('country', 'province', 'locality', 'street_address', 'postal_code'),
  ...sameNames('generate_lease', 'no_store'),
  no_store_metadata: { omitted: 'the target stores no metadata' },
};

async function exportRole(item: ExportItem): Promise<void> {
  const role = await getRole(item.view, item.name);
  if (role === undefined) return;
  const isVault = item.target.product === 'vault';
  if (role.allowed_domains_template)
    item.report(
      'warning',
      'the target accepts an identity value of allowed_domains that is empty or has an @. With allow_subdomains, an empty one allows every name that ends in a dot; make sure that no entity has such a value',
    );
  const narrowed = isVault ? forVault(item, role) : forOpenBao(item, role);
  const fields = fieldsOf<Role>({ ...role, ...narrowed }, DECISIONS);
  const { not_after_bound, allowed_ip_sans_cidr, serial_number_source, ...common } = fields;
  item.put(`role/${item.name}`, {
    ...common,
    // Holdfast lets no request choose a not_before, so OpenBao must forbid it too.
    ...(isVault
      ? { serial_number_source, no_store_metadata: true }
      : { not_after_bound, allowed_ip_sans_cidr, not_before_bound: 'forbid' }),
  });
  // OpenBao shows ranges without host bits, and replaces sizes that do not apply to the key type.
  const reshaped = isVault ? [] : ['allowed_ip_sans_cidr', 'signature_bits'];
  item.verify(item.path, { except: [...Object.keys(narrowed), ...reshaped] });
}

function forVault(item: ExportItem, role: Role): Partial<Role> {
  if (role.not_after_bound !== 'permit')
    throw new Unconvertible(
      'Vault has no not_after_bound, so a request could choose any expiry. Deny the parameter not_after in the policies, and set not_after_bound=permit',
    );
  if ((role.allowed_domains_template && role.allow_glob_domains) || role.allowed_uri_sans_template)
    item.report(
      'warning',
      'Vault may accept a wildcard or a separator in an identity value of a template; make sure that clients cannot choose these values',
    );
  if (!role.allow_ip_sans || role.allowed_ip_sans_cidr.length === 0) return {};
  item.report('loss', 'Vault has no allowed_ip_sans_cidr, so the role is exported with allow_ip_sans=false');
  return { allow_ip_sans: false };
}

function forOpenBao(item: ExportItem, role: Role): Partial<Role> {
  item.report('note', 'the role gets not_before_bound=forbid, because no request chooses a not_before here');
  if (role.not_after_bound !== 'permit')
    item.report(
      'warning',
      'OpenBao applies not_after_bound to issue and sign, but not to sign-verbatim; reserve that path for operators',
    );
  if (role.allowed_uri_sans_template)
    item.report(
      'warning',
      'OpenBao accepts a /, ? or # in an identity value of allowed_uri_sans; make sure that clients cannot choose these values',
    );
  if (role.serial_number_source !== 'json') return {};
  if (role.allowed_serial_numbers.length === 0) {
    item.report(
      'note',
      'OpenBao has no serial_number_source, and refuses a CSR with a serialNumber attribute',
    );
    return {};
  }
  item.report(
    'loss',
    'OpenBao has no serial_number_source=json, so the role is exported without allowed_serial_numbers',
  );
  return { allowed_serial_numbers: [] };
}

/** Go needs the T and the Z of a time in upper case. */
function withGoTimeCase(value: string): string {
  return /^\d/.test(value) ? value.toUpperCase() : value;
}

/** Go's `net.IPNet`. */
function ipNetOf(range: string): Json {
  const [address = '', length] = networkOf(range).split('/');
  const mask = addressBytes(address)?.map(
    (_, at) => 0xff00 >> Math.min(8, Math.max(0, Number(length) - 8 * at)),
  );
  if (mask === undefined) throw new Unconvertible('allowed_ip_sans_cidr has an invalid range');
  return { IP: address, Mask: toBase64(mask) };
}
