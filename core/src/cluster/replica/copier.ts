/**
 * Fetches a generation (one complete copy of the data) from another Raft member. It either replaces this member's damaged or
 * outdated store, or is held ready for a pending swap, a commit that replaces all data. A source is a live member with a complete
 * store. It is whole if its cluster-local entries (below `own/`), which have their own checksum, are intact too. The follower
 * applies the Raft log: it is anchored once the store's last commit is known to be in that log, and has a gap if the log cannot
 * continue the store.
 */

import { messageOf } from '@holdfast/api/values';
import type { Env, Signal } from '../../base/env.ts';
import { Fault } from '../../base/refusal.ts';
import { orAborted } from '../../base/scope.ts';
import { DamagedData } from '../../storage/engine/engine.ts';
import { importGeneration } from '../../storage/ledger/copy/files/member-generation.ts';
import type { EngineLedger } from '../../storage/ledger/engine-ledger.ts';
import { isIntact } from '../../storage/ledger/integrity/sum-check.ts';
import type { CopyProgress } from '../../storage/ledger/member/store-status.ts';
import type { Generation } from '../../storage/ledger/merkle/index-store.ts';
import type { IndexPages } from '../../storage/ledger/pages/index-pages.ts';
import { StateMachine } from '../../storage/ledger/state-machine.ts';
import type { LogPosition, PendingSwap } from './commit.ts';
import type { CommitLog } from './commit-log.ts';
import type { Follower } from './follower.ts';
import { type LocalStore, readApplied } from './local-store.ts';
import { isBalanced, OwnCheck } from './own-sum.ts';
import type { Peer, Peers } from './peers.ts';
import { isIntactSource, isSource } from './retention.ts';
import type { Scrub } from './scrub.ts';

export type CopierDeps = {
  readonly env: Env;
  readonly local: LocalStore;
  readonly follower: Follower;
  readonly log: CommitLog;
  readonly peers: Peers;
  readonly scrub: Scrub;
  /** Reports that a source has sent damaged data without knowing it. */
  foundDamage(): void;
  ledger(): EngineLedger<IndexPages>;
};

const PROGRESS_LOG_MS = 5000;
const OUTDATED = 'it is older than the data of this node, and the Raft log does not continue it';

export class Copier {
  readonly #deps: CopierDeps;
  /** Failed attempts by source, since the last copy. */
  readonly #failures = new Map<string, number>();
  #progress: CopyProgress | undefined;
  #failure: string | undefined;
  #loggedAt = 0;

  constructor(deps: CopierDeps) {
    this.#deps = deps;
  }

  get progress(): CopyProgress | undefined {
    return this.#progress;
  }

  /** Why the last attempt failed. */
  get failure(): string | undefined {
    return this.#failure;
  }

  /** The swap whose files this node lacks. */
  wantedSwap(): PendingSwap | undefined {
    const { local, peers } = this.#deps;
    const { swap } = local.position;
    return swap?.source === peers.selfId || swap?.id === local.store.prepared()?.id ? undefined : swap;
  }

  /** Chooses the source: the complete member that has failed least, and among those the most advanced. */
  source(): string | undefined {
    const failures = (id: string) => this.#failures.get(id) ?? 0;
    return this.#sources().toSorted(
      (a, b) => failures(a.id) - failures(b.id) || (b.status?.applied ?? 0) - (a.status?.applied ?? 0),
    )[0]?.id;
  }

  /** Replaces the store with a copy from `source`. The store is unchanged until the copy is verified. */
  async replaceStore(source: string, reason: string, signal: Signal): Promise<void> {
    const { env, local, follower, ledger } = this.#deps;
    env.log.write('info', 'taking a copy of the data from another Raft node', { source, reason });
    await this.#withCopy(source, undefined, signal, async (copy) => {
      const { content } = copy;
      await this.#verify(source, copy, signal);
      const { machine } = local;
      const applied = await readApplied(machine, content);
      // A source reports itself as complete until it notices that the log was trimmed or swapped past it. Do not replace what may
      // be the last current store with such a copy.
      if (await orAborted(this.#isTrimmedAway(applied.position), signal)) throw new Fault(OUTDATED);
      await machine.exclusive(async () => {
        if (!machine.reads) throw new Fault('this node has become active');
        if (follower.isAnchored && applied.position.sequence < (local.position.swapped ?? 0))
          throw new Fault(OUTDATED);
        await ledger().replace(copy, () => local.switchTo(content, applied));
        follower.reset();
      });
      env.log.write('info', 'the copy is verified and installed', { source, merkle_root: content.head.root });
      env.metrics.increment('vault.raft_storage.copies_installed');
      await orAborted(follower.follow('latest'), signal);
    });
  }

  /** Fetches the files of a pending swap, and records them as prepared. */
  async prepare({ id, sequence, source, root }: PendingSwap, signal: Signal): Promise<void> {
    const { local, follower } = this.#deps;
    await this.#withCopy(source, id, signal, async ({ content }) => {
      if (content.head.root !== root) throw new Fault('it has another Merkle root than the Raft log names');
      await local.machine.exclusive(async () => {
        if (local.position.swap?.id === id)
          await local.store.setPrepared({ id, sequence, generation: content.rows.generation });
      });
    });
    // The swap may have been committed meanwhile.
    if (follower.gap !== undefined) await orAborted(follower.follow('latest'), signal);
  }

  /** Fetches the files of another store, and lends them to `use` without verifying them. */
  borrow(
    source: string,
    signal: Signal,
    use: (copy: Generation<IndexPages>) => Promise<void>,
  ): Promise<void> {
    return this.#withCopy(source, undefined, signal, use);
  }

  /** Returns the possible sources. A store that follows the log does not give up intact entries below `own/` for damaged ones. */
  #sources(): readonly Peer[] {
    const { peers, follower, scrub } = this.#deps;
    const whole = peers.list().filter(isIntactSource);
    const takesAny = whole.length === 0 && (follower.gap !== undefined || scrub.isOwnDamaged);
    return takesAny ? peers.list().filter(isSource) : whole;
  }

  /** Whether the log lacks commits between this position and that of the store. */
  async #isTrimmedAway({ sequence }: LogPosition): Promise<boolean> {
    const { local, log } = this.#deps;
    return (
      sequence < local.position.sequence && (await log.read(sequence + 1, 1, 'latest')).oldest > sequence + 1
    );
  }

  /** Fetches a copy for `use`. The generation is dropped afterwards, unless `use` has made it the current or the prepared one. */
  async #withCopy(
    source: string,
    swapId: string | undefined,
    signal: Signal,
    use: (copy: Generation<IndexPages>) => Promise<void>,
  ): Promise<void> {
    const { local, ledger } = this.#deps;
    const { generation } = local.generations.reserve().rows;
    let copy: Generation<IndexPages> | undefined;
    try {
      await this.#receive(source, swapId, generation, signal);
      copy = await local.generations.load(generation);
      await use(copy);
      this.#failures.clear();
      this.#failure = undefined;
    } catch (error) {
      if (signal.aborted) throw signal.reason;
      if (error instanceof DamagedData) this.#deps.foundDamage();
      this.#failures.set(source, (this.#failures.get(source) ?? 0) + 1);
      this.#failure = `the copy from "${source}" failed: ${messageOf(error)}`;
      throw new Fault(this.#failure, error);
    } finally {
      this.#progress = undefined;
      if (copy === undefined) local.generations.abandon(generation);
      else if (copy.index !== local.machine.index) await local.generations.release(copy);
      ledger().sweep();
    }
  }

  async #receive(
    source: string,
    swapId: string | undefined,
    generation: number,
    signal: Signal,
  ): Promise<void> {
    const { env, local, peers } = this.#deps;
    this.#loggedAt = env.clock.monotonic();
    this.#note(source, 'receiving', 0, 1);
    const copy = await peers.openCopy(source, swapId, signal);
    try {
      const progress = (bytes: number, total: number) => this.#note(source, 'receiving', bytes, total);
      await importGeneration(local.store.engine.folders, generation, copy, { progress, signal });
    } finally {
      await copy.release().catch(() => undefined);
    }
  }

  async #verify(source: string, copy: Generation<IndexPages>, signal: Signal): Promise<void> {
    const { env, local } = this.#deps;
    const step = async (checked: number, total: number) => {
      if (signal.aborted) throw signal.reason;
      this.#note(source, 'verifying', checked, total);
    };
    const machine = new StateMachine(local.store.engine, local.store.fence, env, copy);
    const { own } = await readApplied(machine, copy.content);
    const isOwnExcused = this.#sources().some((node) => node.id === source && !isIntactSource(node));
    if (
      own !== undefined &&
      !isOwnExcused &&
      !isBalanced(await new OwnCheck(own).run(machine, () => step(0, 1)))
    )
      throw new DamagedData('its cluster-local entries do not match their checksum');
    if (!(await isIntact(machine, step))) throw new DamagedData('its entries do not match its Merkle tree');
  }

  #note(source: string, phase: CopyProgress['phase'], done: number, total: number): void {
    const { clock, log } = this.#deps.env;
    this.#progress = { source, phase, percent: Math.floor((100 * done) / Math.max(1, total)) };
    if (clock.monotonic() - this.#loggedAt < PROGRESS_LOG_MS) return;
    this.#loggedAt = clock.monotonic();
    log.write('info', 'copying the data from another Raft node', this.#progress);
  }
}
