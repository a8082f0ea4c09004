/** The only checks that parse message text. Servers up to 0.4.0 send a text where later ones add a field. */
import type { AutoFailoverStatus } from '../auto-failover.ts';
import type { Reported, ReportedStatus } from '../dr-status.ts';
import type { Cluster, Plan } from '../failover.ts';

export function isCoolingDown({ cooldown_until, reason = '' }: Reported<AutoFailoverStatus>): boolean {
  return cooldown_until === undefined ? reason.includes('cooldown') : cooldown_until !== null;
}

/** Whether the primary of this DR secondary is up, and refuses the link. */
export function isLinkRefused({ link_refusal, verdict }: ReportedStatus): boolean {
  if (link_refusal !== undefined) return link_refusal !== null && link_refusal !== 'replaced';
  return (verdict?.checks ?? []).some(
    ({ name, remedy }) => name === 'link' && remedy?.startsWith('The primary is up'),
  );
}

/** Whether the `storage_problem` in a response of sys/health is a lost quorum. */
export function isQuorumLost(health: Readonly<Record<string, unknown>>): boolean {
  const code = health['storage_problem_code'];
  return code === undefined ? String(health['storage_problem']).includes('quorum') : code === 'no-quorum';
}

/** Whether an obstacle of the plan is that `cluster` serves. */
export function isObstacle({ serving_obstacles, obstacles, other }: Plan, cluster: Cluster): boolean {
  if (serving_obstacles !== undefined) return serving_obstacles.includes(cluster.cluster_id);
  return obstacles.some((text) =>
    /^(?:link: |serving: the source )/.test(text)
      ? cluster.cluster_id === other?.cluster_id
      : text.startsWith(`serving: ${cluster.cluster_name || cluster.cluster_id} `),
  );
}

/** Vault's API has no other sign of a sealed node in an error, so this text is fixed. */
export function isSealedResponse(errors: unknown): boolean {
  return String(errors).includes('Vault is sealed');
}

/** Whether this body of an error of the doctor says that the cluster has no connection to check. */
export function lacksConnection(body: string): boolean {
  return body.includes('"code":"no-target"') || body.includes('the doctor needs an activation token');
}
