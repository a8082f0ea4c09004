/** Feedback on the text of point-in-time fields, which accept the formats of the CLI's `-time`. */
import { utc } from '@holdfast/api/time';
import { TIME_EXAMPLES } from '@holdfast/api/typed-time';
import { durationText } from '../../components/time.ts';

export const INVALID_TIME: string = `Invalid time. Examples: ${TIME_EXAMPLES}.`;

/** How the text was understood, or what can be typed. */
export function timeHelp(time: number | undefined, now: number): string {
  if (time === undefined)
    return 'For example 03:12, 2026-03-01 03:12:08 or 10m ago. Times are UTC unless you add a zone, such as +01:00.';
  const date = new Date(time);
  const local =
    date.getTimezoneOffset() === 0 ? '' : ` That is ${date.toTimeString().slice(0, 8)} in your time zone.`;
  return `${utc(time)}${time > now ? '' : `, ${durationText(Math.floor((now - time) / 1000))} ago`}.${local}`;
}
