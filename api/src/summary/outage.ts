/**
 * Chooses the problem and next step that the status summary reports when no cluster is seen to serve. Pure.
 *
 * Invariant: a failover is advised only if no other cluster that may be the primary responds, and the DR secondary has itself
 * reported that it can take over and will not do so automatically.
 */
import { isLinkRefused } from '../conditions/released.ts';
import type { Variant } from '../conditions/table.ts';
import { utcOf } from '../time.ts';
import { bestFailoverTarget } from '../who-serves.ts';
import { checksOf, clusterLabel, type Facts, failedCheckOf, responds, type Site } from './facts.ts';
import { type Occurrence, occurrenceOf } from './problem.ts';

/** The time allowed for a promotion and the election before it. */
const TAKEOVER_SECONDS_MAX = 30;

/** Returns the problem that describes the outage. Empty if the problem of a node already explains it. */
export function outageProblems({ sites }: Facts): readonly Occurrence[] {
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
  const down = (variant: Variant<'primary-down'>, values = {}, site = best) => [
    occurrenceOf('primary-down', { site, variant, values: { primary, ...values } }),
  ];

  if (suspect('left')) return down('left', {}, suspect('left'));
  if (best?.status?.auto_failover?.armed && !suspect('sealed')) return [pending(best, primary)];
  const lapsed = suspect('out-of-service');
  if (lapsed) return [occurrenceOf('writes-blocked', { site: lapsed, variant: 'lapsed' })];
  if (suspects.some(responds) || sites.length === 0) return [];
  if (suspect('sealed')) return down('sealed');
  if (best === undefined) return down('alone');

  const { status } = best;
  // In a split brain, on-call demotes the former primary, and its successor may be serving although it is unreachable from here.
  if (status?.role === 'idle' && suspects.length > 0) return down('stopped');
  const isDemoted = status?.primary_sealed === true || status?.role === 'idle';
  const outage = isDemoted
    ? 'The primary was demoted, and no cluster has taken over.'
    : `${primary} is down, or cut off from here.`;
  if (status === undefined) return down('unread', { outage });
  if (status.connection_state === 'ready' && status.serving?.silent !== true && !isDemoted)
    return down('connected');
  if (isLinkRefused(status))
    return down('refusing', { reason: checksOf(best).find(({ name }) => name === 'link')?.reason ?? '' });
  const failed = failedCheckOf(best);
  if (failed) return down('unready', { outage, reason: failed.reason, remedy: failed.remedy });
  const auto = status.auto_failover?.mode === 'on' ? status.auto_failover : undefined;
  const isOtherUnread = secondaries.some((site) => site.status === undefined);
  return down(isDemoted ? 'demoted' : 'ready', {
    outage: auto ? `${outage} Automatic failover is not armed: ${auto.reason}.` : outage,
    loss: lossOf(best),
    compare: isOtherUnread ? 'Check that no other DR secondary has newer data. ' : '',
    override: auto?.witness?.state === 'unreachable' ? '-without-witness' : '',
  });
}

function pending(site: Site, primary: string): Occurrence {
  const { delay = 0, ttl = 0 } = site.status?.auto_failover ?? {};
  const silence = Math.round(site.status?.seconds_since_contact ?? 0);
  return occurrenceOf('failover-pending', {
    site,
    variant: silence <= delay + ttl + TAKEOVER_SECONDS_MAX ? 'waiting' : undefined,
    values: { primary, silence, delay, loss: lossOf(site) },
  });
}

function lossOf({ status }: Site): string {
  if (status?.if_promoted?.loses_nothing) return 'A failover loses no write.';
  const until = status?.verdict?.complete_until;
  return until
    ? `A failover can lose writes after ${utcOf(until)}.`
    : 'It is unknown how many writes a failover loses.';
}
