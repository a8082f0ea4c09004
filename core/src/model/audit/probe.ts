/** Tests an audit device that this node does not have open. It creates what using the device would: a folder, an empty file. */
import type { OpenDevice } from './device.ts';
import type { AuditEntry } from './table.ts';

/** Rejects if the device would take no entry. It writes nothing but `line`. */
export async function probeDevice(open: OpenDevice, entry: AuditEntry, line?: string): Promise<void> {
  const device = await open(entry.type, entry.options);
  try {
    await device.checkRoom?.();
    if (line !== undefined) await device.write(line);
  } finally {
    await device.close();
  }
}
