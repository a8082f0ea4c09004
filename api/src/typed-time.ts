/** Points in time as operators type them. The API takes only complete ones; the CLI and the Web UI complete the others. */

const COMPLETE =
  /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d)(:\d\d(?:\.\d{1,9})?)? ?(?:Z|UTC|([+-]\d\d):?(\d\d)(?: UTC)?)$/i;
const PARTIAL = /^(?:(\d{4}-\d\d-\d\d)[T ])?(\d\d?)(:[\d:.]+)(.*)$/i;
const AMOUNTS = [
  /(\d{1,3}) ?(?:w|weeks?)/,
  /(\d{1,4}) ?(?:d|days?)/,
  /(\d{1,5}) ?(?:h|hrs?|hours?)/,
  /(\d{1,6}) ?(?:m|mins?|minutes?)/,
  /(\d{1,6}) ?(?:s|secs?|seconds?)/,
].map(({ source }) => `(?:${source},? ?(?:and )?)?`);
const AGO = new RegExp(`^(?=\\d)${AMOUNTS.join('')}(?:ago)?$`, 'i');
const DAY_MS = 86_400_000;

export const TIME_EXAMPLES = '03:12, "03:12:08 UTC", 2026-03-01T03:12:08+01:00, "10m ago", "2 hours ago"';

export type TypedTime = {
  /** Ms since 1970. */
  readonly time: number;
  /** The text names no zone, and was read as UTC. */
  readonly lacksZone: boolean;
};

/** Parses a complete date and time with its zone into ms since 1970. Undefined for any other text. */
export function completeTime(text: string): number | undefined {
  const [, day = '', minute, seconds = ':00', zoneHours = '+00', zoneMinutes = '00'] =
    COMPLETE.exec(text) ?? [];
  const time = Date.parse(`${day}T${minute}${seconds}${zoneHours}:${zoneMinutes}`);
  // Date.parse accepts 30 February as a day in March.
  return day === '' || Number.isNaN(time) || dayOf(Date.parse(day)) !== day ? undefined : time;
}

/** Parses a time that an operator typed. Also accepts `10m ago`, `an hour ago`, and `03:12` for the most recent such time. */
export function typedTime(text: string, now: number): TypedTime | undefined {
  // The examples have the quotes that a shell needs, and may be copied into a form.
  const words = text
    .trim()
    .replace(/^"(.*)"$/, '$1')
    .replace(/\s+/g, ' ');
  const ago = AGO.exec(words.replace(/^an? /i, '1 '));
  if (ago !== null) {
    const [weeks = 0, days = 0, hours = 0, minutes = 0, seconds = 0] = ago
      .slice(1)
      .map((part) => Number(part ?? 0));
    const back = (((weeks * 7 + days) * 24 + hours) * 60 + minutes) * 60 + seconds;
    return { time: (Math.floor(now / 1000) - back) * 1000, lacksZone: false };
  }
  const [, day, hours = '', rest, zone] = PARTIAL.exec(words) ?? [];
  const time = completeTime(`${day ?? dayOf(now)}T${hours.padStart(2, '0')}${rest}${zone || 'Z'}`);
  if (time === undefined) return undefined;
  const days = day === undefined ? Math.floor((now - time) / DAY_MS) : 0;
  return { time: time + days * DAY_MS, lacksZone: !zone };
}

function dayOf(time: number): string {
  return new Date(time).toISOString().slice(0, 10);
}
