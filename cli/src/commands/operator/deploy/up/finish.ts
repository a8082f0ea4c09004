/** The last step, after which neither the servers nor the state have a root token. */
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
    // A failover must not revive the token.
    await awaitReplication(primary, secondary);
  }
  // The state is about to forget the shares, so it first replaces any file that was lost meanwhile.
  if (run.state.rebuild === undefined) await writeKeyShares(primary, 'missing');
  writeState(run.options.folder, finishedState(run.state));
}
