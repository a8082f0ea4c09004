/** The one format in which the server, the CLI and the Web UI show an instant to users. JSON fields have RFC 3339. */

/** `2026-03-01 03:12:08 UTC`; without the date on the day of `now`. Both are ms since 1970. */
export function utc(time: number, now?: number): string {
  const shown = new Date(time).toISOString();
  const day = shown.slice(0, 10);
  const today = now !== undefined && new Date(now).toISOString().startsWith(day);
  return `${today ? '' : `${day} `}${shown.slice(11, 19)} UTC`;
}

/** Like `utc`, for an RFC 3339 time from a response. Any other text is returned unchanged. */
export function utcOf(text: string, now?: number): string {
  const time = /^\d{4}-\d\d-\d\dT/.test(text) ? Date.parse(text) : Number.NaN;
  return Number.isNaN(time) ? text : utc(time, now);
}
