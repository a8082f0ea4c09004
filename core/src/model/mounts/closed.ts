/**
 * Closed items: data that a migration from Vault or OpenBao (the source) could not convert. It is stored for operators to
 * inspect, and is never served (docs/formats/closed-items.md).
 *
 * No access decision reads a closed item. Whatever its absence would allow is refused by a substitute that the conversion wrote,
 * such as a disabled entity, or by a mount that is marked as closed. So deleting one grants nothing, and a performance secondary
 * needs no copy.
 */
import { type Bytes, toHex, utf8 } from '../../base/bytes.ts';
import type { Crypto } from '../../base/crypto.ts';
import { ENTRY_BYTES_MAX } from '../../base/limits.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { notRegistered, type PluginId, resolvePlugin, withPin } from './external-plugins.ts';
import { type MountEntry, publicType } from './mount.ts';

/** `path` is relative to the root namespace, as it was on the source. */
export type ClosedItem = { readonly path: string; readonly reason: string };

/** The mount type of a lease that no engine can revoke. No backend has this type, so none misreads its data. */
export const UNCONVERTED = 'unconverted';
export const CLOSED_MOUNT = 'this mount is closed, because it could not be fully converted (see sys/closed)';
export const CLOSED_LEASE = 'its engine or configuration could not be converted (see sys/closed)';
export const CLOSED_REVOCATION: string = `${CLOSED_LEASE}: revoke the secret manually, and remove the lease with sys/leases/revoke-force`;

const ITEMS = 'local/core/closed/items/';
const ENTRIES = 'local/core/closed/entries/';
const ID_BYTES = 16;
const DELETE_KEYS_MAX = 500;

/** The mount's type as clients know it. Terraform would replace a mount whose type has changed. */
export function shownType(mount: MountEntry): string {
  return mount.typeAlias ?? publicType(mount);
}

/** Returns why the plugin of a mount or database connection cannot run, if it is not registered yet. */
export async function whyUnregistered(tx: ReadTx, id: PluginId | undefined): Promise<string | undefined> {
  if (id === undefined || (await resolvePlugin(tx, id)) !== undefined) return undefined;
  return notRegistered(await withPin(tx, id));
}

export async function hasClosedItem(tx: ReadTx, crypto: Crypto, path: string): Promise<boolean> {
  return (await tx.get(ITEMS + idOf(crypto, path))) !== undefined;
}

export async function putClosedItem(tx: Tx, crypto: Crypto, item: ClosedItem): Promise<void> {
  if (!(await hasClosedItem(tx, crypto, item.path))) putJson(tx, ITEMS + idOf(crypto, item.path), item);
}

/** Keeps an entry of the source with the item at `path`. Its key and its value may have any size. */
export function putClosedEntry(tx: Tx, crypto: Crypto, path: string, key: string, value: Bytes): void {
  const head = `${ENTRIES}${idOf(crypto, path)}/${idOf(crypto, key)}`;
  const pieces = Math.ceil(value.length / ENTRY_BYTES_MAX);
  putJson(tx, head, { key, pieces });
  for (let n = 0; n < pieces; n++)
    tx.put(`${head}/${n}`, value.slice(n * ENTRY_BYTES_MAX, (n + 1) * ENTRY_BYTES_MAX));
}

export async function closedItems(
  tx: ReadTx,
  after: string,
  limit: number,
): Promise<readonly (ClosedItem & { readonly id: string })[]> {
  const items = [];
  for (const key of await tx.scan(ITEMS, limit, after === '' ? undefined : ITEMS + after)) {
    const item = await getJson<ClosedItem>(tx, key);
    if (item !== undefined) items.push({ id: key.slice(ITEMS.length), ...item });
  }
  return items;
}

/**
 * Deletes one batch of an item's entries, and returns true while more are left. The item stays listed until its last entry is
 * gone.
 */
export async function deleteSomeOfClosedItem(tx: Tx, id: string): Promise<boolean> {
  const keys = await tx.scan(`${ENTRIES}${id}/`, DELETE_KEYS_MAX);
  for (const key of keys) tx.delete(key);
  if (keys.length < DELETE_KEYS_MAX) tx.delete(ITEMS + id);
  return keys.length === DELETE_KEYS_MAX;
}

function idOf(crypto: Crypto, name: string): string {
  return toHex(crypto.sha256(utf8(name)).subarray(0, ID_BYTES));
}
