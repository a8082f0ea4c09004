/**
 * The endpoints that issue leaf certificates: issue generates the key, sign takes a CSR, and sign-verbatim also takes the CSR's
 * subject and extensions as they are. In a leaf request, `wish` holds the fields that the client asked for.
 */

import { pkiIssue, pkiSign, pkiSignVerbatim } from '@holdfast/api/endpoints/pki';
import { ISSUER_PATH, SIGNATURE_FIELDS, USAGE_FIELDS } from '@holdfast/api/endpoints/pki-fields';
import { fromBase64Lines } from '../../../base/bytes.ts';
import type { KeyPair } from '../../../base/keys.ts';
import { badRequest } from '../../../base/refusal.ts';
import { rfc3339 } from '../../../base/time.ts';
import { BASIC_CONSTRAINTS } from '../../../base/x509/certificate.ts';
import { type Route, routes } from '../../../model/logical/context.ts';
import type { Response } from '../../../model/logical/request.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import { roleOfCaller } from './allowed-names.ts';
import { type Authority, authorityFor } from './authority.ts';
import { chainDers, type Issuer, isRoot } from './catalog.ts';
import { checkedRequest, requestIn } from './csr.ts';
import {
  checkFormat,
  DOCUMENT_LENGTH_MAX,
  inBundle,
  inFormat,
  shownPrivateKey,
  withColons,
} from './encoding.ts';
import { type Leaf, type LeafRequest, planLeaf } from './leaf.ts';
import { checkSignatureBits, type KeyPlan, requestedKey, withNewKey } from './new-key.ts';
import { checkUsageIds, checkUsageNames, openRole, type Role, requireRole } from './role.ts';
import { type Call, warningsOf, wholeSeconds, withRequested } from './settings.ts';
import { METADATA_PREFIX } from './stored.ts';

export const issueRoutes: readonly Route[] = [
  ...routes(pkiIssue, (path) => ({ update: withNewKey((call: Call<typeof pkiIssue>) => issue(call, path)) })),
  ...routes(pkiSign, (path) => ({ update: async (call) => sign(call, path, await namedRole(call), false) })),
  ...routes(pkiSignVerbatim, (path) => ({
    update: async (call) => sign(call, path, await verbatimRole(call), true),
  })),
];

type LeafCall = Call<typeof pkiIssue>;

/** The settings of a role that apply to sign-verbatim. */
const VERBATIM_SETTINGS = [
  'ttl',
  'max_ttl',
  'generate_lease',
  'no_store',
  'no_store_metadata',
  'not_after_bound',
  'not_before_duration',
  'issuer_ref',
  'basic_constraints_valid_for_non_ca',
] as const;

async function namedRole(call: LeafCall): Promise<Role> {
  return roleOfCaller(await requireRole(call.view, call.fields.role), call);
}

async function verbatimRole(call: Call<typeof pkiSignVerbatim>): Promise<Role> {
  const open = openRole();
  const named = call.fields.role ? await requireRole(call.view, call.fields.role) : open;
  const role = {
    ...open,
    ...withRequested({ ...USAGE_FIELDS, ...SIGNATURE_FIELDS }, open, call),
    ...Object.fromEntries(VERBATIM_SETTINGS.map((name) => [name, named[name]])),
  };
  checkUsageIds(role);
  checkUsageNames(role);
  checkSignatureBits(role.signature_bits);
  return role;
}

/** Returns the issuer that signs. Policies see only the path, so a body cannot direct a role to another issuer. */
function authorityAt(call: LeafCall, path: string, role: Role): Promise<Authority> {
  const mayChoose = path.startsWith(ISSUER_PATH) || path === 'sign-verbatim';
  return authorityFor(call, (mayChoose && call.fields.issuer_ref) || role.issuer_ref);
}

async function issue(call: LeafCall, path: string): Promise<KeyPlan> {
  const { fields } = call;
  const role = await namedRole(call);
  if (role.key_type === 'any')
    throw badRequest('role key type "any" not allowed for issuing certificates, only signing');
  checkFormat(fields);
  const leafRequest = {
    role,
    authority: await authorityAt(call, path, role),
    wish: fields,
    key: requestedKey(role),
  };
  const signLeaf = await planLeaf(call, leafRequest, call.request.charge);
  return {
    key: leafRequest.key,
    finish: async (pair) => leafResponse(call, leafRequest, await signLeaf(pair.publicKey), pair),
  };
}

async function sign(
  call: Call<typeof pkiSign>,
  path: string,
  role: Role,
  isVerbatim: boolean,
): Promise<Response> {
  const { env, fields } = call;
  checkFormat(fields);
  const authority = await authorityAt(call, path, role);
  const csr = await checkedRequest(env, requestIn(fields.csr), role);
  const leafRequest = { role, authority, wish: fields, key: csr.key, csr, isVerbatim };
  const leaf = await (await planLeaf(call, leafRequest, call.request.charge))(csr.publicKey);
  const warnings = warningsOf(
    role.use_csr_common_name &&
      fields.common_name &&
      'the common_name field was provided but the role is set with "use_csr_common_name" set to true',
    role.use_csr_sans &&
      fields.alt_names?.[0] &&
      'the alt_names field was provided but the role is set with "use_csr_sans" set to true',
    ...leaf.warnings,
    !isVerbatim &&
      csr.extensions.has(BASIC_CONSTRAINTS) &&
      'specified CSR contained a Basic Constraints extension that was ignored during issuance',
  );
  return leafResponse(call, leafRequest, { ...leaf, warnings });
}

async function leafResponse(
  call: LeafCall,
  leafRequest: LeafRequest,
  leaf: Leaf,
  pair?: KeyPair,
): Promise<Response> {
  const { view, env, fields } = call;
  const { authority, role } = leafRequest;
  if (fields.cert_metadata) keepMetadata(call, leafRequest, leaf, fields.cert_metadata);
  const shownChain = async (issuers: readonly Issuer[]) =>
    (await chainDers(view, issuers)).map((der) => inFormat(fields, der));
  const chain = await shownChain(
    authority.chain.filter((issuer) => !fields.remove_roots_from_chain || !isRoot(issuer)),
  );
  const key = pair && shownPrivateKey(fields, pair, leafRequest.key);
  const ttlMs = Math.max(1000, leaf.notAfter - env.clock.now());
  return {
    data: {
      certificate: inBundle(fields, inFormat(fields, leaf.der), key?.private_key, chain),
      issuing_ca: inFormat(fields, authority.certificate.der),
      serial_number: withColons(leaf.serial),
      expiration: wholeSeconds(leaf.notAfter),
      ...(chain.length > 0 && { ca_chain: chain }),
      ...key,
    },
    warnings: leaf.warnings,
    ...(role.generate_lease && {
      lease: { ttlMs, maxTtlMs: ttlMs, renewable: false, internal: { serial: leaf.serial } },
    }),
  };
}

function keepMetadata(
  { view, fields }: LeafCall,
  { role, authority }: LeafRequest,
  leaf: Leaf,
  given: string,
): void {
  if (role.no_store_metadata)
    throw badRequest('the role has no_store_metadata, and does not accept cert_metadata');
  if (given.length > DOCUMENT_LENGTH_MAX || fromBase64Lines(given) === undefined)
    throw badRequest(`cert_metadata must be base64 of at most ${DOCUMENT_LENGTH_MAX} characters`);
  putJson(view, METADATA_PREFIX + leaf.serial, {
    cert_metadata: given,
    expiration: rfc3339(leaf.notAfter),
    issuer_id: authority.issuer.id,
    role: fields.role ?? '',
    serial_number: withColons(leaf.serial),
  });
}
