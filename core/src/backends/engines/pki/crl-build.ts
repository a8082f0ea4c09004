/**
 * Builds CRLs ("lists") outside of transactions, one at a time for each CA. Readers that wait for the same CRL share one build. A
 * unified CRL covers all clusters of a performance replication set. A CRL's `head` is its stored metadata, and its `stamp` is the
 * version marker of the revocations that it was built from.
 */

import { type Bytes, concat } from '../../../base/bytes.ts';
import type { Slot } from '../../../base/memory.ts';
import { paceOf } from '../../../base/pace.ts';
import { Refusal } from '../../../base/refusal.ts';
import { type CrlEntry, signCrl, visitCrlEntries, writeCrlEntry } from '../../../base/x509/write-crl.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { authorityFor } from './authority.ts';
import { authorityOf, type Issuer } from './catalog.ts';
import { getRecovered, lowestListNumber, unifiedListNumber } from './crl-number.ts';
import {
  baseOf,
  crlConfig,
  currentList,
  getHead,
  getStamp,
  isDelta,
  isUnified,
  LIST_KINDS,
  type ListKind,
  periodMs,
  type SignedList,
  storeList,
} from './crl-store.ts';
import { listedPrefixes, revokedIssuers } from './listed.ts';
import { keyPages, listedEntry } from './stored.ts';

type Queue = { last: Promise<unknown>; readonly waiting: Map<string, Promise<SignedList>> };

const QUEUES_BY_AUTHORITY: Slot<Map<string, Queue>> = { create: () => new Map() };

/** Returns a CRL that includes every change from before this call. With `isForced` it always builds a new one. */
export function buildList(
  external: ExternalContext,
  issuer: Issuer,
  kind: ListKind,
  isForced = false,
): Promise<SignedList> {
  const queues = external.instance.memory(QUEUES_BY_AUTHORITY);
  const name = authorityOf(issuer);
  const queue = queues.getOrInsertComputed(name, () => ({ last: Promise.resolve(), waiting: new Map() }));
  const task = `${kind} ${isForced}`;
  const shared = queue.waiting.get(task);
  if (shared !== undefined) return shared;
  const built = queue.last.then(() => {
    queue.waiting.delete(task);
    return (isForced ? build : ensure)(external, issuer, kind);
  });
  const leave = (): void => {
    if (queue.last === ended) queues.delete(name);
  };
  const ended = built.then(leave, leave);
  queue.waiting.set(task, built);
  queue.last = ended;
  return built;
}

async function ensure(external: ExternalContext, issuer: Issuer, kind: ListKind): Promise<SignedList> {
  return (
    (await external.read((view) => currentList({ ...external, view }, issuer, kind))) ??
    build(external, issuer, kind)
  );
}

async function build(external: ExternalContext, issuer: Issuer, kind: ListKind): Promise<SignedList> {
  const { env } = external;
  const base = isDelta(kind) ? await ensure(external, issuer, baseOf(kind)) : undefined;
  const { authority, config, stamp, heads, recovered } = await external.read(async (view) => ({
    authority: await authorityFor({ view, env }, issuer.id, 'crl-signing'),
    config: await crlConfig.get(view),
    stamp: await getStamp(view, kind),
    recovered: await getRecovered(view),
    heads: await Promise.all(LIST_KINDS.map((one) => getHead(view, issuer, one))),
  }));
  const thisUpdate = env.clock.now();
  const facts = {
    // All kinds share one number sequence (RFC 5280, 5.2.3).
    number: Math.max(
      lowestListNumber(external.epochs()),
      recovered?.lowestNumber ?? 0,
      isUnified(kind) ? unifiedListNumber(thisUpdate) : 0,
      ...heads.map((head) => 1 + (head?.number ?? 0)),
    ),
    baseNumber: base?.head.number,
    thisUpdate,
    nextUpdate: thisUpdate + periodMs(config.expiry),
    stamp,
  };
  const entries =
    config.disable || (base && !config.enable_delta)
      ? []
      : await entriesOf(external, issuer, kind, base, config.max_crl_entries);
  return storeList(
    external,
    issuer,
    kind,
    facts,
    await signCrl(authority, { ...facts, entries }, paceOf(env)),
  );
}

async function entriesOf(
  external: ExternalContext,
  issuer: Issuer,
  kind: ListKind,
  base: SignedList | undefined,
  entriesMax: number,
): Promise<readonly Bytes[]> {
  const inBase = new Set<bigint>();
  if (base) await visitCrlEntries(base.der, paceOf(external.env), ({ serial }) => inBase.add(serial));
  const parts: Bytes[] = [];
  let count = 0;
  for await (const entries of revocationPages(external, issuer, kind)) {
    count += entries.length;
    if (entriesMax > 0 && count > entriesMax)
      throw new Refusal(
        500,
        `error building CRL: more certificates are revoked than max_crl_entries (${entriesMax}) in config/crl allows; raise it, or run tidy`,
      );
    parts.push(concat(...entries.filter(({ serial }) => !inBase.has(serial)).map(writeCrlEntry)));
  }
  return parts;
}

/** Yields an issuer's revocations in pages, each serial number once. Only unified CRLs can encounter one twice. */
export async function* revocationPages(
  external: Pick<ExternalContext, 'read' | 'env'>,
  issuer: Issuer,
  kind: ListKind,
): AsyncGenerator<readonly CrlEntry[]> {
  const issuers = await external.read((view) => revokedIssuers(view, issuer));
  yield issuers;
  const seen = new Set(issuers.map(({ serial }) => serial));
  for (const prefix of listedPrefixes(issuer, isUnified(kind))) {
    for await (const keys of keyPages(external, prefix)) {
      const entries: CrlEntry[] = [];
      for (const entry of keys.map(listedEntry)) {
        if (!seen.has(entry.serial)) entries.push(entry);
        if (isUnified(kind)) seen.add(entry.serial);
      }
      yield entries;
    }
  }
}
