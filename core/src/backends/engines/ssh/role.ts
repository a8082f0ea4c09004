/**
 * Roles, stored as clients read them; times are seconds.
 *   role/<name>   Role
 *   zero-address  names of the roles that give passwords for every address
 */

import type { Fields } from '@holdfast/api';
import type { sshRole } from '@holdfast/api/endpoints/ssh';
import { isCidr } from '../../../base/cidr.ts';
import { badRequest } from '../../../base/refusal.ts';
import { seconds } from '../../../base/time.ts';
import { checkDuration } from '../../../model/logical/duration.ts';
import type { Json } from '../../../model/logical/request.ts';
import { getFrozenJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { accountName } from '../account-name.ts';
import { DEFAULT_REF } from './issuer.ts';
import { type Options, RSA_HASHES } from './openssh/certificate.ts';

export type OtpRole = ReturnType<typeof otpRole>;
export type CaRole = ReturnType<typeof caRole>;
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

function otpRole(given: Given) {
  if (!given.default_user) throw badRequest('missing default user');
  return {
    allowed_users: given.allowed_users ?? '',
    cidr_list: given.cidr_list ?? '',
    default_user: given.default_user,
    exclude_cidr_list: given.exclude_cidr_list ?? '',
    key_type: 'otp',
    port: given.port || 22,
  } as const;
}

function caRole(given: Given) {
  checkCaRole(given);
  const listsByTemplate =
    given.allowed_users_template || given.allowed_domains_template || given.default_user_template;
  return {
    algorithm_signer: given.algorithm_signer || 'default',
    allow_bare_domains: given.allow_bare_domains,
    allow_empty_principals: given.allow_empty_principals,
    allow_host_certificates: given.allow_host_certificates,
    allow_subdomains: given.allow_subdomains,
    allow_user_certificates: given.allow_user_certificates,
    allow_user_key_ids: given.allow_user_key_ids,
    allowed_critical_options: given.allowed_critical_options ?? '',
    allowed_domains: given.allowed_domains ?? '',
    allowed_domains_template: given.allowed_domains_template,
    allowed_extensions: given.allowed_extensions ?? '',
    allowed_user_key_lengths: keyLengths(given.allowed_user_key_lengths),
    allowed_users: given.allowed_users ?? '',
    allowed_users_template: given.allowed_users_template,
    default_critical_options: optionsOf('default_critical_options', given.default_critical_options),
    default_extensions: optionsOf('default_extensions', given.default_extensions),
    default_extensions_template: given.default_extensions_template,
    default_user: given.default_user ?? '',
    default_user_template: given.default_user_template,
    key_id_format: given.key_id_format ?? '',
    key_type: 'ca',
    max_ttl: secondsOf('max_ttl', given.max_ttl),
    not_before_duration: secondsOf('not_before_duration', given.not_before_duration),
    ttl: secondsOf('ttl', given.ttl),
    // This setting and `issuer_ref` come from OpenBao, and are stored and shown only where they matter. Version 0.1.0 allows
    // commas unless it finds `false` here.
    allow_commas_in_identity_templates:
      given.allow_commas_in_identity_templates ?? (listsByTemplate ? false : undefined),
    issuer_ref: given.issuer_ref === DEFAULT_REF ? undefined : given.issuer_ref || undefined,
  } as const;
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
