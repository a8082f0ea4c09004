import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import { Cluster } from '../../../tools/cluster/cluster.ts';
import { activeOf, type ClusterNode, until } from '../../../tools/cluster/node.ts';
import { createRaftNodes, type RaftOptions, voterCount } from '../../../tools/cluster/raft.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { needEtcd } from '../../../tools/need.ts';
import { type Cleanup, Site } from '../site.ts';
import { insist } from './cluster.ts';

export type RaftSites = {
  readonly sites: readonly Site[];
  /** Waits until one of them says that it is active. */
  active(): Promise<Site>;
};

export type RaftSiteOptions = Pick<RaftOptions, 'retryJoin' | 'authority' | 'node'> & {
  /** The etcd that the nodes run; Debian's by default. */
  readonly etcd?: string;
  /** Called for each node before any is started. */
  readonly created?: (node: ClusterNode, at: number) => void;
};

/** Started nodes, none of them initialized. */
export async function startRaftNodes(
  t: Cleanup,
  cluster: string,
  count: number,
  { etcd = needEtcd(), created, ...options }: RaftSiteOptions = {},
): Promise<RaftSites> {
  const folder = mkdtempSync(join(tmpdir(), `holdfast-${cluster}-`));
  const nodes = await createRaftNodes({ cluster, folder, count, ...options });
  t.after(async () => {
    await Promise.all(nodes.map((node) => node.retire()));
    // A member outlives its node by a moment.
    rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
  });
  for (const node of nodes)
    node.launch = { ...node.launch, env: { HOLDFAST_ETCD: etcd, ...node.launch.env } };
  for (const [at, node] of nodes.entries()) created?.(node, at);
  await Promise.all(nodes.map((node) => node.start()));
  const sites = nodes.map((node) => new Site(node));
  return { sites, active: () => activeOf(sites) };
}

/** A cluster of `count` unsealed voters, formed by `retry_join`, with `secret` mounted. Its seal may be Shamir or auto. */
export async function startRaftCluster(
  t: Cleanup,
  cluster: string,
  count: number,
  options: RaftSiteOptions = {},
): Promise<RaftSites> {
  const raft = await startRaftNodes(t, cluster, count, options);
  await new Cluster(cluster, raft.sites).initialize();
  await settled(raft.sites);
  await insist(await raft.active(), 'sys/mounts/secret', { type: 'kv', options: { version: '2' } });
  return raft;
}

export function sealStatus(site: Site): Promise<AnyJson> {
  return site.must('GET', 'sys/seal-status', undefined, { token: '' });
}

export async function becomesUnsealed(site: Site): Promise<void> {
  await until(`${site.node.name} is unsealed`, async () => !(await sealStatus(site)).sealed);
}

/** Waits until a cluster that is no DR secondary has exactly `count` voters. */
export async function hasVoters(raft: RaftSites, count: number): Promise<void> {
  await until(`the cluster has ${count} voters`, async () => {
    const { json } = await (await raft.active()).call('GET', 'sys/storage/raft/configuration');
    return voterCount(json) === count;
  });
}
