/**
 * Put-back for identity tokens: reapplies the writes to roles and named keys that a failover lost. `lost` is an entry as the
 * former primary left it, and `here` is this cluster's. The storage keys are absolute, not relative to a mount.
 */

import { sameJson } from '../../../../base/json.ts';
import { badRequest } from '../../../../base/refusal.ts';
import {
  copyingBy,
  copyRows,
  DESTROYS_KEY,
  grantingRows,
  type LostRows,
  type LostRule,
  lostDocument,
  nameBelow,
  namedRows,
  type PutBackContext,
  type PutBackPlan,
  RESTRICTS,
  type Restriction,
  versionsOf,
} from '../../../../model/logical/lost-writes.ts';
import type { ReadTx, Tx } from '../../../../storage/barrier/store.ts';
import {
  deleteNamedKey,
  getNamedKey,
  KEY_USERS,
  KEYS,
  moveKeyUser,
  type NamedKey,
  publicKeys,
  putNamedKey,
  usersOfKey,
} from './named-key.ts';
import { type OidcRole, ROLES } from './role-entry.ts';

/** The put-back rules for roles and for named keys. */
export const oidcPutBack: readonly LostRule[] = [
  { ...grantingRows('role', ROLES, 'oidc/role/'), plan: copyingBy(storeRole) },
  { ...namedRows('key', KEYS, 'oidc/key/'), plan: planKey, restrictions: keyRestrictions },
];

/**
 * Throws Refusal 400 if the named key has no key pairs on this cluster, so that a role or client that is put back could not sign
 * with it.
 */
export async function mustHavePairs(tx: ReadTx, key: string): Promise<void> {
  if ((await getNamedKey(tx, key))?.pairs === undefined)
    throw badRequest(`this cluster lacks its key: put back identity/oidc/key/${key} first`);
}

async function storeRole(at: PutBackContext, rows: LostRows, copy: PutBackPlan['apply']): Promise<void> {
  const { lost, here } = await versionsOf<OidcRole>(at, rows);
  if (lost !== undefined) await mustHavePairs(at.tx, lost.key);
  moveKeyUser(at.tx, 'role', nameBelow(ROLES, rows), here?.key, lost?.key);
  await copy();
}

/** Returns a named key as the lost write left it, and as this cluster has it. */
async function keysOf({ tx }: PutBackContext, rows: LostRows) {
  const name = nameBelow(KEYS, rows);
  return { name, lost: lostDocument<NamedKey>(rows), here: await getNamedKey(tx, name) };
}

async function planKey(at: PutBackContext, rows: LostRows): Promise<PutBackPlan> {
  const { name, lost, here } = await keysOf(at, rows);
  const copy = await copyRows(at, rows);
  if (lost === undefined) {
    if (copy.state === 'same') return copy;
    return { ...copy, state: 'conflict', danger: DESTROYS_KEY, apply: () => deleteUnusedKey(at.tx, name) };
  }
  const now = at.env.clock.now();
  // A put-back merges the two keys, so afterwards their entries still differ.
  const isDone = at.wasPutBack && !at.untouched && here !== undefined && covers(here, lost, now);
  return {
    ...copy,
    state: isDone ? 'same' : copy.state,
    apply: () => putNamedKey(at.tx, name, mergedKey(lost, here, at.untouched, now)),
  };
}

/** Throws Refusal 400 while a role or client uses the key. */
async function deleteUnusedKey(tx: Tx, name: string): Promise<void> {
  for (const kind of KEY_USERS) {
    const [user] = await usersOfKey(tx, kind, name, 1);
    if (user !== undefined) throw badRequest(`the ${kind} "${user}" uses this key on this cluster`);
  }
  deleteNamedKey(tx, name);
}

/**
 * Returns the key after a put-back. The lost key signs from now on, and this cluster's public keys stay published, so that its
 * tokens still verify. If this cluster has not changed the key (`isUntouched`), the former primary knew all of those: one that it
 * no longer publishes was withdrawn.
 */
function mergedKey(lost: NamedKey, here: NamedKey | undefined, isUntouched: boolean, now: number): NamedKey {
  const ours = [...(here?.replaced ?? [])];
  if (here?.pairs)
    ours.push({ publicKey: here.pairs.signing.publicKey, expireTime: now + here.verificationTtlMs });
  const lostIds = publishedIds(lost, now);
  const kept = isUntouched ? ours.filter(({ publicKey }) => lostIds.has(publicKey.kid)) : ours;
  const replaced = new Map([...lost.replaced, ...kept].map((one) => [one.publicKey.kid, one]));
  for (const { publicKey } of Object.values(lost.pairs ?? {})) replaced.delete(publicKey.kid);
  return { ...lost, replaced: [...replaced.values()] };
}

/**
 * A lost write takes access away if it deleted the key, changed its settings, or withdrew a public key that this cluster still
 * publishes. A rotation with a short verification_ttl withdraws the old key, as after a leak.
 */
async function keyRestrictions(at: PutBackContext, rows: LostRows): Promise<readonly Restriction[]> {
  const { lost, here } = await keysOf(at, rows);
  if (here === undefined) return [];
  return lost !== undefined && covers(lost, here, at.env.clock.now()) ? [] : [RESTRICTS];
}

/** Whether `key` has the settings of `other`, and publishes every public key that `other` does. */
function covers(key: NamedKey, other: NamedKey, now: number): boolean {
  return (
    sameJson(settingsOf(key), settingsOf(other)) &&
    publishedIds(key, now).isSupersetOf(publishedIds(other, now))
  );
}

function settingsOf({ algorithm, rotationPeriodMs, verificationTtlMs, allowedClientIds }: NamedKey) {
  return [algorithm, rotationPeriodMs, verificationTtlMs, allowedClientIds];
}

function publishedIds(key: NamedKey, now: number): ReadonlySet<string> {
  return new Set(publicKeys(key, now).map(({ kid }) => kid));
}
