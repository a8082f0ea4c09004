/** revoke-secondary: deletes the enrolment and closes its connection at once. */
import { NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import { checkSecondaryId } from '../../link/enroll/registry.ts';
import type { Dr } from '../dr.ts';
import { findSecondary, removeSecondary } from '../known-secondaries.ts';
import { mustAllow } from '../role.ts';

export function revokeSecondary(dr: Dr, options: { readonly id: string }): Promise<Response> {
  return dr.roles.command(async () => {
    mustAllow(dr.state.role(), 'revoke-secondary');
    checkSecondaryId(options.id);
    const known = await dr.deps.barrier.read((tx) => findSecondary(tx, options.id));
    await dr.witness.whileDisarmed('a secondary is being revoked', async () => {
      await dr.deps.barrier.transact((tx) => removeSecondary(tx, options.id));
      dr.roles.primary()?.disconnect(options.id);
    });
    if (known?.usedBy !== undefined) dr.observer.secondaryRevoked(known.usedBy);
    await dr.guard.recount();
    dr.log.write('info', 'revoked a secondary', { secondary: options.id });
    return NO_CONTENT;
  });
}
