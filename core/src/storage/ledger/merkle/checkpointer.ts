/**
 * Maintains the on-disk pages of a ledger's Merkle index. It writes the changes to them (a checkpoint) while commits continue,
 * and rebuilds damaged pages from the data. A backlog is a burst of WAL entries that a secondary applies to catch up. A
 * checkpoint is spread, which means throttled, unless a caller waits for it. `exclusive` is the ledger's commit lock, and the
 * head is its WAL position with the expected Merkle roots. A failure here costs memory and start time, never data.
 */
import { toHex, utf8 } from '../../../base/bytes.ts';
import { type Pace, paceOf, runPaced } from '../../../base/pace.ts';
import { Fault } from '../../../base/refusal.ts';
import { createScope } from '../../../base/scope.ts';
import { NoFreeSpace } from '../../engine/engine.ts';
import { pagesOfData, scanOnline, storedHash } from '../integrity/scan.ts';
import type { IndexPages } from '../pages/index-pages.ts';
import type { PagedClasses, PagedIndex } from '../pages/paged-index.ts';
import { mayDefer } from '../pages/schedule.ts';
import type { StateMachine } from '../state-machine.ts';
import type { ReplicatedClass, Tries } from './classes.ts';
import { rebased, storedTrie } from './trie.ts';

/** With fewer changes than this, replaying them at the next start is faster than a checkpoint at close. */
const CLOSING_CHANGES_MIN = 512;
/** A close abandons its checkpoint after this long, ms, because the process has to exit soon. */
const CLOSING_MS_MAX = 8000;
/** Delay before a retry after a failure, ms. */
const RETRY_MS = 10_000;
/** A backlog has ended when no batch has come for this long, ms. */
const BACKLOG_QUIET_MS = 1000;
/** Longest wait of one batch for a checkpoint, ms. The heartbeats of a primary may be queued behind it. */
const THROTTLE_MS_MAX = 250;
const SPREAD_PAUSE_MS = 6;

export class Checkpointer {
  readonly #machine: StateMachine<IndexPages>;
  readonly #scope = createScope();
  #isDeferred = false;
  #running: Promise<void> | undefined;
  /** Monotonic ms. */
  #retryAt = 0;
  #backlogUntil = Number.NEGATIVE_INFINITY;
  #deadline = Number.POSITIVE_INFINITY;
  /**
   * The index with a damaged page. It is `hopeless` when the data is damaged too, until the data is repaired or a reindex accepts
   * it.
   */
  #damaged: { readonly pages: PagedIndex; readonly kind: 'rebuilding' | 'hopeless' } | undefined;

  constructor(machine: StateMachine<IndexPages>) {
    this.#machine = machine;
  }

  /** Starts a checkpoint or a rebuild if one is due. Call it after a commit, or a change of the generation. */
  review(): void {
    const { index, env, failure, integrity } = this.#machine;
    const { pages } = index;
    if (failure !== undefined) return;
    pages.onDamage = () => this.#noteDamage(pages);
    const rebuilds = this.#damaged?.pages === pages && this.#damaged.kind === 'rebuilding';
    if (this.#running !== undefined || !(rebuilds || this.#isDue(pages)) || Number.isFinite(this.#deadline))
      return;
    if (env.clock.monotonic() < this.#retryAt) return;
    const rule = integrity.isSealed ? 'despite-damage' : 'only-if-intact';
    this.#running = (rebuilds ? this.rebuild(rule) : this.#writeSpread(pages))
      .catch((error: unknown) => this.#failed(pages, error, rebuilds))
      .then(() => {
        this.#running = undefined;
        this.review();
      });
  }

  /**
   * Call it before each batch of a backlog, outside `exclusive`. It throttles a backlog that outruns its checkpoints, which
   * bounds its memory.
   */
  async beforeBatch(): Promise<void> {
    const { index, env } = this.#machine;
    this.#backlogUntil = env.clock.monotonic() + BACKLOG_QUIET_MS;
    if (this.#running === undefined || !index.pages.isOutrun) return;
    const wait = createScope();
    await Promise.race([this.#running, env.timers?.sleep?.(THROTTLE_MS_MAX, wait.signal) ?? this.#running]);
    await wait.end();
  }

  /** Writes a checkpoint of the index as it is now. */
  async write(): Promise<void> {
    const { pages } = this.#machine.index;
    await pages.exclusively(() => this.#write(pages));
  }

  /**
   * Builds new pages from the data, while writes continue. If the data lacks the Merkle roots of the head, 'only-if-intact'
   * refuses it, 'despite-damage' marks it as damaged, and 'accept-data' accepts it as correct. `progress` gets the size of each
   * page of entries.
   */
  async rebuild(
    rule: 'only-if-intact' | 'despite-damage' | 'accept-data',
    progress?: (entries: number) => void,
  ): Promise<void> {
    const machine = this.#machine;
    const [{ pages }, { rows }] = [machine.index, machine.content];
    await pages.exclusively(async () => {
      const pace = this.#paceFor(pages);
      const built: Partial<Record<ReplicatedClass, PagedClasses[ReplicatedClass]>> = {};
      const scan = async (keyClass: ReplicatedClass) => {
        const paged = await pagesOfData(
          machine.engine,
          rows,
          keyClass,
          pages,
          machine.sha256,
          pace,
          progress,
        );
        built[keyClass] = paged;
        return storedTrie(paged.pages);
      };
      const reread = async (key: string) => {
        pages.note(machine.sha256(utf8(key)), utf8(key));
        return storedHash(machine, key);
      };
      await scanOnline(machine, scan, reread, async (tries, content) => {
        const { shared, local } = built;
        if (shared === undefined || local === undefined) return;
        const mustMatch = rule === 'only-if-intact' || machine.membership?.hasIntactPeer() === true;
        if (mustMatch && !hasSameRoots(tries, content)) {
          this.#damaged = { pages, kind: 'hopeless' };
          machine.integrity.report();
          throw new Fault('the stored data is damaged too: it does not match the latest WAL entry');
        }
        const draft = machine.draft({ ...content, ...tries });
        if (rule === 'accept-data' && !mustMatch) draft.set({ damaged: false });
        else if (!hasSameRoots(tries, content)) draft.set({ damaged: true });
        await machine.write(draft, 'new', machine.locally);
        pages.use({ shared, local }, 'kept');
      });
      this.#damaged = undefined;
      await this.#write(pages);
    });
  }

  /** Rebuilds the pages after DamagedPage, for work that must not wait for an operator. Resolves when they are intact. */
  async repairPages(): Promise<void> {
    this.review();
    await this.#hurried();
    if (this.#damaged?.pages === this.#machine.index.pages) await this.rebuild('despite-damage');
  }

  /** Waits for the background work, and starts no more. `checkpoint` saves the next start from replaying the WAL. */
  async stop({ checkpoint }: { readonly checkpoint: boolean }): Promise<void> {
    const { index, env } = this.#machine;
    this.#deadline = env.clock.monotonic() + (checkpoint ? CLOSING_MS_MAX : 0);
    await this.#scope.end();
    await this.#hurried();
    const { pages } = index;
    if (!checkpoint || pages.changes < CLOSING_CHANGES_MIN || this.#machine.failure) return;
    await this.write().catch((error: unknown) => this.#failed(pages, error, false));
  }

  #isDue(pages: PagedIndex): boolean {
    if (!pages.isDue) return false;
    const { content, env } = this.#machine;
    const isBacklog = env.clock.monotonic() < this.#backlogUntil;
    if (!isBacklog || pages.isOverdue || !mayDefer(pages.changes, content.shared.count + content.local.count))
      return true;
    this.#reviewLater();
    return false;
  }

  /** Schedules a review, because no commit may follow the last batch. */
  #reviewLater(): void {
    if (this.#isDeferred) return;
    this.#isDeferred = true;
    this.#machine.env.timers?.sleep?.(BACKLOG_QUIET_MS, this.#scope.signal).then(
      () => {
        this.#isDeferred = false;
        this.review();
      },
      // The checkpointer has stopped.
      () => undefined,
    );
  }

  #hurried(): Promise<void> | undefined {
    return this.#running && this.#machine.index.pages.spread.hurry(this.#running);
  }

  async #writeSpread(pages: PagedIndex): Promise<void> {
    const { env } = this.#machine;
    const hasTime = () => pages.hasSlack && (env.budget?.load(env.clock.monotonic()) ?? 0) > 0;
    const pace = pages.spread.pace(env, SPREAD_PAUSE_MS, hasTime);
    await pages.inBackground(() => this.writeLocked(pages, async () => undefined, pace));
  }

  async #write(pages: PagedIndex): Promise<void> {
    await this.writeLocked(pages, async () => undefined);
  }

  /**
   * Writes a checkpoint. Call it only within `pages.exclusively`. `work` runs between the same two commits at which the
   * checkpoint is taken.
   */
  async writeLocked<T>(
    pages: PagedIndex,
    work: () => Promise<T>,
    spread?: Pace,
  ): Promise<{ atCut: T; classes: PagedClasses }> {
    const machine = this.#machine;
    const pace = this.#paceFor(pages, spread);
    await pace();
    const [atCut, checkpoint] = await machine.exclusive(
      async () => [await work(), pages.beginCheckpoint(this.#triesOf(pages))] as const,
    );
    const classes = await checkpoint.write(pace);
    await pages.save(classes, checkpoint.position, pace);
    await machine.exclusive(async () => {
      const before = this.#triesOf(pages);
      const turns = paceOf(machine.env);
      const shared = await runPaced(rebased(before.shared, classes.shared.pages, machine.sha256), turns);
      const local = await runPaced(rebased(before.local, classes.local.pages, machine.sha256), turns);
      machine.replaceTries({ shared, local });
      pages.use(classes);
    });
    await pages.removeOldFiles();
    return { atCut, classes };
  }

  #triesOf(pages: PagedIndex): Tries {
    const { content, index } = this.#machine;
    if (index.pages !== pages) throw new Fault('the data was replaced during a checkpoint');
    return content;
  }

  #paceFor(pages: PagedIndex, pace: Pace = paceOf(this.#machine.env)): Pace {
    const { env } = this.#machine;
    return async () => {
      if (pages.isClosed || env.clock.monotonic() >= this.#deadline) throw new Fault('the ledger is closed');
      await pace();
    };
  }

  #noteDamage(pages: PagedIndex): void {
    if (this.#damaged?.pages !== pages) {
      this.#damaged = { pages, kind: 'rebuilding' };
      this.#retryAt = 0;
      this.#machine.env.log.write('warn', 'the Merkle tree is damaged and is being rebuilt');
    }
    // Deferred, so that it does not run within the lookup that found the damage.
    void Promise.resolve().then(() => this.review());
  }

  #failed(pages: PagedIndex, error: unknown, wasRebuild: boolean): void {
    const { env, index, failure } = this.#machine;
    // A checkpoint that has found damage is followed by the rebuild at once.
    if (wasRebuild || this.#damaged?.kind !== 'rebuilding') this.#retryAt = env.clock.monotonic() + RETRY_MS;
    if (pages.isClosed || index.pages !== pages || failure !== undefined) return;
    const isExpected =
      (error instanceof NoFreeSpace && !wasRebuild) || env.clock.monotonic() >= this.#deadline;
    env.log.write(isExpected ? 'debug' : 'error', 'could not write the pages of the Merkle tree', {
      error: String(error),
    });
  }
}

function hasSameRoots(a: Tries, b: Tries): boolean {
  return toHex(a.shared.root) === toHex(b.shared.root) && toHex(a.local.root) === toHex(b.local.root);
}
