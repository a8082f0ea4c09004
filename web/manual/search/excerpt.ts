/** The part of a passage that a search result shows. */
import { termsOf, WORD } from './terms.ts';

export type Excerpt = readonly { readonly text: string; readonly marked: boolean }[];

/** Words and the gaps between them, which fill about two lines. */
const PIECES_MAX = 64;
const PIECES_BEFORE = 12;

/** The stretch of `passage` with the most words of the question, and those words marked. */
export function excerptOf(passage: string, terms: ReadonlySet<string>): Excerpt {
  const pieces = passage
    .split(new RegExp(`(${WORD.source})`, 'u'))
    .map((text) => ({ text, marked: termsOf(text).some((term) => terms.has(term)) }));
  const from = (start: number) => pieces.slice(start, start + PIECES_MAX);
  const count = (start: number) =>
    new Set(from(start).flatMap(({ text, marked }) => (marked ? text : []))).size;
  const start = pieces
    .flatMap(({ marked }, at) => (marked ? Math.max(0, at - PIECES_BEFORE) : []))
    .reduce((best, next) => (count(next) > count(best) ? next : best), 0);
  const cut = (isCut: boolean) => (isCut ? [{ text: ' … ', marked: false }] : []);
  return [...cut(start > 0), ...from(start), ...cut(start + PIECES_MAX < pieces.length)];
}
