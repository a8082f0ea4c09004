/** Glob patterns, as used in roles. */

/** V8 searches for a longer text by its last characters, and may compare the others at every position. */
const INDEXED_LENGTH_MAX = 250;

/**
 * Whether `value` fits one of the patterns, in which each "*" stands for any text. `spend` receives the cost of each comparison
 * before it is made, and throws to abort the match.
 */
export function matchesAny(
  patterns: readonly string[],
  value: string,
  spend?: (steps: number) => void,
): boolean {
  return patterns.some((pattern) => matches(pattern, value, spend));
}

/** Like `matchesAny`, for many values. Only the patterns with a "*" are tried one by one. */
export function matcherOf(
  patterns: readonly string[],
  spend: (steps: number) => void,
): (value: string) => boolean {
  const exact = new Set(patterns);
  const globs = patterns.filter((pattern) => pattern.includes('*'));
  return (value) => exact.has(value) || matchesAny(globs, value, spend);
}

/** The most steps that the search for a text of `partLength` characters in one of `length` takes. */
export function searchSteps(partLength: number, length: number): number {
  const positions = Math.max(0, length - partLength + 1);
  return 1 + Math.floor((positions * (partLength > INDEXED_LENGTH_MAX ? partLength : 4)) / 32);
}

function matches(pattern: string, value: string, spend: ((steps: number) => void) | undefined): boolean {
  spend?.(1 + (pattern.length >> 4));
  const star = pattern.indexOf('*');
  if (star < 0) return pattern === value;
  const lastStar = pattern.lastIndexOf('*');
  const [first, last] = [pattern.slice(0, star), pattern.slice(lastStar + 1)];
  const end = value.length - last.length;
  if (end < star || !value.startsWith(first) || !value.endsWith(last)) return false;
  for (let from = star + 1, at = star; from <= lastStar;) {
    const part = pattern.slice(from, pattern.indexOf('*', from));
    spend?.(searchSteps(part.length, value.length - at));
    const found = value.indexOf(part, at);
    if (found < 0 || found + part.length > end) return false;
    at = found + part.length;
    from += part.length + 1;
  }
  return true;
}
