/**
 * The next step when no cluster is seen to serve. Pure.
 *
 * Invariant: a failover is advised only if no other cluster that may be the primary responds, and the DR secondary has itself
 * reported that it can take over and will not do so automatically.
 */
import { PRIMARY_IS_UP } from '../failover.ts';
import { utcOf } from '../time.ts';
import { checksOf, type Facts, nameOf, type Site } from './facts.ts';
import { NO_SERVICE, responds } from './node-problems.ts';
import { type NextStep, type Problem, stepOn } from './problem.ts';

/** A promotion and the election before it. */
const TAKEOVER_SECONDS_MAX = 30;

/** Empty if the problem of a node explains the outage. */
export function outageProblems({ sites }: Facts): readonly Problem[] {
  const lastWal = ({ status }: Site) => status?.last_durable_wal ?? status?.last_wal ?? -1;
  const secondaries = sites.filter(({ state }) => state === 'standby');
  const [best] = secondaries.toSorted(
    (one, other) => other.epoch - one.epoch || lastWal(other) - lastWal(one),
  );
  const others = sites.filter(({ state }) => state !== 'standby' && state !== 'replaced');
  const primary = others.find(({ cluster_id }) => cluster_id === best?.status?.serving?.cluster_id);
  const suspects = primary ? [primary] : others;
  const name = suspects.map(nameOf).join(' or ') || best?.status?.serving?.cluster_name || 'the primary';
  const down = (text: string, next: NextStep, risk = NO_SERVICE): readonly Problem[] => [
    { kind: 'primary-down', severity: 'critical', text, risk, next },
  ];

  const left = suspects.find(({ state }) => state === 'left');
  if (left)
    return down(
      `${nameOf(left)} has left this replication set, and may still serve.`,
      stepOn(left, 'Do not fail over while it serves. Read its status.', 'status'),
      'Its writes are not replicated.',
    );
  if (best?.status?.auto_failover?.armed && !suspects.some(({ state }) => state === 'sealed'))
    return [pending(best, name)];
  const lapsed = suspects.find(({ state }) => state === 'out-of-service');
  if (lapsed)
    return down(`${nameOf(lapsed)} has lost its write lease, and refuses requests.`, {
      text: 'Start the DR secondary or the witness, or repair the route to either. The primary then resumes by itself, unless it was replaced.',
    });
  if (suspects.some(responds) || sites.length === 0) return [];
  if (suspects.some(({ state }) => state === 'sealed'))
    return down(`${name} is sealed.`, { text: `Unseal ${name}.` });
  if (best === undefined)
    return down(`${name} does not respond, and no DR secondary is known to be ready.`, {
      text: `Check your own network, then start the servers of ${name}.`,
    });

  const { status } = best;
  const isDemoted = status?.primary_sealed === true || status?.role === 'idle';
  const text = isDemoted
    ? 'The primary was demoted, and no cluster has taken over.'
    : `${name} is down, or cut off from here.`;
  if (status === undefined)
    return down(
      text,
      stepOn(best, `Ask ${nameOf(best)} whether it can take over, with the on-call token.`, 'status'),
    );
  if (status.connection_state === 'ready' && status.serving?.silent !== true && !isDemoted)
    return down(
      `${name} does not respond here, but ${nameOf(best)} is still connected to it.`,
      {
        text: 'Do not fail over. Check again in a few seconds, and then check the route to the API of the primary.',
      },
      'Clients may get no secrets.',
    );
  // Only the link check tells a refusal from silence.
  const refusal = checksOf(best).find(
    (check) => check.name === 'link' && check.remedy?.startsWith(PRIMARY_IS_UP),
  );
  if (refusal)
    return down(
      `${name} does not respond here, but it is up and refuses ${nameOf(best)}. ${refusal.reason}`,
      stepOn(best, 'Do not fail over while it may serve. Find out why it refuses the link.', 'doctor'),
      'Clients may get no secrets.',
    );
  const failed = checksOf(best).find(({ state }) => state === 'stop');
  if (failed)
    return down(`${text} ${nameOf(best)} cannot take over: ${failed.reason}`, {
      text: `Start ${name} if you can. Otherwise repair ${nameOf(best)} first: ${failed.remedy}`,
    });
  const auto = status.auto_failover?.mode === 'on' ? status.auto_failover : undefined;
  const flags = auto?.witness?.state === 'unreachable' ? ['-without-witness'] : [];
  const compare = secondaries.some((site) => site.status === undefined)
    ? 'Check that no other DR secondary has newer data. '
    : '';
  const advice = isDemoted
    ? `Unless a switchover is still running, promote ${nameOf(best)}.`
    : `${compare}If ${name} cannot be started soon, make sure that it is stopped, and fail over.`;
  return down(
    auto ? `${text} Automatic failover is not armed: ${auto.reason}.` : text,
    stepOn(best, advice, 'failover', ...flags),
    `${NO_SERVICE} ${lossOf(best)}`,
  );
}

function pending(secondary: Site, primaryName: string): Problem {
  const { delay = 0, ttl = 0 } = secondary.status?.auto_failover ?? {};
  const silence = Math.round(secondary.status?.seconds_since_contact ?? 0);
  const name = nameOf(secondary);
  return {
    kind: 'failover-pending',
    severity: 'critical',
    text: `${primaryName} is not seen to serve, and automatic failover is armed. The last contact was ${silence} s ago.`,
    risk: `Clients may get no secrets. ${lossOf(secondary)}`,
    next:
      silence <= delay + ttl + TAKEOVER_SECONDS_MAX
        ? stepOn(
            secondary,
            `Wait: ${name} takes over by itself after ${delay} s of silence. Then check again.`,
            'status',
          )
        : stepOn(
            secondary,
            `${name} has not taken over, so ${primaryName} may still serve and renew its lease at the witness. Check the link before any failover.`,
            'doctor',
          ),
  };
}

function lossOf({ status }: Site): string {
  if (status?.if_promoted?.loses_nothing) return 'A failover loses no write.';
  const until = status?.verdict?.complete_until;
  return until
    ? `A failover can lose writes after ${utcOf(until)}.`
    : 'It is unknown how many writes a failover loses.';
}
