/** Resolves the namespace that a request names in its path or in a field. */

import { trimSlashes } from '@holdfast/api/text';
import { namespacePath } from '../../../base/namespace.ts';
import { SHARED_SUBJECT, type Subject, subjectOfMounts } from '../../../model/logical/subject.ts';
import { builtinMount, holdsNamespace } from '../../../model/mounts/builtin.ts';
import { conflictingMount } from '../../../model/mounts/table.ts';
import { descend, type NamespaceEntry } from '../../../model/namespaces/registry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';

function folderOf(given: string): string {
  const bare = trimSlashes(given);
  return bare === '' ? '' : `${bare}/`;
}

/**
 * Normalizes the `namespace` field, with which a caller asks about its rights in a descendant namespace. Returns a relative path
 * with a trailing slash, or ''.
 */
export function descendantNamed(given: string): string {
  return folderOf(given.replace(/^\/*root(?:\/|$)/, ''));
}

async function storedAt(tx: ReadTx, given: string): Promise<NamespaceEntry | undefined> {
  const { chain, rest } = await descend(tx, undefined, namespacePath(tx.namespace) + folderOf(given));
  return rest === '' ? chain.at(-1) : undefined;
}

/** A descendant of the namespace of `tx`, or for '' that one itself; undefined unless this cluster serves it. */
export async function namespaceAt(tx: ReadTx, given: string): Promise<NamespaceEntry | undefined> {
  const entry = await storedAt(tx, given);
  return entry && !entry.isDeleting && (await holdsNamespace(tx, entry)) ? entry : undefined;
}

/**
 * Returns the mount by which performance replication decides where a namespace request runs. A secondary cannot change a
 * namespace that its paths filter excludes, or create one over a local mount.
 */
export async function subjectOfNamespace({
  tx,
  fields,
}: {
  readonly tx: ReadTx;
  readonly fields: { readonly path: string };
}): Promise<Subject> {
  const entry = await storedAt(tx, fields.path);
  if (entry !== undefined) return subjectOfMounts(builtinMount(entry, 'system'));
  const path = folderOf(fields.path);
  return path === ''
    ? SHARED_SUBJECT
    : subjectOfMounts(await conflictingMount(tx, { table: 'mounts', local: false }, path));
}
