/** The conditions (reportable problems) that put a failover or a recovery at risk while the primary serves. */

import {
  ANY_CHECK,
  causesIn,
  type Declaration,
  type FailedCheck,
  type NamedAdvice,
  NODE,
  page,
  STATUS,
  THRESHOLDS,
  warn,
} from './condition.ts';
import {
  commandStep,
  FAILING_OVER,
  NO_FAILOVER,
  NO_REPLICATION,
  REMEDY,
  statusStep,
  WRITES_BLOCKED,
} from './shared-advice.ts';

const NO_RECOVERY = 'Replication also copies a deletion, and only a backup can undo one.';
const MANUAL_FAILOVER_RISK = 'If the primary is lost, an operator may have to fail over.';
/** A fenced cluster serves nothing by design. It has the alert of a replaced primary, or that of a copy. */
const UNLESS_FENCED = 'unless on (instance) vault_core_fenced == 1';
const TOKEN_LEFT = 'holdfast_on_call_token_expiry_time - time()';
const UNPROTECTED = { ...NO_REPLICATION, unprotected: 'set' } as const;
const SECONDARY_SECTION = { section: 'the-dr-secondary-is-behind-or-not-ready' } as const;
const NOT_READY = {
  ...SECONDARY_SECTION,
  kind: 'readiness',
  risk: 'A failover may fail, or lose data.',
} as const;
/** Declares the next step of a condition that a check finds, and that has no other. */
const byCheck = (ofCheck: (check: FailedCheck) => NamedAdvice) => ({
  next: ofCheck(ANY_CHECK).next,
  ofCheck,
});
const CHECK_ADVICE = { ...NOT_READY, ...byCheck(REMEDY) };
/** Advice for plugin checks. The check's remedy already names the node, which may belong to the other site. */
const PLUGIN_CHECK_ADVICE = {
  ...NOT_READY,
  ...byCheck(({ remedy }) => ({ next: remedy })),
  section: 'a-plugin-fails',
} as const;
const LINK_DOWN = {
  ...SECONDARY_SECTION,
  kind: 'link-down',
  risk: NO_FAILOVER,
  next: commandStep(
    'doctor',
    'Do not fail over. A start or an election takes seconds. If this lasts, find out where the link fails.',
  ),
} as const;

export const REPLICATION_CONDITIONS = {
  'writes-blocked': {
    severity: 'stop',
    kind: 'writes-blocked',
    risk: 'Writes and logins fail.',
    next: commandStep(
      'doctor',
      'Bring back the DR secondary or its link. If that takes too long and it was not promoted, suspend the requirement as the runbook describes.',
    ),
    section: 'the-primary-refuses-writes',
    // Blocked writes are expected only on a primary that is being replaced.
    causes: {
      ...causesIn('site', 'split-brain', 'fenced'),
      ...causesIn('peer', 'failover-pending', 'old-primary-away'),
    },
    alerts: page('WritesBlocked', '30s', {
      expr: `${WRITES_BLOCKED} ${UNLESS_FENCED}`,
      summary: `${NODE} refuses writes, because its write lease or synchronous mode lacks a DR secondary: ${STATUS}`,
    }),
  },
  /** No DR secondary is caught up. `link-down` and `secondary-behind` apply while another secondary is caught up. */
  unprotected: {
    ...LINK_DOWN,
    causes: NO_REPLICATION,
    alerts: page('PrimaryUnprotected', '2m', {
      expr: `vault_replication_dr_protected == 0 ${UNLESS_FENCED}`,
      summary: `No DR secondary of ${NODE} is connected and caught up, so a failover would lose writes: ${STATUS}`,
    }),
  },
  'link-down': {
    ...LINK_DOWN,
    ofCheck: (check) => ({ ...NOT_READY, ...REMEDY(check) }),
    causes: UNPROTECTED,
    alerts: [
      page('SourceNeedsKeys', '5m', {
        expr: 'vault_replication_dr_source_needs_keys == 1',
        summary: `The warm standby ${NODE} gets no updates until the key holders of its source run 'holdfast operator dr source key'`,
      }),
      warn('LinkDown', '2m', {
        expr: 'vault_replication_dr_connected == 0',
        summary: `The DR secondary ${NODE} gets no updates: ${STATUS}`,
      }),
    ],
  },
  'secondary-behind': {
    ...SECONDARY_SECTION,
    kind: 'secondary-behind',
    risk: NO_FAILOVER,
    next: commandStep(
      'doctor',
      'It catches up by itself. If the lag keeps growing, check its network and disks.',
    ),
    ofCheck: (check) => ({ ...NOT_READY, ...REMEDY(check) }),
    causes: UNPROTECTED,
    alerts: warn('StandbyBehind', '2m', {
      expr: 'vault_replication_dr_lag_seconds > 30 unless vault_replication_dr_lag_seconds <= 30 + 2 * vault_replication_dr_snapshot_interval_seconds',
      summary: `The DR secondary ${NODE} has a replication lag (RPO) of {{ $value }} s: ${STATUS}`,
    }),
  },
  /** Every check that belongs to no other condition. */
  'not-ready': {
    ...CHECK_ADVICE,
    ofFault: {
      risk: 'This DR secondary cannot take over.',
      next: statusStep('Read the cause in the status of that cluster.'),
      alert: 'HoldfastStandbyCannotTakeOver',
    },
    alerts: page('StandbyCannotTakeOver', '5m', {
      expr: `(vault_replication_dr_checks_stop > 0 or vault_replication_dr_can_take_over == 0) ${UNLESS_FENCED}`,
      summary: `${NODE} fails a failover readiness check: ${STATUS}`,
      causes: {
        ...FAILING_OVER,
        ...causesIn('site', 'no-audit-device', 'writes-refused', 'damage', 'commits', 'version'),
        ...causesIn('site', 'certificate-expired', 'link-down'),
      },
    }),
  },
  version: {
    ...CHECK_ADVICE,
    alerts: page('SecondaryTooOld', '5m', {
      expr: 'vault_replication_dr_check{check="version"} == 2',
      summary: `A DR secondary in the replication set of ${NODE} runs a version too old to serve all data: see 'holdfast operator dr readiness'`,
    }),
  },
  plugins: {
    ...PLUGIN_CHECK_ADVICE,
    risk: 'The mounts of that plugin are unavailable while that node is active.',
    alerts: warn('PluginBinaryUnusable', '10m', {
      expr: 'vault_plugin_unusable_binaries > 0',
      summary: `${NODE} cannot run {{ $value }} registered plugins, whose mounts are unavailable while it is active: see 'holdfast operator dr readiness'`,
    }),
  },
  'calls-interrupted': {
    ...PLUGIN_CHECK_ADVICE,
    risk: 'A rotated credential may no longer work.',
  },
  'safety-suspended': {
    ...CHECK_ADVICE,
    causes: UNPROTECTED,
    alerts: warn('SafetySuspended', '1h', {
      expr: 'vault_replication_dr_safety_suspended == 1',
      summary: `Synchronous mode and the write lease of ${NODE} are still suspended`,
    }),
  },
  'drill-due': {
    ...NOT_READY,
    ...byCheck((check) => ({ next: { text: REMEDY(check).next, page: ['Open drills', 'dr/drills'] } })),
  },
  'recovery-keys-untested': CHECK_ADVICE,
  /** The doctor finds that nodes differ from each other, or from their files. */
  drift: CHECK_ADVICE,
  witness: {
    kind: 'witness',
    risk: MANUAL_FAILOVER_RISK,
    ...byCheck(({ remedy }) => ({
      next: commandStep('doctor', `${remedy} The doctor tries it from each node.`),
    })),
    section: 'automatic-failover-is-not-armed',
    causes: { 'writes-blocked': 'site' },
    alerts: page('WitnessUnreachable', '2m', {
      expr: 'vault_replication_dr_witness_reachable == 0',
      summary: `${NODE} cannot use the witness, so the loss of either cluster would be an outage: run 'holdfast operator dr doctor'`,
    }),
  },
  'not-armed': {
    kind: 'not-armed',
    risk: MANUAL_FAILOVER_RISK,
    next: commandStep('auto-failover status', 'It arms itself once that cause is gone. Read the details.'),
    section: 'automatic-failover-is-not-armed',
    causes: { ...UNPROTECTED, witness: 'set' },
    alerts: warn('AutoFailoverNotArmed', '10m', {
      expr: 'vault_replication_dr_auto_failover_armed == 0',
      summary: `Automatic failover is not armed on ${NODE}: see 'holdfast operator dr auto-failover status'`,
    }),
  },
  'no-secondary': {
    ...SECONDARY_SECTION,
    kind: 'no-secondary',
    risk: 'No other cluster can take over if this one is lost.',
    next: {
      text: 'Have an administrator add a DR secondary.',
      page: ['Protect this cluster', 'tasks/dr-secondary'],
    },
  },
  backup: {
    kind: 'backups',
    risk: NO_RECOVERY,
    next: 'Correct that error at the backup destination. The server retries by itself, and the runbook shows how to retry at once.',
    section: 'backups-are-failing',
    ofCheck: (check) => ({ next: { text: REMEDY(check).next, page: ['Open backups', 'backups'] } }),
    ofFault: {
      next: statusStep('Read the error in the status of that cluster.'),
      alert: 'HoldfastBackupFailing',
    },
    alerts: [
      warn('BackupFailing', '15m', {
        expr: 'holdfast_backup_failing == 1 or holdfast_backup_destination_unknown == 1',
        summary: `The backup {{ $labels.name }} or its restore test is failing: ${STATUS}`,
      }),
      warn('BackupProofStale', '15m', {
        expr: 'holdfast_backup_proof_overdue == 1',
        summary:
          "The backup {{ $labels.name }} has not passed a restore test for two intervals: run 'holdfast operator dr backup verify'",
      }),
    ],
  },
  'no-backup': {
    kind: 'no-backup',
    risk: NO_RECOVERY,
    next: {
      text: 'Have an administrator schedule backups to a destination that all nodes share.',
      page: ['Schedule backups', 'tasks/backups'],
    },
    section: 'backups-are-failing',
  },
  token: {
    kind: 'token',
    risk: 'After that, a failover needs a quorum of key holders.',
    next: {
      text: 'Have an administrator create a new one with their own token, and with your name in -display-name.',
      command: 'token create',
    },
    section: 'the-on-call-token',
    alerts: [
      page('OnCallTokenExpiring', '10m', {
        expr: `${TOKEN_LEFT} < 86400`,
        summary: `The last on-call token of ${NODE} expires within a day, has expired or was revoked: a failover needs a valid one`,
      }),
      warn('OnCallTokenRenewalDue', '10m', {
        expr: `${TOKEN_LEFT} < ${THRESHOLDS.tokenSeconds} >= 86400`,
        summary: `The last on-call token of ${NODE} expires in {{ $value | humanizeDuration }}: replace it`,
      }),
    ],
  },
  'performance-fenced': {
    risk: 'Shared writes fail there.',
    next: 'Rejoin it to the new performance primary, as the runbook describes.',
    alerts: page('PerformancePrimaryFenced', '', {
      expr: 'vault_replication_performance_fenced == 1',
      summary: `${NODE} is fenced because a performance secondary was promoted: rejoin it with update-primary`,
    }),
  },
  'performance-link': {
    risk: 'Shared writes fail there, and reads may be stale.',
    next: 'Check whether the performance primary serves, and repair the link.',
    alerts: [
      page('PerformanceLinkDown', '1m', {
        expr: 'vault_replication_performance_connected == 0',
        summary: `The performance secondary ${NODE} has no link to its primary: it refuses shared writes and serves stale data`,
      }),
      warn('PerformanceSecondaryBehind', '2m', {
        expr: 'vault_replication_performance_lag_seconds > 30',
        summary: `The shared data of ${NODE} is up to {{ $value }} s old`,
      }),
    ],
  },
  unchecked: {
    severity: 'unknown',
    kind: 'unchecked',
    risk: 'Unknown.',
    next: 'Correct the error, or ask another node.',
    section: 'a-node-is-down',
    alerts: page('NotScraped', '5m', {
      expr: 'absent(up{job="holdfast"})',
      summary: 'Prometheus has no target in the job holdfast, so no other rule can fire',
    }),
  },
} as const satisfies Record<string, Declaration>;
