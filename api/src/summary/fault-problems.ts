/** The alert conditions that nodes report about themselves, as problems. Pure. */
import { isUp, NODE_FAULTS, type NodeFault } from '../node-health.ts';
import { nameOf, type Site } from './facts.ts';
import { listOf } from './node-problems.ts';
import { type Problem, type ProblemKind, stepOn } from './problem.ts';

type Words = Pick<Problem, 'text' | 'risk'> & {
  readonly alert: string;
  readonly step: string;
  readonly kind?: ProblemKind;
  /** The status of a site in this state has the details. The fault stands in where that was not read, as in a browser. */
  readonly inStatusOf?: Site['state'];
};

const WORDS: Readonly<Record<NodeFault, Words>> = {
  'etcd-corrupt': {
    alert: 'HoldfastEtcdCorrupt',
    kind: 'damage',
    text: 'etcd has raised its CORRUPT alarm',
    risk: 'etcd refuses all requests.',
    step: 'Replace the corrupt etcd member, and clear the alarm.',
  },
  'size-limit': {
    alert: 'HoldfastStorageNearLimit',
    text: 'The storage is near its size limit',
    risk: 'Writes fail at the limit.',
    step: 'With Raft storage, look for failed etcd maintenance in the server log. Otherwise retain less WAL.',
  },
  seal: {
    alert: 'HoldfastSealFailing',
    kind: 'seal',
    text: 'A seal is failing',
    risk: 'A node that restarts may stay sealed.',
    step: 'Do not restart a node. Repair its key service or its credentials. The server log names the cause.',
  },
  hook: {
    alert: 'HoldfastHookFailing',
    text: 'A hook is failing',
    risk: 'Clients may not reach the primary.',
    step: 'If the hook moves your clients, move them by hand. Then repair its receiver.',
  },
  certificate: {
    alert: 'HoldfastCertificateExpiring',
    text: 'A TLS certificate has less than a day left',
    risk: 'Clients refuse an expired certificate.',
    step: 'Install a new certificate, and send SIGHUP to the server.',
  },
  'performance-fenced': {
    alert: 'HoldfastPerformancePrimaryFenced',
    text: 'The performance primary is fenced',
    risk: 'Shared writes fail there.',
    step: 'Rejoin it to the new performance primary, as the runbook describes.',
  },
  'performance-link': {
    alert: 'HoldfastPerformanceLinkDown',
    text: 'The link to the performance primary is down',
    risk: 'Shared writes fail there, and reads may be stale.',
    step: 'Check whether the performance primary serves, and repair the link.',
  },
  audit: {
    alert: 'HoldfastAuditDeviceFailing',
    text: 'An audit device has failed in the last 5 minutes',
    risk: 'Its log lacks entries. Requests fail unless another device works.',
    step: 'Free its disk, or repair its collector. The server log names the device.',
  },
  'writes-refused': {
    alert: 'HoldfastStorageReadOnly',
    text: 'The storage has been full or read-only in the last 5 minutes',
    risk: 'Writes and logins fail while that lasts.',
    step: 'Check that the storage is writable, and has free space.',
  },
  'writes-lost': {
    alert: 'HoldfastWritesLost',
    text: 'The storage has lost acknowledged writes',
    risk: 'Clients may read older values than they wrote.',
    step: 'Find the WAL entries in the server log, and follow the runbook.',
  },
  requests: {
    alert: 'HoldfastRequestsFailing',
    text: 'Over 5% of the latest requests ended in a server error',
    risk: 'If clients use this cluster, some get no secrets.',
    step: 'Find the error in the log of a client or the server, and look it up in the runbook.',
  },
  'not-ready': {
    alert: 'HoldfastStandbyCannotTakeOver',
    kind: 'readiness',
    inStatusOf: 'standby',
    text: 'A readiness check fails',
    risk: 'This DR secondary cannot take over.',
    step: 'Read the cause in the status of that cluster.',
  },
  backup: {
    alert: 'HoldfastBackupFailing',
    kind: 'backups',
    inStatusOf: 'serving',
    text: 'A backup or its restore test is failing',
    risk: 'Recent changes may have no restore point.',
    step: 'Read the error in the status of that cluster.',
  },
};

export function faultProblems(site: Site): readonly Problem[] {
  // A cluster that is fenced or out of service refuses requests by design.
  const refuses = site.state !== 'serving' && site.state !== 'standby';
  return NODE_FAULTS.flatMap((fault): readonly Problem[] => {
    const nodes = site.nodes.filter((node) => isUp(node) && node.faults?.includes(fault));
    if (nodes.length === 0 || (refuses && fault === 'requests')) return [];
    const { kind = 'alert', alert, text, risk, step, inStatusOf } = WORDS[fault];
    if (inStatusOf && (site.state !== inStatusOf || site.status !== undefined)) return [];
    const next = inStatusOf ? stepOn(site, step, 'status') : { text: step };
    const where = `on ${listOf(nodes)} (${nameOf(site)})`;
    return [{ kind, alert, severity: 'warning', text: `${text} ${where}.`, risk, next }];
  });
}
