/**
 * The conditions (reportable problems) of a failover, from the loss of the primary until its lost writes are put back. Each has
 * its status text, next step and Prometheus alerts. `variants` override the advice in special cases, and `causes` are conditions
 * that explain it. Names in braces are filled in when it is reported.
 */

import { causesIn, type Declaration, page, THRESHOLDS, warn } from './condition.ts';
import {
  BLOCKING,
  commandStep,
  MAYBE_NO_SERVICE,
  NO_FAILOVER,
  NO_SERVICE,
  SITE_STOPPED,
  statusStep,
} from './shared-advice.ts';

/** A DR secondary has lost its primary, and Prometheus sees no primary serve. */
const SILENT =
  '(vault_replication_dr_seconds_since_contact > 15 unless on (instance) (holdfast:member and on (dr_set) holdfast:serving))';
const ARMED = 'on (instance) vault_replication_dr_auto_failover_armed == 1';
const UNKNOWN_LOSS =
  '{peer} cannot take over, and {primary} may lack the last writes and revocations of {peer}.';
const START = 'Start and unseal the servers of {peer}{addresses}, or repair their network.';
const ACCESS = 'Access that was withdrawn works again.';
const FAIL_OVER =
  '{compare}If {primary} cannot be started soon, make sure that it is stopped, and fail over.';

export const FAILOVER_CONDITIONS = {
  'split-brain': {
    severity: 'critical',
    kind: 'two-primaries',
    text: '{primary} and {site} both accept writes (split brain).',
    risk: 'Their data diverges, and a revocation on one does not apply on the other.',
    next: commandStep(
      'demote',
      'Demote {site}, the former primary. It keeps its writes, and can then rejoin.',
    ),
    section: 'two-clusters-are-primary',
    variants: {
      undecided: {
        next: statusStep('Ask {site} for its epoch. Unless one is newer, choose which to demote.'),
      },
    },
    alerts: page('SplitBrain', '30s', {
      expr: 'bottomk by (dr_set) (1, holdfast:serving) and on (dr_set) count by (dr_set) (count by (dr_set, dr_cluster) (holdfast:serving)) > 1',
      caution: 'Ask the status first, which compares the epochs.',
      summary: 'Split brain: {node} and another primary both accept writes: {status}',
    }),
  },
  'failover-pending': {
    severity: 'critical',
    kind: 'failover-pending',
    text: '{primary} is not seen to serve, and automatic failover is armed. The last contact was {silence} s ago.',
    risk: `${MAYBE_NO_SERVICE} {loss}`,
    next: commandStep(
      'doctor',
      '{site} has not taken over, so {primary} may still serve and renew its lease at the witness. Check the link before any failover.',
    ),
    section: 'an-automatic-failover-is-pending',
    variants: {
      waiting: {
        next: statusStep('Wait: {site} takes over by itself after {delay} s of silence. Then check again.'),
      },
    },
    alerts: page('FailoverPending', '1m', {
      expr: `${SILENT} and ${ARMED}`,
      summary: '{node} has lost its primary, and has not taken over yet: {status}',
    }),
  },
  'primary-down': {
    severity: 'critical',
    kind: 'primary-down',
    text: '{outage}',
    risk: NO_SERVICE,
    next: commandStep('failover', FAIL_OVER, '{override}'),
    section: 'the-primary-is-down',
    variants: {
      ready: { risk: `${NO_SERVICE} {loss}` },
      demoted: {
        risk: `${NO_SERVICE} {loss}`,
        next: commandStep('failover', 'Unless a switchover is still running, promote {site}.', '{override}'),
      },
      stopped: {
        text: '{site} was demoted, and {primary} does not respond here.',
        risk: MAYBE_NO_SERVICE,
        next: 'Ask {primary} for its status. Promote {site} only if {primary} is lost, and otherwise repair the link.',
      },
      unread: { next: statusStep('Ask {site} whether it can take over, with the on-call token.') },
      unready: {
        text: '{outage} {site} cannot take over: {reason}',
        next: 'Start {primary} if you can. Otherwise repair {site} first: {remedy}',
      },
      left: {
        text: '{site} has left this replication set, and may still serve.',
        risk: 'Its writes are not replicated.',
        next: statusStep('Do not fail over while it serves. Read its status.'),
      },
      sealed: { text: '{primary} is sealed.', next: 'Unseal {primary}.' },
      alone: {
        text: '{primary} does not respond, and no DR secondary is known to be ready.',
        next: 'Check your own network, then start the servers of {primary}.',
      },
      connected: {
        text: '{primary} does not respond here, but {site} is still connected to it.',
        risk: MAYBE_NO_SERVICE,
        next: 'Do not fail over. Check again in a few seconds, and then check the route to the API of the primary.',
      },
      refusing: {
        text: '{primary} does not respond here, but it is up and refuses {site}. {reason}',
        risk: MAYBE_NO_SERVICE,
        next: commandStep('doctor', 'Do not fail over while it may serve. Find out why it refuses the link.'),
      },
    },
    alerts: page('PrimarySilent', '15s', {
      expr: `${SILENT} unless ${ARMED}`,
      causes: { ...SITE_STOPPED, 'writes-blocked': 'set' },
      summary:
        '{node} has had no contact with its primary for {{ $value }} s. The primary or the network is down: {status}',
    }),
  },
  'auto-failover': {
    kind: 'old-primary-away',
    text: '{primary} took over automatically at {time}, and {peer} is not back.',
    risk: UNKNOWN_LOSS,
    next: `${START} It rejoins by itself.`,
    section: 'after-an-automatic-failover',
    alerts: page('AutoFailover', '', {
      expr: `vault_replication_dr_seconds_since_auto_failover >= 0 < ${THRESHOLDS.failoverSeconds}`,
      summary: '{node} took over automatically, and revoked credentials may be valid again: {status}',
    }),
  },
  'old-primary-away': {
    kind: 'old-primary-away',
    text: '{primary} took over at {time}, and {peer} is not back.',
    risk: UNKNOWN_LOSS,
    next: `${START} Keep clients away from it, and check again.`,
    section: 'the-old-primary-is-back',
    causes: causesIn('set', 'split-brain', 'fenced'),
    // The only warning that inhibits paging alerts, because an operator has just failed over or was paged for it. It therefore
    // expires by itself.
    alerts: warn('FormerPrimaryAway', '', {
      expr: `vault_replication_dr_former_primary_away_seconds >= 0 < ${THRESHOLDS.failoverSeconds}`,
      summary: '{node} took over, and the former primary has not rejoined yet: {status}',
    }),
  },
  fenced: {
    kind: 'fenced',
    text: '{site} serves no clients, and does not follow {primary} yet. {reason}',
    risk: UNKNOWN_LOSS,
    next: commandStep('follow', 'Rejoin it as a DR secondary. Its unreplicated writes are saved.'),
    section: 'the-old-primary-is-back',
    variants: {
      rejoining: { next: statusStep('Wait: it rejoins by itself. Its own status says if that fails.') },
      unlinked: {
        next: commandStep(
          'follow',
          'After an outage, first have the network between the sites checked. Then rejoin it. Its unreplicated writes are saved.',
        ),
      },
    },
    causes: { 'auto-failover': 'set' },
    // The delay gives the operator who has just started the site time to rejoin it.
    alerts: page('Replaced', '5m', {
      expr: 'vault_core_fenced == 1',
      summary: '{node} is fenced because another cluster was promoted, and has to rejoin: {status}',
    }),
  },
  revived: {
    severity: 'critical',
    kind: 'revived',
    text: 'Lost revocations that the rejoin could not apply by itself: {count}.',
    risk: ACCESS,
    next: commandStep('put-back', 'List them, and put back or repeat those that must hold.', '-id={id}'),
    section: 'revoked-credentials-are-valid-again',
    variants: {
      older: {
        text: 'Revoked credentials that are valid again on a primary of 0.5.0 or earlier: {count}.',
        next: 'With the CLI of that version, list them with the subcommand "revived", and revoke by ID those that must not work.',
      },
    },
    alerts: page('CredentialsRevived', '5m', {
      expr: 'vault_replication_dr_revived_credentials > 0',
      summary: '{{ $value }} revoked credentials are valid again on {node}: {status}',
    }),
  },
  'lost-writes': {
    kind: 'lost-writes',
    text: 'Writes that a failover lost, and that can be put back: {count}.',
    risk: 'Clients read older values than they wrote.',
    next: commandStep(
      'put-back',
      'Put them back. Paths that have changed since are skipped.',
      '-id={id} -all',
    ),
    section: 'the-old-primary-is-back',
    variants: {
      conflicts: {
        text: 'Lost writes that conflict with newer data, or wait for another write: {count}.',
        next: commandStep(
          'put-back',
          'List them, and decide each with its owner. Drop the stranded set if you leave any out.',
          '-id={id}',
        ),
      },
      revocations: {
        text: 'Lost changes that take access away, and need a decision: {count}.',
        risk: ACCESS,
        next: commandStep('put-back', 'List them, and put back those that must hold.', '-id={id}'),
      },
    },
    checks: [{ name: 'lag', subject: 'lost writes' }],
  },
  'secondary-down': {
    kind: 'secondary-down',
    text: '{peer} is down or cut off, so it cannot take over.',
    risk: NO_FAILOVER,
    next: `${START} Do not fail over: {primary} serves.`,
    section: 'the-dr-secondary-is-behind-or-not-ready',
    causes: { 'old-primary-away': 'stopped-consequence' },
    alerts: page('SecondaryDown', '1m', {
      expr: '(holdfast:member unless on (dr_cluster) (holdfast:member and on (instance) up == 1)) and on (dr_set) (holdfast:serving and on (instance) vault_replication_dr_check{check="link"} > 0)',
      summary: '{node} and all other nodes of its DR secondary are down: {status}',
      causes: BLOCKING,
    }),
  },
} as const satisfies Record<string, Declaration>;
