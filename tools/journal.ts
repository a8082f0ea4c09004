/** The results and times of a proof or a search, for one state of the sources. They are appended to a file, so an interruption loses none. */
import { execFileSync } from 'node:child_process';
import { hash, randomInt } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Failure, Time } from './test-process.ts';

type Result = { readonly file: string } & (
  | { readonly kind: 'test'; readonly name: string }
  | { readonly kind: 'passed' }
  | { readonly kind: 'failed'; readonly why: string }
  | ({ readonly kind: 'time'; readonly part: string } & Time)
);

/** The first line is `{ seed }`. */
type Line = Result & { readonly version: string };

/** Above the fixed seeds. */
export function newSeed(): number {
  return randomInt(10_000_000, 900_000_000);
}

export class Journal {
  readonly seed: number;
  readonly #path: string;
  readonly #versions: ReadonlyMap<string, string>;
  readonly #entries: Result[];

  /**
   * Opens the journal at `path`, or begins one with `seed`. `versions` has a hash of each test file: a result counts only for
   * the text that gave it.
   */
  constructor(path: string, versions: ReadonlyMap<string, string>, seed: number = newSeed()) {
    this.#path = path;
    this.#versions = versions;
    mkdirSync(dirname(path), { recursive: true });
    if (!existsSync(path)) appendFileSync(path, `${JSON.stringify({ seed })}\n`);
    const [head = '', ...lines] = readFileSync(path, 'utf8').split('\n').filter(Boolean);
    this.seed = (JSON.parse(head) as { seed: number }).seed;
    this.#entries = lines
      .map((line) => JSON.parse(line) as Line)
      .filter(({ file, version }) => versions.get(file) === version);
  }

  /** The top-level tests of a campaign that have passed. */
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

  /** Records the time of `part`, which is a top-level test of a campaign or the rest of a file. */
  spent(file: string, part: string, time: Time): void {
    this.#add({ kind: 'time', file, part, ...time });
  }

  timeOf(files: readonly string[]): Time {
    const parts = this.#entries.flatMap((one) =>
      one.kind === 'time' && files.includes(one.file) ? [one] : [],
    );
    const sum = (of: keyof Time) => parts.reduce((total, part) => total + part[of], 0);
    return { ms: sum('ms'), cpuMs: sum('cpuMs') };
  }

  #add(result: Result): void {
    this.#entries.push(result);
    appendFileSync(
      this.#path,
      `${JSON.stringify({ ...result, version: this.#versions.get(result.file) })}\n`,
    );
  }
}

/** Hashes the files of the repository at `root`, with uncommitted changes. Nothing imports a test file, so those are left out. */
export function revisionOf(root: string): string {
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard', ':!*.test.ts'];
  const files = execFileSync('git', args, { cwd: root, encoding: 'utf8', maxBuffer: 2 ** 30 }).split('\0');
  const present = files.filter((file) => file !== '' && existsSync(join(root, file))).sort();
  return digestOf(present.map((file) => `${file} ${versionOf(root, file)}`).join('\n'));
}

export function versionOf(root: string, file: string): string {
  return digestOf(readFileSync(join(root, file)));
}

export function digestOf(content: string | Buffer): string {
  return hash('sha256', content).slice(0, 16);
}
