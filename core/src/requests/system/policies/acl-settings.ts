/**
 * The settings of an ACL policy in requests and responses. `semantics` selects whose path matching rules a policy uses. The other
 * settings and the error texts are OpenBao's. A closed policy was migrated with a restriction that cannot be enforced, and grants
 * nothing.
 */

import type { sysPoliciesAclName } from '@holdfast/api/endpoints/sys-policies';
import { isOfVault, POLICY_SEMANTICS } from '@holdfast/api/policy-semantics';
import { badRequest } from '../../../base/refusal.ts';
import { rfc3339 } from '../../../base/time.ts';
import { type ApiLevelContext, laterFields } from '../../../model/logical/later-fields.ts';
import type { Json } from '../../../model/logical/request.ts';
import { type PolicySettings, type StoredPolicy, versionOf } from '../../../model/policy/policies.ts';
import { parseExpiration } from '../../../model/policy/policy.ts';
import type { SystemContext } from '../../kernel/core.ts';

export type PolicyCall = SystemContext<typeof sysPoliciesAclName>;
type Fields = PolicyCall['fields'];

const RESETTABLE = [
  ['expiration', 'expiration'],
  ['cas_required', 'needsCas'],
  ['allow_slashes_in_identity_templates', 'allowsSlashes'],
  ['allow_wildcards_in_identity_templates', 'allowsWildcards'],
] as const;

const UTC_WITH_FRACTION = /^[\d-]{10}T[\d:]{8}\.\d*[1-9]Z$/;

/** Returns the settings for a read response. A server that is pinned to an older API level shows them only if one is in use. */
export function shownSettings(call: ApiLevelContext, policy: StoredPolicy): Json {
  const { semantics, modified, expiration, isClosed } = policy;
  const settings = {
    version: versionOf(policy),
    cas_required: policy.needsCas === true,
    allow_slashes_in_identity_templates: policy.allowsSlashes === true,
    allow_wildcards_in_identity_templates: policy.allowsWildcards === true,
    closed: isClosed === true,
    // The import of older versions refuses an unknown field that is set.
    ...(semantics && { semantics }),
    ...(modified && { modified }),
    ...(expiration && { expiration }),
  };
  return laterFields(
    call,
    settings,
    Boolean(semantics || isClosed) || RESETTABLE.some(([, name]) => policy[name]),
  );
}

/**
 * Returns the settings of a write. A write resets what it omits, as in OpenBao, except an expiration: an edit of the text
 * must not make temporary access permanent. Vault's clients know no template settings, so a policy from Vault keeps them.
 */
export function givenSettings(fields: Fields, before: StoredPolicy | undefined, now: number): PolicySettings {
  const semantics = fields.semantics ? givenSemantics(fields.semantics) : before?.semantics;
  const ofVault = isOfVault(before?.semantics) ? before : { allowsSlashes: true, allowsWildcards: false };
  const kept = isOfVault(semantics) ? ofVault : undefined;
  return {
    semantics,
    allowsSlashes: (fields.allow_slashes_in_identity_templates ?? kept?.allowsSlashes) || undefined,
    allowsWildcards: (fields.allow_wildcards_in_identity_templates ?? kept?.allowsWildcards) || undefined,
    expiration: omitsExpiration(fields) ? before?.expiration : givenExpiration(fields, now),
    needsCas: fields.cas_required || undefined,
  };
}

/**
 * Returns the settings after a patch. As in OpenBao, null does not remove an expiration. A closed policy opens only with a new
 * text.
 */
export function patchedSettings(fields: Fields, before: StoredPolicy, now: number): PolicySettings {
  return {
    semantics: fields.semantics ? givenSemantics(fields.semantics) : before.semantics,
    allowsSlashes: (fields.allow_slashes_in_identity_templates ?? before.allowsSlashes) || undefined,
    allowsWildcards: (fields.allow_wildcards_in_identity_templates ?? before.allowsWildcards) || undefined,
    expiration: givenExpiration(fields, now) ?? before.expiration,
    needsCas: (fields.cas_required ?? before.needsCas) || undefined,
    isClosed: fields.policy === undefined ? before.isClosed : undefined,
  };
}

/** Warns of each setting that a write has cleared by omitting its field, and of an expiration that it has kept. */
export function resetWarnings(
  fields: Fields,
  before: PolicySettings | undefined,
  after: PolicySettings,
): readonly string[] {
  const cleared = RESETTABLE.filter(
    ([field, name]) => name !== 'expiration' && fields[field] === undefined && before?.[name] && !after[name],
  ).map(([field]) => `The write omitted ${field}, so the policy no longer has this setting.`);
  const keepsExpiration = omitsExpiration(fields) && after.expiration !== undefined;
  return [
    ...cleared,
    ...(keepsExpiration
      ? [`The policy still expires at ${after.expiration}; ttl=0 makes it permanent.`]
      : []),
  ];
}

/** Parses the `semantics` field, which selects whose matching rules a policy uses. Undefined means Holdfast's. */
export function givenSemantics(given: string | undefined): PolicySettings['semantics'] {
  const semantics = POLICY_SEMANTICS.find((one) => one === (given || 'holdfast'));
  if (semantics === undefined) throw badRequest(`semantics must be one of ${POLICY_SEMANTICS.join(', ')}`);
  return semantics === 'holdfast' ? undefined : semantics;
}

/** Enforces check-and-set. Throws Refusal 400 if `cas` is required and missing, or does not match. */
export function checkVersion({ cas, cas_required }: Fields, before: StoredPolicy | undefined): void {
  if (cas === undefined) {
    if (cas_required || before?.needsCas) throw badRequest('check-and-set parameter required for this call');
  } else if (cas === -1) {
    if (before !== undefined) throw badRequest('check-and-set parameter set to -1 on existing entry');
  } else if (cas !== versionOf(before)) {
    throw badRequest(`check-and-set parameter ${cas} did not match the current version ${versionOf(before)}`);
  }
}

function omitsExpiration({ expiration, ttl }: Fields): boolean {
  return expiration === undefined && ttl === undefined;
}

/** SDKs send zero values for the fields that nobody set. */
function givenExpiration({ expiration = '', ttl }: Fields, now: number): string | undefined {
  const fixed = expiration === '0' ? Infinity : parseExpiration(expiration);
  if (ttl && fixed !== Infinity) throw badRequest("cannot supply both 'expiration' and 'ttl' for policies");
  const time = ttl ? now + ttl : fixed;
  if (time === undefined) throw badRequest('invalid expiration time: use RFC 3339 or Unix seconds');
  if (time <= now) throw badRequest('refusing to update policy as expiration time has already elapsed');
  if (time === Infinity) return undefined;
  // Keep a UTC time with fractional seconds as given, so that it reads back with all its digits.
  return UTC_WITH_FRACTION.test(expiration) ? expiration : rfc3339(time);
}
