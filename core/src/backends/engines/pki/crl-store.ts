/**
 * Stores signed CRLs ("lists"), and decides when one is out of date. A unified CRL covers all clusters of a performance
 * replication set. A stamp is a random version marker. A change that the CRLs must show generates a new stamp, and a CRL records
 * the stamp that was read before its first entry. So no reader gets a CRL that lacks an acknowledged change.
 *
 *   crl/stamp                                 of this cluster's lists
 *   crl-stamp                                 of the lists of all clusters of a performance replication set
 *   crl/unified-stamp, unified/stamp          the same two, for the unified lists alone
 *   crl/<authority>/<kind>                    ListHead
 *   crl/<authority>/<kind>/<number>/<part>    DER, in parts below the limit of an entry
 */

import { CRL_SETTINGS } from '@holdfast/api/endpoints/pki-revocation';
import { type Bytes, concatInSteps, EMPTY, toHex } from '../../../base/bytes.ts';
import { paceOf, runPaced } from '../../../base/pace.ts';
import { parseDuration } from '../../../base/time.ts';
import type { CrlTemplate } from '../../../base/x509/write-crl.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { isSplit } from '../../../model/mounts/split-view.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { canSign } from './authority.ts';
import {
  authorityOf,
  type Catalog,
  type Issuer,
  keyOfIssuer,
  type PkiReadStorage,
  type PkiStorage,
} from './catalog.ts';
import { lowestListNumber } from './crl-number.ts';
import { configAt } from './settings.ts';

export const crlConfig = configAt('config/crl', CRL_SETTINGS);

export type CrlStorage = PkiStorage & Pick<ExternalContext, 'epochs'>;

export const LIST_KINDS = ['complete', 'delta', 'unified-complete', 'unified-delta'] as const;
export type ListKind = (typeof LIST_KINDS)[number];

/**
 * The metadata of a stored CRL ("list"): its number and times, the stamp (a random version marker) that it was built from, and
 * how many parts it is stored in.
 */
export type ListHead = Pick<CrlTemplate, 'number' | 'baseNumber' | 'thisUpdate' | 'nextUpdate'> & {
  readonly stamp: string;
  readonly parts: number;
};

export type SignedList = { readonly head: ListHead; readonly der: Bytes };

const STAMP = 'crl/stamp';
const SET_STAMP = 'crl-stamp';
const UNIFIED_STAMPS = { here: 'crl/unified-stamp', everywhere: 'unified/stamp' } as const;
const STAMP_BYTES = 12;
const PART_BYTES_MAX: number = 256 * 1024;
/** The maximum number of old CRL parts that one build removes: 512 MB. */
const OLD_PARTS_MAX = 2048;

/** Marks this cluster's CRLs as out of date. It writes without reading, so concurrent revocations do not conflict. */
export function outdateLists({ view, env }: PkiStorage): void {
  view.put(STAMP, env.entropy.bytes(STAMP_BYTES));
}

/**
 * Marks the CRLs of all clusters as out of date after a change of shared data. No handler runs for it on the other clusters, so
 * they detect it by the stamp.
 */
export function outdateListsEverywhere(storage: PkiStorage): void {
  outdateLists(storage);
  if (isSplit(storage.view)) storage.view.put(SET_STAMP, storage.env.entropy.bytes(STAMP_BYTES));
}

/** Marks the unified CRLs as out of date, on this cluster or on all. */
export function outdateUnified({ view, env }: PkiStorage, where: keyof typeof UNIFIED_STAMPS): void {
  view.put(UNIFIED_STAMPS[where], env.entropy.bytes(STAMP_BYTES));
}

/**
 * Returns the current stamp for a kind of CRL. A new revocation outdates the unified delta CRL, or the complete one if there are
 * no deltas.
 */
export async function getStamp(view: ReadTx, kind: ListKind): Promise<string> {
  const keys = isSplit(view) ? [STAMP, SET_STAMP] : [STAMP];
  if (isUnified(kind) && isDelta(kind) === (await crlConfig.get(view)).enable_delta)
    keys.push(...Object.values(UNIFIED_STAMPS));
  return (await Promise.all(keys.map((key) => view.get(key)))).map((stamp) => toHex(stamp ?? EMPTY)).join();
}

export function isDelta(kind: ListKind): boolean {
  return kind.endsWith('delta');
}

export function isUnified(kind: ListKind): boolean {
  return kind.startsWith('unified');
}

/** Returns the kind of complete CRL that a delta CRL is based on. */
export function baseOf(kind: ListKind): ListKind {
  return isUnified(kind) ? 'unified-complete' : 'complete';
}

/** Whether the mount has unified CRLs besides this cluster's. Outside a replication set, this cluster's have every revocation. */
export async function hasUnified(view: ReadTx): Promise<boolean> {
  return isSplit(view) && (await crlConfig.get(view)).unified_crl;
}

/** Whether the CRL or OCSP responder at a declared path covers all clusters. */
export async function isUnifiedAt(view: ReadTx, path: string): Promise<boolean> {
  return (
    (await hasUnified(view)) &&
    (path.includes('unified') || (await crlConfig.get(view)).unified_crl_on_existing_paths)
  );
}

/** Parses a period, which was validated when the configuration was written. */
export function periodMs(period: string): number {
  return parseDuration(period) ?? 0;
}

/** Returns, for each CA, one issuer that can sign its CRL. */
export function listSigners(catalog: Catalog): readonly Issuer[] {
  const able = catalog.issuers.filter((issuer) => canSign(catalog, issuer, 'crl-signing'));
  return [...new Map(able.map((issuer) => [authorityOf(issuer), issuer])).values()];
}

/** Warnings for those of `issuers` that have their key, and whose CA still has no CRL. */
export function missingListWarnings(catalog: Catalog, issuers: readonly Issuer[]): readonly string[] {
  // A CA has one key, so issuers with other keys need not be searched.
  const keyHashes = new Set(issuers.map(({ keyHash }) => keyHash));
  const related = catalog.issuers.filter(({ keyHash }) => keyHashes.has(keyHash));
  const listed = new Set(listSigners({ ...catalog, issuers: related }).map(authorityOf));
  return issuers
    .filter((issuer) => !listed.has(authorityOf(issuer)) && keyOfIssuer(catalog, issuer) !== undefined)
    .map(
      ({ id, name }) =>
        `Issuer ${name || id} has no CRL, so clients that check CRLs do not see its revocations: it lacks the usage crl-signing, which needs the key usage cRLSign in its certificate.`,
    );
}

function headKey(issuer: Issuer, kind: ListKind): string {
  return `crl/${authorityOf(issuer)}/${kind}`;
}

export function getHead(view: ReadTx, issuer: Issuer, kind: ListKind): Promise<ListHead | undefined> {
  return getFrozenJson<ListHead>(view, headKey(issuer, kind));
}

/** Makes the next CRL continue another server's numbering, by storing an outdated head. */
export async function continueLists(view: Tx, issuer: Issuer, number: number): Promise<void> {
  if (number <= ((await getHead(view, issuer, 'complete'))?.number ?? 0)) return;
  const head: ListHead = {
    number,
    baseNumber: undefined,
    thisUpdate: 0,
    nextUpdate: 0,
    stamp: 'imported',
    parts: 0,
  };
  putJson(view, headKey(issuer, 'complete'), head);
}

/** Readers need no token, so however short the periods are, age alone triggers at most one rebuild per second. */
const AGE_MS_MIN = 1000;

/** Returns the head of the current CRL, or undefined if it has to be built. */
export async function currentHead(
  storage: PkiReadStorage & Pick<ExternalContext, 'epochs'>,
  issuer: Issuer,
  kind: ListKind,
): Promise<ListHead | undefined> {
  const { view, env } = storage;
  const head = await getHead(view, issuer, kind);
  if (head === undefined || head.stamp !== (await getStamp(view, kind))) return undefined;
  // Clients may have a later list, which a failover or a restore has lost.
  if (head.number < lowestListNumber(storage.epochs())) return undefined;
  if (isDelta(kind) && head.baseNumber !== (await currentHead(storage, issuer, baseOf(kind)))?.number)
    return undefined;
  const config = await crlConfig.get(view);
  const lifetime = head.nextUpdate - head.thisUpdate;
  const grace = Math.min(
    periodMs(config.auto_rebuild_grace_period),
    config.auto_rebuild ? lifetime : lifetime / 2,
  );
  const ageMax =
    isDelta(kind) && config.enable_delta ? periodMs(config.delta_rebuild_interval) : lifetime - grace;
  // A list from the future comes from a clock that was wrong, or from the clock of another site.
  const age = env.clock.now() - head.thisUpdate;
  return age > -AGE_MS_MIN && age < Math.max(ageMax, AGE_MS_MIN) ? head : undefined;
}

export async function currentList(
  storage: PkiReadStorage & Pick<ExternalContext, 'epochs'>,
  issuer: Issuer,
  kind: ListKind,
): Promise<SignedList | undefined> {
  const head = await currentHead(storage, issuer, kind);
  if (head === undefined) return undefined;
  const pace = paceOf(storage.env);
  const parts: Bytes[] = [];
  while (parts.length < head.parts) {
    const part = await storage.view.get(`${headKey(issuer, kind)}/${head.number}/${parts.length}`);
    // A newer list has just taken its place.
    if (part === undefined) return undefined;
    parts.push(part);
    await pace();
  }
  return { head, der: await runPaced(concatInSteps(parts), pace) };
}

/** Stores a signed CRL. The head is written last, with the first part, so a crash leaves the old CRL intact. */
export async function storeList(
  { write }: ExternalContext,
  issuer: Issuer,
  kind: ListKind,
  facts: Omit<ListHead, 'parts'>,
  der: Bytes,
): Promise<SignedList> {
  const head = { ...facts, parts: Math.ceil(der.length / PART_BYTES_MAX) };
  const key = headKey(issuer, kind);
  const prefix = `${key}/${head.number}/`;
  const put = async (view: Tx, at: number) =>
    view.put(prefix + at, der.slice(at * PART_BYTES_MAX, (at + 1) * PART_BYTES_MAX));
  for (let at = 1; at < head.parts; at++) await write((view) => put(view, at));
  await write(async (view) => {
    for (const old of await view.scan(`${key}/`, OLD_PARTS_MAX))
      if (!old.startsWith(prefix)) view.delete(old);
    await put(view, 0);
    putJson(view, key, head);
  });
  return { head, der };
}
