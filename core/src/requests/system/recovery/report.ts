/** The report of a recovery or its dry run. Paths are passed in relative to the root namespace. */

import type { LeftOut, Recovery, RecoveryItem, Regained } from '@holdfast/api/recovery';
import { type Namespace, relativeTo } from '../../../base/namespace.ts';
import type { Remark } from '../../../model/logical/recovery.ts';

export type ReportFields = Required<
  Pick<Recovery, 'counts' | 'items' | 'notes' | 'regains' | 'regains_count' | 'left_out' | 'left_out_counts'>
>;

const SHOWN_MAX = 500;
const REGAINS_SHOWN_MAX = 10_000;
const NOTES_MAX = 200;
/** The remarks on one path are joined up to about this length. */
const REASON_CHARACTERS_MAX = 400;

/**
 * Collects the result of each item, free-text notes, and remarks. A remark says that a path grants access again (`regains`), or
 * why it was left out. The lists are capped, and the counts go on past the cap, where each remark on a path counts.
 */
export class Report {
  readonly #namespace: Namespace | undefined;
  readonly #counts = { create: 0, update: 0, same: 0, conflict: 0, refused: 0 };
  readonly #items: RecoveryItem[] = [];
  readonly #notes = new Set<string>();
  readonly #remarkCounts = { regains: 0, newer: 0, kept: 0, unrecoverable: 0 };
  /** The remarks that are shown, by effect and path. */
  readonly #remarks = new Map<string, Required<Remark>>();

  /** The new report starts with the remarks of `earlier`. */
  constructor(namespace: Namespace | undefined, earlier?: Report) {
    this.#namespace = namespace;
    if (earlier === undefined) return;
    this.#remarkCounts = { ...earlier.#remarkCounts };
    this.#remarks = new Map(earlier.#remarks);
  }

  item(item: RecoveryItem): void {
    if (++this.#counts[item.result] <= SHOWN_MAX)
      this.#items.push({ ...item, path: this.#shown(item.path), to: this.#shown(item.to) });
  }

  note(path: string, text: string): void {
    if (this.#notes.size < NOTES_MAX) this.#notes.add(`${this.#shown(path)}: ${text}`);
  }

  remark(remark: Required<Remark>): void {
    const { effect, path } = remark;
    const known = this.#remarks.get(`${effect} ${path}`);
    if (known !== undefined) {
      if (!known.reason.includes(remark.reason) && known.reason.length < REASON_CHARACTERS_MAX)
        this.#remarks.set(`${effect} ${path}`, { ...known, reason: `${known.reason} ${remark.reason}` });
    } else if (++this.#remarkCounts[effect] <= (effect === 'regains' ? REGAINS_SHOWN_MAX : SHOWN_MAX))
      this.#remarks.set(`${effect} ${path}`, { ...remark, path: this.#shown(path) });
  }

  get hasRemarks(): boolean {
    return this.#remarks.size > 0;
  }

  fields(): ReportFields {
    const { regains: regains_count, ...left_out_counts } = this.#remarkCounts;
    const [regains, left_out]: [Regained[], LeftOut[]] = [[], []];
    for (const { effect, path, kind, reason } of this.#remarks.values()) {
      if (effect === 'regains') regains.push({ path, kind, reason });
      else left_out.push({ path, kind, cause: effect, reason });
    }
    const [counts, items, notes] = [{ ...this.#counts }, [...this.#items], [...this.#notes]];
    return { regains, regains_count, counts, items, left_out, left_out_counts, notes };
  }

  #shown(path: string): string {
    return relativeTo(this.#namespace, path);
  }
}
