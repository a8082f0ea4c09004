/**
 * The components that a node needs to serve clients: audit devices, CORS rules, UI headers, rate limits, the cache and mount
 * instances. It writes nothing, and follows the WAL whoever writes it: a handler of this node, the writer of a request worker,
 * the active node or a performance primary.
 */

import type { Signal } from '../../base/env.ts';
import { createScope, type Scope } from '../../base/scope.ts';
import type { Hosting } from '../../model/logical/delegate.ts';
import { ROLE_KEY as PERFORMANCE_ROLE_KEY } from '../../replication/performance/rows.ts';
import { type Caching, KEYRING_KEY, SET_KEYRING_KEY } from '../../storage/barrier/barrier.ts';
import type { ExternalRunnerDeps } from '../kernel/bulkheads/external-runner.ts';
import type { Core } from '../kernel/core.ts';
import { MountInstances } from '../kernel/mounts/instances.ts';
import type { Supervisor } from '../kernel/plugins/supervisor.ts';
import type { RateLimits } from '../kernel/quotas/rate-limits.ts';
import { EdgeSettings } from './edge-settings.ts';

export type ServingDeps = Omit<ExternalRunnerDeps, 'env'> & {
  readonly core: Core;
  readonly rateLimits: RateLimits;
  readonly caching: Caching;
  readonly events?: Core['events'];
  readonly hosting?: Hosting;
  /** Only in the active role. It ends with the scope. */
  readonly supervisor?: Supervisor;
};

/** Keys that a scope does not reload by itself. A standby node or a worker stops serving when one changes, until it has loaded it. */
export const LOADED_KEYS: ReadonlySet<string> = new Set([KEYRING_KEY, SET_KEYRING_KEY, PERFORMANCE_ROLE_KEY]);

const MOUNT_TABLES = /^(?:shared|local)\/core\/(?:mounts|auth)/;

export class ServingScope {
  readonly edge: EdgeSettings;
  /** The mount instances, which end with the scope. */
  readonly mounts: MountInstances;
  readonly epochs: Core['epochs'];
  readonly #core: Core;
  readonly #scope: Scope = createScope();
  readonly #supervisor: Supervisor | undefined;
  readonly #unwatch: () => void;

  /** Starts a scope. If that fails, nothing of it is left running. */
  static async start(deps: ServingDeps): Promise<ServingScope> {
    const serving = new ServingScope(deps);
    try {
      await serving.edge.current();
      await deps.core.audit.start();
      return serving;
    } catch (failure) {
      await serving.end();
      throw failure;
    }
  }

  private constructor({ core, rateLimits, caching, ...reach }: ServingDeps) {
    const { env, store, barrier, audit, backends } = core;
    this.#core = core;
    this.#supervisor = reach.supervisor;
    barrier.setCaching(caching);
    this.edge = new EdgeSettings(core, rateLimits);
    const { requestMsMax } = core.config;
    this.mounts = new MountInstances({
      ...reach,
      requestMsMax,
      env,
      store,
      backends,
      role: this.#scope.signal,
    });
    this.epochs = reach.epochs;
    this.#unwatch = barrier.ledger.onChange((keys) => {
      audit.changed(keys);
      this.edge.changed(keys);
    });
  }

  get signal(): Signal {
    return this.#scope.signal;
  }

  /** Rechecks the mount instances after changes by another node or thread, which may have disabled a mount. */
  recheckMounts(keys: readonly string[]): void {
    if (keys.some((key) => MOUNT_TABLES.test(key))) this.mounts.recheck();
  }

  /** Aborts what the mount instances run, and closes the audit devices. */
  async end(): Promise<void> {
    const { barrier, audit } = this.#core;
    this.#unwatch();
    barrier.setCaching(false);
    this.edge.stop();
    await Promise.all([this.#scope.end(), this.#supervisor?.end(), audit.stop()]);
  }
}
