/**
 * Writes the files of one backup. The destination is the only record of its progress: after a start or a failover the
 * archiver continues from the newest point there that its own log holds.
 *
 * An increment ends at the head of every full backup, so the increments run through them without a gap.
 */
import type { Archive } from '../archive/archive.ts';
import { throttleOf } from '../archive/throttle.ts';
import { writeIncrement, writeState } from '../archive/write.ts';
import { assert } from '../base/assert.ts';
import type { Signal } from '../base/env.ts';
import { paceOf } from '../base/pace.ts';
import { Fault } from '../base/refusal.ts';
import type { Head } from '../ledger/ledger.ts';
import { Mutex } from '../ledger/mutex.ts';
import { hashAt } from '../replication/sync/fork.ts';
import { archiveOf } from './archive-of.ts';
import { Catalog } from './catalog.ts';
import { type BackupDeps, type Destination, edgeOf } from './deps.ts';
import {
  type BackupFile,
  type FileFacts,
  fileName,
  indexOf,
  lineageOf,
  listFiles,
  type Point,
  pointOf,
} from './file-name.ts';
import type { Settings } from './settings.ts';

/** Hears which share of a task is done, from 0 to 1. */
export type Progress = (share: number) => void;

export class Archiver {
  catalog: Catalog = new Catalog();
  /** The destination has this cluster's history up to here. Undefined while only a full backup can continue it. */
  tip: { readonly to: Point; readonly time: number } | undefined;
  lastFull: BackupFile | undefined;
  /** Whether the three above are known. */
  hasLooked = false;
  readonly #deps: BackupDeps;
  readonly #settings: Settings;
  readonly #signal: Signal;
  /** Increments and looks take turns, in the order of their heads. */
  readonly #turn = new Mutex();

  constructor(deps: BackupDeps, settings: Settings, signal: Signal) {
    this.#deps = deps;
    this.#settings = settings;
    this.#signal = signal;
  }

  get isIncremental(): boolean {
    return this.#settings.increment_interval > 0;
  }

  async destination(): Promise<Destination> {
    if (this.#signal.aborted) throw this.#signal.reason;
    return edgeOf(this.#deps).destination(this.#settings, this.#signal);
  }

  /** Reads what the destination holds now. */
  look(): Promise<void> {
    return this.#turn.run(async () => {
      const { env, barrier } = this.#deps;
      const pace = paceOf(env);
      const files = await listFiles(await this.destination(), this.#settings.file_prefix, pace);
      const own = lineageOf(barrier);
      const catalog = await Catalog.of(
        files.filter(({ lineage }) => lineage === own),
        pace,
      );
      const tip = await this.#tipIn(catalog);
      // The clock of the former primary may have been ahead.
      if (tip?.to !== this.tip?.to)
        this.tip = tip && { to: tip.to, time: Math.min(tip.time, env.clock.now()) };
      this.catalog = catalog;
      this.lastFull = catalog.fulls(this.isIncremental ? tip?.to : undefined)[0];
      this.hasLooked = true;
    });
  }

  /** Stores the records up to now. With `evenEmpty` a file also says that there were none. */
  increment(evenEmpty: boolean, progress?: Progress): Promise<void> {
    const { barrier, env } = this.#deps;
    return this.#incrementTo(barrier.ledger.head(), env.clock.now(), evenEmpty, progress);
  }

  /** Takes a full backup, and then deletes what has expired. */
  async full(progress: Progress): Promise<void> {
    const { barrier, env } = this.#deps;
    await this.look();
    const throttle = throttleOf(env, barrier.ledger, this.#signal);
    let end: Promise<Omit<FileFacts, 'lineage'>> | undefined;
    const archive = archiveOf(this.#deps, (facts) => writeState(barrier.ledger, facts), {
      paged(share, workMs) {
        progress(share);
        return throttle(workMs);
      },
      ended: (head) => {
        const time = env.clock.now();
        end = this.#incrementTo(head, time, false).then(() => ({ time, from: undefined, to: pointOf(head) }));
        // The full backup fails with it, once it is packed.
        end.catch(() => undefined);
      },
    });
    await this.#store(archive, () => {
      assert(end !== undefined, 'the snapshot has no end');
      return end;
    });
    await this.look();
    await this.prune();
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
        this.catalog.add(await this.#store(archive, async () => ({ time, from, to })));
      }
      this.tip = { to, time };
    });
  }

  async #store(archive: Archive, ended: () => Promise<Omit<FileFacts, 'lineage'>>): Promise<BackupFile> {
    const { storage_type, local_max_space, file_prefix } = this.#settings;
    const packed = await edgeOf(this.#deps).pack(archive);
    try {
      const facts = { ...(await ended()), lineage: lineageOf(this.#deps.barrier) };
      const needed = this.catalog.bytes + packed.length;
      if (storage_type === 'local' && local_max_space > 0 && needed > local_max_space) {
        throw new Fault(
          `the files would take ${needed} bytes: raise local_max_space, which is ${local_max_space}`,
        );
      }
      const name = fileName(file_prefix, facts);
      await (await this.destination()).put(name, packed);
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
    if (expired.length === 0) return;
    const destination = await this.destination();
    for (const { name } of expired) await destination.delete(name);
    await this.look();
  }

  async #tipIn(catalog: Catalog): Promise<BackupFile | undefined> {
    for (const file of catalog.files.toReversed()) {
      if (catalog.isRestorable(file) && (await this.#isInLog(file.to))) return file;
    }
    return undefined;
  }

  /** Whether the log passes through `point` and still has every record behind it. */
  async #isInLog(point: Point): Promise<boolean> {
    const { ledger } = this.#deps.barrier;
    const index = indexOf(point);
    const hash = index + 1 < ledger.oldest() ? undefined : await hashAt(ledger, index);
    return hash !== undefined && pointOf({ index, hash }) === point;
  }
}
