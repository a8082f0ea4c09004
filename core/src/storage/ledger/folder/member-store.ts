/**
 * Creates, opens and resets the embedded store of a Raft member. A generation is one complete copy of the data; a prepared one is
 * ready to replace the current one. `engine` may be a wrapper of the store's own engine.
 */
import { assert } from '../../../base/assert.ts';
import type { Bytes } from '../../../base/bytes.ts';
import type {
  EmbeddedEngine,
  FencingToken,
  SpacePriority,
  StorageEngine,
  Write,
} from '../../engine/engine.ts';
import { isEmbedded } from '../../engine/engine.ts';
import type { GenerationFolders } from '../../engine/volume.ts';
import type { LedgerEnv } from '../env.ts';
import { readCurrent } from '../layout/generations.ts';
import { CURRENT_ROW, encodeDocument } from '../layout/rows.ts';
import type { MemberStore, Prepared } from '../member/store.ts';
import { unlessNoFreeSpace } from './generation-store.ts';
import { MEMBER_ROW, PREPARED_ROW, readPrepared } from './root-rows.ts';

type StoreEnv = Pick<LedgerEnv, 'crypto' | 'log'>;

export async function isMemberStore(engine: Pick<StorageEngine, 'get'>): Promise<boolean> {
  return (await engine.get(MEMBER_ROW)) !== undefined;
}

/**
 * Converts a single node's store to a Raft member's, in one commit with `rootWrites`. Earlier versions refuse the store
 * afterwards. `rootWrites` are rows outside any generation. The ledger must have applied all WAL entries that it received from a
 * primary.
 */
export function becomeMemberStore(
  engine: StorageEngine,
  fence: FencingToken,
  env: StoreEnv,
  rootWrites: readonly Write[] = [],
): Promise<void> {
  const value = encodeDocument({ format: 1 }, env.crypto.sha256);
  return engine.commit([...rootWrites, { key: MEMBER_ROW, value }], fence, 'urgent');
}

/**
 * Deletes all data, while no ledger is open. The last commit has `rootWrites`, and leaves the empty store of a single node.
 * A crash before it leaves a member's store, whole or empty.
 */
export async function resetMemberStore(
  engine: StorageEngine,
  fence: FencingToken,
  rootWrites: readonly Write[] = [],
): Promise<void> {
  const pointers = [CURRENT_ROW, PREPARED_ROW].map((key) => ({ key, value: undefined }));
  if (await isMemberStore(engine)) await engine.commit(pointers, fence, 'urgent');
  await embedded(engine).folders.dropAll();
  await engine.commit([...pointers, ...rootWrites, { key: MEMBER_ROW, value: undefined }], fence, 'urgent');
}

/** Opens a member's store. A prepared generation that is damaged is discarded. */
export async function openMemberStore(
  engine: StorageEngine,
  fence: FencingToken,
  env: StoreEnv,
): Promise<MemberStore> {
  assert(await isMemberStore(engine), "the store has become a member's");
  const folders = embedded(engine).folders;
  const { sha256 } = env.crypto;
  const prepared = await readPrepared(engine, sha256);
  const store = new FolderMemberStore(embedded(engine), fence, env, prepared);
  if (prepared !== undefined && !folders.isOpen(prepared.generation)) {
    env.log.write(
      'warn',
      'the data that was prepared to replace the current data is damaged, and is discarded',
    );
    await store.setPrepared(undefined);
    if (prepared.generation !== (await readCurrent(engine, sha256))) await folders.drop(prepared.generation);
  }
  return store;
}

class FolderMemberStore implements MemberStore {
  readonly engine: EmbeddedEngine;
  readonly fence: FencingToken;
  readonly #folders: GenerationFolders;
  readonly #sha256: (message: Bytes) => Bytes;
  #prepared: Prepared | undefined;

  constructor(engine: EmbeddedEngine, fence: FencingToken, env: StoreEnv, prepared: Prepared | undefined) {
    this.engine = engine;
    this.fence = fence;
    this.#folders = engine.folders;
    this.#sha256 = (message) => env.crypto.sha256(message);
    this.#prepared = prepared;
  }

  /**
   * Syncs the generation's WAL. NoFreeSpace is ignored: it only means that the synced position could not be recorded. A failed
   * sync of the WAL itself is a Fault.
   */
  async sync(generation: number): Promise<void> {
    if (this.#folders.isOpen(generation)) await this.#folders.sync(generation).catch(unlessNoFreeSpace);
  }

  checkFreeSpace(generation: number, bytes: number, need: SpacePriority): Promise<void> {
    return this.#folders.checkFreeSpace(generation, bytes, need);
  }

  isDamaged(generation: number): boolean {
    return this.#folders.isOpen(generation) && this.#folders.of(generation).isDamaged;
  }

  prepared(): Prepared | undefined {
    return this.#prepared;
  }

  async setPrepared(prepared: Prepared | undefined): Promise<void> {
    const value = prepared && encodeDocument(prepared, this.#sha256);
    await this.engine.commit([{ key: PREPARED_ROW, value }], this.fence, 'urgent');
    this.#prepared = prepared;
  }

  /** Closes the damaged current generation, and continues with an empty one. */
  async setAside(): Promise<void> {
    const current = await readCurrent(this.engine, this.#sha256);
    if (this.#prepared?.generation === current) await this.setPrepared(undefined);
    await this.#folders.setAside();
  }
}

function embedded(engine: StorageEngine): EmbeddedEngine {
  assert(isEmbedded(engine), 'a member has an embedded store');
  return engine;
}
