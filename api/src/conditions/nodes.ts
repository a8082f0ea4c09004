/** The conditions (reportable problems) of nodes, their clusters, and the network path from clients to them. */

import { causesIn, type Declaration, NODE, naming, page, STATUS, THRESHOLDS, warn } from './condition.ts';
import {
  BLOCKING,
  CHECK_NODES,
  commandStep,
  NO_REPLICATION,
  NO_SERVICE,
  ROLE_CHANGES,
  WRITES_BLOCKED,
} from './shared-advice.ts';

const RENEW = 'Install a new certificate, and send SIGHUP to the server.';
const EXPIRY = 'holdfast_listener_certificate_expiry_time';
const CLUSTER = 'job, cluster, exported_cluster';
/** Causes that explain a stopped site: the other site is taking over, or has done so. */
const REPLACED = causesIn('stopped-consequence', 'failover-pending', 'old-primary-away');
const NODE_MISSING = { causes: causesIn('site', 'sealed', 'writes-refused') };

/** How a lost quorum offers a failover, by what is known of the DR secondaries. */
const OR_FAIL_OVER = {
  none: '',
  unread:
    'If they will not return soon, check that the DR secondary can take over, then stop the survivor and fail over. ',
  ready: 'If they will not return soon, stop the survivor and fail over. ',
};
export type LostQuorum = {
  /** The addresses of the nodes that do not respond. */
  readonly down: readonly string[];
  readonly secondary: keyof typeof OR_FAIL_OVER;
};
const ANY_QUORUM: LostQuorum = { down: [], secondary: 'none' };

export const NODE_CONDITIONS = {
  sealed: {
    severity: 'stop',
    kind: 'sealed',
    risk: NO_SERVICE,
    next: {
      text: "Have a quorum of key holders unseal it. A DR secondary takes the primary's shares.",
      command: 'operator unseal',
      page: ['Open the sealed node', 'unseal'],
    },
    section: 'a-server-is-sealed',
    alerts: page('Sealed', '1m', {
      expr: 'vault_core_unsealed == 0',
      summary: `${NODE} is sealed: ${STATUS}`,
      caution: 'Under an auto seal no key is needed, and the status names the step. Under a Shamir seal:',
      causes: { ...BLOCKING, quorum: 'node' },
    }),
  },
  quorum: {
    severity: 'stop',
    kind: 'quorum',
    risk: NO_SERVICE,
    ...naming(ANY_QUORUM, ({ down, secondary }) => ({
      next: `Start ${down.length > 0 ? `the servers on ${down.join(', ')}` : 'the missing voters'}, or repair the network between the nodes. ${OR_FAIL_OVER[secondary]}Only if they are lost for good, rebuild the quorum as the runbook describes.`,
    })),
    section: 'a-cluster-has-lost-its-quorum',
    causes: REPLACED,
    alerts: page('RaftNoQuorum', '30s', {
      expr: 'vault_raft_quorum == 0',
      causes: BLOCKING,
      summary: `${NODE} cannot reach a quorum of its Raft cluster: ${STATUS}`,
    }),
  },
  'no-active-node': {
    severity: 'stop',
    kind: 'storage',
    risk: NO_SERVICE,
    next: {
      text: 'A start or an election takes seconds. If this lasts, ask the node for the cause.',
      command: 'status',
    },
    section: 'a-cluster-has-no-active-node',
    causes: { ...REPLACED, ...causesIn('site', 'quorum', 'etcd-corrupt') },
    alerts: [
      page('StorageUnreachable', '1m', {
        expr: 'vault_storage_reachable == 0 unless vault_raft_quorum == 0',
        causes: BLOCKING,
        summary: `${NODE} cannot read its storage: see 'holdfast status'`,
      }),
      page('NoActiveNode', '1m', {
        expr: `max by (${CLUSTER}) (vault_core_active + vault_core_fenced) == 0 and max by (${CLUSTER}) (vault_core_unsealed) == 1`,
        summary: `No node of the cluster {{ or $labels.exported_cluster $labels.cluster }} is active: ${STATUS}`,
        by: CLUSTER,
        causes: { ...BLOCKING, 'certificate-expired': 'site' },
      }),
    ],
  },
  'node-down': {
    kind: 'node-down',
    risk: 'The cluster still works, but the loss of another node may stop it.',
    ...naming({ node: 'the affected node' }, ({ node }) => ({
      next: `Start the server on ${node}, or repair its network. It catches up by itself.`,
    })),
    section: 'a-node-is-down',
    ofCheck: () => ({ next: CHECK_NODES }),
    causes: {
      ...REPLACED,
      ...causesIn('stopped-consequence', 'primary-down', 'writes-blocked'),
      ...causesIn('site', 'quorum', 'secondary-down'),
      'certificate-expired': 'node',
    },
    alerts: [
      page('Down', '1m', {
        expr: 'up{job="holdfast"} == 0',
        summary: `${NODE} is down. To see whether its site still serves, ${STATUS} against the API port of a node that is up`,
      }),
      page('RaftNoFailureTolerance', '10m', {
        expr: 'vault_autopilot_failure_tolerance == 0 and vault_raft_peers > 1 and on (instance) vault_core_active == 1',
        summary: `The Raft cluster of ${NODE} cannot lose another voter: ${STATUS}`,
        ...NODE_MISSING,
      }),
      warn('RaftNodeUnhealthy', '5m', {
        expr: 'vault_autopilot_healthy == 0 and on (instance) vault_core_active == 1',
        summary: `A node in the Raft cluster of ${NODE} is unhealthy: ${STATUS}`,
        ...NODE_MISSING,
      }),
    ],
  },
  seal: {
    severity: 'stop',
    kind: 'seal',
    risk: 'A node that restarts may stay sealed.',
    next: commandStep(
      'doctor',
      'Do not restart a node. Find the affected nodes, and repair their key service.',
    ),
    section: 'a-seal-is-failing',
    ofFault: { severity: 'warn', alert: 'HoldfastSealFailing' },
    alerts: [
      page('CannotUnseal', '5m', {
        expr: 'vault_seal_can_unseal == 0',
        summary: `${NODE} would stay sealed after a restart: see 'holdfast read sys/seal-backend-status'`,
        causes: { sealed: 'node' },
      }),
      warn('SealFailing', '5m', {
        expr: 'vault_seal_healthy == 0',
        summary: `The seal {{ $labels.seal_wrapper_name }} of ${NODE} is failing: check its credentials and its key`,
      }),
      warn('SealNotReady', '10m', {
        expr: 'vault_replication_dr_check{check="seal"} > 0',
        summary: `A cluster in the replication set of ${NODE} may stay sealed after a restart: see 'holdfast operator dr readiness'`,
      }),
    ],
  },
  'public-address': {
    severity: 'stop',
    kind: 'address',
    risk: 'Clients that use this address may get no secrets.',
    next: 'Do not fail over. Repair the load balancer, its DNS record or the route to it.',
    section: 'the-public-address-is-down',
    causes: { 'split-brain': 'set', 'certificate-expired': 'site' },
    alerts: page('PublicAddressDown', '1m', {
      expr: 'vault_replication_dr_public_address_reached == 0',
      summary: `The public address does not lead to ${NODE}, which serves: ${STATUS}`,
    }),
  },
  'load-balancer': {
    kind: 'address',
    risk: 'Clients that use it get no secrets.',
    next: 'Start that load balancer, or repair its route to the nodes. Their log names it.',
    section: 'the-public-address-is-down',
    causes: { ...NO_REPLICATION, 'public-address': 'set' },
    alerts: warn('LoadBalancerDown', '1m', {
      expr: `holdfast_listener_proxy_idle_seconds > ${THRESHOLDS.proxyIdleSeconds}`,
      summary: `The load balancer {{ $labels.proxy }} has stopped its health checks of ${NODE}`,
    }),
  },
  hook: {
    risk: 'Clients may not reach the primary.',
    next: 'If the hook moves your clients, move them by hand. Then repair its receiver.',
    alerts: page('HookFailing', '1m', {
      expr: 'vault_replication_hook_failing == 1',
      summary: `The hook {{ $labels.hook }} of ${NODE} is failing, so clients may not reach the primary: see 'holdfast operator dr hooks status'`,
    }),
  },
  'certificate-expired': {
    severity: 'stop',
    kind: 'readiness',
    risk: 'Clients and health checks refuse the node.',
    next: RENEW,
    section: 'a-certificate-has-expired',
    alerts: page('CertificateExpired', '', {
      expr: 'holdfast:certificate_expiry < time()',
      summary: `The TLS certificate of the listener {{ $labels.address }} of ${NODE} has expired`,
    }),
  },
  certificate: {
    risk: 'Clients refuse an expired certificate.',
    next: RENEW,
    ofCheck: () => ({ kind: 'readiness', section: 'a-certificate-has-expired' }),
    causes: { 'certificate-expired': 'node' },
    // The second alert leaves out short-lived certificates: those with at most two days left, or replaced in the last two weeks.
    alerts: [
      page('CertificateExpiring', '10m', {
        expr: `${EXPIRY} - time() < ${THRESHOLDS.certificateSeconds}`,
        summary: `The TLS certificate of the listener {{ $labels.address }} of ${NODE} expires within a day, or has expired`,
      }),
      warn('CertificateRenewalDue', '10m', {
        expr: `${EXPIRY} - time() < 21 * 86400 > 2 * 86400 unless changes(${EXPIRY}[14d]) > 0`,
        summary: `The TLS certificate of the listener {{ $labels.address }} of ${NODE} expires in {{ $value | humanizeDuration }}`,
      }),
    ],
  },
  requests: {
    risk: 'If clients use this cluster, some get no secrets.',
    next: 'Find the error in the log of a client or the server, and look it up in the runbook.',
    causes: {
      ...causesIn('site', 'quorum', 'no-active-node', 'writes-blocked', 'no-audit-device'),
      ...causesIn('site', 'writes-refused', 'commits', 'damage', 'etcd-corrupt'),
      ...causesIn('stopped-consequence', ...ROLE_CHANGES),
    },
    // A sealed node, and every node of a fenced cluster, answers the health checks of its load balancer with 503.
    // The delay exceeds the 3m of its last rate, so that those responses do not page after an unseal or a rejoin.
    alerts: page('RequestsFailing', '5m', {
      expr: `sum without (code, type) (rate(vault_core_response_status_code{type="5xx",code!="501"}[5m])) / sum without (code, type) (rate(vault_core_response_status_code[5m])) > ${THRESHOLDS.errorShare} and on (instance) (vault_core_unsealed == 1 unless on (job, cluster, exported_cluster) vault_core_fenced == 1) and on (instance) rate(vault_core_response_status_code{type="5xx",code!="501"}[3m]) > 0 unless on (instance) (${WRITES_BLOCKED})`,
      summary: `${NODE} answers {{ $value | humanizePercentage }} of its requests with a server error`,
    }),
  },
} as const satisfies Record<string, Declaration>;
