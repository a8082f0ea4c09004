/**
 * Replaces what differs between two runs by placeholders of the same form. Field names, types, nulls, empty strings and
 * the lengths of lists stay, so a change in any of them differs from the recording.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../../tools/layers.ts';

const { version: VERSION } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
const SHOWN_VERSION = '0.6.0';
const SHOWN_NOW_MS = Date.parse('2026-03-01T09:00:00Z');
/** Every future time in the examples is a multiple of this away, and no test runs for half as long. */
const TIME_STEP_MS = 3_600_000;

const TIME = /\b2\d{3}-\d\d-\d\dT[\d:]{8}(?:\.\d+)?Z/g;
const UUID = /\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b/g;
const UNIX_TIME_MIN = 1_000_000_000;
const BASE64 = 'RVhBTVBMRS1FWEFNUExFLUVYQU1QTEUtRVhBTVBMRS0=';
const RANDOM = 'EXAMPLEEXAMPLEEXAMPLE000';
const INDEX = 42;
const HEX = '0123456789abcdef';

/** In any string. */
const TEXTS: readonly (readonly [RegExp, string])[] = [
  [/(-----BEGIN [A-Z ]+-----\n)[^-]+/g, '$1EXAMPLE…\n'],
  [/^(hv[sbr]\.)[\w-]{20,}$/, `$1${RANDOM}`],
  [/^eyJ[\w-]+\.[\w-]+\.[\w-]+$/, 'eyJhbGciOi….EXAMPLE.EXAMPLE'],
  [/^(vault:v\d+:).+/, `$1${BASE64}`],
  [/^(?:[\da-f]{2}:){15,}[\da-f]{2}$/, '01:23:45:67:89:ab:cd:ef:01:23:45:67:89:ab:cd:ef:01:23:45:67'],
  [/^([a-z_]+_)[\da-f]{8}$/, '$10123abcd'],
  [/^(database\/creds\/\w+\/)\w+$/, `$1${RANDOM}`],
  [/^(v-root-readonly-)\w{20}-\d+$/, '$1EXAMPLEEXAMPLE000000-1772355600'],
  [/\d{4}-\d\d-\d\d(?= [\d:]{8} UTC)/g, '2026-03-01'],
  [/[\d:]{8} UTC/g, '09:00:00 UTC'],
  [/(?<!up to )\b[\d.]+ s\b/g, '0.3 s'],
  // The text of a report repeats its fields.
  [/\n\nReport .*/s, '\n\n…'],
  [/\bindex \d+/g, `index ${INDEX}`],
];

/** By the name of the field. The last row that matches applies, and a value of another type stays. */
const FIELDS: readonly (readonly [RegExp, string | number])[] = [
  [/^(keys_base64|encoded_token)$/, BASE64],
  [/^otp$/, 'EXAMPLE'.repeat(4)],
  [/^build_date$/, '2026-02-01T12:00:00Z'],
  [/^(primary_)?build$/, SHOWN_VERSION],
  [/^last_corruption_check_epoch$/, String(SHOWN_NOW_MS / 1000)],
  [/^last_\w*wal$|(?<!from_)index$/, INDEX],
  [/(^|_)ms$/, 25],
  [/_ms$/, '2'],
  [/^gap_ms$/, 120],
  [/^seconds_since_|_seconds$/, 0.3],
  [/^bytes(_received)?$/, 10_240],
  [/^entries$/, 17],
  [/^files$/, 2],
];

/** Fields that are random only where their value has this form. */
const RANDOM_FIELD = /^(?:accessor=[A-Za-z\d]{24}|password=[\w-]{20})$/;

/** How many items of a list are shown, by the name of its field. A field that is no list is left out whole. */
export type Elisions = Readonly<Record<string, number>>;

export class StableValues {
  readonly #names = new Map<string, string>();
  readonly #ids = new Map<string, string>();
  readonly #idCounts = new Map<string, number>();

  rename(real: string, shown: string): void {
    this.#names.set(real, shown);
  }

  of(value: unknown, elided: Elisions = {}, field = ''): unknown {
    if (field in elided)
      return Array.isArray(value)
        ? [...value.slice(0, elided[field]).map((item) => this.of(item)), '…']
        : '…';
    if (Array.isArray(value)) return value.map((item) => this.of(item, elided, field));
    if (typeof value === 'object' && value !== null)
      return Object.fromEntries(
        Object.entries(value).map(([name, item]) => [name, this.of(item, elided, name)]),
      );
    if (value === '') return value;
    const preset = FIELDS.findLast(([name, one]) => name.test(field) && typeof one === typeof value)?.[1];
    if (preset !== undefined) return preset;
    if (typeof value === 'string') return this.#text(value, field);
    return typeof value === 'number' ? numberOf(value, field) : value;
  }

  #text(real: string, field: string): string {
    if (real === VERSION) return SHOWN_VERSION;
    if (RANDOM_FIELD.test(`${field}=${real}`)) return RANDOM.slice(0, real.length);
    const named = [...this.#names].reduce((text, [from, to]) => text.replaceAll(from, to), real);
    return TEXTS.reduce((text, [from, to]) => text.replace(from, to), named)
      .replace(/^[\da-f]{16,}$/, ({ length }) => ''.padEnd(length, HEX))
      .replace(TIME, (time) => new Date(shownTimeMs(Date.parse(time))).toISOString().replace('.000', ''))
      .replace(UUID, (id) => this.#id(field === 'request_id' ? field : id, field));
  }

  /** Equal IDs stay equal, and different ones different. */
  #id(real: string, field: string): string {
    const known = this.#ids.get(real);
    if (known !== undefined) return known;
    const count = (this.#idCounts.get(field) ?? 0) + 1;
    const prefix = createHash('sha256').update(field).digest('hex').slice(0, 8);
    const shown = `${prefix}-0000-0000-0000-${String(count).padStart(12, '0')}`;
    this.#idCounts.set(field, count);
    this.#ids.set(real, shown);
    return shown;
  }
}

function numberOf(value: number, field: string): number {
  if (value >= UNIX_TIME_MIN) return shownTimeMs(value * 1000) / 1000;
  // A remaining TTL counts down while the test runs.
  return field === 'ttl' ? Math.ceil(value / 1800) * 1800 : value;
}

function shownTimeMs(realMs: number): number {
  return SHOWN_NOW_MS + Math.round((realMs - Date.now()) / TIME_STEP_MS) * TIME_STEP_MS;
}
