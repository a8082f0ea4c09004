/** The checks of readiness and the doctor. Each builds its own results, and gives one that has not passed its condition. */
import type { Code } from './conditions/table.ts';
import type { Check } from './failover.ts';

export const LINK = check('link', 'link-down');
export const WRITES = check('link', 'safety-suspended', 'writes-blocked').of('writes');
export const EPOCH = check('epoch', 'secondary-behind');
export const LAG = check('lag', 'secondary-behind');
export const LOST_WRITES = check('lag', 'lost-writes').of('lost writes');
export const EQUALITY = check('equality', 'secondary-behind');
export const SEAL = check('seal', 'seal');
export const KEYS = check('keys', 'not-ready');
export const CLOCK = check('clock', 'not-ready');
export const VERSION = check('version', 'version');
export const DISK = check('disk', 'disk-filling', 'writes-refused');
export const CERTIFICATE = check('certificate', 'certificate', 'certificate-expired');
export const AUDIT = check('audit', 'audit', 'no-audit-device');
export const CLUSTER_PORT = check('cluster-port', 'not-ready');
export const STORAGE = check('storage', 'commits');
export const RAFT = check('storage', 'node-down').of('raft');
export const DRILL = check('drill', 'drill-due');
export const BACKUP = check('backup', 'backup');
export const PLUGINS = check('plugins', 'plugins');
export const CALLS = check('plugins', 'calls-interrupted').of('calls');
export const WITNESS = check('witness', 'witness');
export const AUTO_FAILOVER = check('auto-failover', 'not-armed');

// Only in the readiness of performance replication.
export const PARTIAL = check('partial', 'not-ready');
export const FILTER = check('filter', 'not-ready');
export const MOUNTS = check('mounts', 'not-ready');

// Only in the doctor.
export const NODES = check('nodes', 'node-down');
export const SETTINGS = check('settings', 'drift');
export const CONFIGURATION = check('configuration', 'drift');
export const FILES = check('files', 'drift');
export const CERTIFICATES = check('certificates', 'certificate', 'certificate-expired');
export const NETWORK = check('network', 'link-down');
export const CLOCKS = check('clocks', 'not-ready');
export const BACKUPS = check('backups', 'backup');
export const PUBLIC_ADDRESS = check('public-name', 'public-address');
export const TOKEN = check('token', 'token');
export const READINESS = check('readiness', 'not-ready');

/** `ifStopped` is the condition of a failure, where that differs from the one of a warning. */
function check<Name extends string>(name: Name, code: Code, ifStopped = code) {
  /** Returns the check of one subject, such as a device or a secondary. */
  const of = (subject: string) => ({
    go: (reason: string): Check<Name> => ({ name, subject, state: 'go', reason, remedy: '' }),
    warn: (reason: string, remedy: string): Check<Name> => ({
      name,
      subject,
      state: 'warn',
      reason,
      remedy,
      code,
    }),
    stop: (reason: string, remedy: string): Check<Name> => ({
      name,
      subject,
      state: 'stop',
      reason,
      remedy,
      code: ifStopped,
    }),
    unknown: (reason: string, remedy: string) => ({
      name,
      subject,
      state: 'unknown' as const,
      reason,
      remedy,
      code,
    }),
  });
  return { ...of(''), of };
}
