/** The `filter` of a subscription. Any subscriber writes one, and it runs for many events, so its cost is bounded. */
import { type CompileRegex, parseExpression } from '../../base/expression.ts';

const SELECTORS = ['event_type', 'operation', 'source_plugin_mount', 'data_path', 'namespace'] as const;

/** The event fields that a filter can match. A field that the event lacks is ''. */
export type FilterFields = Readonly<Record<(typeof SELECTORS)[number], string>>;

export type EventFilter = {
  /** Throws RangeError for an event that takes more than STEPS_MAX. */
  readonly matches: (fields: FilterFields) => boolean;
  /** No event with another `data_path` matches. Undefined when the filter names no such list, or a very long one. */
  readonly dataPaths: readonly string[] | undefined;
};

export const NO_FILTER: EventFilter = { matches: () => true, dataPaths: undefined };

const SIZE = { charactersMax: 32 * 1024, comparisonsMax: 512, depthMax: 32 } as const;
/**
 * The budget for one event, because a match cannot yield. A step is a character that is searched, or a state of a regular
 * expression there.
 */
const STEPS_MAX = 100_000;
/** Path segments of all `dataPaths` together. Each takes memory in the index of subscribers. */
const SEGMENTS_MAX = 2048;

/** The length of all regular expressions of one filter, with counted repetitions expanded. It bounds the time to compile them. */
const REGEX_CHARACTERS_MAX = 2048;
/** What each regular expression counts as, besides its text. */
const REGEX_OVERHEAD_CHARACTERS = 8;
/** What a class such as `\pL` counts as: each is compiled from a large table. */
const UNICODE_CLASS_CHARACTERS = 256;
/** The compiler reads a class again for each repetition. This much of it counts as one character. */
const REPEATED_CLASS_CHARACTERS = 64;

/** Together, these two make the compiler visit every character of the range. */
const IGNORES_CASE = /\(\?[msU]*i/;
const UNICODE_RANGE = /^[^[]*\[.*-(?:\\x\{|\\?[\u0100-\uffff])/s;

/** An empty filter matches every event. Refusal 400 that says what is wrong. */
export async function parseEventFilter(
  source: string,
  loadRegex: (() => Promise<CompileRegex>) | undefined,
): Promise<EventFilter> {
  if (source.trim() === '') return NO_FILTER;
  const compile = source.includes('matches') ? await loadRegex?.() : undefined;
  const regex = compile && bounded(compile);
  let steps = 0;
  const holds = parseExpression(source, {
    option: 'filter',
    regex,
    selectors: SELECTORS,
    ...SIZE,
    spend(more) {
      steps += more;
      if (steps > STEPS_MAX) throw new RangeError('too costly to match');
    },
  });
  const paths = holds.valuesOf?.('data_path');
  return {
    matches(fields) {
      steps = 0;
      return holds(fields);
    },
    dataPaths: paths && paths.join('/').split('/').length <= SEGMENTS_MAX ? paths : undefined,
  };
}

function bounded(compile: CompileRegex): CompileRegex {
  let characters = 0;
  return (source, spend) => {
    if (IGNORES_CASE.test(source) && UNICODE_RANGE.test(source))
      throw new RangeError('(?i) cannot be combined with a range of Unicode characters');
    const size = source.length + UNICODE_CLASS_CHARACTERS * (source.match(/\\p/gi)?.length ?? 0);
    characters +=
      REGEX_OVERHEAD_CHARACTERS + size + repeatedLength(source) * Math.ceil(size / REPEATED_CLASS_CHARACTERS);
    if (characters > REGEX_CHARACTERS_MAX)
      throw new RangeError(
        'its regular expressions are too large: use * or + in place of counted repetitions',
      );
    return compile(source, spend);
  };
}

/** An upper bound that needs no parser: a count after a group is taken to repeat everything before it. */
function repeatedLength(source: string): number {
  let added = 0;
  for (const { 1: group, 2: least, 3: most, index } of source.matchAll(/(\)|\\E)?\{(\d+)(?:,(\d*))?\}/g))
    added += Math.max(1, Number(most || least)) * (group === undefined ? 1 : index + added + 1);
  return added;
}
