/** The offset between the server's clock and the browser's, so that a token's remaining time is shown correctly. */

/** Smaller differences are explained by the response time, and by the server reporting whole seconds. */
const SAME_MS = 3_000;

let ahead = 0;

/** Ms since 1970 at the server. */
export function serverNow(): number {
  return Date.now() + ahead;
}

/**
 * Updates the offset. `seconds` is the server's time in whole seconds since 1970. `asked` and `answered` are the times of the
 * request and the response, in ms by the browser's clock.
 */
export function learnServerTime(seconds: number, asked: number, answered: number): void {
  ahead = aheadOf(ahead, seconds, asked, answered);
}

/**
 * Returns how many ms the server is ahead. It keeps `before` while that is plausible, so that displayed seconds do not jump.
 * Pure.
 */
export function aheadOf(before: number, seconds: number, asked: number, answered: number): number {
  const difference = seconds * 1000 + 500 - (asked + answered) / 2;
  const doubt = SAME_MS + (answered - asked) / 2;
  if (Math.abs(difference) <= doubt) return 0;
  return Math.abs(difference - before) <= doubt ? before : Math.round(difference);
}
