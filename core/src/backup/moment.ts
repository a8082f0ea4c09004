/** Moments as operators type them, as answers show them, and as names of files carry them. */
import { completeTime } from '@holdfast/api/typed-time';
import { badRequest } from '../base/refusal.ts';
import { rfc3339 } from '../base/time.ts';

/** Undefined for none. A time without its zone is refused: a guess could be hours off. */
export function parseMoment(text: string | undefined): number | undefined {
  if (text === undefined || text === '') return undefined;
  const moment = completeTime(text);
  if (moment === undefined) {
    throw badRequest('time must be a date and a time with its zone, such as 2026-03-01T03:12:08Z');
  }
  return moment;
}

/** '' for never. */
export function shownMoment(moment: number | undefined): string {
  return moment === undefined ? '' : rfc3339(moment);
}

/** `20260301T031208000Z`: stamps sort by time. */
export function stampOf(moment: number): string {
  return new Date(moment).toISOString().replace(/[-:.]/g, '');
}

export function momentOfStamp(stamp: string): number {
  return Date.parse(stamp.replace(/^(....)(..)(..T..)(..)(..)/, '$1-$2-$3:$4:$5.'));
}
