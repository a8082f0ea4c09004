/**
 * Exports an external plugin's mount to Vault or OpenBao (the target). Its entries, leases and logins are already stored in the
 * target's form. Holdfast stores each entry below `RAW_ENTRIES`. A value that is too large for one entry is split into pieces
 * below `VALUE_PIECES_PREFIX`, and its entry is left empty; the export joins the pieces again.
 */
import { isObject, objectOf } from '@holdfast/api/values';
import { getEntry, RAW_ENTRIES, VALUE_PIECES_PREFIX } from '../../backends/plugins/entries.ts';
import { LOCAL_ENTRIES, PATHS_KEY } from '../../backends/plugins/storage-paths.ts';
import { publicType } from '../../model/mounts/mount.ts';
import { viewOf } from '../../storage/barrier/view.ts';
import type { Exporter, ExportItem, ExportSection } from '../contract/exporter.ts';

const SECTIONS: readonly ExportSection[] = [
  entriesAt(''),
  entriesAt(LOCAL_ENTRIES),
  ...[VALUE_PIECES_PREFIX, LOCAL_ENTRIES + VALUE_PIECES_PREFIX].map((keys) => ({
    keys,
    skipped: 'each entry reads its pieces',
  })),
  { keys: PATHS_KEY, skipped: 'the plugin names its paths to the target itself' },
];

export const pluginExporter: Exporter = {
  sections: () => SECTIONS,
  lease: async (_item, { internal: { secret, data } }) => ({
    internal: objectOf(objectOf(secret)['internal_data']),
    ...(isObject(data) && { data }),
  }),
  async login({ mount: { entry } }, { internal }) {
    const { internal_data, metadata, no_default_policy, alias } = objectOf(internal?.['auth']);
    const ofMount = { mount_accessor: entry.accessor, mount_type: publicType(entry) };
    return {
      internal_data,
      metadata,
      no_default_policy,
      ...(isObject(alias) && { alias: { ...alias, ...ofMount } }),
    };
  },
};

/**
 * Builds the section for the plugin's entries below `folder`. Any entry may be a restriction or a revocation, so a failure leaves
 * out the whole mount. The keys may be confidential, so the report names only the mount.
 */
function entriesAt(folder: string): ExportSection {
  return {
    keys: folder + RAW_ENTRIES,
    path: () => '',
    export: (item) => exportEntry(item, folder),
    ifLeftOut: 'mount',
  };
}

async function exportEntry(item: ExportItem, folder: string): Promise<void> {
  const { view, name } = item;
  // The plugin sees the local entry, if a shared one has the same key.
  if (folder === '' && (await view.get(LOCAL_ENTRIES + RAW_ENTRIES + name)) !== undefined) return;
  const value = item.value.length > 0 ? item.value : await getEntry(viewOf(view, folder), name);
  // A key of the plugin may begin with a slash.
  if (value !== undefined) item.put(`/${item.mount.prefix}${name}`, value);
}
