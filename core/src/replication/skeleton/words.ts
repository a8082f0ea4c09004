/** How replication messages show counts, times and errors. */
import { messageOf } from '@holdfast/api/values';
import { rfc3339 } from '../../base/time.ts';

export { walEntries } from '@holdfast/api/counted';
export { utc } from '@holdfast/api/time';

export function timeOrNull(time: number | undefined): string | null {
  return time === undefined ? null : rfc3339(time);
}

/** The message of a failure, on one line and ready to use inside a sentence. */
export function reasonOf(error: unknown): string {
  const message = messageOf(error);
  return message.replace(/\s+/g, ' ').trim().replace(/\.$/, '');
}

/** Formats a duration: `0.4 s`, `12 s`, `5 min`, `3 h`, `2 days`. */
export function durationText(ms: number): string {
  if (ms < 10_000) return `${Math.round(ms / 100) / 10} s`;
  if (ms < 120_000) return `${Math.round(ms / 1000)} s`;
  if (ms < 7_200_000) return `${Math.round(ms / 60_000)} min`;
  const hours = Math.round(ms / 3_600_000);
  return hours < 48 ? `${hours} h` : `${Math.round(hours / 24)} days`;
}
