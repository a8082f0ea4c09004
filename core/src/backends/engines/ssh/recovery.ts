/**
 * Recovery of an SSH mount's roles and issuers (CA keys), or of the whole mount, from a snapshot. `past` is the snapshot, and
 * `later` holds the writes since. A CA that was replaced never becomes the default again.
 */

import { sameJson } from '../../../base/json.ts';
import { paceOf } from '../../../base/pace.ts';
import {
  keptRemarks,
  lastStored,
  putBackContextFor,
  type Recoverable,
  type RecoverKey,
  type Recovery,
  type RecoveryContext,
  recoverableDocuments,
  requireSameName,
} from '../../../model/logical/recovery.ts';
import type { RestoreKey } from '../../../model/logical/restore.ts';
import { jsonEntry, parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import {
  DEFAULT_REF,
  findByKey,
  findIssuer,
  getIssuers,
  type Issuer,
  type Issuers,
  KEY,
  putIssuers,
} from './issuer.ts';
import { ISSUERS } from './put-back.ts';
import { ROLES } from './role.ts';

const ISSUER: Recoverable = {
  kind: 'issuer',
  folder: 'issuer/',
  isKey: true,
  needsLater: true,
  async plan(at, from, to) {
    const [snapshot, now] = [await getIssuers(at.past.view), await getIssuers(at.view)];
    const requested = findIssuer(snapshot, from);
    if (requested === undefined) return undefined;
    const present = findIssuer(now, DEFAULT_REF);
    const lastDefault = present ?? (await lastDefaultOf(at, snapshot));
    const past = (from === DEFAULT_REF && to === from && present === undefined && lastDefault) || requested;
    const { id } = past;
    const here = findIssuer(now, id);
    if (here !== undefined) requireSameName(from, to, 'a mount holds each key once');
    const lost = {
      ...past,
      name: from === to ? past.name : to,
      privateKey: here?.privateKey || past.privateKey,
    };
    const isDefault = lastDefault?.publicKey === past.publicKey;
    return {
      remarks: keptRemarks(
        snapshot.defaultId !== requested.id || lastDefault?.publicKey === requested.publicKey,
        `The CA was replaced after the snapshot, so its issuer ${requested.id} is not the default. To sign with it again, write config/issuers.`,
      ),
      here: here && jsonEntry(here),
      isSame: sameJson(lost, here) && (!isDefault || now.defaultId === id),
      async apply() {
        await (await ISSUERS.change(putBackContextFor(at, new Map()), { id, lost, here }))?.apply();
        if (isDefault) putIssuers(at.view, { ...(await getIssuers(at.view)), defaultId: id });
      },
    };
  },
};

/**
 * Recovers the issuers that the mount had last. If none was left, as when Terraform destroys a mount piece by piece, its last
 * default is recovered. Roles refer to the names of the snapshot, so an issuer gets its former name back unless another one has
 * taken it.
 */
export const recoverIssuers: RecoverKey = async (at, key) => {
  const snapshot = await getIssuers(at.past.view);
  const stored = lastStored(at.later, key, undefined);
  const last = stored ? parseJsonEntry<Issuers>(stored) : snapshot;
  const lastDefault = await lastDefaultOf(at, snapshot);
  const kept =
    last.all.length === 0 && lastDefault ? { all: [lastDefault], defaultId: lastDefault.id } : last;
  const all = kept.all.map((issuer) => {
    const { name = '', privateKey = '' } = findByKey(snapshot, issuer.publicKey) ?? {};
    return {
      ...issuer,
      name: name === '' || findIssuer(kept, name) ? issuer.name : name,
      privateKey: issuer.privateKey || privateKey,
    };
  });
  putIssuers(at.view, { ...kept, all });
};

/** A restore keeps the issuers of both times. Those that take precedence give the names and the default. */
export const restoreIssuers: RestoreKey = async (at, key, value) => {
  if (lastStored(at.later, key, undefined) === undefined) return;
  const past = await getIssuers(at.view);
  await recoverIssuers(at, key, value);
  const later = await getIssuers(at.view);
  const [first, second] = !at.revives || past.all.length === 0 ? [later, past] : [past, later];
  const others = second.all
    .filter(({ publicKey }) => !findByKey(first, publicKey))
    .map((issuer) => (issuer.name && findIssuer(first, issuer.name) ? { ...issuer, name: '' } : issuer));
  putIssuers(at.view, { ...first, all: [...others, ...first.all] });
};

export const sshRecovery: Recovery = {
  items: () => [recoverableDocuments('role', ROLES, 'roles/'), ISSUER],
  canonical: (_mount, path) => (path === 'config/ca' ? ISSUER.folder + DEFAULT_REF : path),
  caveat: ({ later }) =>
    later.isKnown
      ? undefined
      : 'It lacks the issuers that were created after the snapshot, and has those that were replaced since.',
};

/** Returns the last default issuer that was written after the snapshot, or else the snapshot's. */
async function lastDefaultOf(
  { later, env }: RecoveryContext,
  snapshot: Issuers,
): Promise<Issuer | undefined> {
  const pace = paceOf(env);
  for (const { value } of (later.writes.get(KEY) ?? []).toReversed()) {
    const issuer = value && findIssuer(parseJsonEntry<Issuers>(value), DEFAULT_REF);
    if (issuer !== undefined) return issuer;
    await pace();
  }
  return findIssuer(snapshot, DEFAULT_REF);
}
