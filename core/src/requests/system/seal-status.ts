import { sysSealStatus } from '@holdfast/api/endpoints/sys-seal';
import { CAUSES } from '../../model/ha/fitness.ts';
import { DatabaseUnreachable } from '../../model/ha/state.ts';
import { chrootField, type Json } from '../../model/logical/request.ts';
import { COPY_TEXT } from '../../replication/dr/copy-state.ts';
import { STALE_STORE } from '../../storage/ledger/member/view.ts';
import type { SealStatus } from '../../storage/seal/control.ts';
import { type Core, type CoreConfig, type SystemHandler, systemRoute } from '../kernel/core.ts';
import { nodeStatusOf } from './node-status.ts';

/** Vault's response to seal-status and unseal. It has the cluster name and ID only while the node is unsealed. */
export function sealStatusJson(core: Core, status: SealStatus): Json {
  const { config } = core;
  const { initialized, sealed } = nodeStatusOf(core);
  const identity = sealed ? undefined : core.identity();
  const copy = copyExtent(core);
  const reason = status.auto?.why ? undefined : core.sealedFor?.();
  return {
    ...sealStatusFields({ ...status, initialized, sealed }, config, identity),
    ...(core.raftLifecycle && { removed_from_cluster: core.raftLifecycle.isRemoved() }),
    ...(reason !== undefined && { seal_reason: reason }),
    ...storageFields(core),
    ...fitnessFields(core),
    ...(copy && { warnings: [COPY_TEXT[copy]] }),
    ...restoreFields(core),
  };
}

/** The fields about a restore that needs key shares. Vault's CLI prints `warnings`. */
function restoreFields({ conversions }: Core): Json {
  const marker = conversions?.marker();
  if (marker === undefined) return {};
  const { id, state, message, percent, keys } = marker;
  const { threshold: t, shares: n, progress } = keys;
  return {
    ...(conversions?.isPending() && { t, n, progress, nonce: progress > 0 ? id : '' }),
    restore: { state, message, percent },
    warnings: [message],
  };
}

/** The storage fields, which `sys/health` has too. On shared storage only the active node knows of damage. */
export function storageFields(core: Core): Json {
  const { sealed, standby } = nodeStatusOf(core);
  const { integrity, member } = core.barrier.ledger;
  const { database } = core.ha;
  const store = member?.status();
  const isDamaged = store?.state === 'damaged' || (!sealed && !standby && integrity.isDamaged);
  const copy = copyExtent(core);
  return {
    ...(member?.isStale() && { storage_problem: STALE_STORE, storage_problem_code: 'stale' }),
    ...(database.isUnreachable() && {
      storage_problem: database.problem,
      storage_problem_code: database.code,
    }),
    ...(isDamaged && { storage_damaged: true }),
    ...(core.config.isIsolatedCopy && { isolated_copy: true }),
    ...(copy && { copy }),
    ...(copy && core.replication.copyState.hasLeft() && { left_replication_set: true }),
  };
}

/** What is a copy of another cluster. The active node reports it, unless it is that of a DR secondary. */
export function copyExtent(core: Core): 'cluster' | 'mounts' | undefined {
  const { state } = nodeStatusOf(core);
  const extent = state === 'active' || state === 'fenced' ? core.replication.copyState.extent() : undefined;
  // Imported mounts need no step while the cluster is fenced.
  return state === 'fenced' && extent === 'mounts' ? undefined : extent;
}

/** Returns the `unfit` field, with the first reason why this node is unfit to serve, if there is one. `sys/health` has it too. */
export function fitnessFields({ fitness }: Core): Json {
  const [cause] = fitness?.causes() ?? [];
  return cause === undefined ? {} : { unfit: { cause, ...CAUSES[cause] } };
}

/** The standard fields, in Vault's order. A node that is joining a cluster returns these too. */
export function sealStatusFields(
  status: SealStatus,
  config: CoreConfig,
  identity?: ReturnType<Core['identity']>,
): Json {
  const { initialized, auto, migratedAt } = status;
  const type = auto?.type ?? 'shamir';
  return {
    type,
    initialized,
    sealed: status.sealed,
    t: status.threshold,
    n: status.shares,
    progress: status.progress,
    ...(status.failedRounds !== undefined && { failed_rounds: status.failedRounds }),
    nonce: status.nonce,
    version: config.apiLevel,
    build_date: config.buildDate,
    migration: auto?.migration ?? false,
    ...(migratedAt !== undefined && { migration_done_at_epoch: Math.floor(migratedAt / 1000) }),
    ...(identity && { cluster_name: identity.clusterName, cluster_id: identity.clusterId }),
    recovery_seal: type !== 'shamir',
    ...(type !== 'shamir' && initialized && { recovery_seal_type: 'shamir' }),
    storage_type: config.storageType,
    ...(auto && (initialized || auto.strict) && { recovery_strict: auto.strict }),
    ...autoSealFields(status),
  };
}

/** Returns the auto seal fields, which sys/health reports too: why the node is sealed, or that it runs without its key service. */
export function autoSealFields({ auto }: SealStatus): Json {
  return {
    ...(auto?.why && { seal_state: auto.why.state, seal_reason: auto.why.reason }),
    ...(auto?.recovered && { unsealed_with_recovery_keys: true }),
  };
}

const read: SystemHandler<typeof sysSealStatus> = async ({ core, request }) => ({
  bare: { ...sealStatusJson(core, await statusOf(core)), ...chrootField(request) },
});

/** Returns the seal status. While its database is unreachable, a node reports the last status that it knows. */
async function statusOf({ ha, seal, conversions }: Core): Promise<SealStatus> {
  if (conversions?.marker() !== undefined) await conversions.catchUp();
  try {
    return await ha.database.orUnreachable(seal.status());
  } catch (failure) {
    const remembered = failure instanceof DatabaseUnreachable ? seal.remembered() : undefined;
    if (remembered === undefined) throw failure;
    return remembered;
  }
}

export const sealStatusRoute = systemRoute(sysSealStatus, { read });
