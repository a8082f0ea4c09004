/**
 * Path help (`?help=1`). As in Vault, any valid token may read it, whatever its policies. It describes this program's endpoints,
 * and reveals only that a mount exists.
 */

import { withoutTrailingSlashes } from '@holdfast/api/text';
import { badRequest, notFound } from '../../../base/refusal.ts';
import type { Route } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import type { Json, Request, Response } from '../../../model/logical/request.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { backendOf, findMount } from '../../../model/mounts/table.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { Core } from '../core.ts';
import type { Router } from '../routing/path-router.ts';
import { isWithheldFromPlugin, NOT_CANONICAL } from '../validation/strict-parsing.ts';
import { type Target, undeclaredTarget } from './pass.ts';

export type HelpDeps = {
  readonly core: Core;
  readonly router: Router;
  /** The page for a request path below `mount`; `route` is undefined at its root. */
  readonly help: (route: Route | undefined, mount: MountEntry, path: string) => Json | undefined;
};

/** Whether the request asks for help instead of doing anything. */
export function asksForHelp(request: Request): boolean {
  const help = request.query['help']?.[0];
  return request.operation === 'read' && help !== undefined && help !== '' && help !== '0';
}

/**
 * Returns the route and handler (`Target`) that serve the help page. A plugin's mount gets its page from the plugin. The request
 * is refused with 403 without a valid token, and with 404 for an unknown path.
 */
export async function helpTarget({ core, router, help }: HelpDeps, request: Request): Promise<Target> {
  const found = await core.store.read((tx) => findMount(inNamespace(tx, request.namespace), request.path));
  const delegate = found && !found.mount.closed && backendAt(core.backends, found.mount)?.delegate;
  if (delegate) {
    const ofPlugin = withExternalCall({
      async prepare({ mount }) {
        if (isWithheldFromPlugin(core.config, mount, request)) throw badRequest(NOT_CANONICAL);
        return mount;
      },
      call: (mount: MountEntry, external) => delegate.help(external, mount, request),
      handle: async (_context, bare: Json) => ({ bare }),
    });
    return { ...undeclaredTarget(request.operation, found.mount, ofPlugin), kind: 'help' };
  }
  const page = async (): Promise<Response> => {
    if (found === undefined) throw notFound();
    const rest = withoutTrailingSlashes(found.rest);
    const match = router.find(backendOf(found.mount), rest);
    if (match === undefined && rest !== '') throw notFound();
    const bare = help(match?.route, found.mount, request.path);
    if (bare === undefined) throw notFound();
    return { bare };
  };
  return { ...undeclaredTarget(request.operation, found?.mount, page), kind: 'help' };
}
