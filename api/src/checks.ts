/**
 * The checks of readiness and the doctor. One that passes returns `go(reason)`. One that does not returns a finding from a table,
 * with that finding's values. The table declares its rows with `warn`, `stop` and `unknown`.
 */
import type { Code } from './conditions/table.ts';
import type { Check } from './failover.ts';
import type { Severity } from './severity.ts';

/** What a finding says. It has the subject and the condition of its check, unless it names its own. */
export type Words = Pick<Check, 'reason' | 'remedy'> & Partial<Pick<Check, 'subject' | 'code'>>;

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
export const WAY_BACK = CLUSTER_PORT.of('way back');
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

/** Returns `finding(name, values)` for a table. The type of `values` is that which the named row declares. */
export function finderOf<Table extends Record<string, (...values: never) => unknown>>(table: Table) {
  // The compiler does not relate the row of a generic name to its own parameters and result.
  return <Name extends keyof Table>(name: Name, ...values: Parameters<Table[Name]>) =>
    table[name]?.(...(values as never)) as ReturnType<Table[Name]>;
}

/** Returns a pass with the words of `found`, for a measurement that reads the same on both sides of its limit. */
export function passed<Name extends string>(found: Check<Name>): Check<Name> {
  return { name: found.name, subject: found.subject, state: 'go', reason: found.reason, remedy: '' };
}

/** `ifStopped` is the condition of a failure, where that differs from the one of a warning. */
function check<Name extends string>(name: Name, ifWarned: Code, ifStopped = ifWarned) {
  /** Returns the check of one subject, such as a device or a secondary. */
  const of = (ownSubject: string) => {
    const row =
      <State extends Severity>(state: State, ownCode: Code) =>
      <Values extends readonly unknown[]>(wordsOf: (...values: Values) => Words) =>
      (...values: Values) => {
        const { subject = ownSubject, reason, remedy, code = ownCode } = wordsOf(...values);
        return { name, subject, state, reason, remedy, code };
      };
    return {
      go: (reason: string): Check<Name> => ({ name, subject: ownSubject, state: 'go', reason, remedy: '' }),
      warn: row('warn', ifWarned),
      stop: row('stop', ifStopped),
      unknown: row('unknown', ifWarned),
    };
  };
  return { ...of(''), of };
}
