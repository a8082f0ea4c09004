/**
 * Roles, stored as clients read them; times are seconds.
 *   role/<name>   Role
 *   zero-address  names of the roles that give passwords for every address
 */

import type { Fields } from '@holdfast/api';
import { sshRole } from '@holdfast/api/endpoints/ssh';
import { isCidr } from '../../../base/cidr.ts';
import { badRequest } from '../../../base/refusal.ts';
import { seconds } from '../../../base/time.ts';
import { checkDuration } from '../../../model/logical/duration.ts';
import { type Entry, rowsOf, SAME, withGiven } from '../../../model/logical/field-table.ts';
import type { Json } from '../../../model/logical/request.ts';
import { getFrozenJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { accountName } from '../account-name.ts';
import { DEFAULT_REF } from './issuer.ts';
import { type Options, RSA_HASHES } from './openssh/certificate.ts';

const field = rowsOf(sshRole.fields);
const PLAIN = { vault: SAME } as const;
const PORT = 22;

export const OTP_FIELDS = {
  allowed_users: field('allowed_users', PLAIN),
  cidr_list: field('cidr_list', {}),
  default_user: field('default_user', PLAIN),
  exclude_cidr_list: field('exclude_cidr_list', {}),
  key_type: field('key_type', { ...PLAIN, parse: () => 'otp' as const }),
  port: field('port', { ...PLAIN, default: PORT, parse: (port) => port || PORT }),
};

export const CA_FIELDS = {
  algorithm_signer: field('algorithm_signer', {
    ...PLAIN,
    default: 'default',
    parse: (name) => name || 'default',
  }),
  allow_bare_domains: field('allow_bare_domains', PLAIN),
  allow_empty_principals: field('allow_empty_principals', PLAIN),
  allow_host_certificates: field('allow_host_certificates', PLAIN),
  allow_subdomains: field('allow_subdomains', PLAIN),
  allow_user_certificates: field('allow_user_certificates', PLAIN),
  allow_user_key_ids: field('allow_user_key_ids', PLAIN),
  allowed_critical_options: field('allowed_critical_options', {}),
  allowed_domains: field('allowed_domains', PLAIN),
  allowed_domains_template: field('allowed_domains_template', PLAIN),
  allowed_extensions: field('allowed_extensions', {}),
  allowed_user_key_lengths: field('allowed_user_key_lengths', {
    vault: 'allowed_user_key_types_lengths',
    parse: keyLengths,
  }),
  allowed_users: field('allowed_users', PLAIN),
  allowed_users_template: field('allowed_users_template', PLAIN),
  default_critical_options: field('default_critical_options', {
    parse: (given) => optionsOf('default_critical_options', given),
  }),
  default_extensions: field('default_extensions', {
    parse: (given) => optionsOf('default_extensions', given),
  }),
  default_extensions_template: field('default_extensions_template', PLAIN),
  default_user: field('default_user', PLAIN),
  default_user_template: field('default_user_template', PLAIN),
  key_id_format: field('key_id_format', PLAIN),
  key_type: field('key_type', { ...PLAIN, parse: () => 'ca' as const }),
  max_ttl: field('max_ttl', { parse: (ms) => secondsOf('max_ttl', ms) }),
  not_before_duration: field('not_before_duration', { parse: (ms) => secondsOf('not_before_duration', ms) }),
  ttl: field('ttl', { parse: (ms) => secondsOf('ttl', ms) }),
  // These two come from OpenBao, and are stored and shown only where they matter.
  allow_commas_in_identity_templates: field('allow_commas_in_identity_templates', { optional: true }),
  issuer_ref: field('issuer_ref', {
    optional: true,
    parse: (ref) => (ref === DEFAULT_REF ? undefined : ref || undefined),
  }),
};

export type OtpRole = Entry<typeof OTP_FIELDS>;
export type CaRole = Entry<typeof CA_FIELDS>;
export type Role = OtpRole | CaRole;

type Given = Fields<typeof sshRole>;

export const ROLES = 'role/';
export const ZERO_ADDRESS = 'zero-address';

/** The maximum number of CIDR ranges in a list. Each request for a password compares its address with all of them. */
const RANGES_MAX = 2000;
const OPTIONS_MAX = 256;

export function getRole(view: ReadTx, name: string): Promise<Role | undefined> {
  return getFrozenJson<Role>(view, ROLES + accountName(name));
}

export function zeroAddressRoles(view: ReadTx): Promise<readonly string[] | undefined> {
  return getFrozenJson<readonly string[]>(view, ZERO_ADDRESS);
}

/** Splits a comma-separated list. */
export function itemsOf(list: string): readonly string[] {
  return list
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '');
}

/** Builds a role from a request. Throws Refusal 400 with Vault's messages. */
export function roleOf(given: Given): Role {
  checkRanges('cidr_list', given.cidr_list);
  checkRanges('exclude_cidr_list', given.exclude_cidr_list);
  const type = given.key_type?.trim().toLowerCase();
  if (type === 'otp') return otpRole(given);
  if (type === 'ca') return caRole(given);
  if (type === 'dynamic') throw badRequest('dynamic key type roles are no longer supported');
  throw badRequest(type ? 'invalid key type' : 'missing key type');
}

/** Extensions or critical options with their values as texts. */
export function optionsOf(field: string, given: Json = {}): Options {
  const entries = Object.entries(given);
  if (entries.length > OPTIONS_MAX) throw badRequest(`${field} has more than ${OPTIONS_MAX} entries`);
  if (entries.some(([, value]) => typeof value === 'object' && value !== null))
    throw badRequest(`the values of ${field} must be strings`);
  return Object.fromEntries(entries.map(([name, value]) => [name, String(value ?? '')]));
}

export function secondsOf(field: string, ms = 0): number {
  checkDuration(field, ms);
  return seconds(ms);
}

function otpRole(given: Given): OtpRole {
  if (!given.default_user) throw badRequest('missing default user');
  return withGiven(OTP_FIELDS, undefined, { fields: given });
}

function caRole(given: Given): CaRole {
  checkCaRole(given);
  const listsByTemplate =
    given.allowed_users_template || given.allowed_domains_template || given.default_user_template;
  // The setting matters in a role with these templates, so it is stored and shown there even if it is not given.
  const unlessGiven = listsByTemplate ? { allow_commas_in_identity_templates: false } : {};
  return withGiven(CA_FIELDS, unlessGiven, { fields: given });
}

function checkCaRole(given: Given): void {
  const { algorithm_signer: signer, ttl = 0, max_ttl: maxTtl = 0 } = given;
  if (signer && signer !== 'default' && !Object.hasOwn(RSA_HASHES, signer))
    throw badRequest(`unknown algorithm signer "${signer}"`);
  if (!given.allow_user_certificates && !given.allow_host_certificates) {
    throw badRequest("Either 'allow_user_certificates' or 'allow_host_certificates' must be set to 'true'");
  }
  if (maxTtl > 0 && ttl > maxTtl)
    throw badRequest('"ttl" value must be less than "max_ttl" when both are specified');
}

function checkRanges(field: string, list = ''): void {
  if (list.split(',', RANGES_MAX + 1).length > RANGES_MAX)
    throw badRequest(`${field} has more than ${RANGES_MAX} ranges`);
  const wrong = itemsOf(list).find((range) => !isCidr(range));
  if (wrong !== undefined) throw badRequest(`failed to validate ${field}: invalid CIDR address: ${wrong}`);
}

function keyLengths(given: Json = {}): Readonly<Record<string, readonly number[]>> {
  const length = (value: unknown): number => {
    if (typeof value !== 'object' && /^\d{1,6}$/.test(String(value))) return Number(value);
    throw badRequest('error processing allowed_user_key_lengths: a length is a whole number of bits');
  };
  return Object.fromEntries(
    Object.entries(given).map(([type, value]) => [
      type,
      (typeof value === 'string' ? itemsOf(value) : [value].flat()).map(length),
    ]),
  );
}
