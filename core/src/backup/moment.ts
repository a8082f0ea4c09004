/** Timestamps as operators type them, as responses show them, and as file names contain them. */
import { completeTime } from '@holdfast/api/typed-time';
import { badRequest } from '../base/refusal.ts';
import { rfc3339 } from '../base/time.ts';

/** Parses a time to ms since 1970; undefined if it is empty. A time without a zone is refused, because a guess could be hours off. */
export function parseMoment(text: string | undefined): number | undefined {
  if (text === undefined || text === '') return undefined;
  const moment = completeTime(text);
  if (moment === undefined) {
    throw badRequest('time must be a date and a time with its zone, such as 2026-03-01T03:12:08Z');
  }
  return moment;
}

/** Formats a time as RFC 3339, or as '' if it is undefined. */
export function formatMoment(moment: number | undefined): string {
  return moment === undefined ? '' : rfc3339(moment);
}

/** Formats a time for a file name, such as `20260301T031208000Z`. These sort chronologically. */
export function stampOf(moment: number): string {
  return new Date(moment).toISOString().replace(/[-:.]/g, '');
}

export function momentOfStamp(stamp: string): number {
  const day = `${stamp.slice(0, 4)}-${stamp.slice(4, 6)}-${stamp.slice(6, 8)}`;
  return Date.parse(
    `${day}T${stamp.slice(9, 11)}:${stamp.slice(11, 13)}:${stamp.slice(13, 15)}.${stamp.slice(15)}`,
  );
}
