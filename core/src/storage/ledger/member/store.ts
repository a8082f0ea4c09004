/**
 * The embedded store of a Raft member, as the code that applies the Raft log uses it. A generation is one complete copy of the
 * data, and a swap makes another generation the current one on all members.
 */

import type { EmbeddedEngine, FencingToken, SpacePriority } from '../../engine/engine.ts';

/** A generation that waits for the swap `id`, which the commit `sequence` has announced. */
export type Prepared = { readonly id: string; readonly sequence: number; readonly generation: number };

export interface MemberStore {
  /**
   * A commit to a generation resolves before it is synced. After a power loss the generation opens exactly as it was after
   * one of its commits, the last `sync` at the earliest. Other rows are synced at once.
   *
   * Each generation also takes the row `RowKeys.applied`, which no range lists.
   */
  readonly engine: EmbeddedEngine;
  readonly fence: FencingToken;
  /** Makes the commits durable that had resolved before the call. It blocks no commit, and costs nothing if there was none. */
  sync(generation: number): Promise<void>;
  /** Throws NoFreeSpace unless the disk accepts a commit of `bytes`. */
  checkFreeSpace(generation: number, bytes: number, need: SpacePriority): Promise<void>;
  /** Whether a table of the generation is too damaged to accept rows. */
  isDamaged(generation: number): boolean;
  /** The generation that waits for a swap, if any. A start opens it beside the current one. */
  prepared(): Prepared | undefined;
  setPrepared(prepared: Prepared | undefined): Promise<void>;
  /**
   * Replaces the current generation with an empty one, after it has failed to load with DamagedData. Its files stay, and each
   * start tries them again, until a commit names another current generation.
   */
  setAside(): Promise<void>;
}
