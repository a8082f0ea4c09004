import { sysReplicationDrSafety } from '@holdfast/api/endpoints/sys-replication-safety';
import type { Response } from '../../../../model/logical/request.ts';
import { durabilityText, synchronousMounts } from '../../../../model/mounts/durability.ts';
import { safetyStatus } from '../../../../replication/operations/status/safety-status.ts';
import { type Core, systemRoute } from '../../../kernel/core.ts';

const MOUNTS_MAX = 1000;

/** Responds with the state of the write lease and of synchronous replication, and lists the synchronous mounts. */
export async function showSafety({ store, replication }: Core): Promise<Response> {
  const mounts = await store.read((tx) => synchronousMounts(tx, MOUNTS_MAX + 1));
  return {
    data: {
      write_lease: null,
      durability: null,
      safety_suspended: null,
      ...(await safetyStatus(replication.guard)),
      suspended_mounts: replication.guard.suspension()?.mounts ?? [],
      mounts: mounts
        .slice(0, MOUNTS_MAX)
        .map(({ path, secondaries }) => ({ path, durability: durabilityText(secondaries) })),
    },
    warnings:
      mounts.length > MOUNTS_MAX ? [`The list ends after ${MOUNTS_MAX} mounts; sys/mounts shows all.`] : [],
  };
}

export const replicationDrSafetyRoute = systemRoute(sysReplicationDrSafety, {
  read: ({ core }) => showSafety(core),
});
