/** Problems that only a Prometheus alert reports, by condition code. All are warnings, and none pages. */
import { type Alert, causesIn, NODE, warn } from './condition.ts';
import { NO_REPLICATION } from './shared-advice.ts';

export const WARNINGS: Readonly<Record<string, Alert>> = {
  'leadership-unstable': warn('LeadershipUnstable', '', {
    expr: 'increase(vault_core_leadership_lost_count[15m]) > 3 or increase(vault_core_leadership_setup_failed_count[15m]) > 3',
    summary: `${NODE} keeps losing the active role, or failing to take it`,
    causes: causesIn('site', 'quorum', 'no-active-node'),
    next: 'Read the reason in the log. Check the latency of disks and network, and CPU limits.',
  }),
  'on-recovery-keys': warn('OnRecoveryKeys', '5m', {
    expr: 'vault_seal_recovered == 1',
    summary: `${NODE} was unsealed with recovery keys`,
    next: 'Repair its key service, or configure another.',
  }),
  'seal-not-wrapped': warn('SealNotWrapped', '30m', {
    expr: 'vault_seal_fully_wrapped == 0',
    summary: `The root key of ${NODE} is not wrapped under the current key of every seal`,
    next: 'Keep the previous keys, and repair the seal that fails.',
  }),
  'performance-resync': warn('PerformanceResync', '5m', {
    expr: 'vault_replication_performance_partial == 1',
    summary: `${NODE} is still resynchronizing its shared data: see 'holdfast read sys/replication/performance/status'`,
    next: 'Wait. If it makes no progress, check the link to its primary.',
  }),
  'performance-stranded-writes': warn('PerformanceStrandedWrites', '1h', {
    expr: 'vault_replication_performance_stranded_sets > 0',
    summary: `${NODE} keeps shared writes that its primary lacks`,
    next: 'Put them back. Drop the stranded set if you leave any out.',
  }),
  'performance-filter-undecided': warn('PerformanceFilterUndecided', '1m', {
    expr: 'vault_replication_performance_undecided_filters > 0',
    summary: `${NODE} withholds data from a secondary, because it may have lost a paths filter`,
    next: 'Write or delete that filter on the primary.',
  }),
  'performance-purge-pending': warn('PerformancePurgePending', '1h', {
    expr: 'vault_replication_performance_purge_pending > 0',
    summary: `${NODE} still has the data of a filtered mount on disk`,
    next: 'Check its primary, backups, DR secondaries, Raft nodes and disk space.',
  }),
  'performance-mount-conflict': warn('PerformanceMountConflict', '10m', {
    expr: 'vault_replication_performance_check{check="mounts"} > 0',
    summary: `A local mount of ${NODE} hides a shared one: see 'holdfast operator performance readiness'`,
    next: 'Apply the remedy that the readiness check names.',
  }),
  'process-crashing': warn('ProcessCrashing', '', {
    expr: 'increase(vault_raft_etcd_restarts[15m]) > 0 or increase(vault_core_worker_failures[15m]) > 0',
    summary: `The etcd or a request worker of ${NODE} has crashed`,
    next: 'Find the cause in the log, and check the memory and disk of the host.',
  }),
  'node-unfit': warn('NodeUnfit', '1m', {
    expr: 'vault_core_unfit == 1',
    summary: `${NODE} is unfit to serve clients: {{ $labels.cause }}`,
    causes: {
      ...NO_REPLICATION,
      ...causesIn('node', 'no-audit-device', 'writes-refused', 'commits'),
      witness: 'site',
      unprotected: 'set',
    },
    next: 'Ask the node for its status, and repair the cause.',
  }),
  'audit-disk-filling': warn('AuditDiskFilling', '5m', {
    expr: 'vault_audit_disk_free_bytes < 5e9 and vault_audit_disk_free_bytes / vault_audit_disk_size_bytes < 0.15',
    summary: `The disk of the audit log of ${NODE} has {{ $value | humanize1024 }}B left`,
    causes: { 'no-audit-device': 'node' },
    next: 'Free space there, or limit the audit log.',
  }),
  'many-leases': warn('ManyLeases', '10m', {
    expr: 'vault_expire_num_leases > 100000',
    summary: `${NODE} has {{ $value }} leases`,
    next: 'Have the client that logs in for every request reuse its token.',
  }),
  'upkeep-failing': warn('UpkeepFailing', '20m', {
    expr: 'vault_expire_num_irrevocable_leases > 0 or increase(holdfast_database_upkeep_failures[15m]) > 0 or increase(holdfast_ldap_upkeep_failures[15m]) > 0 or increase(holdfast_aws_upkeep_failures[15m]) > 0',
    summary: `${NODE} cannot revoke or rotate credentials in an external system`,
    next: 'Repair the system that the log names, or the credentials of its mount.',
  }),
  'reload-failed': warn('ReloadFailed', '5m', {
    expr: 'holdfast_config_reload_failed == 1',
    summary: `The last reload of ${NODE} failed: it runs with its earlier settings, and may not start again`,
    next: 'Do not restart it. Correct the files that the doctor names, and reload.',
  }),
  'restart-pending': warn('RestartPending', '1h', {
    expr: 'holdfast_config_pending_restart > 0',
    summary: `A changed setting of ${NODE} waits for a restart`,
    next: 'Restart one node at a time, or undo the change and reload.',
  }),
  'registration-failing': warn('RegistrationFailing', '5m', {
    expr: 'holdfast_service_registration_healthy == 0',
    summary: `Kubernetes or Consul does not accept the state of ${NODE}: clients may reach the wrong node`,
    next: 'Check the token and the permissions of the node there.',
  }),
  'few-file-descriptors': warn('FewFileDescriptors', '5m', {
    expr: 'process_open_fds{job="holdfast"} / process_max_fds > 0.8',
    summary: `${NODE} is near its limit of open files`,
    next: 'Look for a client that leaks connections, or raise the limit.',
  }),
  'data-repaired': warn('DataRepaired', '', {
    expr: 'increase(vault_storage_repaired_entries[1h]) > 0',
    summary: `${NODE} has repaired damaged entries: its disk is suspect`,
    next: 'Check the disk and memory of the host.',
  }),
  'scrub-overdue': warn('ScrubOverdue', '1h', {
    expr: 'vault_storage_scrub_age_seconds > 172800',
    summary: `${NODE} has not completed a scrub for two days`,
    next: 'Look for its errors in the log, and start a Merkle check.',
  }),
  'backup-window-shrunk': warn('BackupWindowShrunk', '5m', {
    expr: 'holdfast_backup_window_shrunk == 1',
    summary:
      "The backup {{ $labels.name }} has lost part of its recovery window: see 'holdfast operator dr backup status'",
    next: 'Copy the missing files back, or accept the loss.',
  }),
  'backup-not-shared': warn('BackupNotShared', '15m', {
    expr: 'holdfast_backup_window_nodes_without_access > 0 unless holdfast_backup_destination_unknown == 1',
    summary:
      '{{ $value }} nodes cannot read the backup {{ $labels.name }}: an election or a failover would lose its recovery window',
    next: 'Mount the shared directory there, or repair their credentials for the bucket.',
  }),
  'backup-access-unknown': warn('BackupAccessUnknown', '1h', {
    expr: 'holdfast_backup_window_any_node_seconds == -1 and holdfast_backup_window_seconds >= 0',
    summary:
      "It is unknown whether every node can read the backup {{ $labels.name }}: 'holdfast operator dr backup status' names the nodes",
    next: 'Unseal, start or upgrade the node that the backup status names.',
  }),
  'backup-needs-old-keys': warn('BackupNeedsOldKeys', '5m', {
    expr: 'holdfast_backup_window_needs_old_keys == 1',
    summary:
      "The backup {{ $labels.name }} lacks the last rekey: keep the old key shares, and run 'holdfast operator dr backup run'",
    next: 'Keep the old key shares until a new backup has succeeded.',
  }),
};
