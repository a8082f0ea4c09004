/** The tiers of the test suite. A file's name and folder decide what it may use and which command runs it: CONTRIBUTING.md. */
import { existsSync, globSync, statSync } from 'node:fs';
import { basename, join, relative, resolve, sep } from 'node:path';
import { ROOT } from './layers.ts';

export const TIERS = ['unit', 'slow', 'system'] as const;

export type Tier = (typeof TIERS)[number];

export function isTier(word: string): word is Tier {
  return TIERS.some((tier) => tier === word);
}

/** Which run the tests belong to. `npm test` runs tiers of the gate. */
export type Purpose = 'gate' | 'proof' | 'search';

/** Beyond the gate, these tests belong to the search, and all others to the proof. */
const OF_SEARCH = /^(?:sim|tests\/overload|tests\/proof\/(?:crash|fuzz))\//;

/** Returns the tier of a file. Every function here takes a path relative to the repository root. */
export function tierOf(file: string): Tier {
  if (hasSuffix(file, 'slow')) return 'slow';
  return hasSuffix(file, 'system') || /^(?:tests|web\/e2e)\//.test(file) ? 'system' : 'unit';
}

/** The gate runs a campaign with a fixed seed, and the proof or the search runs it again, at full size and with a new seed. */
export function isCampaign(file: string): boolean {
  return hasSuffix(file, 'campaign');
}

function hasSuffix(file: string, suffix: string): boolean {
  return basename(file).split('.').includes(suffix, 1);
}

export function belongsTo(purpose: Purpose, file: string): boolean {
  const isInGate = !file.split('/').includes('proof');
  if (purpose === 'gate') return isInGate;
  return (!isInGate || isCampaign(file)) && OF_SEARCH.test(file) === (purpose === 'search');
}

/** The test files below `place`, or of the whole repository. */
export function testsBelow(place = '.'): readonly string[] {
  return globSync(`${place}/**/*.test.ts`, { cwd: ROOT, exclude: ['**/node_modules'] }).sort();
}

/**
 * Returns the test files that `words` select. A word is a tier, or the path, from `cwd` or the root, of a test, a source or a
 * folder. Tiers narrow the paths. A file runs whatever its folder, and so does a folder that has nothing for `purpose`.
 */
export function selectTests(
  purpose: Purpose,
  words: readonly string[],
  cwd: string,
): { readonly files: readonly string[] } | { readonly mistake: string } {
  const tiers = words.filter(isTier);
  const paths = words.filter((word) => !isTier(word));
  const found = new Set<string>();
  for (const path of paths.length > 0 ? paths : [ROOT]) {
    const all = testsAt(path, cwd);
    if (all === undefined) return { mistake: `${path} is neither a path nor a tier (${TIERS.join(', ')})` };
    if (all.length === 0) return { mistake: `${path} has no tests` };
    const own = all.filter((file) => belongsTo(purpose, file));
    for (const file of own.length > 0 ? own : all) found.add(file);
  }
  const files = [...found].filter((file) => tiers.length === 0 || tiers.includes(tierOf(file))).sort();
  return files.length > 0 ? { files } : { mistake: `${paths.join(', ')} has no ${tiers.join(' or ')} tests` };
}

function testsAt(path: string, cwd: string): readonly string[] | undefined {
  const full = [resolve(cwd, path), join(ROOT, path)].find((candidate) => existsSync(candidate));
  if (full === undefined) return undefined;
  const place = relative(ROOT, full).split(sep).join('/');
  if (statSync(full).isDirectory()) return testsBelow(place || '.');
  if (place.endsWith('.test.ts')) return [place];
  const stem = place.replace(/\.tsx?$/, '');
  return globSync([`${stem}.test.ts`, `${stem}.*.test.ts`], { cwd: ROOT });
}
