/**
 * When the pages of a Merkle index get their next checkpoint (docs/decisions/0105-applying-a-backlog.md). A checkpoint writes the
 * changed pages to disk. A backlog is a burst of WAL entries that a secondary applies to catch up.
 */

import { ENTRY_BYTES } from '../merkle/trie.ts';
import { Directory } from './directory.ts';

/**
 * Changes between two checkpoints. Each takes up to 3 kB of memory until the checkpoint, and about 20 µs of a start after a
 * crash.
 */
export const CHANGES_MAX = 16_384;
/** A checkpoint is spread over this many further changes. All nodes of a replication set may write theirs at the same time. */
export const SLACK_CHANGES: number = CHANGES_MAX / 8;

/** A backlog changes the same pages again and again, so its checkpoint waits for either of these bounds. */
const BACKLOG_CHANGES_MAX: number = 8 * CHANGES_MAX;
const BACKLOG_BYTES_MAX: number = 48 * 1024 * 1024;
/** In memory: a new key, an array besides its content, and the node above 16 pages. */
const KEY_BYTES = 200;
const ARRAY_BYTES = 200;
const PARENT_BYTES = 1500;

/** Whether a backlog may continue without a checkpoint, after `changes` changes to an index that now has `entries`. */
export function mayDefer(changes: number, entries: number): boolean {
  const slots = 16 ** Directory.depthFor(entries);
  const pages = Math.min(changes, slots) * (ARRAY_BYTES + (entries / slots) * ENTRY_BYTES);
  const parents = Math.min(changes, slots / 16) * PARENT_BYTES;
  return changes < BACKLOG_CHANGES_MAX && pages + parents + changes * KEY_BYTES < BACKLOG_BYTES_MAX;
}
