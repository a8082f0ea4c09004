/**
 * A member's data and its position in the commit log. It outlives the `Vault` instances of its node, each of which gets a state
 * machine of its own. A generation is one complete copy of the data on disk, and one of them is current. A `compact` commit asks
 * the members to erase deleted data from their files.
 *
 * Invariants
 *   -    The store holds only what the log has committed. The row `applied` is written in the same frame.
 *   -    `synced` never names a commit that a power loss could undo.
 */

import { DamagedData, type Write } from '../../storage/engine/engine.ts';
import type { Content } from '../../storage/ledger/content.ts';
import type { LedgerEnv } from '../../storage/ledger/env.ts';
import { Generations } from '../../storage/ledger/layout/generations.ts';
import { decodeDocument, encodeDocument } from '../../storage/ledger/layout/rows.ts';
import type { MemberStore } from '../../storage/ledger/member/store.ts';
import type { LogMark } from '../../storage/ledger/member/store-status.ts';
import type { IndexPages } from '../../storage/ledger/pages/index-pages.ts';
import { PagedLayout } from '../../storage/ledger/pages/paged-layout.ts';
import { type Membership, StateMachine } from '../../storage/ledger/state-machine.ts';
import { LOG_START, type LogPosition } from './commit.ts';
import { type OwnBalance, OwnCheck, type OwnSum, ownChanges, ownSumOf, sumAfter } from './own-sum.ts';

/**
 * The row `applied`: the store's position in the commit log. `compacted` is the last `compact` commit that this store has carried
 * out. `own` is the checksum of the entries below `own/`, which DR replication does not copy.
 */
export type Applied = { readonly position: LogPosition; readonly compacted: number; readonly own?: OwnSum };

type AppliedWithChecksum = Required<Applied>;

export class LocalStore {
  readonly store: MemberStore;
  readonly generations: Generations<IndexPages>;
  /** Why the store started empty although it had data. */
  loss: string | undefined;
  #machine: StateMachine<IndexPages>;
  #applied: AppliedWithChecksum;
  readonly #ownChecks = new Set<OwnCheck>();
  #synced: LogMark;

  /** Opens the store. Data that is too damaged to open is replaced by an empty store, which a copy then fills. */
  static async open(store: MemberStore, env: LedgerEnv, membership: Membership): Promise<LocalStore> {
    try {
      return await LocalStore.#load(store, env, membership);
    } catch (error) {
      if (!(error instanceof DamagedData)) throw error;
      env.log.write(
        'error',
        'the data of this node cannot be opened; it is kept until a copy from another node replaces it',
        { reason: error.message },
      );
      await store.setAside();
      const local = await LocalStore.#load(store, env, membership);
      local.loss = `the data of this node cannot be opened: ${error.message}`;
      return local;
    }
  }

  static async #load(store: MemberStore, env: LedgerEnv, membership: Membership): Promise<LocalStore> {
    const generations = new Generations(new PagedLayout(store.engine), store.fence, env);
    const { content, index } = await generations.open();
    const machine = new StateMachine(store.engine, undefined, env, { content, index }, membership);
    const applied = await withOwnChecksum(await readApplied(machine, content), machine, content);
    await store.sync(content.rows.generation);
    return new LocalStore(store, generations, machine, applied);
  }

  private constructor(
    store: MemberStore,
    generations: Generations<IndexPages>,
    machine: StateMachine<IndexPages>,
    applied: AppliedWithChecksum,
  ) {
    this.store = store;
    this.generations = generations;
    this.#machine = machine;
    this.#applied = applied;
    this.#synced = logMarkOf(applied);
    generations.isPinned = (generation) =>
      generation === this.#machine.content.rows.generation || generation === store.prepared()?.generation;
  }

  get machine(): StateMachine<IndexPages> {
    return this.#machine;
  }

  get position(): LogPosition {
    return this.#applied.position;
  }

  get compacted(): number {
    return this.#applied.compacted;
  }

  get synced(): LogMark {
    return this.#synced;
  }

  /** Whether the store has no data yet. A cluster begins with the data of its first node, so the log alone never fills a store. */
  get isEmpty(): boolean {
    return this.position.sequence === 0 && this.#machine.content.head.index === 0;
  }

  /**
   * Creates a new state machine after the last one has ended. The content of the last one is still that of the store, whatever
   * became of its last append.
   */
  renewMachine(): void {
    const { engine, env, content, index, membership, integrity } = this.#machine;
    this.#machine = new StateMachine(engine, undefined, env, { content, index }, membership);
    this.#machine.integrity.inherit(integrity);
  }

  /** Stores what the log has committed, even on a disk that is nearly full. Only for work that runs in `exclusive`. */
  async commit(
    writes: readonly Write[],
    position: LogPosition,
    compacted: number = this.compacted,
  ): Promise<void> {
    const { ownData } = this.#machine.content.rows;
    const ownWrites = writes.filter(({ key, isInRecord }) => !isInRecord && key.startsWith(ownData));
    const changes = ownWrites.length === 0 ? [] : await ownChanges(this.#machine, ownWrites);
    const applied = { position, compacted, own: sumAfter(this.#applied.own, changes) };
    await this.#machine.commit([...writes, this.#rowOf(applied, this.#machine.content)], 'urgent');
    this.#applied = applied;
    for (const check of this.#ownChecks) check.follow(changes);
  }

  /**
   * Compares the entries of `own/` with their checksum. The result is meaningless if another generation has become the current
   * one meanwhile.
   */
  ownBalance(pace: () => Promise<void>): Promise<OwnBalance> {
    const check = new OwnCheck(this.#applied.own);
    this.#ownChecks.add(check);
    return check.run(this.#machine, pace).finally(() => this.#ownChecks.delete(check));
  }

  /** Flushes the store to disk, and advances `synced`. */
  async sync(): Promise<void> {
    const [mark, { rows }] = [logMarkOf(this.#applied), this.#machine.content];
    await this.store.sync(rows.generation);
    if (rows === this.#machine.content.rows && mark.sequence > this.#synced.sequence) this.#synced = mark;
  }

  /** Makes the generation of `content` the current one, durably. Only within `EngineLedger.replace`. */
  async switchTo(content: Content, given: Applied): Promise<void> {
    const applied = await withOwnChecksum(given, this.#machine, content);
    await this.#machine.commit([this.#rowOf(applied, content)], 'urgent');
    await this.store.sync(content.rows.generation);
    await this.#machine.commit([this.generations.pointerTo(content)], 'urgent');
    this.#applied = applied;
    this.#synced = logMarkOf(applied);
  }

  /**
   * Whether the generation that was fetched for a swap (a commit that replaces all data) can be deleted. After a power loss the
   * store may be before the `prepare` commit again, and still needs the generation.
   */
  hasObsoletePrepared(): boolean {
    const prepared = this.store.prepared();
    const { sequence, swap } = this.position;
    return prepared !== undefined && sequence >= prepared.sequence && swap?.id !== prepared.id;
  }

  #rowOf(applied: Applied, { rows }: Content): Write {
    return { key: rows.applied, value: encodeDocument(applied, this.#machine.sha256) };
  }
}

/** Reads a generation's position in the commit log. One without the row is at the start. */
export async function readApplied(
  { engine, sha256 }: Pick<StateMachine, 'engine' | 'sha256'>,
  { rows }: Pick<Content, 'rows'>,
): Promise<Applied> {
  const row = await engine.get(rows.applied);
  return row === undefined
    ? { position: LOG_START, compacted: 0 }
    : (decodeDocument('applied', row, sha256) as Applied);
}

/** Adds the checksum of `own/` if it is missing, as in a generation from a single node, or a staged one. */
async function withOwnChecksum(
  applied: Applied,
  machine: StateMachine<IndexPages>,
  { rows }: Content,
): Promise<AppliedWithChecksum> {
  return { ...applied, own: applied.own ?? (await ownSumOf(machine, rows)) };
}

function logMarkOf({ position: { sequence, bytes } }: Applied): LogMark {
  return { sequence, bytes };
}
