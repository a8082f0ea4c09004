/**
 * The metrics that public rules and dashboards for Vault use (docs/metrics-reference.md names them), with the type and the labels that
 * Vault 2.0.1 gives them on Raft storage. Those of the WAL, `num_entities`, `set_policy`, `by_auth` and `by_ttl` are as the dashboards and
 * guides use them.
 */

/** Each entry is a name, followed by its labels. */
type Expected = Readonly<Record<'counter' | 'gauge' | 'summary', readonly string[]>>;

const ofVault = (prefix: string, names: string, labels = ''): readonly string[] =>
  names.split(' ').map((name) => `vault_${prefix}_${name} ${labels}`.trim());

export const ON_EVERY_NODE: Expected = {
  counter: ['process_cpu_seconds_total', 'vault_core_response_status_code code type'],
  gauge: [
    ...['max_fds', 'open_fds', 'resident_memory_bytes', 'start_time_seconds'].map(
      (name) => `process_${name}`,
    ),
    ...ofVault('runtime', 'alloc_bytes sys_bytes num_goroutines total_gc_pause_ns total_gc_runs'),
    'vault_core_unsealed cluster',
  ],
  summary: ofVault('core', 'leadership_lost leadership_setup_failed step_down'),
};

export const ON_UNSEALED_NODES: Expected = {
  counter: ['vault_raft_state_follower'],
  gauge: [
    ...ofVault('core', 'active performance_standby in_flight_requests', 'cluster'),
    ...ofVault(
      'core_replication',
      'dr_primary dr_secondary performance_primary performance_secondary',
      'cluster',
    ),
    ...ofVault('raft_storage_stats', 'applied_index commit_index fsm_pending term', 'cluster peer_id'),
  ],
  summary: ['vault_barrier_get', 'vault_raft_storage_get', 'vault_runtime_gc_pause_ns'],
};

export const ON_THE_ACTIVE_NODE: Expected = {
  counter: [
    ...ofVault('audit', 'log_request_failure log_response_failure'),
    ...ofVault('cache', 'hit miss'),
    ...ofVault('raft', 'apply state_leader'),
    'vault_expire_lease_expiration cluster namespace',
    'vault_identity_entity_creation auth_method cluster mount_point namespace',
    'vault_secret_lease_creation cluster creation_ttl mount_point namespace secret_engine',
    'vault_token_create_root',
    'vault_token_creation auth_method cluster creation_ttl mount_point namespace token_type',
  ],
  gauge: [
    ...ofVault('autopilot', 'healthy failure_tolerance'),
    ...ofVault('core_mount_table', 'num_entries size', 'cluster local type'),
    ...ofVault('expire', 'num_leases num_irrevocable_leases'),
    ...ofVault('raft_storage_follower', 'applied_index_delta last_heartbeat_ms', 'peer_id'),
    'vault_autopilot_node_healthy node_id',
    'vault_core_locked_users',
    'vault_identity_entity_alias_count auth_method cluster mount_point namespace',
    'vault_identity_entity_count cluster namespace',
    'vault_identity_num_entities',
    'vault_raft_peers',
    'vault_replication_wal_last_wal',
    'vault_secret_kv_count cluster mount_point namespace',
    'vault_token_count cluster namespace',
    'vault_token_count_by_auth auth_method cluster namespace',
    'vault_token_count_by_policy cluster namespace policy',
    'vault_token_count_by_ttl cluster creation_ttl namespace',
  ],
  summary: [
    ...ofVault('audit', 'log_request log_response'),
    ...ofVault('barrier', 'put list delete'),
    ...ofVault(
      'core',
      'check_token fetch_acl_and_token handle_request handle_login_request post_unseal unseal',
    ),
    ...ofVault('expire', 'register register_auth renew_token revoke'),
    ...ofVault('policy', 'get_policy set_policy'),
    ...ofVault('raft', 'commitTime leader_lastContact storage_put storage_list storage_delete'),
    ...ofVault('route', 'create_secret_ read_secret_ list_secret_'),
    ...ofVault('token', 'create lookup revoke_tree store'),
    'vault_wal_persistWALs',
  ],
};

/** The entries that a scrape lacks, or has with another type or other labels. */
export function missingIn(scrape: string, ...tables: readonly Expected[]): readonly string[] {
  const found = new Set<string>();
  for (const [, name, type, series = ''] of scrape.matchAll(/^# TYPE (\w+) (\w+)\n(.*)/gm)) {
    const labels = series.match(/\b(?!quantile)\w+(?==")/g) ?? [];
    found.add([type, name, ...labels.sort()].join(' '));
  }
  return tables
    .flatMap((table) => Object.entries(table))
    .flatMap(([type, entries]) => entries.filter((entry) => !found.has(`${type} ${entry}`)));
}
