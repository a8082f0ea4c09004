/**
 * Builds the status summary: which cluster serves, what is wrong, what is at risk, and the one next step. The CLI and the Web UI
 * share it. A site is a cluster. Pure.
 */
import { type Advice, THRESHOLDS } from '../conditions/condition.ts';
import { AFTER_EXPORT, commandStep, statusStep } from '../conditions/shared-advice.ts';
import type { Cluster } from '../failover.ts';
import {
  addressList,
  addressOf,
  awaitsFormerPrimary,
  awaitsStrandedCount,
  checksOf,
  clusterLabel,
  hasStrandedWrites,
  isFencedCopy,
  isRunning,
  nodesInState,
  responds,
  type Site,
  type Survey,
  servingSite,
} from '../survey/survey.ts';
import { utcOf } from '../time.ts';
import { checkProblems, primaryProblems, storageNotes } from './check-problems.ts';
import { hiddenNodes, lacksQuorum, nodeProblems } from './node-problems.ts';
import { outageProblems } from './outage.ts';
import { type Finding, type Problem, problemsOf } from './problem.ts';
import { isMember, replicationProblems } from './replication-problems.ts';

export type Summary = {
  readonly health: Problem['severity'];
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
 * Something that could not be checked. Without `problem`, it is the normal limit of a browser, or belongs to another problem.
 */
type Gap = { readonly text: string; readonly problem?: Finding | undefined };

const ROLES: Readonly<Record<Site['state'], string>> = {
  serving: 'primary',
  standby: 'DR secondary',
  replaced: 'fenced',
  sealed: 'sealed',
  unreachable: 'unreachable',
  left: 'outside this replication set',
  'out-of-service': 'out of service',
};

const USE_TOKEN = { next: 'Check again with a valid on-call token.', section: 'the-on-call-token' } as const;
const askSite = (site: Site) => ({
  next: statusStep(`Ask ${clusterLabel(site)} itself, with the on-call token.`),
});
const CHECK_NODES = {
  next: commandStep('doctor', 'Check again in a few seconds. If this lasts, check each node.'),
};

export function summarize(survey: Survey): Summary {
  const exported = survey.sites.find(({ nodes }) => nodes.some((node) => node.exported));
  const primary = servingSite(survey.sites.filter((site) => site !== exported));
  const sites = survey.sites.filter((site) => isMember(site, primary));
  // A lone node without a status cannot tell which cluster serves.
  const isServingUnknown = sites.length <= 1 && sites[0]?.status === undefined;
  const gaps = gapsOf(survey, sites, primary);
  const findings =
    exported && !primary
      ? [exportedSite(exported)]
      : [
          ...(primary ? [...replicationProblems(primary, survey), ...primaryProblems(primary, survey)] : []),
          ...(primary || (isServingUnknown && sites.some(responds)) ? [] : outageProblems(survey)),
          ...sites.flatMap((site) => [
            ...nodeProblems(site, survey, primary === undefined),
            ...checkProblems(site, primary, survey),
          ]),
          ...addressProblems(survey, primary),
        ];
  const unchecked = gaps.flatMap(({ problem }) => problem ?? []).slice(0, 1);
  const problems = problemsOf(findings.length > 0 ? findings : unchecked, {
    asked: survey.asked,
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
      .map((site) => siteLine(site, findings)),
    problems,
    unchecked: gaps.map(({ text }) => text),
    notes: [
      ...(primary
        ? [...fallbackNotes(primary), ...takeoverNotes(primary, survey), ...notesOf(primary, survey)]
        : []),
      ...sites.flatMap(storageNotes),
    ],
  };
}

export function servingLine({ serving }: Summary): string {
  if (serving === null) return 'No cluster is known to serve.';
  return serving.cluster_name ? `${serving.cluster_name} (${serving.api_address})` : serving.api_address;
}

function siteLine(site: Site, findings: readonly Finding[]): string {
  const { nodes, hasAllNodes } = site;
  const up = nodes.length - nodesInState(site, 'down').length;
  const sealed = nodesInState(site, 'sealed').length;
  const sealedSuffix = sealed > 0 ? ` (${sealed} sealed)` : '';
  const count = hasAllNodes && nodes.length > 1 ? `, ${up} of ${nodes.length} nodes up${sealedSuffix}` : '';
  // The status of a site across a partition may be unread.
  const mustRejoin = findings.some((one) => one.code === 'fenced' && one.site === site);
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

function exportedSite(site: Site): Finding {
  return {
    code: 'writes-blocked',
    kind: 'primary-down',
    site,
    text: `The data was exported to Vault or OpenBao, and ${clusterLabel(site)} serves no clients.`,
    risk: 'Clients that still use it get 503. A failover does not help.',
    next: AFTER_EXPORT,
  };
}

/**
 * Reports a problem if the address that was asked has an expired certificate that no node reports, or if it does not respond and
 * is not a known node.
 */
function addressProblems({ asked, sites, isExpired }: Survey, primary: Site | undefined): readonly Finding[] {
  const isNode = sites.some(({ isAsked }) => isAsked);
  if (
    isExpired &&
    !sites.some(({ nodes }) => nodes.some(({ faults }) => faults?.includes('certificate-expired')))
  )
    return [
      {
        code: 'certificate-expired',
        site: primary,
        text: `A TLS certificate has expired on ${asked.api_address}.`,
      },
    ];
  if (asked.state !== 'down' || isNode || (primary === undefined && sites.length > 0)) return [];
  const text = `No node responds at ${asked.api_address}`;
  if (primary)
    return [
      { code: 'public-address', site: primary, text: `${text}, although ${clusterLabel(primary)} serves.` },
    ];
  const next =
    'Run this command with the -address of another node, first one of the DR secondary. A load balancer does not respond while no cluster serves.';
  return [
    { code: 'public-address', severity: 'unknown', text: `${text}.`, next, section: 'the-primary-is-down' },
  ];
}

function gap(text: string, advice: Partial<Advice>, site?: Site): Gap {
  return {
    text,
    problem: { code: 'unchecked', site, text: 'Part of the deployment could not be checked.', ...advice },
  };
}

function gapsOf(survey: Survey, sites: readonly Site[], primary: Site | undefined): readonly Gap[] {
  const all = 'Replication, backups and lost writes';
  if (survey.isDenied) return [gap(`${all}: the token is missing, expired or not valid here.`, USE_TOKEN)];
  if (!sites.some(({ status }) => status)) {
    const other = sites.find((site) => isRunning(site) && !site.isAsked);
    return [gap(`${all}: ${survey.asked.api_address} gave no status.`, other ? askSite(other) : {}, other)];
  }
  const isWarm = sites.some(({ status }) => status?.source);
  const gaps = sites
    .filter((site) => (isWarm ? site.isAsked : site.state === 'serving' || site.state === 'standby'))
    .flatMap((site) => siteGap(site, survey) ?? []);
  if (primary?.status === undefined) return gaps;
  const unseen = sites.filter((site) => site.state === 'unreachable' && !responds(site)).map(clusterLabel);
  if (unseen.length > 0 && !awaitsFormerPrimary(primary))
    gaps.push({
      text: `The role of ${unseen.join(', ')}: if it is only cut off, it may have been promoted. Ask it from its own site.`,
    });
  if (survey.backups === undefined && !checksOf(primary).some(({ name }) => name === 'backup'))
    gaps.push(gap('Backups: their status could not be read.', USE_TOKEN));
  return [...lostWritesGaps(primary, survey), ...gaps];
}

function lostWritesGaps(primary: Site, { lost }: Survey): readonly Gap[] {
  const section = 'the-old-primary-is-back';
  if (awaitsStrandedCount(primary)) {
    const next = statusStep('Ask again in a few seconds.');
    return [
      gap('Lost writes: a cluster has rejoined, and is still being checked.', { next, section }, primary),
    ];
  }
  if (!hasStrandedWrites(primary) || lost?.isComplete) return [];
  const why = awaitsFormerPrimary(primary)
    ? 'the former primary has not rejoined'
    : 'could not be read in full';
  const advice = lost
    ? {
        risk: 'Lost writes may be missing from the list, and revocations among them.',
        next: commandStep('put-back', 'List the lost writes. The list says what it lacks.'),
      }
    : { next: commandStep('put-back', 'List the lost writes with the on-call token.') };
  return [gap(`Lost writes: stranded writes exist, and ${why}.`, { ...advice, section }, primary)];
}

function siteGap(site: Site, { readsOtherSites }: Survey): Gap | undefined {
  const name = clusterLabel(site);
  if (site.status === undefined) {
    const seesNodes = site.hasAllNodes && isRunning(site);
    const what = site.state === 'serving' ? 'backups and lost writes' : 'readiness checks';
    const text = `The ${what} of ${name}${seesNodes ? '' : ', and its nodes'}: see its own status.`;
    return readsOtherSites || !seesNodes ? gap(text, askSite(site), site) : { text };
  }
  if (site.status.verdict === undefined)
    return gap(`The readiness of ${name}: it reports none.`, CHECK_NODES, site);
  const hidden = hiddenNodes(site);
  if (hidden.length === 0) return undefined;
  return gap(
    `${addressList(hidden)}: no response here, but ${name} reports healthy nodes.`,
    CHECK_NODES,
    site,
  );
}

function fallbackNotes({ status }: Site): readonly string[] {
  const { protection, durability_mode: mode } = status ?? {};
  return protection?.known && !protection.protected && mode?.mode === 'async'
    ? [`Replication is ${mode.summary}: writes are acknowledged without a DR secondary.`]
    : [];
}

function takeoverNotes({ status }: Site, { now }: Survey): readonly string[] {
  const last = status?.auto_failover?.last_failover;
  return last?.time && now - Date.parse(last.time) < THRESHOLDS.failoverSeconds * 1000
    ? [`${last.to} took over from ${last.from} automatically at ${utcOf(last.time)}.`]
    : [];
}

function notesOf(primary: Site, { lost }: Survey): readonly string[] {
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
