/**
 * The inbox of the embedded store: WAL entries that a secondary has made durable but not yet applied
 * (docs/decisions/0075-durable-before-applied.md).
 *
 * Invariants
 *   R4  Its WAL entries continue the hash chain from the head (the last applied WAL entry), in the head's epoch. Only their old values are not checked yet.
 *   R1  A file is removed only when its entries are in the WAL, or cannot be read any more.
 *   -   None of them changes the keys, the seal, the epochs or the features, so the applied ones are current.
 */
import { messageOf } from '@holdfast/api/values';
import { INBOX_BYTES_MAX, INBOX_OPS_MAX, RECORD_OPS_MAX } from '../../../base/limits.ts';
import { Mutex } from '../../../base/mutex.ts';
import { LARGE_BYTES, paceOf, runPaced, type Steps } from '../../../base/pace.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import type { GenerationFolder, GenerationFolders } from '../../engine/volume.ts';
import { assertFollows, assertInEpoch } from '../apply/apply-commit.ts';
import { applyAcknowledged, applyWalEntries, verified } from '../apply/from-primary.ts';
import { Divergence, type EncodedRecord, type Head, type Inbox, type Position } from '../ledger.ts';
import { DamagedPage } from '../pages/pages.ts';
import type { StateMachine } from '../state-machine.ts';
import type { WalEntry } from '../wal/record.ts';
import { type InboxFile, InboxFiles, type Run } from './files.ts';

/**
 * Keys whose WAL entries bypass the inbox: the features, and the keyrings, seal configuration, epochs and mount tables, which are
 * directly in `shared/core/`.
 */
const APPLIED_AT_ONCE = /^shared\/core\/(features\/|[^/]*$)/;
/** While the primary has more to send, applying waits until nothing has arrived for this long, ms. */
const QUIET_MS = 50;
const RETRY_MS = 1000;
/** WAL entries that are checked in one step. */
const STEP_RECORDS = 64;
/** A WAL entry takes disk space in the inbox, in the WAL and in a table. */
const COPIES = 3;

export type InboxLimits = { readonly bytesMax: number; readonly opsMax: number };

export class FileInbox implements Inbox {
  readonly #machine: StateMachine;
  readonly #folder: () => GenerationFolder;
  readonly #limits: InboxLimits;
  readonly #files: InboxFiles;
  /** Lock order: a caller that needs both takes `#applying` first. */
  readonly #applying = new Mutex();
  readonly #changingFiles = new Mutex();
  readonly #scope: Scope = createScope();
  #isWorking = false;
  /** More WAL entries are expected until this time, in monotonic ms. */
  #receivingUntil = 0;
  #divergence: Divergence | undefined;
  #failure: string | undefined;

  constructor(
    machine: StateMachine,
    folders: GenerationFolders,
    limits: InboxLimits = { bytesMax: INBOX_BYTES_MAX, opsMax: INBOX_OPS_MAX },
  ) {
    this.#machine = machine;
    this.#folder = () => folders.of(machine.content.rows.generation);
    this.#limits = limits;
    this.#files = new InboxFiles(this.#folder);
  }

  /** The index of the last WAL entry that waits to be applied. Undefined if none does. */
  get lastIndex(): number | undefined {
    const { index } = this.#tip();
    return index > this.#machine.content.head.index ? index : undefined;
  }

  get failure(): string | undefined {
    return this.lastIndex === undefined ? undefined : this.#failure;
  }

  /** Applies what an earlier process has left. If that fails, as on a full disk, it continues in the background. */
  async recover(): Promise<void> {
    const { env, content } = this.#machine;
    let acknowledged = 0;
    for (const first of await this.#files.stored()) {
      const { bytes, records, lastIndex } = await this.#files.read(first);
      acknowledged = Math.max(acknowledged, first - 1, lastIndex());
      let run: Run = { last: this.#tip(), ops: 0, head: undefined };
      for (const opened of continuing(records, run.last)) run = extended(run, opened);
      if (run.last.index > this.#tip().index && !content.repairing)
        this.#files.adopt({ ...run, first, bytes });
      else await this.#files.remove(first);
    }
    // Only the last batch can be torn, so a gap before it is damage.
    if (acknowledged > this.#tip().index && !content.repairing)
      this.#reportLost(this.#tip().index, acknowledged);
    if (this.lastIndex === undefined) return;
    const range = { from_index: content.head.index + 1, to_index: this.lastIndex };
    env.log.write('info', 'applying the WAL entries that were received before the last stop', range);
    await this.drain().catch(() => this.#workInBackground());
  }

  /**
   * Makes the primary's WAL entries durable: in the inbox if possible, and otherwise by applying them at once. `head` is the
   * primary's position and Merkle root after them, if it sent one.
   */
  async receive(records: readonly EncodedRecord[], head: Head | undefined): Promise<void> {
    const machine = this.#machine;
    if (machine.content.repairing) throw new Divergence('a repair is in progress');
    const bytes = records.reduce((sum, record) => sum + record.bytes.length, 0);
    while (this.#isFull()) await this.#applyOldest();
    if (await this.#changingFiles.run(() => this.#store(records, bytes, head)))
      return this.#workInBackground();
    await this.drain();
    await machine.applying(records.length, () => applyWalEntries(machine, records));
  }

  /** Applies all WAL entries that were received before the call. */
  async drain(): Promise<void> {
    const { index } = this.#tip();
    while (this.#files.all.some(({ first }) => first <= index)) await this.#applyOldest();
  }

  /** Throws, once, a mismatch with the primary's data that was found while entries were applied in the background. */
  throwDivergence(): void {
    const divergence = this.#divergence;
    this.#divergence = undefined;
    if (divergence !== undefined) throw divergence;
  }

  /** What is not applied by now waits for the next start. */
  async close(): Promise<void> {
    await this.#scope.end();
    await this.#changingFiles.run(() => this.#files.endNewest());
  }

  /** The position of the last WAL entry on this disk. */
  #tip(): Position {
    return this.#files.all.at(-1)?.last ?? this.#machine.content.head;
  }

  #total(of: 'bytes' | 'ops'): number {
    return this.#files.all.reduce((sum, file) => sum + file[of], 0);
  }

  #isFull(): boolean {
    return this.#total('bytes') >= this.#limits.bytesMax || this.#total('ops') >= this.#limits.opsMax;
  }

  /** Stores the WAL entries in the inbox. Returns false if they must be applied at once instead. */
  async #store(records: readonly EncodedRecord[], bytes: number, head: Head | undefined): Promise<boolean> {
    const { env, failure } = this.#machine;
    if (failure !== undefined) throw failure;
    this.#receivingUntil = Number.POSITIVE_INFINITY;
    try {
      if (records[0]?.index !== this.#tip().index + 1) return false;
      const run = await runPaced(this.#check(records), paceOf(env));
      if (run === undefined || !(await this.#folder().hasFreeSpace(COPIES * (this.#total('bytes') + bytes))))
        return false;
      await this.#files.append(records, { ...run, head: head?.index === run.last.index ? head : undefined });
      return true;
    } finally {
      this.#receivingUntil = head === undefined ? env.clock.monotonic() + QUIET_MS : 0;
    }
  }

  /** Throws Divergence unless the WAL entries continue the chain. Returns undefined if one of them must be applied at once. */
  *#check(records: readonly EncodedRecord[]): Steps<Run | undefined> {
    let run: Run = { last: this.#tip(), ops: 0, head: undefined };
    for (const encoded of records) {
      const { record } = verified(this.#machine, encoded);
      // A WAL entry that the engine refuses would make every later start fail.
      if (record.ops.length > RECORD_OPS_MAX) return undefined;
      if (record.ops.some(({ key }) => APPLIED_AT_ONCE.test(key))) return undefined;
      assertFollows(record, run.last);
      assertInEpoch(record, run.last.epoch);
      run = extended(run, { encoded, record });
      if (record.index % STEP_RECORDS === 0 || encoded.bytes.length >= LARGE_BYTES) yield;
    }
    return run;
  }

  #workInBackground(): void {
    if (this.#isWorking) return;
    this.#isWorking = true;
    const { log } = this.#machine.env;
    this.#scope.run(
      () => this.#work(),
      (error) => log.write('error', 'stopped applying the received WAL entries', { error: String(error) }),
    );
  }

  async #work(): Promise<void> {
    const { clock, log, timers } = this.#machine.env;
    const { signal } = this.#scope;
    let hasFailed = false;
    try {
      while (this.#files.all.length > 0 && !signal.aborted) {
        try {
          if (clock.monotonic() < this.#receivingUntil) await timers?.sleep?.(QUIET_MS, signal);
          else await this.#applyOldest();
        } catch (error) {
          if (signal.aborted || this.#machine.failure !== undefined || timers?.sleep === undefined)
            throw error;
          if (!hasFailed)
            log.write('error', 'could not apply the received WAL entries; retrying', {
              error: String(error),
            });
          hasFailed = true;
          await timers.sleep(RETRY_MS, signal);
        }
      }
    } finally {
      this.#isWorking = false;
    }
  }

  #applyOldest(): Promise<void> {
    const files = this.#files;
    return this.#applying.run(async () => {
      try {
        if (files.all.length === 1) await this.#changingFiles.run(() => files.endNewest());
        const [file] = files.all;
        if (file === undefined) return;
        await this.#applyDespiteDamage(file);
        await this.#changingFiles.run(() => this.#finish(file));
        this.#failure = undefined;
      } catch (error) {
        this.#failure = messageOf(error);
        throw error;
      }
    });
  }

  /**
   * Applies a file, and rebuilds damaged index pages itself if needed. No other repair could run, because every operation waits
   * for the inbox.
   */
  async #applyDespiteDamage(file: InboxFile): Promise<void> {
    await this.#apply(file).catch(async (error: unknown) => {
      if (!(error instanceof DamagedPage)) throw error;
      await this.#machine.repairPages?.();
      await this.#apply(file);
    });
  }

  async #apply(file: InboxFile): Promise<void> {
    const machine = this.#machine;
    const { records } = await this.#files.read(file.first);
    await machine.applying(file.last.index + 1 - file.first, async () => {
      const waiting = continuing(records, machine.content.head, file.last.index);
      await applyAcknowledged(machine, waiting, {
        head: file.head,
        onMismatch: (why) => this.#diverged(why),
      });
    });
  }

  async #finish({ first, last }: InboxFile): Promise<void> {
    if (this.#machine.content.head.hash !== last.hash) return this.#giveUp();
    await this.#files.remove(first);
  }

  /** Handles a file that has lost synced data. Nothing after the gap can be applied. */
  async #giveUp(): Promise<void> {
    this.#reportLost(this.#machine.content.head.index, this.#tip().index);
    await this.#files.endNewest();
    for (const { first } of this.#files.all.toReversed()) await this.#files.remove(first);
  }

  #reportLost(kept: number, acknowledged: number): void {
    const { log, metrics } = this.#machine.env;
    const range = { from_index: kept + 1, to_index: acknowledged };
    log.write('error', 'the storage has lost WAL entries that were acknowledged to the primary', range);
    metrics.increment('vault.storage.lost_records', acknowledged - kept);
    this.#divergence ??= new Divergence(`WAL entry ${kept + 1} was damaged before it was applied`);
  }

  #diverged(divergence: Divergence): void {
    if (this.#divergence !== undefined) return;
    this.#divergence = divergence;
    this.#machine.env.log.write(
      'error',
      "applied acknowledged WAL entries to data that differs from the primary's",
      {
        error: divergence.message,
      },
    );
  }
}

function extended({ ops }: Run, { encoded, record }: WalEntry): Run {
  const last = { epoch: record.epoch, index: record.index, hash: encoded.hash };
  return { last, ops: ops + record.ops.length, head: undefined };
}

/** Yields those of `records` that continue the chain after `position`, up to `lastIndex`. */
function* continuing(
  records: Iterable<WalEntry>,
  position: Position,
  lastIndex = Number.POSITIVE_INFINITY,
): Generator<WalEntry> {
  let { hash } = position;
  for (const opened of records) {
    const { index, previousHash } = opened.record;
    if (index <= position.index) continue;
    if (index > lastIndex || previousHash !== hash) return;
    hash = opened.encoded.hash;
    yield opened;
  }
}
