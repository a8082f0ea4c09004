/**
 * The conditions (reportable problems) that put a failover or a recovery at risk while the primary serves. Each has its status
 * text, next step and Prometheus alerts. `variants` override the advice in special cases, and `causes` are conditions that
 * explain it. Names in braces are filled in when it is reported.
 */

import { causesIn, type Declaration, page, THRESHOLDS, warn } from './condition.ts';
import {
  AFTER_EXPORT,
  commandStep,
  FAILING_OVER,
  NO_FAILOVER,
  NO_REPLICATION,
  NO_SERVICE,
  REMEDY,
  statusStep,
  WRITES_BLOCKED,
} from './shared-advice.ts';

const NO_RECOVERY = 'Replication also copies a deletion, and only a backup can undo one.';
const MANUAL_FAILOVER_RISK = 'If the primary is lost, an operator may have to fail over.';
const TOKEN_LEFT = 'holdfast_on_call_token_expiry_time - time()';
const UNPROTECTED = { ...NO_REPLICATION, unprotected: 'set' } as const;
const SECONDARY_SECTION = { section: 'the-dr-secondary-is-behind-or-not-ready' } as const;
const CHECK_ADVICE = {
  ...SECONDARY_SECTION,
  kind: 'readiness',
  next: REMEDY,
  text: '{reason}',
  risk: 'A failover may fail, or lose data.',
} as const;
/** Advice for plugin checks. The check's remedy already names the node, which may belong to the other site. */
const PLUGIN_CHECK_ADVICE = { ...CHECK_ADVICE, next: '{remedy}', section: 'a-plugin-fails' } as const;
const LINK_DOWN = {
  ...SECONDARY_SECTION,
  kind: 'link-down',
  text: '{primary} serves, but its replication link to {peer} is down.',
  risk: NO_FAILOVER,
  next: commandStep(
    'doctor',
    'Do not fail over. A start or an election takes seconds. If this lasts, find out where the link fails.',
  ),
} as const;
const BEHIND = {
  ...LINK_DOWN,
  kind: 'secondary-behind',
  text: '{peer} is behind {primary}. {reason}',
  next: commandStep(
    'doctor',
    'It catches up by itself. If the lag keeps growing, check its network and disks.',
  ),
} as const;
const CAUGHT_UP_COUNT_ADVICE = {
  kind: 'secondary-behind',
  text: 'DR secondaries of {primary} that have caught up: {count} of {known}.',
  next: commandStep('doctor', 'If this lasts, check the secondaries and their links.'),
} as const;

export const REPLICATION_CONDITIONS = {
  'writes-blocked': {
    severity: 'critical',
    kind: 'writes-blocked',
    text: '{reason}',
    risk: 'Writes and logins fail.',
    next: commandStep(
      'doctor',
      'Bring back the DR secondary or its link. If that takes too long and it was not promoted, suspend the requirement as the runbook describes.',
    ),
    section: 'the-primary-refuses-writes',
    variants: {
      exported: {
        kind: 'primary-down',
        text: 'The data was exported to Vault or OpenBao, and {site} serves no clients.',
        risk: 'Clients that still use it get 503. A failover does not help.',
        next: AFTER_EXPORT,
      },
      lapsed: {
        kind: 'primary-down',
        text: '{site} has lost its write lease, and refuses requests.',
        risk: NO_SERVICE,
        next: 'Start the DR secondary or the witness, or repair the route to either. The primary then resumes by itself, unless it was replaced.',
      },
    },
    // Blocked writes are expected only on a primary that is being replaced.
    causes: {
      ...causesIn('site', 'split-brain', 'fenced'),
      ...causesIn('peer', 'failover-pending', 'old-primary-away'),
    },
    checks: [{ name: 'link', subject: 'writes', state: 'stop' }],
    alerts: page('WritesBlocked', '30s', {
      expr: WRITES_BLOCKED,
      summary:
        '{node} refuses writes, because its write lease or synchronous mode lacks a DR secondary: {status}',
    }),
  },
  /** No DR secondary is caught up. `link-down` and `secondary-behind` apply while another secondary is caught up. */
  unprotected: {
    ...LINK_DOWN,
    variants: { behind: BEHIND, counted: CAUGHT_UP_COUNT_ADVICE },
    causes: NO_REPLICATION,
    alerts: page('PrimaryUnprotected', '2m', {
      expr: 'vault_replication_dr_protected == 0',
      summary:
        'No DR secondary of {node} is connected and caught up, so a failover would lose writes: {status}',
    }),
  },
  'link-down': {
    ...LINK_DOWN,
    variants: { check: CHECK_ADVICE },
    causes: UNPROTECTED,
    checks: [{ name: 'link' }, { name: 'network' }],
    alerts: [
      page('SourceNeedsKeys', '5m', {
        expr: 'vault_replication_dr_source_needs_keys == 1',
        summary:
          "The warm standby {node} gets no updates until the key holders of its source run 'holdfast operator dr source key'",
      }),
      warn('LinkDown', '2m', {
        expr: 'vault_replication_dr_connected == 0',
        summary: 'The DR secondary {node} gets no updates: {status}',
      }),
    ],
  },
  'secondary-behind': {
    ...BEHIND,
    variants: {
      check: CHECK_ADVICE,
      counted: { ...CAUGHT_UP_COUNT_ADVICE, risk: 'The others cannot take over without a loss.' },
    },
    causes: UNPROTECTED,
    checks: [{ name: 'lag' }, { name: 'epoch' }, { name: 'equality' }],
    alerts: warn('StandbyBehind', '2m', {
      expr: 'vault_replication_dr_lag_seconds > 30 unless vault_replication_dr_lag_seconds <= 30 + 2 * vault_replication_dr_snapshot_interval_seconds',
      summary: 'The DR secondary {node} has a replication lag (RPO) of {{ $value }} s: {status}',
    }),
  },
  /** Every check that belongs to no other condition. */
  'not-ready': {
    ...CHECK_ADVICE,
    variants: {
      fault: {
        text: 'A readiness check fails {where}.',
        risk: 'This DR secondary cannot take over.',
        next: statusStep('Read the cause in the status of that cluster.'),
        alert: 'HoldfastStandbyCannotTakeOver',
      },
    },
    alerts: page('StandbyCannotTakeOver', '5m', {
      expr: 'vault_replication_dr_checks_stop > 0 or vault_replication_dr_can_take_over == 0',
      summary: '{node} fails a failover readiness check: {status}',
      causes: {
        ...FAILING_OVER,
        ...causesIn('site', 'no-audit-device', 'writes-refused', 'damage', 'commits', 'version'),
        ...causesIn('site', 'certificate-expired', 'link-down'),
      },
    }),
  },
  version: {
    ...CHECK_ADVICE,
    checks: [{ name: 'version' }],
    alerts: page('SecondaryTooOld', '5m', {
      expr: 'vault_replication_dr_check{check="version"} == 2',
      summary:
        "A DR secondary in the replication set of {node} runs a version too old to serve all data: see 'holdfast operator dr readiness'",
    }),
  },
  plugins: {
    ...PLUGIN_CHECK_ADVICE,
    risk: 'The mounts of that plugin are unavailable while that node is active.',
    checks: [{ name: 'plugins' }],
    alerts: warn('PluginBinaryUnusable', '10m', {
      expr: 'vault_plugin_unusable_binaries > 0',
      summary:
        "{node} cannot run {{ $value }} registered plugins, whose mounts are unavailable while it is active: see 'holdfast operator dr readiness'",
    }),
  },
  'calls-interrupted': {
    ...PLUGIN_CHECK_ADVICE,
    risk: 'A rotated credential may no longer work.',
    checks: [{ name: 'plugins', subject: 'calls' }],
  },
  'safety-suspended': {
    ...CHECK_ADVICE,
    causes: UNPROTECTED,
    checks: [{ name: 'link', subject: 'writes' }],
    alerts: warn('SafetySuspended', '1h', {
      expr: 'vault_replication_dr_safety_suspended == 1',
      summary: 'Synchronous mode and the write lease of {node} are still suspended',
    }),
  },
  'drill-due': {
    ...CHECK_ADVICE,
    next: { text: REMEDY, page: ['Open drills', 'dr/drills'] },
    checks: [{ name: 'drill' }],
  },
  'recovery-keys-untested': CHECK_ADVICE,
  /** The doctor finds that nodes differ from each other, or from their files. */
  drift: { ...CHECK_ADVICE, checks: [{ name: 'settings' }, { name: 'configuration' }, { name: 'files' }] },
  witness: {
    kind: 'witness',
    text: '{reason}',
    risk: MANUAL_FAILOVER_RISK,
    next: commandStep('doctor', '{remedy} The doctor tries it from each node.'),
    section: 'automatic-failover-is-not-armed',
    causes: { 'writes-blocked': 'site' },
    checks: [{ name: 'witness' }],
    alerts: page('WitnessUnreachable', '2m', {
      expr: 'vault_replication_dr_witness_reachable == 0',
      summary:
        "{node} cannot use the witness, so the loss of either cluster would be an outage: run 'holdfast operator dr doctor'",
    }),
  },
  'not-armed': {
    kind: 'not-armed',
    text: '{reason}',
    risk: MANUAL_FAILOVER_RISK,
    next: commandStep('auto-failover status', 'It arms itself once that cause is gone. Read the details.'),
    section: 'automatic-failover-is-not-armed',
    variants: {
      held: { next: commandStep('auto-failover resume', 'Once both sites are stable, arm it again.') },
    },
    causes: { ...UNPROTECTED, witness: 'set' },
    checks: [{ name: 'auto-failover' }],
    alerts: warn('AutoFailoverNotArmed', '10m', {
      expr: 'vault_replication_dr_auto_failover_armed == 0',
      summary: "Automatic failover is not armed on {node}: see 'holdfast operator dr auto-failover status'",
    }),
  },
  'no-secondary': {
    ...SECONDARY_SECTION,
    kind: 'no-secondary',
    text: '{site} has no DR secondary.',
    risk: 'No other cluster can take over if this one is lost.',
    next: {
      text: 'Have an administrator add a DR secondary.',
      page: ['Protect this cluster', 'tasks/dr-secondary'],
    },
    variants: { disabled: { text: 'DR replication is not enabled.' } },
  },
  backup: {
    kind: 'backups',
    text: 'The {what} "{name}" has failed: {reason}',
    risk: NO_RECOVERY,
    next: 'Correct that error at the backup destination. The server retries by itself, and the runbook shows how to retry at once.',
    section: 'backups-are-failing',
    variants: {
      check: { next: { text: REMEDY, page: ['Open backups', 'backups'] } },
      fault: {
        text: 'A backup or its restore test is failing {where}.',
        next: statusStep('Read the error in the status of that cluster.'),
        alert: 'HoldfastBackupFailing',
      },
    },
    checks: [{ name: 'backup' }, { name: 'backups' }],
    alerts: [
      warn('BackupFailing', '15m', {
        expr: 'holdfast_backup_failing == 1 or holdfast_backup_destination_unknown == 1',
        summary: 'The backup {{ $labels.name }} or its restore test is failing: {status}',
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
    text: 'Nothing is backed up.',
    risk: NO_RECOVERY,
    next: {
      text: 'Have an administrator schedule backups to a destination that all nodes share.',
      page: ['Schedule backups', 'tasks/backups'],
    },
    section: 'backups-are-failing',
  },
  token: {
    kind: 'token',
    text: 'Your on-call token expires at {time}.',
    risk: 'After that, a failover needs a quorum of key holders.',
    next: {
      text: 'Have an administrator create a new one with their own token, and with your name in -display-name.',
      command: 'token create -role={role} -ttl=720h -field=token',
    },
    section: 'the-on-call-token',
    checks: [{ name: 'token' }],
    alerts: [
      page('OnCallTokenExpiring', '10m', {
        expr: `${TOKEN_LEFT} < 86400`,
        summary:
          'The last on-call token of {node} expires within a day, has expired or was revoked: a failover needs a valid one',
      }),
      warn('OnCallTokenRenewalDue', '10m', {
        expr: `${TOKEN_LEFT} < ${THRESHOLDS.tokenSeconds} >= 86400`,
        summary: 'The last on-call token of {node} expires in {{ $value | humanizeDuration }}: replace it',
      }),
    ],
  },
  'performance-fenced': {
    text: 'The performance primary is fenced {where}.',
    risk: 'Shared writes fail there.',
    next: 'Rejoin it to the new performance primary, as the runbook describes.',
    alerts: page('PerformancePrimaryFenced', '', {
      expr: 'vault_replication_performance_fenced == 1',
      summary: '{node} is fenced because a performance secondary was promoted: rejoin it with update-primary',
    }),
  },
  'performance-link': {
    text: 'The link to the performance primary is down {where}.',
    risk: 'Shared writes fail there, and reads may be stale.',
    next: 'Check whether the performance primary serves, and repair the link.',
    alerts: [
      page('PerformanceLinkDown', '1m', {
        expr: 'vault_replication_performance_connected == 0',
        summary:
          'The performance secondary {node} has no link to its primary: it refuses shared writes and serves stale data',
      }),
      warn('PerformanceSecondaryBehind', '2m', {
        expr: 'vault_replication_performance_lag_seconds > 30',
        summary: 'The shared data of {node} is up to {{ $value }} s old',
      }),
    ],
  },
  unchecked: {
    severity: 'unknown',
    kind: 'unchecked',
    text: 'Part of the deployment could not be checked.',
    risk: 'Unknown.',
    next: 'Correct the error, or ask another node.',
    section: 'a-node-is-down',
    variants: {
      token: { next: 'Check again with a valid on-call token.', section: 'the-on-call-token' },
      site: { next: statusStep('Ask {site} itself, with the on-call token.') },
      nodes: { next: commandStep('doctor', 'Check again in a few seconds. If this lasts, check each node.') },
      pending: { next: statusStep('Ask again in a few seconds.'), section: 'the-old-primary-is-back' },
      revived: {
        next: commandStep('put-back', 'List the lost writes with the on-call token.'),
        section: 'the-old-primary-is-back',
      },
      incomplete: {
        risk: 'Lost writes may be missing from the list, and revocations among them.',
        next: commandStep('put-back', 'List the lost writes. The list says what it lacks.'),
        section: 'the-old-primary-is-back',
      },
    },
    alerts: page('NotScraped', '5m', {
      expr: 'absent(up{job="holdfast"})',
      summary: 'Prometheus has no target in the job holdfast, so no other rule can fire',
    }),
  },
} as const satisfies Record<string, Declaration>;
