/** What was written to some mounts after a snapshot, also after an earlier recovery of theirs. One pass over the WAL serves all. */

import type { WalReader } from '../../../backup/wal-since.ts';
import { assert } from '../../../base/assert.ts';
import type { Bytes } from '../../../base/bytes.ts';
import { Mutex } from '../../../base/mutex.ts';
import { namespaceId } from '../../../base/namespace.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import type { Later, LaterWrite, Recovery } from '../../../model/logical/recovery.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import { removedBy } from '../../../model/mounts/deletions.ts';
import { type MountEntry, uuidStem } from '../../../model/mounts/mount.ts';
import { mountsIn, partOfKey } from '../../../model/mounts/stored-table.ts';
import type { LogRecord } from '../../../storage/ledger/ledger.ts';
import type { Core } from '../../kernel/core.ts';
import type { Comparison } from './comparison.ts';

type Followed = {
  readonly recovery: Recovery | undefined;
  readonly writes: Map<string, LaterWrite[]>;
  /** By UUID, the ID of the namespace in which each began. */
  readonly homes: Map<string, string>;
  hasMoved: boolean;
};

export const WAL_IS_INCOMPLETE =
  'Neither the WAL nor an incremental backup has all writes since the snapshot, so later revocations and rotations are unknown.';

export const MOVED_AWAY = 'the mount was moved to another namespace after the snapshot';

const IN_MOUNT = /^\w+\/(?:logical|auth)\/([^/]+)\/(.+)$/s;
/** What one recovery may hold in memory, and what a write costs beside its value. */
const BYTES_MAX = 256 * 1024 * 1024;
const WRITE_BYTES = 256;

export class LaterWrites {
  readonly #comparison: Comparison;
  /** By the stem of the UUID. */
  readonly #followed = new Map<string, Followed>();
  /** UUIDs of the mounts whose deletion is ordered. */
  readonly #purged = new Set<string>();
  readonly #reading = new Mutex();
  readonly #reader: WalReader;
  #open: ReturnType<Core['barrier']['openerOf']>;
  #isKnown = true;
  #bytes = 0;

  constructor(comparison: Comparison, mounts: Iterable<MountEntry>) {
    const { core, snapshot } = comparison;
    this.#comparison = comparison;
    this.#reader = { position: snapshot, take: (record) => this.#take(record) };
    for (const mount of mounts) {
      this.#followed.set(uuidStem(mount.uuid), {
        recovery: backendAt(core.backends, mount)?.recovery,
        writes: new Map(),
        homes: new Map([[mount.uuid, namespaceId(mount.namespace)]]),
        hasMoved: false,
      });
    }
  }

  /** Up to the present. Refusal 400 when they are another tenant's, 413 for too many, 503 while a backup cannot be read. */
  async of(mount: MountEntry | undefined): Promise<Later> {
    if (mount === undefined) return { isKnown: true, writes: new Map() };
    const followed = this.#followed.get(uuidStem(mount.uuid));
    assert(followed !== undefined, 'the mounts of a recovery are followed from its start');
    await this.#reading.run(async () => {
      this.#isKnown &&= await this.#comparison.core.backups.walSince(this.#reader);
    });
    if (followed.hasMoved) throw badRequest(MOVED_AWAY);
    return { isKnown: this.#isKnown, writes: this.#isKnown ? followed.writes : new Map() };
  }

  async #take({ index, ops }: LogRecord): Promise<void> {
    await this.#comparison.pace();
    if (this.#bytes > BYTES_MAX)
      throw new Refusal(413, 'too much was written to the mount since the snapshot: load a later one');
    for (const { key, value } of ops) {
      if (value !== undefined && partOfKey(key) !== undefined)
        this.#seeMounts(mountsIn(key, await this.#plaintext(key, value)));
      const [, uuid = '', below = ''] = IN_MOUNT.exec(key) ?? [];
      const followed = this.#followed.get(uuidStem(uuid));
      if (followed === undefined || (value === undefined && this.#purged.has(uuid))) continue;
      const { recovery, writes } = followed;
      if (recovery?.omitted?.test(below) || !recovery?.followed?.some(([keys]) => keys.test(below))) continue;
      const known = writes.get(below) ?? [];
      // A change of the layout deletes an entry below one prefix and stores it below the other.
      const moved = known.at(-1)?.index === index ? known.pop() : undefined;
      known.push({ index, value: value ? await this.#plaintext(key, value) : moved?.value });
      writes.set(below, known);
      this.#bytes += WRITE_BYTES + (value?.length ?? 0);
    }
    for (const uuid of removedBy(ops)) this.#purged.add(uuid);
  }

  #seeMounts(mounts: readonly MountEntry[]): void {
    for (const { uuid, namespace } of mounts) {
      const followed = this.#followed.get(uuidStem(uuid));
      if (followed === undefined) continue;
      const home = followed.homes.get(uuid) ?? namespaceId(namespace);
      followed.homes.set(uuid, home);
      followed.hasMoved = home !== namespaceId(namespace);
      this.#purged.delete(uuid);
    }
  }

  async #plaintext(key: string, stored: Bytes): Promise<Bytes> {
    const known = this.#open?.(key, stored);
    if (known !== undefined) return known;
    const { barrier } = this.#comparison.core;
    this.#open = barrier.openerOf(await barrier.read((tx) => barrier.keyringToKeep(tx)));
    const value = this.#open?.(key, stored);
    if (value === undefined)
      throw new Refusal(500, 'the keys of this cluster do not decrypt a WAL entry since the snapshot');
    return value;
  }
}
