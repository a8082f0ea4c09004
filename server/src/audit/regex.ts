/**
 * Loads re2js and returns a function that compiles a regular expression. If that function is given `spend`, the matcher reports
 * its steps to it. The expressions are for the filters of audit devices and subscriptions. The library loads when a filter first
 * needs one.
 */
import type { CompileRegex } from '@holdfast/core/base/expression';
import { meteredMatch } from './metered-match.ts';

export async function loadRegex(): Promise<CompileRegex> {
  const { RE2JS, RE2Set } = await import('re2js');
  /** A set is compiled without the one-pass analysis, which takes over a second for some expressions of 1 KB. */
  const programOf = (source: string) => {
    const set = new RE2Set();
    set.add(source);
    set.compile();
    return set.prog;
  };
  return (source, spend) => {
    if (spend !== undefined) {
      const program = programOf(source);
      return (text) => meteredMatch(program, text, spend);
    }
    const pattern = RE2JS.compile(source);
    return (text) => pattern.matcher(text).find();
  };
}
