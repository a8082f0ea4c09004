/**
 * Resolves the namespace of a request from the listener, X-Vault-Namespace, and then the first segments of its path. As in Vault,
 * a request about a token or a lease is redirected to the namespace of that token or lease, where the caller's policies apply as
 * usual.
 */

import { withoutTrailingSlashes } from '@holdfast/api/text';
import { type Namespace, namespacePath, namespaceSuffixOf } from '../../../base/namespace.ts';
import { Refusal } from '../../../base/refusal.ts';
import type { Request } from '../../../model/logical/request.ts';
import { holdsNamespace, isServed } from '../../../model/mounts/builtin.ts';
import { descendShown } from '../../../model/mounts/hidden.ts';
import { type FoundMount, findMount } from '../../../model/mounts/table.ts';
import { liveChain, namespaceById } from '../../../model/namespaces/registry.ts';
import { innerToken } from '../../../model/tokens/imported/long-token.ts';
import { isJwt } from '../../../model/tokens/token-text.ts';
import { parseJwt } from '../../../model/wrapping/jwt.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { SYSTEM_MOUNT } from '../routing/system-mount.ts';

/** A request in its namespace, and the mount there. `unknown` is a namespace in the header that does not exist here. */
export type NamespacedRequest = {
  readonly request: Request;
  readonly found: FoundMount | undefined;
  readonly unknown?: string;
};

const HEADER_CHARACTERS_MAX = 1024;

const ABOUT_CALLER = /^auth\/token\/(?:lookup|renew|revoke)-self$/;
const ABOUT_WRAPPING = /^sys\/wrapping\/(?:lookup|rewrap|unwrap)$/;
const ABOUT_TOKEN = /^auth\/token\/(?:lookup|renew|revoke)(?:-orphan|-(accessor))?$/;
const ABOUT_LEASE = /^sys\/(?:leases\/)?(?:lookup|renew|revoke)(?:\/(.+))?$/s;
const ABOUT_MOUNT = 'sys/internal/ui/mounts/';
const UNLOCK = /^sys\/namespaces\/api-lock\/unlock\/?$/;

/**
 * Resolves the namespace without storage, or returns undefined if that is impossible. With `isAboutNode` a path below `sys/` is
 * in the root whatever the header says.
 */
export function enterWithoutStorage(request: Request, isAboutNode = false): NamespacedRequest | undefined {
  if (!request.path.startsWith('sys/') || (!isAboutNode && mayLeaveRoot(request))) return undefined;
  return { request, found: systemMountOf(request.path) };
}

/**
 * Resolves the namespace and mount of a request. `tx` is in the root namespace. A request for one of its mounts costs what it
 * does on a cluster without namespaces.
 */
export function enterNamespace(tx: ReadTx, given: Request): Promise<NamespacedRequest> {
  return enterBy(tx, given, redirected);
}

/** As `enterNamespace`, but uses only the header and the path, and ignores the token or lease that the request is about. */
export function enterNamed(tx: ReadTx, given: Request): Promise<NamespacedRequest> {
  return enterBy(tx, given, async (_tx, request) => request);
}

async function enterBy(tx: ReadTx, given: Request, redirect: typeof redirected): Promise<NamespacedRequest> {
  // A performance secondary has done this already.
  if (given.forwarded)
    return { request: given, found: await mountOf(inNamespace(tx, given.namespace), given) };
  const inRoot = mayLeaveRoot(given) ? undefined : await mountOf(tx, given);
  if (inRoot !== undefined) return { request: given, found: inRoot };
  const named = headerPath(given);
  const { chain, rest } = await descendShown(tx, undefined, named + given.path);
  const last = chain.at(-1);
  const isServedHere = last !== undefined && (await isServed(tx, last));
  if (named !== '' && !(isServedHere && last.path.startsWith(named)))
    return { request: given, found: undefined, unknown: named };
  const request = await redirect(tx, isServedHere ? inside(given, last, rest) : given);
  return { request, found: await mountOf(inNamespace(tx, request.namespace), request) };
}

/** Runs in each transaction of a request. Throws Refusal 404 if its namespace has been deleted meanwhile, or 503 if it is locked. */
export async function confirmNamespace(tx: ReadTx, request: Request): Promise<void> {
  const { namespace, path, isRedirected } = request;
  const chain = await liveChain(tx, namespace);
  if (chain === undefined || (namespace && !(await holdsNamespace(tx, namespace))))
    throw new Refusal(404, 'namespace not found');
  const locked = chain.find(({ lock }) => lock !== undefined);
  if (locked === undefined || (locked.id === namespace?.id && UNLOCK.test(path))) return;
  // Anybody can forge a token with the ID of a namespace, and must not learn its name.
  const name = isRedirected ? 'it' : JSON.stringify(locked.path);
  throw new Refusal(
    503,
    `API access to this namespace has been locked by an administrator - ${name} must be unlocked to gain access.`,
  );
}

/** The namespace that listener and header name, with a trailing slash; '' for the root. */
function headerPath(request: Request): string {
  const sent = request.headers['x-vault-namespace'] ?? namedByProvider(request);
  const { chroot = '' } = request.listener;
  if (sent === undefined) return chroot;
  const names = sent
    .slice(0, HEADER_CHARACTERS_MAX)
    .split('/')
    .map((name) => name.trim())
    .filter((name) => name !== '');
  if (names[0] === 'root') names.shift();
  return chroot + names.map((name) => `${name}/`).join('');
}

/** Returns the namespace in the redirect URI or the state of an OIDC callback. A provider that posts its response sends no header. */
function namedByProvider({ operation, path, query, body }: Request): string | undefined {
  if (operation !== 'update' || !path.endsWith('/oidc/callback') || !path.startsWith('auth/'))
    return undefined;
  const state = body['state'];
  return query['namespace']?.[0] ?? (typeof state === 'string' ? /,ns=(.+)/.exec(state)?.[1] : undefined);
}

function mayLeaveRoot(request: Request): boolean {
  const { path } = request;
  if (headerPath(request) !== '') return true;
  if (path.startsWith('sys/')) return path.startsWith(ABOUT_MOUNT) || subjectOf(request)?.id !== undefined;
  return path.startsWith('auth/token/') && subjectOf(request)?.id !== undefined;
}

/**
 * Returns the namespace ID of the token or lease that the request is about; one without an ID is in the root namespace. Undefined
 * means that the request is not redirected.
 */
function subjectOf({ path, body, token = '' }: Request): { readonly id: string | undefined } | undefined {
  const field = (name: string) => {
    const value = body[name];
    return typeof value === 'string' ? value.trim() : '';
  };
  if (ABOUT_CALLER.test(path)) return { id: namespaceIdOfToken(token) };
  if (ABOUT_WRAPPING.test(path)) return { id: namespaceIdOfToken(field('token') || token) };
  const [isToken, name = 'token'] = ABOUT_TOKEN.exec(path) ?? [];
  const [isLease, inPath = ''] = ABOUT_LEASE.exec(path) ?? [];
  const id = namespaceSuffixOf(
    isToken ? innerToken(field(name)) : isLease ? field('lease_id') || inPath : '',
  );
  return id === undefined ? undefined : { id };
}

function namespaceIdOfToken(text: string): string | undefined {
  const inner = isJwt(text) ? parseJwt(text)?.claims['jti'] : innerToken(text);
  return typeof inner === 'string' ? namespaceSuffixOf(inner) : undefined;
}

async function redirected(tx: ReadTx, request: Request): Promise<Request> {
  const { path, namespace } = request;
  const to = (other: Namespace | undefined, newPath = path): Request =>
    other?.id === namespace?.id || leavesChroot(request, other)
      ? request
      : { ...inside(request, other, newPath), isRedirected: true };
  if (path.startsWith(ABOUT_MOUNT)) {
    const { chain, rest } = await descendShown(tx, namespace, path.slice(ABOUT_MOUNT.length));
    const last = chain.at(-1);
    return last && rest !== '' && (await isServed(tx, last)) ? to(last, ABOUT_MOUNT + rest) : request;
  }
  const subject = request.operation === 'list' ? undefined : subjectOf(request);
  if (subject === undefined) return request;
  if (subject.id === undefined) return to(undefined);
  const other = await namespaceById(tx, subject.id);
  return other && (await isServed(tx, other)) ? to(other) : request;
}

/**
 * Whether a redirect would leave the listener's chroot. The token of an ancestor namespace works on such a listener, so it can
 * also look up, renew and revoke itself there.
 */
function leavesChroot({ listener: { chroot = '' }, path }: Request, to: Namespace | undefined): boolean {
  const target = namespacePath(to);
  return !target.startsWith(chroot) && !(ABOUT_CALLER.test(path) && chroot.startsWith(target));
}

function inside(request: Request, namespace: Namespace | undefined, path: string): Request {
  return { ...request, path, namespace: namespace && { id: namespace.id, path: namespace.path } };
}

async function mountOf(tx: ReadTx, { operation, path }: Request): Promise<FoundMount | undefined> {
  if (path.startsWith('sys/')) return systemMountOf(path);
  return await findMount(tx, operation === 'list' ? withoutTrailingSlashes(path) : path);
}

function systemMountOf(path: string): FoundMount {
  return { mount: SYSTEM_MOUNT, rest: withoutTrailingSlashes(path.slice('sys/'.length)) };
}
