/** Finds the problems of the nodes of one site (cluster), for the status summary. Pure. */
import { type Step, stepOf } from '../conditions/condition.ts';
import type { LostQuorum } from '../conditions/nodes.ts';
import {
  CHECK_NODES,
  DETACH_COPY,
  NO_FAILOVER,
  NO_SERVICE,
  statusStep,
} from '../conditions/shared-advice.ts';
import { CONDITIONS, type Code, type CodeWithValues, conditionOf } from '../conditions/table.ts';
import { isUp, NODE_FAULTS, type NodeFault, type NodeHealth } from '../node-health.ts';
import {
  addressList,
  awaitsFormerPrimary,
  checksOf,
  clusterLabel,
  failedCheckOf,
  isFencedCopy,
  isRunning,
  nodesInState,
  responds,
  type Site,
  type Survey,
} from '../survey/survey.ts';
import type { Finding } from './problem.ts';

type PlainCode = Exclude<Code, CodeWithValues>;

/**
 * The condition and the symptom for each cause that makes a node unfit to serve. The other causes lie outside the node, and show as
 * a problem of the link or the witness.
 */
const UNFIT: Readonly<Record<string, readonly [PlainCode, string]>> = {
  audit: ['no-audit-device', 'No audit device works'],
  storage: ['writes-refused', 'The storage is full or read-only'],
  disk: ['disk-filling', 'The disk is nearly full'],
  commits: ['commits', 'Commits fail or hang'],
};

/** The symptom of each fault that a node detects in its own metrics. The code of a fault is that of its condition. */
const FAULTS: Readonly<Record<Exclude<NodeFault, 'public-address'>, string>> = {
  'etcd-corrupt': 'etcd has raised its CORRUPT alarm',
  'size-limit': 'The storage is near its size limit',
  seal: 'A seal is failing',
  hook: 'A hook is failing',
  certificate: 'A TLS certificate has less than a day left',
  'performance-fenced': 'The performance primary is fenced',
  'performance-link': 'The link to the performance primary is down',
  audit: 'An audit device has failed in the last 5 minutes',
  'writes-refused': 'The storage has been full or read-only in the last 5 minutes',
  'writes-lost': 'The storage has lost acknowledged writes',
  requests: 'Over 5% of the latest requests ended in a server error',
  'not-ready': 'A readiness check fails',
  backup: 'A backup or its restore test is failing',
  'load-balancer': 'A load balancer has stopped its health checks',
  'certificate-expired': 'A TLS certificate has expired',
};

const AFTER_LEAVING = `If the original still serves, keep clients away from this cluster. To make it a DR secondary again, revoke it there, and add it again. ${CONDITIONS.copy.next}`;

/** Whether the site has lost its Raft quorum: some nodes respond, but too few voters, and unsealing them would not help. */
export function lacksQuorum(site: Site): boolean {
  if (!responds(site) || isRunning(site)) return false;
  const count = (state: NodeHealth['state']) => nodesInState(site, state).length;
  const lacksMajority = site.nodes.some(({ raft }) => raft) && count('down') * 2 >= site.nodes.length;
  return lacksMajority || (count('no-quorum') > 0 && count('sealed') === 0);
}

/** Whether the queried node needs key shares. They do not help a node that is sealed because it lacks a quorum or its key service. */
export function queriedNodeNeedsShares({ asked, sites }: Survey): boolean {
  if (asked.state !== 'sealed' || asked.seal_state !== undefined) return false;
  return !sites.some((site) => site.isAsked && lacksQuorum(site));
}

/** Returns the problems of the site's nodes. `isOutage` means that no cluster is known to serve. */
export function nodeProblems(site: Site, survey: Survey, isOutage: boolean): readonly Finding[] {
  if (!responds(site)) return [];
  const fencedCopy: Finding = {
    code: 'copy',
    site,
    text: `${clusterLabel(site)} is a restored copy of another cluster. It is fenced, so that clients cannot mistake it for the original.`,
    risk: 'Nothing of the original. The copy serves no clients.',
    next: DETACH_COPY,
  };
  return [
    ...(isFencedCopy(site) ? [fencedCopy] : []),
    ...site.nodes.flatMap((node) => stateProblems(node, site)),
    ...(isRunning(site) ? missingNodes(site) : [stoppedSite(site, survey, isOutage)]),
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

function placeOf(nodes: readonly NodeHealth[], site: Site): string {
  return `on ${addressList(nodes)} (${clusterLabel(site)})`;
}

function stateProblems(node: NodeHealth, site: Site): readonly Finding[] {
  const isActive = node.state === 'active';
  const where = placeOf([node], site);
  const isMinor = !(site.state === 'serving' && isActive);
  const found = (code: PlainCode, text: string): Finding => ({
    code,
    text,
    site,
    nodes: [node],
    target: node,
    isMinor,
  });
  const unfit = isUp(node) ? UNFIT[node.unfit ?? ''] : undefined;
  const repair = isActive
    ? { args: ['-f', `sys/replication/${site.state === 'standby' ? 'dr/secondary/' : ''}merkle-check`] }
    : { next: 'Wait while the node copies the data from the other nodes, then check its disk.' };
  const copy = node.left_set
    ? {
        ...found(
          'copy',
          `${clusterLabel(site)} has left its replication set, and is a copy of its former primary.`,
        ),
        next: AFTER_LEAVING,
      }
    : found('copy', `The data ${where} is a restored or imported copy of another cluster.`);
  return [
    unfit && found(unfit[0], `${unfit[1]} ${where}.`),
    node.isolated && found('isolated-copy', `The server runs as an isolated copy ${where}.`),
    node.copy && !isFencedCopy(site) ? copy : undefined,
    node.damaged && { ...found('damage', `Stored data is damaged ${where}.`), ...repair },
  ].filter((one) => one !== undefined);
}

function faultProblems(site: Site): readonly Finding[] {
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
    const text =
      code === 'public-address'
        ? `The public address does not lead to ${clusterLabel(site)}, which serves.`
        : `${FAULTS[code]} ${placeOf(nodes, site)}.`;
    return { ...CONDITIONS[code].ofFault, code, text, site, nodes, isMinor: site.state !== 'serving' };
  });
}

function missingNodes(site: Site): readonly Finding[] {
  const missing = site.nodes.filter((node) => !isUp(node) && !hiddenNodes(site).includes(node));
  const [name, raft] = [clusterLabel(site), raftCheckOf(site)];
  if (missing.length > 0) return missing.map((node) => missingNode(node, site));
  if (raft !== undefined && raft.state !== 'go')
    return [{ code: 'node-down', site, text: `${name}: ${raft.reason}`, next: CHECK_NODES }];
  // A cluster stops announcing a node that has been down for a while.
  if (raft !== undefined || !site.hasAllNodes || site.nodes.length !== 2 || !site.nodes[0]?.raft) return [];
  const next = statusStep(`Ask ${name} which node is missing.`);
  return [{ code: 'node-down', site, text: `${name} announces only 2 Raft nodes.`, next }];
}

function missingNode(node: NodeHealth, site: Site): Finding {
  const subject = `The node ${node.api_address} of ${clusterLabel(site)}`;
  const at = { site, nodes: [node], target: node, risk: CONDITIONS['node-down'].risk, isMinor: true };
  if (node.state === 'down')
    return {
      ...at,
      ...conditionOf('node-down', { node: node.api_address }),
      text: `${subject} does not respond.`,
    };
  if (node.state === 'sealed')
    return { ...at, code: 'sealed', text: `${subject} is sealed.`, next: unsealStep(node) };
  const text = `${subject} runs, but takes no part in its cluster.`;
  if (node.state !== 'no-quorum')
    return { ...at, code: 'node-down', text, next: CONDITIONS['no-active-node'].next };
  const next = `Repair the network between ${node.api_address} and the other nodes. It catches up by itself.`;
  return { ...at, code: 'quorum', kind: 'node-down', text, next, section: 'a-node-is-down' };
}

/** Returns the step that unseals `node`, followed by `caution`. A node with an auto seal says why it is sealed. */
function unsealStep({ seal_state, api_address }: NodeHealth, caution = ''): Step {
  const withShares = stepOf(CONDITIONS.sealed);
  const special = {
    waiting: {
      command: 'status',
      text: 'Repair its key service, and it unseals itself. The node names the cause.',
    },
    misconfigured: {
      command: 'status',
      text: 'Correct its seal stanza, and restart it. The node names the cause.',
    },
    migration: { args: ['-migrate'], text: 'Have each key holder approve the seal migration.' },
    'sealed-by-operator': {
      command: undefined,
      text: `An operator sealed it. Unless it must stay sealed, restart the server on ${api_address}, and it unseals itself.`,
    },
  };
  const step = { ...withShares, ...(seal_state && special[seal_state]) };
  return { ...step, text: step.text + caution };
}

/** Returns the problem of a site where some nodes respond, but none is active or standby. */
function stoppedSite(site: Site, survey: Survey, isOutage: boolean): Finding {
  const name = clusterLabel(site);
  const known = isOutage ? NO_SERVICE : NO_FAILOVER;
  const risk = site.hasAllNodes
    ? known
    : 'This node serves nothing. The state of the other nodes is unknown.';
  const at = { site, risk, isMinor: !(site.hasAllNodes && isOutage) };
  if (lacksQuorum(site)) {
    const down = nodesInState(site, 'down').map(({ api_address }) => api_address);
    const secondary = isOutage ? secondaryOf(site, survey) : 'none';
    return { ...at, ...conditionOf('quorum', { down, secondary }), text: `${name} has no Raft quorum.` };
  }
  const [sealed] = nodesInState(site, 'sealed');
  if (sealed !== undefined) {
    const isFormerPrimaryAway = survey.sites.some(
      (one) => one.state === 'serving' && awaitsFormerPrimary(one),
    );
    const caution = isFormerPrimaryAway
      ? ' If it is the former primary, keep clients away from it first: it may accept writes until it is fenced.'
      : '';
    const next = unsealStep(sealed, caution);
    return { ...at, code: 'sealed', text: `${name} is sealed.`, nodes: [sealed], target: sealed, next };
  }
  const target = site.nodes.find(({ state }) => state !== 'down') ?? survey.asked;
  const why =
    target.state === 'not-joined'
      ? 'is not initialized, or has not joined its cluster'
      : 'has no active node';
  return { ...at, code: 'no-active-node', text: `${name} ${why}.`, target };
}

/** Returns what is known of the running DR secondaries that may follow `site`, and fail no readiness check. */
function secondaryOf(site: Site, { sites }: Survey): LostQuorum['secondary'] {
  const candidates = sites.filter((other) => {
    const primaryId = other.status?.serving?.cluster_id;
    const followsAnother = primaryId && sites.some((one) => one !== site && one.cluster_id === primaryId);
    return other.state === 'standby' && isRunning(other) && !followsAnother && !failedCheckOf(other);
  });
  if (candidates.length === 0) return 'none';
  return candidates.every(({ status }) => status === undefined) ? 'unread' : 'ready';
}
