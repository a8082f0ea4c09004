/** Decides whether a token may go to a node other than the one that the operator asked. Every survey of a deployment obeys it. */
import { NODES } from '../checks.ts';
import type { NodeCheck } from '../doctor/report.ts';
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

export type Recipient = {
  /** The operator, a replication link or the list of a cluster's nodes has named its address. A cache or a peer list does not count. */
  readonly isConfirmed: boolean;
  /** Its cluster has left the replication set, whatever a link still says. */
  readonly hasLeft: boolean;
  /** The connection would be verified, or stay on this machine. */
  readonly isVerified: boolean;
  /** The clusters to which it may belong. */
  readonly clusterIds: readonly string[];
  /** Its sys/health, which is read without a token. */
  health(): Promise<NodeHealth | Obstacle>;
};

/** The remedy for a node whose API address could not be found. */
const PASS_NODES = 'Pass its API address with -nodes, or run the doctor on that node.';

const LEFT = obstacle('The node is outside this replication set, so no token was sent.', 'Read its status.');
export const UNCONFIRMED = obstacle(
  'No replication link has confirmed this address, so no token was sent.',
  `Start and unseal that cluster. ${PASS_NODES}`,
);
export const UNVERIFIED = obstacle(
  'The address cannot be verified without TLS, or with -tls-skip-verify, so no token was sent.',
  `Use TLS and -ca-cert. ${PASS_NODES}`,
);
const SEALED = obstacle(
  'The node is sealed, or has not joined its cluster.',
  'Unseal it. With an auto seal, "holdfast status" there gives the cause.',
);
export const OTHER_CLUSTER = obstacle(
  'The address leads to no cluster of this deployment, so no token was sent.',
  'Correct api_addr of the node, or its DNS record.',
);
const LOCAL_TOKEN = obstacle(
  'Your token is not valid on this cluster, so it was not sent there.',
  'Use the on-call token, or add -on-call-token.',
);

/** Whether every cluster of the replication set accepts a token. Only an orphan batch token is valid on a DR secondary. */
export function isPortable(token: { readonly type: string; readonly orphan: boolean } | undefined): boolean {
  return token?.type === 'batch' && token.orphan;
}

/** Returns the token that `recipient` may get, or why it gets none. */
export async function tokenFor(recipient: Recipient, tokens: Tokens): Promise<string | Obstacle> {
  if (recipient.hasLeft) return LEFT;
  if (!recipient.isConfirmed) return UNCONFIRMED;
  if (!recipient.isVerified) return UNVERIFIED;
  const health = await recipient.health();
  if ('problem' in health) return health;
  if (health.state === 'sealed' || health.state === 'not-joined') return SEALED;
  const { cluster_id: id } = health;
  if (id === undefined || !recipient.clusterIds.includes(id)) return OTHER_CLUSTER;
  return (tokens.isPortable || id === tokens.issuer ? tokens.own : tokens.onCall) || LOCAL_TOKEN;
}

export function obstacle(reason: string, remedy: string): Obstacle {
  return { problem: NODES.unknown(reason, remedy) };
}
