/**
 * Predicates on server responses that also work with older releases. Servers up to 0.4.0 send only message text where later ones
 * add a field. No other code parses message text.
 */
import type { AutoFailoverStatus } from '../auto-failover.ts';
import type { Reported, ReportedStatus } from '../dr-status.ts';
import type { Cluster, Plan } from '../failover.ts';
import type { Recovery } from '../recovery.ts';
import type { ReportEntry, ReportList } from '../report.ts';

export const OLDER_RESTORE_TEXT =
  "The active node runs 0.5.0 or earlier. Its restore makes revoked credentials valid again, and sets back audit devices, backups and keys. With the data of another cluster it becomes no copy: it rotates the original's passwords and revokes its leases.";

/** Whether automatic failover is in its cooldown period. */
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

/** Whether the failover plan is blocked because `cluster` still serves clients. */
export function isServingObstacle({ serving_obstacles, obstacles, other }: Plan, cluster: Cluster): boolean {
  if (serving_obstacles !== undefined) return serving_obstacles.includes(cluster.cluster_id);
  return obstacles.some((text) =>
    /^(?:link: |serving: the source )/.test(text)
      ? cluster.cluster_id === other?.cluster_id
      : text.startsWith(`serving: ${cluster.cluster_name || cluster.cluster_id} `),
  );
}

/** Whether the errors of a response say that the node is sealed. Vault's API has no other sign of it, so this text never changes. */
export function isSealedResponse(errors: unknown): boolean {
  return String(errors).includes('Vault is sealed');
}

/** Whether `body`, an error response of the doctor, says that the cluster has no connection to check. */
export function lacksConnection(body: string): boolean {
  return body.includes('"code":"no-target"') || body.includes('the doctor needs an activation token');
}

/** Whether the active node runs 0.5.0 or earlier, which keeps no revocation in a restore and knows no copies. */
export function isBeforeCopies({ all }: ReportList): boolean {
  return all === undefined;
}

/** Returns every report. A server of 0.5.0 or earlier has only its own role changes. */
export function reportEntries({ reports, all }: ReportList): readonly ReportEntry[] {
  return (
    all ??
    reports.map((one) => ({
      ...one,
      report_id: String(one.id),
      command: one.command ?? one.verb,
      cluster_name: one.cluster.cluster_name,
    }))
  );
}

/**
 * Whether a plan overwrites items, and is of a server of 0.5.0 or earlier. That overwrites a whole folder by default, and its plan
 * does not tell a folder from an item.
 */
export function overwritesByDefault({ revive_credentials, missing_only, counts }: Recovery): boolean {
  return revive_credentials === undefined && missing_only !== true && counts.update > 0;
}
