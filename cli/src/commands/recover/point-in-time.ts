/** Parses `-time` as users type it. */
import { TIME_EXAMPLES, typedTime } from '@holdfast/api/typed-time';
import { Failure } from '../../failure.ts';

export const TIME_USAGE: string = `Examples: ${TIME_EXAMPLES}. The zone is required unless this machine is on UTC.`;

/**
 * Returns the time in ms since 1970. Holdfast prints UTC, and the operator's clock may not, so a time without a zone is accepted
 * only on a machine that is on UTC. `minutesEast` gives this machine's UTC offset at a given time.
 */
export function pointInTime(
  text: string,
  now: number = Date.now(),
  minutesEast: (time: number) => number = (time) => -new Date(time).getTimezoneOffset(),
): number {
  const typed = typedTime(text, now);
  if (typed === undefined) throw new Failure(1, `Invalid time. Examples: ${TIME_EXAMPLES}`);
  const east = minutesEast(typed.time);
  if (!typed.lacksZone || east === 0) return typed.time;
  const zone = (east < 0 ? '-' : '+') + new Date(Math.abs(east) * 60_000).toISOString().slice(11, 16);
  throw new Failure(1, `Add the time zone: "${text}Z" for UTC, or "${text}${zone}" for this machine's time.`);
}
