/**
 * Put-back rules for the plugin catalog and version pins. No reload is needed, because every use of a plugin reads the catalog.
 * `restrictions` decides whether a lost write counts as taking access away.
 */
import {
  alwaysRestricts,
  copyRows,
  ifPresent,
  namedRows,
  onlyRow,
  type PutBack,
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
import { getJson, parseJsonEntry } from '../../../../storage/barrier/json-entry.ts';
import type { Core } from '../../../kernel/core.ts';

export function pluginRules({ replication }: Core): readonly PutBack[] {
  const entries: PutBack = {
    ...namedRows('plugin', CATALOG_PREFIX, 'plugins/catalog/'),
    async plan(at, rows) {
      const copy = await copyRows(at, rows);
      const [key, lost] = onlyRow(rows);
      const here = await getJson<CatalogEntry>(at.tx, key);
      return {
        ...copy,
        async apply() {
          if (lost === undefined) return here && deleteCatalogEntry(at.tx, here);
          await checkCatalogCapacity(at.tx, parseJsonEntry<PluginId>(lost));
          await replication.versionGate.use(at.tx, 'plugins');
          await copy.apply();
        },
      };
    },
    // The lost change may have withdrawn a binary that is no longer trusted.
    restrictions: ifPresent,
  };
  return [entries, PINS];
}

const PINS: PutBack = {
  ...namedRows('plugin-pin', PINS_PREFIX, 'plugins/pins/'),
  async plan(at, rows) {
    const copy = await copyRows(at, rows);
    const [, lost] = onlyRow(rows);
    return {
      ...copy,
      async apply() {
        if (lost !== undefined) await entryToPin(at.tx, parseJsonEntry<PluginId>(lost));
        await copy.apply();
      },
    };
  },
  restrictions: alwaysRestricts,
};
