/**
 * Decides which of the requested events a subscriber's token may see. The checks are those of a request, except that they spend
 * no token use.
 */

import { inRanges } from '../../../base/cidr.ts';
import { TOKEN_DEPTH_MAX } from '../../../base/limits.ts';
import { isWithin, type Namespace, namespacePath } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import { Refusal } from '../../../base/refusal.ts';
import type { Event } from '../../../model/events/event.ts';
import type { EventFilter } from '../../../model/events/filter.ts';
import { surveyMemberships } from '../../../model/identity/group-survey.ts';
import { callerOf, identityOfLogin } from '../../../model/logical/caller.ts';
import type { CatchUpKind } from '../../../model/logical/mount-events.ts';
import type { Request } from '../../../model/logical/request.ts';
import { liveChain } from '../../../model/namespaces/registry.ts';
import type { AccessRequest, Acl } from '../../../model/policy/acl.ts';
import { emptyAcl } from '../../../model/policy/compile.ts';
import { lastExpiry } from '../../../model/policy/load.ts';
import { tokenAfterFailover } from '../../../model/tokens/grace.ts';
import { tokenKey } from '../../../model/tokens/keys.ts';
import { isExpired, storedToken, tokenNow } from '../../../model/tokens/lookup.ts';
import type { AfterFailover, TokenEntry } from '../../../model/tokens/token.ts';
import { getFrozenJson } from '../../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { type Core, tokenDeps } from '../core.ts';
import { confirmNamespace } from '../namespaces/enter.ts';

/** The events that a subscriber has asked for. */
export type Interest = {
  readonly request: Request;
  /** The policy check of the subscribe request, which the token must continue to pass. */
  readonly question: AccessRequest;
  readonly type: string;
  /** Patterns for descendants of the request's namespace, relative to it and without a trailing slash. */
  readonly namespaces: readonly string[];
  readonly filter: EventFilter;
  readonly catchUp?: CatchUpKind | undefined;
  /** Whether the subscriber caches individual secret versions, and so also gets the events that invalidate them. */
  readonly cachesVersions?: boolean;
};

/** A token's access to the paths of one namespace. */
export type Grant = { readonly acl: Acl; readonly isLocked: boolean };

export type Rights = {
  readonly token: TokenEntry;
  /** The token and its ancestors, with the times at which they end. */
  readonly lifetimes: readonly TokenEntry[];
  /** Path patterns, relative to the root namespace. An event that matches none of them is not allowed. */
  readonly patterns: readonly string[];
  /** By namespace ID. The descendants are added as their events come. */
  readonly grants: Map<string | undefined, Grant>;
};

/** A token with more patterns is a candidate for every event of its namespaces. */
const PATTERNS_MAX = 256;
const GROUP_NAMESPACES_MAX = 16;

/** Loads a subscriber's rights. `tx` is in the root namespace. Throws Refusal if the subscription must end. */
export async function loadRights(tx: ReadTx, core: Core, interest: Interest): Promise<Rights> {
  const { request, question } = interest;
  const { namespace, remoteAddress } = request;
  const token = await storedToken(tx, tokenDeps(core), request.token ?? '');
  if (token === undefined || (token.boundCidrs.length > 0 && !inRanges(remoteAddress, token.boundCidrs)))
    throw new Refusal(403, 'permission denied: invalid token');
  await confirmNamespace(tx, request);
  const grant = await loadGrant(tx, core, token, namespace);
  if (!grant.acl.decide(question).allowed) throw new Refusal(403, 'permission denied');
  const others = await namespacesWithPolicies(tx, core, token, interest);
  const found = [patternsOf(grant, namespace)];
  for (const other of others ?? []) found.push(patternsOf(await loadGrant(tx, core, token, other), other));
  const patterns = found.flat();
  return {
    token,
    lifetimes: await lifetimesOf(tx, core, token),
    patterns: others && patterns.length <= PATTERNS_MAX ? patterns : [`${namespacePath(namespace)}*`],
    grants: new Map([[namespace?.id, grant]]),
  };
}

/** Loads a token's access to one namespace. It grants nothing where a request with the token would be refused whatever its path. */
export async function loadGrant(
  tx: ReadTx,
  { memory, env }: Core,
  token: TokenEntry,
  namespace: Namespace | undefined,
): Promise<Grant> {
  const chain = await liveChain(tx, namespace);
  const caller =
    chain && (await callerOf(inNamespace(tx, namespace), memory, token, '', env).catch(unlessRefused));
  return { acl: caller?.acl ?? emptyAcl(), isLocked: chain?.some(({ lock }) => lock !== undefined) === true };
}

/** Whether cached rights must be reloaded, because the token, one of its ancestors or a policy rule has expired. */
export function hasExpired(core: Core, { lifetimes, grants }: Rights): boolean {
  for (const { acl } of grants.values())
    if (acl.expiries && lastExpiry(acl, core.env.clock.now()) !== undefined) return true;
  return lifetimes.some((token) => isExpired(token, tokenNow(core, token)));
}

/**
 * Whether the ACL allows an event. A rule for `data_path` covers all events with that path, so a reader of `data/` learns of a
 * `destroy/` too. A denial there hides them.
 */
export function allows(
  acl: Acl,
  { type, metadata: { path = '', data_path: dataPath = path, lease_id: lease } }: Event,
): boolean {
  // A lease ID names the path that issued it.
  if (lease !== undefined && acl.denies({ path: lease.slice(0, lease.lastIndexOf('/')) })) return false;
  if (acl.allowsEvent(dataPath, type)) return true;
  return path !== dataPath && acl.allowsEvent(path, type) && !acl.denies({ path: dataPath });
}

function patternsOf({ acl }: Grant, namespace: Namespace | undefined): readonly string[] {
  return acl.subscribable().map((pattern) => namespacePath(namespace) + pattern);
}

/** The descendants in which groups give the token further policies. Undefined for too many. */
async function namespacesWithPolicies(
  tx: ReadTx,
  { env }: Core,
  token: TokenEntry,
  { request, namespaces }: Interest,
): Promise<readonly (Namespace | undefined)[] | undefined> {
  if (namespaces.length === 0 || token.entityId === '' || token.noIdentityPolicies) return [];
  const identity = { ...(await identityOfLogin(tx, token)), namespace: token.namespace };
  const groupSearch = await surveyMemberships(tx, identity, paceOf(env), GROUP_NAMESPACES_MAX).catch(
    unlessRefused,
  );
  if (!groupSearch?.isComplete || groupSearch.memberships.length > GROUP_NAMESPACES_MAX) return undefined;
  return [token, ...groupSearch.memberships]
    .map(({ namespace }) => namespace)
    .filter((other) => other?.id !== request.namespace?.id && isWithin(other, request.namespace));
}

async function lifetimesOf(tx: ReadTx, core: Core, first: TokenEntry): Promise<readonly TokenEntry[]> {
  const chain: TokenEntry[] = [];
  for (let token: TokenEntry | undefined = first; token && chain.length <= TOKEN_DEPTH_MAX + 1;) {
    const now = tokenNow(core, token);
    const after: AfterFailover<TokenEntry> = isExpired(token, now)
      ? await tokenAfterFailover(tx, token, now, tokenDeps(core))
      : token;
    chain.push({ ...token, expireTime: after.graceEnd ?? token.expireTime });
    token = token.parent === '' ? undefined : await getFrozenJson<TokenEntry>(tx, tokenKey(token.parent));
  }
  return chain.filter(({ expireTime }) => expireTime !== undefined);
}

function unlessRefused(failure: unknown): undefined {
  if (failure instanceof Refusal && failure.status < 500) return undefined;
  throw failure;
}
