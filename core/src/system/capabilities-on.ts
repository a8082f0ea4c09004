/** The answer that the three capabilities endpoints share. */
import { CAPABILITY_PATHS_MAX } from '../base/limits.ts';
import type { Slot } from '../base/memory.ts';
import { paceOf } from '../base/pace.ts';
import { badRequest } from '../base/refusal.ts';
import { accessPath } from '../kernel/access-question.ts';
import type { SystemContext } from '../kernel/core.ts';
import { createRouter, type Router } from '../kernel/router.ts';
import type { Response } from '../logical/request.ts';
import { backendOf, findMount } from '../mounts/table.ts';
import type { AccessPath, Acl, Capability } from '../policy/acl.ts';

type Call = Pick<SystemContext, 'tx' | 'core'> & {
  readonly fields: {
    readonly paths: readonly string[] | undefined;
    readonly path: readonly string[] | undefined;
  };
};

const ROUTER: Slot<{ router?: Router }> = { create: () => ({}) };

/** Capabilities by path; for a single path repeated as `capabilities`. Refusal 400 without paths. */
export async function capabilitiesOn(call: Call, acl: Pick<Acl, 'capabilities'>): Promise<Response> {
  const { fields } = call;
  const pace = paceOf(call.core.env);
  const paths = fields.paths?.length ? fields.paths : (fields.path ?? []);
  if (paths.length === 0) throw badRequest('paths must be supplied');
  if (paths.length > CAPABILITY_PATHS_MAX) throw badRequest(`more than ${CAPABILITY_PATHS_MAX} paths`);
  const data: Record<string, readonly Capability[]> = Object.create(null);
  for (const path of paths) {
    if (path === '') throw badRequest('missing path');
    data[path] = acl.capabilities(await asHandled(call, path));
    await pace();
  }
  const [only] = paths;
  if (paths.length === 1 && only !== undefined) data['capabilities'] = data[only] ?? [];
  return { data, topLevel: true };
}

/** `path` as policies would be asked about a request for it. */
async function asHandled({ tx, core }: Call, path: string): Promise<AccessPath> {
  const known = core.memory.of(ROUTER);
  known.router ??= createRouter(core.routes);
  const { router } = known;
  const bare = path.replace(/\/+$/, '');
  const found = bare.startsWith('sys/') ? undefined : await findMount(tx, bare);
  const match = found
    ? router.find(backendOf(found.mount), found.rest)
    : bare.startsWith('sys/') && router.find('sys', bare.slice(4));
  return match
    ? accessPath(match.route.endpoint, match.parameters, { operation: 'list', path, body: {} })
    : { path };
}
