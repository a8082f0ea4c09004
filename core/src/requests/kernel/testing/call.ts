/** Calls a single handler with validated fields, without the matrix around it. For unit tests of endpoints. */

import type { OperationName } from '@holdfast/api';
import { AssertionError } from '../../../base/assert.ts';
import { Memory } from '../../../base/memory.ts';
import type { Outside } from '../../../base/outside.ts';
import { createScope } from '../../../base/scope.ts';
import { type TestEnv, testEnv } from '../../../base/testing/env.ts';
import { nobodyOutside } from '../../../base/testing/outside.ts';
import type { Caller, Route } from '../../../model/logical/context.ts';
import type { World } from '../../../model/logical/reach.ts';
import type { Json, Request, Response } from '../../../model/logical/request.ts';
import { type MountEntry, mountPrefix } from '../../../model/mounts/mount.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { mapStore } from '../../../storage/engine/testing/map-store.ts';
import type { Core, SystemContext } from '../core.ts';
import { validateFields } from '../validation/fields.ts';
import { testMounts } from './mounts.ts';

export type Call = {
  readonly body?: Json;
  /** Parameters of the path. */
  readonly path?: Readonly<Record<string, string>>;
  readonly query?: Readonly<Record<string, readonly string[]>>;
  readonly caller?: Caller;
  readonly requestPath?: string;
  readonly remoteAddress?: string;
  /** On another node than usual. */
  readonly at?: { readonly node?: string; readonly apiAddress: string };
};

export const TEST_MOUNT: MountEntry = {
  table: 'auth',
  path: 'test/',
  type: 'test',
  description: '',
  uuid: '00000000-0000-0000-0000-000000000001',
  accessor: 'test_00000001',
  local: false,
  sealWrap: false,
  externalEntropyAccess: false,
  options: null,
  config: {
    defaultLeaseTtlMs: 0,
    maxLeaseTtlMs: 0,
    forceNoCache: false,
    listingVisibility: '',
    auditNonHmacRequestKeys: [],
    auditNonHmacResponseKeys: [],
    passthroughRequestHeaders: [],
    allowedResponseHeaders: [],
    tokenType: 'default-service',
  },
  runningVersion: '',
};

const HOUR_MS = 3_600_000;

/** A store with everything a handler of a mounted backend needs; `core` is for sys endpoints. */
export function handlerWorld(
  options: { readonly mount?: MountEntry; readonly core?: Partial<Core>; readonly outside?: Outside } = {},
) {
  const store = mapStore();
  const env: TestEnv = testEnv();
  const mount = options.mount ?? TEST_MOUNT;
  const mounts = testMounts({ env, store });
  const instance = mounts.of(mount);
  // Handlers reach only the parts a test gives.
  const core = {
    env,
    store,
    mounts,
    memory: new Memory(),
    config: {},
    routes: [],
    ...options.core,
  } as unknown as Core;

  const world: World = {
    instance,
    env,
    outside: options.outside ?? nobodyOutside,
    signal: createScope().signal,
    turn: mountPrefix(mount),
    areKeysReplicated: async () => true,
    epochs: () => [],
    readAll: store.read,
    writeAll: store.transact,
    read: (work) => store.read((tx) => work(viewOf(tx, mountPrefix(mount)))),
    write: (work) => store.transact((tx) => work(viewOf(tx, mountPrefix(mount)))),
  };

  async function call(route: Route, operation: OperationName, what: Call = {}): Promise<Response> {
    const handler = route.handlers[operation];
    if (handler === undefined) throw new AssertionError(`${route.endpoint.path} has no ${operation}`);
    const { body = {}, path = {}, query = {} } = what;
    const request: Request = {
      id: 'request-1',
      operation,
      path: what.requestPath ?? 'auth/test/x',
      body,
      query,
      token: undefined,
      wrapTtlMs: undefined,
      wrapFormat: 'token',
      remoteAddress: what.remoteAddress ?? '127.0.0.1',
      remotePort: 50_000,
      headers: {},
      listener: { statusEndpointsDisabled: false, unauthenticatedMetrics: false },
    };
    const inTransaction = (act: (context: SystemContext) => Promise<unknown>) => async (tx: Tx) => {
      const { fields, given } = validateFields(route.endpoint, operation, path, body, query);
      const context: SystemContext = {
        request,
        fields: fields as SystemContext['fields'],
        given,
        tx,
        view: viewOf(tx, mountPrefix(mount)),
        mount,
        instance,
        mounts,
        caller: what.caller,
        env,
        cipher: { seal: (plaintext) => plaintext, open: (sealed) => sealed },
        defaultLeaseTtlMs: 768 * HOUR_MS,
        maxLeaseTtlMs: 768 * HOUR_MS,
        apiAddress: 'http://127.0.0.1:8200',
        useFeature: async () => undefined,
        node: 'a',
        epochs: () => [],
        ...what.at,
        backends: [],
        core,
      };
      return act(context);
    };
    const finding =
      handler.ahead && (await handler.ahead.reach(await store.read(inTransaction(handler.ahead.ask)), world));
    return (await store.transact(inTransaction((context) => handler(context, finding)))) as Response;
  }

  return { store, env, instance, call, core };
}
