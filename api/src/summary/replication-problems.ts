/** Finds replication problems between the clusters while one of them serves, including the work that a failover leaves. Pure. */
import { utcOf } from '../time.ts';
import {
  addressList,
  awaitsFormerPrimary,
  checksOf,
  clusterLabel,
  type Facts,
  isFencedCopy,
  isRunning,
  type LostWork,
  responds,
  type Site,
} from './facts.ts';
import { type Occurrence, occurrenceOf } from './problem.ts';

export function replicationProblems(primary: Site, { sites, lost }: Facts): readonly Occurrence[] {
  const others = sites.filter((site) => site !== primary && isMember(site, primary) && !isFencedCopy(site));
  const problems = others.flatMap((site) => peerProblem(site, primary) ?? []);
  const isExplained = problems.length > 0 || others.some((site) => responds(site) && !isRunning(site));
  return [
    ...problems,
    ...(isExplained ? [] : protectionProblems(primary)),
    ...(lost ? lostProblems(primary, lost) : []),
  ];
}

/** Whether a site still belongs to the replication set. A cluster stays in the list of peers after it was revoked or retired. */
export function isMember(site: Site, primary: Site | undefined): boolean {
  if (site.isAsked || primary === undefined) return true;
  if (site.state === 'left') return false;
  const { protection } = primary.status ?? {};
  // A secondary of the current epoch was revoked if the primary reports no disconnected secondary. No step may send a token
  // there.
  const mayBeRevoked = site.state === 'standby' ? site.epoch >= primary.epoch : !isRunning(site);
  if (!mayBeRevoked || site.state === 'serving' || protection === undefined) return true;
  const isAwaited = protection.known === 0 && awaitsFormerPrimary(primary);
  return isAwaited || protection.connected !== protection.known || linksTo(site, primary).length > 0;
}

/** The links that the primary lists for an enrolled secondary, whatever their state. */
function linksTo(site: Site, { status }: Site) {
  return (status?.secondaries ?? []).filter((link) => link.cluster_name === site.cluster_name);
}

function isConnected(site: Site, primary: Site): boolean {
  return linksTo(site, primary).some(
    (link) => link.connection_status === 'connected' && !link.lag_unknown_since,
  );
}

function peerProblem(site: Site, primary: Site): Occurrence | undefined {
  const values = { primary: clusterLabel(primary), peer: clusterLabel(site) };
  if (site.state === 'serving') {
    const isOlder = site.epoch > 0 && site.epoch < primary.epoch;
    return occurrenceOf('split-brain', { site, values, variant: isOlder ? undefined : 'undecided' });
  }
  if (site.state === 'replaced' || site.state === 'out-of-service' || site.status?.role === 'idle')
    return rejoinProblem(site, primary);
  if (site.state === 'standby') return site.status?.source ? undefined : linkProblem(site, primary);
  if (responds(site)) return undefined;
  const { last_promotion } = primary.status ?? {};
  const addresses = ` (${addressList(site.nodes) || site.api_address})`;
  const away = tookOverAutomatically(primary) ? 'auto-failover' : 'old-primary-away';
  const all = { ...values, addresses, time: utcOf(last_promotion?.time ?? '') };
  // A secondary that has enrolled since the failover is not the former primary.
  const isEnrolled = linksTo(site, primary).length > 0;
  return awaitsFormerPrimary(primary) && (!isEnrolled || tookOverAutomatically(primary))
    ? occurrenceOf(away, { site: primary, values: all })
    : occurrenceOf('secondary-down', { site, values: all });
}

function tookOverAutomatically({ status, epoch }: Site): boolean {
  return status?.auto_failover?.last_failover?.epoch === epoch;
}

function rejoinProblem(site: Site, primary: Site): Occurrence {
  const { state, reason = '' } = site.status?.auto_failover?.rejoin ?? {};
  const isAutomatic = site.status
    ? state === 'running' || state === 'retrying'
    : tookOverAutomatically(primary);
  const values = { primary: clusterLabel(primary), peer: clusterLabel(site), reason };
  // A fenced cluster has been contacted by its successor, so the link has worked.
  const manualVariant = site.state === 'replaced' ? undefined : 'unlinked';
  return occurrenceOf('fenced', { site, values, variant: isAutomatic ? 'rejoining' : manualVariant });
}

function linkProblem(site: Site, primary: Site): Occurrence | undefined {
  const failing = (wanted: string) =>
    checksOf(site).find((check) => check.name === wanted && check.state !== 'go');
  const isLinkDown = site.status
    ? failing('link') !== undefined
    : primary.status !== undefined && !isConnected(site, primary);
  const followed = site.status?.serving?.cluster_id;
  const isFormerPrimary = site.epoch < primary.epoch && awaitsFormerPrimary(primary);
  if (isLinkDown && (followed ? followed !== primary.cluster_id : isFormerPrimary))
    return rejoinProblem(site, primary);
  const lag = failing('lag') ?? failing('epoch');
  if (!isLinkDown && lag === undefined) return undefined;
  const values = { primary: clusterLabel(primary), peer: clusterLabel(site), reason: lag?.reason ?? '' };
  return primary.status?.protection?.protected
    ? occurrenceOf(isLinkDown ? 'link-down' : 'secondary-behind', { site, values })
    : occurrenceOf('unprotected', {
        site: primary,
        target: site,
        values,
        variant: isLinkDown ? undefined : 'behind',
      });
}

function protectionProblems(site: Site): readonly Occurrence[] {
  const { mode, protection } = site.status ?? {};
  if (mode === 'disabled' || protection?.known === 0)
    return [occurrenceOf('no-secondary', { site, variant: mode === 'disabled' ? mode : undefined })];
  if (protection === undefined || (protection.protected && protection.connected === protection.known))
    return [];
  const values = {
    primary: clusterLabel(site),
    count: protection.caught_up ?? 0,
    known: protection.known ?? 0,
  };
  return [
    occurrenceOf(protection.protected ? 'secondary-behind' : 'unprotected', {
      site,
      variant: 'counted',
      values,
    }),
  ];
}

/**
 * Returns the problems of lost writes. Revived credentials come first, because they grant access. Writes that a restore undid
 * were unwanted, so putting them back is never advised.
 */
function lostProblems(site: Site, { sets, revived = 0 }: LostWork): readonly Occurrence[] {
  const failoverSets = sets.filter(({ isOfRestore }) => !isOfRestore);
  return [
    occurrenceOf('revived', { site, variant: 'older', values: { count: revived } }),
    ...failoverSets.map(({ id, revocations: count }) =>
      occurrenceOf('revived', { site, values: { id, count } }),
    ),
    ...failoverSets.map(({ id, ready }) =>
      occurrenceOf('lost-writes', { site, values: { id, count: ready } }),
    ),
    ...failoverSets.map(({ id, undecided: count }) =>
      occurrenceOf('lost-writes', { site, variant: 'conflicts', values: { id, count } }),
    ),
    ...failoverSets.map(({ id, restrictions, revocations }) =>
      occurrenceOf('lost-writes', {
        site,
        variant: 'revocations',
        values: { id, count: revocations > 0 ? 0 : restrictions },
      }),
    ),
  ].filter(({ values }) => values?.['count'] !== 0);
}
