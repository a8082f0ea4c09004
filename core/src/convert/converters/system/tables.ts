/**
 * Converts the plugin catalog, namespaces and mounts of Vault or OpenBao (the source). This is one step, which runs before the
 * converters of the mounts.
 */
import { namespaceId } from '../../../base/namespace.ts';
import type { SourceNamespace } from '../../contract/converter.ts';
import { Unconvertible } from '../../source/storage.ts';
import { readMountRows } from './mount-rows.ts';
import { convertMounts, type TablesCall } from './mounts.ts';
import { childrenOf, convertNamespace, descendantsOf, type NamespaceRow } from './namespaces.ts';
import { convertCatalog } from './plugins.ts';

export type Tables = {
  /** Parents first. */
  readonly namespaces: readonly SourceNamespace[];
  /** The source prefixes of the namespaces that are excluded, blocked or half deleted. */
  readonly leftOut: readonly string[];
};

/**
 * Converts them, parents first. If the run keeps what it cannot convert, `call.keep` stores the source's entries of a namespace
 * that has failed.
 */
export async function convertTables(call: TablesCall): Promise<Tables> {
  const { env, source } = call;
  await convertCatalog(call);
  // On storage without transactions, early versions of OpenBao keep the mounts of all namespaces in the tables of the root.
  const inRoot = Map.groupBy(await readMountRows(env, source, ''), (row) => row.namespaceId || 'root');
  const root = { namespace: undefined, prefix: '' };
  const namespaces: SourceNamespace[] = [await convertMounts(call, root, inRoot.get('root') ?? [])];
  const leftOut: NamespaceRow[] = [];
  for (const parent of namespaces) {
    for (const child of await childrenOf(source, parent.prefix)) {
      const rows = await convertNamespace(call, parent, child);
      if (rows === undefined) {
        const tree = [child, ...(await descendantsOf(source, child))];
        leftOut.push(...tree);
        await call.keep(
          child.namespace.path,
          tree.map(({ prefix }) => prefix),
        );
      } else
        namespaces.push(
          await convertMounts(call, child, rows.length > 0 ? rows : (inRoot.get(child.namespace.id) ?? [])),
        );
    }
  }
  for (const { namespace } of [...namespaces, ...leftOut]) inRoot.delete(namespaceId(namespace));
  for (const id of inRoot.keys()) {
    await call.part(`sys/namespaces/${id}`, async () => {
      throw new Unconvertible(
        'the mount table names a namespace with this ID, which is not listed; for Vault Enterprise use "operator import"',
      );
    });
  }
  return { namespaces, leftOut: leftOut.map(({ prefix }) => prefix) };
}
