/** Which external plugins the mounts and database connections of this cluster use. It reads storage, so it also works on a DR secondary. */
import {
  CONNECTIONS,
  getConnection,
  pluginOfConnection,
} from '../../../backends/engines/database/connection.ts';
import type { Pace } from '../../../base/pace.ts';
import {
  CATALOG_KINDS,
  type CatalogKind,
  EXTERNAL,
  type PluginId,
  pluginOfMount,
} from '../../../model/mounts/external-plugins.ts';
import { mountPrefix, mountRequestPath } from '../../../model/mounts/mount.ts';
import { eachMountInCluster } from '../../../model/mounts/walk.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';

type Reads = Pick<Store, 'read'>;
/** A mount or connection. One with a built-in plugin has no `plugin`. */
type Use = { readonly path: string; readonly plugin: PluginId | undefined };

/** Lists each plugin version that a mount or connection is configured with, regardless of pins and the catalog. */
export async function pluginsInUse(
  store: Reads,
  pace: Pace,
  kinds: readonly CatalogKind[] = CATALOG_KINDS,
): Promise<readonly PluginId[]> {
  const found = new Map<string, PluginId>();
  for (const kind of kinds)
    for await (const { plugin } of eachUse(store, pace, kind))
      if (plugin) found.set(JSON.stringify(plugin), plugin);
  return [...found.values()];
}

/** Yields every mount or database connection that can use an external plugin of `kind`. */
export async function* eachUse(store: Reads, pace: Pace, kind: CatalogKind): AsyncGenerator<Use> {
  const table = kind === 'auth' ? 'auth' : 'mounts';
  const value = kind === 'database' ? 'database' : EXTERNAL;
  for await (const mount of eachMountInCluster(store, pace, table, { order: 'type', value })) {
    const path = mountRequestPath(mount);
    if (kind !== 'database') {
      yield { path, plugin: pluginOfMount(mount) };
      continue;
    }
    const prefix = mountPrefix(mount);
    for (const name of await store.read((tx) => tx.list(prefix + CONNECTIONS))) {
      const connection = await store.read((tx) => getConnection(viewOf(tx, prefix), name));
      yield { path: `${path}config/${name}`, plugin: connection && pluginOfConnection(connection) };
      await pace();
    }
  }
}
