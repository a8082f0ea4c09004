/** An unsealed node's in-memory information about its own cluster. */

import type { Env } from '../base/env.ts';
import { uuid } from '../base/ids.ts';
import { CLUSTER_KEY } from '../replication/dr/snapshot.ts';
import { type NodeMaterial, readNodeMaterial } from '../replication/link/enroll/node-material.ts';
import { getJson, putJson } from '../storage/barrier/json-entry.ts';
import type { Store, Tx } from '../storage/barrier/store.ts';

export type ClusterIdentity = { readonly clusterId: string; readonly clusterName: string };

export type ClusterInfo = {
  readonly identity: ClusterIdentity | undefined;
  /** The certificate and key that the nodes of an HA cluster present to each other. */
  readonly tls: NodeMaterial | undefined;
};

export async function readClusterInfo(store: Store): Promise<ClusterInfo> {
  const identity = await store.read((tx) => getJson<ClusterIdentity>(tx, CLUSTER_KEY));
  return { identity, tls: await readNodeMaterial(store) };
}

/** Creates the identity at the first start. A configured `name` replaces the stored one; the ID never changes. */
export async function ensureIdentity(tx: Tx, env: Env, name: string | undefined): Promise<ClusterIdentity> {
  const stored = await getJson<ClusterIdentity>(tx, CLUSTER_KEY);
  if (stored !== undefined && (name === undefined || stored.clusterName === name)) return stored;
  const clusterId = stored?.clusterId ?? uuid(env.entropy);
  const identity = { clusterId, clusterName: name ?? `vault-cluster-${clusterId.slice(0, 8)}` };
  putJson(tx, CLUSTER_KEY, identity);
  return identity;
}
