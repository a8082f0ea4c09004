/**
 * Chooses the problem and next step that the status summary reports when no cluster is seen to serve. Pure.
 *
 * Invariant: a failover is advised only if no other cluster that may be the primary responds, and the DR secondary has itself
 * reported that it can take over and will not do so automatically.
 */
import { type Advice, stepOf } from '../conditions/condition.ts';
import {
  commandStep,
  MAYBE_NO_SERVICE,
  NO_SERVICE,
  PRIMARY_LEFT,
  statusStep,
} from '../conditions/shared-advice.ts';
import { conditionOf } from '../conditions/table.ts';
import { checksOf, clusterLabel, failedCheckOf, responds, type Site, type Survey } from '../survey/survey.ts';
import { utcOf } from '../time.ts';
import { bestFailoverTarget } from '../who-serves.ts';
import type { Finding } from './problem.ts';

type Outage = Pick<Finding, 'text' | 'risk' | 'args'> & Pick<Advice, 'next'>;

/** The time allowed for a promotion and the election before it. */
const TAKEOVER_SECONDS_MAX = 30;

/** Returns the problem that describes the outage. Empty if the problem of a node already explains it. */
export function outageProblems({ sites }: Survey): readonly Finding[] {
  const secondaries = sites.filter(({ state }) => state === 'standby');
  const best = bestFailoverTarget(
    secondaries.map((site) => ({
      site,
      epoch: site.epoch,
      last_index: site.status?.last_durable_wal ?? site.status?.last_wal ?? null,
    })),
  )?.site;
  const others = sites.filter(({ state }) => state !== 'standby' && state !== 'replaced');
  const followed = others.find(({ cluster_id }) => cluster_id === best?.status?.serving?.cluster_id);
  const suspects = followed ? [followed] : others;
  const suspect = (wanted: Site['state']) => suspects.find(({ state }) => state === wanted);
  const primary =
    suspects.map(clusterLabel).join(' or ') || best?.status?.serving?.cluster_name || 'the primary';

  const left = suspect('left');
  if (left) return [leftSite(left)];
  if (best?.status?.auto_failover?.armed && !suspect('sealed')) return [pending(best, primary)];
  const lapsed = suspect('out-of-service');
  if (lapsed) return [lapsedLease(lapsed)];
  if (suspects.some(responds) || sites.length === 0) return [];
  const down = { code: 'primary-down', site: best } as const;
  if (suspect('sealed')) return [{ ...down, text: `${primary} is sealed.`, next: `Unseal ${primary}.` }];
  if (best === undefined) {
    const text = `${primary} does not respond, and no DR secondary is known to be ready.`;
    return [{ ...down, text, next: `Check your own network, then start the servers of ${primary}.` }];
  }
  const advice = objection(best, primary, suspects.length > 0) ?? takeOver(best, primary, secondaries);
  return [{ ...down, ...advice }];
}

function leftSite(site: Site): Finding {
  return {
    code: 'primary-down',
    site,
    text: `${clusterLabel(site)} has left this replication set, and may still serve.`,
    risk: 'Its writes are not replicated.',
    next: statusStep(PRIMARY_LEFT),
  };
}

function lapsedLease(site: Site): Finding {
  return {
    code: 'writes-blocked',
    kind: 'primary-down',
    site,
    text: `${clusterLabel(site)} has lost its write lease, and refuses requests.`,
    risk: NO_SERVICE,
    next: 'Start the DR secondary or the witness, or repair the route to either. The primary then resumes by itself, unless it was replaced.',
  };
}

function pending(site: Site, primary: string): Finding {
  const { delay = 0, ttl = 0 } = site.status?.auto_failover ?? {};
  const silence = Math.round(site.status?.seconds_since_contact ?? 0);
  const wait = `Wait: ${clusterLabel(site)} takes over by itself after ${delay} s of silence. Then check again.`;
  return {
    ...conditionOf('failover-pending', { secondary: clusterLabel(site), primary }),
    site,
    text: `${primary} is not seen to serve, and automatic failover is armed. The last contact was ${silence} s ago.`,
    risk: `${MAYBE_NO_SERVICE} ${lossOf(site)}`,
    ...(silence <= delay + ttl + TAKEOVER_SECONDS_MAX && { next: statusStep(wait) }),
  };
}

/** Returns the advice against a failover, if the status of the DR secondary `site` suggests that a primary still serves. */
function objection(site: Site, primary: string, hasSuspects: boolean): Outage | undefined {
  const [name, { status }, risk] = [clusterLabel(site), site, MAYBE_NO_SERVICE];
  // In a split brain, on-call demotes the former primary, and its successor may be serving although it is unreachable from here.
  if (status?.role === 'idle' && hasSuspects) {
    const next = `Ask ${primary} for its status. Promote ${name} only if ${primary} is lost, and otherwise repair the link.`;
    return { text: `${name} was demoted, and ${primary} does not respond here.`, risk, next };
  }
  if (status?.connection_state === 'ready' && !status.serving?.silent && !isDemoted(site)) {
    const next =
      'Do not fail over. Check again in a few seconds, and then check the route to the API of the primary.';
    return { text: `${primary} does not respond here, but ${name} is still connected to it.`, risk, next };
  }
  if (!status?.link_refusal || status.link_refusal === 'replaced') return undefined;
  const reason = checksOf(site).find((check) => check.name === 'link')?.reason ?? '';
  const next = commandStep(
    'doctor',
    'Do not fail over while it may serve. Find out why it refuses the link.',
  );
  return {
    text: `${primary} does not respond here, but it is up and refuses ${name}. ${reason}`,
    risk,
    next,
  };
}

/** Returns the advice to fail over to `site`, or what has to come before that. */
function takeOver(site: Site, primary: string, secondaries: readonly Site[]): Outage {
  const [name, { status }, failed] = [clusterLabel(site), site, failedCheckOf(site)];
  const text = isDemoted(site)
    ? 'The primary was demoted, and no cluster has taken over.'
    : `${primary} is down, or cut off from here.`;
  if (status === undefined)
    return { text, next: statusStep(`Ask ${name} whether it can take over, with the on-call token.`) };
  if (failed) {
    const next = `Start ${primary} if you can. Otherwise repair ${name} first: ${failed.remedy}`;
    return { text: `${text} ${name} cannot take over: ${failed.reason}`, next };
  }
  const auto = status.auto_failover?.mode === 'on' ? status.auto_failover : undefined;
  const compare = secondaries.every((one) => one.status)
    ? ''
    : 'Check that no other DR secondary has newer data. ';
  return {
    text: auto ? `${text} Automatic failover is not armed: ${auto.reason}.` : text,
    risk: `${NO_SERVICE} ${lossOf(site)}`,
    next: commandStep(
      'failover',
      isDemoted(site)
        ? `Unless a switchover is still running, promote ${name}.`
        : compare + stepOf(conditionOf('primary-down', { primary })).text,
    ),
    args: auto?.witness?.state === 'unreachable' ? ['-without-witness'] : [],
  };
}

function isDemoted({ status }: Site): boolean {
  return status?.primary_sealed === true || status?.role === 'idle';
}

function lossOf({ status }: Site): string {
  if (status?.if_promoted?.loses_nothing) return 'A failover loses no write.';
  const until = status?.verdict?.complete_until;
  return until
    ? `A failover can lose writes after ${utcOf(until)}.`
    : 'It is unknown how many writes a failover loses.';
}
