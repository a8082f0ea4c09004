/**
 * Reads the rows of the mount tables of Vault or OpenBao. A table is one compressed entry, or in OpenBao a folder with an entry
 * for each row.
 */
import { currentType } from '@holdfast/api/mount-aliases';
import type { Bytes } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import type { MountTable } from '../../../model/mounts/table.ts';
import { decompress } from '../../source/compression.ts';
import type { SourceStorage } from '../../source/storage.ts';
import { jsonOf, Stored } from '../../source/stored.ts';

export type MountRow = {
  readonly table: MountTable;
  /** The type, under its current name. */
  readonly type: string;
  /** '' in old rows. */
  readonly namespaceId: string;
  readonly stored: Stored;
};

export const TABLE_KEYS: ReadonlyMap<string, MountTable> = new Map([
  ['core/mounts', 'mounts'],
  ['core/local-mounts', 'mounts'],
  ['core/auth', 'auth'],
  ['core/local-auth', 'auth'],
]);

/** Reads the rows of all mount tables of the namespace whose storage begins at `prefix`. */
export async function readMountRows(
  env: Env,
  source: SourceStorage,
  prefix: string,
): Promise<readonly MountRow[]> {
  const rows: MountRow[] = [];
  for (const [key, table] of TABLE_KEYS) {
    const whole = await source.get(prefix + key);
    for (const stored of await (whole
      ? rowsOfTable(env, whole)
      : rowsOfFolder(env, source, `${prefix + key}/`))) {
      const [type, plugin] = [stored.text('type'), stored.object('config').text('plugin_name')];
      rows.push({
        table,
        // Before Vault 1.0, the built-in plugins were mounted like external ones.
        type: currentType(type === 'plugin' ? plugin : type),
        namespaceId: stored.text('namespace_id'),
        stored,
      });
    }
  }
  return rows;
}

/** Parses a table's rows. The audit tables have this form too. */
export async function rowsOfTable(env: Env, value: Bytes): Promise<readonly Stored[]> {
  const rows = new Stored(jsonOf(await decompress(env, value))).objects('entries');
  // Detached from the table, so that an error names a field without its row number.
  return rows.map((row) => new Stored(row.rest()));
}

async function rowsOfFolder(env: Env, source: SourceStorage, folder: string): Promise<readonly Stored[]> {
  const rows: Stored[] = [];
  for (const name of await source.list(folder)) {
    const value = await source.get(folder + name);
    if (value !== undefined) rows.push(new Stored(jsonOf(await decompress(env, value))));
  }
  return rows;
}
