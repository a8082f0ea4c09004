/**
 * The `replace-original` command: a copy becomes the cluster that it was copied from (../copy-state.ts). The role starts again,
 * and then announces its epoch to the original, admits its secondaries and resumes its backups.
 */
import { badRequest } from '../../../base/refusal.ts';
import type { Dr } from '../dr.ts';
import { originalRuns } from '../fencing/ask-original.ts';
import { helloOf } from '../protocol/greeting.ts';
import { withLineageProof } from '../protocol/lineage-proof.ts';

/** Returns whether anything was a copy. Refusal 400 while the original answers as a primary. */
export function replaceOriginal(dr: Dr): Promise<boolean> {
  const { copyState } = dr;
  return dr.roles.command(async (change) => {
    const extent = copyState.extent();
    if (extent === undefined) return false;
    if (extent === 'mounts') await copyState.end();
    else
      await change({
        transition: 'recover',
        reason: 'this copy replaces its original',
        prepare: () => mustHaveLostOriginal(dr),
        commit: () => copyState.end(),
      });
    dr.log.write('warn', 'this cluster is no longer a copy: it replaces its original');
    return true;
  });
}

/** Runs while this cluster's port is closed, because it has the TLS key of the original. */
async function mustHaveLostOriginal({ deps, self, state }: Dr): Promise<void> {
  const { env, barrier, network } = deps;
  const row = state.row();
  if (row.mode !== 'primary' || row.original === undefined) return;
  // The history in a hello of this purpose fences nobody.
  const hello = helloOf(env, self.identity(row.setId), row.original.secondaryId, 'bootstrap', barrier.ledger);
  if (await originalRuns(env, network, row.original, withLineageProof(barrier, hello), state.signal()))
    throw badRequest(
      `the original still runs at ${row.original.primaryApiAddress}, and may have writes that this copy lacks: stop it first`,
    );
}
