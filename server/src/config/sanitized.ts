/** The configuration as `sys/config/state/sanitized` shows it: Vault's field names, nothing secret. */
import { hostPortText } from './address.ts';
import type { SealsConfig } from './seal-stanza.ts';
import type { ServerConfig } from './server-config.ts';
import type { CollectorConfig } from './telemetry-stanza.ts';

export function sanitizedState(config: Omit<ServerConfig, 'sanitized'>): Readonly<Record<string, unknown>> {
  const { storage, plugins } = config;
  return {
    api_addr: config.apiAddr,
    cache_size: 0,
    cluster_addr: config.clusterAddr,
    cluster_cipher_suites: '',
    cluster_name: config.clusterName ?? '',
    default_lease_ttl: config.defaultLeaseTtlMs / 1000,
    default_max_request_duration: config.defaultMaxRequestMs / 1000,
    disable_cache: false,
    disable_clustering: config.disableClustering,
    disable_indexing: false,
    disable_mlock: true,
    disable_performance_standby: !config.performanceStandby,
    disable_printable_check: false,
    disable_sealwrap: true,
    disable_sentinel_trace: true,
    enable_response_header_hostname: config.responseHeaderHostname,
    enable_response_header_raft_node_id: config.responseHeaderRaftNodeId,
    enable_ui: config.ui,
    enable_unauthenticated_access: config.unauthenticatedAccess,
    ...(config.hooks && { hooks: config.hooks.map(({ events, name, type }) => ({ events, name, type })) }),
    introspection_endpoint: false,
    listeners: config.listeners.map((listener) => ({ type: listener.endpoint.type, config: listener.raw })),
    log_format: config.log.format,
    log_level: config.log.level,
    log_requests_level: '',
    max_lease_ttl: config.maxLeaseTtlMs / 1000,
    pid_file: config.pidFile ?? '',
    plugin_directory: plugins?.directory ?? '',
    ...(plugins && {
      plugin_file_permissions: plugins.mode ?? 0,
      plugin_file_uid: plugins.uid ?? 0,
      plugin_tmpdir: plugins.tmpdir ?? '',
    }),
    ...(config.siteAddr !== undefined && { site_addr: config.siteAddr }),
    ...(config.publicAddr !== undefined && { public_addr: config.publicAddr }),
    raw_storage_endpoint: config.rawStorageEndpoint,
    ...(config.apiLevel !== undefined && { vault_api_level: config.apiLevel }),
    ...(config.requestWorkers !== undefined && { request_workers: config.requestWorkers }),
    ...(config.sharesCredentials && { allow_server_credentials_in_namespaces: true }),
    ...(config.strictParsing && { strict_parsing: true }),
    ...(config.seals.multiseal && { enable_multiseal: true }),
    seals: sanitizedSeals(config.seals),
    ...(config.registration && { service_registration: { type: config.registration.type } }),
    storage: {
      cluster_addr: config.clusterAddr,
      disable_clustering: config.disableClustering,
      redirect_addr: config.apiAddr,
      type: storage.type,
    },
    telemetry: {
      ...Object.fromEntries(config.telemetry.collectors.flatMap(collectorFields)),
      disable_hostname: config.telemetry.disableHostname,
      metrics_prefix: config.telemetry.prefix === 'vault' ? '' : config.telemetry.prefix,
      // Go prints a duration as nanoseconds.
      prometheus_retention_time: config.telemetry.prometheusRetentionMs * 1_000_000,
    },
    ...(config.witness && { witness: { type: config.witness.type, location: config.witness.location } }),
  };
}

function collectorFields(collector: CollectorConfig): readonly (readonly [string, unknown])[] {
  const { address } = collector;
  const text = 'path' in address ? `unix://${address.path}` : hostPortText(address);
  if (collector.protocol !== 'dogstatsd') return [[`${collector.protocol}_address`, text]];
  return [
    ['dogstatsd_addr', text],
    ['dogstatsd_tags', collector.tags],
  ];
}

function sanitizedSeals({ seals }: SealsConfig): readonly object[] {
  const shamir = seals.every(({ disabled }) => disabled) ? [{ disabled: false, type: 'shamir' }] : [];
  return [
    ...seals.map(({ disabled, name, priority, type }) => ({ disabled, name, priority, type })),
    ...shamir,
  ];
}
