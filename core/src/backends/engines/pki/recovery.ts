/**
 * Roles, issuers and mounts from a snapshot. Every later revocation stays. Where some may be unknown, the issuers sign no CRL
 * and no OCSP response, which would vouch for a revoked certificate, until an operator gives them that usage again.
 */

import { sameJson } from '../../../base/json.ts';
import { type Mending, RelatedRows } from '../../../model/logical/lost-writes.ts';
import {
  asLastStored,
  asLeft,
  type Carry,
  documents,
  ifKnown,
  type Later,
  mendingFor,
  mustBeInPlace,
  type Recoverable,
  type Recovering,
  type Recovery,
} from '../../../model/logical/recovery.ts';
import { isSplit } from '../../../model/mounts/split-view.ts';
import { jsonEntry, parseJsonEntry, putJson } from '../../../storage/barrier/json-entry.ts';
import {
  CATALOG,
  type Catalog,
  changeCatalog,
  findIssuer,
  findKey,
  getCatalog,
  type Issuer,
  keyOfIssuer,
  type ListedKey,
} from './catalog.ts';
import { getRecovered, JUMP_MIN, RECOVERED, type Recovered, unifiedListNumber } from './crl-number.ts';
import { outdateListsEverywhere } from './crl-store.ts';
import { storeIssuer, storeKey } from './put-back-catalog.ts';
import { ROLE_PREFIX } from './role.ts';
import { listsOf, REVOKED_PREFIX, type Revocation } from './stored.ts';

const REMEDY = 'Repeat those revocations, then set "usage" of each issuer.';
const UNKNOWN = `Later revocations are unknown, so its issuers are read-only, and its stored certificates and ACME accounts are left out. ${REMEDY}`;
const OF_SECONDARIES = `It lacks the revocations of performance secondaries, so its issuers sign no CRL and no OCSP response. ${REMEDY}`;
const LESS_USAGE =
  'An issuer lacks some of its usages, because revocations are unknown. Check them, then set its "usage".';
const NEWER_ISSUERS =
  'Issuers and keys that were created after the snapshot are left out: recover them from a later time.';
const OF_COPY = 'From now on a revocation in one of the two mounts does not reach the other.';

const ISSUER: Recoverable = {
  kind: 'issuer',
  folder: 'issuer/',
  needsLater: true,
  isKey: true,
  async plan(at, from, to) {
    const [then, now] = [await getCatalog(at.past.view), await getCatalog(at.view)];
    const past = findIssuer(then, from);
    if (past === undefined) return undefined;
    const here = findIssuer(now, past.id);
    if (here !== undefined) mustBeInPlace(from, to, 'a mount holds each certificate once');
    const lacksRevocations =
      at.mount.uuid !== at.past.mount.uuid && (await getRecovered(at.view))?.lacksRevocations === true;
    const safe = here ?? guarded(at.later, past, lacksRevocations);
    if (here === undefined && (lacksRevocations || !at.later.isKnown)) at.note(LESS_USAGE);
    const manual_chain = past.settings.manual_chain.filter((id) => id === past.id || findIssuer(now, id));
    const settings = { ...past.settings, manual_chain, usage: safe.settings.usage };
    const issuer = { ...safe, name: from === to ? past.name : to, settings };
    return {
      here: here && jsonEntry([here.name, here.settings]),
      isSame: sameJson(issuer, here),
      async apply() {
        const key = keyOfIssuer(now, past) ? undefined : keyOfIssuer(then, past);
        if (key !== undefined) await recoverKey(at, key, key.name);
        await storeIssuer(await withRow(at, `issuer/${past.id}`), issuer, here);
        if (now.defaultIssuer === '' && then.defaultIssuer === past.id)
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
    if (here !== undefined) mustBeInPlace(from, to, 'a mount holds each key once');
    const apply = () => recoverKey(at, past, from === to ? past.name : to);
    return { here: here && jsonEntry(here), isSame: here !== undefined, apply };
  },
};

const carryCatalog: Carry = (at, key, value) => {
  if (value === undefined) return;
  const catalog = parseJsonEntry<Catalog>(value);
  const issuers = catalog.issuers.map((issuer) => guarded(at.later, issuer, mayLackRevocations(at)));
  putJson(at.view, key, { ...catalog, issuers } satisfies Catalog);
};

/** One in another namespace counts if an issuer of this mount signed the certificate. */
const carryRevocation: Carry = async (at, key, value) => {
  const theirs = at.later.elsewhere.get(key)?.find((write) => write.value !== undefined)?.value;
  if (theirs === undefined || value !== undefined) return asLastStored(at, key, value);
  const row = key.startsWith(REVOKED_PREFIX) ? `listed/${parseJsonEntry<Revocation>(theirs).list}/` : key;
  const { issuers } = await getCatalog(at.past.view);
  const isOurs = issuers
    .flatMap((issuer) => listsOf(issuer))
    .some((list) => row.startsWith(`listed/${list}/`));
  return asLastStored(at, key, isOurs ? theirs : undefined);
};

export const pkiRecovery: Recovery = {
  items: () => [documents('role', ROLE_PREFIX, 'roles/'), ISSUER, KEY],
  // The head of a CRL stays for its number, without its parts.
  omitted: /^(?:crl\/[^/]+\/[^/]+\/|tidy\/run$|acme\/order\/)/,
  followed: [
    [/^catalog$/, carryCatalog],
    [/^(?:revoked|listed)\//, carryRevocation],
    [/^(?:unified|outbox|crl)\//, asLastStored],
    [/^(?:certs|metadata)\//, ifKnown(asLastStored)],
    [/^acme\//, ifKnown((at, key, value) => (at.isCopy ? undefined : asLeft(at, key, value)))],
  ],
  async caveat(at) {
    if (await hadNewerIssuers(at)) at.note(NEWER_ISSUERS);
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

async function hadNewerIssuers({ past, later }: Recovering): Promise<boolean> {
  const idsOf = ({ issuers, keys }: Catalog) => [...issuers, ...keys].map(({ id }) => id);
  const known = new Set(idsOf(await getCatalog(past.view)));
  return (later.writes.get(CATALOG) ?? []).some(
    ({ value }) => value && idsOf(parseJsonEntry<Catalog>(value)).some((id) => !known.has(id)),
  );
}

function mayLackRevocations({ later, view }: Recovering): boolean {
  return !later.isKnown || isSplit(view);
}

/** `issuer` with its own later revocation, and without the usages that are not safe. */
function guarded(later: Later, issuer: Issuer, lacksRevocations: boolean): Issuer {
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

/** A key whose name is taken returns without one. */
async function recoverKey(at: Recovering, key: ListedKey, name: string): Promise<void> {
  const catalog = await getCatalog(at.view);
  await storeKey(
    await withRow(at, `key/${key.id}`),
    { ...key, name: findKey(catalog, name) ? '' : name },
    undefined,
  );
  if (catalog.defaultKey === '') await changeCatalog(at, { defaultKey: key.id });
}

async function withRow(at: Recovering, key: string): Promise<Mending> {
  return mendingFor(at, new Map(), new RelatedRows([[key, await at.past.view.get(key)]]));
}
