/** auth/token/lookup, lookup-self and lookup-accessor. */

import { tokenLookup, tokenLookupAccessor, tokenLookupSelf } from '@holdfast/api/endpoints/auth-token';
import { displayTime } from '../../../base/as-migrated.ts';
import { namespaceId, relativeTo, sameNamespace } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { secondsLeft } from '../../../base/time.ts';
import { entityOfToken, identityOf } from '../../../model/identity/entity.ts';
import { surveyMemberships } from '../../../model/identity/group-survey.ts';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import { chrootField, type Json, type Response } from '../../../model/logical/request.ts';
import { policyNames } from '../../../model/policy/names.ts';
import { tokenAfterFailover } from '../../../model/tokens/grace.ts';
import { lookupByAccessor, lookupToken, lookupTokenById, tokenNow } from '../../../model/tokens/lookup.ts';
import type { AfterFailover, TokenEntry } from '../../../model/tokens/token.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { callerOf, depsOf } from './deps.ts';

/** A lookup shows the policies in at most this many child namespaces and their descendants. */
const CHILDREN_SHOWN_MAX = 256;

async function lookup(call: Context<typeof tokenLookup>): Promise<Response> {
  const text = call.fields.token ?? '';
  if (text === '') return lookupSelf(call);
  const entry = await lookupToken(call.tx, depsOf(call), text);
  if (entry === undefined) throw new Refusal(403, 'bad token');
  return { data: await tokenJson(call, entry, text) };
}

/** Shows the caller as this request found it, also when the request spent its last use. */
async function lookupSelf(call: Context): Promise<Response> {
  const { token: stored, tokenText } = callerOf(call);
  const token = await tokenAfterFailover(call.tx, stored, tokenNow(call, stored), depsOf(call));
  if (token.type === 'batch' || token.numUses === 0) return { data: await tokenJson(call, token, tokenText) };
  const now = await lookupTokenById(call.tx, depsOf(call), token.id);
  // Vault shows -1 for a token that waits for its revocation.
  return { data: await tokenJson(call, now ?? { ...token, numUses: -1 }, tokenText) };
}

async function lookupAccessor(call: Context<typeof tokenLookupAccessor>): Promise<Response> {
  const accessor = call.fields.accessor ?? '';
  if (accessor === '') throw badRequest('missing accessor');
  const entry = await lookupByAccessor(call.tx, depsOf(call), accessor);
  if (entry === undefined) throw badRequest('invalid accessor');
  return { data: await tokenJson(call, entry, '') };
}

/**
 * Formats a token for a lookup. Its TTL includes any grace period that it has after a failover. The parent is omitted, because
 * knowing it would allow privilege escalation.
 */
async function tokenJson(call: Context, entry: AfterFailover<TokenEntry>, text: string): Promise<Json> {
  const now = tokenNow(call, entry);
  // Clients treat a ttl of 0 as a token that never expires.
  const end = entry.graceEnd ?? entry.expireTime;
  const { explicitMaxTtlMs, periodMs } = entry.shown ?? entry;
  const lastRenewal = displayTime(entry, 'lastRenewalTime');
  return {
    id: text,
    accessor: entry.accessor,
    policies: entry.policies,
    path: relativeTo(entry.namespace, entry.path),
    ...(entry.namespace && { namespace_path: entry.namespace.path }),
    ...chrootField(call.request),
    meta: Object.keys(entry.metadata).length > 0 ? entry.metadata : null,
    display_name: entry.displayName,
    num_uses: entry.numUses,
    orphan: entry.parent === '',
    creation_time: Math.floor(entry.creationTime / 1000),
    creation_ttl: secondsLeft(entry.creationTtlMs),
    expire_time: displayTime(entry, 'expireTime') ?? null,
    ttl: end === undefined ? 0 : Math.max(1, secondsLeft(end - now)),
    explicit_max_ttl: secondsLeft(explicitMaxTtlMs),
    entity_id: entry.entityId,
    type: entry.type,
    ...(entry.role !== '' && { role: entry.role }),
    ...(periodMs > 0 && { period: secondsLeft(periodMs) }),
    ...(entry.boundCidrs.length > 0 && { bound_cidrs: entry.boundCidrs }),
    ...(lastRenewal !== undefined && {
      last_renewal_time: Math.floor(Date.parse(lastRenewal) / 1000),
      last_renewal: lastRenewal,
    }),
    // Only the root token from init has no lease.
    ...(entry.path !== 'auth/token/root' && {
      renewable: entry.renewable,
      issue_time: displayTime(entry, 'creationTime'),
    }),
    ...(await identityPolicies(call, entry)),
  };
}

/** As in Vault, both fields are there when the entity gives a policy in any namespace. */
async function identityPolicies(
  call: Context,
  { namespace, entityId, noIdentityPolicies }: TokenEntry,
): Promise<Json> {
  const tx = inNamespace(call.tx, namespace);
  const entity = entityId === '' || noIdentityPolicies ? undefined : await entityOfToken(tx, entityId);
  if (entity === undefined) return {};
  const person = { ...(await identityOf(tx, entity)), namespace };
  const external: Record<string, readonly string[]> = {};
  let { policies } = person;
  for (const one of (await surveyMemberships(tx, person, paceOf(call.env), CHILDREN_SHOWN_MAX)).memberships) {
    if (sameNamespace(one.namespace, namespace)) policies = policyNames([...policies, ...one.policies]);
    else if (one.policies.length > 0) external[namespaceId(one.namespace)] = one.policies;
  }
  const own = policies.length > 0 ? policies : null;
  if (own === null && Object.keys(external).length === 0) return {};
  return { identity_policies: own, external_namespace_policies: external };
}

export const lookupRoutes: readonly Route[] = [
  route(tokenLookup, { read: lookup, update: lookup }),
  route(tokenLookupSelf, { read: lookupSelf, update: lookupSelf }),
  route(tokenLookupAccessor, { update: lookupAccessor }),
];
