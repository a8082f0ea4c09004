/**
 * Parses and applies the audit device options `filter`, `fallback` and `exclude`. Together they are a device's "selection": which
 * lines it gets, and which fields it leaves out of them.
 */

import { type CompileRegex, type Predicate, parseExpression } from '../../base/expression.ts';
import { readJsonExact, tryParseJson } from '../../base/json.ts';
import { pointerPath, valueAt } from '../../base/json-pointer.ts';
import { jsonText } from '../../base/json-text.ts';
import type { Steps } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import { mountRequestPath, publicType } from '../mounts/mount.ts';
import type { AuditRecord } from './broker.ts';
import { boolOption } from './options.ts';

type Options = Readonly<Record<string, string>>;
type Exclusion = {
  readonly condition: Predicate | undefined;
  readonly fields: readonly (readonly string[])[];
};

export type Selection = {
  readonly filter: Predicate | undefined;
  /** Gets the lines that no other device selects. */
  readonly isFallback: boolean;
  readonly exclusions: readonly Exclusion[];
};

export const EVERYTHING: Selection = { filter: undefined, isFallback: false, exclusions: [] };

const SELECTORS = ['mount_point', 'mount_type', 'namespace', 'operation', 'path'] as const;

/** The values that a filter can test. */
export type FilterInput = Readonly<Record<(typeof SELECTORS)[number], string | ReadonlySet<string>>>;

/** The input for the line that tests a new device. */
export const TEST_INPUT: FilterInput = {
  mount_point: '',
  mount_type: '',
  namespace: '',
  operation: 'update',
  path: 'sys/audit/test',
};

/** A limit on exclusions, because each is evaluated for every line. */
const EXCLUDE_CHARACTERS_MAX = 16_384;

/** Refusal 400 for options that are invalid. `loadRegex` is called only when an expression may need it. */
export async function parseSelection(
  options: Options,
  loadRegex: (() => Promise<CompileRegex>) | undefined,
): Promise<Selection> {
  const filter = options['filter']?.trim() ?? '';
  const exclude = options['exclude']?.trim() ?? '';
  const isFallback = isFallbackDevice(options);
  if (isFallback && filter !== '') throw badRequest('a fallback device cannot have a filter');
  if (!isFallback && filter === '' && exclude === '') return EVERYTHING;
  const regex = `${filter} ${exclude}`.includes('matches') ? await loadRegex?.() : undefined;
  return {
    filter:
      filter === '' ? undefined : parseExpression(filter, { option: 'filter', regex, selectors: SELECTORS }),
    isFallback,
    exclusions: exclude === '' ? [] : parseExclusions(exclude, regex),
  };
}

/** Whether the options filter lines or exclude fields, so that a version that ignores them would log more than they allow. */
export function selects(options: Options): boolean {
  return isFallbackDevice(options) || `${options['filter'] ?? ''}${options['exclude'] ?? ''}`.trim() !== '';
}

/**
 * Returns the values that a filter tests for a request. Some have two spellings: Vault's documentation writes a mount point
 * without its slash, and `kv-v2` for a type that lines show as `kv`.
 */
export function filterInput({ request, mount, operation }: AuditRecord): FilterInput {
  const point = mount === undefined ? '' : mountRequestPath(mount);
  const type = mount === undefined ? '' : publicType(mount);
  const namespace = request.namespace?.path ?? '';
  return {
    mount_point: new Set([point, point.replace(/\/$/, '')]),
    mount_type: type === 'kv' && mount?.options?.['version'] === '2' ? new Set([type, 'kv-v2']) : type,
    namespace: new Set([namespace, namespace.replace(/\/$/, '')]),
    operation: operation ?? request.operation,
    path: request.path,
  };
}

/** `line` without the excluded fields. Every condition sees the whole line. */
export function* withoutExcluded(line: string, { exclusions }: Selection): Steps<string> {
  if (exclusions.length === 0) return line;
  const entry = yield* readJsonExact(line);
  const targets = exclusions
    .filter(({ condition }) => condition?.(entry) ?? true)
    .flatMap(({ fields }) => fields)
    .filter((path) => valueAt(entry, path) !== undefined)
    .map((path) => ({ parent: valueAt(entry, path.slice(0, -1)), name: path.at(-1) ?? '' }));
  if (targets.length === 0) return line;
  for (const { parent, name } of targets) {
    // An item of a list becomes null, so that the others keep their numbers.
    if (Array.isArray(parent)) parent.fill(null, Number(name), Number(name) + 1);
    else Reflect.deleteProperty(Object(parent), name);
  }
  return yield* jsonText(entry);
}

function isFallbackDevice(options: Options): boolean {
  return options['fallback'] !== '' && boolOption(options, 'fallback', false);
}

function parseExclusions(text: string, regex: CompileRegex | undefined): readonly Exclusion[] {
  const wrong = (why: string) => badRequest(`invalid exclude: ${why}`);
  if (text.length > EXCLUDE_CHARACTERS_MAX)
    throw wrong(`it has more than ${EXCLUDE_CHARACTERS_MAX} characters`);
  const list = unescapedJson(text);
  if (!Array.isArray(list)) throw wrong('expected a JSON list such as [{"fields": ["/response/data"]}]');
  return list.map((item: unknown): Exclusion => {
    const { condition = null, fields, ...others }: Record<string, unknown> = Object(item);
    if (!Array.isArray(fields) || fields.length === 0) throw wrong('each object needs a list "fields"');
    const [other] = Object.keys(others);
    if (other !== undefined)
      throw wrong(`unknown key ${JSON.stringify(other)}; use "condition" and "fields"`);
    if (condition !== null && typeof condition !== 'string') throw wrong('"condition" must be a string');
    return {
      condition: condition?.trim() ? parseExpression(condition, { option: 'exclude', regex }) : undefined,
      fields: fields.map((field: unknown) => {
        const path = typeof field === 'string' ? pointerPath(field) : undefined;
        if (path === undefined)
          throw wrong(`${JSON.stringify(field)} is not a JSON pointer such as "/request/data"`);
        return path;
      }),
    };
  });
}

/** Vault also takes the JSON escaped once more. */
function unescapedJson(text: string): unknown {
  const value = tryParseJson(text);
  return typeof value === 'string' ? tryParseJson(value) : value;
}
