/**
 * Put-back rules for MFA methods, enforcements and secrets, and for passcodes that the former primary had accepted. `lost` is the
 * stranded value, and `here` this cluster's.
 */

import { deleteMethod, saveMethod } from '../../../../backends/engines/identity/mfa/method.ts';
import { putUse, UNUSED, USES, type Use } from '../../../../backends/engines/identity/mfa/passcode.ts';
import { badRequest } from '../../../../base/refusal.ts';
import { entityOfToken } from '../../../../model/identity/entity.ts';
import { mergedKey } from '../../../../model/identity/keys.ts';
import {
  ENFORCEMENTS,
  type Enforcement,
  putEnforcement,
} from '../../../../model/identity/mfa/enforcements.ts';
import { METHODS, type MfaMethod, usableMethod } from '../../../../model/identity/mfa/methods.ts';
import { type MfaSecret, SECRETS } from '../../../../model/identity/mfa/secrets.ts';
import {
  copyingBy,
  copyRows,
  type LostRule,
  lostDocument,
  NARROWS,
  namedRows,
  onlyRow,
  type PutBack,
  RESTRICTS,
  REVOKES,
  versionsOf,
} from '../../../../model/logical/lost-writes.ts';
import { parseJsonEntry } from '../../../../storage/barrier/json-entry.ts';

const METHOD: PutBack = {
  ...namedRows('mfa-method', METHODS, 'mfa/method/totp/'),
  async plan(at, rows) {
    const { key, lost, here } = await versionsOf<MfaMethod>(at, rows);
    return {
      ...(await copyRows(at, rows)),
      name: (lost ?? here)?.name || undefined,
      apply: () => (lost ? saveMethod(at.tx, lost) : deleteMethod(at.tx, key.slice(METHODS.length))),
    };
  },
  async restrictions(at, rows) {
    const { lost, here } = await versionsOf<MfaMethod>(at, rows);
    if (lost === undefined || here === undefined) return [];
    return lost.attemptsMax < here.attemptsMax || (here.selfEnrollment && !lost.selfEnrollment)
      ? [RESTRICTS]
      : [];
  },
};

/**
 * The rule for login enforcements. It also puts back the lost methods that an enforcement uses, without which nobody could
 * satisfy it.
 */
const ENFORCEMENT: PutBack = {
  ...namedRows('mfa-enforcement', ENFORCEMENTS, 'mfa/login-enforcement/'),
  needs: [METHODS],
  plan: copyingBy(async ({ tx, related }, rows, copy) => {
    const lost = lostDocument<Enforcement>(rows);
    if (lost === undefined) return copy();
    for (const id of lost.methodIds) {
      if ((await usableMethod(tx, id)) !== undefined) continue;
      const method = related.get(METHODS + id);
      if (method === undefined) throw badRequest(`this cluster has deleted its MFA method ${id}`);
      await saveMethod(tx, parseJsonEntry<MfaMethod>(method));
    }
    await putEnforcement(tx, lost);
  }),
  async restrictions(at, rows) {
    const { lost, here } = await versionsOf<Enforcement>(at, rows);
    if (lost === undefined || (here !== undefined && !isStricter(lost, here))) return [];
    return [here === undefined || !isStricter(here, lost) ? NARROWS : RESTRICTS];
  },
};

function isStricter(lost: Enforcement, here: Enforcement): boolean {
  const targetsOf = (one: Enforcement) => [...one.accessors, ...one.types, ...one.groupIds, ...one.entityIds];
  const covered = new Set(targetsOf(here));
  return (
    targetsOf(lost).some((target) => !covered.has(target)) ||
    here.methodIds.some((id) => !lost.methodIds.includes(id))
  );
}

const SECRET: PutBack = {
  kind: 'mfa-secret',
  pathOf: (key) => (key.startsWith(SECRETS) ? `entity/id/${ownerOf(key).join('/mfa/')}` : undefined),
  needs: [METHODS, mergedKey('')],
  async plan(at, rows) {
    const [entityId] = ownerOf(onlyRow(rows)[0]);
    return { ...(await copyRows(at, rows)), name: (await entityOfToken(at.tx, entityId))?.name };
  },
  async restrictions(at, rows) {
    const { key, lost, here } = await versionsOf<MfaSecret>(at, rows);
    const [entityId, methodId] = ownerOf(key);
    // A merge only moves the secret.
    if (here !== undefined && at.related.get(mergedKey(entityId)) !== undefined) return [];
    // Without its secret, whoever has the user's password may enroll.
    const lostMethod = at.related.get(METHODS + methodId);
    const method =
      (await usableMethod(at.tx, methodId)) ?? (lostMethod && parseJsonEntry<MfaMethod>(lostMethod));
    if (here === undefined) return lost !== undefined && method?.selfEnrollment ? [RESTRICTS] : [];
    return [lost === undefined && method?.selfEnrollment ? { isCredential: true } : REVOKES];
  },
};

const USE: PutBack = {
  ...namedRows('mfa-passcode', USES, 'mfa/passcode/'),
  async plan(at, rows) {
    const { key, lost = UNUSED, here = UNUSED } = await versionsOf<Use>(at, rows);
    const isValid = lost.spentUntil > at.env.clock.now();
    const unspent = isValid ? lost.spent.filter((period) => !here.spent.includes(period)) : [];
    const spentUntil = Math.max(lost.spentUntil, here.spentUntil);
    const spent = [...here.spent, ...unspent].sort((a, b) => a - b);
    return {
      action: 'write',
      state: unspent.length === 0 ? 'same' : 'ready',
      apply: () => putUse(at.tx, key.slice(USES.length), { ...here, spent, spentUntil }),
    };
  },
  restrictions: async () => [REVOKES],
};

export const MFA_RULES: readonly LostRule[] = [METHOD, ENFORCEMENT, SECRET, USE];

function ownerOf(key: string): readonly [entityId: string, methodId: string] {
  const [entityId = '', methodId = ''] = key.slice(SECRETS.length).split('/');
  return [entityId, methodId];
}
