/** The alert conditions of this node, from the metrics that docs/alerts.yml watches. */
import { THRESHOLDS } from '@holdfast/api/conditions/condition';
import { NODE_FAULTS, type NodeFault } from '@holdfast/api/node-health';
import type { Clock } from '@holdfast/core/base/env';
import { PROXY_IDLE } from './load-balancers.ts';
import type { MetricsRegistry, Series } from './metrics.ts';

/** How long a result is reused. Any client may request it, and computing it walks every series. */
const REUSE_MS = 2000;
const RECENT_MS = 300_000;

/** Returns a function that lists the alert conditions that currently hold. */
export function faultReader(registry: MetricsRegistry, clock: Clock): () => readonly NodeFault[] {
  let last: { readonly time: number; readonly faults: readonly NodeFault[] } | undefined;
  return () => {
    const time = clock.monotonic();
    if (last === undefined || time - last.time >= REUSE_MS)
      last = { time, faults: faultsIn(registry.series(), clock) };
    return last.faults;
  };
}

function faultsIn(all: readonly Series[], clock: Clock): readonly NodeFault[] {
  const named = (name: string) => all.filter(({ source }) => source === name);
  const is = (name: string, wanted: number) => named(name).some(({ value }) => value === wanted);
  const hasRisen = (name: string) =>
    named(name).some(({ total, updated }) => total.sum > 0 && clock.monotonic() - updated < RECENT_MS);
  const expiresWithin = (seconds: number) =>
    named('holdfast.listener.certificate_expiry_time').some(
      ({ value }) => value - clock.now() / 1000 < seconds,
    );
  const responses = named('vault.core.response_status_code');
  // A sealed or fenced node refuses requests by design, and must not warn of them once it is back.
  const errors = serverErrorsIn(responses) - serverErrorsIn(named('holdfast.core.expected_errors'));
  const limit = named('vault.etcd.limit_bytes')[0]?.value ?? Number.POSITIVE_INFINITY;
  const found: Readonly<Record<NodeFault, boolean>> = {
    'etcd-corrupt': is('vault.etcd.corrupt_alarm', 1),
    'size-limit':
      is('vault.etcd.nospace_alarm', 1) ||
      named('vault.etcd.used_bytes').some(({ value }) => value > limit * THRESHOLDS.etcdShare),
    seal: is('vault.seal.can_unseal', 0) || is('vault.seal.healthy', 0),
    hook: is('vault.replication.hook.failing', 1),
    certificate: expiresWithin(THRESHOLDS.certificateSeconds),
    'certificate-expired': expiresWithin(0),
    'public-address': is('vault.replication.dr.public_address_reached', 0),
    'load-balancer': named(PROXY_IDLE).some(({ value }) => value > THRESHOLDS.proxyIdleSeconds),
    'performance-fenced': is('vault.replication.performance.fenced', 1),
    'performance-link': is('vault.replication.performance.connected', 0),
    audit: ['sink.failure', 'log_request_failure', 'log_response_failure'].some((name) =>
      hasRisen(`vault.audit.${name}`),
    ),
    'writes-refused': is('vault.storage.disk.full', 1) || hasRisen('vault.storage.writes_refused'),
    'writes-lost': named('vault.storage.lost_records').some(({ total }) => total.sum > 0),
    requests: errors > Math.max(1, latest(responses) * THRESHOLDS.errorShare),
    'not-ready': is('vault.replication.dr.can_take_over', 0),
    backup: is('holdfast.backup.failing', 1),
  };
  return NODE_FAULTS.filter((fault) => found[fault]);
}

function serverErrorsIn(counters: readonly Series[]): number {
  return latest(counters.filter(({ labels: { code = '' } }) => code.startsWith('5') && code !== '501'));
}

/** The count in the running interval and the one before it. */
function latest(counters: readonly Series[]): number {
  return counters.reduce((sum, { current, previous }) => sum + current.sum + (previous?.sum ?? 0), 0);
}
