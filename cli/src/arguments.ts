/** Checks the number of positional arguments, with Vault's error messages. */
import { Failure } from './failure.ts';

/** Returns exactly `count` arguments. Throws Failure 1 for any other number. */
export function exactly(count: 0, args: readonly string[]): void;
export function exactly(count: 1, args: readonly string[]): string;
export function exactly(count: 2, args: readonly string[]): readonly [string, string];
export function exactly(
  count: number,
  args: readonly string[],
): string | readonly [string, string] | undefined {
  if (args.length < count)
    throw new Failure(1, `Not enough arguments (expected ${count}, got ${args.length})`);
  if (args.length > count) throw new Failure(1, `Too many arguments (expected ${count}, got ${args.length})`);
  const [first = '', second = ''] = args;
  return count === 0 ? undefined : count === 1 ? first : [first, second];
}

/** Returns the optional single argument, trimmed; '' for none. `expected` is the count as the error message words it. */
export function atMostOne(args: readonly string[], expected: string): string {
  if (args.length > 1) throw new Failure(1, `Too many arguments (expected ${expected}, got ${args.length})`);
  return (args[0] ?? '').trim();
}
