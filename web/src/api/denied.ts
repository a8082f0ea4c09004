/** A refusal for want of rights, in a sentence: it is no fault, and the server's own words say no more. Pure. */
import { errorLines, ServerError } from './server-error.ts';

const WORDS: ReadonlySet<string> = new Set(['permission denied', 'invalid token']);

/** Which of `WORDS` are all that a refusal says. Undefined when it says something else, which is worth showing. */
function deniedWords(error: unknown): readonly string[] | undefined {
  if (!(error instanceof ServerError) || error.status !== 403) return undefined;
  const words = errorLines(error)
    .flatMap((text) => text.split('\n'))
    .map((line) => line.replace(/^\s*\* /, '').trim())
    .filter((line) => line !== '' && !/^\d+ errors? occurred:$/.test(line));
  return words.every((word) => WORDS.has(word)) ? words : undefined;
}

/**
 * @param loggedIn with the token that was refused; else it was typed, and may be wrong.
 * @returns undefined for every other failure.
 */
export function deniedText(error: unknown, loggedIn: boolean): string | undefined {
  const words = deniedWords(error);
  if (words === undefined) return undefined;
  if (words.includes('invalid token')) {
    return 'The token is invalid. It may have expired, or belong to another cluster. Log in again, or use another token.';
  }
  return loggedIn
    ? 'Your token does not allow this. A policy can grant it.'
    : 'The token is invalid, or does not allow this. Use another token.';
}

export function lackingText(path: string, ...missing: readonly string[]): string {
  return `Your token lacks the capability ${missing.map((name) => `"${name}"`).join(' and ')} on ${path}.`;
}

/** Whether the policies of a token are all that stands in the way. */
export function isDenied(error: unknown): boolean {
  return deniedWords(error)?.includes('invalid token') === false;
}
