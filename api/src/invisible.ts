/** Detects invisible characters, which text copied from a web page or a chat may contain, and which no editor or message shows. */

/** Spaces other than the ordinary one, control and format characters. Tabs and line ends are ordinary. */
const INVISIBLE = /(?![ \t\r\n])[\p{Z}\p{Cc}\p{Cf}\p{Default_Ignorable_Code_Point}]/gu;

/** Returns the code point (`U+00A0`) of the first invisible character in `text`. */
export function firstInvisible(text: string): string | undefined {
  return invisibleAt(text, text.search(INVISIBLE));
}

/**
 * Returns the code point (`U+00A0`) of the character at `at` if it is invisible. It reveals no other character, so the text may
 * be secret.
 */
export function invisibleAt(text: string, at: number): string | undefined {
  const code = text.codePointAt(at);
  return code !== undefined && String.fromCodePoint(code).search(INVISIBLE) === 0 ? nameOf(code) : undefined;
}

/** Appends the invisible character at `at`, if any, to a position: `line 1, column 2 (invisible character U+00A0)`. */
export function positionWithInvisible(position: string, text: string, at: number): string {
  const name = invisibleAt(text, at);
  return name === undefined ? position : `${position} (invisible character ${name})`;
}

/** `message` with `<U+00A0>` in place of each invisible character. */
export function withInvisibleNamed(message: string): string {
  return message.replace(INVISIBLE, (found) => `<${nameOf(found.codePointAt(0) ?? 0)}>`);
}

function nameOf(code: number): string {
  return `U+${code.toString(16).toUpperCase().padStart(4, '0')}`;
}
