/** Audit devices arrive with the paths and addresses of the source's hosts. If none opens here, the restored cluster serves nothing. */
import type { ConversionFinding } from '@holdfast/api/conversion-report';
import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '../../base/bytes.ts';
import { withDeadline } from '../../base/scope.ts';
import { listAuditEntries } from '../../model/audit/table.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import type { JobDeps } from './deps.ts';
import { TEXT } from './texts.ts';

const OPEN_MS_MAX = 10_000;

/** One for each device, or none when at least one opens. */
export async function auditBlockers(
  { core, openAuditDevice }: JobDeps,
  staged: Ledger,
  rootKey: Bytes,
): Promise<readonly ConversionFinding[]> {
  const beside = core.barrier.over(staged);
  await beside.unseal(rootKey);
  const blockers: ConversionFinding[] = [];
  for (const { path, type, options } of await beside.read(listAuditEntries).finally(() => beside.seal())) {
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
