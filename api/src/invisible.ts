/** Characters that a text copied from a web page or a chat may have, and that nobody sees in an editor or a message. */

/** Spaces other than the ordinary one, control and format characters. Tabs and line ends are ordinary. */
const INVISIBLE = /(?![ \t\r\n])[\p{Z}\p{Cc}\p{Cf}\p{Default_Ignorable_Code_Point}]/gu;

/** `U+00A0` for the first invisible character in `text`. */
export function firstInvisible(text: string): string | undefined {
  return invisibleAt(text, text.search(INVISIBLE));
}

/** `U+00A0` if the character at `at` is invisible. It tells nothing of any other, so the text may be secret. */
export function invisibleAt(text: string, at: number): string | undefined {
  const code = text.codePointAt(at);
  return code !== undefined && String.fromCodePoint(code).search(INVISIBLE) === 0 ? nameOf(code) : undefined;
}

/** `line 1, column 2 (invisible character U+00A0)`, or only `place`. */
export function placeWithInvisible(place: string, text: string, at: number): string {
  const name = invisibleAt(text, at);
  return name === undefined ? place : `${place} (invisible character ${name})`;
}

/** `message` with `<U+00A0>` in place of each invisible character. */
export function withInvisibleNamed(message: string): string {
  return message.replace(INVISIBLE, (found) => `<${nameOf(found.codePointAt(0) ?? 0)}>`);
}

function nameOf(code: number): string {
  return `U+${code.toString(16).toUpperCase().padStart(4, '0')}`;
}
