/** After hosts were replaced, removes the old hosts from the Raft configuration of a site that still has its data. */
import { onCallToken } from '../access.ts';
import type { Cluster } from '../cluster.ts';
import { awaitVoters, peersOf } from '../initialize.ts';

/** Returns the Raft peers that the deployment description no longer names and that are down. Warns of those that still run. */
export async function formerPeersOf(cluster: Cluster): Promise<readonly string[]> {
  const { run, site } = cluster;
  if (site.kubernetes) return [];
  const former = Object.entries(await peersOf(cluster, onCallToken(run))).filter(
    ([id]) => !site.hosts.includes(id),
  );
  for (const [id, { healthy }] of former)
    if (healthy)
      run.options.call.terminal.warn(
        `WARNING: ${id} is not described, but still runs in ${site.name}. Stop it, and run the command again to remove it.`,
      );
  return former.filter(([, { healthy }]) => !healthy).map(([id]) => id);
}

/** Waits until the site's hosts are voters, and then removes the `former` peers. */
export async function replacePeers(cluster: Cluster, former: readonly string[]): Promise<void> {
  const token = onCallToken(cluster.run);
  await awaitVoters(cluster, token, former);
  const peers = await peersOf(cluster, token);
  for (const server_id of former)
    if (server_id in peers) await cluster.send('sys/storage/raft/remove-peer', { server_id }, token);
}
