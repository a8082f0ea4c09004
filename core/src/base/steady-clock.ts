/**
 * A wall clock that goes back only to undo a jump forward that it has seen. Through any other step back, time goes on at the pace
 * of the monotonic clock, so nothing that has outlived its TTL is revived (R26). Without that exception, a system time that was
 * ahead for a moment would date every certificate wrongly until the next start.
 */
import type { Clock, Log, StepBack } from './env.ts';

/**
 * How far this clock may run ahead of the system time. It is well within the 30 s by which certificates are backdated, and within
 * one period of a TOTP code.
 */
const LEAD_MS_MAX = 10_000;
/** How long this clock waits before it follows a step back. Meanwhile the expiry job removes what has expired. */
const HOLD_MS = 3000;
const STEPS_MAX = 64;
/** The readiness check fails at this skew between two clusters. */
const SKEW_MS_MAX = 300_000;

/** Wraps `clock`. Create one per node, because the jumps that it has seen are kept in memory. */
export function steadyClock(clock: Clock, log: Log): Clock {
  let latest = Number.NEGATIVE_INFINITY;
  let seenAt = clock.monotonic();
  let behindSince: number | undefined;
  let step: StepBack | undefined;
  let firstOffsetMs: number | undefined;
  let warnedSince: number | undefined;
  return {
    monotonic: () => clock.monotonic(),
    stepBack: () => step,
    now() {
      // Read the wall clock first. Otherwise a pause between the two readings would look like a jump, and leave this clock ahead
      // permanently.
      const wall = clock.now();
      const monotonic = clock.monotonic();
      const floor = Math.floor(latest + (monotonic - seenAt));
      firstOffsetMs ??= wall - monotonic;
      behindSince = floor - wall > LEAD_MS_MAX ? (behindSince ?? monotonic) : undefined;
      if (wall < floor) {
        if (behindSince === undefined || monotonic - behindSince < HOLD_MS) return floor;
        const seconds = Math.round((floor - wall) / 1000);
        if (wall - monotonic < firstOffsetMs - LEAD_MS_MAX) {
          const isNew = warnedSince !== behindSince;
          warnedSince = behindSince;
          if (isNew)
            log.write(
              'warn',
              'the system time is behind that of the server; if it is right, restart the server',
              { seconds },
            );
          return floor;
        }
        const earlier = (step ?? []).filter(({ until }) => until > wall).slice(-STEPS_MAX);
        step = [...earlier, { offsetMs: latest - seenAt, until: floor }].sort((a, b) => a.until - b.until);
        behindSince = undefined;
        log.write('warn', 'the system time was set back; the server follows it', { seconds });
      }
      latest = wall;
      seenAt = monotonic;
      return wall;
    },
  };
}

/**
 * The current time for a lifetime that began at `begun`. If the clock was since set back to before that, the lifetime continues
 * on the earlier timeline.
 */
export function nowFor(clock: Clock, begun: number): number {
  const now = clock.now();
  const step =
    begun > now + LEAD_MS_MAX ? clock.stepBack?.()?.find(({ until }) => until >= begun) : undefined;
  return step === undefined ? now : Math.max(now, Math.floor(clock.monotonic() + step.offsetMs));
}

/** Whether the time of a past event is so far in the future that a clock was wrong, then or now. Nothing may wait for such a time. */
export function isFarFuture(time: number, now: number): boolean {
  return time > now + SKEW_MS_MAX;
}

/** Whether `periodMs` has passed since `time`. A time in the far future counts as elapsed, because its age is unknown. */
export function hasElapsed(time: number, periodMs: number, now: number): boolean {
  return now >= time + periodMs || isFarFuture(time, now);
}
