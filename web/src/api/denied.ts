/** Explains a permission-denied error in one sentence. It is not a fault, and the server's message adds nothing. Pure. */
import { errorLines, ServerError } from './server-error.ts';

const DENIAL_MESSAGES: ReadonlySet<string> = new Set(['permission denied', 'invalid token']);

/**
 * Returns the `DENIAL_MESSAGES` of an error that consists only of them. Undefined when it says anything else, which is worth
 * showing.
 */
function denialMessages(error: unknown): readonly string[] | undefined {
  if (!(error instanceof ServerError) || error.status !== 403) return undefined;
  const words = errorLines(error)
    .flatMap((text) => text.split('\n'))
    .map((line) => line.replace(/^\s*\* /, '').trim())
    .filter((line) => line !== '' && !/^\d+ errors? occurred:$/.test(line));
  return words.every((word) => DENIAL_MESSAGES.has(word)) ? words : undefined;
}

/**
 * Returns the sentence for a permission-denied error, and undefined for any other. `loggedIn` means that the session's token was
 * refused; otherwise it was typed, and may be wrong.
 */
export function deniedText(error: unknown, loggedIn: boolean): string | undefined {
  const words = denialMessages(error);
  if (words === undefined) return undefined;
  if (words.includes('invalid token')) {
    return 'The token is invalid. It may have expired, or belong to another cluster. Log in again, or use another token.';
  }
  return loggedIn
    ? 'Your token does not allow this. A policy can grant it.'
    : 'The token is invalid, or does not allow this. Use another token.';
}

/** The sentence that names the capabilities that the token lacks on `path`. */
export function lackingText(path: string, ...missing: readonly string[]): string {
  return `Your token lacks the capability ${missing.map((name) => `"${name}"`).join(' and ')} on ${path}.`;
}

/** Whether the request failed only because of the token's policies. */
export function isDenied(error: unknown): boolean {
  return denialMessages(error)?.includes('invalid token') === false;
}
