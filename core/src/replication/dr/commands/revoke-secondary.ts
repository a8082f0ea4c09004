/**
 * The `revoke-secondary` command deletes a secondary's enrolment and closes its connection at once. It also removes the secondary
 * from the roster, the replicated list of secondaries that a new primary inherits in an automatic failover. The designated
 * secondary is the one that may promote itself.
 */
import { NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { checkSecondaryId } from '../../link/enroll/registry.ts';
import type { Dr } from '../dr.ts';
import { findSecondary, removeSecondary } from '../known-secondaries.ts';
import { mustAllow } from '../role.ts';
import { removeFromRoster } from '../roster.ts';
import { failoverIn, type PrimaryRow } from '../rows.ts';
import { TEXT } from '../texts.ts';
import { withRivals } from '../witness/settings.ts';

type Options = {
  readonly id: string;
  /** Runs in the transaction, and may refuse. */
  readonly check?: (tx: ReadTx) => Promise<void>;
};

export function revokeSecondary(dr: Dr, options: Options): Promise<Response> {
  return dr.roles.command(async () => {
    mustAllow(dr.state.role(), 'revoke-secondary');
    checkSecondaryId(options.id);
    const known = await dr.deps.barrier.read((tx) => findSecondary(tx, options.id));
    const isAtRisk = await dr.witness.whileDisarmed('a secondary is being revoked', async () => {
      await dr.deps.barrier.transact(async (tx) => {
        await options.check?.(tx);
        await removeSecondary(tx, options.id);
        await removeFromRoster(tx, options.id, dr.deps.barrier.ledger.head().epoch.id);
        await dr.store.amendIn(tx, 'primary', (row) => keepGrantors(row, dr.guard.promotable()));
      });
      dr.roles.primary()?.disconnect(options.id);
      await dr.guard.recount();
      return couldBeInherited(dr, known?.usedBy);
    });
    if (known?.usedBy !== undefined) dr.observer.secondaryRevoked(known.usedBy);
    dr.log.write('info', 'revoked a secondary', { secondary: options.id });
    if (isAtRisk) dr.report('revocation-unconfirmed', 'error', TEXT.revocationUnconfirmed(options.id));
    if (isAbsentPrimary(dr, known?.usedBy))
      dr.report('former-primary-revoked', 'warn', TEXT.formerPrimaryRevoked(options.id));
    return NO_CONTENT;
  });
}

/** Whether `clusterId` is the former primary, which has not rejoined since an automatic failover. */
function isAbsentPrimary({ state }: Dr, clusterId: string | undefined): boolean {
  const settings = failoverIn(state.row());
  return settings?.mode === 'on' && clusterId !== undefined && clusterId === settings.absentPrimary;
}

/**
 * Whether the revocation of `clusterId` could be lost: the designated secondary may still fail over automatically with a list of
 * secondaries that includes it.
 */
function couldBeInherited({ state, guard, deps }: Dr, clusterId: string | undefined): boolean {
  const settings = failoverIn(state.row());
  if (settings?.mode !== 'on' || clusterId === undefined || clusterId === settings.secondaryClusterId)
    return false;
  return !guard.isWithinLoss(deps.barrier.ledger.head().index);
}

/**
 * Keeps `clusterIds` as grantors of the write lease. Until the witness knows of the revocation, the revoked cluster can be
 * promoted, so the lease still needs its grant.
 */
function keepGrantors(
  { autoFailover, ...row }: PrimaryRow,
  clusterIds: readonly string[],
): PrimaryRow | undefined {
  return autoFailover?.mode === 'on'
    ? { ...row, autoFailover: withRivals(autoFailover, clusterIds) }
    : undefined;
}
