/**
 * Put-back for the SSH secrets engine: reapplies the changes to issuers (CA keys) and to the default issuer that a failover lost.
 * All issuers share one storage entry, and each is put back separately. `lost` is an item as the former primary left it, and
 * `here` is this cluster's. One-time passwords are only reported, not put back.
 */

import type { Bytes } from '../../../base/bytes.ts';
import { badRequest } from '../../../base/refusal.ts';
import { type Collection, DESTROYS_KEY, type StaysLost } from '../../../model/logical/lost-writes.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import {
  findByKey,
  getIssuers,
  type Issuer,
  type Issuers,
  KEY,
  NO_ISSUERS,
  putIssuers,
  withIssuer,
} from './issuer.ts';
import { PASSWORDS, type Password } from './otp.ts';

const ENTRY = { path: 'issuers', collectionOf: (key: string) => (key === KEY ? key : undefined) };

const parsed = (stored: Bytes | undefined) => (stored ? parseJsonEntry<Issuers>(stored) : NO_ISSUERS);

/** The put-back rule for issuers. */
export const ISSUERS: Collection<Issuer> = {
  ...ENTRY,
  kind: 'issuer',
  items: (stored) => new Map(parsed(stored).all.map((issuer) => [issuer.id, issuer])),
  find: async ({ view }, id) => (await getIssuers(view)).all.find((issuer) => issuer.id === id),
  itemPath: (id) => `issuer/${id}`,
  // A new or changed issuer is stored last in the list, so only that one, or a deleted one, can be the lost change.
  mayBeLost: ({ lost, isLast }) => lost === undefined || isLast,
  change: ({ view }, { id, lost, here }) => ({
    name: (lost ?? here)?.name,
    deletedAt: ['config/ca', `issuer/${lost?.name}`],
    ...(lost === undefined && { danger: DESTROYS_KEY }),
    async apply() {
      const issuers = await getIssuers(view);
      const others = { ...issuers, all: issuers.all.filter((issuer) => issuer.id !== id) };
      const duplicate = lost && findByKey(others, lost.publicKey);
      if (duplicate) throw badRequest(`this cluster has imported the same key as the issuer ${duplicate.id}`);
      putIssuers(view, lost ? { ...withIssuer(issuers, lost), defaultId: issuers.defaultId } : others);
    },
  }),
  restricts: ({ lost }) => lost === undefined,
};

/** The put-back rule for the choice of the default issuer. */
export const DEFAULT_ISSUER: Collection<string> = {
  ...ENTRY,
  kind: 'config',
  items(stored) {
    const { all, defaultId } = parsed(stored);
    return new Map(all.some(({ id }) => id === defaultId) ? [['default', defaultId]] : []);
  },
  find: async ({ view }, id) => DEFAULT_ISSUER.items(await view.get(KEY), KEY).get(id),
  itemPath: (_id, lost) => lost && 'config/issuers',
  change: ({ view }, { lost = '', here }) => ({
    ...(here === undefined && { state: 'ready' }),
    async apply() {
      const issuers = await getIssuers(view);
      if (!issuers.all.some(({ id }) => id === lost))
        throw badRequest(`this cluster lacks the issuer ${lost}: put it back first`);
      putIssuers(view, { ...issuers, defaultId: lost });
    },
  }),
};

export const lostPasswords: StaysLost = {
  kind: 'one-time-password',
  reason: 'One-time passwords cannot be put back: their holders must request new ones.',
  pathOf(key, _mount, value) {
    if (!key.startsWith(PASSWORDS)) return undefined;
    const stored = value();
    return stored === undefined ? 'verify' : `creds/${parseJsonEntry<Password>(stored).role}`;
  },
};
