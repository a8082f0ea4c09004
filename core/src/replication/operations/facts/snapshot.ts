/** The DR state of an unsealed cluster at one instant. Status, readiness and history are pure functions of it. */

import { isExported } from '../../../storage/ledger/features.ts';
import type { DrContext } from '../../dr/context.ts';
import type { Dr } from '../../dr/dr.ts';
import { type ServingFacts, servingFacts } from '../../dr/facts/serving.ts';
import type { SessionView } from '../../dr/primary/session-view.ts';
import type { Role } from '../../dr/role.ts';
import { fenceIn } from '../../dr/rows.ts';
import type { VerifyProgress } from '../../dr/secondary/unverified-copy.ts';

export type SnapshotSource = DrContext & Pick<Dr, 'stranded' | 'copy' | 'copyState' | 'guard'>;

export type DrSnapshot = ServingFacts & {
  readonly role: Role;
  /** Empty unless this cluster is a primary. */
  readonly sessions: readonly SessionView[];
  /** The secondaries with which replication is semi-synchronous now. Undefined under another durability. */
  readonly semiSynchronous?: readonly string[] | undefined;
  /** This cluster has the data of another one, and has not replaced it. */
  readonly isCopy?: boolean;
  /** The stranded sets that this cluster keeps. */
  readonly stranded: { readonly sets: number; readonly records: number };
  /** Defined while the data of a file copy is not yet verified. */
  readonly unverified?: VerifyProgress | undefined;
  readonly isDamaged?: boolean;
  /** After an export, no cluster of the replication set serves, whatever its role. */
  readonly isExported?: boolean;
};

export function drSnapshotOf(dr: SnapshotSource): DrSnapshot {
  const { state } = dr;
  return {
    ...servingFacts(dr),
    role: state.role(),
    sessions: state.sessions(),
    semiSynchronous: dr.guard.isSemiSynchronous ? dr.guard.semiSync.complete() : undefined,
    isCopy: dr.copyState.extent() === 'cluster',
    stranded: { sets: dr.stranded.sets(), records: dr.stranded.records() },
    unverified: dr.copy.progress(),
    isDamaged: dr.deps.barrier.ledger.integrity.isDamaged,
    isExported: isExported(dr.deps.barrier.ledger),
  };
}

/** Whether this cluster is fenced as a copy, beside a cluster that serves. It has no writes that this other cluster needs. */
export function isFencedCopy({ row, isCopy = false }: DrSnapshot): boolean {
  const reason = fenceIn(row)?.reason;
  return reason === 'restored' || (reason === 'epoch' && isCopy);
}

export function isSealed({ deps }: DrContext): boolean {
  return deps.barrier.sealed() || deps.identity() === undefined;
}
