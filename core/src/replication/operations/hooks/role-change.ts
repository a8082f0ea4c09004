/** This cluster's roles as hooks see them, and the event for a change from one to another. */
import type { HookRole } from '@holdfast/api/hooks';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { DrContext } from '../../dr/context.ts';
import { followedEpoch, loadNewerPrimary } from '../../performance/fencing/newer-primary.ts';
import { loadRole } from '../../performance/rows.ts';
import type { ReplicationKind } from '../../skeleton/kind.ts';

/** A cluster's role, and the epoch of its data. A former primary keeps its own epoch until it follows the new primary. */
export type RoleInEpoch = {
  readonly role: HookRole;
  readonly set: string;
  readonly epoch: number;
  readonly epochId: string;
};

/**
 * The DR role and the performance role. A role is absent while it is unknown or not running, as on a DR secondary. No event is
 * sent when it appears.
 */
export type Roles = { readonly [kind in ReplicationKind]?: RoleInEpoch | undefined };

type Change = 'enable' | 'promote' | 'demote' | 'fence' | 'follow' | 'disable';

/**
 * The event for each transition, indexed by the old role and then the new one. The pair holds the event if the epoch is
 * unchanged, and the event if it changed.
 */
const CHANGES: Record<HookRole, Partial<Record<HookRole, readonly [Change | undefined, Change]>>> = {
  disabled: { primary: ['enable', 'enable'], secondary: ['follow', 'follow'], fenced: ['fence', 'fence'] },
  primary: {
    // A primary that is restored from a snapshot can open an epoch without a promote command.
    primary: [undefined, 'promote'],
    secondary: ['demote', 'demote'],
    fenced: ['fence', 'fence'],
    disabled: ['disable', 'disable'],
  },
  secondary: {
    primary: ['promote', 'promote'],
    secondary: [undefined, 'follow'],
    // A demoted performance primary had already stopped writing, so learning of its successor is no event.
    fenced: [undefined, 'fence'],
    disabled: ['disable', 'disable'],
  },
  fenced: {
    primary: ['promote', 'promote'],
    secondary: ['demote', 'follow'],
    disabled: ['disable', 'disable'],
  },
};

const DISABLED: RoleInEpoch = { role: 'disabled', set: '', epoch: 0, epochId: '' };

export function changeBetween(before: RoleInEpoch, after: RoleInEpoch): Change | undefined {
  return CHANGES[before.role][after.role]?.[isSameEpoch(before, after) ? 0 : 1];
}

export function isSameEpoch(one: RoleInEpoch, other: RoleInEpoch): boolean {
  return one.set === other.set && one.epochId === other.epochId;
}

/**
 * Reads the current roles. An initial sync changes no role until it has finished. A cluster that has left a replication set still
 * names it.
 */
export async function readRoles(dr: DrContext, before: Roles): Promise<Roles> {
  const role = dr.state.role();
  // Only a serving cluster runs its performance role. A DR failover moves that role and does not change it.
  const serves = role === 'primary' || role === 'disabled';
  return {
    dr: drRole(dr, before.dr),
    performance: serves
      ? await dr.deps.barrier.read((tx) => performanceRole(tx, before.performance))
      : undefined,
  };
}

/** Returns this cluster's DR role. During an initial sync it returns `before`. */
export function drRole({ state, deps }: DrContext, before: RoleInEpoch = DISABLED): RoleInEpoch {
  const row = state.row();
  if (row.mode === 'bootstrapping') return before;
  // A cluster opens a private epoch when it leaves the replication set. Keep reporting its last epoch in the set.
  if (row.mode === 'disabled') return { ...before, role: 'disabled' };
  const { counter, id } = deps.barrier.ledger.head().epoch;
  return {
    role: state.role() === 'fenced' ? 'fenced' : row.mode,
    set: row.setId,
    epoch: counter,
    epochId: id,
  };
}

async function performanceRole(tx: ReadTx, before = DISABLED): Promise<RoleInEpoch> {
  const row = await loadRole(tx);
  if (row.mode === 'bootstrapping') return before;
  if (row.mode === 'disabled') return { ...before, role: 'disabled' };
  const isFenced =
    row.mode === 'secondary' && row.former !== undefined && (await loadNewerPrimary(tx)) !== undefined;
  const { counter, id } = await followedEpoch(tx);
  return { role: isFenced ? 'fenced' : row.mode, set: row.setId, epoch: counter, epochId: id };
}
