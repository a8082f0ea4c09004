/** A role, and the extensions that follow from it. */

import { ROLE_SETTINGS } from '@holdfast/api/endpoints/pki';
import { objectOf } from '@holdfast/api/values';
import {
  type CertificatePolicy,
  EXTENDED_KEY_USAGES,
  KEY_USAGES,
  type KeyUsage,
  type Profile,
} from '../../../base/certificate-profile.ts';
import { isIdentifier } from '../../../base/identifier.ts';
import { tryParseJson } from '../../../base/json.ts';
import { PATH_BYTES_MAX } from '../../../base/limits.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { PublicKeyInfo } from '../../../base/x509/key-info.ts';
import { isObjectId } from '../../../base/x509/write-values.ts';
import { defaultsOf } from '../../../model/logical/field-table.ts';
import type { Json } from '../../../model/logical/request.ts';
import { getFrozenJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { Settings } from './settings.ts';

export type Role = Settings<typeof ROLE_SETTINGS>;

export const ROLE_PREFIX = 'role/';

const USUAL_USAGES = ['DigitalSignature', 'KeyAgreement', 'KeyEncipherment'];

/** Those of the usual three that a type of key may have (RFC 3279, 8813, 9295). */
const USAGES_OF_TYPE = {
  rsa: ['digitalsignature', 'keyencipherment'],
  ec: ['digitalsignature', 'keyagreement'],
  ed25519: ['digitalsignature'],
} as const;

export function defaultRole(): Role {
  return { ...defaultsOf(ROLE_SETTINGS), key_usage: USUAL_USAGES };
}

/** Returns a role that allows every name, for the endpoints that restrict none. */
export function openRole(): Role {
  return {
    ...defaultRole(),
    key_type: 'any',
    allow_any_name: true,
    enforce_hostnames: false,
    require_cn: false,
    cn_validations: ['disabled'],
    allowed_uri_sans: ['*'],
    allowed_other_sans: ['*'],
    allowed_serial_numbers: ['*'],
    allowed_user_ids: ['*'],
    server_flag: false,
    client_flag: false,
  };
}

export async function getRole(view: ReadTx, name = ''): Promise<Role | undefined> {
  const stored =
    name.length <= PATH_BYTES_MAX && isIdentifier(name)
      ? await getFrozenJson<Role>(view, ROLE_PREFIX + name)
      : undefined;
  // A role that was stored before `not_after_bound` existed gets the defaults of the newer fields.
  return stored === undefined || stored.not_after_bound ? stored : { ...defaultRole(), ...stored };
}

export async function requireRole(view: ReadTx, name = ''): Promise<Role> {
  const role = await getRole(view, name);
  if (role === undefined) throw badRequest(`unknown role: ${name}`);
  return role;
}

/** The maximum number of roles that one request searches, as in Vault. */
const SEARCHED_MAX = 100;

/** Warns about roles whose issuer references this request invalidates. */
export async function referenceWarnings(
  view: ReadTx,
  references: readonly string[],
): Promise<readonly string[]> {
  const names = await view.list(ROLE_PREFIX, { limit: SEARCHED_MAX });
  const roles = await Promise.all(names.map((name) => getRole(view, name)));
  return references.flatMap((reference) => {
    const { length } = roles.filter((role) => role?.issuer_ref === reference);
    return length === 0
      ? []
      : `${names.length === SEARCHED_MAX ? 'At least ' : ''}${length} roles reference ${reference}`;
  });
}

type UsageNames = { readonly [field in 'key_usage' | 'ext_key_usage']?: readonly string[] | undefined };

export function unknownUsages({ key_usage = [], ext_key_usage = [] }: UsageNames): readonly string[] {
  return [
    ...key_usage.filter((name) => keyUsagesNamed([name]).length === 0),
    ...ext_key_usage.filter((name) => !Object.hasOwn(EXTENDED_KEY_USAGES, name.toLowerCase())),
  ].filter((name) => name !== '');
}

/** Validates the usage names in a certificate request. */
export function checkUsageNames(names: UsageNames): void {
  const unknown = unknownUsages(names);
  if (unknown.length > 0) throw badRequest(`unknown key usages: ${unknown.join(', ')}`);
}

/** Converts names to key usages. Unknown names are ignored, as in Vault. */
export function keyUsagesNamed(names: readonly string[]): readonly KeyUsage[] {
  const lower = names.map((name) => name.toLowerCase());
  return KEY_USAGES.filter((usage) => lower.includes(usage));
}

export function checkUsageIds({ ext_key_usage_oids }: Role): void {
  const wrong = ext_key_usage_oids.find((id) => !isObjectId(id));
  if (wrong !== undefined)
    throw badRequest(`${JSON.stringify(wrong)} could not be parsed as a valid oid for an extended key usage`);
}

/** Returns the key usages, policies and basic constraints of a role's certificates. */
export function roleProfile(role: Role, key: PublicKeyInfo): Profile {
  const flags: Json = {
    serverauth: role.server_flag,
    clientauth: role.client_flag,
    codesigning: role.code_signing_flag,
    emailprotection: role.email_protection_flag,
  };
  const named = role.ext_key_usage.map((name) => name.toLowerCase());
  const extended = Object.entries(EXTENDED_KEY_USAGES)
    .filter(([name]) => flags[name] || named.includes(name))
    .map(([, id]) => id);
  const usages = keyUsagesNamed(role.key_usage);
  return {
    keyUsages: usages.join() === keyUsagesNamed(USUAL_USAGES).join() ? USAGES_OF_TYPE[key.type] : usages,
    extendedKeyUsages: [...new Set([...extended, ...role.ext_key_usage_oids])],
    // RFC 5280, 4.2.1.4: Go refuses a certificate that has a policy twice.
    policies: [...new Map(role.policy_identifiers.map(parsePolicy).map((one) => [one.oid, one])).values()],
    ...(role.basic_constraints_valid_for_non_ca && { isAuthority: false }),
  };
}

/** Parses a policy: an OID, or JSON with an OID and its qualifiers. */
export function parsePolicy(given: string): CertificatePolicy {
  const {
    oid,
    cps = '',
    notice = '',
  } = given.startsWith('{') ? objectOf(tryParseJson(given)) : { oid: given };
  if (
    typeof oid !== 'string' ||
    !isObjectId(oid) ||
    typeof cps !== 'string' ||
    typeof notice !== 'string' ||
    /[^ -~]/.test(cps)
  ) {
    throw badRequest(
      `policy identifier ${JSON.stringify(given)} is neither an oid nor {"oid", "cps", "notice"}`,
    );
  }
  return { oid, ...(cps && { cps }), ...(notice && { notice }) };
}
