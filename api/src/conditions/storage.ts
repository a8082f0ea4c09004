/** The conditions (reportable problems) of disks, stored data and audit devices. */

import { type Declaration, NODE, page, STATUS, THRESHOLDS, warn } from './condition.ts';
import { REMEDY } from './shared-advice.ts';

const FREE_SPACE =
  'Free space on the data disk of that host, or make its storage writable. No restart is needed.';
const WRITES_FAIL = 'Writes and logins fail there.';

export const STORAGE_CONDITIONS = {
  'no-audit-device': {
    severity: 'stop',
    kind: 'audit',
    risk: 'Every request that the node serves fails.',
    next: 'Free space on the disk of the audit log on that host, or repair its collector.',
    section: 'no-audit-device-works',
    ofCheck: REMEDY,
    alerts: page('AuditFailing', '', {
      expr: 'increase(vault_audit_log_request_failure[5m]) > 0 or increase(vault_audit_log_response_failure[5m]) > 0',
      summary: `Requests to ${NODE} fail because no audit device logs them`,
    }),
  },
  audit: {
    risk: 'Its log lacks entries. Requests fail unless another device works.',
    next: 'Free its disk, or repair its collector. The server log names the device.',
    ofCheck: (check) => ({ ...REMEDY(check), kind: 'audit', section: 'no-audit-device-works' }),
    causes: { 'no-audit-device': 'node' },
    alerts: warn('AuditDeviceFailing', '', {
      expr: 'increase(vault_audit_sink_failure[5m]) > 0',
      summary: `An audit device of ${NODE} is missing entries: the log names it`,
    }),
  },
  'writes-refused': {
    severity: 'stop',
    kind: 'disk',
    risk: WRITES_FAIL,
    next: FREE_SPACE,
    section: 'a-disk-is-full',
    // A node keeps reporting this for 5 minutes after the cause is gone, so it ranks low and does not displace the next step of an
    // incident.
    ofFault: {
      severity: 'warn',
      kind: 'alert',
      risk: 'Writes and logins fail while that lasts.',
      alert: 'HoldfastStorageReadOnly',
    },
    alerts: [
      page('DiskFull', '1m', {
        expr: 'vault_storage_disk_full == 1',
        summary: `The disk of ${NODE} has no room for writes`,
      }),
      page('StorageReadOnly', '', {
        expr: 'increase(vault_storage_writes_refused[5m]) > 0',
        summary: `${NODE} refuses writes because its storage is full or read-only`,
      }),
    ],
  },
  'disk-filling': {
    kind: 'disk',
    risk: 'Writes fail once it is full.',
    next: FREE_SPACE,
    section: 'a-disk-is-full',
    alerts: warn('DiskFilling', '10m', {
      expr: 'vault_storage_disk_free_bytes < 5e9 and vault_storage_disk_free_bytes / vault_storage_disk_size_bytes < 0.15',
      summary: `The disk of ${NODE} has {{ $value | humanize1024 }}B left`,
      causes: { 'writes-refused': 'node' },
    }),
  },
  commits: {
    severity: 'stop',
    kind: 'storage',
    risk: WRITES_FAIL,
    next: 'Check the disk or database of that host, and the server log.',
    section: 'commits-fail-or-hang',
    ofCheck: REMEDY,
    causes: { 'writes-refused': 'node', quorum: 'node', 'no-active-node': 'site' },
    alerts: page('CommitsFailing', '1m', {
      expr: 'vault_core_unfit{cause="commits"} == 1 and on (instance) vault_core_active == 1',
      summary: `The commits of ${NODE} fail or hang, and no other node has taken over: ${STATUS}`,
    }),
  },
  damage: {
    severity: 'stop',
    kind: 'damage',
    risk: 'Requests for the damaged entries fail there until they are repaired.',
    next: {
      text: 'The node repairs itself from an intact copy. If this lasts, list the entries and start another repair.',
      command: 'write',
    },
    section: 'data-corruption',
    ofCheck: REMEDY,
    alerts: [
      page('DataDamaged', '1m', {
        expr: 'vault_storage_damaged == 1',
        summary: `${NODE} has damaged data that no copy has repaired`,
      }),
      warn('RaftNodeDamaged', '1m', {
        expr: 'vault_autopilot_node_damaged == 1 and on (instance) vault_core_active == 1',
        summary:
          "The Raft node {{ $labels.node_id }} has damaged data: see 'holdfast operator raft autopilot state'",
      }),
    ],
  },
  'etcd-corrupt': {
    kind: 'damage',
    risk: 'etcd refuses all requests.',
    next: 'Replace the corrupt etcd member, and clear the alarm.',
    section: 'data-corruption',
    alert: 'HoldfastEtcdCorrupt',
    alerts: page('EtcdCorrupt', '1m', {
      expr: 'vault_etcd_corrupt_alarm == 1',
      summary: `The etcd cluster of ${NODE} has raised its CORRUPT alarm, and refuses requests`,
    }),
  },
  'size-limit': {
    risk: 'Writes fail at the limit.',
    next: 'With Raft storage, look for failed etcd maintenance in the server log. Otherwise retain less WAL.',
    alerts: page('StorageNearLimit', '10m', {
      expr: `vault_etcd_used_bytes / vault_etcd_limit_bytes > ${THRESHOLDS.etcdShare} or vault_etcd_nospace_alarm == 1`,
      summary: `The storage of ${NODE} is near its size limit: delete data or retain less WAL; on Raft, look for failed etcd maintenance in the log`,
    }),
  },
  'writes-lost': {
    risk: 'Clients may read older values than they wrote.',
    next: 'Find the WAL entries in the server log, and follow the runbook.',
    alerts: page('WritesLost', '', {
      expr: 'vault_storage_lost_records > 0',
      summary: `The storage of ${NODE} has lost {{ $value }} acknowledged writes`,
    }),
  },
  copy: {
    kind: 'storage',
    risk: "The original's passwords are not rotated, its leases not revoked, and its backups not continued.",
    next: 'If the original has stopped for good, have an administrator run "holdfast operator dr replace-original".',
    alerts: page('Copy', '15m', {
      expr: 'vault_core_copy == 1',
      summary: `${NODE} is a copy that has not replaced its original: it rotates and revokes nothing of it`,
    }),
  },
  'isolated-copy': {
    kind: 'storage',
    risk: 'Its writes are neither replicated nor backed up.',
    next: 'Unless you are testing a disk image, read raft/isolated in its data directory.',
    alerts: page('IsolatedCopy', '1m', {
      expr: 'vault_storage_isolated == 1',
      summary: `${NODE} is an isolated copy: it has no replication and no backups`,
    }),
  },
} as const satisfies Record<string, Declaration>;
