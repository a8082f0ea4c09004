/**
 * Finds the target of a request: its mount, its endpoint and the declaration of its operation. A path that cannot be served gets
 * a target whose handler refuses it. A delegate is the interface to a mount's external plugin, and a closed mount is one that a
 * migration from Vault left unusable.
 */

import { accessIn, type NodeState, type OperationDeclaration, type OperationName } from '@holdfast/api';
import { ABSENT_PATHS, findAbsent, notInHoldfast } from '@holdfast/api/absent';
import { withoutTrailingSlashes } from '@holdfast/api/text';
import { NotActive, needsWriter, Refusal } from '../../../base/refusal.ts';
import type { Route } from '../../../model/logical/context.ts';
import { lacksScan, NO_CONTENT, type Request } from '../../../model/logical/request.ts';
import { snapshotUseOf } from '../../../model/logical/snapshot-use.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import { CLOSED_MOUNT } from '../../../model/mounts/closed.ts';
import { lackingMountOver } from '../../../model/mounts/hidden.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { backendOf, findMount } from '../../../model/mounts/table.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { ReadTx, Store } from '../../../storage/barrier/store.ts';
import type { Core } from '../core.ts';
import { asksForHelp, type HelpDeps, helpTarget } from '../matrix/help.ts';
import { delegatedTarget, type Pass, type Target, undeclaredTarget } from '../matrix/pass.ts';
import {
  confirmNamespace,
  enterNamespace,
  enterWithoutStorage,
  type NamespacedRequest,
} from '../namespaces/enter.ts';
import { snapshotTarget } from '../snapshots/target.ts';
import { isWithheldFromPlugin, NOT_CANONICAL } from '../validation/strict-parsing.ts';
import { admit } from './admission.ts';
import { hasValidIdentifiers, NO_IDENTIFIER, type Router } from './path-router.ts';
import type { RoutingFacts } from './route-request.ts';
import { SYSTEM_MOUNT } from './system-mount.ts';

const NAMED_BY_HEADER =
  'the header X-Vault-Namespace names it: create the namespace, or correct or unset VAULT_NAMESPACE in the client';

const ROOT_ONLY = 'unsupported path; it is only available in root namespace';

/**
 * Returns the declaration of a `sys/` operation. It needs no storage, so it works in every node state. Undefined for paths
 * outside `sys/`.
 */
export function systemDeclaration(
  router: Router,
  path: string,
  operation: OperationName,
): OperationDeclaration | undefined {
  if (!path.startsWith('sys/')) return undefined;
  return router.find('sys', withoutTrailingSlashes(path.slice(4)))?.route.endpoint.operations[operation];
}

/** A request in its namespace, and the target that serves it. */
export type Located = { readonly request: Request; readonly target: Target };

/** Resolves the namespace and the target of a request. */
export async function locate(
  deps: HelpDeps,
  store: Store,
  given: Request,
  facts: RoutingFacts,
): Promise<Located> {
  const { core } = deps;
  const { operation, path } = given;
  if (path.endsWith('/') && (operation === 'update' || operation === 'patch')) {
    throw new Refusal(400, "cannot write to a path ending in '/'");
  }
  const help = asksForHelp(given);
  // Only an active node and a standby read may use the mount table.
  if (help || !path.startsWith('sys/')) admit(core, { path, operation, declaration: undefined }, facts);
  // Only the main thread of the active node has the loaded snapshots.
  const namesSnapshot = snapshotUseOf(given) !== undefined;
  if (namesSnapshot) admit(core, { path, declaration: undefined, needsActiveNode: true }, facts);
  if (namesSnapshot && facts.isWorker) needsWriter();
  const hasStorage = facts.node === 'active' || facts.servesReads;
  if (given.listener.chroot !== undefined && !hasStorage) confineToStatus(deps, given, facts);
  const entered =
    enterWithoutStorage(given, !hasStorage || isStatus(deps.router, given)) ??
    (await store.read((tx) => enterNamespace(tx, given)));
  const { request, unknown } = entered;
  if (unknown !== undefined) {
    const target = refusingTarget(operation, undefined, 404, [
      // Clients recognize the first of these errors by its text.
      noHandler(unknown + path),
      `namespace not found: ${JSON.stringify(unknown)}`,
      ...(given.headers['x-vault-namespace'] ? [NAMED_BY_HEADER] : []),
      ...chrootHint(given),
    ]);
    return { request, target: { ...target, kind: 'open' } };
  }
  const use = namesSnapshot && !help ? snapshotUseOf(request) : undefined;
  if (use !== undefined) return { request, target: await snapshotTarget(deps, entered, use) };
  return {
    request,
    target: await (help ? helpTarget(deps, request) : targetOf(deps, store, entered, facts)),
  };
}

/** A node that cannot read namespaces serves the root namespace. On a listener with a chroot it serves only its status. */
function confineToStatus({ core, router }: HelpDeps, request: Request, facts: RoutingFacts): void {
  if (isStatus(router, request)) return;
  const { path, operation } = request;
  if (systemDeclaration(router, path, operation)?.states?.includes(facts.node))
    throw new Refusal(404, [ROOT_ONLY, ...chrootHint(request)]);
  admit(core, { path, declaration: undefined }, facts);
}

/** Whether the request asks for the node's status, which is the same in every namespace and needs no storage. */
function isStatus(router: Router, { path, operation }: Request): boolean {
  const endpoint = path.startsWith('sys/') ? router.find('sys', path.slice(4))?.route.endpoint : undefined;
  return endpoint?.inNamespaces === true && endpoint.operations[operation]?.outsideTransaction === true;
}

/**
 * Whether a route is available in the request's namespace. Endpoints below `sys/` manage the whole cluster unless they declare
 * otherwise.
 */
function isAvailableIn({ namespace }: Request, { endpoint }: Route): boolean {
  return namespace === undefined || endpoint.backend !== 'sys' || endpoint.inNamespaces === true;
}

async function targetOf(
  { core, router }: HelpDeps,
  store: Store,
  { request, found }: NamespacedRequest,
  facts: RoutingFacts,
): Promise<Target> {
  const { operation, path } = request;
  const bare = operation === 'list' || path.startsWith('sys/') ? withoutTrailingSlashes(path) : path;
  if (found === undefined) {
    // As in Vault, a read of a filtered mount finds no value.
    const reads = operation === 'read' || operation === 'list';
    const isFiltered =
      reads &&
      (await store.read((tx) => lackingMountOver(inNamespace(tx, request.namespace), bare))) !== undefined;
    return refusingTarget(operation, undefined, 404, isFiltered ? [] : noHandler(path));
  }
  const { mount, rest } = found;
  if (request.forwarded?.kind === 'identity') return identityCall(mount);
  const delegate = mount.plugin && !mount.closed && backendAt(core.backends, mount)?.delegate;
  if (delegate) {
    // Only the main thread of the active node runs plugins.
    if (facts.isWorker) needsWriter();
    admit(core, { path, declaration: undefined, needsActiveNode: true }, facts);
    if (isWithheldFromPlugin(core.config, mount, request))
      return refusingTarget(operation, mount, 400, NOT_CANONICAL);
    const route = delegate.routeOf(core.mounts.of(mount), mount, request) ?? delegate.unresolved;
    return delegatedTarget(operation, mount, delegate, route);
  }
  const match = router.find(backendOf(mount), rest);
  if (mount.closed !== undefined && !isConfiguration(mount, match?.route.endpoint.operations[operation]))
    return refusingTarget(operation, mount, 400, CLOSED_MOUNT);
  // identity/mfa/method/duo would pass for the ID of a method.
  if (match === undefined || (mount.type === 'identity' && findAbsent(ABSENT_PATHS, bare, '/'))) {
    return refusingTarget(operation, mount, 404, isServed(core, mount) ? unsupported(bare) : noHandler(path));
  }
  if (!isAvailableIn(request, match.route))
    return refusingTarget(operation, mount, 404, [ROOT_ONLY, ...chrootHint(request)]);
  const declaration = match.route.endpoint.operations[operation];
  if (declaration === undefined || lacksScan(match.route.endpoint, request)) {
    if (isOpen(match.route, facts.node)) throw new Refusal(405, []);
    return refusingTarget(operation, mount, 405, 'unsupported operation');
  }
  if (!hasValidIdentifiers(match)) return refusingTarget(operation, mount, 404, NO_IDENTIFIER);
  return { mount, route: match.route, declaration, parameters: match.parameters };
}

/** Namespace and mount table may have changed since `locate`, so each transaction reads them again. */
export async function confirmMount({ target, request, standby }: Pass, tx: ReadTx): Promise<void> {
  if (request.namespace !== undefined) await confirmNamespace(tx, request);
  if (target.mount === SYSTEM_MOUNT) return;
  const found = await findMount(inNamespace(tx, request.namespace), request.path);
  if (found?.mount.uuid !== (target.snapshot === 'read-removed' ? undefined : target.mount.uuid))
    throw standby ? new NotActive() : new Refusal(404, noHandler(request.path));
}

/**
 * Matches the `sys/` paths whose audit values may be tuned to clear text. Tuning needs no sudo, so it must not reveal the key
 * shares and tokens of the other paths. Probes then never wait for the storage.
 */
const AUDITED_IN_CLEAR = /^sys\/(?:polic(?:y|ies)|mounts|auth|remount|leases|namespaces|quotas)(?:\/|$)/;

/**
 * Routing to `sys/` reads no storage, so the audit keys of that mount are looked up here. Undefined when there is nothing to wait
 * for. If the mount table is unreadable, every value is hashed: the requests that repair a cluster must still run.
 */
export function loadSystemConfig(pass: Pass): Promise<void> | undefined {
  const { core, request, state, standby, store, target } = pass;
  const { unaudited } = target.declaration;
  if (target.mount !== SYSTEM_MOUNT || target.unmounted || unaudited) return undefined;
  if (!AUDITED_IN_CLEAR.test(request.path)) return undefined;
  if ((state !== 'active' && standby === undefined) || core.audit.devices().length === 0) return undefined;
  return store
    .read((tx) => findMount(inNamespace(tx, request.namespace), SYSTEM_MOUNT.path))
    .catch(() => undefined)
    .then((found) => {
      const { auditNonHmacRequestKeys = [], auditNonHmacResponseKeys = [] } = found?.mount.config ?? {};
      if (auditNonHmacRequestKeys.length + auditNonHmacResponseKeys.length > 0)
        pass.systemConfig = found?.mount.config;
    });
}

/** The target of a secondary's identity call. The step `writeIdentity` does the work. */
function identityCall(mount: MountEntry): Target {
  return { ...undeclaredTarget('update', mount, async () => NO_CONTENT), kind: 'open' };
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

/**
 * Whether the request configures an auth method, so that a closed one can be repaired before it is opened. Every step of a login
 * is unauthenticated.
 */
function isConfiguration({ table }: MountEntry, declaration: Target['declaration'] | undefined): boolean {
  return table === 'auth' && (declaration?.access === 'token' || declaration?.access === 'sudo');
}

function chrootHint({ listener: { chroot } }: Request): readonly string[] {
  return chroot === undefined
    ? []
    : [`this listener has chroot_namespace "${chroot}": namespaces and paths are relative to that`];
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
  const absent = findAbsent(ABSENT_PATHS, path, '/');
  return absent === undefined ? 'unsupported path' : `unsupported path; ${notInHoldfast(absent)}`;
}

/**
 * A target that only refuses. It runs through the ordinary request steps, so the request is audited (invariant R25), and only
 * callers whose policies cover the path learn what is wrong with it (CVE-2020-25594).
 */
function refusingTarget(
  operation: Request['operation'],
  mount: MountEntry | undefined,
  status: number,
  text: string | readonly string[],
): Target {
  return undeclaredTarget(operation, mount, () => Promise.reject(new Refusal(status, text)));
}
