/** The Kubernetes side of a deployment. */
import assert from 'node:assert/strict';
import type { Cluster } from '../../tools/cluster/cluster.ts';
import { PodNode, type PodSite } from '../../tools/cluster/production/pods.ts';
import type { OnCall } from '../production/on-call.ts';

/** The sites in pods, the DR secondary first. */
export function podSites({ deployment, primary, secondary }: OnCall): readonly PodSite[] {
  return [secondary, primary].flatMap((site) => deployment.podsOf(site) ?? []);
}

export function podsOf(...sites: readonly Cluster[]): readonly PodNode[] {
  return sites
    .flatMap(({ servers }) => servers.map(({ node }) => node))
    .filter((node) => node instanceof PodNode);
}

export async function activePod(site: Cluster): Promise<PodNode> {
  const { node } = await site.active();
  assert.ok(node instanceof PodNode, `${site.name} is not on Kubernetes`);
  return node;
}

export async function restartsOf(node: PodNode): Promise<number> {
  return (await node.pod()).status.containerStatuses[0].restartCount;
}

export function uidsOf(nodes: readonly PodNode[]): Promise<readonly string[]> {
  return Promise.all(nodes.map(async (node) => (await node.pod()).metadata.uid));
}
