/** Display names of clusters: the configured name, or else the address. Pure. */
import { authorityOf } from '@holdfast/api/doctor/report';
import type { Cluster } from '@holdfast/api/failover';
import type { DrStatus, Seal, Serving } from './facts.ts';

/** The name that the server generates without a `cluster_name`. It does not help users to identify the cluster. */
const GENERATED = /^(?:vault-cluster-[0-9a-f]{8})?$/;

export type ThisCluster = {
  /** For use in sentences. */
  readonly label: string;
  /** What the user must type to confirm a role change. */
  readonly word: string;
  readonly isNamed: boolean;
  readonly id: string;
  readonly address: string;
};

/** Describes this cluster. `origin` is the page's origin, at which the browser reaches it. */
export function thisCluster(seal: Seal | undefined, origin: string): ThisCluster {
  const name = seal?.clusterName ?? '';
  const host = authorityOf(origin);
  const isNamed = !GENERATED.test(name);
  const label = isNamed ? name : host;
  return {
    label,
    word: isTypable(label) ? label : host,
    isNamed,
    id: seal?.clusterId ?? '',
    address: origin,
  };
}

/** Whether a name can be typed into a single-line input. */
function isTypable(name: string): boolean {
  return /^[!-~]+(?: [!-~]+)*$/.test(name) && name.length <= 60;
}

/**
 * Returns a label for the serving cluster, for use within a sentence. It is the configured name, or else `role` (such as `the
 * primary`) followed by the address, if that is known.
 */
export function servingLabel(serving: Serving | undefined, role: string): string {
  if (serving === undefined) return role;
  if (!GENERATED.test(serving.cluster_name)) return serving.cluster_name;
  const address = serving.api_address || serving.cluster_address;
  if (address !== '') return `${role} ${authorityOf(address)}`;
  return role;
}

/** Like `servingLabel`, but without the address, for text that has already given it. */
export function shortLabel(serving: Serving | undefined, role: string): string {
  return serving === undefined || GENERATED.test(serving.cluster_name) ? role : serving.cluster_name;
}

/** Formats a label for the start of a sentence. A configured name keeps its case. */
export function atStart(label: string): string {
  return /^(?:the|its) /.test(label) ? label.charAt(0).toUpperCase() + label.slice(1) : label;
}

/** Names a cluster from a server response. */
export function clusterLabel({
  cluster_name: name,
  api_address: address,
}: Pick<Cluster, 'cluster_name' | 'api_address'>): string {
  return (GENERATED.test(name) && authorityOf(address)) || name || 'another cluster';
}

export type OtherCluster = { readonly label: string; readonly apiAddress: string };

/** The other clusters of the replication set as last known, for when this one does not respond. */
export function otherClusters(dr: DrStatus | undefined): readonly OtherCluster[] {
  if (dr === undefined) return [];
  if (dr.mode === 'primary' && dr.role !== 'fenced') {
    return dr.secondaries
      .filter((row) => row.api_address !== '')
      .map((row) => ({ label: row.node_id, apiAddress: row.api_address }));
  }
  const { serving } = dr;
  if (serving === undefined || serving.this_cluster || serving.api_address === '') return [];
  return [
    {
      label: GENERATED.test(serving.cluster_name) ? 'the primary' : serving.cluster_name,
      apiAddress: serving.api_address,
    },
  ];
}
