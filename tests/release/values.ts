/** The values of a response, apart from those that differ between two runs by nature. */
import { tmpdir } from 'node:os';
import { isObject } from '@holdfast/api/values';

/** By field. A field in a list of objects, or under a random name, has one value for each item. */
export type Values = ReadonlyMap<string, readonly string[]>;

const VARIES = '…';
/** Strings that are random, or describe the moment, the host or the build. */
const VARYING_SHAPES = [
  /2\d{3}-\d\d-\d\d[T ]\d\d:|^\d{10}/,
  /[0-9a-f]{8}|(?:[0-9a-f]{2}[:-]){4}/,
  /-----BEGIN /,
  /(?=[\w+/=-]*[A-Z])(?=[\w+/=-]*[a-z])[\w+/=-]{20}|[A-Za-z\d]{20}/,
  /127\.[\d.]+:\d{4}/,
  /^\d+\.\d+\.\d+(?:$|[-+])/,
  // A duration that was measured or counts down.
  /\d\.\d+\S?s$|m[1-9]\d?s$/,
  // A sentence is a message. A policy has braces.
  /^(?:[^\s{]+\s+){3}[^{]+$/,
];
/** What a program may rely on in a random string. */
const PREFIX = /^(?:hv[sbr]\.|vault:v\d+:)/;
/** Numbers that measure the data, the log or the time taken. Limits are settings. */
const MEASURE =
  /^(?!max_|min_|default_).*(?:(?:^|_)(?:index|wal|ms|seconds|bytes|entries|files|encryptions|port|code)(?:$|_)|(?:Index|Size|Count)(?:KV)?$)/;
/** Messages, samples over time, and catalogs that grow with each version. */
const NOT_COMPARED = /\.(?:errors|warnings|points|available)$/;
/** The types in the plugin catalog. Each is a value of its own, so the list may gain items but lose none. */
const TYPE_LIST = /^(?:\.data)?\.(?:secret|auth)$/;
/** Events of a state that passes. The server samples its state by a timer, so a run may lack them by chance. */
const SAMPLED_EVENT = /^(?:verdict-changed|copying|synchronizing|(?:primary|secondary)-silent)$/;
const COUNTDOWN = /\b(?:ttl|lease_duration|token_duration)$/;
const COUNTDOWN_SECONDS_MAX = 5;
const RANDOM_NAME = /[0-9a-f]{8}|(?:[0-9a-f]{2}[:-]){4}|(?=\w*[A-Z])\w{20}|[a-z\d]{20}/;

/** `isFixed`: nothing in the document varies, so every value is compared. */
export function valuesOf(document: unknown, isFixed = false): Values {
  const shown = isFixed ? (value: unknown) => JSON.stringify(value) ?? '' : stable;
  const values = new Map<string, string[]>();
  const add = (path: string, value: string) => values.set(path, [...(values.get(path) ?? []), value]);
  const visit = (value: unknown, path: string, name: string): void => {
    if (value === null || value === undefined || NOT_COMPARED.test(path)) return;
    if (path.endsWith('.events[]') && isObject(value) && SAMPLED_EVENT.test(String(value['kind']))) return;
    if (Array.isArray(value)) {
      // The order of a list may follow its random IDs.
      if (!value.some(isObject) && !TYPE_LIST.test(path))
        add(path, `[${value.map((item) => shown(item, name)).sort()}]`);
      else for (const item of value) visit(item, `${path}[]`, name);
    } else if (isObject(value)) {
      for (const [key, child] of Object.entries(value))
        visit(child, `${path}.${!isFixed && RANDOM_NAME.test(key) ? '*' : key}`, key);
    } else add(path, shown(value, name));
  };
  visit(document, '', '');
  return values;
}

/** A field that only one side has is no change of a value, and a list of objects may gain items. */
export function changedValues(released: Values = new Map(), now: Values = new Map()): readonly string[] {
  return [...released].flatMap(([path, before]) => {
    const after = now.get(path);
    if (after === undefined) return [];
    const isNear = (one: string, other: string) =>
      COUNTDOWN.test(path) && Math.abs(Number(one) - Number(other)) <= COUNTDOWN_SECONDS_MAX;
    return [...new Set(before)]
      .filter((one) => !after.some((other) => one === other || isNear(one, other)))
      .map((one) => `value of ${path}: ${one} became ${[...new Set(after)].sort().join(' or ')}`);
  });
}

function stable(value: unknown, name: string): string {
  if (MEASURE.test(name) && /^-?[\d.]+$/.test(String(value))) return VARIES;
  // Unix seconds or milliseconds, from yesterday to a hundred years from now.
  const now = Date.now() / 1000;
  const isTime = (seconds: number) => seconds > now - 86_400 && seconds < now + 3.2e9;
  if (typeof value === 'number' && (isTime(value) || isTime(value / 1000))) return VARIES;
  // A namespace's ID is too short to have a shape of its own.
  if (name === 'id' && /^[A-Za-z\d]{5}$/.test(String(value))) return VARIES;
  if (typeof value !== 'string') return String(value);
  const varies = value.includes(`${tmpdir()}/`) || VARYING_SHAPES.some((shape) => shape.test(value));
  return JSON.stringify(varies ? `${PREFIX.exec(value)?.[0] ?? ''}${VARIES}` : value);
}
