/**
 * Routes a request that reads from, or recovers from, a loaded snapshot. It runs through the ordinary request steps, so the live
 * token, policies, quotas and audit devices apply. Only the handler differs, and only an authorized caller learns anything about
 * the snapshot.
 */

import type { Endpoint, OperationDeclaration } from '@holdfast/api';
import { withoutTrailingSlashes } from '@holdfast/api/text';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import type { Context, Handler } from '../../../model/logical/context.ts';
import type { Request } from '../../../model/logical/request.ts';
import { lacksScan } from '../../../model/logical/request.ts';
import type { SnapshotUse } from '../../../model/logical/snapshot-use.ts';
import { type MountEntry, pathInNamespace } from '../../../model/mounts/mount.ts';
import { backendOf, type FoundMount } from '../../../model/mounts/table.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { type ReadTx, withoutWrites } from '../../../storage/barrier/store.ts';
import { accessQuestion } from '../authorization/access-question.ts';
import type { Core } from '../core.ts';
import type { HelpDeps } from '../matrix/help.ts';
import { type Target, undeclaredTarget } from '../matrix/pass.ts';
import { inactiveMounts } from '../mounts/instances.ts';
import type { NamespacedRequest } from '../namespaces/enter.ts';
import { AFTER_MOVE, authorizeReturn } from '../provenance.ts';
import { hasValidIdentifiers, type Match } from '../routing/path-router.ts';
import { SYSTEM_MOUNT } from '../routing/system-mount.ts';
import { notInSnapshot, type RemovedMount, removedMount, sameMount } from './snapshot-mount.ts';

const UNREADABLE = 'this path cannot be read from a loaded snapshot';
const UNRECOVERABLE = 'this path cannot be recovered from a loaded snapshot';
const NO_MOUNT = 'nothing is mounted at this path: recover the mount first, with "holdfast recover"';
/** The endpoint that the kv commands call to find the mount of a path. Its handler reads the snapshot itself. */
const PREFLIGHT = 'internal/ui/mounts/{path...}';

/**
 * Returns the route and handler (`Target`) for such a request. If the request is invalid, the handler refuses it, so that the
 * error comes only after authorization.
 */
export async function snapshotTarget(
  deps: HelpDeps,
  entered: NamespacedRequest,
  use: SnapshotUse,
): Promise<Target> {
  try {
    if (use.kind === 'malformed') throw badRequest(use.problem);
    return use.kind === 'read'
      ? await readTarget(deps, entered, use.id)
      : recoverTarget(deps, entered, use.sourcePath);
  } catch (failure) {
    if (!(failure instanceof Refusal)) throw failure;
    const refusing = undeclaredTarget(entered.request.operation, entered.found?.mount, () =>
      Promise.reject(failure),
    );
    return { ...refusing, snapshot: use.kind };
  }
}

/** Runs `work` in a read transaction of the loaded snapshot `id`. */
export function readSnapshot<T>(core: Core, id: string, work: (past: ReadTx) => Promise<T>): Promise<T> {
  return core.backups.loaded.use(id, ({ store }) => store.read(work));
}

async function readTarget(
  deps: HelpDeps,
  { request, found }: NamespacedRequest,
  id: string,
): Promise<Target> {
  if (found !== undefined) return readerOf(deps, request, found, id);
  // No paths filter could be checked for a mount that is gone.
  if (request.forwarded) throw notInSnapshot();
  const { core } = deps;
  const path = request.operation === 'list' ? withoutTrailingSlashes(request.path) : request.path;
  const removed = await readSnapshot(core, id, (past) =>
    core.store.read((now) => removedMount(now, past, request.namespace, path)),
  );
  if (removed === undefined) throw notInSnapshot();
  return { ...readerOf(deps, request, removed, id), snapshot: 'read-removed', isGranted: removed.isGranted };
}

function readerOf(deps: HelpDeps, request: Request, found: FoundMount | RemovedMount, id: string): Target {
  const { core } = deps;
  const { mount } = found;
  const match = matchOf(deps, request, found);
  const handler = match?.route.handlers[request.operation];
  const declared = match?.route.endpoint.operations[request.operation];
  if (match === undefined || handler === undefined || declared === undefined) throw badRequest(UNREADABLE);
  const { endpoint } = match.route;
  if (mount === SYSTEM_MOUNT && endpoint.path === PREFLIGHT)
    return { ...match, mount, declaration: declared, snapshot: 'read' };
  if (!isReadableInSnapshot(match) || lacksScan(endpoint, request)) throw badRequest(UNREADABLE);
  const reading = (context: Context) =>
    readSnapshot(core, id, async (past) => {
      const then = 'isGranted' in found ? mount : await sameMount(context.tx, past, request.namespace, mount);
      const { caller } = context;
      await authorizeReturn(
        core,
        { origins: [{ ...mount, path: then.path }], destination: mount, below: found.rest },
        {
          caller,
          capabilities: [request.operation === 'list' ? 'list' : 'read'],
          namesDestination: true,
          remedy: AFTER_MOVE,
        },
      );
      // A static role shows the password that it had, and attempts no rotation.
      return handler(
        await contextIn(past, { ...context, mount: { ...then, path: mount.path } }),
        handler.externalSteps && [],
      );
    });
  const isHere = core.backups.loaded.has(id) || endpoint.backend === 'cubbyhole';
  return {
    ...targetWithHandler(request, mount, match, reading, isHere ? 'serve' : 'forward'),
    snapshot: 'read',
  };
}

/** Builds a handler context over the snapshot. It cannot write, call an external system, or change the memory of a live mount. */
async function contextIn(past: ReadTx, live: Context): Promise<Context> {
  const { mount, backends } = live;
  const tx = withoutWrites(inNamespace(past, mount.namespace));
  const mounts = inactiveMounts({
    backends,
    store: { read: (work) => work(past), transact: () => Promise.reject(badRequest(UNREADABLE)) },
  });
  const instance = mounts.of(mount);
  return { ...live, tx, mounts, instance, view: await instance.view(tx) };
}

function recoverTarget(
  deps: HelpDeps,
  { request, found }: NamespacedRequest,
  sourcePath: string | undefined,
): Target {
  if (found === undefined) throw new Refusal(404, NO_MOUNT);
  const { mount } = found;
  const match = matchOf(deps, request, found);
  const handler = deps.core.routes.find(({ recoverPath }) => recoverPath)?.recoverPath;
  if (match === undefined || handler === undefined || !isReadableInSnapshot(match))
    throw badRequest(UNRECOVERABLE);
  // A parameter, such as a dry run flag, must not be silently ignored.
  if (Object.keys(request.body).length > 0) throw badRequest('a recovery at a path takes no parameters');
  const { endpoint } = match.route;
  const fields = Object.fromEntries(
    Object.entries(endpoint.fields).filter(([, field]) => field.in === 'path'),
  );
  const bare = { ...match, route: { ...match.route, endpoint: { ...endpoint, fields } } };
  const placement = endpoint.backend === 'cubbyhole' ? 'local' : 'forward';
  const target: Target = {
    ...targetWithHandler(request, mount, bare, handler, placement),
    snapshot: 'recover',
  };
  if (sourcePath === undefined) return target;
  const prefix = pathInNamespace(mount);
  const source =
    sourcePath.startsWith(prefix) && matchOf(deps, request, { mount, rest: sourcePath.slice(prefix.length) });
  if (!source || source.route !== match.route)
    throw badRequest('the source of a recovery must be an item of the same kind in the same mount');
  // The copy discloses the source.
  const read = { operation: 'read', path: sourcePath, body: {}, query: {}, wrapTtlMs: undefined } as const;
  return {
    ...target,
    isGranted: (acl) => acl.decide(accessQuestion(endpoint, source.parameters, read)).allowed,
  };
}

function isReadableInSnapshot({ route: { serving, endpoint } }: Match): boolean {
  return serving?.inSnapshots?.test(endpoint.path) === true;
}

function matchOf(
  { router }: HelpDeps,
  { namespace }: Request,
  { mount, rest }: FoundMount,
): Match | undefined {
  const match = router.find(backendOf(mount), rest);
  if (match === undefined || !hasValidIdentifiers(match)) return undefined;
  return namespace && mount === SYSTEM_MOUNT && !match.route.endpoint.inNamespaces ? undefined : match;
}

/** The endpoint of `match` with another handler. It always needs a token. */
function targetWithHandler(
  { operation }: Request,
  mount: MountEntry,
  { route: { endpoint, serving }, parameters }: Match,
  handler: Handler<Endpoint>,
  onPerformanceSecondary: NonNullable<OperationDeclaration['onPerformanceSecondary']>,
): Target {
  const access = endpoint.operations[operation]?.access === 'sudo' ? 'sudo' : 'token';
  const declaration: OperationDeclaration = { summary: '', access, onPerformanceSecondary };
  const route = {
    endpoint: { ...endpoint, operations: { [operation]: declaration } },
    handlers: { [operation]: handler },
    serving,
  };
  return { mount, route, declaration, parameters };
}
