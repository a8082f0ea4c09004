/**
 * Which namespaces exist (docs/formats/namespaces.md). A lookup reads one entry for each level of its path, so their number
 * costs a request nothing.
 */

import { EMPTY } from '../../base/bytes.ts';
import { type Namespace, namespaceId, namespacePath } from '../../base/namespace.ts';
import { getFrozenJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { isNamespaceName } from './names.ts';

export type NamespaceEntry = Namespace & {
  readonly parentId: string;
  readonly customMetadata: Readonly<Record<string, string>>;
  /** Hex SHA-256 of the unlock key, while its API is locked. */
  readonly lock?: string | undefined;
  /** The namespace is being deleted. It serves nothing and its tokens are invalid. Its name stays taken until its mounts are gone. */
  readonly isDeleting?: true;
  /** The ID of the namespace in a snapshot that it was recovered from. */
  readonly originId?: string;
  /** Its ID in the snapshot of its last recovery, and that snapshot's WAL index and time. Releases before 0.5.0 do not record it. */
  readonly source?: { readonly id: string; readonly index: number; readonly time: number };
};

/** The namespaces that a path leads through, outermost first, and the path inside the last. */
export type Descent = { readonly chain: readonly NamespaceEntry[]; readonly rest: string };

export const NAMESPACES = 'shared/core/namespaces/';
export const CHILDREN = `${NAMESPACES}child/`;
export const IDS = `${NAMESPACES}id/`;
const DELETING = `${NAMESPACES}deleting/`;

/** Returns the child of `parent` with this name, which has no slash. */
export function childNamespace(
  tx: ReadTx,
  parent: Namespace | undefined,
  name: string,
): Promise<NamespaceEntry | undefined> {
  return getFrozenJson<NamespaceEntry>(tx, `${CHILDREN}${namespaceId(parent)}/${name}`);
}

/** Returns the names of the children of `parent`, sorted and without a slash. It includes those that are being deleted. */
export function childNames(
  tx: ReadTx,
  parent: Namespace | undefined,
  page?: Parameters<ReadTx['list']>[1],
): Promise<readonly string[]> {
  return tx.list(`${CHILDREN}${namespaceId(parent)}/`, page);
}

/** Follows the segments of `path` that end in a slash, from `from` down, as long as they name namespaces. */
export async function descend(tx: ReadTx, from: Namespace | undefined, path: string): Promise<Descent> {
  const chain: NamespaceEntry[] = [];
  let rest = path;
  for (let end = rest.indexOf('/'); end > 0; end = rest.indexOf('/')) {
    const name = rest.slice(0, end);
    const child = isNamespaceName(name) ? await childNamespace(tx, chain.at(-1) ?? from, name) : undefined;
    if (child === undefined) break;
    chain.push(child);
    rest = rest.slice(end + 1);
  }
  return { chain, rest };
}

/** `namespace` and its ancestors, outermost first; undefined when it is gone or being deleted. */
export async function liveChain(
  tx: ReadTx,
  namespace: Namespace | undefined,
): Promise<readonly NamespaceEntry[] | undefined> {
  const { chain } = await descend(tx, undefined, namespacePath(namespace));
  const last = chain.at(-1);
  return last?.id === namespace?.id && !last?.isDeleting ? chain : undefined;
}

export async function namespaceById(tx: ReadTx, id: string): Promise<NamespaceEntry | undefined> {
  const key = await getFrozenJson<string>(tx, IDS + id);
  return key === undefined ? undefined : getFrozenJson<NamespaceEntry>(tx, CHILDREN + key);
}

/** The descendants of `namespace`, parents first. One that `isWanted` refuses is skipped together with its descendants. */
export async function* eachDescendant(
  tx: ReadTx,
  namespace: Namespace | undefined,
  isWanted: (entry: NamespaceEntry) => boolean = () => true,
): AsyncGenerator<NamespaceEntry> {
  for (const name of await childNames(tx, namespace)) {
    const child = await childNamespace(tx, namespace, name);
    if (child === undefined || !isWanted(child)) continue;
    yield child;
    yield* eachDescendant(tx, child, isWanted);
  }
}

export function storeNamespace(tx: Tx, entry: NamespaceEntry): void {
  putJson(tx, CHILDREN + parentAndNameKey(entry), entry);
  putJson(tx, IDS + entry.id, parentAndNameKey(entry));
  if (entry.isDeleting) tx.put(DELETING + entry.id, EMPTY);
}

export function dropNamespace(tx: Tx, entry: NamespaceEntry): void {
  for (const key of [CHILDREN + parentAndNameKey(entry), IDS + entry.id, DELETING + entry.id]) tx.delete(key);
}

/** IDs of the namespaces that are being deleted. */
export function deletingIds(tx: ReadTx): Promise<readonly string[]> {
  return tx.list(DELETING);
}

/**
 * Whether `now` is the same namespace as `past`, which is from a snapshot, or was recovered from it. An equal path is not enough,
 * because another tenant may have reused the name.
 */
export function isSameTenant(past: NamespaceEntry, now: NamespaceEntry): boolean {
  if (now.id === past.id || now.originId === past.id) return true;
  return now.path === past.path && now.originId !== undefined && now.originId === past.originId;
}

/** Returns the ID that a namespace had in the snapshot of its last recovery, if that snapshot is not older than `snapshot`. */
export function sourceSince(
  { source }: NamespaceEntry,
  snapshot: { readonly index: number; readonly time: number },
): string | undefined {
  return source && snapshot.index <= source.index && snapshot.time <= source.time ? source.id : undefined;
}

/** The last segment of its path. */
export function nameOf({ path }: Namespace): string {
  return path.slice(path.lastIndexOf('/', path.length - 2) + 1, -1);
}

function parentAndNameKey(entry: NamespaceEntry): string {
  return `${entry.parentId}/${nameOf(entry)}`;
}
