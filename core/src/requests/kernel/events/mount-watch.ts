/**
 * Tracks the mounts whose engines send events, and tells its listener when all secrets at a path change at once, so that their
 * subscribers can be made to read again. It compares the mount table with what it has seen, so a disable, a move, an upgrade, a
 * recovery and a paths filter need no code of their own.
 */

import { intervalAfter } from '../../../base/budget.ts';
import { type Pace, paceOf } from '../../../base/pace.ts';
import type { Scope } from '../../../base/scope.ts';
import { ROOT as IDENTITY } from '../../../model/identity/keys.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import {
  type MountEntry,
  mountPrefix,
  mountRequestPath,
  parseMountPrefix,
} from '../../../model/mounts/mount.ts';
import { HELD_MOUNTS_KEY } from '../../../model/mounts/mount-set.ts';
import { partMountBy } from '../../../model/mounts/part-search.ts';
import { mountsIn, partOfKey } from '../../../model/mounts/stored-table.ts';
import { backendOf, findMount, mountByUuid } from '../../../model/mounts/table.ts';
import { eachMountInCluster } from '../../../model/mounts/walk.ts';
import type { EncodedRecord } from '../../../storage/ledger/ledger.ts';
import { decodeRecord } from '../../../storage/ledger/wal/record.ts';
import type { Core } from '../core.ts';
import { plaintextOf } from './committed-writes.ts';

export type MountListener = {
  /**
   * Reports that the secrets of `mount` were replaced or removed, or those of any mount if it is undefined. `sequence` is the
   * event sequence number of the last change of the mount table.
   */
  changed(mount: MountEntry | undefined, sequence: number): void;
  failed(error: unknown): void;
};

const ENGINE_TABLE = /^(?:shared|local)\/core\/mounts/;
/** An auth plugin may send events too. */
const AUTH_TABLE = /^(?:shared|local)\/core\/auth/;
const REMEMBERED_MAX = 10_000;
/** While mounts keep changing, scans take about this share of the time. */
const SCAN_SHARE = 1 / 9;

/** Watches the mount table. Mounts are identified by their storage prefixes. */
export class MountWatch {
  readonly #core: Core;
  readonly #scope: Scope;
  readonly #listener: MountListener;
  readonly #known = new Map<string, MountEntry>();
  /**
   * Prefixes that a lookup did not find among the mounts that this cluster serves. If such a mount appears, it may already have
   * data.
   */
  readonly #absent = new Set<string>();
  /** Mounts that are in the table, but not served on this cluster. */
  readonly #hidden = new Set<string>();
  /** Lookups since the last change of the table. */
  readonly #found = new Map<string, Promise<MountEntry | undefined>>();
  #sequence = 0;
  #state: 'first-scan' | 'scanning' | 'idle' = 'first-scan';

  constructor(core: Core, scope: Scope, listener: MountListener) {
    this.#core = core;
    this.#scope = scope;
    this.#listener = listener;
    scope.run(() => this.#scanUntilCurrent(), listener.failed);
  }

  /** Whether the commit changes the table, and so needs a `review`. */
  committed(keys: readonly string[], sequence: number): boolean {
    if (keys.some((key) => AUTH_TABLE.test(key))) this.#found.clear();
    if (!keys.some((key) => key === HELD_MOUNTS_KEY || ENGINE_TABLE.test(key))) return false;
    this.#found.clear();
    this.#sequence = sequence;
    if (this.#state === 'first-scan') this.#listener.changed(undefined, sequence);
    if (this.#state === 'idle') {
      this.#state = 'scanning';
      this.#scope.run(() => this.#scanUntilCurrent(), this.#listener.failed);
    }
    return true;
  }

  /**
   * Checks WAL entries for changes of the mount table. A mount may appear at a path and leave it between two scans, and only the
   * WAL entries show that.
   */
  async review(records: readonly EncodedRecord[], pace: Pace): Promise<void> {
    const { barrier, backends } = this.#core;
    for (const { bytes } of records) {
      for (const { key, value } of decodeRecord(bytes).ops) {
        if (value === undefined || !ENGINE_TABLE.test(partOfKey(key) ?? '')) continue;
        await pace();
        for (const mount of mountsIn(key, plaintextOf(barrier, key, value))) {
          const prefix = mountPrefix(mount);
          if (servesSamePaths(mount, this.#known.get(prefix)) || this.#hidden.has(prefix)) continue;
          if (!backendAt(backends, mount)?.events) continue;
          if (await this.#hasLeft(mount)) this.#listener.changed(mount, this.#sequence);
          await pace();
        }
      }
    }
  }

  /** Returns the mount with this prefix, or undefined unless this cluster serves it now. */
  find(prefix: string): Promise<MountEntry | undefined> {
    if (this.#found.size > REMEMBERED_MAX) this.#found.clear();
    return this.#found.getOrInsertComputed(prefix, () => this.#lookUp(prefix));
  }

  /**
   * As `find`, but also resolves the storage that a mount has outside its own prefix: the identity store, and the local data of a
   * shared mount.
   */
  async ownerOf(prefix: string): Promise<MountEntry | undefined> {
    if (prefix === IDENTITY) return (await this.#core.store.read((tx) => findMount(tx, 'identity/')))?.mount;
    return (await this.find(prefix)) ?? this.find(prefix.replace(/^local/, 'shared'));
  }

  async #hasLeft(mount: MountEntry): Promise<boolean> {
    const served = await this.find(mountPrefix(mount));
    if (served !== undefined) return !servesSamePaths(mount, served);
    if (!(await this.#core.store.read((tx) => partMountBy(tx, mount, 'uuid', mount.uuid)))) return true;
    if (this.#hidden.size > REMEMBERED_MAX) this.#hidden.clear();
    this.#hidden.add(mountPrefix(mount));
    return false;
  }

  async #lookUp(prefix: string): Promise<MountEntry | undefined> {
    const id = parseMountPrefix(prefix);
    const mount = await this.#core.store.read((tx) => mountByUuid(tx, id, id.uuid));
    if (mount === undefined) this.#noteAbsent(prefix);
    else if (backendAt(this.#core.backends, mount)?.events) this.#notePresent(mount);
    return mount;
  }

  async #scanUntilCurrent(): Promise<void> {
    const { clock, timers } = this.#core.env;
    for (let scanned = -1; scanned !== this.#sequence;) {
      // The commit may have brought a key that the barrier is about to load.
      if (this.#state !== 'first-scan') await timers.sleep(0, this.#scope.signal);
      scanned = this.#sequence;
      const begun = clock.monotonic();
      await this.#scan();
      this.#state = 'scanning';
      await timers.sleep(intervalAfter(clock.monotonic() - begun, SCAN_SHARE, 0), this.#scope.signal);
    }
    this.#state = 'idle';
  }

  async #scan(): Promise<void> {
    const { store, env, backends } = this.#core;
    const pace = paceOf(env);
    const unseen = new Set(this.#known.keys());
    for (const { name } of backends.filter(({ events }) => events)) {
      for await (const mount of eachMountInCluster(store, pace, 'mounts', { order: 'type', value: name })) {
        if (this.#scope.signal.aborted) return;
        unseen.delete(mountPrefix(mount));
        this.#notePresent(mount);
      }
    }
    for (const prefix of unseen) {
      await this.#lookUp(prefix);
      await pace();
    }
  }

  #notePresent(mount: MountEntry): void {
    const prefix = mountPrefix(mount);
    const before = this.#known.get(prefix);
    this.#known.set(prefix, mount);
    this.#hidden.delete(prefix);
    if (before === undefined) {
      const bringsData = this.#absent.delete(prefix) || mount.formerUuids !== undefined;
      if (bringsData) this.#listener.changed(mount, this.#sequence);
    } else if (!servesSamePaths(mount, before)) {
      for (const changedMount of [before, mount]) this.#listener.changed(changedMount, this.#sequence);
    }
  }

  #noteAbsent(prefix: string): void {
    const before = this.#known.get(prefix);
    this.#known.delete(prefix);
    if (this.#absent.size > REMEMBERED_MAX) this.#absent.clear();
    this.#absent.add(prefix);
    if (before !== undefined) this.#listener.changed(before, this.#sequence);
  }
}

/** Whether both serve their secrets at the same paths. */
function servesSamePaths(one: MountEntry, other: MountEntry | undefined): boolean {
  return (
    other !== undefined &&
    mountRequestPath(one) === mountRequestPath(other) &&
    backendOf(one) === backendOf(other)
  );
}
