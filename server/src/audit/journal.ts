/** Guards against journald, which accepts every line of a standard stream and silently drops it while its disk is full. */
import { fstatSync } from 'node:fs';
import { Fault } from '@holdfast/core/base/refusal';
import type { AuditDevice } from '@holdfast/core/model/audit/device';
import { watchDisk } from '../disk-metrics.ts';

/** If this folder does not exist, the journal is in memory. */
const FOLDER = '/var/log/journal';
/** journald grows its files by 8 MiB, and needs a new one to rotate. */
const FREE_BYTES_MIN = 16 * 1024 * 1024;

/** Whether systemd has connected this standard stream to journald. */
export function isJournal(stream: 'stdout' | 'stderr'): boolean {
  const { dev, ino } = fstatSync(process[stream].fd);
  return process.env['JOURNAL_STREAM'] === `${dev}:${ino}`;
}

/** Wraps `device` so that writes fail while the journal has no space to store a line. */
export function requireJournalSpace(device: AuditDevice, folder: string = FOLDER): AuditDevice {
  let isFull = false;
  const stop = watchDisk(folder, (disk) => {
    isFull = disk !== undefined && disk.free < FREE_BYTES_MIN;
  });
  return {
    place: device.place,
    takesBlocks: true,
    write: (line) =>
      isFull ? Promise.reject(new Fault(`no space left on the device of ${folder}`)) : device.write(line),
    reopen: () => device.reopen(),
    close() {
      stop();
      return device.close();
    },
  };
}
