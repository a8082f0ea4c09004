/** Calls a single handler with validated fields, without the request pipeline. For unit tests of endpoints. */

import { declare, type OperationName } from '@holdfast/api';
import { AssertionError } from '../../../base/assert.ts';
import { Memory } from '../../../base/memory.ts';
import type { Outside } from '../../../base/outside.ts';
import { createScope } from '../../../base/scope.ts';
import { type TestEnv, testEnv } from '../../../base/testing/env.ts';
import { unreachableOutside } from '../../../base/testing/outside.ts';
import type { Caller, Route } from '../../../model/logical/context.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import type { Json, Request, Response } from '../../../model/logical/request.ts';
import { testRequest } from '../../../model/logical/testing/request.ts';
import { type MountEntry, mountPrefix } from '../../../model/mounts/mount.ts';
import { DEFAULT_CONFIG } from '../../../model/mounts/table.ts';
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
  /** Runs the call on another node than the default. */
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
  config: DEFAULT_CONFIG,
  runningVersion: '',
};

/** An endpoint that takes every path of a KV mount of version 1, for tests that need a handler of their own. */
export const ANY_PATH = declare({
  backend: 'kv-v1',
  path: '{path...}',
  synopsis: '',
  description: '',
  fields: { path: { type: 'string', in: 'path', description: '' } },
  operations: { update: { summary: '', access: 'token' } },
});

export const SYSTEM_TTL_MS = 768 * 3_600_000;

export const PLAIN_CIPHER: SystemContext['cipher'] = {
  seal: (plaintext) => plaintext,
  open: (sealed) => sealed,
};

/** A store with everything a handler of a mounted backend needs; `core` is for sys endpoints. */
export function handlerFixture(
  options: { readonly mount?: MountEntry; readonly core?: Partial<Core>; readonly outside?: Outside } = {},
) {
  const store = mapStore();
  const env: TestEnv = testEnv();
  const mount = options.mount ?? TEST_MOUNT;
  const mounts = testMounts({ env, store });
  const instance = mounts.of(mount);
  // Handlers use only the parts that a test provides.
  const core = {
    env,
    store,
    mounts,
    memory: new Memory(),
    config: {},
    backends: [],
    routes: [],
    ...options.core,
  } as unknown as Core;

  const world = externalContextOf(core, mount, options.outside);

  async function call(route: Route, operation: OperationName, what: Call = {}): Promise<Response> {
    const handler = route.handlers[operation];
    if (handler === undefined) throw new AssertionError(`${route.endpoint.path} has no ${operation}`);
    const { body = {}, path = {}, query = {} } = what;
    const request = testRequest({
      operation,
      path: what.requestPath ?? 'auth/test/x',
      body,
      query,
      remoteAddress: what.remoteAddress ?? '127.0.0.1',
    });
    const inTransaction = (act: (context: SystemContext) => Promise<unknown>) => async (tx: Tx) => {
      const validated = validateFields(route.endpoint, operation, path, body, query);
      return act({ ...contextOf(core, tx, mount, request, validated), caller: what.caller, ...what.at });
    };
    const finding =
      handler.externalSteps &&
      (await handler.externalSteps.call(
        await store.read(inTransaction(handler.externalSteps.prepare)),
        world,
      ));
    return (await store.transact(inTransaction((context) => handler(context, finding)))) as Response;
  }

  return { store, env, instance, call, core };
}

/** The ExternalContext of a handler of `mount`. */
export function externalContextOf(
  { env, store, mounts }: Core,
  mount: MountEntry,
  outside: Outside = unreachableOutside,
): ExternalContext {
  return {
    instance: mounts.of(mount),
    env,
    outside,
    signal: createScope().signal,
    queueKey: mountPrefix(mount),
    areKeysReplicated: async () => true,
    epochs: () => [],
    readAll: store.read,
    writeAll: store.transact,
    read: (work) => store.read((tx) => work(viewOf(tx, mountPrefix(mount)))),
    write: (work) => store.transact((tx) => work(viewOf(tx, mountPrefix(mount)))),
  };
}

/** Returns the context of a handler of `mount`, for a request without a caller. */
export function contextOf(
  core: Core,
  tx: Tx,
  mount: MountEntry,
  request: Request,
  validated: ReturnType<typeof validateFields>,
): SystemContext {
  const { env, mounts, backends } = core;
  return {
    request,
    fields: validated.fields as SystemContext['fields'],
    given: validated.given,
    tx,
    view: viewOf(tx, mountPrefix(mount)),
    mount,
    instance: mounts.of(mount),
    mounts,
    caller: undefined,
    isGrantedByRoot: async () => false,
    env,
    cipher: PLAIN_CIPHER,
    defaultLeaseTtlMs: mount.config.defaultLeaseTtlMs || SYSTEM_TTL_MS,
    maxLeaseTtlMs: mount.config.maxLeaseTtlMs || SYSTEM_TTL_MS,
    apiAddress: 'http://127.0.0.1:8200',
    markEnded: async () => {},
    useFeature: async () => undefined,
    node: 'a',
    epochs: () => [],
    backends,
    core,
  };
}
