/** What is wrong with the nodes of one site. Pure. */
import { isUp, type NodeHealth } from '../node-health.ts';
import { checksOf, type Facts, nameOf, type Site } from './facts.ts';
import { commandAt, type NextStep, type Problem, stepOn } from './problem.ts';

export const NO_SERVICE = 'Clients get no secrets.';
export const NO_FAILOVER = 'If the primary is lost now, its latest writes are lost with it.';
const NO_TOLERANCE = 'The cluster still works, but the loss of another node may stop it.';

const FREE_SPACE = 'Free space on the data disk of that host. No restart is needed.';
/** The other causes lie outside the node, and show as a problem of the link or the witness. */
const UNFIT: {
  readonly [cause in NodeHealth['unfit'] & string]?: Pick<Problem, 'kind' | 'text' | 'risk' | 'next'>;
} = {
  audit: {
    kind: 'audit',
    text: 'No audit device works',
    risk: 'Every request that the node serves fails.',
    next: { text: 'Free space on the disk of the audit log on that host, or repair its collector.' },
  },
  storage: {
    kind: 'disk',
    text: 'The storage is full or read-only',
    risk: 'Writes and logins fail there.',
    next: { text: FREE_SPACE },
  },
  disk: {
    kind: 'disk',
    text: 'The disk is nearly full',
    risk: 'Writes fail once it is full.',
    next: { text: FREE_SPACE },
  },
  commits: {
    kind: 'storage',
    text: 'Commits fail or hang',
    risk: 'Writes and logins fail there.',
    next: { text: 'Check the disk or database of that host, and the server log.' },
  },
};

export function responds({ nodes, status }: Site): boolean {
  return status !== undefined || nodes.some(({ state }) => state !== 'down');
}

export function isRunning({ nodes, status }: Site): boolean {
  return status !== undefined || nodes.some(isUp);
}

/** Some nodes respond, but too few voters, and unsealing them would not help. */
export function lacksQuorum(site: Site): boolean {
  if (!responds(site) || isRunning(site)) return false;
  const count = (state: NodeHealth['state']) => inState(site, state).length;
  const lacksMajority = site.nodes.some(({ raft }) => raft) && count('down') * 2 >= site.nodes.length;
  return lacksMajority || (count('no-quorum') > 0 && count('sealed') === 0);
}

/** No key helps a node that is sealed for want of a quorum or of its key service. */
export function askedNeedsShares({ asked, sites }: Facts): boolean {
  if (asked.state !== 'sealed' || asked.seal_state !== undefined) return false;
  return !sites.some((site) => site.isAsked && lacksQuorum(site));
}

/** `isOutage`: no cluster is known to serve. */
export function nodeProblems(site: Site, facts: Facts, isOutage: boolean): readonly Problem[] {
  if (!responds(site)) return [];
  return [
    ...site.nodes.flatMap((node) => faultsOf(node, site)),
    ...(isRunning(site) ? missingNodes(site, facts) : [stoppedSite(site, facts, isOutage)]),
  ];
}

/** The cluster's own view decides, because a firewall may hide a healthy node. */
export function hiddenNodes(site: Site): readonly NodeHealth[] {
  return raftCheckOf(site)?.state === 'go' || !responds(site) ? inState(site, 'down') : [];
}

export function listOf(nodes: readonly NodeHealth[]): string {
  return nodes.map(({ api_address }) => api_address).join(', ');
}

function raftCheckOf(site: Site) {
  return checksOf(site).find(({ name, subject }) => name === 'storage' && subject === 'raft');
}

export function inState({ nodes }: Site, wanted: NodeHealth['state']): readonly NodeHealth[] {
  return nodes.filter(({ state }) => state === wanted);
}

function faultsOf(node: NodeHealth, site: Site): readonly Problem[] {
  const serves = site.state === 'serving' && node.state === 'active';
  const where = `on ${node.api_address} (${nameOf(site)})`;
  const unfit = node.unfit && isUp(node) ? UNFIT[node.unfit] : undefined;
  const problems: Problem[] = [];
  if (unfit)
    problems.push({
      ...unfit,
      severity: serves && node.unfit !== 'disk' ? 'critical' : 'warning',
      text: `${unfit.text} ${where}.`,
    });
  if (node.isolated)
    problems.push({
      kind: 'storage',
      alert: 'HoldfastIsolatedCopy',
      severity: 'warning',
      text: `The server runs as an isolated copy ${where}.`,
      risk: 'Its writes are neither replicated nor backed up.',
      next: { text: 'Unless you are testing a disk image, read raft/isolated in its data directory.' },
    });
  if (node.damaged) {
    const path = `sys/replication/${site.state === 'standby' ? 'dr/secondary/' : ''}merkle-check`;
    problems.push({
      kind: 'damage',
      severity: serves ? 'critical' : 'warning',
      text: `Stored data is damaged ${where}.`,
      risk: 'Requests for the damaged entries fail there until they are repaired.',
      next:
        node.state === 'active'
          ? {
              text: 'The node repairs itself from an intact copy. If this lasts, list the entries and start another repair.',
              command: commandAt(node.api_address, 'write', '-f', path),
            }
          : { text: 'Wait while the node copies the data from the other nodes, then check its disk.' },
    });
  }
  return problems;
}

function missingNodes(site: Site, facts: Facts): readonly Problem[] {
  const name = nameOf(site);
  const base = { kind: 'node-down', severity: 'warning', risk: NO_TOLERANCE } as const;
  const problems = site.nodes
    .filter((node) => !isUp(node) && !hiddenNodes(site).includes(node))
    .map((node): Problem => {
      const subject = `The node ${node.api_address} of ${name}`;
      if (node.state === 'sealed')
        return { ...base, kind: 'sealed', text: `${subject} is sealed.`, next: unsealStep(node, facts) };
      if (node.state !== 'down')
        return { ...base, text: `${subject} runs, but takes no part in its cluster.`, next: causeStep(node) };
      const text = `Start the server on ${node.api_address}, or repair its network. It catches up by itself.`;
      return { ...base, text: `${subject} does not respond.`, next: { text } };
    });
  if (problems.length > 0) return problems;
  const raft = raftCheckOf(site);
  if (raft !== undefined && raft.state !== 'go')
    return [{ ...base, text: `${name}: ${raft.reason}`, next: stepOn(site, 'Check its nodes.', 'doctor') }];
  // A cluster stops announcing a node that has been down for a while.
  if (raft === undefined && site.hasAllNodes && site.nodes.length === 2 && site.nodes[0]?.raft)
    return [
      {
        ...base,
        text: `${name} announces only 2 Raft nodes.`,
        next: stepOn(site, `Ask ${name} which node is missing.`, 'status'),
      },
    ];
  return [];
}

/** Some nodes respond, and none works. */
function stoppedSite(site: Site, facts: Facts, isOutage: boolean): Problem {
  const name = nameOf(site);
  const base = site.hasAllNodes
    ? ({ severity: isOutage ? 'critical' : 'warning', risk: isOutage ? NO_SERVICE : NO_FAILOVER } as const)
    : ({
        severity: 'warning',
        risk: 'This node serves nothing. The state of the other nodes is unknown.',
      } as const);
  const down = inState(site, 'down');
  const [sealed] = inState(site, 'sealed');
  if (sealed !== undefined && !lacksQuorum(site)) {
    const step = unsealStep(sealed, facts);
    const isFormerPrimaryAway = facts.sites.some(
      ({ state, status }) => state === 'serving' && status?.lost_writes?.state === 'unknown',
    );
    const caution = isFormerPrimaryAway
      ? ' If it is the former primary, keep clients away from it first: it may accept writes until it is fenced.'
      : '';
    return {
      ...base,
      kind: 'sealed',
      text: `${name} is sealed.`,
      next: { ...step, text: step.text + caution },
    };
  }
  if (lacksQuorum(site)) {
    const missing = down.length > 0 ? `the servers on ${listOf(down)}` : 'the missing voters';
    const text = `Start ${missing}, or repair the network between the nodes. ${isOutage ? failoverAdvice(site, facts) : ''}Only if they are lost for good, rebuild the quorum as the runbook describes.`;
    return { ...base, kind: 'quorum', text: `${name} has no Raft quorum.`, next: { text } };
  }
  const node = site.nodes.find(({ state }) => state !== 'down') ?? facts.asked;
  const text =
    node.state === 'not-joined'
      ? `${name} is not initialized, or has not joined its cluster.`
      : `${name} has no active node.`;
  return { ...base, kind: 'storage', text, next: causeStep(node) };
}

/** Empty unless a running DR secondary may follow `site` and fails no readiness check. */
function failoverAdvice(site: Site, { sites }: Facts): string {
  const candidates = sites.filter((other) => {
    const primaryId = other.status?.serving?.cluster_id;
    const followsAnother = primaryId && sites.some((one) => one !== site && one.cluster_id === primaryId);
    const isUnready = checksOf(other).some(({ state }) => state === 'stop');
    return other.state === 'standby' && isRunning(other) && !followsAnother && !isUnready;
  });
  if (candidates.length === 0) return '';
  const isUnread = candidates.every(({ status }) => status === undefined);
  return `If they will not return soon, ${isUnread ? 'check that the DR secondary can take over, then ' : ''}stop the survivor and fail over. `;
}

function causeStep({ api_address }: NodeHealth): NextStep {
  return {
    text: 'A start or an election takes seconds. If this lasts, ask the node for the cause.',
    command: commandAt(api_address, 'status'),
  };
}

function unsealStep({ api_address, seal_state }: NodeHealth, { asked }: Facts): NextStep {
  const page = {
    label: 'Open the sealed node',
    path: 'unseal',
    address: api_address === asked.api_address ? '' : api_address,
  };
  const step = (text: string, name: string, ...flags: string[]) => ({
    text,
    page,
    command: commandAt(api_address, name, ...flags),
  });
  switch (seal_state) {
    case 'waiting':
      return step('Repair its key service, and it unseals itself. The node names the cause.', 'status');
    case 'misconfigured':
      return step('Correct its seal stanza, and restart it. The node names the cause.', 'status');
    case 'migration':
      return step('Have each key holder approve the seal migration.', 'operator unseal', '-migrate');
    case 'sealed-by-operator':
      return {
        text: `An operator sealed it. Unless it must stay sealed, restart the server on ${api_address}, and it unseals itself.`,
        page,
      };
    default:
      return step(
        "Have a quorum of key holders unseal it. A DR secondary takes the primary's shares.",
        'operator unseal',
      );
  }
}
