/** Arguments of the simulation's commands. One that is not understood ends the process with status 2. */

export function wrongArgument(text: string): never {
  console.error(`sim: ${text}`);
  process.exit(2);
}

export function wholeNumber(option: string, text: string): number {
  if (!/^\d{1,15}$/.test(text)) wrongArgument(`--${option} is a whole number, not ${text}`);
  return Number(text);
}

/** First and last seed of `A..B`; a single number is both. */
export function endsOf(option: string, range: string): readonly [number, number] {
  const [first = 0, last = first, ...more] = range.split('..').map((end) => wholeNumber(option, end));
  if (last < first || more.length > 0)
    wrongArgument(`--${option} goes from a number up to another, not ${range}`);
  return [first, last];
}
