import type { AuditDevice } from '../device.ts';

/** An audit device that passes its lines to `write`, or discards them. It always reopens and closes. */
export function testDevice(write: AuditDevice['write'] = async () => undefined): AuditDevice {
  return { write, reopen: async () => undefined, close: async () => undefined };
}
