/** Which part of a field's help is worth showing. Pure. */

/** Words that add nothing to a label. */
const FILLER: ReadonlySet<string> = new Set(
  'a an the of for to with in its it this that be is are whether name can allow'.split(' '),
);

/**
 * The "Required…" prefix of a description in the API reference. It is removed, because its conditions use the API names of
 * fields.
 */
const REQUIRED = /^Required(?:(?:,| (?:for|in|unless|with|without) )[^.]*)?\. /;

/** The help without a first sentence that only restates the label; undefined when nothing is left. */
export function helpBeyond(label: string, help: string): string | undefined {
  const [first = '', ...others] = help
    .trim()
    .replace(REQUIRED, '')
    .split(/(?<=\.)\s+/);
  const labelWords = wordsOf(label);
  const restates = wordsOf(first).every((word) => labelWords.includes(word));
  return (restates ? others : [first, ...others]).join(' ') || undefined;
}

/**
 * Returns the significant words of a text, in the singular. Symbols such as "*" or "{{" count as words, because they carry
 * meaning in a help text.
 */
function wordsOf(text: string): readonly string[] {
  return (text.toLowerCase().match(/[a-z0-9]+|[^\s.,:;()"'-]/g) ?? [])
    .map((word) => (FILLER.has(word) ? word : word.replace(/ies$/, 'y').replace(/(?<=..)s$/, '')))
    .filter((word) => !FILLER.has(word));
}
