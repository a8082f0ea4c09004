/** Readiness checks. The API calls their states `go` (pass), `warn` and `stop` (fail). */
import { CHECKS_THAT_REFUSE_PROMOTE, type Check, type CheckState } from '@holdfast/api/failover';

/** The index of a state is the value of its gauge. */
export const CHECK_STATES: readonly CheckState[] = ['go', 'warn', 'stop'];

/**
 * Whether this failed check means that the cluster could not serve. Any failed check keeps automatic failover from arming, but
 * once the primary is lost, only these still stop it.
 */
export function preventsServing({ name }: Check): boolean {
  return CHECKS_THAT_REFUSE_PROMOTE.includes(name) || name === 'storage' || name === 'version';
}

/** One line for each failed check. */
export function failuresIn(checks: readonly Check[]): readonly string[] {
  return checks
    .filter(({ state }) => state === 'stop')
    .map(({ name, subject, reason, remedy }) => `${name}${subject && ` ${subject}`}: ${reason} ${remedy}`);
}
