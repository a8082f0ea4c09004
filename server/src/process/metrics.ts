/**
 * The server's metrics: counters, gauges and summaries by name and labels, aggregated in intervals of ten
 * seconds as Vault's in-memory sink does, and shown in two forms (prometheus-text.ts, metrics-json.ts).
 */
import type { Clock, Labels, Metrics } from '@holdfast/core/base/env';
import type { Release } from '@holdfast/core/base/shares';
import { chooserOf, overflowOf, SeriesBudget } from './series-budget.ts';

/** Width of an aggregation interval, ms (go-metrics in Vault: 10 s). */
export const METRICS_INTERVAL_MS = 10_000;
/** Most values per interval kept for quantiles; the newest win. */
const QUANTILE_VALUES_MAX = 512;

/** Sums over one interval or over the life of a series. */
export type Aggregate = {
  count: number;
  sum: number;
  sumOfSquares: number;
  min: number;
  max: number;
};

export type Series = {
  readonly kind: 'counter' | 'gauge' | 'sample';
  readonly name: string;
  readonly labels: Labels;
  /** The name under which it is reported, whatever the prefix is. */
  readonly source: string;
  /** An upper bound on the time of the last report. It is monotonic, because a step of the wall clock must not expire a series. */
  updated: number;
  /** Gauges: the last value. */
  value: number;
  readonly total: Aggregate;
  /** Number of the interval that `current` belongs to. */
  interval: number;
  current: Aggregate;
  /** The interval before `current`, when the series was reported in it. */
  previous: Aggregate | undefined;
  currentValues: number[];
  previousValues: number[];
};

/** One report of a metric, under the name and labels that are shown. */
export type Measurement = Pick<Series, 'kind' | 'name' | 'labels'> & { readonly value: number };

/**
 * `prefix_filter` and `filter_default`. The longest prefix that matches a name decides, and between two equal ones the blocking
 * rule wins.
 */
export type MetricsFilter = {
  readonly rules: readonly { readonly prefix: string; readonly keeps: boolean }[];
  readonly keepsOthers: boolean;
};

export type MetricsRegistry = Metrics & {
  /** All live series, by name and then labels, with intervals advanced to the current time. */
  series(): readonly Series[];
  /** The series that were reported as `source`, for a function of `onRead`. */
  peek(source: string): readonly Series[];
  /** Number of the running interval since 1970. */
  interval(): number;
  /** Exposes a series from now on, even before its first report and however long it has none. */
  declare(kind: 'counter' | 'sample', name: string, labels?: Labels): void;
  /** Calls `follow` with each sample of `name`. */
  onSample(name: string, follow: (value: number) => void): void;
  /** Runs before every reading, to report gauges that cost something to measure. */
  onRead(collect: () => void): void;
  /** Runs those functions without a reading. */
  collect(): void;
  /** Calls `push` with every measurement from now on. */
  onRecord(push: (measurement: Measurement) => void): void;
};

/** Metrics that Vault labels with the cluster's name: dashboards list clusters by them. */
const OF_CLUSTER =
  /^vault\.(core\.(unsealed|active|fenced|performance_standby|in_flight_requests|mount_table|replication)|token\.(count|creation)|identity\.entity|secret|expire\.lease_expiration|raft_storage\.stats)(\.|$)/;

/** Counts the measurements that got no series of their own. */
export const OVERFLOWS = 'holdfast.metrics.overflow';

/** Gauges outlive shorter retention times: some are set every ten minutes, and a usual retention is 30 s. */
const GAUGE_RETENTION_MS_MIN = 1_200_000;

/**
 * Creates the registry. A process serves one cluster. Its name arrives as the label `cluster` of one of the cluster's metrics,
 * and from then on applies to all of them, so no stale series remains when it becomes known.
 *
 * A slash in a name is shown as a hyphen. `prefix` replaces the leading "vault" of every name (`telemetry.metrics_prefix`). A series that was not reported for
 * `retentionMs` is dropped (`prometheus_retention_time`); 0 keeps it forever. Every series has `labels` after its own.
 */
export function createMetrics(options: {
  readonly clock: Clock;
  readonly prefix?: string;
  readonly retentionMs?: number;
  readonly filter?: MetricsFilter | undefined;
  readonly labels?: Labels;
  /** The cluster's name until one is reported, and a callback for a new one. */
  readonly cluster?: { readonly name: string; changed(name: string): void };
}): MetricsRegistry {
  const { clock, prefix = 'vault', retentionMs = 0, filter, labels: common = {} } = options;
  const all = new Map<string, Series>();
  const budget = new SeriesBudget();
  const places = new Map<string, Release>();
  /** The series of `all` without labels, by name alone: each request reports several. */
  const plain = new Map<string, Series>();
  const ofCluster = new WeakSet<Series>();
  /** The same for frozen labels, by their identity. */
  let labelled = new WeakMap<Labels, Series>();
  const declared = new Set<Series | undefined>();
  const followers = new Map<string, (value: number) => void>();
  const forget = (id: string): void => {
    all.delete(id);
    places.get(id)?.();
    places.delete(id);
    plain.clear();
    labelled = new WeakMap();
  };
  let cluster = options.cluster?.name ?? '';
  const withoutCluster = ({ cluster: named = '', ...others }: Labels): Labels => {
    if (named !== cluster) options.cluster?.changed(named);
    cluster = named;
    return others;
  };
  const collectors: (() => void)[] = [];
  const collect = (): void => {
    for (const collector of collectors) collector();
  };
  let push: ((measurement: Measurement) => void) | undefined;
  const shown = (name: string) =>
    (prefix === 'vault' ? name : name.replace(/^vault(?=\.|$)/, prefix)).replaceAll('/', '-');
  const keeps = filter && compileFilter(filter);

  const interval = (): number => Math.floor(clock.now() / METRICS_INTERVAL_MS);
  const find = (kind: Series['kind'], name: string, labels: Labels): Series | undefined => {
    const id = seriesId(kind, name.replaceAll('/', '-'), labels);
    let series = all.get(id);
    if (series === undefined) {
      const place = budget.take(name, labels);
      if (place === undefined) return undefined;
      places.set(id, place);
      series = newSeries(kind, name, shown(name), { ...labels, ...common }, interval());
      if (OF_CLUSTER.test(name)) ofCluster.add(series);
      all.set(id, series);
    }
    return series;
  };
  const findPlain = (kind: Series['kind'], name: string): Series | undefined => {
    const known = plain.get(name);
    if (known?.kind === kind) return known;
    const series = find(kind, name, {});
    if (series?.source === name) plain.set(name, series);
    return series;
  };
  const findLabelled = (kind: Series['kind'], name: string, labels: Labels): Series | undefined => {
    const known = labelled.get(labels);
    if (known?.source === name && known.kind === kind) return known;
    const series = find(kind, name, labels);
    if (series !== undefined && Object.isFrozen(labels)) labelled.set(labels, series);
    return series;
  };
  const record = (kind: Series['kind'], name: string, value: number, given?: Labels, count = 1): void => {
    if (!Number.isFinite(value) || keeps?.(shown(name)) === false) return;
    const labels = given && 'cluster' in given && OF_CLUSTER.test(name) ? withoutCluster(given) : given;
    const series = labels === undefined ? findPlain(kind, name) : findLabelled(kind, name, labels);
    if (series === undefined) {
      overflow(kind, name, value, labels ?? {}, count);
      return;
    }
    advanceInterval(series, interval());
    if (series.current.count === 0) series.updated = clock.monotonic() + METRICS_INTERVAL_MS;
    series.value = value;
    add(series.total, value, count);
    add(series.current, value, count);
    if (kind === 'sample') keep(series, value);
    if (push === undefined) return;
    // The order of the labels is a part of the name for statsd, and Vault has the cluster after the metric's own.
    const pushed = ofCluster.has(series) ? { ...labels, cluster, ...common } : series.labels;
    for (let i = 0; i < count; i++) push({ kind, name: series.name, value, labels: pushed });
  };
  /** Gauges cannot be added up, so they are only counted. */
  const overflow = (
    kind: Series['kind'],
    name: string,
    value: number,
    labels: Labels,
    count: number,
  ): void => {
    if (name !== OVERFLOWS) record('counter', OVERFLOWS, 1);
    if (kind === 'gauge' || chooserOf(name, labels) === undefined) return;
    const folded = overflowOf(name, labels);
    record(kind, folded.name, value, folded.labels, count);
  };
  return {
    increment: (name, by = 1, labels) => record('counter', name, by, labels),
    gauge: (name, value, labels) => record('gauge', name, value, labels),
    sample(name, value, labels, count) {
      record('sample', name, value, labels, count);
      followers.get(name)?.(value);
    },
    withdraw(names, labels = {}) {
      const wanted = Object.entries(labels);
      for (const [id, series] of all) {
        const isNamed = series.kind === 'gauge' && names.test(series.source);
        if (isNamed && wanted.every(([label, value]) => series.labels[label] === value)) forget(id);
      }
    },
    declare(kind, name, labels = {}) {
      if (keeps?.(shown(name)) !== false) declared.add(find(kind, name, labels));
    },
    onSample: (name, follow) => {
      followers.set(name, follow);
    },
    interval,
    onRead: (collector) => {
      collectors.push(collector);
    },
    collect,
    peek: (source) => [...all.values()].filter((series) => series.source === source),
    onRecord: (receiver) => {
      push = receiver;
    },
    series() {
      collect();
      const now = clock.monotonic();
      for (const [id, series] of all) {
        const kept = series.kind === 'gauge' ? Math.max(retentionMs, GAUGE_RETENTION_MS_MIN) : retentionMs;
        if (retentionMs > 0 && now - series.updated >= kept && !declared.has(series)) forget(id);
        else advanceInterval(series, interval());
      }
      const sorted = [...all.entries()].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, series]) => series);
      return sorted.map((series) =>
        ofCluster.has(series) ? { ...series, labels: { cluster, ...series.labels } } : series,
      );
    },
  };
}

function compileFilter({ rules, keepsOthers }: MetricsFilter): (name: string) => boolean {
  const ordered = rules.toSorted(
    (a, b) => b.prefix.length - a.prefix.length || Number(a.keeps) - Number(b.keeps),
  );
  return (name) => ordered.find(({ prefix }) => name.startsWith(prefix))?.keeps ?? keepsOthers;
}

function seriesId(kind: Series['kind'], name: string, labels: Labels): string {
  const names = Object.keys(labels).sort();
  return JSON.stringify([name, kind, ...names.map((label) => [label, labels[label]])]);
}

function newSeries(
  kind: Series['kind'],
  source: string,
  name: string,
  labels: Labels,
  interval: number,
): Series {
  return {
    kind,
    name,
    labels,
    source,
    updated: 0,
    value: 0,
    total: emptyAggregate(),
    interval,
    current: emptyAggregate(),
    previous: undefined,
    currentValues: [],
    previousValues: [],
  };
}

function emptyAggregate(): Aggregate {
  return { count: 0, sum: 0, sumOfSquares: 0, min: 0, max: 0 };
}

function add(aggregate: Aggregate, value: number, count: number): void {
  aggregate.min = aggregate.count === 0 ? value : Math.min(aggregate.min, value);
  aggregate.max = aggregate.count === 0 ? value : Math.max(aggregate.max, value);
  aggregate.count += count;
  aggregate.sum += count * value;
  aggregate.sumOfSquares += count * value * value;
}

function keep(series: Series, value: number): void {
  const values = series.currentValues;
  if (values.length < QUANTILE_VALUES_MAX) values.push(value);
  else values[series.current.count % QUANTILE_VALUES_MAX] = value;
}

function advanceInterval(series: Series, interval: number): void {
  if (series.interval === interval) return;
  const next = interval === series.interval + 1;
  series.previous = next && series.current.count > 0 ? series.current : undefined;
  series.previousValues = next ? series.currentValues : [];
  series.current = emptyAggregate();
  series.currentValues = [];
  series.interval = interval;
}
