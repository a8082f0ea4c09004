/** The report of merkle-check in Vault's form. Our trie paths map to its pages and subpages. */

import { fromHex, toBase64 } from '../../../base/bytes.ts';
import { rfc3339 } from '../../../base/time.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Head, Ledger } from '../../../storage/ledger/ledger.ts';
import { ROOT_BYTES } from '../../sync/shown-root.ts';

type Verification = Awaited<ReturnType<Ledger['verify']>>;

/** Maps the ledger's `corrupted` paths to pages (the first two digits) and subpages (the next two). */
function pagesOf(corrupted: readonly string[], keyClass: 'shared' | 'local'): Json | null {
  const pages = new Map<number, Set<number>>();
  for (const entry of corrupted) {
    const [found, path = ''] = entry.split('/');
    if (found !== keyClass) continue;
    const page = Number.parseInt(path.slice(0, 2).padEnd(2, '0'), 16);
    const subpages = pages.getOrInsertComputed(page, () => new Set());
    if (path.length > 2) subpages.add(Number.parseInt(path.slice(2, 4).padEnd(2, '0'), 16));
  }
  if (pages.size === 0) return null;
  return Object.fromEntries(
    [...pages].map(([page, subpages]) => [
      String(page),
      { corrupted: true, subpages: [...subpages].sort((a, b) => a - b) },
    ]),
  );
}

function tree(
  root: string,
  expected: string,
  corrupted: readonly string[],
  keyClass: 'shared' | 'local',
): Json {
  const bytes = fromHex(root)?.slice(0, ROOT_BYTES) ?? new Uint8Array(ROOT_BYTES);
  return {
    corrupted_index_tuples_map: pagesOf(corrupted, keyClass),
    corrupted_subtree_root: root !== expected,
    root_hash: toBase64(bytes),
    tree_type: keyClass === 'shared' ? 'replicated' : 'local',
  };
}

export function isCorrupted(result: Verification): boolean {
  return result.corrupted.length > 0;
}

/**
 * Builds the report. `result` was computed while writes continued, so only what it lists counts as a difference, and not a head
 * that has advanced.
 */
export function merkleReport(result: Verification, head: Head, checked: number): Json {
  const bad = isCorrupted(result);
  const of = (keyClass: 'shared' | 'local') =>
    result.corrupted.some((path) => path.startsWith(`${keyClass}/`));
  return {
    corrupted_root: bad,
    corrupted_tree_map: {
      '1': tree(
        result.sharedRoot,
        of('shared') ? head.sharedRoot : result.sharedRoot,
        result.corrupted,
        'shared',
      ),
      '2': tree(result.localRoot, of('local') ? head.localRoot : result.localRoot, result.corrupted, 'local'),
    },
    last_corruption_check_epoch: rfc3339(checked),
  };
}
