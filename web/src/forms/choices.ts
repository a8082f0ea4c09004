/**
 * Compares the names typed into a form field with the existing items, to report missing names and suggest completions. A
 * `Reference` describes the kind of item that the field names, such as policies. Pure.
 */
import type { Reference, Source } from './references.ts';

/** An existing item that a field may name. An item that has both a name and an ID can be named by either. */
export type Choice = { readonly name: string; readonly id: string; readonly source: Source };

export type Suggestion = {
  readonly name: string;
  /** The whole text of the field once it is chosen. */
  readonly text: string;
};

const SUGGESTIONS_MAX = 50;

/** Splits a text into names at commas and line breaks. */
export function namesIn(text: string): readonly string[] {
  return text
    .split(/[,\n]/)
    .map((name) => name.trim())
    .filter((name) => name !== '');
}

/** Returns the existing item that has this name or ID. */
export function choiceOf(reference: Reference, choices: readonly Choice[], name: string): Choice | undefined {
  const wanted = reference.isCaseless ? name.toLowerCase() : name;
  return choices.find((choice) => choice.name === wanted || choice.id === wanted);
}

export function isGlob({ hasGlobs }: Reference, name: string): boolean {
  return hasGlobs === true && name.includes('*');
}

/** Whether `name` names no existing item. Globs and built-in names are never missing. */
export function isMissing(reference: Reference, choices: readonly Choice[], name: string): boolean {
  if (isGlob(reference, name) || reference.builtIn?.includes(name)) return false;
  return choiceOf(reference, choices, name) === undefined;
}

/**
 * Suggests completions of the name that is being typed or, if that name is complete, the items not yet named. With `many`, the
 * field holds several comma-separated names.
 */
export function suggestionsFor(
  reference: Reference,
  choices: readonly Choice[],
  text: string,
  many: boolean,
): readonly Suggestion[] {
  const typed = many ? namesIn(text) : [text.trim()];
  const last = /,\s*$/.test(text) ? '' : (typed.at(-1) ?? '');
  const prefix = last !== '' && isMissing(reference, choices, last) ? last.toLowerCase() : '';
  const completed = !many ? [] : prefix === '' ? typed : typed.slice(0, -1);
  const unused = [...new Set(choices.map(({ name }) => name))].filter(
    (name) => !typed.includes(name) && !reference.unoffered?.includes(name),
  );
  const fitting = unused.filter((name) => name.toLowerCase().includes(prefix));
  // With no match, suggest names with the same first two characters, where typos are rare.
  const near = () => unused.filter((name) => name.toLowerCase().startsWith(prefix.slice(0, 2)));
  return (fitting.length > 0 ? fitting : near())
    .slice(0, SUGGESTIONS_MAX)
    .map((name) => ({ name, text: [...completed, name].join(', ') }));
}
