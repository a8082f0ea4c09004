/** The state of this node as gauges, for a scrape or a push. */
import type { Core } from '../kernel/core.ts';
import { standingOf } from './standing.ts';

/** Set at each reading: a gauge that is set when the state changes is not there before the first change. */
export function gaugeState(core: Core): void {
  const { metrics } = core.env;
  const { state, sealed, performanceStandby } = standingOf(core);
  const name = core.identity()?.clusterName ?? core.config.clusterName;
  const labels = name === undefined ? {} : { cluster: name };
  metrics.gauge('vault.core.unsealed', sealed ? 0 : 1, labels);
  // A DR secondary is the active node of its own cluster, as in Vault: being one is no alarm.
  metrics.gauge('vault.core.active', sealed || state === 'fenced' || state === 'standby' ? 0 : 1, labels);
  metrics.gauge('vault.core.fenced', state === 'fenced' ? 1 : 0, labels);
  metrics.gauge('vault.core.performance_standby', performanceStandby ? 1 : 0, labels);
}
