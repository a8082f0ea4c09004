/**
 * The storage layout of a KV v2 mount's secrets:
 *   metadata/<path>        history (JSON)
 *   versions/<path>/<n>    document of version n (JSON)
 *   v1/<path>              documents written before the mount had versions
 *
 * A document below `v1/` is shown as version 1 of its secret, and turned into one by the first write to it.
 */

import type { Bytes } from '../../../base/bytes.ts';
import { Refusal } from '../../../base/refusal.ts';
import type { Context } from '../../../model/logical/context.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { backendOf } from '../../../model/mounts/table.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { compareKeys } from '../../../storage/engine/key-order.ts';
import { getDocument, listPrefix } from '../document.ts';
import { V1_PREFIX } from '../kv-v1/secret.ts';
import { type History, upgradedHistory } from './history.ts';
import { type LastChange, withLastChange } from './last-change.ts';

/** A mount's storage, and its mount table entry. */
export type MountStorage = { readonly view: Tx; readonly mount: MountEntry };

export const METADATA = 'metadata/';

export function versionKey(path: string, number: number): string {
  return `versions/${path}/${number}`;
}

export function parseVersionKey(key: string): { readonly path: string; readonly number: number } | undefined {
  const [, path, number] = /^versions\/(.+)\/(\d+)$/s.exec(key) ?? [];
  return path === undefined ? undefined : { path, number: Number(number) };
}

/** The history of the secret at `path`, or undefined when there is none. */
export async function loadHistory({ view, mount }: MountStorage, path: string): Promise<History | undefined> {
  const history = await getFrozenJson<History>(view, METADATA + path);
  if (history !== undefined || mount.versionedSince === undefined) return history;
  const old = await view.get(V1_PREFIX + path);
  return old === undefined ? undefined : upgradedHistory(mount.versionedSince);
}

/** Like `loadHistory`, for a caller that is going to write: an old document becomes version 1 first. */
export async function loadHistoryToChange(storage: MountStorage, path: string): Promise<History | undefined> {
  const { view, mount } = storage;
  const history = await loadHistory(storage, path);
  if (history === undefined || mount.versionedSince === undefined) return history;
  const old = await view.get(V1_PREFIX + path);
  if (old !== undefined) {
    view.put(versionKey(path, 1), old);
    view.delete(V1_PREFIX + path);
    storeHistory(storage, path, history);
  }
  return history;
}

export function storeHistory(
  { view }: MountStorage,
  path: string,
  history: History,
  change?: LastChange,
): void {
  putJson(view, METADATA + path, withLastChange(history, change));
}

/** The document of a version that is neither deleted nor destroyed. */
export async function loadVersion(
  call: MountStorage & Pick<Context, 'env' | 'request'>,
  path: string,
  number: number,
): Promise<Json | null> {
  const { view, mount } = call;
  const document = await getDocument(call, view, versionKey(path, number));
  if (document !== undefined) return document;
  const old =
    number === 1 && mount.versionedSince !== undefined
      ? await getDocument(call, view, V1_PREFIX + path)
      : undefined;
  // Metadata lacks its version only if storage was damaged and an operator accepted the loss.
  if (old === undefined) throw new Refusal(500, 'could not find version data');
  return old;
}

/** Stores the document of a version, as `encodeDocument` gave it. */
export function storeVersion({ view }: MountStorage, path: string, number: number, document: Bytes): void {
  view.put(versionKey(path, number), document);
}

/** Deletes the documents of versions, not their metadata. */
export function dropVersions({ view }: MountStorage, path: string, numbers: readonly number[]): void {
  for (const number of numbers) view.delete(versionKey(path, number));
}

/** Deletes a secret with all that belongs to it. */
export function dropSecret(storage: MountStorage, path: string, history: History): void {
  dropVersions(storage, path, Object.keys(history.versions).map(Number));
  storage.view.delete(METADATA + path);
}

/** Names directly below `path`, sorted. */
export async function listSecrets(
  { view, mount }: MountStorage,
  path: string,
  page: { readonly after?: string; readonly limit?: number },
): Promise<readonly string[]> {
  const names = await view.list(METADATA + listPrefix(path), page);
  if (mount.versionedSince === undefined) return names;
  const old = await view.list(V1_PREFIX + listPrefix(path), page);
  const merged = [...new Set([...names, ...old])].sort(compareKeys);
  return page.limit === undefined ? merged : merged.slice(0, page.limit);
}

/** Returns the prefixes under which a mount has one key for each secret, in key order. */
export function areasOf(mount: MountEntry): readonly string[] {
  if (backendOf(mount) === 'kv-v1') return [V1_PREFIX];
  return mount.versionedSince === undefined ? [METADATA] : [METADATA, V1_PREFIX];
}
