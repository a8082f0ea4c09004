/**
 * Long campaigns run short in CI, to keep its budget, and print a line that says so. The commit decides what runs:
 * docs/decisions/0113-the-commit-selects-tests.md. Without `CI=true` they run in full.
 */
import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { baseOf, type Changes, changesSince, seedOf, touches } from './commit.ts';
import { ROOT } from './layers.ts';
import { partOf } from './parts.ts';

export type Selection = { readonly seed: number; readonly changes: Changes };

/** Gives the path prefixes of the code that a case tests. */
export type SourcesOf<T> = (one: T) => readonly string[];

export const IS_SHORT: boolean = process.env['CI'] === 'true';

export const SEED: number = seedOf(ROOT, process.env['CI_SEED']);

/** Starts each line that says what ran short. The runner repeats these lines in its summary. */
export const SHORT = 'SHORT: ';

const selections = new Map<string, Selection & { readonly base: string }>();

/** What selects the cases of `file`, a path below the root. */
export function selectionOf(file: string): Selection & { readonly base: string } {
  const base = baseOf(ROOT, process.env['CI_BASE'], partOf(file));
  const selection = selections.get(base) ?? { seed: SEED, base, changes: changesSince(ROOT, base) };
  selections.set(base, selection);
  return selection;
}

/** Every case whose sources changed. If those are fewer than one of `shares` equal shares, the seed chooses the rest. */
export function select<T>(
  { seed, changes }: Selection,
  cases: readonly T[],
  shares: number,
  sourcesOf: SourcesOf<T>,
): readonly T[] {
  const chosen = new Set(cases.filter((one) => touches(changes, sourcesOf(one))));
  const share = cases.filter((_, at) => at % shares === seed % shares);
  // The start varies, so that a share that is cut short does not always lose the same cases.
  const start = Math.floor(seed / shares) % Math.max(1, share.length);
  for (const one of [...share.slice(start), ...share.slice(0, start)]) {
    if (chosen.size < share.length) chosen.add(one);
  }
  return cases.filter((one) => chosen.has(one));
}

/** Throws for a source that matches no path. After a rename it would silently select nothing. */
export function checkSources(sources: readonly string[]): void {
  for (const source of new Set(sources)) {
    const folder = join(ROOT, dirname(source));
    const names = existsSync(folder) ? readdirSync(folder).map((name) => `${name}/`) : [];
    const start = basename(source) + (source.endsWith('/') ? '/' : '');
    assert.ok(
      names.some((name) => name.startsWith(start)),
      `no path starts with ${source}`,
    );
  }
}

/** All of `cases`; in CI those that this commit selects. */
export function shareOf<T>(
  what: string,
  cases: readonly T[],
  shares: number,
  sourcesOf: SourcesOf<T>,
): readonly T[] {
  checkSources(cases.flatMap(sourcesOf));
  if (!IS_SHORT) return cases;
  const share = select(selectionOf(relative(ROOT, process.argv[1] ?? '')), cases, shares, sourcesOf);
  if (share.length < cases.length) console.log(`${SHORT}${share.length} of ${cases.length} ${what}`);
  return share;
}

/** `full`; in CI `short`. */
export function countOf(what: string, full: number, short: number): number {
  if (!IS_SHORT || short === full) return full;
  console.log(`${SHORT}${short} of ${full} ${what}`);
  return short;
}
