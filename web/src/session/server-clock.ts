/** The offset between the server's clock and the browser's, so that a token's remaining time is shown correctly. */

/** Smaller differences are explained by the response time, and by the server reporting whole seconds. */
const SAME_MS = 3_000;

let ahead = 0;

/** Ms since 1970 at the server. */
export function serverNow(): number {
  return Date.now() + ahead;
}

/**
 * Updates the offset. `seconds` is the server's time in whole seconds since 1970. `sentAt` and `receivedAt` are the times of the
 * request and the response, in ms by the browser's clock.
 */
export function learnServerTime(seconds: number, sentAt: number, receivedAt: number): void {
  ahead = aheadOf(ahead, seconds, sentAt, receivedAt);
}

/**
 * Returns how many ms the server is ahead. It keeps `before` while that is plausible, so that displayed seconds do not jump.
 * Pure.
 */
export function aheadOf(before: number, seconds: number, sentAt: number, receivedAt: number): number {
  const difference = seconds * 1000 + 500 - (sentAt + receivedAt) / 2;
  const tolerance = SAME_MS + (receivedAt - sentAt) / 2;
  if (Math.abs(difference) <= tolerance) return 0;
  return Math.abs(difference - before) <= tolerance ? before : Math.round(difference);
}
