/** Roles, issuers and mounts from a snapshot. One-time passwords ended with their leases. */

import { sameJson } from '../../../base/json.ts';
import {
  type Carry,
  documents,
  lastStored,
  mendingFor,
  mustBeInPlace,
  type Recoverable,
  type Recovery,
} from '../../../model/logical/recovery.ts';
import { jsonEntry, parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { DEFAULT_REF, findByKey, findIssuer, getIssuers, type Issuers, putIssuers } from './issuer.ts';
import { ISSUERS } from './put-back.ts';
import { ROLES } from './role.ts';

const ISSUER: Recoverable = {
  kind: 'issuer',
  folder: 'issuer/',
  isKey: true,
  async plan(at, from, to) {
    const [then, now] = [await getIssuers(at.past.view), await getIssuers(at.view)];
    const past = findIssuer(then, from);
    if (past === undefined) return undefined;
    const { id } = past;
    const here = findIssuer(now, id);
    if (here !== undefined) mustBeInPlace(from, to, 'a mount holds each key once');
    const lost = {
      ...past,
      name: from === to ? past.name : to,
      privateKey: here?.privateKey || past.privateKey,
    };
    // A newer CA stays in the mount, and stays the default unless the operator has asked for the default itself.
    const isDefault = then.defaultId === id && (to === DEFAULT_REF || !findIssuer(now, DEFAULT_REF));
    return {
      here: here && jsonEntry(here),
      isSame: sameJson(lost, here) && (!isDefault || now.defaultId === id),
      async apply() {
        await (await ISSUERS.change(mendingFor(at, new Map()), { id, lost, here }))?.apply();
        if (isDefault) putIssuers(at.view, { ...(await getIssuers(at.view)), defaultId: id });
      },
    };
  },
};

/** A CA that the mount got later and kept returns too: hosts may trust it. Names and the default of the snapshot win. */
export const carryIssuers: Carry = async ({ view, past, later }, key) => {
  const then = await getIssuers(past.view);
  const stored = lastStored(later, key, undefined);
  const last = stored ? parseJsonEntry<Issuers>(stored) : then;
  const all = [
    ...then.all.map((one) => ({
      ...one,
      privateKey: one.privateKey || (findByKey(last, one.publicKey)?.privateKey ?? ''),
    })),
    ...last.all
      .filter(({ publicKey }) => !findByKey(then, publicKey))
      .map((one) => (findIssuer(then, one.name) ? { ...one, name: '' } : one)),
  ];
  putIssuers(view, { all, defaultId: (then.all.length > 0 ? then : last).defaultId });
};

export const sshRecovery: Recovery = {
  items: () => [documents('role', ROLES, 'roles/'), ISSUER],
  canonical: (_mount, path) => (path === 'config/ca' ? ISSUER.folder + DEFAULT_REF : path),
  caveat: ({ later }) =>
    later.isKnown ? undefined : 'It lacks the issuers that were created after the snapshot.',
};
