/**
 * Put-back for identity tokens: reapplies the writes to roles and named keys that a failover lost. `lost` is an entry as the
 * former primary left it, and `here` is this cluster's. The storage keys are absolute, not relative to a mount.
 */

import { sameJson } from '../../../../base/json.ts';
import { badRequest } from '../../../../base/refusal.ts';
import {
  copyRows,
  DESTROYS_KEY,
  grantingRows,
  type LostRows,
  type LostRule,
  namedRows,
  onlyRow,
  type PutBackContext,
  type PutBackPlan,
  type Restriction,
} from '../../../../model/logical/lost-writes.ts';
import { parseJsonEntry } from '../../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../../storage/barrier/store.ts';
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
import { getRole, type OidcRole, ROLES } from './role-entry.ts';

/** The put-back rules for roles and for named keys. */
export const oidcPutBack: readonly LostRule[] = [
  { ...grantingRows('role', ROLES, 'oidc/role/'), plan: planRole },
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

async function planRole(at: PutBackContext, rows: LostRows): Promise<PutBackPlan> {
  const copy = await copyRows(at, rows);
  const [row, stored] = onlyRow(rows);
  const name = row.slice(ROLES.length);
  return {
    ...copy,
    async apply() {
      const lost = stored && parseJsonEntry<OidcRole>(stored);
      if (lost !== undefined) await mustHavePairs(at.tx, lost.key);
      moveKeyUser(at.tx, 'role', name, (await getRole(at.tx, name))?.key, lost?.key);
      await copy.apply();
    },
  };
}

async function keysOf({ tx }: PutBackContext, rows: LostRows) {
  const [row, stored] = onlyRow(rows);
  const name = row.slice(KEYS.length);
  return { name, lost: stored && parseJsonEntry<NamedKey>(stored), here: await getNamedKey(tx, name) };
}

function settingsOf({ algorithm, rotationPeriodMs, verificationTtlMs, allowedClientIds }: NamedKey) {
  return [algorithm, rotationPeriodMs, verificationTtlMs, allowedClientIds];
}

function publishedIds(key: NamedKey | undefined, now: number): readonly string[] {
  return key === undefined ? [] : publicKeys(key, now).map(({ kid }) => kid);
}

/**
 * Plans the put-back of a key. The lost key signs from now on. This cluster's signing key stays published, unless the lost write
 * withdrew it.
 */
async function planKey(at: PutBackContext, rows: LostRows): Promise<PutBackPlan> {
  const { tx, env, untouched } = at;
  const { name, lost, here } = await keysOf(at, rows);
  const copy = await copyRows(at, rows);
  if (lost === undefined) {
    const apply = async () => {
      for (const kind of KEY_USERS) {
        const [user] = await usersOfKey(tx, kind, name, 1);
        if (user !== undefined) throw badRequest(`the ${kind} "${user}" uses this key on this cluster`);
      }
      deleteNamedKey(tx, name);
    };
    return copy.state === 'same' ? copy : { ...copy, state: 'conflict', danger: DESTROYS_KEY, apply };
  }
  const now = env.clock.now();
  const [ours, theirs] = [publishedIds(here, now), publishedIds(lost, now)];
  const hasLostKeys =
    !untouched &&
    here !== undefined &&
    sameJson(settingsOf(here), settingsOf(lost)) &&
    theirs.every((id) => ours.includes(id));
  return {
    ...copy,
    ...(hasLostKeys && at.wasPutBack && { state: 'same' }),
    apply() {
      const signing = here?.pairs && {
        publicKey: here.pairs.signing.publicKey,
        expireTime: now + here.verificationTtlMs,
      };
      const kept = [...(here?.replaced ?? []), ...(signing ? [signing] : [])].filter(
        ({ publicKey }) => !untouched || theirs.includes(publicKey.kid),
      );
      const replaced = new Map([...lost.replaced, ...kept].map((one) => [one.publicKey.kid, one]));
      for (const { publicKey } of Object.values(lost.pairs ?? {})) replaced.delete(publicKey.kid);
      putNamedKey(tx, name, { ...lost, replaced: [...replaced.values()] });
    },
  };
}

/**
 * Reports the whole write (`{}`) as taking access away if it deleted the key, changed its settings, or withdrew a public key that
 * this cluster still publishes. A rotation with a short verification_ttl withdraws the old key, as after a leak.
 */
async function keyRestrictions(at: PutBackContext, rows: LostRows): Promise<readonly Restriction[]> {
  const { lost, here } = await keysOf(at, rows);
  if (here === undefined) return [];
  if (lost === undefined || !sameJson(settingsOf(here), settingsOf(lost))) return [{}];
  const now = at.env.clock.now();
  const theirs = publishedIds(lost, now);
  return publishedIds(here, now).every((id) => theirs.includes(id)) ? [] : [{}];
}
