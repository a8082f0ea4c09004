/**
 * A wall clock that goes back only for a correction that lasts. Through a small or brief step back, time goes on at the pace of
 * the monotonic clock (R26). It cannot do so for good: a system time that was ahead for a moment would date every certificate
 * wrongly until the next start. A jump forward is taken as it is.
 */
import type { Clock, Log, StepBack } from './env.ts';

/** Well within the 30 s by which certificates are backdated, and within one period of a TOTP code. */
const LEAD_MS_MAX = 10_000;
/** Meanwhile the expiry job removes what has expired. */
const HOLD_MS = 3000;
/** The readiness check fails at this skew between two clusters. */
const SKEW_MS_MAX = 300_000;

/** Keep one per node: what it has seen is in memory. */
export function steadyClock(clock: Clock, log: Log): Clock {
  let latest = Number.NEGATIVE_INFINITY;
  let seenAt = clock.monotonic();
  let behindSince: number | undefined;
  let step: StepBack | undefined;
  return {
    monotonic: () => clock.monotonic(),
    stepBack: () => step,
    now() {
      const monotonic = clock.monotonic();
      const wall = clock.now();
      const floor = Math.floor(latest + (monotonic - seenAt));
      behindSince = floor - wall > LEAD_MS_MAX ? (behindSince ?? monotonic) : undefined;
      if (wall < floor) {
        if (behindSince === undefined || monotonic - behindSince < HOLD_MS) return floor;
        step = { offsetMs: Math.max(latest - seenAt, step?.offsetMs ?? Number.NEGATIVE_INFINITY) };
        behindSince = undefined;
        log.write('warn', 'the system time was set back; the server follows it', {
          seconds: Math.round((floor - wall) / 1000),
        });
      }
      latest = wall;
      seenAt = monotonic;
      return wall;
    },
  };
}

/** The present for a lifetime that began at `begun`. One that the clock has gone behind runs on as before that step. */
export function nowFor(clock: Clock, begun: number): number {
  const now = clock.now();
  const step = begun > now + LEAD_MS_MAX ? clock.stepBack?.() : undefined;
  return step === undefined ? now : Math.max(now, Math.floor(clock.monotonic() + step.offsetMs));
}

/** Whether the time of a past event lies so far ahead that a clock was wrong, then or now. Nothing may wait for such a time. */
export function isAhead(time: number, now: number): boolean {
  return time > now + SKEW_MS_MAX;
}

/** Whether something that was last done at `time` is due again. When its age is unknown, it is. */
export function hasElapsed(time: number, periodMs: number, now: number): boolean {
  return now >= time + periodMs || isAhead(time, now);
}
