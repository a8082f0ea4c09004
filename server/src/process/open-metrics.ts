/** The metrics registry of a server, with the series that it has from its start. */
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';
import { messageOf, undefinedOnError } from '@holdfast/api/values';
import type { Clock, Log } from '@holdfast/core/base/env';
import type { ServerConfig } from '../config/server-config.ts';
import { descriptorLimit, openDescriptors } from './descriptors.ts';
import { createMetrics, type MetricsRegistry, OVERFLOWS } from './metrics.ts';

/** Prometheus detects an increase only in a series that existed before, so these are declared before their first event. */
const COUNTERS = [
  OVERFLOWS,
  'holdfast.audit.entries_truncated',
  'holdfast.audit.over_share',
  'holdfast.audit.refusals_omitted',
  'holdfast.aws.upkeep_failures',
  'holdfast.database.upkeep_failures',
  'holdfast.ldap.upkeep_failures',
  'vault.audit.log_request_failure',
  'vault.audit.log_response_failure',
  'vault.audit.sink.failure',
  'vault.core.requests_shed',
  'vault.ha.rpc.client.forward.errors',
  'vault.replication.dr.key_uses_refused',
  'vault.replication.dr.semi_sync_timeouts',
  'vault.replication.dr.writes_refused',
  'vault.replication.dr.writes_unconfirmed',
  'vault.storage.repaired_entries',
  'vault.storage.writes_refused',
  'vault.token.create_root',
];
const RAFT_COUNTERS = ['vault.raft.etcd.restarts', 'vault.raft.state.follower', 'vault.raft.state.leader'];
const SUMMARIES = [
  'vault.core.handle_login_request',
  'vault.core.handle_request',
  'vault.core.leadership_lost',
  'vault.core.leadership_setup_failed',
  'vault.core.step_down',
];

/** What Vault's metrics call each type of storage. */
const STORAGE_NAMES: Readonly<Record<string, string>> = {
  raft: 'raft-storage',
  postgresql: 'postgres',
  etcd: 'etcd',
};

export function openMetrics(config: ServerConfig, clock: Clock, log: Log): MetricsRegistry {
  const { prefix, filter, prometheusRetentionMs: retentionMs, hostnameLabel } = config.telemetry;
  const labels = hostnameLabel ? { host: hostname() } : {};
  const cluster = cachedClusterName(config, log);
  const registry = createMetrics({ clock, prefix, retentionMs, filter, labels, cluster });
  reportRuntime(registry);
  for (const name of COUNTERS) registry.declare('counter', name);
  for (const name of SUMMARIES) registry.declare('sample', name);
  for (const code of ['500', '503'])
    registry.declare('counter', 'vault.core.response_status_code', { code, type: '5xx' });
  // Unlike a declared counter, this one is also in the JSON form and is pushed while it is 0.
  registry.onRead(() => registry.increment('vault.storage.lost_records', 0));
  reportStorage(registry, config.storage.type);
  return registry;
}

/**
 * Reports the barrier's timings under Vault's names for the storage too. They are measured below the barrier's cache, so they are
 * those of the storage.
 */
function reportStorage(registry: MetricsRegistry, type: string): void {
  const storage = STORAGE_NAMES[type];
  if (storage === undefined) return;
  for (const operation of ['get', 'put', 'list', 'delete']) {
    const name = `vault.${storage}.${operation}`;
    registry.onSample(`vault.barrier.${operation}`, (ms) => registry.sample(name, ms));
  }
  if (type !== 'raft') return;
  for (const name of RAFT_COUNTERS) registry.declare('counter', name);
  registry.onSample('vault.wal.persistWALs', (ms) => {
    registry.increment('vault.raft.apply');
    registry.sample('vault.raft.commitTime', ms);
  });
}

type ClusterName = { readonly name: string; changed(name: string): void };

const FILE = 'cluster-name';
/** Not empty, because rules for Vault select `cluster!=""`. */
const UNKNOWN = 'unknown';

/**
 * Supplies the metrics label `cluster` until the node is first unsealed. A generated cluster name is stored behind the barrier, so
 * the node keeps a plain copy in its storage directory. That is safe: `sys/health` reveals the name to anyone, and only metrics use
 * the copy. Returns the configured or cached name, and a callback that caches a new one.
 */
function cachedClusterName({ clusterName, storage }: ServerConfig, log: Log): ClusterName {
  if (clusterName || storage.kind !== 'embedded')
    return { name: clusterName || UNKNOWN, changed: () => undefined };
  const path = join(storage.path, FILE);
  return {
    name: storedName(path) ?? UNKNOWN,
    changed(name) {
      writeFile(path, `${name}\n`, { mode: 0o600 }).catch((error: unknown) =>
        log.write('warn', 'could not store the cluster name for metrics; the next start retries', {
          reason: messageOf(error),
        }),
      );
    },
  };
}

/** A file that a crash has cut short lacks its line break. */
function storedName(path: string): string | undefined {
  return undefinedOnError(() => /^(.+)\n$/.exec(readFileSync(path, 'utf8'))?.[1]);
}

const NS_PER_MS = 1_000_000;

/** Gauges of the running process, under the names Vault gives to Go's. Measures at every reading of `registry`. */
export function reportRuntime(registry: MetricsRegistry): void {
  const startedMs = performance.timeOrigin;
  let collections = 0;
  let pausedNs = 0;
  registry.onRead(() => {
    const memory = process.memoryUsage();
    const heap = getHeapStatistics();
    registry.gauge('vault.runtime.alloc_bytes', memory.heapUsed);
    registry.gauge('vault.runtime.sys_bytes', memory.rss);
    registry.gauge('vault.runtime.external_bytes', memory.external);
    registry.gauge('vault.runtime.heap_limit_bytes', heap.heap_size_limit);
    registry.gauge('vault.runtime.native_contexts', heap.number_of_native_contexts);
    registry.gauge('vault.runtime.uptime_seconds', process.uptime());
    // Active resources take the place of Go's goroutines: a leak shows in both.
    registry.gauge('vault.runtime.num_goroutines', process.getActiveResourcesInfo().length);
    registry.gauge('vault.runtime.total_gc_runs', collections);
    registry.gauge('vault.runtime.total_gc_pause_ns', pausedNs);
    // Prometheus' own names, which dashboards of any process look for.
    const { user, system } = process.cpuUsage();
    registry.gauge('process.cpu_seconds_total', (user + system) / 1_000_000);
    registry.gauge('process.resident_memory_bytes', memory.rss);
    registry.gauge('process.open_fds', openDescriptors());
    registry.gauge('process.max_fds', descriptorLimit());
    registry.gauge('process.start_time_seconds', startedMs / 1000);
  });
  new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) {
      collections += 1;
      pausedNs += duration * NS_PER_MS;
      registry.sample('vault.runtime.gc_pause_ns', duration * NS_PER_MS);
    }
  }).observe({ entryTypes: ['gc'] });
}
