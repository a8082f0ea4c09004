/** What a client must infer from a response: of Vault's API, or of an active node that still runs 0.5.0 during an upgrade. */
import type { Recovery } from '../recovery.ts';
import type { ReportEntry, ReportList } from '../report.ts';

export const OLDER_RESTORE_TEXT =
  "The active node runs 0.5.0 or earlier. Its restore makes revoked credentials valid again, and sets back audit devices, backups and keys. With the data of another cluster it becomes no copy: it rotates the original's passwords and revokes its leases.";

/** Whether the errors of a response say that the node is sealed. Vault's API has no other sign of it, so this text never changes. */
export function isSealedResponse(errors: unknown): boolean {
  return String(errors).includes('Vault is sealed');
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
