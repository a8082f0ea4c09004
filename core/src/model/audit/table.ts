/** The audit table: `shared/core/audit`, and `local/core/audit` for devices of this cluster alone. */

import { trimSlashes } from '@holdfast/api/text';
import type { Env } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import { AUDIT_DEVICES_MAX } from '../../base/limits.ts';
import { badRequest } from '../../base/refusal.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { selects } from './selection.ts';

export type AuditEntry = {
  /** The device's path, with a trailing slash: `file/`. */
  readonly path: string;
  readonly type: string;
  readonly description: string;
  readonly options: Readonly<Record<string, string>>;
  readonly local: boolean;
  readonly uuid: string;
  /** Key of the HMACs in this device's lines; never shown. Replicated, so that hashes compare after a failover. */
  readonly salt: string;
  /** Its options select lines or fields. Absent in the rows of 0.1.0, which stored such options unchecked. */
  readonly format?: 3;
};

function tableKey(local: boolean): string {
  return `${local ? 'local' : 'shared'}/core/audit`;
}

export function isAuditTable(key: string): boolean {
  return key === 'shared/core/audit' || key === 'local/core/audit';
}

async function rows(tx: Pick<ReadTx, 'get'>, local: boolean): Promise<readonly AuditEntry[]> {
  return (await getJson<readonly AuditEntry[]>(tx, tableKey(local))) ?? [];
}

/** All devices of this cluster, sorted by path. On a performance secondary a local one hides a shared one at its path. */
export async function listAuditEntries(tx: Pick<ReadTx, 'get'>): Promise<readonly AuditEntry[]> {
  const local = await rows(tx, true);
  const shared = (await rows(tx, false)).filter((entry) => !local.some((own) => overlap(entry, own)));
  return [...shared, ...local].sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** The shared devices that are hidden, each with a local one that hides it. */
export async function auditConflicts(
  tx: ReadTx,
): Promise<readonly { readonly shared: AuditEntry; readonly local: AuditEntry }[]> {
  const own = await rows(tx, true);
  return (await rows(tx, false)).flatMap((shared) =>
    own.filter((local) => overlap(shared, local)).map((local) => ({ shared, local })),
  );
}

function overlap(a: AuditEntry, b: AuditEntry): boolean {
  return a.path.startsWith(b.path) || b.path.startsWith(a.path);
}

/** The device at `path` (with or without slashes around it), or undefined. */
export async function auditEntryAt(tx: ReadTx, path: string): Promise<AuditEntry | undefined> {
  const wanted = auditPath(path);
  return (await listAuditEntries(tx)).find((entry) => entry.path === wanted);
}

/** `path` in the form of the table. */
export function auditPath(path: string): string {
  return `${trimSlashes(path)}/`;
}

/** A new row, not stored yet. */
export function newAuditEntry(
  env: Env,
  fields: Pick<AuditEntry, 'path' | 'type' | 'description' | 'options' | 'local'>,
): AuditEntry {
  return {
    ...fields,
    path: auditPath(fields.path),
    uuid: uuid(env.entropy),
    salt: uuid(env.entropy),
    ...(selects(fields.options) && { format: 3 }),
  };
}

/** Stores a new row. Refusal 400 when its path is below or above that of another device. */
export async function addAuditEntry(tx: Tx, entry: AuditEntry): Promise<void> {
  if (entry.path === '/') throw badRequest('backend path must be specified');
  const all = await listAuditEntries(tx);
  if (all.length >= AUDIT_DEVICES_MAX)
    throw badRequest(`the limit of ${AUDIT_DEVICES_MAX} audit devices is reached`);
  const ofClass = await rows(tx, entry.local);
  if ([...all, ...ofClass].some((other) => overlap(entry, other))) throw badRequest('path already in use');
  putRows(tx, entry.local, [...ofClass, entry]);
}

/** Removes a row. */
export async function removeAuditEntry(tx: Tx, entry: AuditEntry): Promise<void> {
  const left = (await rows(tx, entry.local)).filter((row) => row.uuid !== entry.uuid);
  putRows(tx, entry.local, left);
}

function putRows(tx: Tx, local: boolean, all: readonly AuditEntry[]): void {
  if (all.length === 0) tx.delete(tableKey(local));
  else putJson(tx, tableKey(local), all);
}
