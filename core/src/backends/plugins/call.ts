/**
 * Sends a client's request to an external plugin, with the preliminary calls that it needs. The request itself is sent at most
 * once, whatever the outcome.
 */
import type { Signal } from '../../base/env.ts';
import type { PluginBackend, PluginReply, PluginRequest } from '../../base/plugins.ts';
import { badRequest, errorList, Refusal } from '../../base/refusal.ts';
import { createScope } from '../../base/scope.ts';
import type { Probe } from '../../model/logical/delegate.ts';
import type { ExternalContext } from '../../model/logical/external-call.ts';
import type { MountInstance } from '../../model/logical/instance.ts';
import type { MountEntry } from '../../model/mounts/mount.ts';
import { SharedWrite } from '../../storage/barrier/set-keys.ts';
import { refusalIn } from './errors.ts';
import { allowedHeaders } from './headers.ts';
import { abandon } from './leases.ts';
import type { PluginResult } from './response.ts';
import { needsPrimary } from './secondary.ts';
import { inSession, type Session } from './session.ts';
import { accessAt, isAmong, type PluginAccess } from './special-paths.ts';

/**
 * A request prepared for a plugin. `access` is the access level that the server has already enforced for its path: token, sudo,
 * login or unauthenticated.
 */
export type PreparedCall = {
  readonly mount: MountEntry;
  readonly access: PluginAccess;
  readonly request: PluginRequest;
};
export type CallResult = PreparedCall &
  PluginResult & { readonly instance: MountInstance; readonly mayHaveWritten: boolean };

/** How long some calls may continue after their deadline. A canceled call could have created a secret that no one learns of. */
const LATE_MS_MAX = 120_000;
const LATE_CALLS_MAX = 256;

/**
 * Asks the plugin, before a request is authorized, whether it would create an item, and with `wantsUser` which user a login is
 * for.
 */
export function probe(
  { instance, signal }: ExternalContext,
  prepared: PreparedCall,
  wantsUser: boolean,
): Promise<Probe> {
  return inSession(instance, signal, async ({ backend }, mount) => {
    const request = reauthorize(backend, mount, prepared);
    const { checkFound, exists, error } =
      request.operation === 'update' ? await backend.exists({ ...request, operation: 'create' }, signal) : {};
    if (needsPrimary(instance, { error })) throw new SharedWrite();
    if (error?.kind === 'user') throw badRequest(error.message);
    if (error !== undefined && error.kind !== 'unsupported-path')
      throw new Refusal(500, errorList([`existence check failed: ${error.message}`]));
    const ahead = wantsUser
      ? await backend.handle({ ...request, operation: 'alias-lookahead' }, signal)
      : undefined;
    return {
      creates: error === undefined && checkFound === true && !exists,
      user: ahead?.response?.auth?.alias?.name,
    };
  });
}

/**
 * Sends the request to the plugin, and returns its successful reply. After a failure, `abandon` revokes any secret in the reply.
 * The call also fails if the secondaries have not confirmed one of the plugin's writes (`unconfirmed`). On paths that need a
 * token (`isFramed`), a plugin's error is formatted as Vault's error list.
 */
export function call(prepared: PreparedCall, external: ExternalContext): Promise<CallResult> {
  const { instance, signal } = external;
  const { access } = prepared;
  return inSession(instance, signal, async (session, mount) => {
    const request = reauthorize(session.backend, mount, prepared);
    const role = access === 'login' ? await resolveRole(session.backend, request, signal) : undefined;
    const writes = session.writes();
    const reply = await handle(session, request, external);
    const { response } = reply;
    const isFramed = access === 'token' || access === 'sudo';
    const failure = signal.aborted
      ? signal.reason
      : (session.unconfirmed() ??
        refusalIn(reply, { isFramed, headers: allowedHeaders(mount, response?.headers) }));
    if (failure === undefined)
      return { ...prepared, instance, response, role, mayHaveWritten: session.writes() > writes };
    void abandon(instance, mount, request.path, response);
    throw !signal.aborted && needsPrimary(instance, reply) ? new SharedWrite() : failure;
  });
}

/** Asks the plugin for a login's role. Returns '' for a plugin without roles, and for a login that it will refuse. */
export async function resolveRole(
  backend: PluginBackend,
  request: PluginRequest,
  signal: Signal,
): Promise<string> {
  const { response } = await backend.handle({ ...request, operation: 'resolve-role' }, signal);
  const role = response?.data?.['role'];
  return typeof role === 'string' ? role : '';
}

/** Checks that the request is still authorized: another version of the plugin may have started since, or the mount may have moved. */
function reauthorize(
  { paths }: PluginBackend,
  now: MountEntry,
  { mount, access, request }: PreparedCall,
): PluginRequest {
  if (accessAt(paths, now, request.path) !== access || now.namespace?.id !== mount.namespace?.id)
    throw new Refusal(503, 'the mount or its plugin has just changed; try again');
  // The plugin protocol has no field for the raw body of a binary path, so the data is dropped.
  const isBinary = ['create', 'update'].includes(request.operation) && isAmong(paths.binary, request.path);
  return isBinary ? { ...request, data: {} } : request;
}

/** Sends a request that may change an external system. It continues after `signal` is aborted. */
export async function handle(
  session: Session,
  request: PluginRequest,
  { instance, env, signal }: ExternalContext,
): Promise<PluginReply> {
  if (signal.aborted) throw signal.reason;
  const waiting = createScope();
  const startGracePeriod = () => {
    const ms = session.lateCalls++ < LATE_CALLS_MAX ? LATE_MS_MAX : 0;
    void Promise.allSettled([env.timers.sleep(ms, waiting.signal)]).then(() => {
      session.lateCalls -= 1;
      return waiting.end();
    });
  };
  signal.addEventListener('abort', startGracePeriod, { once: true });
  try {
    return await session.backend.handle(request, waiting.signal);
  } catch (failure) {
    if (waiting.signal.aborted) instance.hosting?.interrupted(instance);
    throw failure;
  } finally {
    signal.removeEventListener('abort', startGracePeriod);
    void waiting.end();
  }
}
