/** The result of a Merkle index check, as the page shows it. Pure. */

import type { Json } from '../../api/call.ts';
import { list, object, text } from '../../cluster/json-fields.ts';

/** The number of pages in the Merkle index of one kind of data. A key's page is the first byte of its hash. */
export const PAGES = 256;

export type CheckedTree = {
  readonly kind: 'replicated' | 'local';
  /** Hexadecimal, as the status shows roots; empty when the server gives none. */
  readonly root: string;
  readonly damaged: boolean;
  /** The pages that differ from the data, in ascending order. `parts` is the number of their subpages that differ. */
  readonly pages: readonly { readonly page: number; readonly parts: number }[];
};

export type CheckReport = {
  readonly damaged: boolean;
  /** RFC 3339. */
  readonly checked: string;
  readonly trees: readonly CheckedTree[];
};

/** Parses a report; undefined for anything else. Vault calls the field `merkle_corruption_report`. */
export function parseCheckReport(data: Json): CheckReport | undefined {
  const report = object(data['merkle_check_report'] ?? data['merkle_corruption_report']);
  if (report === undefined) return undefined;
  const trees = Object.values(object(report['corrupted_tree_map']) ?? {}).map((tree) =>
    parseTree(object(tree) ?? {}),
  );
  return {
    damaged: report['corrupted_root'] === true || trees.some((tree) => tree.damaged),
    checked: text(report['last_corruption_check_epoch']),
    trees,
  };
}

function parseTree(tree: Json): CheckedTree {
  const pages = Object.entries(object(tree['corrupted_index_tuples_map']) ?? {})
    .map(([page, found]) => ({ page: Number(page), parts: list(object(found)?.['subpages']).length }))
    .filter(({ page }) => Number.isInteger(page) && page >= 0 && page < PAGES)
    .sort((a, b) => a.page - b.page);
  return {
    kind: tree['tree_type'] === 'local' ? 'local' : 'replicated',
    root: hexOf(tree['root_hash']),
    damaged: tree['corrupted_subtree_root'] === true || pages.length > 0,
    pages,
  };
}

function hexOf(base64: unknown): string {
  if (typeof base64 !== 'string' || !/^[A-Za-z0-9+/]+={0,2}$/.test(base64)) return '';
  return Uint8Array.fromBase64(base64).toHex();
}
