/**
 * The mounts whose calls to external systems were interrupted, so that a change there may be missing from storage
 * (docs/formats/plugins.md). The list is replicated, so the target of a switchover reports what its predecessor had to abort.
 */
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';

const INTERRUPTIONS_KEY = 'local/core/interrupted-calls';
/** How long an interruption is reported. */
export const INTERRUPTION_MS: number = 24 * 3_600_000;
const MOUNTS_MAX = 1000;

/** `path` is relative to the root namespace. */
type Interruption = { readonly path: string; readonly time: number };
/** `overflowed` is when a mount was last dropped from a full list. */
type Row = { readonly mounts: readonly Interruption[]; readonly overflowed?: number };

export type Interruptions = {
  /** Newest first. */
  readonly paths: readonly string[];
  readonly isComplete: boolean;
};

export async function recordInterruptions(tx: Tx, now: number, paths: readonly string[]): Promise<void> {
  if (paths.length === 0) return;
  const before = await recentRow(tx, now);
  const added = new Set(paths);
  const mounts = [
    ...[...added].map((path) => ({ path, time: now })),
    ...before.mounts.filter(({ path }) => !added.has(path)),
  ];
  const overflowed = mounts.length > MOUNTS_MAX ? now : before.overflowed;
  putJson(tx, INTERRUPTIONS_KEY, { mounts: mounts.slice(0, MOUNTS_MAX), overflowed });
}

export async function recentInterruptions(tx: ReadTx, now: number): Promise<Interruptions> {
  const { mounts, overflowed } = await recentRow(tx, now);
  return { paths: mounts.map(({ path }) => path), isComplete: overflowed === undefined };
}

async function recentRow(tx: ReadTx, now: number): Promise<Row> {
  const { mounts = [], overflowed } = (await getJson<Row>(tx, INTERRUPTIONS_KEY)) ?? {};
  const isRecent = (time: number) => now - time < INTERRUPTION_MS;
  return {
    mounts: mounts.filter(({ time }) => isRecent(time)),
    ...(overflowed !== undefined && isRecent(overflowed) && { overflowed }),
  };
}
