/**
 * Put-back of the PKI catalog, the one storage entry that lists a mount's issuers, keys and defaults. Each item that a failover
 * lost is put back separately and keeps its ID, alongside those that this cluster has added since. `lost` is an item as the
 * former primary left it, and `here` is this cluster's.
 */

import type { Bytes } from '../../../base/bytes.ts';
import { badRequest } from '../../../base/refusal.ts';
import { readCertificate } from '../../../base/x509/certificate.ts';
import {
  type Collection,
  DESTROYS_KEY,
  type LostRule,
  type PutBackContext,
} from '../../../model/logical/lost-writes.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import {
  CATALOG,
  type Catalog,
  changeCatalog,
  checkAvailableName,
  findIssuer,
  findKey,
  getCatalog,
  type Issuer,
  isHeld,
  issuerCertificate,
  type ListedKey,
} from './catalog.ts';
import { addIssuer, removeIssuers, removeKeys, replaceIssuer, withKey } from './catalog-changes.ts';
import { outdateListsEverywhere } from './crl-store.ts';
import { recordIssuerRevocation } from './revocation.ts';

const ENTRY = { path: 'issuers', collectionOf: (key: string) => (key === CATALOG ? key : undefined) };
const DELETED_REASON =
  'this cluster has deleted it, and the stranded set contains only a change of its settings';

const parsed = (stored: Bytes | undefined) => stored && parseJsonEntry<Catalog>(stored);

/**
 * Builds the part of the rule that issuers and keys share. Each also has a row at `<kind>/<id>`, which is created and deleted
 * with it. `mayBeLost` says whether an item can be the one that a lost write of the catalog changed, given the other keys of that
 * write. In the rules below, `restricts` says whether the change took access away.
 */
function catalogItems<T extends Issuer | ListedKey>(
  kind: 'issuer' | 'key',
  of: (catalog: Catalog) => readonly T[],
) {
  return {
    ...ENTRY,
    kind,
    needs: [`${kind}/`],
    items(stored) {
      const catalog = parsed(stored);
      return new Map((catalog ? of(catalog) : []).map((one) => [one.id, one]));
    },
    find: async ({ view }, id) => of(await getCatalog(view)).find((one) => one.id === id),
    itemPath: (id) => `${kind}/${id}`,
    mayBeLost: ({ id, lost, here }, keys) =>
      keys.length === 0 || (lost !== undefined && here !== undefined) || keys.includes(`${kind}/${id}`),
  } satisfies Partial<Collection<T>>;
}

const KEYS: Collection<ListedKey> = {
  ...catalogItems('key', ({ keys }) => keys),
  change: (at, { lost, here }) => ({
    name: (lost ?? here)?.name,
    deletedAt: ['root', `key/${lost?.name}`],
    ...(lost === undefined && { danger: DESTROYS_KEY }),
    apply: () => (lost ? storeKey(at, lost, here) : here && deleteKey(at, here)),
  }),
  restricts: ({ lost }) => lost === undefined,
};

const ISSUERS: Collection<Issuer> = {
  ...catalogItems('issuer', ({ issuers }) => issuers),
  // Each cluster finds the parents among the issuers that it has.
  compared: (issuer) => ({ ...issuer, parents: undefined }),
  change: (at, { lost, here }) => ({
    name: (lost ?? here)?.name,
    deletedAt: ['root', `issuer/${lost?.name}`],
    ...(lost === undefined && { danger: DESTROYS_KEY }),
    apply: () => (lost ? storeIssuer(at, lost, here) : here && removeIssuers(at, [here])),
  }),
  restricts: ({ here }) => here !== undefined,
};

type Default = Partial<Pick<Catalog, 'defaultIssuer' | 'defaultKey' | 'followsLatest'>>;

const DEFAULTS: Collection<Default> = {
  ...ENTRY,
  kind: 'config',
  items(stored) {
    const { defaultIssuer = '', defaultKey = '', followsLatest = false } = parsed(stored) ?? {};
    return new Map<string, Default>([
      ['issuers', { defaultIssuer, followsLatest }],
      ['keys', { defaultKey }],
    ]);
  },
  find: async ({ view }, id) => DEFAULTS.items(await view.get(CATALOG), CATALOG).get(id),
  itemPath: (id) => `config/${id}`,
  change: (at, { lost = {}, here }) => ({
    ...(!(here?.defaultIssuer || here?.defaultKey) && { state: 'ready' }),
    async apply() {
      const catalog = await getCatalog(at.view);
      const { defaultIssuer, defaultKey } = lost;
      if (
        (defaultIssuer && !findIssuer(catalog, defaultIssuer)) ||
        (defaultKey && !findKey(catalog, defaultKey))
      )
        throw badRequest(`this cluster lacks ${defaultIssuer || defaultKey}: put it back first`);
      await changeCatalog(at, lost);
    },
  }),
};

/** The put-back rules for keys, issuers and the default settings. */
export const CATALOG_RULES: readonly LostRule[] = [KEYS, ISSUERS, DEFAULTS];

/**
 * Adds a lost key to the catalog, or applies its new name. Throws Refusal 400 if this cluster has the same key under another ID,
 * or has deleted it.
 */
export async function storeKey(
  at: PutBackContext,
  lost: ListedKey,
  here: ListedKey | undefined,
): Promise<void> {
  const catalog = await getCatalog(at.view);
  checkAvailableName(catalog, 'key', lost.name, lost.id);
  const pair = at.related.get(`key/${lost.id}`);
  if (isHeld(lost)) {
    const duplicate = catalog.keys
      .filter(isHeld)
      .find(({ id, keyHash }) => keyHash === lost.keyHash && id !== lost.id);
    if (duplicate !== undefined)
      throw badRequest(`this cluster has imported the same key as ${duplicate.id}`);
    if (pair === undefined && here === undefined) throw badRequest(DELETED_REASON);
  }
  if (pair !== undefined) at.view.put(`key/${lost.id}`, pair);
  const key = here !== undefined && isHeld(here) ? { ...here, name: lost.name } : lost;
  await changeCatalog(at, { keys: withKey(catalog, key) });
}

async function deleteKey(at: PutBackContext, key: ListedKey): Promise<void> {
  const user = (await getCatalog(at.view)).issuers.find(
    ({ keyHash }) => isHeld(key) && keyHash === key.keyHash,
  );
  if (user !== undefined) throw badRequest(`the issuer ${user.id} uses this key on this cluster`);
  await removeKeys(at, [key]);
}

/** Adds a lost issuer to the catalog, or applies its lost settings and revocation. */
export async function storeIssuer(at: PutBackContext, lost: Issuer, here: Issuer | undefined): Promise<void> {
  const before = await getCatalog(at.view);
  checkAvailableName(before, 'issuer', lost.name, lost.id);
  const stored = here ?? (await addLostIssuer(at, lost));
  // A revocation is never undone.
  const revocationTime = here?.revocationTime ?? lost.revocationTime;
  const settings =
    here?.revocationTime === undefined ? lost.settings : { ...lost.settings, usage: here.settings.usage };
  await replaceIssuer(at, {
    ...lost,
    settings,
    parents: stored.parents,
    ...(revocationTime !== undefined && { revocationTime }),
  });
  // Keep the default issuer: a lost change of the default is put back separately.
  const catalog = await changeCatalog(at, { defaultIssuer: before.defaultIssuer });
  if (revocationTime !== here?.revocationTime) {
    const parent = catalog.issuers.find(({ id }) => id !== lost.id && stored.parents.includes(id));
    await recordIssuerRevocation(at, await issuerCertificate(at.view, lost), parent, at.env.clock.now());
  }
  outdateListsEverywhere(at);
}

async function addLostIssuer(at: PutBackContext, { id, name }: Issuer): Promise<Issuer> {
  const der = at.related.get(`issuer/${id}`);
  const certificate = der && readCertificate(der);
  if (certificate === undefined) throw badRequest(DELETED_REASON);
  const { entry, isNew } = await addIssuer(at, certificate, name, '', id);
  if (!isNew) throw badRequest(`this cluster has imported the same certificate as the issuer ${entry.id}`);
  return entry;
}
