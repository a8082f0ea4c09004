/** Opens audit devices by type, for core's audit broker. */

import { badRequest } from '@holdfast/core/base/refusal';
import type { OpenDevice } from '@holdfast/core/model/audit/device';
import { type FileRules, openFileDevice, openStream } from './file.ts';
import { discardDevice } from './streams.ts';

/** Returns the opener for this server's device types. It throws Refusal 400 for an unknown type or invalid options. */
export function auditDevices(rules: FileRules): OpenDevice {
  return async (type, options) => {
    if (type === 'socket') return (await import('./sockets/socket.ts')).openSocketDevice(options, rules);
    if (type === 'syslog') return (await import('./sockets/syslog.ts')).openSyslogDevice(options, rules);
    if (type !== 'file') throw badRequest(`unknown backend type: "${type}"`);
    const path = options['file_path'] ?? options['path'];
    if (path === undefined || path === '') throw badRequest('file_path is required');
    switch (path.toLowerCase()) {
      case 'stdout':
      case 'stderr':
        return openStream(path.toLowerCase() === 'stdout' ? 'stdout' : 'stderr', rules);
      case 'discard':
        return discardDevice();
      default:
        return openFileDevice(path, fileMode(options['mode']), rules);
    }
  };
}

const DEFAULT_MODE = 0o600;

/** Permissions from octal text; undefined (from "0000") leaves those of an existing file. */
function fileMode(text: string | undefined): number | undefined {
  if (text === undefined) return DEFAULT_MODE;
  if (!/^[0-7]{1,6}$/.test(text)) throw badRequest('mode must be an octal number');
  const mode = Number.parseInt(text, 8);
  if (mode === 0) return undefined;
  if (mode > 0o777) throw badRequest('file mode does not represent a regular file');
  // An executable log would be a program written by whoever sends requests (CVE-2025-6000).
  if ((mode & 0o111) !== 0) throw badRequest('executable permissions are not allowed for audit files');
  return mode;
}
