/**
 * Recovery of a PKI mount's roles, issuers and keys, or of the whole mount, from a snapshot. `past` is the snapshot, `later`
 * holds the writes since, and the catalog is the entry that lists issuers and keys. Every later revocation is preserved. If some
 * may be unknown, the issuers lose the usages for signing CRLs and OCSP responses, which would vouch for a revoked certificate,
 * until an operator restores them.
 */

import { sameJson } from '../../../base/json.ts';
import { type PutBackContext, RelatedRows } from '../../../model/logical/lost-writes.ts';
import {
  asLastStored,
  asLastWritten,
  ifKnown,
  keptRemarks,
  lastStored,
  putBackContextFor,
  type Recoverable,
  type RecoverKey,
  type Recovery,
  type RecoveryContext,
  recoverableDocuments,
  requireSameName,
  type WritesSinceSnapshot,
} from '../../../model/logical/recovery.ts';
import type { RestoreKey } from '../../../model/logical/restore.ts';
import { isSplit } from '../../../model/mounts/split-view.ts';
import { jsonEntry, parseJsonEntry, putJson } from '../../../storage/barrier/json-entry.ts';
import {
  authorityOf,
  CATALOG,
  type Catalog,
  changeCatalog,
  findIssuer,
  findKey,
  getCatalog,
  type Issuer,
  isHeld,
  keyOfIssuer,
  type ListedKey,
} from './catalog.ts';
import { getRecovered, JUMP_MIN, RECOVERED, type Recovered, unifiedListNumber } from './crl-number.ts';
import { outdateListsEverywhere } from './crl-store.ts';
import { storeIssuer, storeKey } from './put-back-catalog.ts';
import { pkiRevived } from './revived.ts';
import { isOnList } from './revocation.ts';
import { ROLE_PREFIX } from './role.ts';
import { listsOf, REVOKED_PREFIX, type Revocation } from './stored.ts';

const REMEDY = 'Repeat those revocations, then set "usage" of each issuer.';
const UNKNOWN = `Later revocations are unknown, so its issuers are read-only, and its newer issuers, stored certificates and ACME accounts are left out. ${REMEDY}`;
const OF_SECONDARIES = `It lacks the revocations of performance secondaries, so its issuers sign no CRL and no OCSP response. ${REMEDY}`;
const LESS_USAGE =
  'An issuer lacks some of its usages, because revocations are unknown. Check them, then set its "usage".';
const KEEPS_USAGE =
  'It does not get the usages of the snapshot back. Unless it was revoked, you can set its "usage".';
const OF_COPY = 'From now on a revocation in one of the two mounts does not reach the other.';

const ISSUER: Recoverable = {
  kind: 'issuer',
  folder: 'issuer/',
  needsLater: true,
  isKey: true,
  async plan(at, from, to) {
    const [snapshot, now] = [await getCatalog(at.past.view), await getCatalog(at.view)];
    const past = findIssuer(snapshot, from);
    if (past === undefined) return undefined;
    const here = findIssuer(now, past.id);
    if (here !== undefined) requireSameName(from, to, 'a mount holds each certificate once');
    const lacksRevocations =
      at.mount.uuid !== at.past.mount.uuid && (await getRecovered(at.view))?.lacksRevocations === true;
    const merged = await mergedCatalog(at);
    const { usage } = (findIssuer(merged, past.id) ?? past).settings;
    const safe =
      here ?? withSafeUsages(at.later, { ...past, settings: { ...past.settings, usage } }, lacksRevocations);
    if (here === undefined && (lacksRevocations || !at.later.isKnown)) at.note(LESS_USAGE);
    const manual_chain = past.settings.manual_chain.filter((id) => id === past.id || findIssuer(now, id));
    const settings = { ...past.settings, manual_chain, usage: safe.settings.usage };
    const issuer = { ...safe, name: from === to ? past.name : to, settings };
    return {
      here: here && jsonEntry([here.name, here.settings]),
      isSame: sameJson(issuer, here),
      remarks: keptRemarks(sameJson(settings.usage, past.settings.usage), KEEPS_USAGE),
      async apply() {
        const key = keyOfIssuer(now, past) ? undefined : keyOfIssuer(snapshot, past);
        if (key !== undefined) await recoverKey(at, key, key.name);
        await storeIssuer(await withRow(at, `issuer/${past.id}`), issuer, here);
        if (here === undefined) await repeatRevocations(at, past);
        if (now.defaultIssuer === '' && merged.defaultIssuer === past.id)
          await changeCatalog(at, { defaultIssuer: past.id });
      },
    };
  },
};

const KEY: Recoverable = {
  kind: 'key',
  folder: 'key/',
  isKey: true,
  async plan(at, from, to) {
    const past = findKey(await getCatalog(at.past.view), from);
    if (past === undefined) return undefined;
    const here = findKey(await getCatalog(at.view), past.id);
    if (here !== undefined) requireSameName(from, to, 'a mount holds each key once');
    const apply = () => recoverKey(at, past, from === to ? past.name : to);
    return {
      here: here && jsonEntry(here),
      isSame: here !== undefined,
      apply,
      remarks: keptRemarks(!here || here.name === past.name, 'It keeps its present name.'),
    };
  },
};

/** Recovers the catalog, with later issuers and keys added and unsafe usages removed. */
export const recoverCatalog: RecoverKey = async (at, key) => {
  const catalog = await mergedCatalog(at);
  const issuers = catalog.issuers.map((issuer) => withSafeUsages(at.later, issuer, mayLackRevocations(at)));
  putJson(at.view, key, { ...catalog, issuers } satisfies Catalog);
};

/** Recovers an issuer's certificate or a key pair, if the recovered catalog lists it. */
export const recoverListed: RecoverKey = async (at, key, value) => {
  const [kind, id] = key.split('/');
  if ((kind === 'key' ? findKey : findIssuer)(await mergedCatalog(at), id))
    await asLastStored(at, key, value);
};

/**
 * A restore adds the later issuers and keys to the catalog. An issuer that was revoked or replaced stays so, unless the operator
 * wants such revocations undone.
 */
export const restoreCatalog: RestoreKey = async (at, key) => {
  if (lastStored(at.later, key, undefined) === undefined) return;
  const [past, merged] = [await getCatalog(at.view), await mergedCatalog(at)];
  const issuers = merged.issuers.map((issuer) =>
    !at.revives
      ? withSafeUsages(at.later, issuer, false)
      : (findIssuer(past, issuer.id) ?? (findIssuer(past, issuer.name) ? { ...issuer, name: '' } : issuer)),
  );
  const defaults = at.revives && past.defaultIssuer !== '' && past;
  const { defaultIssuer, defaultKey } = defaults || merged;
  const kept = { ...past, keys: merged.keys, issuers, defaultIssuer, defaultKey };
  if (sameJson(kept, past)) return;
  await changeCatalog(at, kept);
  outdateListsEverywhere(at);
};

/** Adds the certificate or key pair of what `restoreCatalog` adds. */
export const restoreListed: RestoreKey = (at, key, value) =>
  value ? undefined : recoverListed(at, key, value);

/**
 * Recovers a revocation. One that was recorded `elsewhere`, in a copy of the mount or in stranded writes, counts if an issuer of
 * this mount signed the certificate.
 */
export const recoverRevocation: RecoverKey = async (at, key, value) => {
  const theirs = at.later.elsewhere.get(key)?.find((write) => write.value !== undefined)?.value;
  if (theirs === undefined || value !== undefined) return asLastStored(at, key, value);
  const row = key.startsWith(REVOKED_PREFIX) ? `listed/${parseJsonEntry<Revocation>(theirs).list}/` : key;
  const { issuers } = await mergedCatalog(at);
  const isOurs = issuers
    .flatMap((issuer) => listsOf(issuer))
    .some((list) => row.startsWith(`listed/${list}/`));
  return asLastStored(at, key, isOurs ? theirs : undefined);
};

/**
 * Recovers ACME accounts and external account keys. A copy of a mount gets none, because a deactivation would reach only one of
 * the two mounts.
 */
export const recoverAcme: RecoverKey = ifKnown((at, key, value) =>
  at.isCopy ? undefined : asLastWritten(at, key, value),
);

export const pkiRecovery: Recovery = {
  items: () => [recoverableDocuments('role', ROLE_PREFIX, 'roles/'), ISSUER, KEY],
  caveat(at) {
    if (!at.later.isKnown) return UNKNOWN;
    if (mayLackRevocations(at)) return OF_SECONDARIES;
    return at.isCopy ? OF_COPY : undefined;
  },
  finish(at) {
    const lowestNumber = unifiedListNumber(at.env.clock.now()) + JUMP_MIN;
    putJson(at.view, RECOVERED, {
      lowestNumber,
      lacksRevocations: mayLackRevocations(at),
    } satisfies Recovered);
    outdateListsEverywhere(at);
  },
};

/**
 * The catalog of the snapshot, with the issuers and keys that the mount got later and kept, and with its last defaults. If no
 * issuer was left, as when Terraform destroys a mount piece by piece, the last catalog with a default counts.
 */
async function mergedCatalog({ past, later }: RecoveryContext): Promise<Catalog> {
  const snapshot = await getCatalog(past.view);
  const stored = lastStored(later, CATALOG, undefined);
  if (stored === undefined) return snapshot;
  const final = parseJsonEntry<Catalog>(stored);
  const withDefault = lastWithDefault(later) ?? snapshot;
  const last = final.issuers.length > 0 || withDefault.defaultIssuer === '' ? final : withDefault;
  const held = new Set(snapshot.keys.filter(isHeld).map(({ keyHash }) => keyHash));
  const keys = [
    ...snapshot.keys.map((key) =>
      isHeld(key) ? key : { ...(findKey(last, key.id) ?? key), name: key.name },
    ),
    ...last.keys
      .filter((key) => !findKey(snapshot, key.id) && !(isHeld(key) && held.has(key.keyHash)))
      .map((key) => (findKey(snapshot, key.name) ? { ...key, name: '' } : key)),
  ];
  // A certificate that was deleted and imported again has another ID.
  const sameInSnapshot = (issuer: Issuer | undefined) =>
    issuer &&
    snapshot.issuers.find((one) => one.serial === issuer.serial && authorityOf(one) === authorityOf(issuer));
  const idInSnapshot = (id: string) => sameInSnapshot(findIssuer(last, id))?.id ?? id;
  const newer = last.issuers.filter((one) => !sameInSnapshot(one));
  const defaultIssuer =
    sameInSnapshot(findIssuer(withDefault, withDefault.defaultIssuer))?.id ?? withDefault.defaultIssuer;
  const older = snapshot.issuers.map((one) => {
    const isNameTaken = one.name !== '' && newer.some(({ name }) => name === one.name);
    const isReplaced = isNameTaken || (one.id === snapshot.defaultIssuer && one.id !== defaultIssuer);
    const kept = last.issuers.find((other) => other.serial === one.serial && sameInSnapshot(other) === one);
    // An issuer that was replaced and deleted is recovered only to report the status of the certificates that it signed.
    const usage = one.settings.usage.filter((use) =>
      kept ? kept.settings.usage.includes(use) : !isReplaced || use !== 'issuing-certificates',
    );
    return { ...one, name: isNameTaken ? '' : one.name, settings: { ...one.settings, usage } };
  });
  const issuers = [...older, ...newer].map((one) => ({
    ...one,
    parents: [...new Set([...one.parents, ...(findIssuer(last, one.id)?.parents ?? [])].map(idInSnapshot))],
    settings: { ...one.settings, manual_chain: one.settings.manual_chain.map(idInSnapshot) },
  }));
  return {
    ...snapshot,
    issuers,
    keys,
    defaultIssuer: issuers.some(({ id }) => id === defaultIssuer) ? defaultIssuer : '',
    defaultKey: keys.find(({ id }) => id === last.defaultKey)?.id ?? snapshot.defaultKey,
  };
}

function lastWithDefault({ writes }: WritesSinceSnapshot): Catalog | undefined {
  const stored = writes
    .get(CATALOG)
    ?.findLast(({ value }) => value && parseJsonEntry<Catalog>(value).defaultIssuer !== '')?.value;
  return stored && parseJsonEntry<Catalog>(stored);
}

/** Replays the revocations made elsewhere. Otherwise the issuer's next CRL would vouch for those certificates. */
async function repeatRevocations(at: RecoveryContext, issuer: Issuer): Promise<void> {
  for (const [key, writes] of at.later.elsewhere) {
    const stored = key.startsWith(REVOKED_PREFIX) && writes.find(({ value }) => value)?.value;
    if (stored && listsOf(issuer).some((list) => isOnList(parseJsonEntry<Revocation>(stored), list)))
      await (await pkiRevived(putBackContextFor(at, new Map()), key, stored))?.revoke();
  }
}

function mayLackRevocations({ later, view }: RecoveryContext): boolean {
  return !later.isKnown || isSplit(view);
}

/** `issuer` with its own later revocation, and without the usages that are not safe. */
function withSafeUsages(later: WritesSinceSnapshot, issuer: Issuer, lacksRevocations: boolean): Issuer {
  const revocationTime = [
    issuer,
    ...[later.writes, later.elsewhere]
      .flatMap((writes) => writes.get(CATALOG) ?? [])
      .flatMap(({ value }) => (value ? parseJsonEntry<Catalog>(value).issuers : [])),
  ].find(
    (one) =>
      one.serial === issuer.serial && one.keyHash === issuer.keyHash && one.revocationTime !== undefined,
  )?.revocationTime;
  const barred = [
    ...(revocationTime !== undefined || !later.isKnown ? ['issuing-certificates'] : []),
    ...(lacksRevocations ? ['crl-signing', 'ocsp-signing'] : []),
  ];
  const usage = issuer.settings.usage.filter((one) => !barred.includes(one));
  return {
    ...issuer,
    settings: { ...issuer.settings, usage },
    ...(revocationTime !== undefined && { revocationTime }),
  };
}

/** Recovers a key, without its name if that is taken. */
async function recoverKey(at: RecoveryContext, key: ListedKey, name: string): Promise<void> {
  const catalog = await getCatalog(at.view);
  await storeKey(
    await withRow(at, `key/${key.id}`),
    { ...key, name: findKey(catalog, name) ? '' : name },
    undefined,
  );
  if (catalog.defaultKey === '') await changeCatalog(at, { defaultKey: key.id });
}

async function withRow(at: RecoveryContext, key: string): Promise<PutBackContext> {
  return putBackContextFor(at, new Map(), new RelatedRows([[key, await at.past.view.get(key)]]));
}
