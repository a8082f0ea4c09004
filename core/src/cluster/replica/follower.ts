/**
 * Applies the Raft commit log to a member's store while another node writes. It also detects a gap: a state in which the log
 * cannot be applied to the store, which then needs a copy from another member. A `swap` commit replaces all data with files that
 * were fetched beforehand. `machine.reads` is true while this node is not the writer.
 */
import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '../../base/bytes.ts';
import { Mutex } from '../../base/mutex.ts';
import { mapPaced, type Pace, paceOf } from '../../base/pace.ts';
import { Fault } from '../../base/refusal.ts';
import { Spread } from '../../base/spread.ts';
import { DamagedData } from '../../storage/engine/engine.ts';
import { applyCommit, type Change } from '../../storage/ledger/apply/apply-commit.ts';
import { sweepLog } from '../../storage/ledger/copy/repair.ts';
import type { EngineLedger } from '../../storage/ledger/engine-ledger.ts';
import { assertSupported } from '../../storage/ledger/features.ts';
import type { IndexPages } from '../../storage/ledger/pages/index-pages.ts';
import { walEntryIn } from '../../storage/ledger/wal/record.ts';
import { type Commit, decodeCommit, positionAfter } from './commit.ts';
import type { CommitLog, LogConsistency, LogPage } from './commit-log.ts';
import type { LocalStore } from './local-store.ts';

const READ_BYTES: number = 1024 * 1024;
/**
 * Background reads spread their work over half of the time until the next read, unless they find more than SPREAD_RECORDS_MAX WAL
 * entries.
 */
const SPREAD_MS_MAX = 125;
const SPREAD_RECORDS_MAX = 128;
const SPREAD_PAUSE_MS = 6;

/** A page that is read while the one before it is applied. Undefined after a failure, which the next read reports. */
type Ahead = { readonly from: number; readonly page: Promise<LogPage | undefined> };

const GAPS = {
  empty: 'this node has no data yet',
  trimmed: 'the Raft log no longer reaches back to the data of this node',
  forked: 'the data of this node has another history than the Raft log',
  swapped: 'the data of the cluster was replaced, and this node does not have the new files',
} as const;

// Turns consecutive commits of the log into one commit of a member's store. A commit has WAL entries, or during a repair (a Merkle
// sync) patches of single entries; `settled` is the head at which a repair ends. A `swap` commit replaces all data, and is never
// batched.

/** Size limit of a batch. Commits of this size have fewer rows than an engine accepts at once. */
const BATCH_BYTES_MAX: number = 1024 * 1024;

/**
 * Returns how many of `commits`, from the first, can be applied as one batch. A batch has WAL entries or the patches of a repair,
 * never both.
 */
function batchLength(commits: readonly Commit[], isRepairing: boolean): number {
  let bytes = 0;
  for (const [at, { command, size, repairing }] of commits.entries()) {
    bytes += size;
    if (command.kind === 'swap' || repairing !== isRepairing || bytes > BATCH_BYTES_MAX)
      return Math.max(1, at);
  }
  return commits.length;
}

/**
 * Applies a batch of commits. A store whose Merkle root then differs from the writer's is marked as damaged. Call it only while
 * holding the state machine's `exclusive` lock.
 */
async function applyBatch(local: LocalStore, batch: readonly Commit[], pace: Pace): Promise<void> {
  const { machine } = local;
  const { command, oldest, repairing, root } = batch.at(-1) as Commit;
  const draft = machine.draft();
  const check = await applyCommit(draft, { batches: [changesOf(batch)], expected: { root } }, pace);
  machine.env.budget?.noteRequests(machine.env.clock.monotonic(), draft.records.length);
  if (check !== 'unknown') draft.set({ damaged: check === 'differs' });
  const settled = command.kind === 'write' ? command.settled : undefined;
  if (settled !== undefined) draft.moveTo(settled);
  // This node may have lost old WAL entries that the writer has.
  const keepsLog = settled === undefined || settled.hash === machine.content.head.hash;
  draft.set({ repairing, oldest: keepsLog ? Math.max(oldest, machine.content.oldest) : oldest });
  const position = batch.reduce(positionAfter, local.position);
  await machine.write(draft, 'new', (writes, { features }) => {
    assertSupported(features);
    return local.commit(writes, position);
  });
  if (settled !== undefined) machine.replace(machine);
}

function* changesOf(batch: readonly Commit[]): Generator<Change> {
  for (const { records, entries } of batch) {
    yield* entries;
    for (const row of records) yield walEntryIn(row);
  }
}

export class Follower {
  readonly #local: LocalStore;
  readonly #log: CommitLog;
  readonly #ledger: () => EngineLedger<IndexPages>;
  /** One mutex for each consistency, so that a read that waits for a quorum delays no local read. */
  readonly #reads = { latest: new Mutex(), local: new Mutex() };
  readonly #spread = new Spread();
  /** Whether the last commit of the store is known to be one of this log. */
  #isAnchored = false;
  /** Monotonic ms. */
  #spreadUntil = 0;
  #gap: string | undefined;
  #failure: string | undefined;

  constructor(local: LocalStore, log: CommitLog, ledger: () => EngineLedger<IndexPages>) {
    this.#local = local;
    this.#log = log;
    this.#ledger = ledger;
    if (local.isEmpty) this.#gap = local.loss ?? GAPS.empty;
  }

  /** Whether the store's last commit is known to be in this log. */
  get isAnchored(): boolean {
    return this.#isAnchored;
  }

  /** Set when the log does not continue the store, so that it needs a copy. The value is the reason. */
  get gap(): string | undefined {
    return this.#gap;
  }

  /** Why the last commits that were read could not be applied. */
  get failure(): string | undefined {
    return this.#failure;
  }

  /** Resets the follower after a copy has replaced the store. */
  reset(): void {
    this.#isAnchored = false;
    this.#failure = undefined;
  }

  /** Applies what the log had at the call. False when a gap is in the way, or this node writes. */
  follow(consistency: LogConsistency): Promise<boolean> {
    return this.#spread.hurry(this.#follow(consistency));
  }

  /** Starts a local `follow` that no caller waits for. */
  followInBackground(): Promise<boolean> {
    this.#spreadUntil = this.#local.machine.env.clock.monotonic() + SPREAD_MS_MAX;
    return this.#follow('local');
  }

  #follow(consistency: LogConsistency): Promise<boolean> {
    return this.#reads[consistency].run(async () => {
      const local = this.#local;
      let ahead: Ahead | undefined;
      for (let end: number | undefined; local.machine.reads && !local.isEmpty;) {
        if (!this.#isAnchored && (consistency === 'local' || !(await this.#anchor()))) return false;
        const { position } = local;
        if (end !== undefined && position.sequence >= end) return true;
        const page = await this.#read(position.sequence + 1, consistency, ahead);
        end ??= page.last;
        if (page.commits.length > 0) {
          const commits = await this.#decoded(page.commits, position.sequence + 1);
          ahead = this.#readAhead(position.sequence + 1 + commits.length, end, consistency);
          if (!(await this.#apply(commits))) return false;
          // Two readers of a backlog would both fetch and verify each page.
          if (consistency === 'latest' && local.position.sequence < end) await this.#reads.local.idle();
        } else if (position === local.position) {
          if (page.oldest > position.sequence + 1) return this.#stop(GAPS.trimmed);
          if (consistency === 'local') return this.#gap === undefined;
          if (page.last < position.sequence) return this.#stop(GAPS.forked);
          [this.#gap, this.#failure] = [undefined, undefined];
          return true;
        }
      }
      return false;
    });
  }

  #read(from: number, consistency: LogConsistency, ahead: Ahead | undefined): Promise<LogPage> {
    const read = () => this.#log.read(from, READ_BYTES, consistency);
    return ahead?.from === from ? ahead.page.then((page) => (page?.commits.length ? page : read())) : read();
  }

  #readAhead(from: number, end: number, consistency: LogConsistency): Ahead | undefined {
    if (from > end) return undefined;
    return { from, page: this.#log.read(from, READ_BYTES, consistency).catch(() => undefined) };
  }

  /** Checks that the store's last commit is in this log. A rebuild of the quorum may have given its number to another commit. */
  async #anchor(): Promise<boolean> {
    const { position } = this.#local;
    const { sequence, hash } = position;
    const { commits, oldest, last } = await this.#log.read(Math.max(1, sequence), 1, 'latest');
    const [own] = sequence === 0 ? [] : await this.#decoded(commits.slice(0, 1), sequence);
    if (position !== this.#local.position) return false;
    if (oldest > sequence + 1) return this.#stop(GAPS.trimmed);
    if (last < sequence || (own !== undefined && own.hash !== hash)) return this.#stop(GAPS.forked);
    this.#isAnchored = true;
    return true;
  }

  #decoded(commits: readonly Bytes[], first: number): Promise<readonly Commit[]> {
    const { env, sha256 } = this.#local.machine;
    return mapPaced(commits, paceOf(env), (bytes, at) => {
      // The log may give a Buffer. Its views are slow, and its `slice` would hand the store's own bytes to a reader.
      const commit = decodeCommit(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length), sha256);
      if (commit?.previous.sequence === first + at - 1) return commit;
      this.#failure = `commit ${first + at} of the Raft log is damaged`;
      this.#log.reportDamage(this.#failure);
      throw new Fault(this.#failure);
    });
  }

  /** Applies commits, skipping those that another reader has applied. Returns false at a gap. */
  #apply(commits: readonly Commit[]): Promise<boolean> {
    const local = this.#local;
    const { machine } = local;
    const count = commits.reduce((sum, { records }) => sum + records.length, 0);
    const hasTime = () => count < SPREAD_RECORDS_MAX && machine.env.clock.monotonic() < this.#spreadUntil;
    return machine.applying(count, async () => {
      for (;;) {
        const at = commits.findIndex(({ previous }) => previous.sequence === local.position.sequence);
        if (at < 0 || !machine.reads) return true;
        const rest = commits.slice(at);
        const batch = rest.slice(0, batchLength(rest, machine.content.repairing));
        if (batch.some(({ previous }, i) => previous.hash !== (batch[i - 1] ?? local.position).hash))
          return this.#stop(GAPS.forked);
        const pace = this.#spread.pace(machine.env, SPREAD_PAUSE_MS, hasTime);
        try {
          if (batch[0]?.command.kind !== 'swap') await this.#write(batch, pace);
          else if (!(await this.#swap(batch[0]))) return this.#stop(GAPS.swapped);
        } catch (error) {
          this.#failure = messageOf(error);
          throw error;
        }
        [this.#gap, this.#failure] = [undefined, undefined];
      }
    });
  }

  async #write(batch: readonly Commit[], pace: Pace): Promise<void> {
    const { machine } = this.#local;
    const { oldest, repairing } = machine.content;
    await applyBatch(this.#local, batch, pace);
    let hasStaleRows = machine.content.oldest !== oldest || machine.content.repairing !== repairing;
    while (hasStaleRows) hasStaleRows = await sweepLog(machine);
  }

  /** Applies a `swap` commit. Returns false if this node lacks intact files for it. */
  async #swap(commit: Commit): Promise<boolean> {
    const local = this.#local;
    const { store, generations, position, compacted } = local;
    const prepared = store.prepared();
    if (prepared === undefined || prepared.id !== position.swap?.id) return false;
    const next = await generations.load(prepared.generation).catch((error: unknown) => {
      if (error instanceof DamagedData) return undefined;
      throw error;
    });
    let isCurrent = false;
    try {
      if (next === undefined || next.content.head.root !== position.swap.root) {
        await store.setPrepared(undefined);
        return false;
      }
      const applied = { position: positionAfter(position, commit), compacted };
      await this.#ledger().replace(next, () => local.switchTo(next.content, applied));
      isCurrent = true;
    } finally {
      if (next !== undefined && !isCurrent) await generations.release(next);
    }
    local.machine.integrity.requestCheck();
    return true;
  }

  #stop(gap: string): false {
    this.#gap = gap;
    if (gap === GAPS.forked) this.#isAnchored = false;
    return false;
  }
}
