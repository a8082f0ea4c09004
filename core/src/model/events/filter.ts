/** The `filter` of a subscription. Any subscriber writes one, and it runs for many events, so its cost is bounded. */
import { type CompileRegex, parseExpression } from '../../base/expression.ts';

const SELECTORS = ['event_type', 'operation', 'source_plugin_mount', 'data_path', 'namespace'] as const;

/** What a filter sees of an event. A field that the event lacks is ''. */
export type FilterFields = Readonly<Record<(typeof SELECTORS)[number], string>>;

export type EventFilter = {
  readonly matches: (fields: FilterFields) => boolean;
  /** No event with another `data_path` matches. Undefined when the filter names no such list. */
  readonly dataPaths: readonly string[] | undefined;
};

const DEPTH_MAX = 32;
/** Of all regular expressions of one filter, with counted repetitions written out. */
const REGEX_CHARACTERS_MAX = 4096;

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
    characters += expandedLength(source);
    if (characters > REGEX_CHARACTERS_MAX)
      throw new RangeError(
        'its regular expressions are too large: use * or + in place of counted repetitions',
      );
    return compile(source);
  };
}

/** An upper bound that needs no parser: a count after a group is taken to repeat everything before it. */
function expandedLength(source: string): number {
  let added = 0;
  for (const { 1: group, 2: least, 3: most, index } of source.matchAll(/(\)|\\E)?\{(\d+)(?:,(\d*))?\}/g))
    added += Math.max(1, Number(most || least)) * (group === undefined ? 1 : index + added + 1);
  return source.length + added;
}
