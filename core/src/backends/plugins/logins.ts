/**
 * Grants and renews tokens for an auth plugin. The plugin may name an alias, but never an entity, identity policies or another
 * mount.
 */
import type { PluginAlias, PluginAuth } from '../../base/plugins.ts';
import { badRequest } from '../../base/refusal.ts';
import type { Backend, RenewalCall, RenewedTimes } from '../../model/logical/backend.ts';
import type { ExternalContext } from '../../model/logical/external-call.ts';
import type { Grant } from '../../model/logical/request.ts';
import { type MountEntry, mountRequestPath } from '../../model/mounts/mount.ts';
import type { TokenEntry } from '../../model/tokens/token.ts';
import { invalidResponse, responseIn } from './errors.ts';
import { connectionOf } from './request.ts';
import { handleLease } from './secondary.ts';
import { inSession, mountFields } from './session.ts';
import { authOf, boundedMs, roleOfToken, storedLogin } from './stored.ts';

const NOT_RENEWABLE = 'lease is not renewable';

export const logins: Pick<Backend, 'renewalCheck' | 'renewedTimes' | 'roleOfToken'> = {
  roleOfToken,
  async renewalCheck(_view, token, call) {
    if (!token.renewable) return undefined;
    const present = await call.presentGroups();
    return () => call.instance.runExternal((external) => renew(token, present, call, external));
  },
  async renewedTimes(_view, _token, { checked }) {
    if (checked === undefined) throw badRequest(NOT_RENEWABLE);
    // `renew` returned it.
    return checked as RenewedTimes;
  },
};

/** Validates a plugin's login response, and converts it to the specification of the token to issue. */
export function grantOf(mount: MountEntry, auth: PluginAuth, role: string | undefined): Grant {
  const { alias, numUses = 0 } = auth;
  const aliasCustomMetadata = alias?.customMetadata ?? {};
  if (alias !== undefined && !alias.name) throw invalidResponse(mount, 'missing name in alias');
  if (!Number.isSafeInteger(numUses) || numUses < 0)
    throw invalidResponse(mount, 'the number of uses is out of range');
  return {
    ...timesOf(auth),
    policies: auth.policies ?? [],
    displayName: auth.displayName ?? '',
    metadata: auth.metadata ?? {},
    renewable: auth.lease?.renewable === true,
    numUses,
    type: auth.tokenType ?? 'default',
    boundCidrs: auth.boundCidrs ?? [],
    noDefaultPolicy: auth.noDefaultPolicy === true,
    alias: alias && { name: alias.name ?? '', metadata: alias.metadata ?? {} },
    ...(Object.keys(aliasCustomMetadata).length > 0 && { aliasCustomMetadata }),
    internal: storedLogin(auth, role),
  };
}

function timesOf({ lease, periodMs, explicitMaxTtlMs, groupAliases = [] }: PluginAuth) {
  return {
    ttlMs: boundedMs(lease?.ttlMs),
    maxTtlMs: boundedMs(lease?.maxTtlMs),
    periodMs: boundedMs(periodMs),
    explicitMaxTtlMs: boundedMs(explicitMaxTtlMs),
    groupAliases: groupAliases.flatMap(({ name }) => name || []),
  };
}

/**
 * Computes a token's group aliases after a renewal, or returns undefined if they are unchanged. A plugin does not say whether it
 * has queried its identity provider. If it has not, it returns the groups that it was sent, or those of its previous response
 * (`before`). So it is sent the current groups (`present`), and a group in `returned` is added only if `before` lacks it.
 */
function renewedGroups(
  returned: readonly string[],
  present: readonly string[],
  before: readonly PluginAlias[],
): readonly string[] | undefined {
  const folded = (name = '') => name.toLowerCase();
  const held = new Set(present.map(folded));
  const earlier = new Set(before.map(({ name }) => folded(name)));
  const names = returned.filter((name) => held.has(folded(name)) || !earlier.has(folded(name)));
  const named = new Set(names.map(folded));
  return named.size === held.size && named.isSubsetOf(held) ? undefined : names;
}

function renew(
  token: TokenEntry,
  present: readonly string[],
  { request, incrementMs }: RenewalCall,
  { env, instance, signal }: ExternalContext,
): Promise<RenewedTimes> {
  return inSession(instance, signal, async ({ backend }, mount) => {
    const fields = mountFields(mount);
    const before = authOf(token, { mountType: fields.mountType, mountAccessor: fields.mountAccessor });
    const stored = new Map(before.groupAliases?.map((alias) => [alias.name, alias]));
    const sent = present.map((name) => stored.get(name) ?? { name });
    const reply = await handleLease(
      instance,
      backend,
      {
        ...fields,
        id: request.id,
        operation: 'renew',
        path: token.path.slice(mountRequestPath(mount).length),
        auth: { ...before, groupAliases: sent, lease: { ...before.lease, incrementMs } },
        connection: await connectionOf(env, request),
      },
      signal,
    );
    const auth = responseIn(reply)?.auth;
    if (auth === undefined) throw badRequest(NOT_RENEWABLE);
    const { groupAliases: returned, ...times } = timesOf(auth);
    const groupAliases = renewedGroups(returned, present, [...stored.values()]);
    // No renewal lifts the explicit maximum of the login.
    const limits = [times.explicitMaxTtlMs, token.explicitMaxTtlMs].filter((ms) => ms > 0);
    const explicitMaxTtlMs = limits.length === 0 ? 0 : Math.min(...limits);
    return {
      ...times,
      ...(groupAliases && { groupAliases }),
      explicitMaxTtlMs,
      internal: storedLogin(auth, roleOfToken(token)),
    };
  });
}
