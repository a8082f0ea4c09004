/** What a run of tests prints: its progress, each failure when it is known, and a summary. */
import type { Outcome } from './test-process.ts';

/** A file that takes this long gets a line of its own. */
const LONG_MS = 10_000;
const SILENCE_MS_MAX = 30_000;
const GIST_LENGTH_MAX = 300;

export class Progress implements Disposable {
  readonly #started = performance.now();
  readonly #total: number;
  readonly #done = new Set<string>();
  readonly #running = new Set<string>();
  readonly #gists: string[] = [];
  readonly #silence = setInterval(
    () => this.#say(`running: ${[...this.#running].join(', ')}`),
    SILENCE_MS_MAX,
  );
  #passed = 0;

  constructor(files: number) {
    this.#total = files;
  }

  get hasFailed(): boolean {
    return this.#gists.length > 0;
  }

  began(name: string): void {
    this.#running.add(name);
  }

  /** Prints a line for each tenth of the files. */
  fileEnded(file: string): void {
    const tenth = () => Math.floor((10 * this.#done.size) / this.#total);
    const before = tenth();
    this.#done.add(file);
    if (tenth() > before && this.#total >= 10) this.#say('');
  }

  ended(name: string, files: readonly string[], { passed, failures, output, ms }: Outcome): void {
    this.#running.delete(name);
    this.#passed += passed;
    for (const file of files) this.fileEnded(file);
    if (failures.length === 0) {
      if (files.length === 1 && ms >= LONG_MS) this.#say(`✔ ${name} (${clock(ms)})`);
      return;
    }
    this.#say(`✖ ${name} (${clock(ms)})`);
    for (const failure of failures) {
      // In a shared process, a test's name begins with its file.
      const hasFile = files.some((file) => failure.name.startsWith(file));
      const title = hasFile ? failure.name : `${name} › ${failure.name}`;
      console.log(`\n✖ ${title}\n${indented(failure.report)}\n`);
      this.#gists.push(`✖ ${title}\n${indented(gistOf(failure.report))}`);
    }
    if (output.trim() !== '') console.log(`  The end of its output:\n${indented(output)}\n`);
  }

  summarize(): void {
    if (this.hasFailed) console.log(['\nFailures:', ...this.#gists, ''].join('\n'));
    const files = this.#total === 1 ? '1 file' : `${this.#total} files`;
    console.log(`${files} in ${clock(performance.now() - this.#started)}`);
    console.log(`${this.#passed} passed, ${this.#gists.length} failed`);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#silence);
  }

  #say(text: string): void {
    this.#silence.refresh();
    const count = `${String(this.#done.size).padStart(String(this.#total).length)}/${this.#total} files`;
    console.log(`${clock(performance.now() - this.#started).padStart(6)}  ${count}  ${text}`.trimEnd());
  }
}

/** The start of an error's message, on one line. */
function gistOf(report: string): string {
  return report
    .replace(/\n\s+at .*/s, '')
    .replace(/\s+/g, ' ')
    .slice(0, GIST_LENGTH_MAX);
}

function indented(text: string): string {
  return text.trimEnd().replace(/^(?=.)/gm, '    ');
}

/** Minutes and seconds. */
export function clock(ms: number): string {
  const seconds = Math.round(ms / 1000);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
}
