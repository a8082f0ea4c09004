/** The results of `npm run proof` for one state of the sources. They are appended to a file, so an interruption loses none. */
import { execFileSync } from 'node:child_process';
import { createHash, randomInt } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Journal } from './suite.ts';
import type { Failure } from './test-process.ts';

type Entry =
  | { readonly kind: 'seed'; readonly seed: number }
  | { readonly kind: 'test'; readonly file: string; readonly name: string }
  | { readonly kind: 'passed'; readonly file: string }
  | { readonly kind: 'failed'; readonly file: string; readonly why: string };

/** Above the fixed seeds, and those of the soak. */
export function newSeed(): number {
  return randomInt(10_000_000, 900_000_000);
}

export class ProofJournal implements Journal {
  readonly seed: number;
  readonly #path: string;
  readonly #entries: Entry[];

  /** Opens the journal at `path`, or begins one with a new seed. */
  constructor(path: string) {
    this.#path = path;
    mkdirSync(dirname(path), { recursive: true });
    const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n').filter(Boolean) : [];
    this.#entries = lines.map((line) => JSON.parse(line) as Entry);
    const [first] = this.#entries;
    this.seed = first?.kind === 'seed' ? first.seed : newSeed();
    if (first === undefined) this.#add({ kind: 'seed', seed: this.seed });
  }

  passedIn(file: string): readonly string[] {
    return this.#entries.flatMap((one) => (one.kind === 'test' && one.file === file ? [one.name] : []));
  }

  testPassed(file: string, name: string): void {
    this.#add({ kind: 'test', file, name });
  }

  /** Keeps the first failure of a file. One that lacks only a prerequisite has checked nothing, and stays missing. */
  testFailed(file: string, { name, report, isUnmet }: Failure): void {
    if (!isUnmet && this.missing([file]).length > 0)
      this.#add({ kind: 'failed', file, why: `${name}: ${report}` });
  }

  fileEnded(file: string, failures: readonly Failure[]): void {
    for (const failure of failures) this.testFailed(file, failure);
    if (failures.length === 0) this.#add({ kind: 'passed', file });
  }

  /** A failure is final: a file that has failed is not missing, and does not run again. */
  missing(files: readonly string[]): readonly string[] {
    const ended = this.#entries.flatMap((one) =>
      one.kind === 'passed' || one.kind === 'failed' ? [one.file] : [],
    );
    return files.filter((file) => !ended.includes(file));
  }

  failed(): readonly { readonly file: string; readonly why: string }[] {
    return this.#entries.filter((one) => one.kind === 'failed');
  }

  #add(entry: Entry): void {
    this.#entries.push(entry);
    appendFileSync(this.#path, `${JSON.stringify(entry)}\n`);
  }
}

/** Names the sources in `root`: the commit, and a hash of the uncommitted changes if there are any. */
export function revisionOf(root: string): string {
  const git = (...args: string[]) => execFileSync('git', args, { cwd: root, maxBuffer: 2 ** 30 });
  const commit = git('rev-parse', 'HEAD').toString().slice(0, 12);
  const untracked = git('ls-files', '--others', '--exclude-standard', '-z')
    .toString()
    .split('\0')
    .filter(Boolean);
  const diff = git('diff', '--binary', 'HEAD');
  if (diff.length === 0 && untracked.length === 0) return commit;
  const hash = createHash('sha256').update(diff);
  for (const file of untracked) hash.update(`${file}\0`).update(readFileSync(join(root, file)));
  return `${commit}-edited-${hash.digest('hex').slice(0, 8)}`;
}
