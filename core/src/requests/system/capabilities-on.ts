/** Builds the response of the three capabilities endpoints. */

import { withoutTrailingSlashes } from '@holdfast/api/text';
import { CAPABILITY_PATHS_MAX } from '../../base/limits.ts';
import type { Slot } from '../../base/memory.ts';
import { namespaceId, sameNamespace } from '../../base/namespace.ts';
import { paceOf } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import { callerOf } from '../../model/logical/caller.ts';
import type { Response } from '../../model/logical/request.ts';
import { backendOf, findMount } from '../../model/mounts/table.ts';
import { descend } from '../../model/namespaces/registry.ts';
import type { AccessPath, Acl, Capability } from '../../model/policy/acl.ts';
import { inAncestorPaths } from '../../model/policy/acl-below.ts';
import type { TokenEntry } from '../../model/tokens/token.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import { accessPath } from '../kernel/authorization/access-question.ts';
import type { SystemContext } from '../kernel/core.ts';
import { createRouter, type Match, type Router } from '../kernel/routing/path-router.ts';

type Call = Pick<SystemContext, 'tx' | 'core' | 'request'> & {
  readonly fields: {
    readonly paths: readonly string[] | undefined;
    readonly path: readonly string[] | undefined;
  };
};

const ROUTER: Slot<{ router?: Router }> = { create: () => ({}) };

/** Capabilities by path; for a single path repeated as `capabilities`. Refusal 400 without paths. */
export async function capabilitiesOn(
  call: Call,
  token: TokenEntry,
  acl: Pick<Acl, 'capabilities'>,
): Promise<Response> {
  const { fields } = call;
  const pace = paceOf(call.core.env);
  const paths = fields.paths?.length ? fields.paths : (fields.path ?? []);
  if (paths.length === 0) throw badRequest('paths must be supplied');
  if (paths.length > CAPABILITY_PATHS_MAX) throw badRequest(`more than ${CAPABILITY_PATHS_MAX} paths`);
  const data: Record<string, readonly Capability[]> = Object.create(null);
  const below = new Map<string, Acl>();
  for (const path of paths) {
    if (path === '') throw badRequest('missing path');
    data[path] =
      (await throughGroups(call, token, path, below)) ?? acl.capabilities(await policyPathOf(call, path));
    await pace();
  }
  const [only] = paths;
  if (paths.length === 1 && only !== undefined) data['capabilities'] = data[only] ?? [];
  return { data, topLevel: true };
}

/**
 * Returns the capabilities on a path in another namespace than the token's, whose groups may include its entity. `acls` are by
 * namespace ID.
 */
async function throughGroups(
  call: Call,
  token: TokenEntry,
  path: string,
  acls: Map<string, Acl>,
): Promise<readonly Capability[] | undefined> {
  if (token.entityId === '') return undefined;
  const { core } = call;
  const { chain, rest } = await descend(call.tx, call.tx.namespace, path);
  const namespace = chain.at(-1) ?? call.tx.namespace;
  if (sameNamespace(namespace, token.namespace) && chain.length === 0) return undefined;
  const tx = inNamespace(call.tx, namespace);
  const acl =
    acls.get(namespaceId(namespace)) ??
    (await callerOf(tx, core.memory, token, '', core.env, call.request.charge)).acl;
  acls.set(namespaceId(namespace), acl);
  return acl.capabilities(await policyPathOf({ ...call, tx }, rest));
}

/** Normalizes `path`, which may lead into a descendant namespace, as the policy check of a request for it would. */
export async function policyPathOf(
  { tx, core }: Pick<Call, 'tx' | 'core'>,
  path: string,
): Promise<AccessPath> {
  const { chain, rest } = await descend(tx, tx.namespace, path);
  const below = chain.at(-1);
  if (below !== undefined) {
    const asked = await policyPathOf({ tx: inNamespace(tx, below), core }, rest);
    return inAncestorPaths(asked, path.slice(0, path.length - rest.length));
  }
  const match = await routeAt({ tx, core }, path);
  return match
    ? accessPath(match.route.endpoint, match.parameters, { operation: 'list', path, body: {} })
    : { path };
}

/** The endpoint at a path of the namespace of `tx`. */
export async function routeAt(
  { tx, core }: Pick<Call, 'tx' | 'core'>,
  path: string,
): Promise<Match | undefined> {
  const known = core.memory.of(ROUTER);
  known.router ??= createRouter(core.routes);
  const bare = withoutTrailingSlashes(path);
  if (bare.startsWith('sys/')) return known.router.find('sys', bare.slice(4));
  const found = await findMount(tx, bare);
  return found && known.router.find(backendOf(found.mount), found.rest);
}
