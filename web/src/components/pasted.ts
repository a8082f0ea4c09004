/** Cleans values that users paste from a mail, a chat, a terminal or a password manager. Pure. */

/**
 * Whitespace of every kind, invisible characters, and the `>` of a quoted mail. A single-line input turns every line break into a
 * space before the code sees it.
 */
const BLANKS = /[\s>\u00ad\u200b-\u200d\u2060\ufeff]+/gu;

/** `Unseal Key 1: …`, `"token": "…"`, and the row of a table that a command line prints. */
const NAMED = /^(?:["']?[\w-]+["']?(?: [\w-]+){0,3} ?: |(?:[a-z]+_)?(?:token|accessor) )/i;

const AROUND_START = /^["'`“”„‘’«»<([{]+/u;
const AROUND_END = /["'`“”‘’«»>)\]},;]+$/u;

/**
 * Extracts a token, key share or one-time password from pasted text. None of them contains whitespace or begins or ends with a
 * quote, so nothing of the value is lost.
 */
export function tokenText(text: string): string {
  const line = text.replace(BLANKS, ' ').trim();
  return line.replace(NAMED, '').replaceAll(' ', '').replace(AROUND_START, '').replace(AROUND_END, '');
}

/** Whitespace at the start or end of a value. `without` is the trimmed value. */
export type OuterWhitespace = {
  /** The description, worded to follow "This value". */
  readonly text: string;
  readonly without: string;
};

/**
 * Detects a blank or a line break around a value that may contain one, such as a password: it is invisible and rarely intended. A
 * multi-line text normally ends with a line break.
 */
export function findOuterWhitespace(value: string): OuterWhitespace | undefined {
  const without = value.trim();
  if (without === value || without === '' || /[\r\n]/.test(without)) return undefined;
  const [start = '', end = ''] = value.split(without, 2);
  const found = [
    start !== '' && `begins with ${describeWhitespace(start)}`,
    end !== '' && `ends with ${describeWhitespace(end)}`,
  ];
  return { text: found.filter((part) => part !== false).join(' and '), without };
}

function describeWhitespace(blanks: string): string {
  return /[\r\n]/.test(blanks) ? 'a line break' : 'a space';
}
