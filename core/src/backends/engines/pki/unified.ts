/**
 * Revocations across the clusters of a performance replication set. Only the primary writes the shared entries, so each
 * cluster stores what it has to report in its outbox, in the transaction of the revocation, and a job sends that.
 *
 *   outbox/<kind>/<serial>                     Report (local)
 *   unified/revoked/<serial>                   the revocation of each cluster that has reported one
 *   unified/listed/<list>/<serial>/<seconds>   as `listed/`
 *   unified/queue/<serial>                     QueuedRequest
 */
import { isObject } from '@holdfast/api/values';
import { EMPTY } from '../../../base/bytes.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Json } from '../../../model/logical/request.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { PkiStorage } from './catalog.ts';
import { outdateUnified } from './crl-store.ts';
import { listedKeys, type Revocation } from './stored.ts';

export const OUTBOX_PREFIX = 'outbox/';
export const UNIFIED_PREFIX = 'unified/';
export const UNIFIED_REVOKED_PREFIX = 'unified/revoked/';
export const QUEUE_PREFIX = 'unified/queue/';

/** The maximum number of reports in one message. */
export const REPORTS_MAX = 128;

export type Report = { readonly serial: string } & (
  | ({ readonly kind: 'revoked' } & Revocation)
  /** This cluster lacks the certificate, and asks the one that has it to revoke it. */
  | { readonly kind: 'requested'; readonly time: number }
  /** This cluster has the certificate, and has dealt with the request. */
  | { readonly kind: 'confirmed' }
);

export type UnifiedRevocation = Revocation & { readonly cluster: string };
export type QueuedRequest = { readonly time: number; readonly cluster: string };

export function outboxKey({ kind, serial }: Pick<Report, 'kind' | 'serial'>): string {
  return `${OUTBOX_PREFIX}${kind}/${serial}`;
}

/** Adds a report to the outbox. */
export function report(view: Tx, item: Report): void {
  putJson(view, outboxKey(item), item);
}

export async function unifiedRevocations(
  view: ReadTx,
  serial: string,
): Promise<readonly UnifiedRevocation[]> {
  return (await getJson<readonly UnifiedRevocation[]>(view, UNIFIED_REVOKED_PREFIX + serial)) ?? [];
}

export function deleteUnified(view: Tx, serial: string, revocations: readonly Revocation[]): void {
  view.delete(UNIFIED_REVOKED_PREFIX + serial);
  for (const revocation of revocations)
    for (const key of listedKeys(serial, revocation)) view.delete(UNIFIED_PREFIX + key);
}

/** Stores a secondary's reports on the primary. A repeated report changes nothing. */
export async function receiveReports(storage: PkiStorage, { cluster, reports }: Json): Promise<void> {
  const { view } = storage;
  if (
    typeof cluster !== 'string' ||
    !Array.isArray(reports) ||
    reports.length > REPORTS_MAX ||
    !reports.every(isReport)
  )
    throw badRequest('malformed revocation reports');
  for (const item of reports) {
    const key = QUEUE_PREFIX + item.serial;
    const isQueued = (await view.get(key)) !== undefined;
    if (item.kind === 'revoked') await addRevocation(storage, item, cluster);
    if (item.kind !== 'requested' && isQueued) view.delete(key);
    if (item.kind === 'requested' && !isQueued)
      putJson(view, key, { time: item.time, cluster } satisfies QueuedRequest);
  }
}

async function addRevocation(
  storage: PkiStorage,
  { serial, time, notAfter, list, otherLists }: Report & Revocation,
  cluster: string,
): Promise<void> {
  const { view } = storage;
  const known = await unifiedRevocations(view, serial);
  const before = known.find((other) => other.cluster === cluster);
  if (before !== undefined && (before.otherLists === undefined || otherLists !== undefined)) return;
  const revocation = { time, notAfter, list, otherLists, cluster };
  const all = [...known.filter((other) => other !== before), revocation];
  if (before !== undefined) deleteUnified(view, serial, [before]);
  putJson(view, UNIFIED_REVOKED_PREFIX + serial, all);
  for (const key of all.flatMap((one) => listedKeys(serial, one))) view.put(UNIFIED_PREFIX + key, EMPTY);
  outdateUnified(storage, 'everywhere');
}

/** Serial, list and time become parts of storage keys. The list is '' for a revoked issuer without a parent. */
function isReport(value: unknown): value is Report {
  if (!isObject(value)) return false;
  const { kind, serial, time, notAfter, list, otherLists = [] } = value;
  if (typeof serial !== 'string' || !/^(?:[0-9a-f]{2})+$/.test(serial)) return false;
  if (kind === 'confirmed') return true;
  if (typeof time !== 'number' || !(time >= 0 && time <= Number.MAX_SAFE_INTEGER)) return false;
  const isList =
    Array.isArray(otherLists) &&
    [list, ...otherLists].every(
      (one) => typeof one === 'string' && /^(?:[0-9a-f]{32}(?:-[0-9a-f]{32})?)?$/.test(one),
    );
  return kind === 'requested' || (kind === 'revoked' && isList && typeof notAfter === 'number');
}
