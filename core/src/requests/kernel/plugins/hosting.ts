/**
 * Builds the `Hosting` of external plugins: the storage, replication state and token services that they use through their
 * callbacks.
 */

import { REPLICATION_STATE } from '../../../base/plugins.ts';
import { Refusal } from '../../../base/refusal.ts';
import type { Hosting } from '../../../model/logical/delegate.ts';
import { localPrefix, parseMountPrefix } from '../../../model/mounts/mount.ts';
import type { ExternalCallTracker } from '../bulkheads/outside-calls.ts';
import { type Core, tokenDeps } from '../core.ts';
import { demandOfMount } from '../durability/mount-demands.ts';
import { effectiveTtls } from '../matrix/pass.ts';
import { forwardLeaseCall } from './lease-calls.ts';

const PERFORMANCE_STATES = {
  disabled: REPLICATION_STATE.performanceDisabled,
  // Until its initial sync ends, the cluster has its own data.
  bootstrapping: REPLICATION_STATE.performanceDisabled,
  primary: REPLICATION_STATE.performancePrimary,
  secondary: REPLICATION_STATE.performanceSecondary,
} as const;

export function hostingOf(core: Core, calls: ExternalCallTracker): Hosting {
  const { guard, keys, performance } = core.replication;
  return {
    env: core.env,
    store: keys.awaiting(core.store),
    admittedStore: keys.awaiting(core.store, { hasActed: () => true }),
    mayWrite: () => guard.mayAct(),
    apiAddress: core.config.apiAddress,
    admits: async (mount) =>
      (await core.barrier.ledger.hasFreeSpace()) &&
      guard.shortage([demandOfMount(core, mount)]) === undefined &&
      // A node that is stopping pauses jobs only between their steps. This step may have waited for the plugin to start, and the
      // stop may have begun meanwhile.
      !calls.isStopping,
    interrupted: (instance) => calls.interrupted(instance),
    async awaitKeys({ prefix }, names) {
      if (keys.isIdle) return;
      const stored = names.flatMap((name) => [prefix + name, localPrefix(parseMountPrefix(prefix)) + name]);
      if (!(await keys.mayBeUsed(stored)))
        throw new Refusal(
          503,
          'this entry is key material that the DR secondaries have not confirmed; try again',
        );
    },
    performance,
    replicationState: () =>
      PERFORMANCE_STATES[performance.mode()] |
      (core.replication.drMode() === 'primary' ? REPLICATION_STATE.drPrimary : REPLICATION_STATE.drDisabled),
    callPrimary: (instance, request) => forwardLeaseCall(core, instance, request),
    watch(until, changed) {
      if (!until.aborted)
        until.addEventListener('abort', core.barrier.ledger.onChange(changed), { once: true });
    },
    tokens: () => tokenDeps(core),
    ttlsOf: (mount) => effectiveTtls(core, mount),
    cluster: () => ({ id: core.identity()?.clusterId ?? '', name: core.identity()?.clusterName ?? '' }),
  };
}
