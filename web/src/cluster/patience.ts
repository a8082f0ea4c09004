/** How often the cluster is asked what it is, and how long an answer is waited for. Pure. */

/** Every role shows within two seconds, the time of an answer included. */
const POLL_MS = 1_000;
/** While something is awaited. */
const POLL_AWAITED_MS = 400;
/** While nobody looks; the first round after that begins at once. */
const POLL_HIDDEN_MS = 5_000;

/** From an answer to the next question. */
export function pauseMs(awaiting: boolean, hidden: boolean): number {
  if (awaiting) return POLL_AWAITED_MS;
  return hidden ? POLL_HIDDEN_MS : POLL_MS;
}

/** A question without an answer is asked anew after this: a server that stops may never end the connection. */
export const PATIENCE_MS_MIN = 4_000;
export const PATIENCE_MS_MAX = 16_000;

/**
 * Patience for the next question, ms. Where answers take long, be it for the server or for a busy browser, they are
 * waited for: else a page would ask for ever and show nothing.
 *
 * @param before patience for the last question.
 * @param tookMs from the last question to its answer, or to the moment when it was given up.
 */
export function nextPatience(before: number, tookMs: number, answered: boolean): number {
  // No answer within less than the patience is a refused connection, which is quick to come again.
  const wanted = answered ? 2 * tookMs : tookMs < before ? before : 2 * before;
  return Math.min(Math.max(wanted, PATIENCE_MS_MIN), PATIENCE_MS_MAX);
}

/** A role change or one slow response does not make the state unknown. */
const STATUS_LOST_MS_MAX = 5000;

type Poll = { readonly reachable: boolean; readonly at: number; readonly statusLostAt?: number | undefined };

/** When the page last knew the state of its cluster, in ms since it was opened; undefined while it knows. */
export function unknownSince({ reachable, at, statusLostAt }: Poll): number | undefined {
  if (!reachable) return statusLostAt ?? at;
  return statusLostAt !== undefined && at - statusLostAt > STATUS_LOST_MS_MAX ? statusLostAt : undefined;
}
