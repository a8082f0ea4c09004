/** Put-back of lost issuers and one-time passwords. */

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

export const ISSUERS: Collection<Issuer> = {
  ...ENTRY,
  kind: 'issuer',
  items: (stored) => new Map(parsed(stored).all.map((issuer) => [issuer.id, issuer])),
  find: async ({ view }, id) => (await getIssuers(view)).all.find((issuer) => issuer.id === id),
  itemPath: (id) => `issuer/${id}`,
  // A new or changed issuer is last in the list.
  mayBeLost: ({ lost, isLast }) => lost === undefined || isLast,
  change: ({ view }, { id, lost, here }) => ({
    name: (lost ?? here)?.name,
    deletedAt: ['config/ca', `issuer/${lost?.name}`],
    ...(lost === undefined && { danger: DESTROYS_KEY }),
    async apply() {
      const issuers = await getIssuers(view);
      const others = { ...issuers, all: issuers.all.filter((issuer) => issuer.id !== id) };
      const twin = lost && findByKey(others, lost.publicKey);
      if (twin) throw badRequest(`this cluster has imported the same key as the issuer ${twin.id}`);
      putIssuers(view, lost ? { ...withIssuer(issuers, lost), defaultId: issuers.defaultId } : others);
    },
  }),
  restricts: ({ lost }) => lost === undefined,
};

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
  reason:
    'One-time passwords cannot be put back: their holders must request new ones. "holdfast operator dr revived" lists those that were used and are valid again.',
  pathOf(key, _mount, value) {
    if (!key.startsWith(PASSWORDS)) return undefined;
    const stored = value();
    return stored === undefined ? 'verify' : `creds/${parseJsonEntry<Password>(stored).role}`;
  },
};
