/** Splits a command line into words with the quoting of a POSIX shell. Nothing is expanded. Pure. */

const PIECE = /(\s+)|'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)|([^\s'"\\])|(.)/gs;
const SHELL =
  'The console is not a shell: it has no pipes, redirections or variables. Put the value in single quotes.';

/** Whether the text has a line break within quotes. A single-line input would turn it into a space, which changes the value. */
export function quotesLineBreak(text: string): boolean {
  return [...text.matchAll(PIECE)].some(({ 2: single, 3: double, 6: open, index }) =>
    /[\r\n]/.test(open === undefined ? (single ?? double ?? '') : text.slice(index)),
  );
}

/**
 * Splits a line into words. Throws Error for syntax that a shell would interpret, so that a pasted command never stores the wrong
 * text.
 */
export function splitWords(line: string): readonly string[] {
  const words: string[] = [];
  let word: string | undefined;
  for (const [, blank, single, double, escaped, plain, open] of line.matchAll(PIECE)) {
    if (open !== undefined)
      throw new Error(open === '\\' ? 'The line ends with a backslash.' : 'A quote is not closed.');
    if (/[|&;<>`$]/.test(plain ?? '') || /[`$]/.test(double?.replace(/\\./gs, '') ?? ''))
      throw new Error(SHELL);
    // A text input turns the line break of a pasted continuation line into a space.
    if (blank !== undefined || (word === undefined && escaped?.trim() === '')) {
      if (word !== undefined) words.push(word);
      word = undefined;
    } else word = (word ?? '') + (single ?? double?.replace(/\\(["\\$`])/g, '$1') ?? escaped ?? plain);
  }
  return word === undefined ? words : [...words, word];
}
