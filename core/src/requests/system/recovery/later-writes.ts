/**
 * Collects the writes made after a snapshot to the mounts that are being recovered, so that a recovery does not undo later
 * revocations and rotations. One pass over the WAL serves all mounts. A recovered mount gets a new UUID with the same prefix (its
 * stem), so writes after an earlier recovery are found too. A family is a group of storage keys that a backend declares;
 * `needsLaterWrites` marks those whose recovery rule reads these writes. Writes made `elsewhere`, in another tenant's copy or in
 * a stranded set, are not copied, but their revocations count.
 */

import type { WalReader } from '../../../backup/wal-since.ts';
import { assert } from '../../../base/assert.ts';
import type { Bytes } from '../../../base/bytes.ts';
import { Mutex } from '../../../base/mutex.ts';
import {
  BUILTIN_TYPES,
  builtinUuid,
  isWithin,
  type Namespace,
  namespaceId,
  namespacePath,
  parseBuiltinUuid,
  sameNamespace,
} from '../../../base/namespace.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { ENTITIES } from '../../../model/identity/keys.ts';
import { familyOf, type KeyFamily, type KeyTable } from '../../../model/logical/key-table.ts';
import type { LaterWrite, WritesSinceSnapshot } from '../../../model/logical/recovery.ts';
import { SINGLETON_TYPES } from '../../../model/mounts/catalog.ts';
import { removedBy } from '../../../model/mounts/deletions.ts';
import { LocationHistory, type MountLocation, sameLocation } from '../../../model/mounts/location.ts';
import { type MountEntry, pathInNamespace, uuidStem } from '../../../model/mounts/mount.ts';
import { mountsIn, partOfKey } from '../../../model/mounts/stored-table.ts';
import {
  CHILDREN,
  descend,
  isSameTenant,
  type NamespaceEntry,
  nameOf,
  sourceSince,
} from '../../../model/namespaces/registry.ts';
import { restoreLinksAfter } from '../../../replication/dr/restores.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { logicalKey } from '../../../storage/barrier/namespace-view.ts';
import type { LogRecord, Position } from '../../../storage/ledger/ledger.ts';
import type { Core } from '../../kernel/core.ts';
import type { ReturningData } from '../../kernel/provenance.ts';
import { ReusedPolicies } from '../replication/put-back/reused-policies.ts';
import { keyTableOf } from '../storage-keys.ts';
import type { Comparison } from './comparison.ts';
import { ACCESS_CLASSES } from './later-changes.ts';
import { readStranded, undoneKeys, type WriteConsumer } from './stranded-writes.ts';
import { findLostRestriction } from './undone-snapshot.ts';
import { UsedPasscodes } from './used-passcodes.ts';

/** The data that the writes follow: a loaded snapshot, or the staged data of a restore. */
type Origin = Pick<Comparison, 'core' | 'past' | 'pace'> & {
  readonly snapshot: Position & { readonly time: number };
};

/** A write after the snapshot. `isStaged` means that a recovery wrote it, before the mount served requests. */
type Write = LaterWrite & {
  readonly uuid: string;
  readonly isStaged: boolean;
  /** Where only the last value is kept: the WAL entry of the first write that it replaces. */
  readonly firstIndex: number;
};

/** A later key or credential that a recovery copies too. */
export type CopiedWrite = Pick<ReturningData, 'origins'> & {
  readonly key: string;
  readonly index: number;
  readonly isKeyMaterial: boolean;
  /** An earlier recovery wrote it, as a copy of an older entry. */
  readonly isStaged: boolean;
};

/** A range of WAL indexes. `until` is Infinity if it has not ended. */
type WalRange = { readonly from: number; until: number };

/** A mount that an earlier recovery created from `original`. Its staging began at the WAL entry `from`. */
export type MountCopy = {
  readonly original: MountEntry;
  readonly from: number;
  /** Whether a key of the snapshot's mount holds a rule that the copy was created without. */
  readonly lacksRule: (key: string) => boolean;
};

/** A later write to an entry that grants access. */
export type RuleChange = Pick<Write, 'firstIndex' | 'value'> & {
  readonly mount: MountEntry;
  readonly key: string;
};

type TrackedMount = {
  /** The mount's entry in the snapshot. */
  readonly past: MountEntry;
  readonly keys: KeyTable | undefined;
  readonly writes: Map<string, Write[]>;
  readonly stranded: Map<string, LaterWrite[]>;
  /** Keys that decide access, with a later write that a restore has undone. */
  readonly undone: Set<string>;
  /** The UUIDs in `writes`. */
  readonly writers: Set<string>;
  /** The namespace in which each UUID of the mount first appeared. */
  readonly homes: Map<string, Namespace | undefined>;
  /** The UUIDs that have moved out of that namespace. */
  readonly moved: Set<string>;
  /**
   * When the mount was disabled or in another namespace. For the system mount of a namespace, when the namespace had the policies
   * and identities of an earlier time.
   */
  readonly absences: WalRange[];
  /** When an earlier recovery staged each UUID. */
  readonly stagings: Map<string, WalRange>;
  /**
   * The first `NAMES_MAX` keys of ordinary data that were written. For the system mount of a namespace, the paths of its mounts
   * and child namespaces.
   */
  readonly names: Set<string>;
  /** The mount's latest entry in the mount table. */
  last: MountEntry;
};

export const WAL_IS_INCOMPLETE =
  'Neither the WAL nor an incremental backup has all writes since the snapshot, so later revocations and rotations are unknown.';

export const MOVED_AWAY = 'the mount was moved to another namespace after the snapshot';

const USED_ELSEWHERE =
  'It was also recovered in another namespace. Passwords, keys and certificates that were written there are left out.';
const STRANDED = 'Revocations that a failover or a restore has stranded count too.';
const STRANDED_UNKNOWN =
  'A failover or a restore may have stranded revocations that are unknown here. They are applied once the former primary has rejoined.';

function noWrites(): WritesSinceSnapshot {
  return { isKnown: true, writes: new Map(), elsewhere: new Map(), notes: [] };
}

const IN_MOUNT = /^\w+\/(?:logical|auth)\/([^/]+)\/(.+)$/s;
/** Memory limit of one recovery, and the overhead that is counted for each write. */
const BYTES_MAX = 256 * 1024 * 1024;
const WRITE_BYTES = 256;
const NAMES_MAX = 10_000;
const QUOTA = /^\w+\/(?:core|logical\/[^/]+)\/quotas\//;

/** Thrown if a restore has discarded the encryption key of a WAL entry. */
class LostKey extends Error {}

/** Reads the WAL and the stranded sets on demand, and keeps the writes to the mounts given to its constructor. */
export class LaterWrites {
  /** The MFA passcodes used since the snapshot. Filled by `readAll`. */
  readonly passcodes: UsedPasscodes;
  /** The last value of each quota that was written, by its stored key. */
  readonly quotas: Map<string, Bytes> = new Map();
  /** The latest API lock of each namespace, by its ID in the snapshot. */
  readonly locks: Map<string, NamespaceEntry['lock']> = new Map();
  readonly reusedPolicies: ReusedPolicies;
  readonly #locations = new LocationHistory();
  readonly #comparison: Origin;
  /**
   * The tracked mounts, by UUID stem. A built-in mount is keyed by its type and namespace ID, once for each ID that the namespace
   * has had.
   */
  readonly #tracked = new Map<string, TrackedMount>();
  /** UUIDs of the mounts whose data is scheduled for deletion. */
  readonly #purged = new Set<string>();
  readonly #reading = new Mutex();
  readonly #reader: WalReader;
  #open: ReturnType<Core['barrier']['openerOf']>;
  #hasAllStranded: Promise<boolean> | undefined;
  /** Decrypts with the keys that a restore has removed from the keyring. */
  #openStranded: ReturnType<Core['barrier']['openerOf']>;
  /** Set once a restore has undone the snapshot: the mounts that were written to after it, whose two histories cannot be merged. */
  #forked: Set<TrackedMount> | undefined;
  /** The WAL index when this recovery started. Later entries may be its own writes. */
  readonly #startIndex: number;
  #links: ReturnType<typeof restoreLinksAfter> | undefined;
  #readingUndone: Promise<void> | undefined;
  #lacks: Promise<string | undefined> | undefined;
  #isKnown = true;
  #bytes = 0;

  constructor(comparison: Origin, mounts: Iterable<MountEntry>) {
    const { core, snapshot } = comparison;
    this.passcodes = new UsedPasscodes(core.env);
    this.reusedPolicies = new ReusedPolicies(core, { position: async () => snapshot, time: snapshot.time });
    this.#comparison = comparison;
    this.#startIndex = core.barrier.ledger.head().index;
    this.#reader = {
      position: snapshot,
      take: (record) => this.#applyWalEntry(record),
      useKeyring: (kept) => {
        this.#openStranded = core.barrier.openerOf(kept);
      },
      rewind: () => {
        this.#forked ??= new Set();
        this.#purged.clear();
      },
    };
    for (const mount of mounts) {
      this.#tracked.set(trackingKeyOf(mount), {
        past: mount,
        keys: keyTableOf(core.backends, mount),
        writes: new Map(),
        stranded: new Map(),
        homes: new Map([[mount.uuid, mount.namespace]]),
        undone: new Set(),
        writers: new Set(),
        moved: new Set(),
        absences: [],
        stagings: new Map(),
        names: new Set(),
        last: mount,
      });
    }
  }

  /**
   * Returns the writes to `mount` from the snapshot to the present. Throws Refusal 400 if they are another tenant's, 413 for too
   * many, or 503 while a backup or a stranded set cannot be read.
   */
  async of(mount: MountEntry | undefined, target: MountEntry): Promise<WritesSinceSnapshot> {
    if (mount === undefined) return noWrites();
    const tracked = this.#trackedOf(mount);
    assert(tracked !== undefined, 'the mounts of a recovery are followed from its start');
    const hasAllStranded =
      !tracked.keys?.families.some((family) => mayRevoke(mount, family)) || (await this.#readStranded());
    const isKnown = (await this.readWal()) && !this.#forked?.has(tracked);
    if (tracked.moved.size > 0) throw badRequest(MOVED_AWAY);
    const { writes, elsewhere: ofCopies } = isKnown ? writesFor(tracked, mount, target) : noWrites();
    const elsewhere = new Map(ofCopies);
    for (const [key, lost] of tracked.stranded) elsewhere.set(key, [...(ofCopies.get(key) ?? []), ...lost]);
    const notes = [
      ...(ofCopies.size > 0 ? [USED_ELSEWHERE] : []),
      ...(tracked.stranded.size > 0 ? [STRANDED] : []),
      ...(hasAllStranded ? [] : [STRANDED_UNKNOWN]),
    ];
    return { isKnown, writes, elsewhere, notes };
  }

  /** Returns the writes to `mount` that `readWal` has read, also those that a restore has undone. */
  writesTo(mount: MountEntry): WritesSinceSnapshot['writes'] | undefined {
    const tracked = this.#trackedOf(mount);
    return tracked && writesFor(tracked, mount, mount).writes;
  }

  /** Reads the revocations that former primaries have stranded. Returns those of each mount. Throws like `of`. */
  async readLostRevocations(): Promise<(mount: MountEntry) => WritesSinceSnapshot['elsewhere'] | undefined> {
    await readStranded(
      this.#comparison.core,
      (key) => this.#revocationConsumerFor(key),
      ({ cause }) => cause !== 'restore',
    );
    return (mount) => this.#trackedOf(mount)?.stranded;
  }

  /** Describes a restriction that protected the snapshot's data and that a failover or restore has lost, if there is one. */
  lacks(comparison: Comparison): Promise<string | undefined> {
    this.#lacks ??= findLostRestriction(comparison);
    return this.#lacks;
  }

  /** Whether `of` has read one unbroken history since the snapshot. */
  get isKnown(): boolean {
    return this.#isKnown && this.#forked === undefined;
  }

  /** Whether the mount has moved to another namespace for good. `now` is what has become of it, unless it was disabled. */
  hasLeft(mount: MountEntry, now: MountEntry | undefined): boolean {
    const moved = [...(this.#trackedOf(mount)?.moved ?? [])];
    return now ? moved.includes(now.uuid) : moved.length > 0;
  }

  /** Whether the mount, or a mount that was recovered from it, has been at another location, as far as `of` has read. */
  hasMoved(mount: MountEntry): boolean {
    const uuids = this.#trackedOf(mount)?.homes.keys() ?? [];
    return [...uuids].some((uuid) =>
      this.#locations.during(uuid, mount, 0).some((one) => !sameLocation(one, mount)),
    );
  }

  /**
   * Yields the later writes of keys and credentials that a recovery copies, with where their mount was at the time. `later` is
   * what `of` returned for `mount`.
   */
  *copiedWrites(mount: MountEntry, later: WritesSinceSnapshot): Generator<CopiedWrite> {
    const tracked = this.#trackedOf(mount);
    for (const key of later.writes.keys()) {
      const family = familyOf(tracked?.keys, key);
      if (!family?.needsLaterWrites || !ACCESS_CLASSES.includes(family.class)) continue;
      const own = new Set(later.writes.get(key));
      const writes = (tracked?.writes.get(key) ?? []).filter((write) => own.has(write));
      for (const [at, { uuid, index, value, isStaged }] of writes.entries()) {
        if (value === undefined) continue;
        const until = writes[at + 1]?.index;
        // `of` keeps only the writes of the same tenant, whose namespace may have had other IDs.
        const origins = this.#locations
          .during(uuid, uuid === mount.uuid ? mount : undefined, index, until)
          .map((origin) =>
            namespacePath(origin.namespace) === namespacePath(mount.namespace) && this.#isHome(mount, origin)
              ? { ...origin, namespace: mount.namespace }
              : origin,
          );
        yield { key, index, origins, isStaged, isKeyMaterial: family.class === 'key-material' };
      }
    }
  }

  /** Yields the later changes of the rules that govern `mount`. */
  *ruleChanges(mount: MountEntry): Generator<RuleChange> {
    for (const { past, keys, writes } of this.#governing(mount))
      for (const [key, all] of writes)
        if (isRule(past, familyOf(keys, key)))
          for (const { firstIndex, value } of all) yield { mount: past, key, firstIndex, value };
  }

  /** Yields the later absences of the other mounts whose rules govern `mount`. */
  *absences(mount: MountEntry): Generator<Readonly<WalRange> & { readonly absent: MountEntry }> {
    for (const { past, absences } of this.#governing(mount))
      if (past.uuid !== mount.uuid) for (const absence of absences) yield { ...absence, absent: past };
  }

  /** Yields the later copies of the mounts whose rules govern `mount`. A copy of an earlier time lacks rules without deleting them. */
  *copies(mount: MountEntry): Generator<MountCopy> {
    for (const { past, keys, writes, homes, stagings } of this.#governing(mount))
      for (const [uuid, { from, until }] of stagings) {
        const isAtHome = namespacePath(homes.get(uuid)) === namespacePath(past.namespace);
        if (!homes.has(uuid) || !(isAtHome || past.uuid === mount.uuid)) continue;
        const lacksRule = (key: string) =>
          isRule(past, familyOf(keys, key)) &&
          !writes.get(key)?.some((write) => write.uuid === uuid && write.firstIndex <= until);
        yield { original: past, from, lacksRule };
      }
  }

  /** Returns `mount` for its roles, and the mounts of the policies, identities and logins that are recovered with it. */
  #governing(mount: MountEntry): readonly TrackedMount[] {
    return [...new Set(this.#tracked.values())].filter(
      ({ past }) =>
        past.uuid === mount.uuid || (grantsAccess(past) && isWithin(mount.namespace, past.namespace)),
    );
  }

  #trackedOf(mount: MountEntry): TrackedMount | undefined {
    return this.#tracked.get(trackingKeyOf(mount));
  }

  #isHome(mount: MountEntry, { namespace }: MountLocation): boolean {
    const homes = this.#trackedOf(mount)?.homes.values() ?? [];
    return [...homes].some((home) => sameNamespace(home, namespace));
  }

  /** A mount of the snapshot with its last path and settings, as far as `of` has read. */
  lastOf(mount: MountEntry): MountEntry {
    return this.#trackedOf(mount)?.last ?? mount;
  }

  /** Returns the data keys that were written in the mount after the snapshot. See `TrackedMount.names`. */
  namesOf(mount: MountEntry): Iterable<string> {
    return this.#trackedOf(mount)?.names ?? [];
  }

  /** Returns the mount's access-related keys that had a later write which a restore has undone. */
  async undoneOf(mount: MountEntry): Promise<Iterable<string>> {
    this.#readingUndone ??= this.#readUndone();
    await this.#readingUndone;
    return this.#trackedOf(mount)?.undone ?? [];
  }

  /** Reads all writes up to the present. Returns false if some are unknown. */
  async readAll(): Promise<boolean> {
    const hasAllStranded = await this.#readStranded();
    return (await this.readWal()) && hasAllStranded;
  }

  /** Reads the WAL up to the present. Returns false if a part of it is gone. */
  readWal(): Promise<boolean> {
    return this.#reading.run(async () => {
      this.#isKnown &&= await this.#comparison.core.backups.walSince(this.#reader).catch((error: unknown) => {
        if (error instanceof LostKey) return false;
        throw error;
      });
      return this.#isKnown;
    });
  }

  #readStranded(): Promise<boolean> {
    this.#hasAllStranded ??= readStranded(
      this.#comparison.core,
      (key) => this.passcodes.takerOf(key) ?? this.#revocationConsumerFor(key),
    );
    return this.#hasAllStranded;
  }

  async #readUndone(): Promise<void> {
    const { core, snapshot, pace } = this.#comparison;
    for await (const key of undoneKeys(core, snapshot.index)) {
      await pace();
      const { tracked, below } = this.#locate(key);
      const family = familyOf(tracked?.keys, below);
      if (!tracked || !family || !ACCESS_CLASSES.includes(family.class) || tracked.undone.has(below))
        continue;
      this.#checkSizeLimit();
      tracked.undone.add(below);
      this.#bytes += WRITE_BYTES;
    }
  }

  #revocationConsumerFor(key: string): WriteConsumer | undefined {
    const { tracked, below } = this.#locate(key);
    if (tracked === undefined || !mayRevoke(tracked.past, familyOf(tracked.keys, below))) return undefined;
    return (value, index) => {
      this.#checkSizeLimit();
      tracked.stranded.getOrInsert(below, []).push({ index, value, isStranded: true });
      this.#bytes += WRITE_BYTES + (value?.length ?? 0);
    };
  }

  #checkSizeLimit(): void {
    if (this.#bytes > BYTES_MAX)
      throw new Refusal(413, 'too much was written to the mount since the snapshot: load a later one');
  }

  async #applyWalEntry({ index, ops }: LogRecord): Promise<void> {
    await this.#comparison.pace();
    this.#checkSizeLimit();
    for (const { key, value } of ops) {
      if (value !== undefined) this.passcodes.takerOf(key)?.(await this.#plaintext(key, value), index);
      if (value !== undefined && partOfKey(key) !== undefined)
        this.#recordMounts(index, mountsIn(key, await this.#plaintext(key, value)));
      if (value !== undefined && key.startsWith(CHILDREN))
        await this.#recordNamespace(index, parseJsonEntry(await this.#plaintext(key, value)));
      if (value !== undefined && QUOTA.test(key)) this.quotas.set(key, await this.#plaintext(key, value));
      const { tracked, uuid, below } = this.#locate(key);
      if (tracked === undefined || (value === undefined && this.#purged.has(uuid))) continue;
      const { keys, writes, homes } = tracked;
      const family = familyOf(keys, below);
      const isOwnData = family?.class === 'data' && !family.needsLaterWrites && uuid === tracked.last.uuid;
      if (isOwnData && value !== undefined) addName(tracked, below);
      if (family === undefined || !(family.needsLaterWrites || ACCESS_CLASSES.includes(family.class)))
        continue;
      if (this.#forked && index <= this.#startIndex && !(await this.#isKeptByRestore(index)))
        this.#forked.add(tracked);
      const known = writes.get(below) ?? [];
      // A storage layout migration deletes an entry under one prefix and stores it under another, in one WAL entry.
      const last = known.at(-1);
      const moved = last?.index === index && last.uuid === uuid ? known.pop() : undefined;
      // A login may rewrite its entity, and each write of a large group is large. Keep only their last values.
      const isOutdated = !moved && value && last?.value && last.uuid === uuid;
      const outdated =
        isOutdated && (!family.needsLaterWrites || below.startsWith(ENTITIES)) ? known.pop() : undefined;
      if (outdated) this.#bytes -= WRITE_BYTES + (outdated.value?.length ?? 0);
      known.push({
        index,
        firstIndex: outdated?.firstIndex ?? index,
        uuid,
        isStaged: !homes.has(uuid),
        value: value ? await this.#plaintext(key, value) : moved?.value,
      });
      writes.set(below, known);
      tracked.writers.add(uuid);
      this.#bytes += WRITE_BYTES + (value?.length ?? 0);
    }
    for (const uuid of removedBy(ops)) {
      this.#purged.add(uuid);
      // A recovery also schedules the deletion of its staged data, under a UUID that is not yet mounted.
      const tracked = this.#tracked.get(uuidStem(uuid));
      if (tracked?.homes.has(uuid)) recordPresence(tracked, index, false);
      else if (!tracked?.stagings.has(uuid))
        tracked?.stagings.set(uuid, { from: index, until: Number.POSITIVE_INFINITY });
    }
  }

  /** Such a WAL entry only repeats what the undone history has too. */
  async #isKeptByRestore(index: number): Promise<boolean> {
    const { core, snapshot } = this.#comparison;
    this.#links ??= core.barrier.read((tx) => restoreLinksAfter(tx, snapshot.index));
    return (await this.#links).some(({ resumed, keptTo = 0 }) => resumed.index < index && index <= keptTo);
  }

  /** Returns the tracked mount that owns a storage key, and the key relative to that mount. */
  #locate(key: string): {
    readonly tracked: TrackedMount | undefined;
    readonly uuid: string;
    readonly below: string;
  } {
    const { owner, uuid, below } = locateKey(key);
    const tracked = this.#tracked.get(owner);
    return { tracked, uuid: uuid ?? tracked?.homes.keys().next().value ?? '', below };
  }

  /**
   * Records a write to a namespace entry. A namespace that was recovered under its own name counts as the snapshot's namespace.
   * Entries removed by its deletion do not count as revocations.
   */
  async #recordNamespace(index: number, now: NamespaceEntry): Promise<void> {
    addName(this.#tracked.get(`system ${now.parentId}`), `${nameOf(now)}/`);
    const past = (await descend(this.#comparison.past, undefined, now.path)).chain.at(-1);
    if (past?.path !== now.path || !isSameTenant(past, now)) return;
    this.locks.set(past.id, now.lock);
    const system = this.#tracked.get(`system ${past.id}`);
    const sourceId = sourceSince(now, this.#comparison.snapshot);
    const isAsLate =
      now.id === past.id || (sourceId !== undefined && this.#tracked.get(`system ${sourceId}`) === system);
    if (system && !isAsLate) recordPresence(system, index, false);
    for (const type of BUILTIN_TYPES) {
      const [tracked, uuid] = [this.#tracked.get(`${type} ${past.id}`), builtinUuid(type, now.id)];
      if (tracked === undefined) continue;
      this.#tracked.set(`${type} ${now.id}`, tracked);
      tracked.homes.set(uuid, now);
      if (now.isDeleting) this.#purged.add(uuid);
      else this.#purged.delete(uuid);
    }
  }

  #recordMounts(index: number, mounts: readonly MountEntry[]): void {
    for (const mount of mounts) {
      const { uuid, namespace } = mount;
      addName(this.#tracked.get(`system ${namespaceId(namespace)}`), pathInNamespace(mount));
      const tracked = this.#tracked.get(uuidStem(uuid));
      if (tracked === undefined) continue;
      this.#locations.see(index, mount);
      const { homes, moved } = tracked;
      const isAtHome = namespacePath(namespace) === namespacePath(tracked.last.namespace);
      if (isAtHome) tracked.last = mount;
      // A copy in another namespace leaves the original where it is.
      if (uuid === tracked.last.uuid) recordPresence(tracked, index, isAtHome);
      const staging = tracked.stagings.get(uuid);
      if (staging) staging.until = Math.min(staging.until, index);
      if (!homes.has(uuid)) homes.set(uuid, namespace);
      if (sameNamespace(homes.get(uuid), namespace)) moved.delete(uuid);
      else moved.add(uuid);
      this.#purged.delete(uuid);
    }
  }

  async #plaintext(key: string, stored: Bytes): Promise<Bytes> {
    const known = this.#open?.(key, stored) ?? this.#openStranded?.(key, stored);
    if (known !== undefined) return known;
    const { barrier } = this.#comparison.core;
    this.#open = barrier.openerOf(await barrier.read((tx) => barrier.keyringToKeep(tx)));
    const value = this.#open?.(key, stored);
    if (value !== undefined) return value;
    const restores = await barrier.read((tx) => restoreLinksAfter(tx, this.#reader.position.index));
    if (restores.length > 0) throw new LostKey();
    throw new Refusal(500, 'the keys of this cluster do not decrypt a WAL entry since the snapshot');
  }
}

/** Whether a stranded write to the family may have ended a credential, as that of a user does with a password. */
export function mayRevoke({ table }: Pick<MountEntry, 'table'>, family: KeyFamily | undefined): boolean {
  return (
    family !== undefined &&
    (family.revokes || (table === 'auth' && family.isLogin && family.class === 'credential'))
  );
}

function grantsAccess({ table, type }: MountEntry): boolean {
  return table === 'auth' || SINGLETON_TYPES.has(type);
}

/** Whether the entries of a family say who may do what: roles, policies, identities and logins. */
function isRule(mount: MountEntry, family: KeyFamily | undefined): boolean {
  return (
    family?.class === 'grant' || (grantsAccess(mount) && family?.class === 'credential' && !family.revokes)
  );
}

function addName(tracked: TrackedMount | undefined, name: string): void {
  if (tracked !== undefined && tracked.names.size < NAMES_MAX) tracked.names.add(name);
}

/** Begins or ends an absence at the WAL entry `index`, unless the mount is already in that state. */
function recordPresence({ absences }: TrackedMount, index: number, isPresent: boolean): void {
  const last = absences.at(-1);
  const open = last?.until === Number.POSITIVE_INFINITY ? last : undefined;
  if (isPresent && open) open.until = index;
  if (!isPresent && !open) absences.push({ from: index, until: Number.POSITIVE_INFINITY });
}

/** Returns the `trackingKeyOf` the mount that owns a storage key, its UUID if the key has one, and the key relative to it. */
export function locateKey(key: string): {
  readonly owner: string;
  readonly uuid?: string;
  readonly below: string;
} {
  const [, uuid, below] = IN_MOUNT.exec(key) ?? [];
  // No item of the root namespace's other built-in mounts reads later writes.
  if (uuid === undefined || below === undefined)
    return { owner: /^\w+\/identity\//.test(key) ? `identity ${namespaceId(undefined)}` : '', below: key };
  const builtin = parseBuiltinUuid(uuid) && logicalKey(key);
  return builtin
    ? { owner: `${builtin.mount} ${builtin.id}`, uuid, below: builtin.key }
    : { owner: uuidStem(uuid), uuid, below };
}

/** Names a mount in a way that its recovery does not change. */
export function trackingKeyOf({ type, uuid, namespace }: MountEntry): string {
  return SINGLETON_TYPES.has(type) ? `${type} ${namespaceId(namespace)}` : uuidStem(uuid);
}

/**
 * Splits the writes into those that apply to this recovery and those made `elsewhere`. A namespace that was recovered under
 * another name may have another owner, so its writes are not copied.
 */
function writesFor(
  { writes, writers, homes }: TrackedMount,
  source: MountEntry,
  target: MountEntry,
): Pick<WritesSinceSnapshot, 'writes' | 'elsewhere'> {
  const isOwn = (uuid: string) =>
    homes.has(uuid) &&
    (namespacePath(homes.get(uuid)) === namespacePath(source.namespace) ||
      sameNamespace(homes.get(uuid), target.namespace));
  const only = (fits: (write: Write) => boolean) =>
    new Map(
      [...writes].map(([key, all]) => [key, all.filter(fits)] as const).filter(([, some]) => some.length > 0),
    );
  if ([...writers].every(isOwn)) return { writes, elsewhere: new Map() };
  return {
    writes: only(({ uuid }) => isOwn(uuid)),
    elsewhere: only(({ uuid, isStaged }) => !isOwn(uuid) && !isStaged),
  };
}
