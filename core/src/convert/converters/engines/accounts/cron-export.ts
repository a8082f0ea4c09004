/** Vault stores a schedule after parsing, with a bit for each minute, hour, day, month and weekday, and never parses its text again. */

type Part = { readonly min: number; readonly max: number; readonly names?: string };

const PARTS: readonly Part[] = [
  { min: 0, max: 59 },
  { min: 0, max: 23 },
  { min: 1, max: 31 },
  { min: 1, max: 12, names: 'jan feb mar apr may jun jul aug sep oct nov dec' },
  { min: 0, max: 7, names: 'sun mon tue wed thu fri sat' },
];

const NICKNAMES: ReadonlyMap<string, string> = new Map([
  ['@yearly', '0 0 1 1 *'],
  ['@annually', '0 0 1 1 *'],
  ['@monthly', '0 0 1 * *'],
  ['@weekly', '0 0 * * 0'],
  ['@daily', '0 0 * * *'],
  ['@midnight', '0 0 * * *'],
  ['@hourly', '0 * * * *'],
]);

/** Marks a part that restricts nothing. Without it, a date matches by its day or by its weekday. */
const STAR = 1n << 63n;
const SEVENTH_DAY = 1n << 7n;

/**
 * Converts a schedule to Vault's parsed form. Returns undefined if Vault cannot express it, such as `L` for the last day. The
 * stored form has no time zone, and uses UTC.
 */
export function parsedSchedule(cron: string): object | undefined {
  const pattern = cron.replace(/^(?:CRON_)?TZ=\S+\s+/, '').toLowerCase();
  const texts = (NICKNAMES.get(pattern) ?? pattern).split(/\s+/);
  const masks = PARTS.flatMap((part, at) => maskOf(texts[at] ?? '', part) ?? []);
  if (texts.length !== PARTS.length || masks.length !== PARTS.length) return undefined;
  const [Minute, Hour, Dom, Month, Dow] = masks
    .map((mask, at) => (at === 4 && mask & SEVENTH_DAY ? (mask ^ SEVENTH_DAY) | 1n : mask))
    .map((mask) => JSON.rawJSON(String(mask)));
  return { Second: 1, Minute, Hour, Dom, Month, Dow, Location: {} };
}

export function hasTimeZone(cron: string): boolean {
  return /^(?:CRON_)?TZ=(?!(?:Etc\/)?UTC\s)/.test(cron);
}

function maskOf(text: string, part: Part): bigint | undefined {
  let mask = /^[*?]$/.test(text) ? STAR : 0n;
  for (const range of text.split(',')) {
    const found = /^(?:[*?]|(\w+)(?:-(\w+))?)(?:\/([1-9]\d*))?$/.exec(range);
    if (found === null) return undefined;
    const [, from, to, step] = found;
    const first = from === undefined ? part.min : numberOf(from, part);
    const end = to ?? (step === undefined ? from : undefined);
    const last = end === undefined ? part.max : numberOf(end, part);
    if (!(part.min <= first && first <= last && last <= part.max)) return undefined;
    for (let value = first; value <= last; value += Number(step ?? 1)) mask |= 1n << BigInt(value);
  }
  return mask;
}

function numberOf(word: string, { min, names = '' }: Part): number {
  const at = names.split(' ').indexOf(word);
  return at >= 0 ? min + at : /^\d+$/.test(word) ? Number(word) : Number.NaN;
}
