/** Every condition (reportable problem) that the status, readiness, the doctor and the Web UI can name, by its stable code. */
import type { Condition } from './condition.ts';
import { FAILOVER_CONDITIONS } from './failover.ts';
import { NODE_CONDITIONS } from './nodes.ts';
import { REPLICATION_CONDITIONS } from './replication.ts';
import { STORAGE_CONDITIONS } from './storage.ts';

const TABLE = {
  ...FAILOVER_CONDITIONS,
  ...REPLICATION_CONDITIONS,
  ...NODE_CONDITIONS,
  ...STORAGE_CONDITIONS,
};

export type Code = keyof typeof TABLE;

/**
 * The table with the default severity and kind filled in. The cast is needed because `Object.fromEntries` loses the type of the
 * keys.
 */
export const CONDITIONS = Object.fromEntries(
  Object.entries(TABLE).map(([code, one]): [string, Condition] => [
    code,
    { severity: 'warn', kind: 'alert', ...one },
  ]),
) as Readonly<Record<Code, Condition>>;
