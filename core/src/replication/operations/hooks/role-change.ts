/** This cluster's roles as hooks see them, and the event for a change from one to another. */
import type { HookRole } from '@holdfast/api/hooks';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { DrContext } from '../../dr/context.ts';
import { followedEpoch, loadNewerPrimary } from '../../performance/fencing/newer-primary.ts';
import { loadRole } from '../../performance/rows.ts';
import type { ReplicationKind } from '../../skeleton/kind.ts';

/** The epoch is that of this cluster's data. So a former primary keeps its own until it follows. */
export type RoleInEpoch = {
  readonly role: HookRole;
  readonly set: string;
  readonly epoch: number;
  readonly epochId: string;
};

/** A role is absent while it is unknown or dormant. Its appearance is then no event. */
export type Roles = { readonly [kind in ReplicationKind]?: RoleInEpoch | undefined };

type Change = 'enable' | 'promote' | 'demote' | 'fence' | 'follow' | 'disable';

/** By the role before, then after: the event within one epoch, and the event across epochs. */
const CHANGES: Record<HookRole, Partial<Record<HookRole, readonly [Change | undefined, Change]>>> = {
  disabled: { primary: ['enable', 'enable'], secondary: ['follow', 'follow'], fenced: ['fence', 'fence'] },
  primary: {
    // A copy from a snapshot opens an epoch without a command.
    primary: [undefined, 'promote'],
    secondary: ['demote', 'demote'],
    fenced: ['fence', 'fence'],
    disabled: ['disable', 'disable'],
  },
  secondary: {
    primary: ['promote', 'promote'],
    secondary: [undefined, 'follow'],
    // A demoted performance primary that learns of its successor had stopped already.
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

export function drRole({ state, deps }: DrContext, before: RoleInEpoch = DISABLED): RoleInEpoch {
  const row = state.row();
  if (row.mode === 'bootstrapping') return before;
  // The epoch that a leaving cluster opens is no epoch of the replication set.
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
