/** Computes the dates of cron schedules with `croner`. The first use of a named time zone loads the tables of `Intl`. */

import { messageOf } from '@holdfast/api/values';
import { Cron } from 'croner';

/** Returns the first time after `after` that matches `pattern`, in ms since 1970, or an error message. The default zone is UTC. */
export function nextCronDate(pattern: string, timezone: string | undefined, after: number): number | string {
  try {
    const zone = timezone === undefined ? { utcOffset: 0 } : { timezone };
    const date = new Cron(pattern, { mode: '5-part', sloppyRanges: true, ...zone }).nextRun(new Date(after));
    return date?.getTime() ?? 'it matches no date';
  } catch (failure) {
    return messageOf(failure);
  }
}
