/**
 * Routes the requests for an external plugin's mount to that plugin. Only the plugin knows its paths, so there is one catch-all
 * route for each access level, which accepts every operation at every path.
 */
import type { Endpoint, OperationDeclaration } from '@holdfast/api';
import { isObject } from '@holdfast/api/values';
import type { Signal } from '../../base/env.ts';
import { notFound, Refusal } from '../../base/refusal.ts';
import { withDeadline } from '../../base/scope.ts';
import type { Handler, Route } from '../../model/logical/context.ts';
import type { Delegate } from '../../model/logical/delegate.ts';
import { withExternalCall } from '../../model/logical/external-call.ts';
import type { MountInstance } from '../../model/logical/instance.ts';
import { EXTERNAL } from '../../model/mounts/external-plugins.ts';
import { type MountEntry, publicType } from '../../model/mounts/mount.ts';
import { type CallResult, call, type PreparedCall, probe, resolveRole } from './call.ts';
import { responseIn } from './errors.ts';
import { abandon, abandonStored } from './leases.ts';
import { describeClient, pluginRequest } from './request.ts';
import { responseOf } from './response.ts';
import { hostingOf, inSession, mountFields, runningSession, type Session, send } from './session.ts';
import { accessAt, type PluginAccess, pathBelow } from './special-paths.ts';

/** The timeout for calls whose result a request can do without. */
const BRIEF_MS_MAX = 2000;
/** Roles are resolved before a request counts against its concurrency share, so only a few may wait for one mount. */
const ROLE_CALLS_MAX = 64;

const ROUTES: Readonly<Record<PluginAccess, Route>> = {
  token: routeToPlugin('token'),
  sudo: routeToPlugin('sudo'),
  login: routeToPlugin('login'),
  unauthenticated: routeToPlugin('unauthenticated'),
};

/**
 * The hooks through which the server's request pipeline (the kernel) reaches a plugin. `probe` asks, before authorization,
 * whether a request would create an item. `abandon` and `abandonIssued` revoke a secret that will reach no client. The casts are
 * safe: the kernel passes back only the prepared calls and results of these routes.
 */
export const delegate: Delegate = {
  routeOf(instance, mount, request) {
    const session = runningSession(instance);
    return session && ROUTES[accessAt(session.backend.paths, mount, pathBelow(mount, request))];
  },
  unresolved: { ...ROUTES.sudo, handlers: {} },
  resolve: ({ instance, signal }, mount, request) =>
    inSession(
      instance,
      signal,
      async ({ backend }) => ROUTES[accessAt(backend.paths, mount, pathBelow(mount, request))],
    ).catch((failure: unknown) => {
      if (failure instanceof Refusal) return unavailable(mount, failure);
      throw failure;
    }),
  probe: (external, prepared, wantsUser) => probe(external, prepared as PreparedCall, wantsUser),
  describeClient,
  send,
  mayHaveWritten: (result) => (result as CallResult).mayHaveWritten,
  abandon(instance, result) {
    const { mount, request, response, instance: issuer } = result as CallResult;
    // After a role change, the instance that issued the secret still reports it.
    return abandon(instance.hosting ? instance : issuer, mount, request.path, response);
  },
  abandonIssued: (instance, mount, request, internal) =>
    abandonStored(instance, mount, pathBelow(mount, request), internal),
  async roleOf(instance, mount, request) {
    const session = runningSession(instance);
    if (session === undefined || session.roleCalls >= ROLE_CALLS_MAX) return undefined;
    if (accessAt(session.backend.paths, mount, pathBelow(mount, request)) !== 'login') return '';
    const { env } = hostingOf(instance);
    session.roleCalls += 1;
    // The headers have not yet been checked for tokens.
    const role = await withShortTimeout(instance, async ({ backend }, _mount, signal) => {
      const loginRequest = await pluginRequest({ request, mount, caller: undefined, env }, 'login');
      return resolveRole(backend, { ...loginRequest, headers: {} }, signal);
    });
    session.roleCalls -= 1;
    return role;
  },
  async help({ instance, signal }, mount, request) {
    const page = responseIn(
      await send(instance, signal, { operation: 'help', path: pathBelow(mount, request) }),
    )?.data;
    if (page === undefined) throw notFound();
    // Any token may request help, so a plugin that treats this as a read must not leak its data.
    return { help: page['help'], openapi: page['openapi'], see_also: page['see_also'] };
  },
  openApi: (instance) =>
    withShortTimeout(instance, async (session, mount, signal) => {
      if (session.openApi !== undefined) return session.openApi;
      const data = { requestResponsePrefix: publicType(mount) };
      const reply = await session.backend.handle(
        { operation: 'help', path: '', data, ...mountFields(mount) },
        signal,
      );
      const document = responseIn(reply)?.data?.['openapi'];
      session.openApi = isObject(document) ? document : {};
      return session.openApi;
    }),
};

function routeToPlugin(access: PluginAccess): Route {
  const handler = withExternalCall<Endpoint, PreparedCall, CallResult>({
    prepare: async (context) => ({
      mount: context.mount,
      access,
      request: await pluginRequest(context, access),
    }),
    call,
    handle: async (context, result) => responseOf(context, result),
  });
  return catchAll(access, handler);
}

/**
 * Builds the route for a plugin that is unavailable. A client that wants to log in learns of the outage, but only one with a
 * token learns the reason.
 */
function unavailable({ table }: MountEntry, refusal: Refusal): Route {
  return catchAll(table === 'auth' ? 'unauthenticated' : 'token', async ({ caller }) => {
    throw caller ? refusal : new Refusal(refusal.status, 'the plugin of this auth method is unavailable');
  });
}

function catchAll(access: PluginAccess, handler: Handler<Endpoint>): Route {
  const each = <T>(value: T) => ({ read: value, list: value, update: value, patch: value, delete: value });
  const operations = each<OperationDeclaration>({ summary: '', access, onPerformanceSecondary: 'serve' });
  return {
    endpoint: {
      backend: EXTERNAL,
      path: '{path...}',
      synopsis: '',
      description: '',
      fields: {},
      freeForm: true,
      operations,
    },
    handlers: each(handler),
  };
}

/** Runs `work` with a short timeout. Returns undefined if the plugin fails or is slow, which its mount's own requests report. */
function withShortTimeout<T>(
  instance: MountInstance,
  work: (session: Session, mount: MountEntry, signal: Signal) => Promise<T>,
): Promise<T | undefined> {
  return withDeadline(hostingOf(instance).env.timers, BRIEF_MS_MAX, 'timed out', (signal) =>
    inSession(instance, signal, (session, mount) => work(session, mount, signal)),
  ).catch(() => undefined);
}
