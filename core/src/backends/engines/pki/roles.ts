/** roles and roles/{name}. */

import { pkiRole, pkiRoles, ROLE_SETTINGS } from '@holdfast/api/endpoints/pki';
import { isCidr } from '../../../base/cidr.ts';
import { isIdentifier } from '../../../base/identifier.ts';
import { tryParseJson } from '../../../base/json.ts';
import { badRequest, notFound } from '../../../base/refusal.ts';
import { deleting, type Route, routes } from '../../../model/logical/context.ts';
import { isNewNameTooLong } from '../../../model/logical/new-name.ts';
import { namesIn } from '../../../model/logical/page.ts';
import { isReset } from '../../../model/logical/patch.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import { allowedOtherNames } from './allowed-names.ts';
import { findIssuer, getCatalog } from './catalog.ts';
import { DOCUMENT_LENGTH_MAX, parseMoment } from './encoding.ts';
import { checkEndBound } from './lifetime.ts';
import { checkSignatureBits, requestedKey } from './new-key.ts';
import {
  checkUsageIds,
  defaultRole,
  getRole,
  parsePolicy,
  ROLE_PREFIX,
  type Role,
  unknownUsages,
} from './role.ts';
import { type Call, NAME_LENGTH_MAX, shownSettings, warningsOf, withRequested } from './settings.ts';

export const roleRoutes: readonly Route[] = [
  ...routes(pkiRoles, () => ({ list: namesIn(ROLE_PREFIX) })),
  ...routes(pkiRole, () => ({
    read,
    update: (call) => write(call, defaultRole()),
    patch,
    delete: deleting(({ fields }) => ROLE_PREFIX + fields.name),
  })),
];

type RoleCall = Call<typeof pkiRole>;

function shown(role: Role): Json {
  return { ...shownSettings(ROLE_SETTINGS, role), allow_token_displayname: false };
}

async function read({ view, fields }: RoleCall): Promise<Response> {
  const role = await getRole(view, fields.name);
  if (role === undefined) throw notFound();
  return { data: shown(role) };
}

async function patch(call: RoleCall): Promise<Response> {
  const old = await getRole(call.view, call.fields.name);
  if (old === undefined) throw badRequest('Unable to fetch role entry to patch');
  const isOtherType = call.given.has('key_type') && call.fields.key_type !== old.key_type;
  return write(call, isOtherType ? { ...old, key_bits: 0 } : old);
}

async function write(call: RoleCall, before: Role): Promise<Response> {
  const { view, fields, request } = call;
  const { name = '' } = fields;
  if (
    !isIdentifier(name) ||
    isNewNameTooLong(call, name, await view.get(ROLE_PREFIX + name), NAME_LENGTH_MAX)
  )
    throw badRequest(`the name of a role has up to ${NAME_LENGTH_MAX} characters`);
  const requested = withRequested(ROLE_SETTINGS, before, call);
  const role = completed({
    ...requested,
    ...(isReset(request, 'key_usage') && { key_usage: defaultRole().key_usage }),
    // Typed clients send an empty string for an omitted field.
    not_after_bound: requested.not_after_bound || 'permit',
    serial_number_source: requested.serial_number_source || 'json-csr',
    policy_identifiers: policiesIn(request.body['policy_identifiers']) ?? requested.policy_identifiers,
  });
  putJson(view, ROLE_PREFIX + fields.name, role);
  const isOrphan = findIssuer(await getCatalog(view), role.issuer_ref) === undefined;
  const unknown = unknownUsages(role);
  return {
    data: shown(role),
    warnings: warningsOf(
      isOrphan &&
        (role.issuer_ref === 'default'
          ? 'Issuing Certificate was set to default, but no default issuing certificate (configurable at /config/issuers) is currently set'
          : `Issuing Certificate was set to ${role.issuer_ref} but no issuing certificate currently has that name`),
      requested.generate_lease &&
        (role.no_store
          ? 'mutually exclusive values no_store=true and generate_lease=true were both specified; no_store=true takes priority'
          : "it is encouraged to disable generate_lease and rely on PKI's native capabilities when possible; this option can cause Vault-wide issues with large numbers of issued certificates"),
      ...role.country.map(
        (code) =>
          code !== '' && code.length !== 2 && `country must be a 2 character ISO 3166 code, have: ${code}`,
      ),
      unknown.length > 0 && `Certificates will lack these unknown key usages: ${unknown.join(', ')}`,
    ),
  };
}

/** Terraform sends policies with qualifiers as one JSON text, whose commas separate nothing. */
function policiesIn(given: unknown): readonly string[] | undefined {
  const policies =
    typeof given === 'string' && given.length <= DOCUMENT_LENGTH_MAX ? tryParseJson(given) : undefined;
  return Array.isArray(policies)
    ? policies.map((one) => JSON.stringify(parsePolicy(JSON.stringify(one))))
    : undefined;
}

/** Checks a role, and fills in the values that follow from others. */
function completed(role: Role): Role {
  if (role.max_ttl > 0 && role.ttl > role.max_ttl)
    throw badRequest('"ttl" value must be less than "max_ttl" value');
  if (role.not_after !== '') parseMoment('not_after', role.not_after);
  checkEndBound(role);
  const range = role.allowed_ip_sans_cidr.find((one) => !isCidr(one));
  if (range !== undefined)
    throw badRequest(`error parsing allowed_ip_sans_cidr: invalid CIDR address: ${range}`);
  if (!ROLE_SETTINGS.serial_number_source.choices.includes(role.serial_number_source))
    throw badRequest('serial_number_source must be "json-csr" or "json"');
  for (const policy of role.policy_identifiers) parsePolicy(policy);
  allowedOtherNames(role);
  checkUsageIds(role);
  if (role.key_type === 'rsa') checkSignatureBits(role.signature_bits);
  return {
    ...role,
    // Terraform sends 2048 for every type, and wants to read it back.
    key_bits: role.key_type === 'any' ? role.key_bits : requestedKey(role).bits || role.key_bits,
    signature_bits: role.signature_bits || (role.key_type === 'rsa' ? 256 : 0),
    issuer_ref: role.issuer_ref || 'default',
    generate_lease: role.generate_lease && !role.no_store,
    cn_validations: validationsOf(role.cn_validations),
  };
}

function validationsOf(given: readonly string[]): readonly string[] {
  const wrong = (why: string) => badRequest(`cn_validations value incorrect: ${why}`);
  const kinds = given.map((kind) => kind.toLowerCase());
  for (const [at, kind] of kinds.entries()) {
    if (!['disabled', 'email', 'hostname'].includes(kind)) throw wrong(`unknown type: \`${given[at]}\``);
    if (kinds.indexOf(kind) < at) throw wrong(`\`${kind}\` specified multiple times`);
  }
  if (kinds.includes('disabled') && kinds.length > 1)
    throw wrong('cannot specify `disabled` along with `email` or `hostname`');
  return kinds.length === 0 ? ['email', 'hostname'] : kinds;
}
