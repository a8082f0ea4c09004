/** revoke-secondary: deletes the enrolment and closes its connection at once. */
import { NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import { checkSecondaryId } from '../../link/enroll/registry.ts';
import type { Dr } from '../dr.ts';
import { findSecondary, removeSecondary } from '../known-secondaries.ts';
import { mustAllow } from '../role.ts';
import type { PrimaryRow } from '../rows.ts';
import { withRivals } from '../witness/settings.ts';

export function revokeSecondary(dr: Dr, options: { readonly id: string }): Promise<Response> {
  return dr.roles.command(async () => {
    mustAllow(dr.state.role(), 'revoke-secondary');
    checkSecondaryId(options.id);
    const known = await dr.deps.barrier.read((tx) => findSecondary(tx, options.id));
    await dr.witness.whileDisarmed('a secondary is being revoked', async (isFree) => {
      await dr.deps.barrier.transact(async (tx) => {
        await removeSecondary(tx, options.id);
        if (!isFree) await dr.store.amendIn(tx, 'primary', keepDesignated);
      });
      dr.roles.primary()?.disconnect(options.id);
      await dr.guard.recount();
    });
    if (known?.usedBy !== undefined) dr.observer.secondaryRevoked(known.usedBy);
    dr.log.write('info', 'revoked a secondary', { secondary: options.id });
    return NO_CONTENT;
  });
}

/** It may have a permit, so the write lease needs its grant even if it is the one that is revoked. */
function keepDesignated({ autoFailover, ...row }: PrimaryRow): PrimaryRow {
  return {
    ...row,
    autoFailover: autoFailover && withRivals(autoFailover, [autoFailover.secondaryClusterId]),
  };
}
