/** What a program can rely on in a response or in a command's output. */
import { isObject } from '@holdfast/api/values';
import { changedValues, type Values, valuesOf } from './values.ts';

export type Observation = {
  /** Such as `status 204` or `exit code 2`. */
  readonly outcome: string;
  /** Such as `field data.keys` or `label Sealed`. */
  readonly facts: readonly string[];
  readonly values?: Values;
  /** Even a further field is a change. */
  readonly isExact?: boolean;
  /** The program does not know the request, so whatever a later one does with it is an addition. */
  readonly isUnknown?: boolean;
  /** The beginning of the output, for the report. */
  readonly excerpt?: string;
};

const EXCERPT_LENGTH = 240;
/** UUIDs, accessors, hashes and serial numbers. */
const RANDOM_NAME = /[0-9a-f]{8}|(?:[0-9a-f]{2}[:-]){4}/;
/** Objects whose keys are data. */
const MAPS = /\.key_info$/;
/** A line of a check or step begins with its result, which is no label. */
const CHECK_STATE = /^(?:go|warn|stop|pass|fail|ok|done|skipped|unknown|warning)$/i;
const WORDS = /^(?:(?:[A-Z]?[a-z]+|[A-Z]+s?)(?:[ _./()-]+|$))+$/;

export function observeResponse(status: number, text: string): Observation {
  return {
    outcome: `status ${status}`,
    facts: fieldsIn(text) ?? [],
    values: valuesOf(jsonIn(text)),
    isUnknown: [404, 405].includes(status) && /unsupported (?:path|operation)|not in Holdfast/.test(text),
    excerpt: text.slice(0, EXCERPT_LENGTH),
  };
}

export function observeCommand(code: number, stdout: string, stderr: string): Observation {
  return {
    outcome: `exit code ${code}`,
    facts: fieldsIn(stdout) ?? labelsIn(stdout),
    values: valuesOf(jsonIn(stdout) ?? keyValuesIn(stdout)),
    isUnknown: code === 127 || /flag provided but not defined/.test(stderr),
    excerpt: (stderr || stdout).slice(0, EXCERPT_LENGTH),
  };
}

/** Each metric with the names of its labels. A new label changes the fact, because it breaks queries that match series. */
export function metricsIn(text: string): readonly string[] {
  return [...text.matchAll(/^(\w+)(?:\{(.*)\})? /gm)].map(([, name, labels = '']) => {
    const names = [...labels.matchAll(/(\w+)="(?:[^"\\]|\\.)*"/g)].map(([, label]) => label);
    return `metric ${name}{${names.sort()}}`;
  });
}

/** What `now` breaks of `released`. */
export function changesBetween(released: Observation, now: Observation): readonly string[] {
  if (released.isUnknown) return [];
  if (released.outcome !== now.outcome) return [`${released.outcome} became ${now.outcome}`];
  const kept = new Set(now.facts);
  // Whether an array has items is a matter of its value.
  const isInEmptyArray = (fact: string) =>
    fact.includes('[]') && !kept.has(fact.slice(0, fact.lastIndexOf('[]') + 2));
  const known = new Set(released.facts);
  const lost = [...known].filter((fact) => !kept.has(fact) && !isInEmptyArray(fact));
  const gained = [...kept].filter((fact) => now.isExact && !known.has(fact) && !/ as |\[\]/.test(fact));
  return [
    ...lost.map((fact) => `lost ${fact}`),
    ...gained.map((fact) => `gained ${fact}`),
    ...changedValues(released.values, now.values),
  ];
}

/** Undefined unless `text` is JSON. */
function jsonIn(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function fieldsIn(text: string): readonly string[] | undefined {
  const json = jsonIn(text);
  return json === undefined ? undefined : fieldsOf(json, '');
}

/** The rows of key-value tables whose keys are API fields. */
function keyValuesIn(text: string): Readonly<Record<string, string>> {
  const rows = /^Key +Value$/m.test(text) ? [...text.matchAll(/^([a-z_]+) {2,}(.+)$/gm)] : [];
  return Object.fromEntries(rows.map(([, key, value]) => [key, value]));
}

function fieldsOf(value: unknown, path: string): readonly string[] {
  const field = `field ${path || '.'}`;
  // Warnings come and go, and a null may get a value.
  if (path.endsWith('.warnings')) return [];
  if (value === null) return [field];
  if (Array.isArray(value))
    return [field, `${field} as array`, ...value.flatMap((item) => fieldsOf(item, `${path}[]`))];
  const children = Object.entries(isObject(value) ? value : {}).flatMap(([name, child]) =>
    fieldsOf(child, `${path}.${MAPS.test(path) || RANDOM_NAME.test(name) ? '*' : name}`),
  );
  return [field, `${field} as ${typeof value}`, ...children];
}

/** The headings of columns, the keys of key-value tables, and the labels of lines such as `Operation Nonce: …`. */
function labelsIn(text: string): readonly string[] {
  const labels: string[] = [];
  const lines = text.split('\n').map((line) => line.trim());
  let hasKeys = true;
  for (const [at, line] of lines.entries()) {
    const cells = line.split(/ {2,}/);
    const [first = ''] = cells;
    if (line === '') hasKeys = true;
    else if (hasKeys && /^-[- ]+$/.test(lines[at + 1] ?? '')) {
      labels.push(...cells.filter((cell) => WORDS.test(cell)).map((cell) => `column ${cell}`));
      hasKeys = cells.length === 2 && cells[1] === 'Value';
    } else if (hasKeys) {
      const label =
        cells.length > 1 ? first.replace(/:$/, '') : /^((?:[A-Z]\w+ )+[A-Z]\w+): /.exec(line)?.[1];
      if (label !== undefined && WORDS.test(label) && !CHECK_STATE.test(label)) labels.push(`label ${label}`);
    }
  }
  return labels;
}
