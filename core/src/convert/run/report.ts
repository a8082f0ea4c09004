/**
 * Builds the report of a conversion from Vault or OpenBao, in bounded memory. A blocker is an entry that cannot be converted, and
 * stops the restore. A closed item is one that is kept instead, but grants nothing.
 */
import type { ConversionReport } from '@holdfast/api/conversion-report';
import type { Product } from '../contract/converter.ts';
import { exclusionOf } from './exclusions.ts';
import { FindingList } from './finding-list.ts';

/** Something that the report says about one path. */
export type Finding = readonly [path: string, text: string];

/** The findings of one item. */
export type Findings = {
  converted: number;
  /** For each excluded path, the value of `-exclude` that covers it. */
  readonly excluded: string[];
  readonly notes: Finding[];
  readonly blockers: Finding[];
  /** Its blockers stop nothing. */
  isSkipped?: true;
  /** Former blockers that are kept closed. */
  closed?: Finding[];
  /** How many of them may be restrictions that the cluster would serve without. */
  unenforced?: number;
  /** For each accessor, the path of the closed item that closes this mount. */
  closes?: Record<string, string>;
};

export type ReportedMount = { readonly path: string; readonly type: string };

type Counts = ReportedMount & { converted: number; excluded: number; failed: number };

const MOUNTS_MAX = 1000;
const BLOCKED_PATHS_MAX = 100;
const NOTED_PATHS_MAX = 5;

export function noFindings(): Findings {
  return { converted: 0, excluded: [], notes: [], blockers: [] };
}

export class Report {
  readonly #mounts = new Map<string, Counts>();
  readonly #exclusions: Map<string, number>;
  readonly #blockers = new FindingList(BLOCKED_PATHS_MAX);
  readonly #notes = new FindingList(NOTED_PATHS_MAX);
  readonly #skipped = new FindingList(BLOCKED_PATHS_MAX);
  readonly #closed = new FindingList(BLOCKED_PATHS_MAX);
  #closedCount = 0;
  #unenforced = 0;
  #skippedCount = 0;
  #converted = 0;

  constructor(exclude: readonly string[]) {
    this.#exclusions = new Map(exclude.map((value) => [value, 0]));
  }

  add(
    mount: ReportedMount,
    { converted, excluded, notes, blockers, isSkipped, closed = [], unenforced = 0 }: Findings,
  ): void {
    const counts = this.#countsOf(mount);
    this.#converted += converted;
    counts.converted += converted;
    counts.excluded += excluded.length;
    counts.failed += blockers.length + closed.length;
    this.#unenforced += unenforced;
    this.#closedCount += closed.length;
    for (const [path, text] of closed) this.#closed.add(mount, exclusionOf(path, mount.type), text);
    for (const value of excluded) this.#exclusions.set(value, (this.#exclusions.get(value) ?? 0) + 1);
    for (const [path, text] of notes) this.#notes.add(mount, path, text);
    if (isSkipped) this.#skippedCount += blockers.length;
    const failures = isSkipped ? this.#skipped : this.#blockers;
    for (const [path, text] of blockers) failures.add(mount, exclusionOf(path, mount.type), text);
  }

  /** Moves one finding from the mount `from` to the mount `to`. */
  move(kind: 'excluded' | 'failed', from: ReportedMount, to: ReportedMount): void {
    this.#countsOf(from)[kind] -= 1;
    this.#countsOf(to)[kind] += 1;
  }

  finish(product: Product): ConversionReport {
    const mounts = [...this.#mounts.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
    return {
      product,
      converted: this.#converted,
      mounts: mounts.slice(0, MOUNTS_MAX),
      blockers: this.#blockers.all(),
      notes: this.#notes.all(),
      ...(this.#skippedCount > 0 && {
        skipped: { count: this.#skippedCount, findings: this.#skipped.all() },
      }),
      ...(this.#closedCount > 0 && { closed: { count: this.#closedCount, findings: this.#closed.all() } }),
      ...(this.#unenforced > 0 && { unenforced: this.#unenforced }),
      exclusions: [...this.#exclusions].map(([path, count]) => ({ path, count })),
      omitted: {
        mounts: Math.max(0, mounts.length - MOUNTS_MAX),
        blockers: this.#blockers.omitted,
        notes: this.#notes.omitted,
      },
    };
  }

  #countsOf(mount: ReportedMount): Counts {
    return this.#mounts.getOrInsertComputed(mount.path, () => ({
      ...mount,
      converted: 0,
      excluded: 0,
      failed: 0,
    }));
  }
}
