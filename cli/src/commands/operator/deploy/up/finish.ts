/** The last step of `operator deploy up`. It revokes the root token, and removes all secrets from the saved state. */
import { revokeRootToken } from './access.ts';
import type { Cluster } from './cluster.ts';
import { writeKeyShares } from './key-shares.ts';
import { awaitReplication } from './replication.ts';
import { finishedState, writeState } from './state.ts';

export async function finish(primary: Cluster, secondary: Cluster): Promise<void> {
  const { run } = primary;
  if (!primary.holdsData) {
    run.state.phase = 'revoking';
    run.save();
    await revokeRootToken(primary);
    // Wait until the revocation is replicated: a failover must not revive the token.
    await awaitReplication(primary, secondary);
  }
  // The key shares are about to be removed from the saved state, so first rewrite any share file that is missing.
  if (run.state.rebuild === undefined) await writeKeyShares(primary, 'missing');
  writeState(run.options.folder, finishedState(run.state));
}
