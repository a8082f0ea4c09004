/** The `filter` of a subscription. Any subscriber writes one, and it runs for many events, so its cost is bounded. */
import { type CompileRegex, parseExpression } from '../../base/expression.ts';

const SELECTORS = ['event_type', 'operation', 'source_plugin_mount', 'data_path', 'namespace'] as const;

/** What a filter sees of an event. A field that the event lacks is ''. */
export type FilterFields = Readonly<Record<(typeof SELECTORS)[number], string>>;

export type EventFilter = {
  /** Throws RangeError for a field that is too long for its regular expressions. */
  readonly matches: (fields: FilterFields) => boolean;
  /** No event with another `data_path` matches. Undefined when the filter names no such list. */
  readonly dataPaths: readonly string[] | undefined;
};

const DEPTH_MAX = 32;
/** Of all regular expressions of one filter, with counted repetitions written out. */
const REGEX_CHARACTERS_MAX = 4096;
/** Those characters times the length of a field. A match cannot yield, and takes up to this many steps. */
const REGEX_STEPS_MAX = 512 * 1024;
/** What a class such as `\pL` counts as: each is compiled from a large table. */
const UNICODE_CLASS_CHARACTERS = 64;

/** Together they make the compiler visit every character of the range. */
const IGNORES_CASE = /\(\?[msU]*i/;
const UNICODE_RANGE = /^[^[]*\[.*-(?:\\x\{|\\?[\u0800-\uffff])/s;

/** An empty filter matches every event. Refusal 400 that says what is wrong. */
export async function parseEventFilter(
  source: string,
  loadRegex: (() => Promise<CompileRegex>) | undefined,
): Promise<EventFilter> {
  if (source.trim() === '') return { matches: () => true, dataPaths: undefined };
  const compile = source.includes('matches') ? await loadRegex?.() : undefined;
  const regex = compile && bounded(compile);
  const matches = parseExpression(source, {
    option: 'filter',
    regex,
    selectors: SELECTORS,
    depthMax: DEPTH_MAX,
  });
  return { matches, dataPaths: matches.valuesOf?.('data_path') };
}

function bounded(compile: CompileRegex): CompileRegex {
  let characters = 0;
  return (source) => {
    if (IGNORES_CASE.test(source) && UNICODE_RANGE.test(source))
      throw new RangeError('(?i) cannot be combined with a range of Unicode characters');
    characters += expandedLength(source) + UNICODE_CLASS_CHARACTERS * (source.match(/\\p/gi)?.length ?? 0);
    if (characters > REGEX_CHARACTERS_MAX)
      throw new RangeError(
        'its regular expressions are too large: use * or + in place of counted repetitions',
      );
    const matches = compile(source);
    return (text) => {
      if (characters * text.length > REGEX_STEPS_MAX) throw new RangeError('too costly to match');
      return matches(text);
    };
  };
}

/** An upper bound that needs no parser: a count after a group is taken to repeat everything before it. */
function expandedLength(source: string): number {
  let added = 0;
  for (const { 1: group, 2: least, 3: most, index } of source.matchAll(/(\)|\\E)?\{(\d+)(?:,(\d*))?\}/g))
    added += Math.max(1, Number(most || least)) * (group === undefined ? 1 : index + added + 1);
  return source.length + added;
}
