/**
 * Builds the report of an export to Vault or OpenBao, in bounded memory. A check is a read that is compared on both servers
 * afterwards. A preparation is a request that the CLI sends to the target beforehand.
 */
import type { ExportCheck, ExportReport } from '@holdfast/api/export-status';
import type { Json } from '../../model/logical/request.ts';
import { mountRequestPath, publicType } from '../../model/mounts/mount.ts';
import type { Product } from '../contract/converter.ts';
import type { ExportedMount, FindingKind } from '../contract/exporter.ts';
import { FindingList } from '../run/finding-list.ts';

/** A blocker stops the export. Only the run reports one. */
type Kind = FindingKind | 'blocker';

type Row = {
  readonly path: string;
  readonly type: string;
  exported: number;
  lost: number;
  /** By section. */
  readonly samples: Map<string, Sample>;
};

const MOUNTS_MAX = 10_000;
const NAMED_PATHS_MAX = 50_000;
const NAMED_CHARACTERS_MAX = 4 * 1024 * 1024;
const NOTED_PATHS_MAX = 20;
const SECTION_CHECKS_MAX = 32;
const CHECKS_MAX = 2048;

export class Report {
  /** By their JSON: several mounts may need one plugin. */
  readonly #preparations = new Map<string, ExportReport['preparations'][number]>();
  readonly #rows = new Map<ExportedMount, Row>();
  readonly #lists: Readonly<Record<Kind, FindingList>> = {
    blocker: new FindingList(NAMED_PATHS_MAX),
    loss: new FindingList(NAMED_PATHS_MAX, NAMED_CHARACTERS_MAX),
    warning: new FindingList(NAMED_PATHS_MAX, NAMED_CHARACTERS_MAX),
    login: new FindingList(NAMED_PATHS_MAX, NAMED_CHARACTERS_MAX),
    note: new FindingList(NOTED_PATHS_MAX),
  };

  count(mount: ExportedMount, items: number): void {
    this.#rowOf(mount).exported += items;
  }

  add(kind: Kind, mount: ExportedMount, path: string, text: string): void {
    const row = this.#rowOf(mount);
    if (kind === 'blocker' || kind === 'loss') row.lost += 1;
    this.#lists[kind].add(row, path, text);
  }

  prepare(path: string, body: Json): void {
    this.#preparations.set(JSON.stringify([path, body]), { path, body });
  }

  /** Adds a candidate read for the final verification, of which a sample is kept for each section. */
  offer(mount: ExportedMount, section: string, check: ExportCheck): void {
    const { samples } = this.#rowOf(mount);
    samples.getOrInsertComputed(section, () => new Sample(SECTION_CHECKS_MAX)).add(check);
  }

  finish(product: Product): ExportReport {
    const checks = new Sample(CHECKS_MAX);
    const mounts = [...this.#rows].map(([{ exporter }, { samples, ...row }]) => {
      if (exporter === undefined) return { ...row, exported: 0 };
      for (const check of [...samples.values()].flatMap(({ kept }) => kept)) checks.add(check);
      return row;
    });
    return {
      product,
      exported: mounts.reduce((sum, { exported }) => sum + exported, 0),
      mounts: mounts.sort((a, b) => (a.path < b.path ? -1 : 1)).slice(0, MOUNTS_MAX),
      blockers: this.#lists.blocker.all(),
      losses: this.#lists.loss.all(),
      warnings: this.#lists.warning.all(),
      logins: this.#lists.login.all(),
      notes: this.#lists.note.all(),
      omitted: Object.values(this.#lists).reduce((sum, { omitted }) => sum + omitted, 0),
      checks: checks.kept,
      preparations: [...this.#preparations.values()],
    };
  }

  #rowOf(mount: ExportedMount): Row {
    const known = this.#rows.get(mount);
    if (known !== undefined) return known;
    const { entry } = mount;
    const row = {
      path: mountRequestPath(entry),
      type: publicType(entry),
      exported: 0,
      lost: 0,
      samples: new Map(),
    };
    this.#rows.set(mount, row);
    return row;
  }
}

/** Keeps an evenly spaced sample of the checks, however many there are. */
class Sample {
  kept: ExportCheck[] = [];
  readonly #max: number;
  #seen = 0;
  #stride = 1;

  constructor(max: number) {
    this.#max = max;
  }

  add(check: ExportCheck): void {
    if (this.#seen++ % this.#stride !== 0 || this.kept.push(check) <= this.#max) return;
    this.kept = this.kept.filter((_, at) => at % 2 === 0);
    this.#stride *= 2;
  }
}
