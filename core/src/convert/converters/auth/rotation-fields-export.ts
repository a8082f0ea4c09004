/**
 * Handles the automated rotation of a mount's own credential in an export to Vault or OpenBao (the target). Neither Vault
 * Community nor OpenBao has it, so no field is written.
 */
import { isScheduled, type Schedule } from '../../../backends/accounts/schedule.ts';
import type { ExportItem } from '../../contract/exporter.ts';
import { fieldsOf } from '../../contract/fields.ts';

/** The fields of a read that differ on the target. */
export const ROTATION_FIELDS: readonly string[] = [
  'rotation_period',
  'rotation_schedule',
  'rotation_window',
  'disable_automated_rotation',
];

const LACKING = { omitted: 'the target has no scheduled root rotation' };

/** Reports a rotation schedule that the target cannot keep. `isSuspended` is its `disable_automated_rotation`. */
export function reportRootSchedule(item: ExportItem, schedule: Schedule, isSuspended: boolean): void {
  fieldsOf(schedule, { periodMs: LACKING, cron: LACKING, windowMs: LACKING, since: LACKING });
  if (!isScheduled(schedule)) return;
  if (isSuspended)
    item.report('note', 'its suspended rotation schedule is dropped, because the target has none');
  else
    item.report(
      'loss',
      'the target does not rotate the root credential on a schedule; call rotate-root from a scheduled job instead',
    );
}
