/**
 * Builds the status summary: which cluster serves, what is wrong, what is at risk, and the one next step. The CLI and the Web UI
 * share it. A site is a cluster, and an occurrence is one instance of a problem. Pure.
 */
import { type Severity, THRESHOLDS } from '../conditions/condition.ts';
import type { Variant } from '../conditions/table.ts';
import type { Cluster } from '../failover.ts';
import { isUp } from '../node-health.ts';
import { utcOf } from '../time.ts';
import { checkProblems, primaryProblems, storageNotes } from './check-problems.ts';
import {
  addressList,
  addressOf,
  awaitsFormerPrimary,
  awaitsStrandedCount,
  checksOf,
  clusterLabel,
  type Facts,
  hasStrandedWrites,
  isFencedCopy,
  isRunning,
  nodesInState,
  responds,
  type Site,
  servingSite,
} from './facts.ts';
import { hiddenNodes, lacksQuorum, nodeProblems } from './node-problems.ts';
import { outageProblems } from './outage.ts';
import { type Occurrence, occurrenceOf, type Problem, problemsOf } from './problem.ts';
import { isMember, replicationProblems } from './replication-problems.ts';

export type Summary = {
  readonly health: Severity | 'ok';
  readonly serving: Cluster | null;
  /** One line for each site. */
  readonly sites: readonly string[];
  /** The first problem has the next step to take. Those with `caused_by` come last. */
  readonly problems: readonly Problem[];
  readonly unchecked: readonly string[];
  /** What needs no action now. */
  readonly notes: readonly string[];
};

/**
 * Something that could not be checked. Without `problem`, it is the normal limit of a browser or an older server, or belongs to
 * another problem.
 */
type Gap = { readonly text: string; readonly problem?: Occurrence | undefined };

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
  const exported = facts.sites.find(({ nodes }) => nodes.some((node) => node.exported));
  const primary = servingSite(facts.sites.filter((site) => site !== exported));
  const sites = facts.sites.filter((site) => isMember(site, primary));
  // A lone node without a status cannot tell which cluster serves.
  const isServingUnknown = sites.length <= 1 && sites[0]?.status === undefined;
  const gaps = gapsOf(facts, sites, primary);
  const occurrences =
    exported && !primary
      ? [occurrenceOf('writes-blocked', { site: exported, variant: 'exported' })]
      : [
          ...(primary ? [...replicationProblems(primary, facts), ...primaryProblems(primary, facts)] : []),
          ...(primary || (isServingUnknown && sites.some(responds)) ? [] : outageProblems(facts)),
          ...sites.flatMap((site) => [
            ...nodeProblems(site, facts, primary === undefined),
            ...checkProblems(site, primary, facts),
          ]),
          ...addressProblems(facts, primary),
        ];
  const unchecked = gaps.flatMap(({ problem }) => problem ?? []).slice(0, 1);
  const problems = problemsOf(occurrences.length > 0 ? occurrences : unchecked, {
    asked: facts.asked,
    sites,
  });
  return {
    health: problems[0]?.severity ?? (primary && gaps.length === 0 ? 'ok' : 'unknown'),
    serving: primary
      ? {
          cluster_name: primary.cluster_name,
          cluster_id: primary.cluster_id,
          api_address: addressOf(primary),
        }
      : null,
    sites: sites
      .toSorted((one, other) => Number(other === primary) - Number(one === primary))
      .map((site) => siteLine(site, occurrences)),
    problems,
    unchecked: gaps.map(({ text }) => text),
    notes: [
      ...(primary
        ? [...fallbackNotes(primary), ...takeoverNotes(primary, facts), ...notesOf(primary, facts)]
        : []),
      ...sites.flatMap(storageNotes),
    ],
  };
}

export function servingLine({ serving }: Summary): string {
  if (serving === null) return 'No cluster is known to serve.';
  return serving.cluster_name ? `${serving.cluster_name} (${serving.api_address})` : serving.api_address;
}

function siteLine(site: Site, occurrences: readonly Occurrence[]): string {
  const { nodes, hasAllNodes } = site;
  const up = nodes.length - nodesInState(site, 'down').length;
  const sealed = nodesInState(site, 'sealed').length;
  const sealedSuffix = sealed > 0 ? ` (${sealed} sealed)` : '';
  const count = hasAllNodes && nodes.length > 1 ? `, ${up} of ${nodes.length} nodes up${sealedSuffix}` : '';
  // The status of a site across a partition may be unread.
  const mustRejoin = occurrences.some((one) => one.code === 'fenced' && one.site === site);
  const isIdle = site.state === 'standby' && (mustRejoin || site.status?.role === 'idle');
  return `${clusterLabel(site)}: ${roleOf(site)}${count}${isIdle ? ', follows no active primary' : ''}`;
}

function roleOf(site: Site): string {
  if (site.status?.source) return 'warm standby';
  if (site.status?.mode === 'disabled') return 'no DR replication';
  if (isFencedCopy(site)) return 'fenced copy';
  if (lacksQuorum(site)) return 'no quorum';
  return site.state === 'unreachable' && responds(site) ? 'no active node' : ROLES[site.state];
}

/**
 * Reports a problem if the address that was asked has an expired certificate that no node reports, or if it does not respond and
 * is not a known node.
 */
function addressProblems(
  { asked, sites, isExpired }: Facts,
  primary: Site | undefined,
): readonly Occurrence[] {
  const isNode = sites.some(({ isAsked }) => isAsked);
  if (
    isExpired &&
    !sites.some(({ nodes }) => nodes.some(({ faults }) => faults?.includes('certificate-expired')))
  )
    return [
      occurrenceOf('certificate-expired', { site: primary, values: { where: `on ${asked.api_address}` } }),
    ];
  if (asked.state !== 'down' || isNode || (primary === undefined && sites.length > 0)) return [];
  return [occurrenceOf('public-address', { site: primary, variant: primary ? 'asked' : 'blind' })];
}

function gap(text: string, variant: Variant<'unchecked'> | undefined, site?: Site): Gap {
  return { text, problem: occurrenceOf('unchecked', { variant, site }) };
}

function gapsOf(facts: Facts, sites: readonly Site[], primary: Site | undefined): readonly Gap[] {
  const all = 'Replication, backups and lost writes';
  if (facts.isDenied) return [gap(`${all}: the token is missing, expired or not valid here.`, 'token')];
  if (!sites.some(({ status }) => status)) {
    const other = sites.find((site) => isRunning(site) && !site.isAsked);
    return [gap(`${all}: ${facts.asked.api_address} gave no status.`, other && 'site', other)];
  }
  const isWarm = sites.some(({ status }) => status?.source);
  const gaps = sites
    .filter((site) => (isWarm ? site.isAsked : site.state === 'serving' || site.state === 'standby'))
    .flatMap((site) => siteGap(site, facts) ?? []);
  const older = sites.flatMap(({ nodes }) => nodes).filter((node) => isUp(node) && node.faults === undefined);
  if (older.length > 0)
    gaps.push({
      text: `The seals, hooks and error rates of ${addressList(older)}: on that version, only the alerts cover them.`,
    });
  if (primary?.status === undefined) return gaps;
  const unseen = sites.filter((site) => site.state === 'unreachable' && !responds(site)).map(clusterLabel);
  if (unseen.length > 0 && !awaitsFormerPrimary(primary))
    gaps.push({
      text: `The role of ${unseen.join(', ')}: if it is only cut off, it may have been promoted. Ask it from its own site.`,
    });
  if (facts.backups === undefined && !checksOf(primary).some(({ name }) => name === 'backup'))
    gaps.push(gap('Backups: their status could not be read.', 'token'));
  if (awaitsStrandedCount(primary)) {
    const text = 'Lost writes: a cluster has rejoined, and is still being checked.';
    gaps.unshift(gap(text, 'pending', primary));
  } else if (hasStrandedWrites(primary) && !facts.lost?.isComplete) {
    const why = awaitsFormerPrimary(primary)
      ? 'the former primary has not rejoined'
      : 'could not be read in full';
    const text = `Lost writes: stranded writes exist, and ${why}.`;
    gaps.unshift(gap(text, facts.lost ? 'incomplete' : 'revived', primary));
  }
  return gaps;
}

function siteGap(site: Site, { readsOtherSites }: Facts): Gap | undefined {
  const name = clusterLabel(site);
  if (site.status === undefined) {
    const seesNodes = site.hasAllNodes && isRunning(site);
    const what = site.state === 'serving' ? 'backups and lost writes' : 'readiness checks';
    const text = `The ${what} of ${name}${seesNodes ? '' : ', and its nodes'}: see its own status.`;
    return readsOtherSites || !seesNodes ? gap(text, 'site', site) : { text };
  }
  if (site.status.verdict === undefined)
    return gap(`The readiness of ${name}: it reports none.`, 'nodes', site);
  const hidden = hiddenNodes(site);
  if (hidden.length === 0) return undefined;
  return gap(`${addressList(hidden)}: no response here, but ${name} reports healthy nodes.`, 'nodes', site);
}

function fallbackNotes({ status }: Site): readonly string[] {
  const { protection, durability_mode: mode } = status ?? {};
  return protection?.known && !protection.protected && mode?.mode === 'async'
    ? [`Replication is ${mode.summary}: writes are acknowledged without a DR secondary.`]
    : [];
}

function takeoverNotes({ status }: Site, { now }: Facts): readonly string[] {
  const last = status?.auto_failover?.last_failover;
  return last?.time && now - Date.parse(last.time) < THRESHOLDS.failoverSeconds * 1000
    ? [`${last.to} took over from ${last.from} automatically at ${utcOf(last.time)}.`]
    : [];
}

function notesOf(primary: Site, { lost }: Facts): readonly string[] {
  const { lost_writes, protection } = primary.status ?? {};
  const setNotes = (lost?.sets ?? []).flatMap(
    ({ id, keeper, isOfRestore, ready, undecided, revocations }) => {
      const set = `stranded set ${id} on ${keeper || clusterLabel(primary)}`;
      if (isOfRestore) return [`The ${set} keeps the writes that a restore undid.`];
      const advice = lost?.isComplete && revocations === 0 && !lost.revived ? ' It can be dropped.' : '';
      return ready + undecided === 0 ? [`Nothing is left to put back from the ${set}.${advice}`] : [];
    },
  );
  return awaitsFormerPrimary(primary) && protection?.protected && !awaitsStrandedCount(primary)
    ? [lost_writes?.summary ?? '', ...setNotes]
    : setNotes;
}
