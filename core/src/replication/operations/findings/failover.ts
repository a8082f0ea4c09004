/** The findings about what a failover or a recovery relies on: drills, the witness, automatic failover and backups. */
import {
  type BackupRow,
  NODE_ACCESS_TEXT,
  type NodeAccess,
  OF_ORIGINAL_TEXT,
  type RecoveryWindow,
  SHARE_DESTINATION,
} from '@holdfast/api/backup';
import { AUTO_FAILOVER, BACKUP, BACKUPS, DRILL, WITNESS } from '@holdfast/api/checks';
import type { FailoverView, WitnessView } from '../../dr/witness/view.ts';
import { utc } from '../../skeleton/words.ts';
import { daysAgo, OR_BATCH_TOKEN } from '../facts/words.ts';

type Backup = Pick<BackupRow, 'name'>;

const RUN_DRILL = `Run "holdfast operator dr drill -dr-token=-" on this cluster. ${OR_BATCH_TOKEN}`;
const REPAIR = 'Repair the witness, the route to it, or the "witness" block.';
const BACKUP_STATUS = 'Run "holdfast operator dr backup status".';

export const FAILOVER_FINDINGS = {
  'no-drill': DRILL.warn(() => ({ reason: 'No drill has run on this cluster.', remedy: RUN_DRILL })),
  'drill-due': DRILL.warn(({ hasPassed, days }: { hasPassed: boolean; days: number }) => ({
    reason: `The last drill ${hasPassed ? 'passed' : 'failed'} ${daysAgo(days)}.`,
    remedy: RUN_DRILL,
  })),

  'no-witness': WITNESS.warn(() => ({
    reason: 'This node has no witness.',
    remedy: 'Add the "witness" block, and restart the node.',
  })),
  'witness-silent': WITNESS.warn(({ type, location }: WitnessView) => ({
    reason: `The ${type} witness at ${location} has not responded yet.`,
    remedy: REPAIR,
  })),
  'witness-unusable': WITNESS.warn(
    ({ view, witness, problem }: { view: FailoverView; witness: WitnessView; problem: string }) => ({
      reason: `The ${witness.type} witness at ${witness.location} cannot be used: ${problem}.`,
      remedy: witnessRemedy(view),
    }),
  ),
  'witness-unusable-on-secondary': WITNESS.warn((view: FailoverView) => ({
    subject: view.settings.secondary,
    reason: `The secondary cannot use the witness: ${view.secondaryWitnessError}.`,
    remedy: witnessRemedy(view),
  })),
  'not-armed': AUTO_FAILOVER.warn(({ reason, isDesignated }: FailoverView) => ({
    reason: `Automatic failover is not armed: ${reason}.`,
    remedy: `Until the pair is armed, a failover may need an operator.${isDesignated ? '' : ' The status of the secondary says whether it would take over.'}`,
  })),

  /** `problem` is '' unless the backup itself fails. */
  'backup-at-risk': BACKUP.warn(
    ({ name, window, problem }: Backup & { window: RecoveryWindow; problem: string }) => {
      const all = [
        ...(problem === '' ? [] : [{ message: problem, remedy: BACKUP_STATUS }]),
        ...window.warnings,
      ];
      return {
        subject: name,
        reason: [...all.map(({ message }) => message), ...windowExtent(window)].join(' '),
        remedy: all.map(({ remedy }) => remedy).join(' '),
      };
    },
  ),
  'no-backup': BACKUPS.warn(() => ({
    reason: 'No backup is configured. Replication also copies a deletion.',
    remedy: 'Schedule a backup to a destination that all nodes share.',
  })),
  'backup-overdue': BACKUPS.warn(({ name, last }: Backup & { last: number }) => ({
    subject: name,
    reason: `The next backup is overdue. ${lastBackupText(last)}`,
    remedy: BACKUP_STATUS,
  })),
  'backup-of-original': BACKUPS.warn(({ name }: Backup) => ({
    subject: name,
    reason: OF_ORIGINAL_TEXT,
    remedy: 'To back up the copy, use another destination.',
  })),
  'backup-access-unknown': BACKUPS.unknown(({ name }: Backup) => ({
    subject: name,
    reason: 'The node knows of no backup file to look for.',
    remedy: 'Run the doctor again after the first backup.',
  })),
  'backup-not-shared': BACKUPS.warn(
    ({ name, url, access }: Backup & { url: string; access: NodeAccess['access'] }) => ({
      subject: name,
      reason: `At ${url}, the node ${NODE_ACCESS_TEXT[access]}.`,
      remedy: SHARE_DESTINATION,
    }),
  ),
};

/** Returns the sentence that says when the recovery window begins, if that is known. */
export function windowExtent({ from }: RecoveryWindow): readonly string[] {
  return from === '' || from === 'unknown' ? [] : [`The recovery window begins at ${from}.`];
}

/** `last` is NaN before the first backup. */
export function lastBackupText(last: number): string {
  return Number.isNaN(last) ? 'No backup has finished yet.' : `The backup has all writes up to ${utc(last)}.`;
}

function witnessRemedy({ witness, settings: { mode } }: FailoverView): string {
  if (witness?.state !== 'missing' || mode === 'off') return REPAIR;
  return `Run "holdfast operator dr auto-failover configure -mode=${mode}" on the primary, while its secondaries are connected. Every cluster must use the same witness.`;
}
