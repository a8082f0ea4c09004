import type { Env } from '../../../base/env.ts';
import type { AuditDevice } from '../device.ts';
import { newAuditEntry } from '../table.ts';

/** An audit device that passes its lines to `write`, or discards them. It always reopens and closes. */
export function testDevice(write: AuditDevice['write'] = async () => undefined): AuditDevice {
  return { write, reopen: async () => undefined, close: async () => undefined };
}

/** The row of an audit device that is not local. */
export function testEntry(env: Env, path: string, options: Record<string, string> = {}, type = 'file') {
  return newAuditEntry(env, { path, type, description: '', local: false, options });
}
