/** Gauges of the running process, under the names Vault gives to Go's. */
import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';
import { descriptorLimit, openDescriptors } from './descriptors.ts';
import type { MetricsRegistry } from './metrics.ts';

const NS_PER_MS = 1_000_000;

/** Measures at every reading of `registry`. */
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
