/** Finds replication problems between the clusters while one of them serves, including the work that a failover leaves. Pure. */
import { commandStep, SECONDARY_LEFT, statusStep } from '../conditions/shared-advice.ts';
import { CONDITIONS, conditionOf } from '../conditions/table.ts';
import {
  addressList,
  awaitsFormerPrimary,
  checksOf,
  clusterLabel,
  isFencedCopy,
  isRunning,
  type LostWork,
  responds,
  type Site,
  type StrandedWork,
  type Survey,
} from '../survey/survey.ts';
import { utcOf } from '../time.ts';
import type { Finding, Found } from './problem.ts';

export function replicationProblems(primary: Site, { sites, lost }: Survey): readonly Finding[] {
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
  if (site.state === 'left') return linksTo(site, primary).length > 0;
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

function namesOf(site: Site, primary: Site) {
  return {
    primary: clusterLabel(primary),
    peer: clusterLabel(site),
    peerNodes: addressList(site.nodes) || site.api_address,
  };
}

function peerProblem(site: Site, primary: Site): Finding | undefined {
  const names = namesOf(site, primary);
  if (site.state === 'serving') {
    const text = `${names.primary} and ${names.peer} both accept writes (split brain).`;
    const isOlder = site.epoch > 0 && site.epoch < primary.epoch;
    const next = statusStep(`Ask ${names.peer} for its epoch. Unless one is newer, choose which to demote.`);
    return { ...conditionOf('split-brain', { former: names.peer }), site, text, ...(!isOlder && { next }) };
  }
  if (site.state === 'replaced' || site.state === 'out-of-service' || site.status?.role === 'idle')
    return rejoinProblem(site, primary);
  if (site.state === 'left') {
    const code = primary.status?.protection?.protected ? 'link-down' : 'unprotected';
    const text = `${names.peer} has left this replication set, and accepts writes of its own.`;
    return { code, site: primary, text, next: SECONDARY_LEFT(names) };
  }
  if (site.state === 'standby') return site.status?.source ? undefined : linkProblem(site, primary);
  if (responds(site)) return undefined;
  const isAutomatic = tookOverAutomatically(primary);
  // A secondary that has enrolled since the failover is not the former primary.
  if (!awaitsFormerPrimary(primary) || (linksTo(site, primary).length > 0 && !isAutomatic))
    return {
      ...conditionOf('secondary-down', names),
      site,
      text: `${names.peer} is down or cut off, so it cannot take over.`,
    };
  const time = utcOf(primary.status?.last_promotion?.time ?? '');
  const text = `${names.primary} took over ${isAutomatic ? 'automatically ' : ''}at ${time}, and ${names.peer} is not back.`;
  return { ...conditionOf(isAutomatic ? 'auto-failover' : 'old-primary-away', names), site: primary, text };
}

function tookOverAutomatically({ status, epoch }: Site): boolean {
  return status?.auto_failover?.last_failover?.epoch === epoch;
}

function rejoinProblem(site: Site, primary: Site): Finding {
  const { state, reason = '' } = site.status?.auto_failover?.rejoin ?? {};
  const isAutomatic = site.status
    ? state === 'running' || state === 'retrying'
    : tookOverAutomatically(primary);
  const names = namesOf(site, primary);
  const text = `${names.peer} serves no clients, and does not follow ${names.primary} yet. ${reason}`.trim();
  const fenced = { ...conditionOf('fenced', names), site, text };
  if (isAutomatic)
    return { ...fenced, next: statusStep('Wait: it rejoins by itself. Its own status says if that fails.') };
  // A fenced cluster has been contacted by its successor, so the link has worked.
  if (site.state === 'replaced') return fenced;
  const step =
    'After an outage, first have the network between the sites checked. Then rejoin it. Its unreplicated writes are saved.';
  return { ...fenced, next: commandStep('follow', step) };
}

function linkProblem(site: Site, primary: Site): Finding | undefined {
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
  const names = namesOf(site, primary);
  const code = isLinkDown ? 'link-down' : 'secondary-behind';
  const text = isLinkDown
    ? `${names.primary} serves, but its replication link to ${names.peer} is down.`
    : `${names.peer} is behind ${names.primary}. ${lag?.reason}`;
  if (primary.status?.protection?.protected) return { code, site, text };
  const { kind, next } = CONDITIONS[code];
  return { code: 'unprotected', site: primary, target: site, text, kind, next };
}

function protectionProblems(site: Site): readonly Finding[] {
  const [name, { mode, protection } = {}] = [clusterLabel(site), site.status];
  if (mode === 'disabled') return [{ code: 'no-secondary', site, text: 'DR replication is not enabled.' }];
  if (protection?.known === 0) return [{ code: 'no-secondary', site, text: `${name} has no DR secondary.` }];
  if (protection === undefined || (protection.protected && protection.connected === protection.known))
    return [];
  const counted = {
    kind: 'secondary-behind',
    site,
    text: `DR secondaries of ${name} that have caught up: ${protection.caught_up} of ${protection.known}.`,
    next: commandStep('doctor', 'If this lasts, check the secondaries and their links.'),
  } as const;
  return protection.protected
    ? [{ ...counted, code: 'secondary-behind', risk: 'The others cannot take over without a loss.' }]
    : [{ ...counted, code: 'unprotected' }];
}

/**
 * Returns the problems of lost writes. Revived credentials come first, because they grant access. Writes that a restore undid
 * were unwanted, so putting them back is never advised.
 */
function lostProblems(site: Site, { sets, revived = 0 }: LostWork): readonly Finding[] {
  const failoverSets = sets.filter(({ isOfRestore }) => !isOfRestore);
  /** Returns a finding for each set in which `countOf` finds writes. */
  const inSets = (
    what: string,
    countOf: (set: StrandedWork) => number,
    advice: Found & Pick<Finding, 'args'>,
  ) =>
    failoverSets.filter(countOf).map((set) => ({
      ...advice,
      site,
      text: `${what}: ${countOf(set)}.`,
      args: [`-id=${set.id}`, ...(advice.args ?? [])],
    }));
  const ofOlderPrimary: Finding = {
    code: 'revived',
    site,
    text: `Revoked credentials that are valid again on a primary of 0.5.0 or earlier: ${revived}.`,
    next: 'With the CLI of that version, list them with the subcommand "revived", and revoke by ID those that must not work.',
  };
  return [
    ...(revived > 0 ? [ofOlderPrimary] : []),
    ...inSets('Lost revocations that the rejoin could not apply by itself', (set) => set.revocations, {
      code: 'revived',
    }),
    ...inSets('Writes that a failover lost, and that can be put back', (set) => set.ready, {
      code: 'lost-writes',
      args: ['-all'],
    }),
    ...inSets(
      'Lost writes that conflict with newer data, or wait for another write',
      (set) => set.undecided,
      {
        code: 'lost-writes',
        next: commandStep(
          'put-back',
          'List them, and decide each with its owner. Drop the stranded set if you leave any out.',
        ),
      },
    ),
    ...inSets(
      'Lost changes that take access away, and need a decision',
      (set) => (set.revocations > 0 ? 0 : set.restrictions),
      {
        code: 'lost-writes',
        risk: CONDITIONS.revived.risk,
        next: commandStep('put-back', 'List them, and put back those that must hold.'),
      },
    ),
  ];
}
