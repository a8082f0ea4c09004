/** Every condition (reportable problem) that the status, readiness, the doctor and the Web UI can name, by its stable code. */
import type { CheckPattern, Condition } from './condition.ts';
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

/**
 * The patterns that map a check to its condition, most specific first. The cast is needed because `Object.keys` loses the type of
 * the keys.
 */
const PATTERNS = (Object.keys(TABLE) as Code[])
  .flatMap((code) => (CONDITIONS[code].checks ?? []).map((pattern) => ({ code, pattern })))
  .toSorted((one, other) => Object.keys(other.pattern).length - Object.keys(one.pattern).length);

/** Returns the condition code for a readiness or doctor check that has not passed. */
export function codeOf(check: Partial<CheckPattern>): Code {
  const matches = ({ name, subject = check.subject, state = check.state }: CheckPattern) =>
    name === check.name && subject === check.subject && state === check.state;
  return PATTERNS.find(({ pattern }) => matches(pattern))?.code ?? 'not-ready';
}

/** Adds the code to a check that has not passed, unless it has one. */
export function withCode<T extends CheckPattern & { readonly code?: Code }>(check: T): T {
  return check.state === 'go' || check.state === 'skipped'
    ? check
    : { ...check, code: check.code ?? codeOf(check) };
}
