/**
 * The `replace-original` command: a copy becomes the cluster that it was copied from (../copy-state.ts). The role starts again,
 * and then announces its epoch to the original, admits its secondaries and resumes its backups.
 */
import { badRequest, type Refusal } from '../../../base/refusal.ts';
import type { Dr } from '../dr.ts';
import { isActive, primaryAt } from '../fencing/ask-original.ts';

/** Returns whether anything was a copy. Refusal 400 while the original, or a cluster that was promoted in its place, answers. */
export function replaceOriginal(dr: Dr): Promise<boolean> {
  const { copyState } = dr;
  return dr.roles.command(async (change) => {
    const extent = copyState.extent();
    if (extent === undefined) return false;
    const prepare = await mustHaveLostOriginal(dr);
    if (extent === 'mounts') await copyState.end();
    else
      await change({
        transition: 'recover',
        reason: 'this copy replaces its original',
        prepare,
        commit: () => copyState.end(),
      });
    dr.log.write('warn', 'this cluster is no longer a copy: it replaces its original');
    return true;
  });
}

/**
 * Asks the original's API, and returns the function that asks its cluster port. That runs once this cluster's role has stopped,
 * because its own port may have the original's address and TLS key.
 */
export async function mustHaveLostOriginal({ copyState, deps, state }: Dr): Promise<() => Promise<void>> {
  const { author, links } = copyState.waysToOriginal();
  if (author !== undefined && (await isActive(deps, author))) throw stillRuns(author.apiAddress);
  return async () => {
    for (const address of await Promise.all(links.map((link) => primaryAt(deps, link, state.signal()))))
      if (address !== undefined) throw stillRuns(address);
  };
}

function stillRuns(address: string): Refusal {
  return badRequest(
    `the original still runs at ${address}, and may have writes that this copy lacks: stop it first`,
  );
}
