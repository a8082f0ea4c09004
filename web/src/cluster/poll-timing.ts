/** The polling intervals and adaptive timeouts for the cluster's status. Pure. */

/** Every role change shows within two seconds, including the response time. */
const POLL_MS = 1_000;
/** While a change is awaited. */
const POLL_AWAITED_MS = 400;
/** While the tab is hidden. A poll starts at once when it becomes visible. */
const POLL_HIDDEN_MS = 5_000;

/** The pause between a response and the next poll. */
export function pauseMs(awaiting: boolean, hidden: boolean): number {
  if (awaiting) return POLL_AWAITED_MS;
  return hidden ? POLL_HIDDEN_MS : POLL_MS;
}

/** A request without a response is repeated after this timeout, because a stopped server may never close the connection. */
export const TIMEOUT_MS_MIN = 4_000;
export const TIMEOUT_MS_MAX = 16_000;

/**
 * Returns the timeout for the next request, in ms. It grows when responses are slow, because of the server or a busy browser;
 * otherwise a page would retry forever and show nothing. `before` is the last timeout, and `tookMs` the time until the last
 * request got its response or was abandoned.
 */
export function nextTimeout(before: number, tookMs: number, answered: boolean): number {
  // A failure before the timeout is a refused connection, which needs no longer timeout.
  const wanted = answered ? 2 * tookMs : tookMs < before ? before : 2 * before;
  return Math.min(Math.max(wanted, TIMEOUT_MS_MIN), TIMEOUT_MS_MAX);
}

/** A role change or one slow response does not make the state unknown. */
const STATUS_LOST_MS_MAX = 5000;

type Poll = { readonly reachable: boolean; readonly at: number; readonly statusLostAt?: number | undefined };

/** When the page last knew the state of its cluster, in ms since it was opened; undefined while it knows. */
export function unknownSince({ reachable, at, statusLostAt }: Poll): number | undefined {
  if (!reachable) return statusLostAt ?? at;
  return statusLostAt !== undefined && at - statusLostAt > STATUS_LOST_MS_MAX ? statusLostAt : undefined;
}
