/** Initializes empty nodes and forms a Raft cluster. */

import assert from 'node:assert/strict';
import { LAYOUT } from '@holdfast/server/deploy/layout';
import { prepareKeys } from '@holdfast/server/seal/prepared-keys';
import { Failure } from '../../../../failure.ts';
import type { Cluster } from './cluster.ts';
import { addressesOf } from './nodes.ts';
import { allowing, hasStatus, Pending } from './requests.ts';

type Peers = Readonly<Record<string, { healthy: boolean; status: string; problem?: string }>>;

/**
 * Initializes the cluster unless it already is, and records its ID. The keys are generated and stored here before the server gets
 * them, so a lost response loses nothing.
 */
export async function initialize(cluster: Cluster): Promise<void> {
  const { run, site, state } = cluster;
  if (!(await cluster.nodes()).some(({ initialized }) => initialized)) await sendInit(cluster);
  state.clusterId = await run.until(async () => {
    const { address, cluster_id, awaiting_data } = await cluster.activeNode();
    if (!cluster_id) throw new Pending(`${site.name} has no cluster ID yet`);
    if (!(await cluster.read('auth/token/lookup-self').catch(allowing(403)))) throw cluster.foreign(address);
    if (run.state.rebuild?.kind === 'restore' && cluster.isPrimary && !awaiting_data)
      throw new Failure(
        2,
        `A rebuild from a backup needs servers of 0.5.0 or later. Upgrade those of ${site.name}, empty their data directories, and move ${run.pathOf(LAYOUT.upState)} elsewhere.`,
      );
    return cluster_id;
  });
}

export async function peersOf(cluster: Cluster, token?: string): Promise<Peers> {
  return (await cluster.read<{ servers: Peers }>('sys/storage/raft/autopilot/state', token)).servers;
}

/** Waits until the site's nodes are voters. The peers in `former` do not count. */
export async function awaitVoters(
  cluster: Cluster,
  token?: string,
  former: readonly string[] = [],
): Promise<void> {
  const { name, voters } = cluster.site;
  await cluster.unseal(await cluster.nodes());
  const servers = Object.entries(await peersOf(cluster, token)).filter(([id]) => !former.includes(id));
  const count = servers.filter(
    ([, { healthy, status }]) => healthy && ['leader', 'voter'].includes(status),
  ).length;
  const problems = servers.flatMap(([id, { problem }]) => (problem ? [`${id}: ${problem}`] : []));
  if (count < voters)
    throw new Pending([`${name} has ${count} of ${voters} healthy voters`, ...problems].join('; '));
}

async function sendInit({ run, site, state }: Cluster): Promise<void> {
  const { keyShares: shares, keyThreshold: threshold } = run.options.description;
  state.keys ??= {
    ...prepareKeys({ shares, threshold }),
    threshold,
    address: addressesOf(site)[0] ?? assert.fail(),
  };
  run.save();
  const { keys } = state;
  const kind = site.sealType === 'shamir' ? 'secret' : 'recovery';
  const body = {
    [`${kind}_shares`]: shares,
    [`${kind}_threshold`]: threshold,
    prepared_shares: keys.shares,
    prepared_root_token: keys.rootToken,
    generated_deployment: true,
    ...(run.state.rebuild && { awaiting_data: true }),
  };
  try {
    await run.options.send({ address: keys.address, path: 'sys/init', body });
  } catch (error) {
    // The request of an interrupted run may have initialized the node first. The caller finds out by trying the root token.
    if (!hasStatus(error, 400) || !error.body.includes('already initialized')) throw error;
  }
}
