/**
 * The conditions (reportable problems) of nodes, their clusters, and the network path from clients to them. Each has its status
 * text, next step and Prometheus alerts. `variants` override the advice in special cases, and `causes` are conditions that
 * explain it. Names in braces are filled in when it is reported.
 */

import { causesIn, type Declaration, page, type Step, THRESHOLDS, warn } from './condition.ts';
import {
  BLOCKING,
  commandStep,
  NO_REPLICATION,
  ROLE_CHANGES,
  statusStep,
  WRITES_BLOCKED,
} from './shared-advice.ts';

const CHECK_NODE_STATUS: Step = {
  text: 'A start or an election takes seconds. If this lasts, ask the node for the cause.',
  command: 'status',
};
const OPEN_NODE = ['Open the sealed node', 'unseal'] as const;
const unseal = (command: string, text: string): Step => ({
  text: `${text}{caution}`,
  command,
  page: OPEN_NODE,
});
const RENEW = 'Install a new certificate, and send SIGHUP to the server.';
const EXPIRY = 'holdfast_listener_certificate_expiry_time';
const CLUSTER = 'job, cluster, exported_cluster';
/** Causes that explain a stopped site: the other site is taking over, or has done so. */
const REPLACED = causesIn('stopped-consequence', 'failover-pending', 'old-primary-away');
const NODE_MISSING = { causes: causesIn('site', 'sealed', 'writes-refused') };

export const NODE_CONDITIONS = {
  sealed: {
    severity: 'critical',
    kind: 'sealed',
    text: '{subject} is sealed.',
    risk: '{risk}',
    next: unseal(
      'operator unseal',
      "Have a quorum of key holders unseal it. A DR secondary takes the primary's shares.",
    ),
    section: 'a-server-is-sealed',
    variants: {
      waiting: {
        next: unseal('status', 'Repair its key service, and it unseals itself. The node names the cause.'),
      },
      misconfigured: {
        next: unseal('status', 'Correct its seal stanza, and restart it. The node names the cause.'),
      },
      migration: {
        next: unseal('operator unseal -migrate', 'Have each key holder approve the seal migration.'),
      },
      'sealed-by-operator': {
        next: {
          text: 'An operator sealed it. Unless it must stay sealed, restart the server on {nodes}, and it unseals itself.{caution}',
          page: OPEN_NODE,
        },
      },
    },
    alerts: page('Sealed', '1m', {
      expr: 'vault_core_unsealed == 0',
      summary: '{node} is sealed: {status}',
      caution: 'Under an auto seal no key is needed, and the status names the step. Under a Shamir seal:',
      causes: { ...BLOCKING, quorum: 'node' },
    }),
  },
  quorum: {
    severity: 'critical',
    kind: 'quorum',
    text: '{site} has no Raft quorum.',
    risk: '{risk}',
    next: 'Start {voters}, or repair the network between the nodes. {failover}Only if they are lost for good, rebuild the quorum as the runbook describes.',
    section: 'a-cluster-has-lost-its-quorum',
    variants: {
      node: {
        kind: 'node-down',
        text: '{subject} runs, but takes no part in its cluster.',
        next: 'Repair the network between {nodes} and the other nodes. It catches up by itself.',
        section: 'a-node-is-down',
      },
    },
    causes: REPLACED,
    alerts: page('RaftNoQuorum', '30s', {
      expr: 'vault_raft_quorum == 0',
      causes: BLOCKING,
      summary: '{node} cannot reach a quorum of its Raft cluster: {status}',
    }),
  },
  'no-active-node': {
    severity: 'critical',
    kind: 'storage',
    text: '{site} has no active node.',
    risk: '{risk}',
    next: CHECK_NODE_STATUS,
    section: 'a-cluster-has-no-active-node',
    variants: { 'not-joined': { text: '{site} is not initialized, or has not joined its cluster.' } },
    causes: { ...REPLACED, ...causesIn('site', 'quorum', 'etcd-corrupt') },
    alerts: [
      page('StorageUnreachable', '1m', {
        expr: 'vault_storage_reachable == 0 unless vault_raft_quorum == 0',
        causes: BLOCKING,
        summary: "{node} cannot read its storage: see 'holdfast status'",
      }),
      page('NoActiveNode', '1m', {
        expr: `max by (${CLUSTER}) (vault_core_active + vault_core_fenced) == 0 and max by (${CLUSTER}) (vault_core_unsealed) == 1`,
        summary:
          'No node of the cluster {{ or $labels.exported_cluster $labels.cluster }} is active: {status}',
        by: CLUSTER,
        causes: { ...BLOCKING, 'certificate-expired': 'site' },
      }),
    ],
  },
  'node-down': {
    kind: 'node-down',
    text: '{subject} does not respond.',
    risk: 'The cluster still works, but the loss of another node may stop it.',
    next: 'Start the server on {nodes}, or repair its network. It catches up by itself.',
    section: 'a-node-is-down',
    variants: {
      apart: { text: '{subject} runs, but takes no part in its cluster.', next: CHECK_NODE_STATUS },
      check: { next: commandStep('doctor', 'Check its nodes.') },
      unlisted: {
        text: '{site} announces only 2 Raft nodes.',
        next: statusStep('Ask {site} which node is missing.'),
      },
    },
    causes: {
      ...REPLACED,
      ...causesIn('stopped-consequence', 'primary-down', 'writes-blocked'),
      ...causesIn('site', 'quorum', 'secondary-down'),
      'certificate-expired': 'node',
    },
    checks: [{ name: 'storage', subject: 'raft' }, { name: 'nodes' }],
    alerts: [
      page('Down', '1m', {
        expr: 'up{job="holdfast"} == 0',
        summary:
          '{node} is down. To see whether its site still serves, {status} against the API port of a node that is up',
      }),
      page('RaftNoFailureTolerance', '10m', {
        expr: 'vault_autopilot_failure_tolerance == 0 and vault_raft_peers > 1 and on (instance) vault_core_active == 1',
        summary: 'The Raft cluster of {node} cannot lose another voter: {status}',
        ...NODE_MISSING,
      }),
      warn('RaftNodeUnhealthy', '5m', {
        expr: 'vault_autopilot_healthy == 0 and on (instance) vault_core_active == 1',
        summary: 'A node in the Raft cluster of {node} is unhealthy: {status}',
        ...NODE_MISSING,
      }),
    ],
  },
  seal: {
    severity: 'critical',
    kind: 'seal',
    text: 'A seal is failing {where}.',
    risk: 'A node that restarts may stay sealed.',
    next: commandStep(
      'doctor',
      'Do not restart a node. Find the affected nodes, and repair their key service.',
    ),
    section: 'a-seal-is-failing',
    variants: { fault: { severity: 'warning', alert: 'HoldfastSealFailing' } },
    checks: [{ name: 'seal' }],
    alerts: [
      page('CannotUnseal', '5m', {
        expr: 'vault_seal_can_unseal == 0',
        summary: "{node} would stay sealed after a restart: see 'holdfast read sys/seal-backend-status'",
        causes: { sealed: 'node' },
      }),
      warn('SealFailing', '5m', {
        expr: 'vault_seal_healthy == 0',
        summary:
          'The seal {{ $labels.seal_wrapper_name }} of {node} is failing: check its credentials and its key',
      }),
      warn('SealNotReady', '10m', {
        expr: 'vault_replication_dr_check{check="seal"} > 0',
        summary:
          "A cluster in the replication set of {node} may stay sealed after a restart: see 'holdfast operator dr readiness'",
      }),
    ],
  },
  'public-address': {
    severity: 'critical',
    kind: 'address',
    text: 'The public address does not lead to {site}, which serves.',
    risk: 'Clients that use this address may get no secrets.',
    next: 'Do not fail over. Repair the load balancer, its DNS record or the route to it.',
    section: 'the-public-address-is-down',
    variants: {
      asked: { text: 'No node responds at {asked}, although {site} serves.' },
      blind: {
        severity: 'unknown',
        text: 'No node responds at {asked}.',
        next: 'Run this command with the -address of another node, first one of the DR secondary. A load balancer does not respond while no cluster serves.',
        section: 'the-primary-is-down',
      },
    },
    causes: { 'split-brain': 'set', 'certificate-expired': 'site' },
    checks: [{ name: 'public-name' }],
    alerts: page('PublicAddressDown', '1m', {
      expr: 'vault_replication_dr_public_address_reached == 0',
      summary: 'The public address does not lead to {node}, which serves: {status}',
    }),
  },
  'load-balancer': {
    kind: 'address',
    text: 'A load balancer has stopped its health checks {where}.',
    risk: 'Clients that use it get no secrets.',
    next: 'Start that load balancer, or repair its route to the nodes. Their log names it.',
    section: 'the-public-address-is-down',
    causes: { ...NO_REPLICATION, 'public-address': 'set' },
    alerts: warn('LoadBalancerDown', '1m', {
      expr: `holdfast_listener_proxy_idle_seconds > ${THRESHOLDS.proxyIdleSeconds}`,
      summary: 'The load balancer {{ $labels.proxy }} has stopped its health checks of {node}',
    }),
  },
  hook: {
    text: 'A hook is failing {where}.',
    risk: 'Clients may not reach the primary.',
    next: 'If the hook moves your clients, move them by hand. Then repair its receiver.',
    alerts: page('HookFailing', '1m', {
      expr: 'vault_replication_hook_failing == 1',
      summary:
        "The hook {{ $labels.hook }} of {node} is failing, so clients may not reach the primary: see 'holdfast operator dr hooks status'",
    }),
  },
  'certificate-expired': {
    severity: 'critical',
    kind: 'readiness',
    text: 'A TLS certificate has expired {where}.',
    risk: 'Clients and health checks refuse the node.',
    next: RENEW,
    section: 'a-certificate-has-expired',
    checks: [
      { name: 'certificate', state: 'stop' },
      { name: 'certificates', state: 'stop' },
    ],
    alerts: page('CertificateExpired', '', {
      expr: 'holdfast:certificate_expiry < time()',
      summary: 'The TLS certificate of the listener {{ $labels.address }} of {node} has expired',
    }),
  },
  certificate: {
    text: 'A TLS certificate has less than a day left {where}.',
    risk: 'Clients refuse an expired certificate.',
    next: RENEW,
    variants: { check: { kind: 'readiness', section: 'a-certificate-has-expired' } },
    causes: { 'certificate-expired': 'node' },
    checks: [{ name: 'certificate' }, { name: 'certificates' }],
    // The second alert leaves out short-lived certificates: those with at most two days left, or replaced in the last two weeks.
    alerts: [
      page('CertificateExpiring', '10m', {
        expr: `${EXPIRY} - time() < ${THRESHOLDS.certificateSeconds}`,
        summary:
          'The TLS certificate of the listener {{ $labels.address }} of {node} expires within a day, or has expired',
      }),
      warn('CertificateRenewalDue', '10m', {
        expr: `${EXPIRY} - time() < 21 * 86400 > 2 * 86400 unless changes(${EXPIRY}[14d]) > 0`,
        summary:
          'The TLS certificate of the listener {{ $labels.address }} of {node} expires in {{ $value | humanizeDuration }}',
      }),
    ],
  },
  requests: {
    text: 'Over 5% of the latest requests ended in a server error {where}.',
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
      summary: '{node} answers {{ $value | humanizePercentage }} of its requests with a server error',
    }),
  },
} as const satisfies Record<string, Declaration>;
