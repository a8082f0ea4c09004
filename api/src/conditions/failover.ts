/** The conditions (reportable problems) of a failover, from the loss of the primary until its lost writes are put back. */

import { causesIn, type Declaration, NODE, naming, page, STATUS, THRESHOLDS, warn } from './condition.ts';
import {
  BLOCKING,
  commandStep,
  MAYBE_NO_SERVICE,
  NO_FAILOVER,
  NO_SERVICE,
  SITE_STOPPED,
} from './shared-advice.ts';

/** A DR secondary has lost its primary, and Prometheus sees no primary serve. */
const SILENT =
  '(vault_replication_dr_seconds_since_contact > 15 unless on (instance) (holdfast:member and on (dr_set) holdfast:serving))';
const ARMED = 'on (instance) vault_replication_dr_auto_failover_armed == 1';

/** The cluster that serves, and the one that does not, with its addresses. */
type Pair = { readonly primary: string; readonly peer: string; readonly peerNodes: string };

const ANY_PAIR: Pair = { primary: 'the primary', peer: 'the other cluster', peerNodes: '' };
const ITS_CLUSTER = `the cluster of ${NODE}`;
const unknownLoss = ({ primary, peer }: Pair) =>
  `${peer} cannot take over, and ${primary} may lack the last writes and revocations of ${peer}.`;
const start = ({ peer, peerNodes }: Pair) =>
  `Start and unseal the servers of ${peer}${peerNodes && ` (${peerNodes})`}, or repair their network.`;

export const FAILOVER_CONDITIONS = {
  'split-brain': {
    severity: 'stop',
    kind: 'two-primaries',
    risk: 'Their data diverges, and a revocation on one does not apply on the other.',
    ...naming({ former: ITS_CLUSTER }, ({ former }) => ({
      next: commandStep(
        'demote',
        `Demote ${former}, the former primary. It keeps its writes, and can then rejoin.`,
      ),
    })),
    section: 'two-clusters-are-primary',
    alerts: page('SplitBrain', '30s', {
      expr: 'bottomk by (dr_set) (1, holdfast:serving) and on (dr_set) count by (dr_set) (count by (dr_set, dr_cluster) (holdfast:serving)) > 1',
      caution: 'Ask the status first, which compares the epochs.',
      summary: `Split brain: ${NODE} and another primary both accept writes: ${STATUS}`,
    }),
  },
  'failover-pending': {
    severity: 'stop',
    kind: 'failover-pending',
    risk: MAYBE_NO_SERVICE,
    ...naming({ secondary: ITS_CLUSTER, primary: 'the primary' }, ({ secondary, primary }) => ({
      next: commandStep(
        'doctor',
        `${secondary} has not taken over, so ${primary} may still serve and renew its lease at the witness. Check the link before any failover.`,
      ),
    })),
    section: 'an-automatic-failover-is-pending',
    alerts: page('FailoverPending', '1m', {
      expr: `${SILENT} and ${ARMED}`,
      summary: `${NODE} has lost its primary, and has not taken over yet: ${STATUS}`,
    }),
  },
  'primary-down': {
    severity: 'stop',
    kind: 'primary-down',
    risk: NO_SERVICE,
    ...naming({ primary: 'the primary' }, ({ primary }) => ({
      next: commandStep(
        'failover',
        `If ${primary} cannot be started soon, make sure that it is stopped, and fail over.`,
      ),
    })),
    section: 'the-primary-is-down',
    alerts: page('PrimarySilent', '15s', {
      expr: `${SILENT} unless ${ARMED}`,
      causes: { ...SITE_STOPPED, 'writes-blocked': 'set' },
      summary: `${NODE} has had no contact with its primary for {{ $value }} s. The primary or the network is down: ${STATUS}`,
    }),
  },
  'auto-failover': {
    kind: 'old-primary-away',
    ...naming(ANY_PAIR, (pair) => ({
      risk: unknownLoss(pair),
      next: `${start(pair)} It rejoins by itself.`,
    })),
    section: 'after-an-automatic-failover',
    alerts: page('AutoFailover', '', {
      expr: `vault_replication_dr_seconds_since_auto_failover >= 0 < ${THRESHOLDS.failoverSeconds}`,
      summary: `${NODE} took over automatically, and revoked credentials may be valid again: ${STATUS}`,
    }),
  },
  'old-primary-away': {
    kind: 'old-primary-away',
    ...naming(ANY_PAIR, (pair) => ({
      risk: unknownLoss(pair),
      next: `${start(pair)} Keep clients away from it, and check again.`,
    })),
    section: 'the-old-primary-is-back',
    causes: causesIn('set', 'split-brain', 'fenced'),
    // The only warning that inhibits paging alerts, because an operator has just failed over or was paged for it. It therefore
    // expires by itself.
    alerts: warn('FormerPrimaryAway', '', {
      expr: `vault_replication_dr_former_primary_away_seconds >= 0 < ${THRESHOLDS.failoverSeconds}`,
      summary: `${NODE} took over, and the former primary has not rejoined yet: ${STATUS}`,
    }),
  },
  fenced: {
    kind: 'fenced',
    ...naming(ANY_PAIR, (pair) => ({
      risk: unknownLoss(pair),
      next: commandStep('follow', 'Rejoin it as a DR secondary. Its unreplicated writes are saved.'),
    })),
    section: 'the-old-primary-is-back',
    causes: { 'auto-failover': 'set' },
    // The delay gives the operator who has just started the site time to rejoin it. A fenced copy needs no rejoin, and has the
    // alert of the condition `copy`.
    alerts: page('Replaced', '5m', {
      expr: 'vault_core_fenced == 1 unless on (instance) vault_core_copy == 1',
      summary: `${NODE} is fenced because another cluster was promoted, and has to rejoin: ${STATUS}`,
    }),
  },
  revived: {
    severity: 'stop',
    kind: 'revived',
    risk: 'Access that was withdrawn works again.',
    next: commandStep('put-back', 'List them, and put back or repeat those that must hold.'),
    section: 'revoked-credentials-are-valid-again',
    alerts: page('CredentialsRevived', '5m', {
      expr: 'vault_replication_dr_revived_credentials > 0',
      summary: `{{ $value }} revoked credentials are valid again on ${NODE}: ${STATUS}`,
    }),
  },
  'lost-writes': {
    kind: 'lost-writes',
    risk: 'Clients read older values than they wrote.',
    next: commandStep('put-back', 'Put them back. Paths that have changed since are skipped.'),
    section: 'the-old-primary-is-back',
  },
  'secondary-down': {
    kind: 'secondary-down',
    risk: NO_FAILOVER,
    ...naming(ANY_PAIR, (pair) => ({ next: `${start(pair)} Do not fail over: ${pair.primary} serves.` })),
    section: 'the-dr-secondary-is-behind-or-not-ready',
    causes: { 'old-primary-away': 'stopped-consequence' },
    alerts: page('SecondaryDown', '1m', {
      expr: '(holdfast:member unless on (dr_cluster) (holdfast:member and on (instance) up == 1)) and on (dr_set) (holdfast:serving and on (instance) vault_replication_dr_check{check="link"} > 0)',
      summary: `${NODE} and all other nodes of its DR secondary are down: ${STATUS}`,
      causes: BLOCKING,
    }),
  },
} as const satisfies Record<string, Declaration>;
