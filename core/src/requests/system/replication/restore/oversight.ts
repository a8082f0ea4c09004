/**
 * A restore never turns off auditing or backups. Their live settings stay. What only the restore point has returns beside them,
 * because the restore may be meant to undo its removal.
 */

import {
  RESTORE_TESTS_PREFIX,
  readBackups,
  SETTINGS_PREFIX,
  WINDOWS_PREFIX,
} from '../../../../backup/rows.ts';
import { shareFiles } from '../../../../backup/settings.ts';
import { sameJson } from '../../../../base/json.ts';
import { Refusal } from '../../../../base/refusal.ts';
import { getAuditedHeaders, setAuditedHeader } from '../../../../model/audit/headers.ts';
import { addAuditEntry, listAuditEntries, removeAuditEntry } from '../../../../model/audit/table.ts';
import type { ReadTx, Tx } from '../../../../storage/barrier/store.ts';
import type { Restoring } from './restoring.ts';

const BACKUP_ROWS = [SETTINGS_PREFIX, RESTORE_TESTS_PREFIX, WINDOWS_PREFIX];

export function keepOversight({ staged, live }: Restoring): Promise<void> {
  return staged.store.transact(async (tx) => {
    await keepAuditDevices(tx, live);
    await keepAuditedHeaders(tx, live);
    await keepBackups(tx, live);
  });
}

async function keepAuditDevices(tx: Tx, live: ReadTx): Promise<void> {
  const [past, now] = [await listAuditEntries(tx), await listAuditEntries(live)];
  if (now.every((device) => past.some((other) => sameJson(device, other)))) return;
  for (const device of past) await removeAuditEntry(tx, device);
  for (const device of [...now, ...past]) await addAuditEntry(tx, device).catch(unlessNoRoom);
}

async function keepAuditedHeaders(tx: Tx, live: ReadTx): Promise<void> {
  const [past, now] = [await getAuditedHeaders(tx), await getAuditedHeaders(live)];
  if (Object.entries(now).every(([name, settings]) => sameJson(past[name], settings))) return;
  for (const name of Object.keys(past)) await setAuditedHeader(tx, name, undefined);
  for (const name of new Set([...Object.keys(now), ...Object.keys(past)]))
    await setAuditedHeader(tx, name, now[name] ?? past[name]).catch(unlessNoRoom);
}

async function keepBackups(tx: Tx, live: ReadTx): Promise<void> {
  const past = await readBackups(tx);
  for (const { name, settings } of await readBackups(live)) {
    if (past.some((other) => other.name === name && sameJson(other.settings, settings))) continue;
    // Two backups never use the same files.
    for (const other of past.filter((one) => shareFiles(one.settings, settings)))
      if ((await live.get(SETTINGS_PREFIX + other.name)) === undefined)
        for (const prefix of BACKUP_ROWS) tx.delete(prefix + other.name);
    for (const key of BACKUP_ROWS.map((prefix) => prefix + name)) {
      const value = await live.get(key);
      if (value === undefined) tx.delete(key);
      else tx.put(key, value);
    }
  }
}

/** The live items are added first, and fit. An earlier one is left out if its name is taken, or the table is full. */
function unlessNoRoom(error: unknown): void {
  if (!(error instanceof Refusal)) throw error;
}
