/**
 * The ledger of one `Vault` instance on a Raft member. It follows the commit log, and writes to it once its node has become
 * active. All data is replaced by a swap: the members first fetch a staged generation (a separate copy of all data), and one
 * commit then makes it current. `ownKeys` are the keys of cluster-local entries, and the follower has a gap when the log cannot
 * continue this store.
 */

import type { Bytes } from '../../base/bytes.ts';
import { Fault, NotActive, Refusal } from '../../base/refusal.ts';
import type { FencingToken, Key } from '../../storage/engine/engine.ts';
import type { Content } from '../../storage/ledger/content.ts';
import { EngineLedger } from '../../storage/ledger/engine-ledger.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import type { MemberView } from '../../storage/ledger/member/view.ts';
import type { IndexPages } from '../../storage/ledger/pages/index-pages.ts';
import type { StandbyLedger } from '../../storage/ledger/standby-ledger.ts';
import type { StateMachine } from '../../storage/ledger/state-machine.ts';
import type { Follower } from './follower.ts';
import { isPrepared, notPrepared, prepareSwap } from './swap.ts';
import { Writer, type WriterDeps } from './writer.ts';

export type MemberLedgerDeps = WriterDeps & {
  readonly follower: Follower;
  readonly view: MemberView;
  whyNotLead(): string | undefined;
  /** Called when the state machine has ended. The store stays open for the next ledger. */
  closed(): void;
};

export class MemberLedger extends EngineLedger<IndexPages> {
  readonly #deps: MemberLedgerDeps;
  readonly #machine: StateMachine<IndexPages>;
  #writer: Writer | undefined;
  /** The staged generation that the other members are fetching, and whether it has been written to since. */
  #offered: { readonly machine: StateMachine<IndexPages>; hasChanged: boolean } | undefined;
  #closing: Promise<void> | undefined;

  constructor(deps: MemberLedgerDeps) {
    super(deps.local.machine, deps.local.generations);
    this.#deps = deps;
    this.#machine = deps.local.machine;
  }

  /** Returns the interface that the `Vault` instance uses. */
  forVault(): StandbyLedger {
    return {
      ...this.parts,
      member: this.#deps.view,
      follow: () => this.follow(),
      catchUp: (ownKeys) => this.catchUp(ownKeys),
      write: (fence) => this.write(fence),
      seen: () => undefined,
    };
  }

  get writer(): Writer | undefined {
    return this.#writer;
  }

  get offered(): StateMachine<IndexPages> | undefined {
    return this.#offered?.machine;
  }

  /**
   * Applies the commits that this node has received. If the store cannot follow the log, it does nothing and does not fail, so
   * that the node keeps forwarding requests.
   */
  override async follow(): Promise<void> {
    const { follower } = this.#deps;
    this.#mustBeOpen();
    if (follower.gap === undefined && follower.failure === undefined) await follower.follow('local');
  }

  /** Applies the log to its end, and returns the values of `ownKeys`. */
  async catchUp(ownKeys: readonly Key[]): Promise<readonly (Bytes | undefined)[]> {
    await this.#followToEnd();
    const { engine, content } = this.#machine;
    if (content.damaged) throw new Fault('the data of this node is damaged');
    const values = await Promise.all(ownKeys.map((key) => engine.get(content.rows.dataRow(key))));
    return content.rows === this.#machine.content.rows ? values : this.catchUp(ownKeys);
  }

  /** Makes this node the writer of the log. Returns whether commits were lost, which never happens with this log. */
  async write(fence: FencingToken): Promise<boolean> {
    const { local, whyNotLead } = this.#deps;
    const machine = this.#machine;
    await this.#followToEnd();
    const { position } = local;
    const writer = await Writer.open(this.#deps, fence);
    await machine.exclusive(async () => {
      const obstacle = position === local.position ? whyNotLead() : 'the data changed during the takeover';
      if (obstacle !== undefined) throw new Fault(obstacle);
      await writer.announce();
      machine.begin(local.store.fence);
      this.#writer = writer;
    });
    return false;
  }

  /** Replaces the data of all members with `staged`, by a swap. */
  override async adopt(staged: Ledger): Promise<void> {
    const writer = this.#mustWrite();
    if (this.#offered !== undefined)
      throw new Refusal(503, 'the data of this cluster is being replaced already');
    const offered = { machine: this.machineOf(staged), hasChanged: false };
    this.#offered = offered;
    await offered.machine.settled();
    const stopWatching = offered.machine.onChange(() => {
      offered.hasChanged = true;
    });
    try {
      await prepareSwap(writer, offered.machine);
      await super.adopt(staged);
    } finally {
      stopWatching();
      this.#offered = undefined;
    }
  }

  /** On the writer: whether a swap was abandoned. Until the log cancels it, the members keep its files or keep asking for them. */
  get hasAbandonedSwap(): boolean {
    return this.#offered === undefined && this.#deps.local.position.swap !== undefined;
  }

  abortSwap(): Promise<void> {
    return this.#machine.exclusive(async () => {
      if (this.hasAbandonedSwap) await this.#mustWrite().propose({ kind: 'abort' });
    });
  }

  protected override async makeCurrent(content: Content): Promise<void> {
    const writer = this.#mustWrite();
    if (this.#offered?.hasChanged !== false) throw new Fault('the staged data changed while it was copied');
    if (!isPrepared(writer)) throw notPrepared(writer);
    await writer.swap(content);
  }

  override async compact(): Promise<boolean> {
    return this.#mustWrite().compact();
  }

  /** Erases deleted data from this node's files, as a `compact` commit asks every member to. */
  async compactFiles(): Promise<void> {
    const { local } = this.#deps;
    const [{ compact }, { rows }] = [local.position, this.#machine.content];
    await super.compact();
    await this.#machine.exclusive(async () => {
      if (rows === this.#machine.content.rows) await local.commit([], local.position, compact);
    });
  }

  /** Closes the ledger. The next ledger reuses the Merkle index in memory, so a checkpoint is needed only when the replica ends. */
  override close({ checkpoint = false } = {}): Promise<void> {
    this.#closing ??= this.stop({ checkpoint })
      .then(() => this.#machine.settled())
      .then(() => this.discardAllStaged())
      .finally(() => this.#deps.closed());
    return this.#closing;
  }

  async #followToEnd(): Promise<void> {
    const { follower } = this.#deps;
    const isAtEnd = await follower.follow('latest');
    this.#mustBeOpen();
    if (!isAtEnd) throw new Fault(follower.gap ?? 'this node does not follow the Raft log now');
  }

  #mustBeOpen(): void {
    if (this.#machine.failure !== undefined) throw this.#machine.failure;
  }

  #mustWrite(): Writer {
    if (this.#writer === undefined) throw new NotActive();
    return this.#writer;
  }
}
