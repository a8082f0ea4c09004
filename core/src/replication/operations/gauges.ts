/** Publishes the gauges `vault.replication.<kind>.*`, which the alert rules read. */
import type { Check } from '@holdfast/api/failover';
import { worstOf } from '@holdfast/api/severity';
import type { Metrics } from '../../base/env.ts';
import type { ReplicationKind } from '../skeleton/kind.ts';
import { CHECK_STATES } from './readiness/check.ts';

export type GaugeValues = Readonly<Record<string, number | boolean | null | undefined>>;

export const PUBLISH_INTERVAL_MS = 5000;
/** The value of a gauge that is unknown, or does not apply to this role. */
const UNKNOWN = -1;

export function publishValues(metrics: Metrics, kind: ReplicationKind, values: GaugeValues): void {
  for (const [name, value] of Object.entries(values))
    metrics.gauge(`vault.replication.${kind}.${name}`, Number(value ?? UNKNOWN));
}

/** Publishes the worst state of all `checks`, and of those with each of the `names`. */
export function publishChecks(
  metrics: Metrics,
  kind: ReplicationKind,
  names: readonly string[],
  checks: readonly Check<string>[] = [],
): void {
  const stateOf = (found: typeof checks) =>
    found.length === 0 ? UNKNOWN : CHECK_STATES.indexOf(worstOf(found));
  publishValues(metrics, kind, { verdict: stateOf(checks) });
  for (const check of names) {
    const found = checks.filter(({ name }) => name === check);
    metrics.gauge(`vault.replication.${kind}.check`, stateOf(found), { check });
  }
}
