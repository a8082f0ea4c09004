/**
 * Splits a plugin's storage into local and shared entries, by the `local_storage` and `seal_wrap_storage` prefixes that it
 * declares. The mount stores both lists, because they apply before the plugin has started, and to code that runs no plugin.
 *
 * Local entries are stored below `local/`. An entry that was written before its path became local, for example by a migration,
 * stays among the shared entries until it is moved or rewritten. Only the cluster that writes shared data sees it there.
 */

import { type Bytes, EMPTY } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { sameJson } from '../../base/json.ts';
import type { SpecialPaths } from '../../base/plugins.ts';
import type { MountInstance } from '../../model/logical/instance.ts';
import { isWritable } from '../../model/mounts/layout.ts';
import { getFrozenJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { viewOf } from '../../storage/barrier/view.ts';
import { compareKeys } from '../../storage/engine/key-order.ts';
import { deleteEntry, getEntry, listEntries, putEntry, RAW_ENTRIES } from './entries.ts';

/** Prefixes of the plugin's keys. */
export type StoragePaths = { readonly local: readonly string[]; readonly keyMaterial: readonly string[] };

export const PATHS_KEY = 'paths';
export const LOCAL_ENTRIES = 'local/';

/** The limit for one transaction that moves entries. */
const MOVED_KEYS_MAX = 64;
const MOVED_BYTES_MAX = 512 * 1024;

export async function storedPaths(view: ReadTx): Promise<StoragePaths> {
  return (await getFrozenJson<StoragePaths>(view, PATHS_KEY)) ?? { local: [], keyMaterial: [] };
}

export function isBelow(prefixes: readonly string[], key: string): boolean {
  return prefixes.some((prefix) => key.startsWith(prefix));
}

/** The local and the shared entries of a mount, as the one tree that its plugin sees. */
export class PluginEntries {
  readonly #instance: MountInstance;
  #paths: StoragePaths;

  constructor(instance: MountInstance, stored: StoragePaths) {
    this.#instance = instance;
    this.#paths = stored;
  }

  /**
   * Records the plugin's declared paths, and returns whether they changed. A local path stays local, or another version of the
   * plugin would lose its entries.
   */
  declare({ localStorage, sealWrapStorage }: SpecialPaths): boolean {
    const prefixesOf = (patterns: readonly string[]) => patterns.map((one) => one.replace(/\*$/, ''));
    const before = this.#paths;
    this.#paths = {
      local: [...new Set([...before.local, ...prefixesOf(localStorage.filter((one) => one !== ''))])],
      keyMaterial: prefixesOf(sealWrapStorage),
    };
    return !sameJson(before, this.#paths);
  }

  /** Stores the declared paths, unless this cluster cannot write the mount's shared data. */
  async storePaths(tx: Tx): Promise<void> {
    if (await isWritable(tx, this.#instance)) putJson(await this.#instance.view(tx), PATHS_KEY, this.#paths);
  }

  async get(tx: ReadTx, key: string): Promise<Bytes | undefined> {
    const view = await this.#instance.view(tx);
    if (!this.#isLocal(key)) return getEntry(view, key);
    const value = await getEntry(viewOf(view, LOCAL_ENTRIES), key);
    return value ?? ((await isWritable(tx, this.#instance)) ? getEntry(view, key) : undefined);
  }

  async list(
    tx: ReadTx,
    prefix: string,
    page: Parameters<typeof listEntries>[2],
  ): Promise<readonly string[]> {
    const view = await this.#instance.view(tx);
    if (!this.#isLocal(prefix) && !this.#paths.local.some((path) => path.startsWith(prefix)))
      return listEntries(view, prefix, page);
    const shared = (await isWritable(tx, this.#instance))
      ? await listEntries(view, prefix, page)
      : (await listEntries(view, prefix, { after: page?.after ?? '' })).filter(
          (name) => !this.#isLocal(prefix + name),
        );
    const local = await listEntries(viewOf(view, LOCAL_ENTRIES), prefix, page);
    return [...new Set([...shared, ...local])].sort(compareKeys).slice(0, page?.limit);
  }

  async put(tx: Tx, env: Env, key: string, value: Bytes): Promise<void> {
    await putEntry(await this.#viewForWrite(tx, key), env, key, value);
  }

  async delete(tx: Tx, key: string): Promise<void> {
    await deleteEntry(await this.#viewForWrite(tx, key), key);
  }

  /** Moves some local entries out of the shared ones. False when none was left. */
  async moveLocal(tx: Tx, env: Env): Promise<boolean> {
    if (this.#paths.local.length === 0 || !(await isWritable(tx, this.#instance))) return false;
    const shared = viewOf(await this.#instance.view(tx), RAW_ENTRIES);
    for (const path of this.#paths.local) {
      const keys = await shared.scan(path, MOVED_KEYS_MAX);
      let bytes = 0;
      for (const key of keys) {
        const value = (await this.get(tx, key)) ?? EMPTY;
        await this.put(tx, env, key, value);
        bytes += value.length;
        if (bytes >= MOVED_BYTES_MAX) break;
      }
      if (keys.length > 0) return true;
    }
    return false;
  }

  async #viewForWrite(tx: Tx, key: string): Promise<Tx> {
    const view = await this.#instance.view(tx);
    if (!this.#isLocal(key)) return view;
    if ((await isWritable(tx, this.#instance)) && (await getEntry(view, key))) await deleteEntry(view, key);
    return viewOf(view, LOCAL_ENTRIES);
  }

  #isLocal(key: string): boolean {
    return isBelow(this.#paths.local, key);
  }
}
