/**
 * The one scale of severity, for checks, conditions and alerts. Readiness and the doctor show its values as they are. The status,
 * Prometheus and `operator diagnose` have their own spelling of them.
 */

/** Worst first. `stop`: it fails. `unknown`: it could not be checked. `go`: it passes. `skipped`: the feature is not in use. */
export const SEVERITIES = ['stop', 'warn', 'unknown', 'go', 'skipped'] as const;
export type Severity = (typeof SEVERITIES)[number];

export const IN_STATUS = { stop: 'critical', warn: 'warning', unknown: 'unknown', go: 'ok' } as const;
export const IN_ALERTS = { stop: 'page', warn: 'warn' } as const;
export const IN_DIAGNOSE = { stop: 'fail', warn: 'warn', go: 'ok', skipped: 'skipped' } as const;

type Rated<State extends Severity = Severity> = { readonly state: State };

/** Orders two results, the worse one first. */
export function bySeverity(one: Rated, other: Rated): number {
  return SEVERITIES.indexOf(one.state) - SEVERITIES.indexOf(other.state);
}

export function worstOf<State extends Severity>(results: readonly Rated<State>[]): State | 'go' {
  return results.filter(isFinding).toSorted(bySeverity)[0]?.state ?? 'go';
}

/** Whether a check has neither passed nor been skipped. */
export function isFinding({ state }: Rated): boolean {
  return state !== 'go' && state !== 'skipped';
}
