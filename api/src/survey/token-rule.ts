/** Decides whether a token may go to a node other than the one that the operator asked. Every survey of a deployment obeys it. */
import { finding } from '../doctor/findings.ts';
import { type NodeCheck, type NodeReport, nodeAddressOf, peerAddressesOf } from '../doctor/report.ts';
import type { AnyStatus } from '../dr-status.ts';
import type { ObservedCluster } from '../failover.ts';
import type { NodeHealth } from '../node-health.ts';

/** Why a node got no token, or gave no response. */
export type Obstacle = { readonly problem: NodeCheck };

export type Tokens = {
  readonly own: string;
  /** Whether every cluster of the replication set accepts `own`. Otherwise only the cluster `issuer` may get it. */
  readonly isPortable: boolean;
  readonly issuer: string | undefined;
  /** For the other clusters, if `own` is not portable. */
  readonly onCall: string | undefined;
};

/** The sources that can confirm an address. A cache or a list of peers is none. */
export type Evidence = {
  /** The addresses that the operator has named. */
  readonly given: readonly string[];
  /** The DR status of the node that was asked. */
  readonly status: AnyStatus | undefined;
  /** The doctor's reports so far. Each came from that node, or from one that has passed this rule. */
  readonly reports: readonly NodeReport[];
};

export type Recipient = {
  readonly address: string;
  /** The state of its cluster, if the walk has found that. */
  readonly state: ObservedCluster['state'] | undefined;
  /** The connection would be verified, or stay on this machine. */
  readonly isVerified: boolean;
  /** The clusters to which it may belong. */
  readonly clusterIds: readonly string[];
  /** Its sys/health, which is read without a token. */
  health(): Promise<NodeHealth | Obstacle>;
};

export const UNCONFIRMED: Obstacle = { problem: finding('unconfirmed') };
export const UNVERIFIED: Obstacle = { problem: finding('unverified') };
export const OTHER_CLUSTER: Obstacle = { problem: finding('other-cluster') };

/** Whether every cluster of the replication set accepts a token. Only an orphan batch token is valid on a DR secondary. */
export function isPortable(token: { readonly type: string; readonly orphan: boolean } | undefined): boolean {
  return token?.type === 'batch' && token.orphan;
}

/** Returns the token that `recipient` may get, or why it gets none. */
export async function tokenFor(
  recipient: Recipient,
  tokens: Tokens,
  evidence: Evidence,
): Promise<string | Obstacle> {
  if (recipient.state === 'left') return { problem: finding('left') };
  if (!isConfirmed(recipient, evidence)) return UNCONFIRMED;
  if (!recipient.isVerified) return UNVERIFIED;
  const health = await recipient.health();
  if ('problem' in health) return health;
  if (health.state === 'sealed' || health.state === 'not-joined') return { problem: finding('sealed') };
  const { cluster_id: id } = health;
  if (id === undefined || !recipient.clusterIds.includes(id)) return OTHER_CLUSTER;
  return (
    (tokens.isPortable || id === tokens.issuer ? tokens.own : tokens.onCall) || {
      problem: finding('local-token'),
    }
  );
}

/** Whether the operator, a replication link or a cluster's own list of nodes has named the address. */
function isConfirmed({ address, state }: Recipient, { given, status, reports }: Evidence): boolean {
  // A revoked secondary and a replaced primary are no longer trusted with a token.
  const enrolled = status?.secondaries?.filter(({ node_id }) => status.known_secondaries?.includes(node_id));
  const links = state === 'serving' ? status?.primaries : state === 'standby' ? enrolled : [];
  return [
    ...given,
    ...(links ?? []).map(({ api_address }) => api_address),
    ...reports.flatMap(({ peers }) =>
      peers.filter(({ authenticated }) => authenticated).flatMap(peerAddressesOf),
    ),
    ...reports.flatMap((report) => report.nodes.map((node) => nodeAddressOf(node, report))),
  ].includes(address);
}
