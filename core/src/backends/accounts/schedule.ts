/** When a password is rotated: after a period, or on the dates of a cron schedule. */

import type { Slot } from '../../base/memory.ts';
import { RecentlyUsed } from '../../base/recently-used.ts';
import { badRequest } from '../../base/refusal.ts';
import { isFarFuture } from '../../base/steady-clock.ts';
import type { ExternalContext } from '../../model/logical/external-call.ts';

export type Schedule = {
  /** 0 and '' when unused. */
  readonly periodMs: number;
  readonly cron: string;
  readonly windowMs: number;
  /** Scheduled dates before this time are ignored, ms since 1970. */
  readonly since: number;
};

type ScheduleFields = {
  readonly rotation_period: number | undefined;
  readonly rotation_schedule: string | undefined;
  readonly rotation_window: number | undefined;
};

type Mount = Pick<ExternalContext, 'env' | 'instance'>;

export const NEVER: Schedule = { periodMs: 0, cron: '', windowMs: 0, since: 0 };

/** Vault's bounds. It requires a long window only for database static roles. */
const PERIOD_MS_MIN = 5000;
export const STATIC_WINDOW_MS_MIN = 3_600_000;
const CRON_LENGTH_MAX = 512;

/**
 * Applies a request's fields to a schedule. A period replaces a cron schedule, and vice versa. Throws Refusal 400 for invalid
 * values.
 */
export async function changedSchedule(
  at: Mount,
  requested: ScheduleFields,
  old: Schedule = NEVER,
  windowMsMin = PERIOD_MS_MIN,
): Promise<Schedule> {
  const now = at.env.clock.now();
  const periodMs = requested.rotation_period ?? (requested.rotation_schedule ? 0 : old.periodMs);
  const cron = requested.rotation_schedule?.trim() ?? (requested.rotation_period ? '' : old.cron);
  const windowMs = requested.rotation_window ?? (cron === '' ? 0 : old.windowMs);
  if (periodMs !== 0 && cron !== '') {
    throw badRequest(
      'mutually exclusive fields rotation_period and rotation_schedule were both specified; only one of them can be provided',
    );
  }
  if (periodMs !== 0 && periodMs < PERIOD_MS_MIN)
    throw badRequest('rotation_period must be 5 seconds or more');
  if (windowMs !== 0 && cron === '')
    throw badRequest(
      'rotation_window is invalid with use of rotation_period; it needs a rotation_schedule (rotation_window does not apply to periods)',
    );
  if (windowMs !== 0 && windowMs < windowMsMin)
    throw badRequest(`rotation_window must be ${seconds(windowMsMin)} seconds or more`);
  if (cron !== '') await nextDate(at, cron, now);
  return { periodMs, cron, windowMs, since: cron === old.cron ? old.since : now };
}

/** Returns the time of the next rotation in ms since 1970: in the past if it is due, undefined for never. */
export async function nextRotation(
  at: Mount,
  { periodMs, cron, windowMs, since }: Schedule,
  last: number,
): Promise<number | undefined> {
  const now = at.env.clock.now();
  // After a clock error the password's age is unknown. A period then counts as elapsed, and a cron schedule keeps to its dates.
  const past = (time: number) => (isFarFuture(time, now) ? now - (periodMs || STATIC_WINDOW_MS_MIN) : time);
  if (cron === '') return periodMs === 0 ? undefined : past(last) + periodMs;
  return nextDate(at, cron, Math.max(past(last), past(since), windowMs === 0 ? 0 : now - windowMs));
}

export function isScheduled({ periodMs, cron }: Schedule): boolean {
  return periodMs > 0 || cron !== '';
}

/** Returns a schedule as a read of a configuration shows it. */
export function scheduleFields({ periodMs, cron, windowMs }: Schedule): ScheduleFields {
  return { rotation_period: seconds(periodMs), rotation_schedule: cron, rotation_window: seconds(windowMs) };
}

export function seconds(ms: number): number {
  return Math.floor(ms / 1000);
}

/** Caches, for each cron schedule, an interval without a date and the date that ends it. Every read of a static password needs it. */
const GAPS: Slot<RecentlyUsed<{ readonly after: number; readonly date: number }>> = {
  create: () => new RecentlyUsed(1024),
};

async function nextDate({ env, instance }: Mount, cron: string, after: number): Promise<number> {
  const gaps = instance.memory(GAPS);
  const gap = gaps.get(cron);
  if (gap !== undefined && gap.after <= after && after < gap.date) return gap.date;
  const date = await cronDate(env, cron, after);
  gaps.set(cron, { after, date });
  return date;
}

/** Returns the first scheduled date after `after`. Throws Refusal 400 for an invalid schedule. */
export async function cronDate(env: ExternalContext['env'], cron: string, after: number): Promise<number> {
  const [, timezone, pattern = ''] = /^(?:(?:CRON_)?TZ=(\S+)\s+)?(.*)$/s.exec(cron) ?? [];
  // The library reads a text with a colon as a single date.
  const date =
    cron.length > CRON_LENGTH_MAX || pattern.includes(':')
      ? 'it needs five fields, such as "0 3 * * SAT"'
      : await env.libraries.nextCronDate(pattern, timezone, after);
  if (typeof date === 'string') throw badRequest(`could not parse rotation_schedule: ${date}`);
  return date;
}
