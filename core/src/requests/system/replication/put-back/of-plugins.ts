/**
 * Put-back rules for the plugin catalog and version pins. No reload is needed, because every use of a plugin reads the catalog.
 * `restrictions` decides whether a lost write counts as taking access away.
 */
import {
  alwaysRestricts,
  copyingBy,
  ifPresent,
  lostDocument,
  namedRows,
  type PutBack,
  versionsOf,
} from '../../../../model/logical/lost-writes.ts';
import {
  CATALOG_PREFIX,
  type CatalogEntry,
  checkCatalogCapacity,
  deleteCatalogEntry,
  entryToPin,
  PINS_PREFIX,
  type PluginId,
} from '../../../../model/mounts/external-plugins.ts';
import type { Core } from '../../../kernel/core.ts';

export function pluginRules({ replication }: Core): readonly PutBack[] {
  return [
    {
      ...namedRows('plugin', CATALOG_PREFIX, 'plugins/catalog/'),
      plan: copyingBy(async (at, rows, copy) => {
        const { lost, here } = await versionsOf<CatalogEntry>(at, rows);
        if (lost === undefined) return here && deleteCatalogEntry(at.tx, here);
        await checkCatalogCapacity(at.tx, lost);
        await replication.versionGate.use(at.tx, 'plugins');
        await copy();
      }),
      // The lost change may have withdrawn a binary that is no longer trusted.
      restrictions: ifPresent,
    },
    {
      ...namedRows('plugin-pin', PINS_PREFIX, 'plugins/pins/'),
      plan: copyingBy(async ({ tx }, rows, copy) => {
        const lost = lostDocument<PluginId>(rows);
        if (lost !== undefined) await entryToPin(tx, lost);
        await copy();
      }),
      restrictions: alwaysRestricts,
    },
  ];
}
