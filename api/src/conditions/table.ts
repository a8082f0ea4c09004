/** Every condition (reportable problem) that the status, readiness, the doctor and the Web UI can name, by its stable code. */
import type { Condition, NamedAdvice } from './condition.ts';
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

/** The type of the values of each condition that has some. */
type Values = {
  [C in Code as (typeof TABLE)[C] extends { adviceOf: unknown } ? C : never]: (typeof TABLE)[C] extends {
    adviceOf(values: infer Own): unknown;
  }
    ? Own
    : never;
};
export type CodeWithValues = keyof Values;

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

const WITH_VALUES: { readonly [C in CodeWithValues]: { adviceOf(values: Values[C]): NamedAdvice } } = TABLE;

/** Returns the code of a condition, and the advice that names its values. */
export function conditionOf<C extends CodeWithValues>(code: C, values: Values[C]) {
  return { code, ...WITH_VALUES[code].adviceOf(values) };
}
