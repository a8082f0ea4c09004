/** What is wrong between the clusters while one of them serves, including the work that a failover leaves. Pure. */
import { utcOf } from '../time.ts';
import { checksOf, type Facts, type LostWork, nameOf, type Site } from './facts.ts';
import { isRunning, listOf, NO_FAILOVER, responds } from './node-problems.ts';
import { type Problem, stepOn } from './problem.ts';

export function replicationProblems(primary: Site, { sites, lost }: Facts): readonly Problem[] {
  const others = sites.filter((site) => site !== primary && isMember(site, primary));
  const problems = others.flatMap((site) => peerProblem(site, primary) ?? []);
  const isExplained = problems.length > 0 || others.some((site) => responds(site) && !isRunning(site));
  return [
    ...problems,
    ...(isExplained ? [] : protectionProblems(primary)),
    ...(lost ? lostProblems(primary, lost) : []),
  ];
}

/** A cluster stays in the list of peers after it was revoked or retired. */
export function isMember(site: Site, primary: Site | undefined): boolean {
  if (site.isAsked || primary === undefined) return true;
  if (site.state === 'left') return false;
  const { protection, lost_writes } = primary.status ?? {};
  // A secondary of the current epoch that the primary does not miss was revoked. No step may send a token there.
  const mayBeRevoked = site.state === 'standby' ? site.epoch >= primary.epoch : !isRunning(site);
  if (!mayBeRevoked || site.state === 'serving' || protection === undefined) return true;
  const isAwaited = protection.known === 0 && lost_writes?.state === 'unknown';
  return isAwaited || protection.connected !== protection.known || isConnected(site, primary);
}

function isConnected(site: Site, { status }: Site): boolean {
  return (status?.secondaries ?? []).some(
    (link) =>
      link.cluster_name === site.cluster_name &&
      link.connection_status === 'connected' &&
      !link.lag_unknown_since,
  );
}

function peerProblem(site: Site, primary: Site): Problem | undefined {
  if (site.state === 'serving')
    return {
      kind: 'two-primaries',
      severity: 'critical',
      text: `${nameOf(primary)} and ${nameOf(site)} both accept writes (split brain).`,
      risk: 'Their data diverges, and a revocation on one does not apply on the other.',
      next: {
        text:
          site.epoch > 0 && site.epoch < primary.epoch
            ? `Keep clients away from ${nameOf(site)}, the former primary, and repair the link between the sites. It is then fenced, and can rejoin.`
            : 'Send all clients to one of them, and repair the link between the sites. One is then fenced, and can rejoin.',
      },
    };
  if (site.state === 'replaced' || site.state === 'out-of-service' || site.status?.role === 'idle')
    return rejoinProblem(site, primary);
  if (site.state === 'standby') return site.status?.source ? undefined : linkProblem(site, primary);
  if (responds(site)) return undefined;
  const name = nameOf(site);
  const start = `Start and unseal the servers of ${name} (${listOf(site.nodes) || site.api_address}), or repair their network.`;
  const { lost_writes, last_promotion } = primary.status ?? {};
  if (lost_writes?.state !== 'unknown')
    return {
      kind: 'secondary-down',
      severity: severityBeside(primary),
      text: `${name} is down or cut off, so it cannot take over.`,
      risk: NO_FAILOVER,
      next: { text: `${start} Do not fail over: ${nameOf(primary)} serves.` },
    };
  const isAutomatic = primary.status?.auto_failover?.last_failover?.epoch === primary.epoch;
  return {
    kind: 'old-primary-away',
    severity: 'warning',
    text: `${nameOf(primary)} took over${isAutomatic ? ' automatically' : ''} at ${utcOf(last_promotion?.time ?? '')}, and ${name} is not back.`,
    risk: unknownLoss(site, primary),
    next: {
      text: `${start} ${isAutomatic ? 'It rejoins by itself.' : 'Keep clients away from it, and check again.'}`,
    },
    ...(isAutomatic && { section: 'after-an-automatic-failover' }),
  };
}

function unknownLoss(site: Site, primary: Site): string {
  const name = nameOf(site);
  return `${name} cannot take over, and ${nameOf(primary)} may lack the last writes and revocations of ${name}.`;
}

/** With a write lease or in synchronous mode, a missing secondary stops the writes. */
function severityBeside(primary: Site): Problem['severity'] {
  return checksOf(primary).some(({ name, state }) => name === 'link' && state === 'stop')
    ? 'critical'
    : 'warning';
}

function rejoinProblem(site: Site, primary: Site): Problem {
  const rejoin = site.status?.auto_failover?.rejoin;
  const isAutomatic = site.status
    ? rejoin?.state === 'running' || rejoin?.state === 'retrying'
    : primary.status?.auto_failover?.last_failover?.epoch === primary.epoch;
  return {
    kind: 'fenced',
    severity: 'warning',
    text: `${nameOf(site)} serves no clients, and does not follow ${nameOf(primary)} yet. ${rejoin?.reason ?? ''}`.trim(),
    risk: unknownLoss(site, primary),
    next: isAutomatic
      ? stepOn(site, 'Wait: it rejoins by itself. Its own status says if that fails.', 'status')
      : stepOn(site, 'Rejoin it as a DR secondary. Its unreplicated writes are saved.', 'follow'),
  };
}

function linkProblem(site: Site, primary: Site): Problem | undefined {
  const [name, primaryName] = [nameOf(site), nameOf(primary)];
  const failing = (wanted: string) =>
    checksOf(site).find((check) => check.name === wanted && check.state !== 'go');
  const isCut = site.status
    ? failing('link') !== undefined
    : primary.status !== undefined && !isConnected(site, primary);
  const followed = site.status?.serving?.cluster_id;
  if (isCut && followed && followed !== primary.cluster_id) return rejoinProblem(site, primary);
  if (isCut)
    return {
      kind: 'link-down',
      severity: severityBeside(primary),
      text: `${primaryName} serves, but its replication link to ${name} is down.`,
      risk: NO_FAILOVER,
      next: stepOn(site, 'Do not fail over. Find out where the link fails.', 'doctor'),
    };
  const lag = failing('lag') ?? failing('epoch');
  return (
    lag && {
      kind: 'secondary-behind',
      severity: 'warning',
      text: `${name} is behind ${primaryName}. ${lag.reason}`,
      risk: NO_FAILOVER,
      next: stepOn(
        site,
        'It catches up by itself. If the lag keeps growing, check its network and disks.',
        'doctor',
      ),
    }
  );
}

function protectionProblems(primary: Site): readonly Problem[] {
  const { mode, protection } = primary.status ?? {};
  if (mode === 'disabled' || protection?.known === 0)
    return [
      {
        kind: 'no-secondary',
        severity: 'warning',
        text:
          mode === 'disabled' ? 'DR replication is not enabled.' : `${nameOf(primary)} has no DR secondary.`,
        risk: 'No other cluster can take over if this one is lost.',
        next: {
          text: 'Have an administrator add a DR secondary.',
          page: {
            label: 'Protect this cluster',
            address: primary.isAsked ? '' : primary.api_address,
            path: 'tasks/dr-secondary',
          },
        },
      },
    ];
  if (protection === undefined || (protection.protected && protection.connected === protection.known))
    return [];
  return [
    {
      kind: 'secondary-behind',
      severity: 'warning',
      text: `DR secondaries of ${nameOf(primary)} that have caught up: ${protection.caught_up} of ${protection.known}.`,
      risk: protection.protected ? 'The others cannot take over without a loss.' : NO_FAILOVER,
      next: stepOn(primary, 'If this lasts, check the secondaries and their links.', 'doctor'),
    },
  ];
}

/** Revocations come first, because they grant access. What a restore has undone was unwanted, and is never advised back. */
function lostProblems(primary: Site, { revocable, undecided, sets }: LostWork): readonly Problem[] {
  const problems: Problem[] = [];
  const ofFailover = sets.filter(({ isOfRestore }) => !isOfRestore);
  const writes = {
    kind: 'lost-writes',
    severity: 'warning',
    risk: 'Clients read older values than they wrote.',
  } as const;
  const access = 'Access that was withdrawn works again.';
  if (revocable > 0)
    problems.push({
      kind: 'revived',
      severity: 'critical',
      text: `Revoked credentials that a ${ofFailover.length > 0 ? 'failover' : 'restore'} made valid again: ${revocable}.`,
      risk: access,
      ...(ofFailover.length < sets.length
        ? {
            next: stepOn(
              primary,
              'List them, and revoke those that the restore was not meant to bring back. Dropping the stranded set keeps the rest.',
              'revived',
            ),
            section: 'the-whole-cluster-must-go-back-in-time',
          }
        : { next: stepOn(primary, 'Revoke them again.', 'revived', '-revoke') }),
    });
  for (const { id, ready } of ofFailover.filter((set) => set.ready > 0))
    problems.push({
      ...writes,
      text: `Writes that a failover lost, and that can be put back: ${ready}.`,
      next: stepOn(
        primary,
        'Put them back. Paths that have changed since are skipped.',
        'put-back',
        `-id=${id}`,
        '-all',
      ),
    });
  for (const set of ofFailover.filter((one) => one.undecided > 0))
    problems.push({
      ...writes,
      text: `Lost writes that conflict with newer data: ${set.undecided}.`,
      next: stepOn(
        primary,
        'List them, and decide each with its owner. Then drop the stranded set.',
        'put-back',
        `-id=${set.id}`,
      ),
    });
  if (undecided > 0 && ofFailover.length > 0)
    problems.push({
      ...writes,
      text: `Lost revocations that need a decision: ${undecided}.`,
      risk: access,
      next: stepOn(primary, 'List them, and revoke by ID those that must not work.', 'revived'),
    });
  return problems;
}
