/** Decides whether a token may go to a node other than the one that the operator asked. Every survey of a deployment obeys it. */
import { finding } from '../doctor/findings.ts';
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

export const UNCONFIRMED: Obstacle = { problem: finding('unconfirmed') };
export const UNVERIFIED: Obstacle = { problem: finding('unverified') };
export const OTHER_CLUSTER: Obstacle = { problem: finding('other-cluster') };

/** Whether every cluster of the replication set accepts a token. Only an orphan batch token is valid on a DR secondary. */
export function isPortable(token: { readonly type: string; readonly orphan: boolean } | undefined): boolean {
  return token?.type === 'batch' && token.orphan;
}

/** Returns the token that `recipient` may get, or why it gets none. */
export async function tokenFor(recipient: Recipient, tokens: Tokens): Promise<string | Obstacle> {
  if (recipient.hasLeft) return { problem: finding('left') };
  if (!recipient.isConfirmed) return UNCONFIRMED;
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
