/** Who serves, what is wrong, what is at risk, and the one next step. The CLI and the Web UI both decide here. Pure. */
import type { Cluster } from '../failover.ts';
import { manualPath, type RunbookSection, runbookPath } from '../manual.ts';
import { isUp } from '../node-health.ts';
import { utcOf } from '../time.ts';
import { checkProblems, primaryProblems, storageNotes } from './check-problems.ts';
import {
  addressOf,
  checksOf,
  type Facts,
  hasStrandedWrites,
  nameOf,
  type Site,
  servingSite,
} from './facts.ts';
import { faultProblems } from './fault-problems.ts';
import {
  hiddenNodes,
  inState,
  isRunning,
  lacksQuorum,
  listOf,
  nodeProblems,
  responds,
} from './node-problems.ts';
import { outageProblems } from './outage.ts';
import { type NextStep, PROBLEM_SECTIONS, type Problem, type Severity, stepOn } from './problem.ts';
import { isMember, replicationProblems } from './replication-problems.ts';

export type Summary = {
  readonly health: Severity | 'ok';
  readonly serving: Cluster | null;
  /** One line for each. */
  readonly sites: readonly string[];
  /** The worst first. Its `next` is the one next step. `runbook` is a URL, or only its path if no node responds. */
  readonly problems: readonly (Problem & { readonly section: RunbookSection; readonly runbook: string })[];
  readonly unchecked: readonly string[];
  /** What needs no action now. */
  readonly notes: readonly string[];
};

/** Without `next`, the gap is the normal limit of a browser or an older server. */
type Gap = { readonly text: string; readonly next: NextStep | undefined };

const SEVERITIES: readonly Severity[] = ['critical', 'warning', 'unknown'];
/** As long as the alert HoldfastAutoFailover lasts. */
const TAKEOVER_NOTE_MS = 3_600_000;
const KINDS = Object.keys(PROBLEM_SECTIONS);
const USE_TOKEN = { text: 'Check again with a valid on-call token.' };
const ROLES: Readonly<Record<Site['state'], string>> = {
  serving: 'primary',
  standby: 'DR secondary',
  replaced: 'fenced',
  sealed: 'sealed',
  unreachable: 'unreachable',
  left: 'outside this replication set',
  'out-of-service': 'out of service',
};

export function summarize(facts: Facts): Summary {
  const primary = servingSite(facts.sites);
  const sites = facts.sites.filter((site) => isMember(site, primary));
  // A lone node without a status does not know who serves.
  const isBlind = sites.length <= 1 && sites[0]?.status === undefined;
  const gaps = gapsOf(facts, sites, primary);
  const found = [
    ...(primary ? [...replicationProblems(primary, facts), ...primaryProblems(primary, facts)] : []),
    ...(primary || (isBlind && sites.some(responds)) ? [] : outageProblems(facts)),
    ...sites.flatMap((site) => [
      ...nodeProblems(site, facts, primary === undefined),
      ...checkProblems(site, primary, facts),
      ...faultProblems(site),
    ]),
    ...addressProblems(facts, primary),
  ];
  const problems = (found.length > 0 ? found : gapProblems(gaps)).toSorted(
    (one, other) =>
      SEVERITIES.indexOf(one.severity) - SEVERITIES.indexOf(other.severity) ||
      KINDS.indexOf(one.kind) - KINDS.indexOf(other.kind),
  );
  const manualHost = [facts.asked, ...sites.flatMap(({ nodes }) => nodes)].find(
    ({ state }) => state !== 'down',
  );
  return {
    health: problems[0]?.severity ?? (primary && gaps.length === 0 ? 'ok' : 'unknown'),
    serving: primary
      ? {
          cluster_name: primary.cluster_name,
          cluster_id: primary.cluster_id,
          api_address: addressOf(primary),
        }
      : null,
    sites: sites.toSorted((one, other) => Number(other === primary) - Number(one === primary)).map(siteLine),
    problems: problems.map((problem) => {
      const section = problem.section ?? PROBLEM_SECTIONS[problem.kind];
      const path = problem.alert ? manualPath('alerts', problem.alert.toLowerCase()) : runbookPath(section);
      return { ...problem, section, runbook: (manualHost?.api_address ?? '') + path };
    }),
    unchecked: gaps.map(({ text }) => text),
    notes: [
      ...(primary ? [...takeoverNotes(primary, facts), ...notesOf(primary, facts)] : []),
      ...sites.flatMap(storageNotes),
    ],
  };
}

export function servingLine({ serving }: Summary): string {
  if (serving === null) return 'No cluster is known to serve.';
  return serving.cluster_name ? `${serving.cluster_name} (${serving.api_address})` : serving.api_address;
}

function siteLine(site: Site): string {
  const { nodes, hasAllNodes } = site;
  const up = nodes.length - inState(site, 'down').length;
  const sealed = inState(site, 'sealed').length;
  const ofThem = sealed > 0 ? ` (${sealed} sealed)` : '';
  const count = hasAllNodes && nodes.length > 1 ? `, ${up} of ${nodes.length} nodes up${ofThem}` : '';
  return `${nameOf(site)}: ${roleOf(site)}${count}`;
}

function roleOf(site: Site): string {
  if (site.status?.source) return 'warm standby';
  if (site.status?.mode === 'disabled') return 'no DR replication';
  if (lacksQuorum(site)) return 'no quorum';
  return site.state === 'unreachable' && responds(site) ? 'no active node' : ROLES[site.state];
}

/** The address that was asked is dead, and is no known node. */
function addressProblems({ asked, sites }: Facts, primary: Site | undefined): readonly Problem[] {
  const isNode = sites.some(({ isAsked }) => isAsked);
  if (asked.state !== 'down' || isNode || (primary === undefined && sites.length > 0)) return [];
  return [
    {
      kind: 'address',
      severity: primary ? 'critical' : 'unknown',
      text: `No node responds at ${asked.api_address}${primary ? `, although ${nameOf(primary)} serves` : ''}.`,
      risk: 'Clients that use this address may get no secrets.',
      next: {
        text: primary
          ? 'Do not fail over. Repair the load balancer, its DNS record or the route to it.'
          : 'Run this command with the -address of another node, first one of the DR secondary. A load balancer does not respond while no cluster serves.',
      },
      ...(primary === undefined && { section: 'the-primary-is-down' }),
    },
  ];
}

function gapsOf(facts: Facts, sites: readonly Site[], primary: Site | undefined): readonly Gap[] {
  if (facts.isDenied)
    return [
      {
        text: 'Replication, backups and lost writes: the token is missing, expired or not valid here.',
        next: USE_TOKEN,
      },
    ];
  if (!sites.some(({ status }) => status)) {
    const other = sites.find((site) => isRunning(site) && !site.isAsked);
    const next = other
      ? stepOn(other, 'Ask another node.', 'status')
      : { text: 'Correct the error, or ask another node.' };
    return [
      { text: `Replication, backups and lost writes: ${facts.asked.api_address} gave no status.`, next },
    ];
  }
  const isWarm = sites.some(({ status }) => status?.source);
  const gaps = sites
    .filter((site) => (isWarm ? site.isAsked : site.state === 'serving' || site.state === 'standby'))
    .flatMap((site) => siteGap(site, facts) ?? []);
  const older = sites.flatMap(({ nodes }) => nodes).filter((node) => isUp(node) && node.faults === undefined);
  if (older.length > 0)
    gaps.push({
      text: `The seals, hooks and error rates of ${listOf(older)}: on that version, only the alerts cover them.`,
      next: undefined,
    });
  if (primary?.status === undefined) return gaps;
  if (facts.backups === undefined && !checksOf(primary).some(({ name }) => name === 'backup'))
    gaps.push({ text: 'Backups: their status could not be read.', next: USE_TOKEN });
  if (hasStrandedWrites(primary) && !facts.lost?.isComplete)
    gaps.unshift({
      text: 'Lost writes and revived credentials: stranded writes exist, and could not be read in full.',
      next: stepOn(primary, 'List the revived credentials with the on-call token.', 'revived'),
    });
  return gaps;
}

function siteGap(site: Site, { readsOtherSites }: Facts): Gap | undefined {
  const name = nameOf(site);
  if (site.status === undefined) {
    const seesNodes = site.hasAllNodes && isRunning(site);
    const what = site.state === 'serving' ? 'backups and lost writes' : 'readiness checks';
    return {
      text: `The ${what} of ${name}${seesNodes ? '' : ', and its nodes'}: see its own status.`,
      next:
        readsOtherSites || !seesNodes
          ? stepOn(site, `Ask ${name} itself, with the on-call token.`, 'status')
          : undefined,
    };
  }
  const next = stepOn(site, 'Check again in a few seconds. If this lasts, check each node.', 'doctor');
  if (site.status.verdict === undefined) return { text: `The readiness of ${name}: it reports none.`, next };
  const hidden = hiddenNodes(site);
  return hidden.length === 0
    ? undefined
    : { text: `${listOf(hidden)}: no response here, but ${name} reports healthy nodes.`, next };
}

function gapProblems(gaps: readonly Gap[]): readonly Problem[] {
  const next = gaps.find((gap) => gap.next)?.next;
  if (next === undefined) return [];
  const text = 'Part of the deployment could not be checked.';
  return [
    {
      kind: 'unchecked',
      severity: 'unknown',
      text,
      risk: 'Unknown.',
      next,
      ...(next !== USE_TOKEN && { section: 'a-node-is-down' }),
    },
  ];
}

function takeoverNotes({ status }: Site, { now }: Facts): readonly string[] {
  const last = status?.auto_failover?.last_failover;
  return last?.time && now - Date.parse(last.time) < TAKEOVER_NOTE_MS
    ? [`${last.to} took over from ${last.from} automatically at ${utcOf(last.time)}.`]
    : [];
}

function notesOf(primary: Site, { lost }: Facts): readonly string[] {
  const { lost_writes, protection } = primary.status ?? {};
  const ofSets = (lost?.sets ?? []).flatMap(({ id, keeper, isOfRestore, ready, undecided }) => {
    const set = `stranded set ${id} on ${keeper || nameOf(primary)}`;
    if (isOfRestore) return [`The ${set} keeps the writes that a restore undid.`];
    return ready + undecided === 0 ? [`Nothing is left to put back from the ${set}.`] : [];
  });
  return lost_writes?.state === 'unknown' && protection?.protected ? [lost_writes.summary ?? ''] : ofSets;
}
