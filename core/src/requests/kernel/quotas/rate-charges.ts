/**
 * Determines which rate limits apply to a request: one of each namespace from the root down to its own. Each becomes a `Charge`,
 * which names the limit and the client group to count the request under. It reads storage only for what a limit depends on, so a
 * cluster without limits reads nothing.
 */

import { withoutTrailingSlashes } from '@holdfast/api/text';
import { type Namespace, namespacePath } from '../../../base/namespace.ts';
import { Refusal } from '../../../base/refusal.ts';
import type { Request } from '../../../model/logical/request.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import { mountRequestPath } from '../../../model/mounts/mount.ts';
import {
  applicableQuota,
  dependsOnRole,
  hasSuffix,
  type QuotaIndex,
} from '../../../model/mounts/quota-index.ts';
import { type QuotaConfig, quotaKey, type RateLimit } from '../../../model/mounts/quotas.ts';
import { backendOf, type FoundMount } from '../../../model/mounts/table.ts';
import { liveChain } from '../../../model/namespaces/registry.ts';
import { storedToken } from '../../../model/tokens/lookup.ts';
import { inNamespace, storedKey } from '../../../storage/barrier/namespace-view.ts';
import type { ReadTx, Store } from '../../../storage/barrier/store.ts';
import { accessPath } from '../authorization/access-question.ts';
import { type Core, tokenDeps } from '../core.ts';
import { enterNamed, enterNamespace } from '../namespaces/enter.ts';
import type { Match, Router } from '../routing/path-router.ts';
import { validateFields } from '../validation/fields.ts';
import { isWithheldFromPlugin } from '../validation/strict-parsing.ts';
import { mayHaveQuotas } from './in-use.ts';
import { quotaLabels } from './labels.ts';
import type { Charge } from './rate-counts.ts';

export type RateRules = { readonly config: QuotaConfig; readonly root: QuotaIndex<RateLimit> };

export type ChargeDeps = {
  readonly core: Core;
  readonly router: Router;
  readonly read: Store['read'];
};

/** A request in one namespace. `owners` are that namespace and its ancestors below the root. */
type RequestLocation = {
  readonly request: Request;
  readonly found: FoundMount | undefined;
  readonly owners: readonly Namespace[];
};

type LimitsOf = (owner: Namespace) => Promise<QuotaIndex<RateLimit>>;

/** Maximum number of clients that one limit tracks, in the root namespace and in any other. */
const GROUPS_MAX = 100_000;
const NAMESPACE_GROUPS_MAX = 10_000;

/**
 * Returns the charges of a request, outermost owner first, so that a request that a tenant's limit refuses still counts against
 * the limits above.
 */
export async function chargesOf(
  deps: ChargeDeps,
  { config, root }: RateRules,
  limitsOf: LimitsOf,
  request: Request,
): Promise<readonly Charge[]> {
  // No namespace is called "sys". The probes are answered without storage.
  if (request.path.startsWith('sys/') && startsWithAny(request.path, config.exemptPaths)) return [];
  const charges = new Map<string, Charge>();
  for (const location of await deps.read((tx) => locationsOf(tx, request))) {
    if (isExempt(config, location.request)) continue;
    for (const owner of [undefined, ...location.owners]) {
      const index = owner === undefined ? root : await limitsOf(owner);
      for (const limit of index.quotas.length === 0 ? [] : await limitsAt(deps, index, location)) {
        const key = storedKey(owner, quotaKey('rate-limit', limit));
        if (!charges.has(key))
          charges.set(key, chargeOf(owner, limit, request, await entityOf(deps, limit, request)));
      }
    }
  }
  return [...charges.values()];
}

/** Returns the charges for a request whose namespace cannot be looked up: the root's limit for the path as it was sent. */
export function plainCharges({ config, root }: RateRules, request: Request): readonly Charge[] {
  const limit = applicableQuota(
    root.covering({ namespaceId: undefined, path: withoutTrailingSlashes(request.path) }),
    '',
  );
  return limit === undefined || isExempt(config, request) ? [] : [chargeOf(undefined, limit, request, '')];
}

function startsWithAny(path: string, prefixes: readonly string[] = []): boolean {
  const asked = withoutTrailingSlashes(path);
  return prefixes.some((prefix) => asked.startsWith(prefix));
}

function isExempt({ exemptPaths, absoluteExemptPaths }: QuotaConfig, { namespace, path }: Request): boolean {
  return (
    startsWithAny(path, exemptPaths) || startsWithAny(namespacePath(namespace) + path, absoluteExemptPaths)
  );
}

/**
 * Returns the namespaces in which a request is limited. One that is redirected to the namespace of a token or a lease is limited
 * there, and also where it was sent.
 */
async function locationsOf(tx: ReadTx, given: Request): Promise<readonly RequestLocation[]> {
  const entered = await enterNamespace(tx, given);
  const all = entered.request.isRedirected ? [await enterNamed(tx, given), entered] : [entered];
  const locations: RequestLocation[] = [];
  for (const { request, found } of all) {
    const mayOwn = request.namespace && (await mayHaveQuotas(tx, 'rate-limit'));
    locations.push({ request, found, owners: (mayOwn && (await liveChain(tx, request.namespace))) || [] });
  }
  return locations;
}

/** Returns the limits for the path as policies see it. A limit on an alias of the same operation applies too. */
async function limitsAt(
  deps: ChargeDeps,
  index: QuotaIndex<RateLimit>,
  location: RequestLocation,
): Promise<readonly RateLimit[]> {
  const { request, found } = location;
  const match = found && deps.router.find(backendOf(found.mount), found.rest);
  const canonical =
    match && (await unlessRefused(() => accessPath(match.route.endpoint, match.parameters, request)));
  const covering = ({ path, spelling }: { readonly path: string; readonly spelling?: unknown }) =>
    index.covering({
      namespaceId: request.namespace?.id,
      path: withoutTrailingSlashes(namespacePath(request.namespace) + path),
      caselessIn: spelling === undefined ? undefined : found && mountPathOf(request, found),
    });
  const own = covering(canonical ?? request);
  const role = dependsOnRole(own)
    ? await (match ? roleOf(deps, location, match) : delegatedRole(deps, location))
    : '';
  // Without knowing the role, no limit of a role can be ruled out.
  const applied = role === undefined ? own.filter((limit) => limit.role !== undefined) : [];
  const others = (canonical?.equivalents ?? []).flatMap((other) =>
    covering(other).filter(hasSuffix).slice(0, 1),
  );
  return [applicableQuota(own, role ?? ''), ...applied, ...others].filter((limit) => limit !== undefined);
}

/** One entry stands for `sys/` in every namespace. */
function mountPathOf({ namespace }: Request, { mount }: FoundMount): string {
  return mountRequestPath({ ...mount, namespace });
}

/** A login that its method will refuse has no role. */
async function roleOf(
  { core, read }: ChargeDeps,
  { request, found }: RequestLocation,
  { route, parameters }: Match,
) {
  const { roleOf: findRole, endpoint } = route;
  if (findRole === undefined || found === undefined || endpoint.operations[request.operation] === undefined)
    return '';
  const instance = core.mounts.of(found.mount);
  const asked = await unlessRefused(() =>
    read(async (root) => {
      const { fields } = validateFields(endpoint, request.operation, parameters, request.body, request.query);
      const tx = inNamespace(root, request.namespace);
      const view = await instance.view(tx);
      return { role: await findRole({ request, fields, tx, view, instance, env: core.env }) };
    }),
  );
  return asked === undefined ? '' : asked.role;
}

async function delegatedRole(
  { core }: ChargeDeps,
  { request, found }: RequestLocation,
): Promise<string | undefined> {
  const delegate = found && backendAt(core.backends, found.mount)?.delegate;
  if (!delegate || isWithheldFromPlugin(core.config, found.mount, request)) return '';
  return delegate.roleOf(core.mounts.of(found.mount), found.mount, request);
}

async function unlessRefused<T>(work: () => Promise<T> | T): Promise<T | undefined> {
  try {
    return await work();
  } catch (failure) {
    if (failure instanceof Refusal && failure.status < 500) return undefined;
    throw failure;
  }
}

/**
 * Returns the caller's entity, or '' if it has none or the limit does not group by entity. An entity ID is unique only in its
 * namespace.
 */
async function entityOf(
  { core, read }: ChargeDeps,
  { groupBy }: RateLimit,
  { token }: Request,
): Promise<string> {
  if (token === undefined || !groupBy?.startsWith('entity')) return '';
  const entry = await read((tx) => storedToken(tx, tokenDeps(core), token));
  return entry?.entityId ? `entity ${entry.namespace?.id ?? ''} ${entry.entityId}` : '';
}

function chargeOf(owner: Namespace | undefined, limit: RateLimit, request: Request, entity: string): Charge {
  const { rate, secondaryRate = rate, intervalMs, blockMs, groupBy } = limit;
  return {
    key: storedKey(owner, quotaKey('rate-limit', limit)),
    labels: quotaLabels(owner, limit),
    group: entity || (groupBy?.endsWith('none') ? '' : request.remoteAddress),
    groupsMax: owner === undefined ? GROUPS_MAX : NAMESPACE_GROUPS_MAX,
    rate: entity === '' ? secondaryRate : rate,
    intervalMs,
    blockMs,
  };
}
