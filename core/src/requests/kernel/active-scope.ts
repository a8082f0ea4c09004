/**
 * Starts the background jobs that only an active node runs, such as lease expiry and the deletion of removed mounts. They share
 * one scope, which ends when the node is fenced, demoted or sealed, so none of them can run there (invariant R10).
 */

import { isSecretIdExpiryKey } from '../../backends/auth/approle/secret-id.ts';
import { endLocks } from '../../backends/auth/lockout/locks.ts';
import { gaugeOnCallExpiry, ON_CALL_GAUGES } from '../../backends/auth/token/on-call-expiry.ts';
import { Arrivals, Backlog } from '../../base/backlog.ts';
import { intervalAfter } from '../../base/budget.ts';
import type { Signal } from '../../base/env.ts';
import { Jobs } from '../../base/jobs.ts';
import type { Outside } from '../../base/outside.ts';
import { createScope } from '../../base/scope.ts';
import { Wakeup } from '../../base/wakeup.ts';
import { createExpiry, EXPIRY_INTERVAL_MS } from '../../model/leases/expiry.ts';
import { gaugeMounts } from '../../model/leases/mount-usage.ts';
import { needsStorage } from '../../model/leases/owned.ts';
import { createPostdatedExpiry } from '../../model/leases/postdated.ts';
import { retryRevocations } from '../../model/leases/retry.ts';
import { createSecretRevoker } from '../../model/leases/secret-revoker.ts';
import { gaugeSecrets, gaugeUsage, LabelledGauges } from '../../model/leases/usage.ts';
import { deleteRemovedMounts } from '../../model/mounts/deletions.ts';
import { PLUGINS_PREFIX } from '../../model/mounts/external-plugins.ts';
import { parseMountPrefix } from '../../model/mounts/mount.ts';
import { expireTombstones } from '../../model/mounts/tombstones.ts';
import { BATCH_KEYS_CHECK_MS, expireBatchKeys } from '../../model/tokens/imported/batch-keys.ts';
import { CUBBYHOLE_PREFIX, LEASE_PREFIX } from '../../model/tokens/keys.ts';
import { ROTATION_CHECK_MS, rotateWhenDue } from '../../storage/seal/rotation.ts';
import { promisedUntil, revokeSecret } from './bulkheads/lease-runner.ts';
import { type Core, tokenDeps } from './core.ts';
import { mountDeps } from './mounts/deps.ts';
import type { MountInstances } from './mounts/instances.ts';
import { DORMANT_MS, runRound } from './mounts/jobs.ts';
import { jobCluster } from './mounts/messages.ts';
import { migrateMounts } from './mounts/migration.ts';
import { deleteNamespaces } from './namespaces/deletion.ts';

export type ActiveDeps = {
  readonly core: Core;
  readonly outside: Outside;
  /** The mount instances. An instance's jobs are aborted when the instance ends. */
  readonly mounts: MountInstances;
  /** False while the write lease has lapsed, and during a planned stop. */
  readonly mayWrite: () => boolean;
  /** One round of the review of stranded sets. Returns the pause before the next, ms. */
  readonly reviewStranded: (signal: Signal) => Promise<number>;
};

/** A handle on the running background jobs of the active role. */
export interface ActiveScope {
  /** Ends every task and waits for them. */
  end(): Promise<void>;
}

/** How often expired lockouts are removed, ms (Vault: 15 minutes). */
const LOCKOUT_INTERVAL_MS = 900_000;
/** How often the data and instances of disabled mounts are cleaned up, ms. */
const DELETION_INTERVAL_MS = 1000;
/**
 * Minimum interval between two counts of tokens and leases, ms. It grows so that counting takes a twentieth of the time, up to
 * Vault's `usage_gauge_period`.
 */
const USAGE_INTERVAL_MS_MIN = 10_000;
const USAGE_INTERVAL_MS_MAX = 600_000;
const USAGE_SHARE = 1 / 20;
/**
 * Matches the gauges that these jobs set. Dashboards average them over all nodes, so a node that no longer counts must not report
 * 0.
 */
const GAUGES_OF_JOBS = /^vault\.(token|expire|identity|secrets?|core\.(locked_users|mount_table))(\.|$)/;
/**
 * Delay before the first daily expiry of tombstones (the records of deleted mounts and namespaces), so that it does not compete
 * with the start of the role.
 */
const TOMBSTONE_DELAY_MS = 3_600_000;
/** Pause after a failed step, ms. */
const RETRY_MS = 5000;

/** Starts the background jobs of the active node. */
export function enterActive({ core, outside, mounts, mayWrite, reviewStranded }: ActiveDeps): ActiveScope {
  const { env, store, barrier, backends, config, replication } = core;
  const { copyState: copy, performance } = replication;
  const tokens = tokenDeps(core);
  const deps = { env, store, backends, mounts, mayWrite };
  const scope = createScope();
  const jobs = new Jobs(env, undefined, scope);
  const job = (name: string, run: (signal: Signal) => Promise<number>, wakeup?: Wakeup) =>
    jobs.loop({ name, run, failure: ['warn', `${name} failed; retrying`], retryMs: () => RETRY_MS }, wakeup);
  // A leased job runs only while this primary holds its write lease. A promoted cluster may have renewed a lease or rotated a
  // password, and a partitioned primary must not undo that.
  const leasedJob: typeof job = (what, step, wakeup) =>
    job(what, (signal) => (mayWrite() ? step(signal) : Promise.resolve(EXPIRY_INTERVAL_MS)), wakeup);
  const arrivals = new Arrivals(env.timers);
  const unwatch = barrier.ledger.onCreate(
    (key) => key.startsWith(LEASE_PREFIX) || key.startsWith(CUBBYHOLE_PREFIX) || isSecretIdExpiryKey(key),
    (count) => arrivals.add(count),
  );
  const revoker = createSecretRevoker({
    env,
    arrivals,
    store,
    revokeSecret: (lease) => revokeSecret(deps, lease),
    promisedUntil: (lease) => promisedUntil(deps, lease),
    run: (task) =>
      scope.run(
        (signal) => task(() => signal.aborted || !mayWrite()),
        (failure) => env.log.write('warn', 'revoking a secret failed; retrying', { reason: String(failure) }),
      ),
  });
  // Leases may have waited for this plugin. A performance secondary learns of it only from the commit.
  const unwatchCatalog =
    outside.plugins &&
    barrier.ledger.onChange((keys) => {
      if (!keys.some((key) => key.startsWith(PLUGINS_PREFIX))) return;
      scope.run(
        (signal) => retryRevocations(store, env, signal),
        (failure) =>
          env.log.write('warn', 'failed revocations keep their backoff', { reason: String(failure) }),
      );
    });
  const expire = createExpiry(store, tokens, revoker);
  const backlog = new Backlog(env, arrivals, scope.signal);
  leasedJob('lease expiry', async () => (await backlog.step(expire, (step) => step.isThrottled)).pauseMs);
  leasedJob('expiry of postdated leases', createPostdatedExpiry(store, tokens, revoker));
  if (barrier.ledger.features().includes('local-imported-tokens')) {
    leasedJob('expiry of imported batch tokens', async () => {
      await store.transact((tx) => expireBatchKeys(tx, env, config.maxLeaseTtlMs));
      return BATCH_KEYS_CHECK_MS;
    });
  }
  leasedJob('review of stranded sets', reviewStranded);
  leasedJob('ending lockouts', async () => ((await endLocks(store, env)) > 0 ? 0 : LOCKOUT_INTERVAL_MS));
  job('migration of cluster-local data', async (signal) =>
    (await migrateMounts(deps, signal)) ? DORMANT_MS : EXPIRY_INTERVAL_MS,
  );
  const { sharesCredentials } = config;
  const [cluster, activeSince] = [jobCluster(core), env.clock.now()];
  const jobDeps = { ...deps, outside, sharesCredentials, copy, cluster, scope, arrivals, activeSince };
  for (const backend of backends) {
    for (const backendJob of backend.jobs ?? []) {
      if (backendJob.needsPlugins && outside.plugins === undefined) continue;
      const wakeup = new Wakeup(env.timers);
      mounts.addWakeup(backend.name, wakeup);
      const round = async (signal: Signal) => {
        const pauseMs = await runRound(jobDeps, backend, backendJob);
        // Yield to requests between two rounds.
        if (wakeup.isPending) await env.timers.sleep(0, signal);
        return pauseMs;
      };
      leasedJob(backendJob.name, round, wakeup);
    }
  }
  const gauges = new LabelledGauges(env.metrics);
  const counting = (what: string, gauge: typeof gaugeUsage) => {
    let isFirst = true;
    job(what, async (signal) => {
      // The first run only waits, so that counting does not compete with the start of the role.
      const begun = env.clock.monotonic();
      if (!isFirst) await gauge(store, env, signal, gauges);
      isFirst = false;
      return intervalAfter(
        env.clock.monotonic() - begun,
        USAGE_SHARE,
        USAGE_INTERVAL_MS_MIN,
        USAGE_INTERVAL_MS_MAX,
      );
    });
  };
  counting('counting tokens and leases', gaugeUsage);
  // A round of many mounts takes minutes, and the other gauges do not wait for it.
  counting('counting secrets', gaugeSecrets);
  counting('counting mounts', gaugeMounts);
  counting('reading the expiry of the on-call token', () => gaugeOnCallExpiry(store, tokens));
  job('deletion of removed mounts', async (signal) => {
    await mounts.sweep();
    if (!mayWrite()) return DELETION_INTERVAL_MS;
    await copy.forgetDisabled();
    if (!performance.isPartial()) await deleteNamespaces(store, mountDeps(core), signal);
    await deleteRemovedMounts(
      store,
      signal,
      async (tx, storage, path) => {
        const { uuid } = parseMountPrefix(storage);
        // A call that is still running may return a secret, which its plugin then has to revoke.
        if (mounts.plugins.status(uuid).length > 0) return true;
        if (await performance.awaitsRelease(tx, uuid)) return true;
        return mountDeps(core).isStaged?.(uuid) || needsStorage(tx, storage, path);
      },
      env.clock.now(),
    );
    return DELETION_INTERVAL_MS;
  });
  leasedJob('expiry of tombstones', async (signal) => {
    await env.timers.sleep(TOMBSTONE_DELAY_MS, signal);
    await expireTombstones(store, env, signal);
    return DORMANT_MS;
  });
  job('rotation of the encryption key', async () => {
    await rotateWhenDue(barrier, env);
    return ROTATION_CHECK_MS;
  });
  return {
    async end() {
      unwatch();
      unwatchCatalog?.();
      await scope.end();
      gauges.reset();
      env.metrics.withdraw(ON_CALL_GAUGES);
      env.metrics.withdraw(GAUGES_OF_JOBS);
    },
  };
}
