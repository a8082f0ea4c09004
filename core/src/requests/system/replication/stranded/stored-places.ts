/** Maps the storage keys of a mount to the API paths that clients write, as far as its engine can tell. */
import { paceOf } from '../../../../base/pace.ts';
import type { SecretLocation } from '../../../../model/logical/backend.ts';
import { type MountEntry, mountPrefix } from '../../../../model/mounts/mount.ts';
import { smallTable } from '../../../../model/mounts/stored-table.ts';
import { mountByUuid } from '../../../../model/mounts/table.ts';
import type { Core } from '../../../kernel/core.ts';

type Keyed = { readonly key: string };

/**
 * Returns a function that locates the keys of `changes` by the current mounts. It returns undefined for a key that no client
 * writes.
 */
export async function secretLocator(
  core: Core,
  changes: readonly Keyed[],
): Promise<(key: string) => SecretLocation | undefined> {
  // Read a small mount table once: a secondary caches nothing, and would parse it again for each lookup.
  const mounts = (await core.store.read((tx) => smallTable(tx, 'mounts'))) ?? (await mountsOf(core, changes));
  const byPrefix = new Map(mounts.map((mount) => [mountPrefix(mount), mount]));
  return (key) => {
    const prefix = prefixOf(key);
    const mount = byPrefix.get(prefix);
    if (mount === undefined) return undefined;
    const backend = core.backends.find(({ kind, name }) => kind === 'secret' && name === mount.type);
    return backend?.apiPathOf?.(mount, key.slice(prefix.length));
  };
}

/** `<class>/logical/<uuid>/` for a key of a secrets engine. */
function prefixOf(key: string): string {
  return `${key.split('/', 3).join('/')}/`;
}

async function mountsOf({ store, env }: Core, changes: readonly Keyed[]): Promise<readonly MountEntry[]> {
  const pace = paceOf(env);
  const mounts: MountEntry[] = [];
  for (const prefix of new Set(changes.map(({ key }) => prefixOf(key)))) {
    const [keyClass, area, id = ''] = prefix.split('/');
    if (area !== 'logical') continue;
    const mount = await store.read((tx) =>
      mountByUuid(tx, { table: 'mounts', local: keyClass === 'local' }, id),
    );
    if (mount !== undefined) mounts.push(mount);
    await pace();
  }
  return mounts;
}
