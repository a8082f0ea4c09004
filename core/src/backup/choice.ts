/**
 * Chooses among the configured backups when a request to load a point in time names none, and explains why a time is no longer
 * restorable.
 */
import { badRequest, Refusal } from '../base/refusal.ts';
import type { Schedule } from './schedule.ts';
import { spanIncludes } from './window.ts';
import { lossRemedy, lossText } from './window-report.ts';

/** Runs `attempt` with each backup until one succeeds. Otherwise it throws a Refusal with the reason of each. */
export async function withAnyBackup<T>(
  names: readonly string[],
  attempt: (name: string) => Promise<T>,
): Promise<T> {
  const refusals = new Map<string, Refusal>();
  for (const name of names) {
    try {
      return await attempt(name);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      refusals.set(name, error);
    }
  }
  const [first, ...others] = refusals.values();
  if (first === undefined) {
    throw badRequest(
      'give the name of a backup, or its destination in path_prefix or aws_s3_bucket: this cluster has no backup configured',
    );
  }
  if (others.every(({ message }) => message === first.message)) throw first;
  throw new Refusal(
    Math.max(first.status, ...others.map(({ status }) => status)),
    [...refusals].map(([name, { message }]) => `${message} (backup "${name}")`),
  );
}

/**
 * Awaits `work`, and adds the cause and remedy to its refusal: either `moment` is in a lost part of the recovery window, or the
 * backup has not reached it because of `failure`.
 */
export async function withCause<T>(
  schedule: Schedule | undefined,
  moment: number | undefined,
  work: Promise<T>,
  failure = '',
): Promise<T> {
  try {
    return await work;
  } catch (error) {
    if (!(error instanceof Refusal) || error.status !== 400 || moment === undefined) throw error;
    await schedule?.refresh();
    const loss = schedule?.window.lossAt(moment);
    if (loss) throw badRequest(`${error.message}. ${lossText(loss)} ${lossRemedy(loss)}`);
    if (!failure || schedule?.window.spans().some((span) => span.to > moment)) throw error;
    throw badRequest(
      `${error.message}. The backup is failing, so it lacks the latest changes: ${failure}. Repair its destination, and try again. "operator dr backup status" has the details.`,
    );
  }
}

/** Sorts the backup names, most promising first: by what the last listing covered, then a directory before a bucket. */
export function rankBackups(
  schedules: ReadonlyMap<string, Schedule>,
  moment: number | undefined,
): readonly string[] {
  return [...schedules]
    .map(([name, { window, settings }]) => {
      const spans = window.spans();
      const isRemote = Number(settings.storage_type !== 'local');
      if (moment === undefined) return { name, isRemote, merit: spans.at(-1)?.to ?? 0 };
      // A time after the last file can be covered by taking a backup first.
      const canCatchUp = window.holds(0) && window.lossAt(moment) === undefined;
      return {
        name,
        isRemote,
        merit: spans.some((span) => spanIncludes(span, moment)) ? 2 : Number(canCatchUp),
      };
    })
    .sort((a, b) => b.merit - a.merit || a.isRemote - b.isRemote)
    .map(({ name }) => name);
}
