/**
 * Runs API write handlers for the conversion of Vault or OpenBao data, in the transaction of the entry being converted. Of the
 * request pipeline only the validation and the handler run: there is no caller, audit, quota or job. Each write has mount
 * instances of its own, so it depends on nothing but what it reads.
 */

import { importedSettings } from '@holdfast/api/import-rule';
import { BACKENDS } from '../../../backends/backends.ts';
import { isolationOf } from '../../../backup/isolation.ts';
import { AssertionError } from '../../../base/assert.ts';
import type { Env, Signal } from '../../../base/env.ts';
import { Memory } from '../../../base/memory.ts';
import { partial } from '../../../base/partial.ts';
import { createScope } from '../../../base/scope.ts';
import type { Route } from '../../../model/logical/context.ts';
import { ExternalCallNeeded } from '../../../model/logical/external-call.ts';
import type { Json, Request, Response } from '../../../model/logical/request.ts';
import { type MountEntry, pathInNamespace } from '../../../model/mounts/mount.ts';
import { backendOf } from '../../../model/mounts/table.ts';
import { markData, storeFirstUse } from '../../../replication/link/first-use.ts';
import type { Core, CoreConfig } from '../../../requests/kernel/core.ts';
import {
  contextOf,
  newPass,
  type Pass,
  restartTransaction,
  type Target,
} from '../../../requests/kernel/matrix/pass.ts';
import { handlerOf, STEPS } from '../../../requests/kernel/matrix/steps.ts';
import { MountInstances } from '../../../requests/kernel/mounts/instances.ts';
import {
  createRouter,
  hasValidIdentifiers,
  type Router,
} from '../../../requests/kernel/routing/path-router.ts';
import { SYSTEM_MOUNT } from '../../../requests/kernel/routing/system-mount.ts';
import { systemRoutes } from '../../../requests/system/routes.ts';
import type { Store, Tx } from '../../../storage/barrier/store.ts';
import type { Feature } from '../../../storage/ledger/features.ts';
import { Unconvertible } from '../../source/storage.ts';
import type { Attempt } from './attempt.ts';

export type Write = {
  readonly mount: MountEntry;
  /** Relative to `mount`. */
  readonly path: string;
  readonly given: Json;
  /** Replaces the handler's call to an external system. It gets the prepared request, and returns the response. */
  readonly offline: ((prepared: unknown) => unknown) | undefined;
  readonly note: (text: string) => void;
};

type Replication = Core['replication'];

const CALLS_OUTSIDE = 'writing it would call an external system, which a conversion never does';

export class Writer {
  /** Its clock is frozen, so that a feature's entry does not change when its first user is converted again. */
  readonly #featureEnv: Env;
  readonly #routes: readonly Route[] = [...systemRoutes, ...BACKENDS.flatMap(({ routes }) => routes)];
  readonly #router: Router = createRouter(this.#routes);
  readonly #core: Core;

  constructor(env: Env, config: CoreConfig) {
    const now = env.clock.now();
    this.#featureEnv = { ...env, clock: { now: () => now, monotonic: () => env.clock.monotonic() } };
    this.#core = stubOf<Core>({
      // The source has accepted these documents.
      config: { ...config, strictParsing: false, isConversion: true },
      backends: BACKENDS,
      routes: this.#routes,
      epochs: () => [],
      identity: () => undefined,
      barrier: stubOf<Core['barrier']>({ cipher: stubOf({}) }),
      replication: stubOf<Replication>({
        drMode: () => 'disabled',
        performance: stubOf<Replication['performance']>({ mode: () => 'disabled' }),
        versionGate: stubOf<Replication['versionGate']>({
          use: (tx, feature) => this.useFeature(tx, feature),
        }),
      }),
    });
  }

  /** Marks the output, which a warm standby stores without ever becoming active. */
  markData(tx: Tx): Promise<void> {
    return markData({ env: this.#featureEnv, config: this.#core.config }, tx);
  }

  /** Records the use of a storage feature. The version gate is checked later, when the output is installed. */
  useFeature(tx: Tx, feature: Feature): Promise<void> {
    return storeFirstUse({ env: this.#featureEnv, config: this.#core.config }, tx, feature);
  }

  /**
   * Runs the update handler at `path` with the body `given`, and returns the data of its response. Throws Unconvertible if the
   * handler would call an external system.
   */
  async write(attempt: Attempt, { mount, path, given, offline, note }: Write): Promise<Json> {
    const target = this.#targetOf(mount, path);
    const { body, notes, refusal } = importedSettings(target.route.endpoint, Object.entries(given));
    if (refusal !== undefined) throw new Unconvertible(refusal);
    const scope = createScope();
    let hasCalled = false;
    const core = this.#coreOf(attempt, scope.signal, () => {
      hasCalled = true;
    });
    const pass = newPass(core, 'active', requestOf(mount, path, Object.fromEntries(body)), target);
    return attempt.tx.savepoint(async () => {
      const response = await handle(pass, attempt, offline).finally(async () => {
        await scope.end();
        // A handler may continue without the external response, and store less.
        if (hasCalled) throw new Unconvertible(CALLS_OUTSIDE);
      });
      if (response.refusal !== undefined) throw response.refusal;
      for (const text of notes) note(text);
      return response.data ?? {};
    });
  }

  #targetOf(mount: MountEntry, path: string): Target {
    const match = this.#router.find(backendOf(mount), path);
    const declaration = match?.route.endpoint.operations.update;
    if (match === undefined || declaration === undefined || !hasValidIdentifiers(match))
      throw new Unconvertible('Holdfast does not accept this name');
    if (mount.type !== 'system') return { ...match, mount, declaration };
    if (mount.namespace !== undefined && !match.route.endpoint.inNamespaces)
      throw new Unconvertible('Holdfast supports this only in the root namespace');
    return { ...match, mount: SYSTEM_MOUNT, declaration };
  }

  #coreOf({ env, tx }: Attempt, role: Signal, called: () => void): Core {
    const store: Store = { transact: (work) => tx.savepoint(() => work(tx)), read: (work) => work(tx) };
    const mounts = new MountInstances({
      env,
      store,
      role,
      backends: BACKENDS,
      outside: isolationOf(env, called).outside,
      epochs: this.#core.epochs,
      reachStore: (same) => same,
      mayWrite: () => true,
    });
    return Object.setPrototypeOf({ env, store, mounts, memory: new Memory() }, this.#core);
  }
}

async function handle(pass: Pass, { tx }: Attempt, offline: Write['offline']): Promise<Response> {
  await restartTransaction(pass, tx);
  STEPS.validate(pass);
  const [handler, context] = [handlerOf(pass), contextOf(pass)];
  const { externalSteps } = handler;
  if (externalSteps === undefined) return handler(context);
  try {
    if (externalSteps.hasLocalPath) return await tx.savepoint(() => handler(context));
  } catch (error) {
    if (!(error instanceof ExternalCallNeeded)) throw error;
  }
  const prepared = await externalSteps.prepare(context);
  if (offline !== undefined) return handler(context, await offline(prepared));
  return handler(
    context,
    await context.instance.runExternal((external) => externalSteps.call(prepared, external)),
  );
}

function requestOf(mount: MountEntry, path: string, body: Json): Request {
  return {
    id: '',
    operation: 'update',
    namespace: mount.namespace,
    path: pathInNamespace(mount) + path,
    body,
    query: {},
    headers: {},
    token: undefined,
    wrapTtlMs: undefined,
    wrapFormat: 'token',
    remoteAddress: '',
    remotePort: 0,
    listener: { statusEndpointsDisabled: false, unauthenticatedMetrics: false },
  };
}

function stubOf<T extends object>(properties: Partial<T>): T {
  return partial(properties, (name) => {
    throw new AssertionError(`a conversion has no ${name}`);
  });
}
