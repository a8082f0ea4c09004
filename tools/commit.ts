/** What a CI run takes from git: a seed, and the files that changed since a commit that has passed. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Paths below the root. With an unknown base, any file may have changed. */
export type Changes = readonly string[] | 'unknown';

const SEED_HEX_DIGITS = 6;

/** The start of the commit's hash, unless a seed is given. It is 0 outside of a git repository. */
export function seedOf(root: string, given: string | undefined): number {
  if (!given) return Number.parseInt(git(root, 'rev-parse', 'HEAD')?.slice(0, SEED_HEX_DIGITS) ?? '0', 16);
  if (!/^\d{1,9}$/.test(given)) throw new Error(`CI_SEED must be a number of up to 9 digits, not "${given}"`);
  return Number(given);
}

/**
 * `.ci/base` begins with a commit that has passed CI. The parent commit would miss the earlier commits of a push. Each further line
 * has a later commit, and the parts that have passed on it.
 */
export function baseOf(root: string, given: string | undefined, part = ''): string {
  if (given) return given;
  const text = readFileSync(join(root, '.ci', 'base'), 'utf8').trim();
  const lines = text.split('\n').map((line) => line.match(/\S+/g)?.slice() ?? []);
  const [base = ''] =
    lines.findLast((words) => words.includes(part)) ?? lines.find((words) => words.length === 1) ?? [];
  return base;
}

/** Includes uncommitted work, deleted files, and both names of a renamed file. */
export function changesSince(root: string, base: string): Changes {
  const tracked = git(
    root,
    'diff',
    '--name-only',
    '--no-renames',
    '--relative',
    '-z',
    '--end-of-options',
    `${base}^{commit}`,
    '--',
  );
  const untracked = git(root, 'ls-files', '--others', '--exclude-standard', '-z');
  if (tracked === undefined || untracked === undefined) return 'unknown';
  return `${tracked}${untracked}`.split('\0').filter(Boolean);
}

/** A source is a path prefix. A changed test counts only if it is named in full, because no other test runs its code. */
export function touches(changes: Changes, sources: readonly string[]): boolean {
  if (changes === 'unknown') return true;
  return changes.some((file) =>
    sources.some((source) => (file.endsWith('.test.ts') ? file === source : file.startsWith(source))),
  );
}

function git(cwd: string, ...args: readonly string[]): string | undefined {
  const { status, stdout } = spawnSync('git', args, { cwd, encoding: 'utf8' });
  return status === 0 ? stdout : undefined;
}
