/** The report of an import run: what was imported, skipped and failed. It holds paths and reasons, never a value. */
import type { BaseCall, ExitCode } from '../../../command.ts';
import { printTree } from '../../../output/print.ts';
import { table } from '../../../output/table.ts';
import { sortedEntries } from '../../../output/tree.ts';
import { excludedBelow, isExcluded, type Options } from './section.ts';
import { Conflict, ItemFailure } from './server.ts';

const CHANGES = ['created', 'updated', 'deleted', 'unchanged'] as const;
export type Change = (typeof CHANGES)[number];

type ReportOptions = Options & {
  readonly fromHoldfast: boolean;
  /** Where the run begins on either server; '' for the root namespace. */
  readonly namespaces: { readonly source: string; readonly target: string };
};
type Remark = { readonly path: string; readonly reason: string };

/** The number of paths shown for one reason, without -verbose. */
const SHOWN_MAX = 10;
const PROGRESS_MS = { terminal: 100, log: 5000 } as const;
/** Matches the advice to use -source-raw at the end of a reason, which holds only for Vault and OpenBao. */
const RAW_ADVICE = /(?:, or use|;) -source-raw.*/;
const CLEAR_LINE = '\r\x1b[K';

/** The findings shared by the reports of all namespaces. Paths start at the namespace that the run began in. */
type Findings = {
  readonly counts: Map<string, Record<Change, number>>;
  readonly changes: { readonly path: string; readonly change: Change }[];
  readonly left: (Remark & { readonly omitted: boolean })[];
  readonly failed: Remark[];
  toldAt: number;
};

/** Collects the results of one namespace. Paths are relative to it. */
export class Report {
  readonly #call: BaseCall;
  readonly #options: ReportOptions;
  readonly #prefix: string;
  readonly #all: Findings;
  /** Paths of the items that were not imported. */
  readonly #missing = new Set<string>();
  /** Paths of the items that differ here. */
  readonly #conflicts = new Set<string>();

  constructor(
    call: BaseCall,
    options: ReportOptions,
    prefix = '',
    all: Findings = { counts: new Map(), changes: [], left: [], failed: [], toldAt: performance.now() },
  ) {
    this.#call = call;
    this.#options = options;
    this.#prefix = prefix;
    this.#all = all;
  }

  /** Returns the report for the child namespace `name`, which includes its trailing slash. */
  below(name: string): Report {
    const options = { ...this.#options, excluded: excludedBelow(this.#options, name) };
    return new Report(this.#call, options, this.#prefix + name, this.#all);
  }

  /** Returns `path` as the report shows it and -exclude accepts it. */
  fullPath(path: string): string {
    return this.#prefix + path;
  }

  count(mount: string, path: string, change: Change): void {
    const counts = this.#all.counts.get(this.fullPath(mount)) ?? {
      created: 0,
      updated: 0,
      deleted: 0,
      unchanged: 0,
    };
    counts[change] += 1;
    this.#all.counts.set(this.fullPath(mount), counts);
    if (change !== 'unchanged') this.#all.changes.push({ path: this.fullPath(path), change });
  }

  /** Records that an item cannot be imported, even by another run. The import is incomplete unless the item is excluded. */
  leave(path: string, reason: string): undefined {
    if (isExcluded(this.#options, path)) return;
    this.#missing.add(path);
    this.#remark(path, reason, true);
  }

  /** Records something that no import copies, or a hidden part of an imported item. */
  note(path: string, reason: string): undefined {
    this.#remark(path, reason, false);
  }

  isMissing(path: string): boolean {
    return this.#missing.has(path);
  }

  isConflict(path: string): boolean {
    return this.#conflicts.has(path);
  }

  missingBelow(prefix: string): readonly string[] {
    return [...this.#missing].filter((path) => path.startsWith(prefix));
  }

  #remark(path: string, reason: string, omitted: boolean): void {
    const shownReason = this.#options.fromHoldfast
      ? reason.replace(RAW_ADVICE, '; a snapshot or DR replication copies everything')
      : reason;
    this.#all.left.push({ path: this.fullPath(path), reason: shownReason, omitted });
  }

  fail(path: string, reason: string): undefined {
    this.#missing.add(path);
    this.#all.failed.push({ path: this.fullPath(path), reason });
  }

  /** Runs `work`. Returns undefined when it failed in a way that concerns only `path`. */
  async attempt<T>(path: string, work: () => Promise<T>): Promise<T | undefined> {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof ItemFailure)) throw error;
      if (!(error instanceof Conflict)) return this.fail(path, error.message);
      this.#conflicts.add(path);
      this.#all.failed.push({ path: this.fullPath(path), reason: error.message });
      return undefined;
    }
  }

  progress(line: string): void {
    const text = this.fullPath(line);
    const { stderr } = this.#call.host;
    if (performance.now() - this.#all.toldAt < PROGRESS_MS[stderr.isTerminal ? 'terminal' : 'log']) return;
    this.#all.toldAt = performance.now();
    stderr.write(stderr.isTerminal ? CLEAR_LINE + printable(text).slice(-78) : `${printable(text)}\n`);
  }

  print(): ExitCode {
    const { host, terminal } = this.#call;
    if (host.stderr.isTerminal) host.stderr.write(CLEAR_LINE);
    for (const rows of [this.#all.changes, this.#all.left, this.#all.failed])
      rows.sort((a, b) => (a.path < b.path ? -1 : 1));
    if (terminal.format === 'table') terminal.output(this.#text());
    else
      printTree(terminal, {
        dry_run: this.#options.isDry,
        source_namespace: this.#options.namespaces.source,
        namespace: this.#options.namespaces.target,
        counts: this.#all.counts,
        changes: this.#all.changes,
        left_behind: this.#all.left,
        failed: this.#all.failed,
      });
    return this.#isComplete() ? 0 : 2;
  }

  #isComplete(): boolean {
    return this.#all.failed.length === 0 && !this.#all.left.some(({ omitted }) => omitted);
  }

  #text(): string {
    const {
      isDry,
      isVerbose,
      namespaces: { source, target },
    } = this.#options;
    const rows = sortedEntries(this.#all.counts).map(([mount, counts]) => [
      printable(mount),
      ...CHANGES.map((change) => String(counts[change])),
    ]);
    const sums = `Changes: ${this.#all.changes.length}. Left behind: ${this.#all.left.length}. Failed: ${this.#all.failed.length}.`;
    return [
      source + target === ''
        ? ''
        : `From namespace ${source || 'root'} to namespace ${target || 'root'}. Paths are relative to them.`,
      isVerbose ? this.#all.changes.map(({ change, path }) => `${change} ${printable(path)}`).join('\n') : '',
      table([['Path', 'Created', 'Updated', 'Deleted', 'Unchanged'], ...rows]),
      ...this.#paragraphs(
        'Left behind:',
        this.#all.left.filter(({ omitted }) => !omitted),
      ),
      ...this.#paragraphs(
        'Left behind, and not imported at all (-exclude=PATH accepts that):',
        this.#all.left.filter(({ omitted }) => omitted),
      ),
      ...this.#paragraphs('Failed:', this.#all.failed),
      `${isDry ? 'Dry run: nothing was written.' : this.#isComplete() ? 'Success!' : 'The import is incomplete.'} ${sums}`,
    ]
      .filter((part) => part !== '')
      .join('\n\n');
  }

  #paragraphs(title: string, remarks: readonly Remark[]): readonly string[] {
    const paragraphs = [...Map.groupBy(remarks, ({ reason }) => reason)].map(([reason, all]) => {
      const paths = (this.#options.isVerbose ? all : all.slice(0, SHOWN_MAX)).map(({ path }) =>
        printable(path),
      );
      if (paths.length < all.length)
        paths.push(`and ${all.length - paths.length} more, which -verbose lists`);
      return `${paths.map((path) => `  ${path}\n`).join('')}      ${printable(reason)}`;
    });
    return paragraphs.length === 0 ? [] : [`${title}\n${paragraphs.join('\n')}`];
  }
}

/** Escapes control characters: the source's users chose these names, and a terminal would obey them. */
function printable(text: string): string {
  return text.replace(/\p{Cc}/gu, '?');
}
