/**
 * Writes the files of one backup. The destination is the only record of its progress: after a start or a failover the archiver
 * continues from the newest point there that its own WAL contains. An incremental backup ends at the head of every full backup,
 * so the incremental backups form a chain without gaps. The destination is a directory or bucket, and the catalog lists its
 * files. A point is a WAL index with its hash, and the head is the cluster's newest point. Only the files of this cluster's
 * history count (history.ts).
 */

import { messageOf } from '@holdfast/api/values';
import { assert } from '../base/assert.ts';
import { backupThrottle } from '../base/budget.ts';
import type { Signal } from '../base/env.ts';
import { Mutex } from '../base/mutex.ts';
import { paceOf } from '../base/pace.ts';
import { Fault } from '../base/refusal.ts';
import { allEnded } from '../base/scope.ts';
import { isFarFuture } from '../base/steady-clock.ts';
import { adoptedAt } from '../replication/dr/adopted-damage.ts';
import { hashAt } from '../replication/sync/fork.ts';
import type { Archive } from '../storage/archive/archive.ts';
import { writeIncrementalBackup, writeState } from '../storage/archive/write.ts';
import type { Head } from '../storage/ledger/ledger.ts';
import { archiveOf } from './archive-of.ts';
import { Catalog } from './catalog.ts';
import { type BackupDeps, DeleteDenied, type Destination, requireBackupIo, type StoredFile } from './deps.ts';
import {
  type BackupFile,
  type FileNameInfo,
  fileName,
  indexOf,
  type Point,
  pointOf,
  type Tip,
} from './file-name.ts';
import { gapText, missingText } from './gap.ts';
import { ancestryOf, currentBranch, deletable, ownFiles } from './history.ts';
import { Listing } from './listing.ts';
import { firstLevel, isCoveredBy } from './merge-plan.ts';
import type { Settings } from './settings.ts';

/** Receives the fraction of a task that is done, from 0 to 1. */
export type Progress = (fraction: number) => void;

/** What the recovery window has recorded: whether a time is lost, and whether a file has failed its checks. */
type KnownDamage = { isLost(time: number): boolean; isCorrupt(file: BackupFile): boolean };

/** What a file covers. */
type Extent = Pick<FileNameInfo, 'time' | 'from' | 'to' | 'level'>;

const DELETES_AT_ONCE = 16;

export class Archiver {
  catalog: Catalog = new Catalog();
  /** The newest point of this cluster's history at the destination. Undefined while only a full backup can continue it. */
  tip: Tip | undefined;
  lastFull: BackupFile | undefined;
  /** Whether `lastFull` is missing, or from before this cluster left its replication set. */
  needsOwnFull = true;
  /** When `catalog`, `tip` and `lastFull` were last read from the destination, ms since 1970. */
  refreshedAt: number | undefined;
  /** Why the last refresh failed; '' if it succeeded. */
  refreshError = '';
  /** Why the newest stored state cannot be restored; '' if it can. */
  shortfall = '';
  /** Why expired files were not deleted; '' if all were. */
  retentionWarning = '';
  /** Whether the destination has denied a delete since the last pruning began. */
  deniesDeletes = false;
  /** The files of this lineage in the last listing, also those of other histories. */
  related: readonly BackupFile[] = [];
  /** The files that a merged one has replaced. */
  redundant: readonly BackupFile[] = [];
  /** Counts the pages of all listings. */
  responses = 0;
  readonly #deps: BackupDeps;
  readonly #listing: Listing;
  readonly #settings: Settings;
  readonly #signal: Signal;
  readonly #window: KnownDamage;
  /** Serializes incremental backups and listings of the destination, in the order of their heads. */
  readonly #lock = new Mutex();
  /** The refresh that is waiting for the lock. Callers that arrive meanwhile share it. */
  #pendingRefresh: Promise<void> | undefined;
  /** A state that was stored, and has since disappeared from the destination. */
  #missing: Tip | undefined;
  /** The last file of a gap that a later backup has closed. Its time may come from a clock that was ahead. */
  #closedGap: string | undefined;
  /** The largest size seen of each file. A file never changes, but one that is being copied back grows. */
  #sizes = new Map<string, number>();
  /** The digest of the signed reports at the last incremental backup. The next one has them only if they have changed. */
  #archivedReports = '';

  constructor(deps: BackupDeps, settings: Settings, signal: Signal, window: KnownDamage) {
    this.#window = window;
    this.#deps = deps;
    this.#settings = settings;
    this.#listing = new Listing(deps.env, settings.file_prefix);
    this.#signal = signal;
  }

  get isIncremental(): boolean {
    return this.#settings.increment_interval > 0;
  }

  /** The newest state that this cluster knows it has stored, whether or not it is still at the destination. */
  get stored(): Tip | undefined {
    return this.#missing ?? (this.isIncremental ? this.tip : this.lastFull);
  }

  /** Marks a listed file as damaged when it has shrunk, and as corrupt when it has failed its checks. */
  withFlags(file: BackupFile): BackupFile {
    if (file.bytes < (this.#sizes.get(file.name) ?? 0)) return { ...file, isDamaged: true };
    return this.#window.isCorrupt(file) ? { ...file, isCorrupt: true } : file;
  }

  /** The files that have shrunk, with their former sizes. */
  truncated(): readonly StoredFile[] {
    return this.catalog.files
      .filter(({ isDamaged }) => isDamaged)
      .map(({ name }) => ({ name, bytes: this.#sizes.get(name) ?? 0 }));
  }

  /** Restores the sizes that `truncated` returned before a restart or an election. */
  expectSizes(files: readonly StoredFile[]): void {
    for (const { name, bytes } of files) this.#sizes.set(name, bytes);
  }

  async destination(): Promise<Destination> {
    if (this.#signal.aborted) throw this.#signal.reason;
    return requireBackupIo(this.#deps).destination(this.#settings, this.#signal);
  }

  /** Lists the destination, and rebuilds the catalog from it. */
  refreshCatalog(): Promise<void> {
    this.#pendingRefresh ??= this.#lock.run(async () => {
      this.#pendingRefresh = undefined;
      try {
        await this.#read();
        this.refreshError = '';
      } catch (error) {
        this.refreshError = messageOf(error);
        throw error;
      }
    });
    return this.#pendingRefresh;
  }

  async #read(): Promise<void> {
    const { env, barrier } = this.#deps;
    const pace = paceOf(env);
    const ancestry = ancestryOf(barrier);
    const sizes = new Map<string, number>();
    const listed = await this.#listing.read(await this.destination(), {
      annotated: (file) => {
        if (file.lineage !== ancestry.lineage) return file;
        sizes.set(file.name, Math.max(file.bytes, this.#sizes.get(file.name) ?? 0));
        return this.withFlags(file);
      },
      responded: () => this.responses++,
    });
    const related = listed.files.filter(({ lineage }) => lineage === ancestry.lineage);
    const catalog = await Catalog.of(ownFiles(related, ancestry), pace);
    const tip = await this.#tipIn(catalog);
    const { stored } = this;
    this.#missing = stored === undefined || catalog.has(stored.to) ? undefined : stored;
    // The clock of the former primary may have been ahead.
    if (tip?.to !== this.tip?.to) this.tip = tip && { to: tip.to, time: Math.min(tip.time, env.clock.now()) };
    this.catalog = catalog;
    this.#sizes = sizes;
    this.related = related;
    this.redundant = listed.redundant;
    this.lastFull = catalog
      .fullBackups(this.isIncremental ? tip?.to : undefined)
      .find(({ time }) => !isFarFuture(time, env.clock.now()));
    // The cluster that this one has left deletes their common files when it sees fit.
    this.needsOwnFull = this.lastFull?.branch.history !== currentBranch(ancestry).history;
    const gap = catalog.openGap();
    const isOpen = gap !== undefined && gap.last.name !== this.#closedGap;
    this.shortfall = isOpen ? gapText(gap) : this.#missing ? missingText(this.#missing) : '';
    this.refreshedAt = env.clock.now();
  }

  /** Takes an incremental backup of the WAL up to now. With `evenEmpty` it writes a file even if there are no new entries. */
  incrementalBackup(evenEmpty: boolean, progress?: Progress): Promise<void> {
    const { barrier, env } = this.#deps;
    return this.#incrementalBackupTo(barrier.ledger.head(), env.clock.now(), evenEmpty, progress);
  }

  /** Takes a full backup. The caller has refreshed the catalog. */
  async fullBackup(progress: Progress): Promise<void> {
    const { barrier, env } = this.#deps;
    const throttle = backupThrottle(env, barrier.ledger, this.#signal);
    let end: Promise<Extent> | undefined;
    const archive = archiveOf(this.#deps, (facts) => writeState(barrier.ledger, facts), {
      paged(fraction, workMs) {
        progress(fraction);
        return throttle.pause(workMs * env.budget.cpuFactor);
      },
      ended: (head) => {
        const time = env.clock.now();
        end = this.#incrementalBackupTo(head, time, false).then(() => ({
          time,
          from: undefined,
          to: pointOf(head),
        }));
        // The full backup reports this failure, once it is packed.
        end.catch(() => undefined);
      },
    });
    const file = await this.#store(archive, () => {
      assert(end !== undefined, 'the snapshot has no end');
      return end;
    });
    await this.#mustBeListed(file);
    this.#caughtUp();
  }

  /** `stored` is called before the destination is listed again. */
  async storeMerged(archive: Archive, extent: Extent, stored: (file: BackupFile) => void): Promise<void> {
    const file = await this.#store(archive, async () => extent);
    stored(file);
    await this.#mustBeListed(file);
  }

  async #mustBeListed({ name }: BackupFile): Promise<void> {
    const isListed = () => this.catalog.files.some((file) => file.name === name && !file.isDamaged);
    await this.refreshCatalog();
    if (isListed()) return;
    // A long listing is read again only at its end.
    this.#listing.forget();
    await this.refreshCatalog();
    if (!isListed())
      throw new Fault(`the destination accepted ${name}, but does not list it with its full size`);
  }

  #incrementalBackupTo(head: Head, time: number, evenEmpty: boolean, progress?: Progress): Promise<void> {
    const { barrier, env } = this.#deps;
    const to = pointOf(head);
    return this.#lock.run(async () => {
      if (!this.isIncremental || this.tip === undefined) return;
      const from = this.tip.to;
      if (indexOf(from) > head.index) return;
      if (!(await this.#isInWal(from))) {
        this.tip = undefined;
        return;
      }
      if (from !== to || evenEmpty) {
        const pace = paceOf(env);
        const reports = await this.#deps.replication.reports.currentDigest();
        const archive = archiveOf(
          this.#deps,
          (facts) => writeIncrementalBackup(barrier.ledger, indexOf(from), head, facts),
          {
            paged(fraction) {
              progress?.(fraction);
              return pace();
            },
          },
          reports !== this.#archivedReports,
        );
        try {
          this.catalog.add(
            await this.#store(archive, async (bytes) => ({ time, from, to, level: firstLevel(bytes) })),
          );
        } catch (error) {
          if (await this.#isInWal(from)) throw error;
          // An entry turned out to be damaged, or was truncated meanwhile.
          this.tip = undefined;
          return;
        }
        this.#archivedReports = reports;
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

  async #store(archive: Archive, ended: (bytes: number) => Promise<Extent>): Promise<BackupFile> {
    const { storage_type, local_max_space, file_prefix } = this.#settings;
    const packed = await requireBackupIo(this.#deps).pack(archive);
    try {
      const ancestry = ancestryOf(this.#deps.barrier);
      const facts = {
        ...(await ended(packed.length)),
        lineage: ancestry.lineage,
        branch: currentBranch(ancestry),
      };
      const needed = this.redundant.reduce(
        (sum, { bytes }) => sum + bytes,
        this.catalog.bytes + packed.length,
      );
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

  /** Deletes the files that have expired under the retention settings. */
  async prune(): Promise<void> {
    const newest = this.lastFull;
    if (newest === undefined) return;
    const { env, barrier, identity, replication } = this.#deps;
    const [settings, now] = [this.#settings, env.clock.now()];
    const members = [identity(), ...replication.guard.following()].flatMap((one) => one?.clusterId ?? []);
    const expired = deletable(
      this.related,
      await this.catalog.expired(settings, newest.to, now, paceOf(env)),
      {
        ...ancestryOf(barrier),
        settings,
        now,
        members,
      },
    );
    this.retentionWarning = '';
    this.deniesDeletes = false;
    if (expired.length === 0) return;
    if (barrier.ledger.integrity.isDamaged) {
      this.retentionWarning = 'the stored data is damaged, so expired files stay until it is repaired';
      return;
    }
    // Without their merged file, the files that it has replaced would count as a gap.
    const merged = expired.filter(({ level }) => level);
    const replaced = this.redundant.filter((file) => merged.some((one) => isCoveredBy(file, one)));
    await this.delete([...replaced, ...expired]);
  }

  /** Deletes `files` in their order, several at a time. A destination that denies it gets a warning. */
  async delete(files: readonly BackupFile[]): Promise<void> {
    const destination = await this.destination();
    try {
      // The first request goes alone, since all may be denied.
      for (let at = 0; at < files.length;) {
        const batch = files.slice(at, at === 0 ? 1 : at + Math.min(destination.parallel, DELETES_AT_ONCE));
        await allEnded(batch.map(({ name }) => destination.delete(name)));
        await this.#lock.run(async () => this.#listing.forget(batch));
        at += batch.length;
      }
    } catch (error) {
      if (!(error instanceof DeleteDenied)) throw error;
      this.retentionWarning = deleteDeniedText(error);
      this.deniesDeletes = true;
    }
    await this.refreshCatalog();
  }

  async #tipIn(catalog: Catalog): Promise<BackupFile | undefined> {
    // Files that were copied back end before the next full backup. If the WAL still reaches them, continue from there to fill the
    // gap.
    const ends = this.isIncremental ? catalog.spans().slice(0, -1) : [];
    for (const { to } of ends.filter((span) => this.#window.isLost(span.to + 1))) {
      const file = catalog.files.findLast((one) => one.time === to && catalog.isRestorable(one));
      if (file !== undefined && (await this.#isInWal(file.to))) return file;
    }
    for (const file of catalog.files.toReversed()) {
      if (catalog.isRestorable(file) && (await this.#isInWal(file.to))) return file;
    }
    return undefined;
  }

  /** Whether the WAL passes through `point`, and still has every entry after it. */
  async #isInWal(point: Point): Promise<boolean> {
    const { ledger } = this.#deps.barrier;
    const index = indexOf(point);
    if (index <= (await this.#deps.barrier.read(adoptedAt))) return false;
    const hash = index + 1 < ledger.unbrokenFrom() ? undefined : await hashAt(ledger, index);
    return hash !== undefined && pointOf({ index, hash }) === point;
  }
}

/** The warning for a destination that denies the deletion of expired files. */
export function deleteDeniedText(denied: DeleteDenied): string {
  return `the destination denies deletes (${denied.message}), so expired files stay: remove them with a lifecycle rule`;
}
