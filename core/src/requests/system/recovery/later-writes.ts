/** What was written to some mounts after a snapshot, also after an earlier recovery of theirs. One pass over the WAL serves all. */

import type { WalReader } from '../../../backup/wal-since.ts';
import { assert } from '../../../base/assert.ts';
import type { Bytes } from '../../../base/bytes.ts';
import { Mutex } from '../../../base/mutex.ts';
import { type Namespace, namespacePath, sameNamespace } from '../../../base/namespace.ts';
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
  readonly writes: Map<string, (LaterWrite & { readonly uuid: string })[]>;
  /** By UUID, the namespace in which each began. */
  readonly homes: Map<string, Namespace | undefined>;
  /** UUIDs of those that have left it. */
  readonly moved: Set<string>;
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
        homes: new Map([[mount.uuid, mount.namespace]]),
        moved: new Set(),
      });
    }
  }

  /** Up to the present. Refusal 400 when they are another tenant's, 413 for too many, 503 while a backup cannot be read. */
  async of(mount: MountEntry | undefined, target: MountEntry): Promise<Later> {
    if (mount === undefined) return { isKnown: true, writes: new Map() };
    const followed = this.#followed.get(uuidStem(mount.uuid));
    assert(followed !== undefined, 'the mounts of a recovery are followed from its start');
    await this.#reading.run(async () => {
      this.#isKnown &&= await this.#comparison.core.backups.walSince(this.#reader);
    });
    if (followed.moved.size > 0) throw badRequest(MOVED_AWAY);
    return {
      isKnown: this.#isKnown,
      writes: this.#isKnown ? writesFor(followed, [mount, target]) : new Map(),
    };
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
      known.push({ index, uuid, value: value ? await this.#plaintext(key, value) : moved?.value });
      writes.set(below, known);
      this.#bytes += WRITE_BYTES + (value?.length ?? 0);
    }
    for (const uuid of removedBy(ops)) this.#purged.add(uuid);
  }

  #seeMounts(mounts: readonly MountEntry[]): void {
    for (const { uuid, namespace } of mounts) {
      const followed = this.#followed.get(uuidStem(uuid));
      if (followed === undefined) continue;
      const { homes, moved } = followed;
      if (!homes.has(uuid)) homes.set(uuid, namespace);
      if (sameNamespace(homes.get(uuid), namespace)) moved.delete(uuid);
      else moved.add(uuid);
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

/** A namespace that was recovered under another name may have another owner, whose keys stay there. */
function writesFor({ recovery, writes, homes }: Followed, mounts: readonly MountEntry[]): Later['writes'] {
  const paths = mounts.map(({ namespace }) => namespacePath(namespace));
  const isOwn = (uuid: string) => homes.has(uuid) && paths.includes(namespacePath(homes.get(uuid)));
  if (!recovery?.followsKeys || [...homes.keys()].every(isOwn)) return writes;
  return new Map([...writes].map(([key, all]) => [key, all.filter(({ uuid }) => isOwn(uuid))] as const));
}
