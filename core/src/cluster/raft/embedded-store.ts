/**
 * The embedded store of a Raft node. Its top-level rows record whether the node is lone (a single node without etcd) or a cluster
 * member. Each change of that is one commit. The data itself is in a generation, a numbered copy to which the row `current`
 * points. The seal entries are the seal configuration and the encrypted root key.
 */
import { text, utf8 } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { Fault } from '../../base/refusal.ts';
import type { FencingToken, Key, StorageEngine, Write } from '../../storage/engine/engine.ts';
import {
  becomeMemberStore,
  isMemberStore,
  openMemberStore,
  resetMemberStore,
} from '../../storage/ledger/folder/member-store.ts';
import { isMovedToRaft, movedToRaft, pointerTo } from '../../storage/ledger/layout/generations.ts';
import { CURRENT_ROW } from '../../storage/ledger/layout/rows.ts';
import type { MemberStore } from '../../storage/ledger/member/store.ts';
import { parseSealEntries, type SealEntries, sealEntriesJson } from '../../storage/seal/seal-entries.ts';

/** Present while the files of a member may exist although the node is still a lone one. */
const UNCOMMITTED_ROW: Key = 'raft/uncommitted';
/** The cluster's seal entries as last seen, so that the node can be unsealed before it reaches a quorum. */
const SEAL_ROW: Key = 'raft/seal';

/**
 * A member has no data in its store while its cluster still keeps the data in etcd, as version 0.2.0 did. After a join it has
 * none until it has checked the cluster's format.
 */
export type StoreKind = 'lone' | 'member-without-data' | 'member';

export async function storeKindOf(
  engine: StorageEngine,
  sha256: Env['crypto']['sha256'],
): Promise<StoreKind> {
  if (await isMemberStore(engine)) return 'member';
  return (await isMovedToRaft(engine, sha256)) ? 'member-without-data' : 'lone';
}

/** Returns the saved seal entries, or undefined on a node that is not a member. */
export async function savedSealEntries(root: Pick<StorageEngine, 'get'>): Promise<SealEntries | undefined> {
  const row = await root.get(SEAL_ROW);
  return row && parseSealEntries(JSON.parse(text(row)));
}

export async function hasUncommittedMember(root: Pick<StorageEngine, 'get'>): Promise<boolean> {
  return (await root.get(UNCOMMITTED_ROW)) !== undefined;
}

export class EmbeddedStore {
  readonly engine: StorageEngine;
  readonly fence: FencingToken;
  readonly #env: Env;
  readonly #sha256: Env['crypto']['sha256'];

  static async open(env: Env, engine: StorageEngine): Promise<EmbeddedStore> {
    return new EmbeddedStore(env, engine, await engine.acquire());
  }

  private constructor(env: Env, engine: StorageEngine, fence: FencingToken) {
    this.engine = engine;
    this.#env = env;
    this.fence = fence;
    this.#sha256 = (message) => env.crypto.sha256(message);
  }

  kind(): Promise<StoreKind> {
    return storeKindOf(this.engine, this.#sha256);
  }

  /** Sets or clears the flag that makes the next start discard the files of an unfinished join or conversion. */
  setUncommittedMember(present: boolean): Promise<void> {
    return this.#commit([{ key: UNCOMMITTED_ROW, value: present ? Uint8Array.of(1) : undefined }]);
  }

  /** Makes this node the first member. From this commit on, the data is the cluster's. */
  becomeFounder(entries: SealEntries): Promise<void> {
    return becomeMemberStore(this.engine, this.fence, this.#env, membership(entries));
  }

  /** Records that this node has joined a cluster, and has none of its data yet. */
  becomeMemberWithoutData(entries: SealEntries): Promise<void> {
    return this.#commit([movedToRaft(this.#sha256), ...membership(entries)]);
  }

  /**
   * Makes this store the member's copy of the data, in one commit. Without a `generation` it starts empty, and copies the data
   * from another node.
   */
  async keepData(generation: number | undefined, entries?: SealEntries): Promise<void> {
    if (generation === undefined) await this.engine.folders?.dropAll();
    const current =
      generation === undefined ? { key: CURRENT_ROW, value: undefined } : pointerTo(generation, this.#sha256);
    await becomeMemberStore(this.engine, this.fence, this.#env, [
      current,
      ...(entries ? membership(entries) : []),
    ]);
  }

  /** Opens this store for the replica, which applies the Raft log to it. */
  forReplica(): Promise<MemberStore> {
    return openMemberStore(this.engine, this.fence, this.#env);
  }

  async sealEntries(): Promise<SealEntries> {
    const entries = await savedSealEntries(this.engine);
    if (entries === undefined)
      throw new Fault('the storage of this Raft member lacks its seal configuration');
    return entries;
  }

  async saveSealEntries(entries: SealEntries): Promise<void> {
    const [stored, wanted] = [await this.engine.get(SEAL_ROW), encoded(entries)];
    if (stored && text(stored) === wanted) return;
    await this.#commit([{ key: SEAL_ROW, value: utf8(wanted) }]);
  }

  /** Resets it to the empty store of a new node. */
  reset(): Promise<void> {
    return resetMemberStore(this.engine, this.fence, [{ key: SEAL_ROW, value: undefined }]);
  }

  #commit(writes: readonly Write[]): Promise<void> {
    return this.engine.commit(writes, this.fence, 'urgent');
  }
}

function membership(entries: SealEntries): readonly Write[] {
  return [
    { key: UNCOMMITTED_ROW, value: undefined },
    { key: SEAL_ROW, value: utf8(encoded(entries)) },
  ];
}

function encoded(entries: SealEntries): string {
  return JSON.stringify(sealEntriesJson(entries));
}
