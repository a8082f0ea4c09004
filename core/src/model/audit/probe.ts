/** Tests an audit device that this node does not have open. It creates what using the device would: a folder, an empty file. */
import { messageOf } from '@holdfast/api/values';
import { Fault } from '../../base/refusal.ts';
import type { OpenDevice } from './device.ts';
import type { AuditEntry } from './table.ts';

/** The device opens, but its disk is full. */
export class DeviceFull extends Fault {}

/** Rejects if the device would not accept an entry. It writes nothing but `line`. */
export async function probeDevice(open: OpenDevice, entry: AuditEntry, line?: string): Promise<void> {
  const device = await open(entry.type, entry.options);
  try {
    await device.checkFreeSpace?.().catch((error: unknown) => {
      throw new DeviceFull(messageOf(error), error);
    });
    if (line !== undefined) await device.write(line);
  } finally {
    await device.close();
  }
}
