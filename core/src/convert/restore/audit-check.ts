/**
 * Checks the audit devices of a restored Vault or OpenBao snapshot. They keep the paths and addresses of the original hosts, and
 * if none opens here, the cluster would serve nothing.
 */
import type { ConversionFinding } from '@holdfast/api/conversion-report';
import { messageOf } from '@holdfast/api/values';
import { withDeadline } from '../../base/scope.ts';
import { listAuditEntries } from '../../model/audit/table.ts';
import type { Conversion } from '../run/conversion.ts';
import type { JobDeps } from './deps.ts';
import { TEXT } from './texts.ts';

const OPEN_MS_MAX = 10_000;

/** Returns a blocker for each device, or none if at least one opens. */
export async function auditBlockers(
  { core, openAuditDevice }: JobDeps,
  conversion: Conversion,
): Promise<readonly ConversionFinding[]> {
  const blockers: ConversionFinding[] = [];
  for (const { path, type, options } of await listAuditEntries(conversion)) {
    try {
      const open = () => openAuditDevice(type, options).then((device) => device.close());
      await withDeadline(core.env.timers, OPEN_MS_MAX, 'it did not open in time', open);
      return [];
    } catch (error) {
      blockers.push({ text: TEXT.auditFails(messageOf(error)), count: 1, paths: [`sys/audit/${path}`] });
    }
  }
  return blockers;
}
