/** Finds the mount, the endpoint and the declaration of a request. */
import { accessIn, type NodeState, type OperationDeclaration, type OperationName } from '@holdfast/api';
import { ABSENT_PATHS, absentAt, notInHoldfast } from '@holdfast/api/absent';
import type { ReadTx } from '../barrier/store.ts';
import { Refusal } from '../base/refusal.ts';
import type { Route } from '../logical/context.ts';
import { NO_CONTENT, type Request } from '../logical/request.ts';
import { backendAt } from '../mounts/catalog.ts';
import { lackingMountOver } from '../mounts/hidden.ts';
import type { MountEntry } from '../mounts/mount.ts';
import { backendOf, findMount } from '../mounts/table.ts';
import { admit } from './admission.ts';
import type { Core } from './core.ts';
import { asksForHelp, type HelpDeps, helpTarget } from './help.ts';
import { type Pass, type Target, undeclared } from './pass.ts';
import { hasValidIdentifiers, NO_IDENTIFIER, type Router } from './router.ts';
import type { RoutingFacts } from './routing.ts';
import { SYSTEM_MOUNT } from './system-mount.ts';

/** Needs no storage, so it works in every node state. Undefined for paths outside `sys/`. */
export function systemDeclaration(
  router: Router,
  path: string,
  operation: OperationName,
): OperationDeclaration | undefined {
  if (!path.startsWith('sys/')) return undefined;
  return router.find('sys', path.slice(4).replace(/\/+$/, ''))?.route.endpoint.operations[operation];
}

export async function locate(deps: HelpDeps, request: Request, facts: RoutingFacts): Promise<Target> {
  const { core, router } = deps;
  const { operation, path } = request;
  if (path.endsWith('/') && (operation === 'update' || operation === 'patch')) {
    throw new Refusal(400, "cannot write to a path ending in '/'");
  }
  const bare = operation === 'list' || path.startsWith('sys/') ? path.replace(/\/+$/, '') : path;
  const help = asksForHelp(request);
  // Only an active node may read the mount table.
  if (help || !bare.startsWith('sys/')) admit(core, { path, declaration: undefined }, facts);
  if (help) return helpTarget(deps, request);
  const found = bare.startsWith('sys/')
    ? { mount: SYSTEM_MOUNT, rest: bare.slice(4) }
    : await core.store.read((tx) => findMount(tx, bare));
  if (found === undefined) {
    // As in Vault, a read of a filtered mount finds no value.
    const reads = operation === 'read' || operation === 'list';
    const isFiltered = reads && (await core.store.read((tx) => lackingMountOver(tx, bare))) !== undefined;
    return missing(operation, undefined, 404, isFiltered ? [] : noHandler(path));
  }
  const { mount, rest } = found;
  if (request.forwarded?.kind === 'identity') return identityCall(mount);
  const match = router.find(mount === SYSTEM_MOUNT ? 'sys' : backendOf(mount), rest);
  // identity/mfa/method/duo would pass for the ID of a method.
  if (match === undefined || (mount.type === 'identity' && absentAt(ABSENT_PATHS, bare, '/'))) {
    return missing(operation, mount, 404, isServed(core, mount) ? unsupported(bare) : noHandler(path));
  }
  const declaration = match.route.endpoint.operations[operation];
  if (declaration === undefined) {
    if (isOpen(match.route, facts.node)) throw new Refusal(405, []);
    return missing(operation, mount, 405, 'unsupported operation');
  }
  if (!hasValidIdentifiers(match)) return missing(operation, mount, 404, NO_IDENTIFIER);
  return { mount, route: match.route, declaration, parameters: match.parameters };
}

/** The mount table may have changed since `locate`, so each transaction reads it again. */
export async function confirmMount({ target, request }: Pass, tx: ReadTx): Promise<void> {
  if (target.mount === SYSTEM_MOUNT) return;
  const found = await findMount(tx, request.path);
  if (found?.mount.uuid !== target.mount.uuid) throw new Refusal(404, noHandler(request.path));
}

/** The step `writeIdentity` does the work of this call. */
function identityCall(mount: MountEntry): Target {
  return { ...undeclared('update', mount, async () => NO_CONTENT), kind: 'open' };
}

/** Whether an endpoint needs no token in this state. Then anyone may learn which methods it has. */
function isOpen(route: Route, state: NodeState): boolean {
  const declarations = Object.values(route.endpoint.operations);
  return declarations.every((declaration) => {
    const access = accessIn(declaration, state);
    const admitted = (declaration.states ?? ['active']).includes(state);
    return admitted && (access === 'unauthenticated' || access === 'dr-operation');
  });
}

function noHandler(path: string): string {
  return `no handler for route "${path}". route entry not found.`;
}

/** False for a mount type that only a later version knows. */
function isServed(core: Core, mount: MountEntry): boolean {
  return mount === SYSTEM_MOUNT || backendAt(core.backends, mount) !== undefined;
}

/** Clients that probe for features continue after a 404, whatever its text. */
function unsupported(path: string): string {
  const absent = absentAt(ABSENT_PATHS, path, '/');
  return absent === undefined ? 'unsupported path' : `unsupported path; ${notInHoldfast(absent)}`;
}

/**
 * A target that only refuses. It runs through the matrix, so the request is audited (R25), and only callers whose policies
 * cover the path learn what is wrong with it (CVE-2020-25594).
 */
function missing(
  operation: Request['operation'],
  mount: MountEntry | undefined,
  status: number,
  text: string | readonly string[],
): Target {
  return undeclared(operation, mount, () => Promise.reject(new Refusal(status, text)));
}
