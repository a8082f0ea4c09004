/** Converts PKI roles from Vault or OpenBao, and applies the upgrades that Vault makes when it reads one. */

import { ROLE_SETTINGS } from '@holdfast/api/endpoints/pki';
import { NO_CEL } from '@holdfast/api/import-rule';
import { checkEndBound } from '../../../../backends/engines/pki/lifetime.ts';
import { ROLE_PREFIX, type Role } from '../../../../backends/engines/pki/role.ts';
import { isIdentifier } from '../../../../base/identifier.ts';
import { parseDuration } from '../../../../base/time.ts';
import { putJson } from '../../../../storage/barrier/json-entry.ts';
import type { Item, Section } from '../../../contract/converter.ts';
import { entryOf } from '../../../contract/fields.ts';
import { Unconvertible } from '../../../source/storage.ts';
import type { Stored } from '../../../source/stored.ts';
import { dropSwitches } from '../entries.ts';
import { choiceOf } from './settings.ts';

const USUAL_KEY_BITS: ReadonlyMap<string, number> = new Map([
  ['rsa', 2048],
  ['ec', 256],
]);

export const roleSections: readonly Section[] = [
  { entries: 'role/', path: 'roles/', convert: convertRole },
  { entries: 'cel/role/', path: 'cel/roles/', convert: () => Promise.reject(new Unconvertible(NO_CEL)) },
];

async function convertRole(item: Item): Promise<void> {
  // No request chooses a not_before here. Vault Community sets no_store_metadata in every role.
  const stored = item.stored().ignore('not_before_bound', 'no_store_metadata');
  if (!isIdentifier(item.name)) throw new Unconvertible('a role cannot have this name');
  dropSwitches(
    item,
    stored,
    `roles/${item.name}`,
    'allow_token_displayname',
    'allow_globs_in_identity_templates',
  );
  const keyType = choiceOf('key_type', stored.text('key_type'), ['rsa', 'ec', 'ed25519', 'any']);
  const role: Role = entryOf(ROLE_SETTINGS, stored, {
    ...upgraded(stored),
    key_bits: stored.number('key_bits') || (USUAL_KEY_BITS.get(keyType) ?? 0),
    signature_bits:
      stored.number('signature_bits') ||
      (keyType === 'rsa' && item.product === 'vault' && !stored.has('signature_bits') ? 256 : 0),
    ext_key_usage: stored.texts('extended_key_usage_list'),
    allowed_ip_sans_cidr: stored.objects('allowed_ip_sans_cidr').map(rangeOf),
    no_store_metadata: false,
  });
  checkEndBound(role);
  choiceOf('serial_number_source', role.serial_number_source, ROLE_SETTINGS.serial_number_source.choices);
  putJson(item.view, ROLE_PREFIX + item.name, role);
}

/** Returns the settings that older versions stored under other names, or did not have. */
function upgraded(stored: Stored): Partial<Role> {
  const unlessCleared = (name: string) => stored.flag(name) || !stored.has(name);
  const domains = listOf(stored, 'allowed_domains');
  const baseDomain = stored.text('allowed_base_domain');
  const validations = stored.texts('cn_validations');
  return {
    ttl: ttlOf(stored, 'ttl', 'lease'),
    max_ttl: ttlOf(stored, 'max_ttl', 'lease_max'),
    allowed_domains: baseDomain === '' || domains.includes(baseDomain) ? domains : [...domains, baseDomain],
    allow_bare_domains: [stored.flag('allow_bare_domains'), stored.flag('allow_base_domain')].includes(true),
    allow_wildcard_certificates: unlessCleared('allow_wildcard_certificates'),
    generate_lease: unlessCleared('generate_lease'),
    key_usage: listOf(stored, 'key_usage'),
    ou: listOf(stored, 'ou'),
    organization: listOf(stored, 'organization'),
    issuer_ref: stored.text('issuer') || 'default',
    cn_validations: validations.length > 0 ? validations : ['email', 'hostname'],
    not_after_bound: stored.text('not_after_bound') || 'permit',
    serial_number_source: stored.text('serial_number_source') || 'json-csr',
  };
}

/** Reads a list. The former field, a comma-separated string, wins. */
function listOf(stored: Stored, name: string): readonly string[] {
  const list = stored.texts(`${name}_list`);
  return stored.text(name) === '' ? list : stored.text(name).split(',');
}

/** Reads a TTL that three versions stored under different names. The newest field takes precedence. */
function ttlOf(stored: Stored, name: string, oldest: string): number {
  const former = [stored.text(name), stored.text(oldest)].find(Boolean) ?? '0';
  const ms = stored.ms(`${name}_duration`) || parseDuration(former);
  if (ms === undefined) throw new Unconvertible(`its ${name} is not a duration`);
  return ms;
}

/** From Go's `net.IPNet`. */
function rangeOf(range: Stored): string {
  const ones = Array.from(range.bytes('Mask'), (byte) => byte.toString(2))
    .join('')
    .replaceAll('0', '');
  return `${range.text('IP')}/${ones.length}`;
}
