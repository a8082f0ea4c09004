/**
 * Finds the problems of the nodes of one site (cluster), for the status summary. An `Occurrence` is one instance of a problem.
 * Pure.
 */
import { NO_FAILOVER, NO_SERVICE } from '../conditions/shared-advice.ts';
import { CONDITIONS, type Code } from '../conditions/table.ts';
import { isUp, NODE_FAULTS, type NodeHealth } from '../node-health.ts';
import {
  addressList,
  awaitsFormerPrimary,
  checksOf,
  clusterLabel,
  type Facts,
  failedCheckOf,
  isFencedCopy,
  isRunning,
  nodesInState,
  responds,
  type Site,
} from './facts.ts';
import { type Occurrence, occurrenceOf } from './problem.ts';

/**
 * The condition code for each cause that makes a node unfit to serve. The other causes lie outside the node, and show as a
 * problem of the link or the witness.
 */
const UNFIT: Readonly<Record<string, Code>> = {
  audit: 'no-audit-device',
  storage: 'writes-refused',
  disk: 'disk-filling',
  commits: 'commits',
};

/** Whether the site has lost its Raft quorum: some nodes respond, but too few voters, and unsealing them would not help. */
export function lacksQuorum(site: Site): boolean {
  if (!responds(site) || isRunning(site)) return false;
  const count = (state: NodeHealth['state']) => nodesInState(site, state).length;
  const lacksMajority = site.nodes.some(({ raft }) => raft) && count('down') * 2 >= site.nodes.length;
  return lacksMajority || (count('no-quorum') > 0 && count('sealed') === 0);
}

/** Whether the queried node needs key shares. They do not help a node that is sealed because it lacks a quorum or its key service. */
export function queriedNodeNeedsShares({ asked, sites }: Facts): boolean {
  if (asked.state !== 'sealed' || asked.seal_state !== undefined) return false;
  return !sites.some((site) => site.isAsked && lacksQuorum(site));
}

/** Returns the problems of the site's nodes. `isOutage` means that no cluster is known to serve. */
export function nodeProblems(site: Site, facts: Facts, isOutage: boolean): readonly Occurrence[] {
  if (!responds(site)) return [];
  return [
    ...(isFencedCopy(site) ? [occurrenceOf('copy', { site, variant: 'fenced' })] : []),
    ...site.nodes.flatMap((node) => stateProblems(node, site)),
    ...(isRunning(site) ? missingNodes(site) : [stoppedSite(site, facts, isOutage)]),
    ...faultProblems(site),
  ];
}

/** Returns the nodes that did not respond, but that their cluster reports as healthy: a firewall may hide them. */
export function hiddenNodes(site: Site): readonly NodeHealth[] {
  return raftCheckOf(site)?.state === 'go' || !responds(site) ? nodesInState(site, 'down') : [];
}

function raftCheckOf(site: Site) {
  return checksOf(site).find(({ name, subject }) => name === 'storage' && subject === 'raft');
}

function stateProblems(node: NodeHealth, site: Site): readonly Occurrence[] {
  const isActive = node.state === 'active';
  const at = { site, nodes: [node], target: node, isMinor: !(site.state === 'serving' && isActive) };
  const unfit = isUp(node) ? UNFIT[node.unfit ?? ''] : undefined;
  const path = `sys/replication/${site.state === 'standby' ? 'dr/secondary/' : ''}merkle-check`;
  return [
    unfit && occurrenceOf(unfit, at),
    node.isolated && occurrenceOf('isolated-copy', at),
    isFencedCopy(site) ? undefined : node.copy && occurrenceOf('copy', at),
    node.damaged &&
      occurrenceOf('damage', { ...at, variant: isActive ? undefined : 'standby', values: { path } }),
  ].filter((one) => one !== undefined);
}

/** Returns the faults that the nodes detect in their own metrics. The code of a fault is that of its condition. */
function faultProblems(site: Site): readonly Occurrence[] {
  const isInStatus = (state: Site['state']) => site.state !== state || site.status !== undefined;
  const ignored: { readonly [code in Code]?: boolean } = {
    // A cluster that is fenced or out of service refuses requests by design.
    requests: site.state !== 'serving' && site.state !== 'standby',
    'public-address': site.state !== 'serving',
    // The DR status has the details, so the fault is reported only where the status was not read, as in a browser.
    'not-ready': isInStatus('standby'),
    backup: isInStatus('serving'),
  };
  return NODE_FAULTS.flatMap((code) => {
    const nodes = site.nodes.filter((node) => isUp(node) && node.faults?.includes(code));
    if (nodes.length === 0 || ignored[code]) return [];
    return { code, variant: 'fault', site, nodes, isMinor: site.state !== 'serving' };
  });
}

function missingNodes(site: Site): readonly Occurrence[] {
  const missing = site.nodes.filter((node) => !isUp(node) && !hiddenNodes(site).includes(node));
  const raft = raftCheckOf(site);
  if (missing.length > 0) return missing.map((node) => missingNode(node, site));
  if (raft !== undefined && raft.state !== 'go')
    return [
      occurrenceOf('node-down', { site, variant: 'check', text: `${clusterLabel(site)}: ${raft.reason}` }),
    ];
  // A cluster stops announcing a node that has been down for a while.
  const hasUnlistedNode =
    raft === undefined && site.hasAllNodes && site.nodes.length === 2 && site.nodes[0]?.raft;
  return hasUnlistedNode ? [occurrenceOf('node-down', { site, variant: 'unlisted' })] : [];
}

function missingNode(node: NodeHealth, site: Site): Occurrence {
  const subject = `The node ${node.api_address} of ${clusterLabel(site)}`;
  const values = { subject, risk: CONDITIONS['node-down'].risk };
  const at = { site, nodes: [node], target: node, values, isMinor: true };
  if (node.state === 'sealed') return occurrenceOf('sealed', { ...at, variant: node.seal_state });
  if (node.state === 'no-quorum') return occurrenceOf('quorum', { ...at, variant: 'node' });
  return occurrenceOf('node-down', { ...at, variant: node.state === 'down' ? undefined : 'apart' });
}

/** Returns the problem of a site where some nodes respond, but none is active or standby. */
function stoppedSite(site: Site, facts: Facts, isOutage: boolean): Occurrence {
  const known = isOutage ? NO_SERVICE : NO_FAILOVER;
  const risk = site.hasAllNodes
    ? known
    : 'This node serves nothing. The state of the other nodes is unknown.';
  const at = { site, isMinor: !(site.hasAllNodes && isOutage) };
  if (lacksQuorum(site)) {
    const down = nodesInState(site, 'down');
    const voters = down.length > 0 ? `the servers on ${addressList(down)}` : 'the missing voters';
    const failover = isOutage ? failoverAdvice(site, facts) : '';
    return occurrenceOf('quorum', { ...at, values: { risk, voters, failover } });
  }
  const [sealed] = nodesInState(site, 'sealed');
  if (sealed !== undefined) {
    const isFormerPrimaryAway = facts.sites.some(
      (one) => one.state === 'serving' && awaitsFormerPrimary(one),
    );
    const caution = isFormerPrimaryAway
      ? ' If it is the former primary, keep clients away from it first: it may accept writes until it is fenced.'
      : '';
    const values = { risk, subject: clusterLabel(site), caution };
    return occurrenceOf('sealed', {
      ...at,
      nodes: [sealed],
      target: sealed,
      variant: sealed.seal_state,
      values,
    });
  }
  const target = site.nodes.find(({ state }) => state !== 'down') ?? facts.asked;
  const variant = target.state === 'not-joined' ? target.state : undefined;
  return occurrenceOf('no-active-node', { ...at, target, variant, values: { risk } });
}

/** Returns a sentence that advises a failover. Empty unless a running DR secondary may follow `site` and fails no readiness check. */
function failoverAdvice(site: Site, { sites }: Facts): string {
  const candidates = sites.filter((other) => {
    const primaryId = other.status?.serving?.cluster_id;
    const followsAnother = primaryId && sites.some((one) => one !== site && one.cluster_id === primaryId);
    return other.state === 'standby' && isRunning(other) && !followsAnother && !failedCheckOf(other);
  });
  if (candidates.length === 0) return '';
  const isUnread = candidates.every(({ status }) => status === undefined);
  return `If they will not return soon, ${isUnread ? 'check that the DR secondary can take over, then ' : ''}stop the survivor and fail over. `;
}
