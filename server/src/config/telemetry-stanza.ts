/** The `telemetry` stanza. */
import type { MetricsFilter } from '../process/metrics.ts';
import { type HostPort, parseHostPort } from './address.ts';
import type { BlockReader } from './block-reader.ts';

/** A collector to which metrics are pushed. */
export type CollectorConfig =
  | { readonly protocol: 'statsd' | 'statsite'; readonly address: HostPort }
  | {
      readonly protocol: 'dogstatsd';
      readonly address: HostPort | { readonly path: string };
      readonly tags: readonly string[];
    };

export type TelemetryConfig = {
  /** 0 switches the Prometheus form off, as in Vault. */
  readonly prometheusRetentionMs: number;
  /** Replaces the leading "vault" of metric names. */
  readonly prefix: string;
  /** Leaves the host name out of the names of gauges for statsd and statsite. */
  readonly disableHostname: boolean;
  /** Every metric has the label `host`. */
  readonly hostnameLabel: boolean;
  /** Undefined keeps all metrics. */
  readonly filter: MetricsFilter | undefined;
  readonly collectors: readonly CollectorConfig[];
};

export const TELEMETRY_DEFAULTS: TelemetryConfig = {
  prometheusRetentionMs: 24 * 3_600_000,
  prefix: 'vault',
  disableHostname: false,
  hostnameLabel: false,
  filter: undefined,
  collectors: [],
};

const STATSD_PORT = 8125;

const NOT_SENT = 'metrics go to Prometheus, statsd, statsite and DogStatsD only';
const ALWAYS = 'the set of metrics and their periods are fixed';

const IGNORED: Readonly<Record<string, string>> = {
  circonus_api_token: NOT_SENT,
  circonus_api_app: NOT_SENT,
  circonus_api_url: NOT_SENT,
  circonus_submission_interval: NOT_SENT,
  circonus_submission_url: NOT_SENT,
  circonus_check_id: NOT_SENT,
  circonus_check_force_metric_activation: NOT_SENT,
  circonus_check_instance_id: NOT_SENT,
  circonus_check_search_tag: NOT_SENT,
  circonus_check_display_name: NOT_SENT,
  circonus_check_tags: NOT_SENT,
  circonus_broker_id: NOT_SENT,
  circonus_broker_select_tag: NOT_SENT,
  stackdriver_project_id: NOT_SENT,
  stackdriver_location: NOT_SENT,
  stackdriver_namespace: NOT_SENT,
  stackdriver_debug_logs: NOT_SENT,
  prometheus: 'the Prometheus format is on unless "prometheus_retention_time" is 0',
  unauthenticated_metrics_access: 'it belongs in the "telemetry" block of a listener',
  usage_gauge_period: ALWAYS,
  maximum_gauge_cardinality: 'the number of series has a fixed limit',
  lease_metrics_epsilon: ALWAYS,
  num_lease_metrics_buckets: ALWAYS,
  add_lease_metrics_namespace_labels: ALWAYS,
  add_mount_point_rollback_metrics: ALWAYS,
  rollback_metrics_include_mount_point: ALWAYS,
};

export function readTelemetry(reader: BlockReader): TelemetryConfig {
  const config: TelemetryConfig = {
    prometheusRetentionMs:
      reader.duration('prometheus_retention_time')?.value ?? TELEMETRY_DEFAULTS.prometheusRetentionMs,
    prefix: reader.string('metrics_prefix')?.value || TELEMETRY_DEFAULTS.prefix,
    disableHostname: reader.bool('disable_hostname')?.value ?? TELEMETRY_DEFAULTS.disableHostname,
    hostnameLabel: reader.bool('enable_hostname_label')?.value ?? TELEMETRY_DEFAULTS.hostnameLabel,
    filter: readFilter(reader),
    collectors: readCollectors(reader),
  };
  for (const [name, why] of Object.entries(IGNORED)) reader.ignored(name, why);
  reader.finish();
  return config;
}

function readFilter(reader: BlockReader): MetricsFilter | undefined {
  const keepsOthers = reader.bool('filter_default')?.value ?? true;
  const given = reader.list('prefix_filter');
  const wrong = given?.value.find((rule) => !/^[+-]/.test(rule));
  if (wrong !== undefined) {
    reader.findings.problem(given?.place, `"prefix_filter": "${wrong}" must begin with "+" or "-"`);
  }
  const rules = (given?.value ?? []).map((rule) => ({ prefix: rule.slice(1), keeps: rule[0] === '+' }));
  return rules.length === 0 && keepsOthers ? undefined : { rules, keepsOthers };
}

function readCollectors(reader: BlockReader): readonly CollectorConfig[] {
  const statsd = readAddress(reader, 'statsd_address');
  const statsite = readAddress(reader, 'statsite_address');
  const [, path] = /^unix(?:gram)?:\/\/(.+)$/.exec(reader.given('dogstatsd_addr')?.value.trim() ?? '') ?? [];
  const dogstatsd = path === undefined ? readAddress(reader, 'dogstatsd_addr') : { path };
  const tags = reader.list('dogstatsd_tags')?.value ?? [];
  return [
    statsd && ({ protocol: 'statsd', address: statsd } as const),
    statsite && ({ protocol: 'statsite', address: statsite } as const),
    dogstatsd && ({ protocol: 'dogstatsd', address: dogstatsd, tags } as const),
  ].filter((collector) => collector !== undefined);
}

function readAddress(reader: BlockReader, name: string): HostPort | undefined {
  const given = reader.given(name);
  if (given === undefined) return undefined;
  // To Go, ":8125" is this machine.
  const address = parseHostPort(given.value.trim().replace(/^:(?=\d+$)/, '127.0.0.1:'), STATSD_PORT);
  if (address !== undefined && address.port > 0) return address;
  reader.findings.problem(given.place, `"${name}" must be host:port, such as "127.0.0.1:${STATSD_PORT}"`);
  return undefined;
}
