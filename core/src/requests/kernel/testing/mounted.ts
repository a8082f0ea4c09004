/**
 * Mount tables, router, field validation and handlers over a store in memory, without tokens, audit and HTTP. For
 * tests of engines and of what sys/* says about mounts.
 */

import { deepEqual } from 'node:assert/strict';
import type { OperationName } from '@holdfast/api';
import { BACKENDS } from '../../../backends/backends.ts';
import { assert } from '../../../base/assert.ts';
import { utf8 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { JSON_FREE_FORM_LIMITS, parseJsonBody } from '../../../base/json.ts';
import { Memory } from '../../../base/memory.ts';
import { Refusal } from '../../../base/refusal.ts';
import { testEnv } from '../../../base/testing/env.ts';
import type { Caller, Route } from '../../../model/logical/context.ts';
import { ExternalCallNeeded } from '../../../model/logical/external-call.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import { type AnyJson, testRequest } from '../../../model/logical/testing/request.ts';
import { createDefaultMounts } from '../../../model/mounts/builtin.ts';
import { addMount, type MountDeps } from '../../../model/mounts/lifecycle.ts';
import { mountRequestPath } from '../../../model/mounts/mount.ts';
import { backendOf, findMount } from '../../../model/mounts/table.ts';
import { mapStore } from '../../../storage/engine/testing/map-store.ts';
import type { Core, CoreConfig, SystemContext } from '../core.ts';
import { createRouter } from '../routing/path-router.ts';
import { validateFields } from '../validation/fields.ts';
import { contextOf, externalContextOf, PLAIN_CIPHER, SYSTEM_TTL_MS } from './call.ts';
import { testMounts } from './mounts.ts';

export type Outcome = {
  readonly status: number;
  readonly data?: AnyJson;
  readonly warnings?: readonly string[];
  readonly errors?: readonly string[];
  readonly leaseDurationSeconds?: number;
  readonly bare?: AnyJson;
};

export type RequestOptions = {
  /** JSON text, parsed as the edge parses it. */
  readonly text?: string;
  readonly body?: Json;
  readonly query?: Readonly<Record<string, string>>;
  readonly caller?: Caller;
};

export type Mounted = Awaited<ReturnType<typeof mountedFixture>>;

/** Begins with the default mounts, `kv/` (version 1) and `secret/` (version 2). */
export async function mountedFixture(systemRoutes: readonly Route[] = [], checkWrite?: Env['checkWrite']) {
  const store = mapStore(checkWrite);
  const env = testEnv();
  const routes = [...systemRoutes, ...BACKENDS.flatMap((backend) => backend.routes)];
  const router = createRouter(routes);
  const revoked: string[] = [];
  const mounts = testMounts({ env, store });
  const deps: MountDeps = {
    env,
    catalog: BACKENDS,
    maxLeaseTtlMs: SYSTEM_TTL_MS,
    revokeLeases: async (_tx, mount) => {
      revoked.push(mountRequestPath(mount));
    },
    removed: (mount) => mounts.disabled(mount),
  };
  await store.transact(async (tx) => {
    await createDefaultMounts(tx, env);
    await addMount(tx, deps, { table: 'mounts', path: 'kv', type: 'kv' });
    await addMount(tx, deps, { table: 'mounts', path: 'secret', type: 'kv-v2' });
  });
  const config: Partial<CoreConfig> = {
    defaultLeaseTtlMs: SYSTEM_TTL_MS,
    maxLeaseTtlMs: SYSTEM_TTL_MS,
    apiLevel: '2.0.1',
  };
  // These handlers use only these parts.
  const core = {
    env,
    store,
    mounts,
    memory: new Memory(),
    config,
    backends: BACKENDS,
    routes,
    barrier: { cipher: PLAIN_CIPHER, ledger: { head: () => ({ index: 0, epoch: { counter: 0 } }) } },
    replication: { drMode: () => 'disabled' },
  } as unknown as Core;

  type Found = {
    readonly route: Route;
    readonly context: SystemContext;
    readonly warnings: readonly string[];
  };

  /** Runs `work` in a transaction with the route of `path` and its context. */
  function locate<T>(
    operation: OperationName,
    path: string,
    asked: RequestOptions,
    work: (found: Found) => Promise<T>,
  ): Promise<T> {
    const body =
      asked.text === undefined
        ? (asked.body ?? {})
        : (parseJsonBody(utf8(asked.text), JSON_FREE_FORM_LIMITS) as Json);
    const query = Object.fromEntries(
      Object.entries(asked.query ?? {}).map(([name, value]) => [name, [value]]),
    );
    return store.transact(async (tx) => {
      const found = await findMount(tx, path);
      if (found === undefined) {
        throw new Refusal(404, `no handler for route "${path}". route entry not found.`);
      }
      const { mount, rest } = found;
      const bare = operation === 'list' ? rest.replace(/\/+$/, '') : rest;
      const match = router.find(backendOf(mount), bare);
      if (match?.route.endpoint.operations[operation] === undefined) {
        throw new Refusal(405, 'unsupported operation');
      }
      const validated = validateFields(match.route.endpoint, operation, match.parameters, body, query);
      const request = testRequest({ operation, path, body, query });
      const context = { ...contextOf(core, tx, mount, request, validated), caller: asked.caller };
      return work({ route: match.route, context, warnings: validated.warnings });
    });
  }

  /** Sends a request as a client does. A refusal is returned like any other outcome. */
  async function ask(operation: OperationName, path: string, asked: RequestOptions = {}): Promise<Outcome> {
    try {
      const { handler, mount } = await locate(operation, path, asked, async ({ route, context }) => ({
        handler: route.handlers[operation],
        mount: context.mount,
      }));
      assert(handler !== undefined, `${path} has no ${operation}`);
      const answer = (finding?: unknown) =>
        locate(operation, path, asked, async ({ context, warnings }) =>
          outcomeOf(await handler(context, finding), warnings),
        );
      const steps = handler.externalSteps;
      if (steps === undefined) return await answer();
      const theLongWay = async () => {
        const question = await locate(operation, path, asked, ({ context }) => steps.prepare(context));
        return answer(await steps.call(question, externalContextOf(core, mount)));
      };
      if (!steps.hasLocalPath) return await theLongWay();
      return await answer().catch((failure: unknown) => {
        if (failure instanceof ExternalCallNeeded) return theLongWay();
        throw failure;
      });
    } catch (failure) {
      if (!(failure instanceof Refusal)) throw failure;
      return { status: failure.status, errors: failure.errors };
    }
  }

  /** The capability that a write to `path` needs. */
  function asksFor(path: string, caller?: Caller): Promise<'create' | 'update'> {
    return locate('update', path, caller === undefined ? {} : { caller }, async ({ route, context }) =>
      route.exists === undefined || (await route.exists(context)) ? 'update' : 'create',
    );
  }

  const write = (path: string, body: Json) => ask('update', path, { body });
  return { ask, write, asksFor, store, env, deps, core, routes, revoked };
}

/** A response as a client reads it. `before` are the warnings about its request. */
function outcomeOf(
  { status = 200, data, bare, leaseDurationSeconds, ...response }: Response,
  before: readonly string[],
): Outcome {
  const warnings = [...before, ...(response.warnings ?? [])];
  return JSON.parse(
    JSON.stringify({ status, data, bare, leaseDurationSeconds, ...(warnings.length > 0 && { warnings }) }),
  );
}

/** Asserts that `outcome` is a refusal with this status, and `message` as its only error. */
export function refused(outcome: Outcome, status: number, message: string): void {
  deepEqual(outcome, { status, errors: [message] });
}
