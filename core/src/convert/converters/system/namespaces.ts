/**
 * Converts namespaces from OpenBao. A parent lists its children, but the storage is not nested: each has its own below
 * `namespaces/<uuid>/`. `part` converts one API object unless the operator has excluded it; if that fails, it undoes the writes
 * and reports the path. `mustBeTaken` fails if a stored field is set and was never read.
 */
import { uuid } from '../../../base/ids.ts';
import { isNamespaceId, type Namespace, namespaceId, namespacePath } from '../../../base/namespace.ts';
import { checkNamespaceName } from '../../../model/namespaces/names.ts';
import { childNamespace, nameOf, namespaceById, storeNamespace } from '../../../model/namespaces/registry.ts';
import { createDefaultPolicies } from '../../../model/policy/policies.ts';
import { unlockKeyHash } from '../../../requests/system/namespaces/api-lock/lock.ts';
import { refuseMountAt } from '../../../requests/system/namespaces/create.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import type { SourceNamespace } from '../../contract/converter.ts';
import { type SourceStorage, Unconvertible } from '../../source/storage.ts';
import { jsonOf, Stored } from '../../source/stored.ts';
import { type MountRow, readMountRows } from './mount-rows.ts';
import type { TablesCall } from './mounts.ts';

export type NamespaceRow = {
  readonly namespace: Namespace;
  readonly prefix: string;
  readonly stored: Stored;
};

export const NAMESPACE_ROWS = 'core/namespaces/';
export const ARRIVES_LOCKED =
  'an operator had sealed the namespace, so it arrives locked; run "namespace unlock" with a root token';

/** Returns the direct children of the namespace whose storage begins at `prefix`. */
export async function childrenOf(source: SourceStorage, prefix: string): Promise<readonly NamespaceRow[]> {
  const rows: NamespaceRow[] = [];
  for (const name of await source.list(prefix + NAMESPACE_ROWS)) {
    const value = await source.get(prefix + NAMESPACE_ROWS + name);
    const stored = value && new Stored(jsonOf(value));
    if (stored?.text('uuid') !== name)
      throw new Unconvertible(
        'the namespaces are not stored as OpenBao stores them; for Vault Enterprise use "operator import"',
      );
    const namespace = { id: stored.text('id'), path: stored.text('path') };
    rows.push({ namespace, prefix: `namespaces/${name}/`, stored });
  }
  return rows;
}

/** Returns a namespace's descendants, as far as they can be read: a sealed namespace hides its children. */
export async function descendantsOf(
  source: SourceStorage,
  top: NamespaceRow,
): Promise<readonly NamespaceRow[]> {
  const found = new Map([[top.prefix, top]]);
  for (const prefix of found.keys()) {
    try {
      for (const child of await childrenOf(source, prefix)) found.set(child.prefix, child);
    } catch (error) {
      if (!(error instanceof Unconvertible)) throw error;
    }
  }
  return [...found.values()].slice(1);
}

/** Converts a namespace. Returns the rows of its mount tables, or undefined if it is left out. */
export async function convertNamespace(
  call: TablesCall,
  parent: SourceNamespace,
  row: NamespaceRow,
): Promise<readonly MountRow[] | undefined> {
  const { namespace, prefix, stored } = row;
  if (stored.flag('tainted')) {
    call.note(namespace.path, 'the namespace was being deleted, and is not restored');
    return undefined;
  }
  let mounts: readonly MountRow[] = [];
  const isConverted = await call.part(namespace.path, async () => {
    await checkIdAndPath(inNamespace(call.tx, parent.namespace), namespace);
    mounts = await readMountRows(call.env, call.source, prefix);
    await call.useFeature('namespaces');
    storeNamespace(call.tx, {
      ...namespace,
      parentId: namespaceId(parent.namespace),
      customMetadata: stored.pairs('custom_metadata'),
      lock: lockOf(call, row),
    });
    await createDefaultPolicies(inNamespace(call.tx, namespace));
    stored.mustBeTaken();
  });
  return isConverted ? mounts : undefined;
}

/** Validates a namespace's ID and path, which separate tenants and so are not taken on trust. `tx` is in the parent. */
async function checkIdAndPath(tx: Tx, namespace: Namespace): Promise<void> {
  const name = nameOf(namespace);
  checkNamespaceName(name);
  if (!isNamespaceId(namespace.id) || (await namespaceById(tx, namespace.id)))
    throw new Unconvertible('its ID is malformed, or belongs to another namespace');
  if (
    namespace.path !== `${namespacePath(tx.namespace)}${name}/` ||
    (await childNamespace(tx, tx.namespace, name))
  )
    throw new Unconvertible('its path is not directly below its parent, or belongs to another namespace');
  await refuseMountAt(tx, name);
}

/** Returns the hash of the unlock key if the namespace is locked. One that an operator had sealed is locked with a random key. */
function lockOf(call: TablesCall, { namespace, stored }: NamespaceRow): string | undefined {
  const [key, wasSealed] = [stored.text('unlock_key'), stored.flag('manually_sealed')];
  if (key !== '') return unlockKeyHash(call.env, key);
  if (!wasSealed) return undefined;
  call.note(namespace.path, ARRIVES_LOCKED);
  return unlockKeyHash(call.env, uuid(call.env.entropy));
}
