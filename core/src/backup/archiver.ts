/**
 * Writes the files of one backup. The destination is the only record of its progress: after a start or a failover the
 * archiver continues from the newest point there that its own log holds.
 *
 * An increment ends at the head of every full backup, so the increments run through them without a gap.
 */

import { messageOf } from '@holdfast/api/values';
import { assert } from '../base/assert.ts';
import { backupThrottle } from '../base/budget.ts';
import type { Signal } from '../base/env.ts';
import { Mutex } from '../base/mutex.ts';
import { mapPaced, paceOf } from '../base/pace.ts';
import { Fault } from '../base/refusal.ts';
import { isFarFuture } from '../base/steady-clock.ts';
import { adoptedAt } from '../replication/dr/adopted-damage.ts';
import { hashAt } from '../replication/sync/fork.ts';
import type { Archive } from '../storage/archive/archive.ts';
import { writeIncrement, writeState } from '../storage/archive/write.ts';
import type { Head } from '../storage/ledger/ledger.ts';
import { archiveOf } from './archive-of.ts';
import { Catalog } from './catalog.ts';
import { type BackupDeps, DeleteDenied, type Destination, edgeOf, type StoredFile } from './deps.ts';
import {
  type BackupFile,
  type FileFacts,
  fileName,
  indexOf,
  lineageOf,
  listFiles,
  type Point,
  pointOf,
  type Tip,
} from './file-name.ts';
import { gapText, missingText } from './gap.ts';
import type { Settings } from './settings.ts';

/** Hears which share of a task is done, from 0 to 1. */
export type Progress = (share: number) => void;

export class Archiver {
  catalog: Catalog = new Catalog();
  /** The destination has this cluster's history up to here. Undefined while only a full backup can continue it. */
  tip: Tip | undefined;
  lastFull: BackupFile | undefined;
  /** When the three above were last read from the destination. */
  looked: number | undefined;
  /** Why the last attempt to read it failed; '' when it did not. */
  unreadable = '';
  /** Why the newest state that was stored cannot be restored; '' when it can. */
  shortfall = '';
  /** Why expired files stay; '' when none does. */
  retentionWarning = '';
  readonly #deps: BackupDeps;
  readonly #settings: Settings;
  readonly #signal: Signal;
  /** Whether the recovery window has lost a time. */
  readonly #isLost: (time: number) => boolean;
  /** Increments and looks take turns, in the order of their heads. */
  readonly #turn = new Mutex();
  /** The look that waits for its turn. All who ask meanwhile share it. */
  #nextLook: Promise<void> | undefined;
  /** A state that was stored and has gone from the destination since. */
  #missing: Tip | undefined;
  /** The last file of a gap that a later backup has made up for. Its time may be that of a clock which was ahead. */
  #closedGap: string | undefined;
  /** The largest size seen of each file. A file never changes, but one that is being copied back grows. */
  #sizes = new Map<string, number>();

  constructor(deps: BackupDeps, settings: Settings, signal: Signal, isLost: (time: number) => boolean) {
    this.#isLost = isLost;
    this.#deps = deps;
    this.#settings = settings;
    this.#signal = signal;
  }

  get isIncremental(): boolean {
    return this.#settings.increment_interval > 0;
  }

  /** The newest state that this cluster knows to have been stored, whether or not it is still there. */
  get stored(): Tip | undefined {
    return this.#missing ?? (this.isIncremental ? this.tip : this.lastFull);
  }

  /** Marks a listed file as damaged when it has shrunk. */
  judged(file: BackupFile): BackupFile {
    return file.bytes < (this.#sizes.get(file.name) ?? 0) ? { ...file, isDamaged: true } : file;
  }

  /** The files that have shrunk, with their former sizes. */
  truncated(): readonly StoredFile[] {
    return this.catalog.files
      .filter(({ isDamaged }) => isDamaged)
      .map(({ name }) => ({ name, bytes: this.#sizes.get(name) ?? 0 }));
  }

  /** Takes what `truncated` gave before a restart or an election. */
  expectSizes(files: readonly StoredFile[]): void {
    for (const { name, bytes } of files) this.#sizes.set(name, bytes);
  }

  async destination(): Promise<Destination> {
    if (this.#signal.aborted) throw this.#signal.reason;
    return edgeOf(this.#deps).destination(this.#settings, this.#signal);
  }

  /** Reads what the destination holds now. */
  look(): Promise<void> {
    this.#nextLook ??= this.#turn.run(async () => {
      this.#nextLook = undefined;
      try {
        await this.#read();
        this.unreadable = '';
      } catch (error) {
        this.unreadable = messageOf(error);
        throw error;
      }
    });
    return this.#nextLook;
  }

  async #read(): Promise<void> {
    const { env, barrier } = this.#deps;
    const pace = paceOf(env);
    const listed = await listFiles(
      await this.destination(),
      this.#settings.file_prefix,
      pace,
      env.clock.now(),
    );
    const own = lineageOf(barrier);
    const sizes = new Map<string, number>();
    const files = await mapPaced(
      listed.filter(({ lineage }) => lineage === own),
      pace,
      (file) => {
        sizes.set(file.name, Math.max(file.bytes, this.#sizes.get(file.name) ?? 0));
        return this.judged(file);
      },
    );
    const catalog = await Catalog.of(files, pace);
    const tip = await this.#tipIn(catalog);
    const { stored } = this;
    this.#missing = stored === undefined || catalog.has(stored.to) ? undefined : stored;
    // The clock of the former primary may have been ahead.
    if (tip?.to !== this.tip?.to) this.tip = tip && { to: tip.to, time: Math.min(tip.time, env.clock.now()) };
    this.catalog = catalog;
    this.#sizes = sizes;
    this.lastFull = catalog
      .fulls(this.isIncremental ? tip?.to : undefined)
      .find(({ time }) => !isFarFuture(time, env.clock.now()));
    const gap = catalog.openGap();
    const isOpen = gap !== undefined && gap.last.name !== this.#closedGap;
    this.shortfall = isOpen ? gapText(gap) : this.#missing ? missingText(this.#missing) : '';
    this.looked = env.clock.now();
  }

  /** Stores the records up to now. With `evenEmpty` a file also says that there were none. */
  increment(evenEmpty: boolean, progress?: Progress): Promise<void> {
    const { barrier, env } = this.#deps;
    return this.#incrementTo(barrier.ledger.head(), env.clock.now(), evenEmpty, progress);
  }

  /** Takes a full backup. The caller has looked at the destination. */
  async full(progress: Progress): Promise<void> {
    const { barrier, env } = this.#deps;
    const throttle = backupThrottle(env, barrier.ledger, this.#signal);
    let end: Promise<Omit<FileFacts, 'lineage'>> | undefined;
    const archive = archiveOf(this.#deps, (facts) => writeState(barrier.ledger, facts), {
      paged(share, workMs) {
        progress(share);
        return throttle.pause(workMs * env.budget.cpuFactor);
      },
      ended: (head) => {
        const time = env.clock.now();
        end = this.#incrementTo(head, time, false).then(() => ({ time, from: undefined, to: pointOf(head) }));
        // The full backup fails with it, once it is packed.
        end.catch(() => undefined);
      },
    });
    const file = await this.#store(archive, () => {
      assert(end !== undefined, 'the snapshot has no end');
      return end;
    });
    await this.look();
    if (!this.catalog.fulls().some(({ name }) => name === file.name))
      throw new Fault(`the destination accepted ${file.name}, but does not list it with its full size`);
    this.#caughtUp();
  }

  #incrementTo(head: Head, time: number, evenEmpty: boolean, progress?: Progress): Promise<void> {
    const { barrier, env } = this.#deps;
    const to = pointOf(head);
    return this.#turn.run(async () => {
      if (!this.isIncremental || this.tip === undefined) return;
      const from = this.tip.to;
      if (indexOf(from) > head.index) return;
      if (!(await this.#isInLog(from))) {
        this.tip = undefined;
        return;
      }
      if (from !== to || evenEmpty) {
        const pace = paceOf(env);
        const archive = archiveOf(
          this.#deps,
          (facts) => writeIncrement(barrier.ledger, indexOf(from), head, facts),
          {
            paged(share) {
              progress?.(share);
              return pace();
            },
          },
        );
        try {
          this.catalog.add(await this.#store(archive, async () => ({ time, from, to })));
        } catch (error) {
          if (await this.#isInLog(from)) throw error;
          // An entry turned out to be damaged, or was truncated meanwhile.
          this.tip = undefined;
          return;
        }
        this.#caughtUp();
      }
      this.tip = { to, time };
    });
  }

  #caughtUp(): void {
    if (this.shortfall !== '') this.#closedGap = this.catalog.openGap()?.last.name;
    this.#missing = undefined;
    this.shortfall = '';
  }

  async #store(archive: Archive, ended: () => Promise<Omit<FileFacts, 'lineage'>>): Promise<BackupFile> {
    const { storage_type, local_max_space, file_prefix } = this.#settings;
    const packed = await edgeOf(this.#deps).pack(archive);
    try {
      const facts = { ...(await ended()), lineage: lineageOf(this.#deps.barrier) };
      const needed = this.catalog.bytes + packed.length;
      if (storage_type === 'local' && local_max_space > 0 && needed > local_max_space) {
        throw new Fault(
          `the files would need ${needed} bytes: raise local_max_space, which is ${local_max_space}`,
        );
      }
      const name = fileName(file_prefix, facts);
      await (await this.destination()).put(name, packed);
      this.#sizes.set(name, packed.length);
      return { ...facts, name, bytes: packed.length };
    } finally {
      await packed.discard();
    }
  }

  /** Deletes what retention lets go. */
  async prune(): Promise<void> {
    const newest = this.lastFull;
    if (newest === undefined) return;
    const { env } = this.#deps;
    const expired = await this.catalog.expired(this.#settings, newest.to, env.clock.now(), paceOf(env));
    this.retentionWarning = '';
    if (expired.length === 0) return;
    if (this.#deps.barrier.ledger.integrity.isDamaged) {
      this.retentionWarning = 'the stored data is damaged, so expired files stay until it is repaired';
      return;
    }
    const destination = await this.destination();
    try {
      for (const { name } of expired) await destination.delete(name);
    } catch (error) {
      if (!(error instanceof DeleteDenied)) throw error;
      this.retentionWarning = keptFilesText(error);
    }
    await this.look();
  }

  async #tipIn(catalog: Catalog): Promise<BackupFile | undefined> {
    // Files that were copied back end before the next full backup. While the WAL reaches them, it fills the time between.
    const ends = this.isIncremental ? catalog.spans().slice(0, -1) : [];
    for (const { to } of ends.filter((span) => this.#isLost(span.to + 1))) {
      const file = catalog.files.findLast((one) => one.time === to && catalog.isRestorable(one));
      if (file !== undefined && (await this.#isInLog(file.to))) return file;
    }
    for (const file of catalog.files.toReversed()) {
      if (catalog.isRestorable(file) && (await this.#isInLog(file.to))) return file;
    }
    return undefined;
  }

  /** Whether the log passes through `point` and still has every record behind it. */
  async #isInLog(point: Point): Promise<boolean> {
    const { ledger } = this.#deps.barrier;
    const index = indexOf(point);
    if (index <= (await this.#deps.barrier.read(adoptedAt))) return false;
    const hash = index + 1 < ledger.unbrokenFrom() ? undefined : await hashAt(ledger, index);
    return hash !== undefined && pointOf({ index, hash }) === point;
  }
}

export function keptFilesText(denied: DeleteDenied): string {
  return `the destination denies deletes (${denied.message}), so expired files stay: remove them with a lifecycle rule`;
}
