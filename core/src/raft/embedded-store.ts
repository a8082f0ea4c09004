/**
 * The embedded engine of a Raft node. It holds all data of a lone node, and its `current` row says whether the node has
 * become a member. That row is the commit point of a conversion, and released versions refuse it.
 */
import { text, utf8 } from '../base/bytes.ts';
import type { Env, Signal } from '../base/env.ts';
import { deleteGenerations, isMovedToRaft, movedToRaft } from '../ledger/generations.ts';
import { ChangeTracker } from '../ledger/live-copy.ts';
import { CURRENT_ROW } from '../ledger/rows.ts';
import { parseSealEntries, type SealEntries, sealEntriesJson } from '../seal/seal-entries.ts';
import type { FencingToken, Key, StorageEngine, Write } from '../storage/engine.ts';

/** Present while the files of a member may exist although the embedded data is still the valid copy. */
const UNCOMMITTED_ROW: Key = 'raft/uncommitted';
/** The cluster's seal entries as last seen, so that the node can be unsealed before it reaches a quorum. */
const SEAL_ROW: Key = 'raft/seal';

export class EmbeddedStore {
  readonly engine: ChangeTracker;
  readonly fence: FencingToken;
  readonly #sha256: Env['crypto']['sha256'];

  static async open(env: Env, engine: StorageEngine): Promise<EmbeddedStore> {
    return new EmbeddedStore(env, engine, await engine.acquire());
  }

  private constructor(env: Env, engine: StorageEngine, fence: FencingToken) {
    this.engine = new ChangeTracker(engine);
    this.fence = fence;
    this.#sha256 = (message) => env.crypto.sha256(message);
  }

  isMember(): Promise<boolean> {
    return isMovedToRaft(this.engine, this.#sha256);
  }

  async hasUncommittedMember(): Promise<boolean> {
    return (await this.engine.get(UNCOMMITTED_ROW)) !== undefined;
  }

  setUncommittedMember(present: boolean): Promise<void> {
    return this.#commit([{ key: UNCOMMITTED_ROW, value: present ? Uint8Array.of(1) : undefined }]);
  }

  /** From this commit on, the data is the cluster's. */
  becomeMember(entries: SealEntries): Promise<void> {
    return this.#commit([
      movedToRaft(this.#sha256),
      { key: UNCOMMITTED_ROW, value: undefined },
      { key: SEAL_ROW, value: utf8(encoded(entries)) },
    ]);
  }

  async sealEntries(): Promise<SealEntries> {
    const row = await this.engine.get(SEAL_ROW);
    return parseSealEntries(row && JSON.parse(text(row)));
  }

  async saveSealEntries(entries: SealEntries): Promise<void> {
    const [stored, wanted] = [await this.engine.get(SEAL_ROW), encoded(entries)];
    if (stored && text(stored) === wanted) return;
    await this.#commit([{ key: SEAL_ROW, value: utf8(wanted) }]);
  }

  /** Deletes the rows that the node had while it was alone. Returns whether there were any. */
  deleteLoneData(signal?: Signal): Promise<boolean> {
    return deleteGenerations(this.engine, (writes) => this.#commit(writes), signal);
  }

  /** Makes it the empty store of a new node. */
  async reset(): Promise<void> {
    await this.deleteLoneData();
    await this.#commit([CURRENT_ROW, SEAL_ROW].map((key) => ({ key, value: undefined })));
  }

  #commit(writes: readonly Write[]): Promise<void> {
    return this.engine.commit(writes, this.fence, 'urgent');
  }
}

function encoded(entries: SealEntries): string {
  return JSON.stringify(sealEntriesJson(entries));
}
