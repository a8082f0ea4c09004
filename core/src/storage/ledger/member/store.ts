/** The embedded store of a member of a Raft cluster, as its replica uses it. */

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
  /** Makes the commits durable that had resolved before the call. It holds up no commit, and costs nothing without one. */
  sync(generation: number): Promise<void>;
  /** Throws NoRoom unless the disk takes a commit of `bytes`. */
  checkRoom(generation: number, bytes: number, need: SpacePriority): Promise<void>;
  /** As `GenerationFolder.isDamaged`. */
  isDamaged(generation: number): boolean;
  /** A start opens this generation beside the current one. */
  prepared(): Prepared | undefined;
  setPrepared(prepared: Prepared | undefined): Promise<void>;
  /**
   * After the current generation has failed to load with DamagedData: an empty one takes its place. Its files stay, and each
   * start tries them again, until a commit names another current generation.
   */
  setAside(): Promise<void>;
}
