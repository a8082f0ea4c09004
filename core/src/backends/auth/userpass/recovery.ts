/** Recovery of users from a snapshot. A password that has since been replaced may have leaked, so the latest one is kept. */

import {
  type Recoverable,
  type RecoverKey,
  type Recovery,
  type RecoveryContext,
  recoverableDocuments,
} from '../../../model/logical/recovery.ts';
import { type CredentialFields, keepingReplaced } from '../../../model/logical/replaced-credentials.ts';
import { endingWithDeletion, lastWritten, type RestoreKey } from '../../../model/logical/restore.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { DUMMY_HASH, getUser, putUser, USERS, type User } from './user.ts';

const PASSWORD: CredentialFields<User> = { credentials: ['passwordHash'], relatedFields: ['passwordTime'] };
const OLD_PASSWORDS = 'A deleted user has the password of the snapshot, even if it was changed later.';
const ENDED = 'A user whose password was replaced by a stranded write returns without a password.';

const DOCUMENT = recoverableDocuments<User>('user', USERS, 'users/', {
  embeds: PASSWORD,
  // A user who is overwritten by a copy keeps their own password.
  changed: ({ here }) => here && { passwordHash: here.passwordHash, passwordTime: here.passwordTime },
});

const USER: Recoverable = {
  ...DOCUMENT,
  trialResult: 'the hash of no password',
  async plan(at, from, to) {
    if (!at.later.isKnown) at.note(OLD_PASSWORDS);
    const plan = await DOCUMENT.plan(at, from, to);
    if (plan === undefined || plan.here !== undefined) return plan;
    return {
      ...plan,
      async apply() {
        await plan.apply();
        await endIfReplaced(at, USERS + from, USERS + to);
      },
    };
  },
};

/** Recovers a user of a whole mount, with the latest password. */
export const recoverUser: RecoverKey = async (at, key, value) => {
  await keepingReplaced(PASSWORD)(at, key, value);
  await endIfReplaced(at, key, key);
};

/** A password that was set in another namespace may be another tenant's, so a restore leaves that user without one. */
export const restoreUser: RestoreKey = (at, key, value) => {
  const last = at.isDisplaced ? lastWritten(at, key, value) : undefined;
  const [then, now] = [value && parseJsonEntry<User>(value), last && parseJsonEntry<User>(last)];
  return then && now && then.passwordHash !== now.passwordHash
    ? putUser(at.view, key.slice(USERS.length), { ...then, passwordHash: DUMMY_HASH })
    : endingWithDeletion(recoverUser)(at, key, value);
};

export const userpassRecovery: Recovery = {
  items: () => [USER],
  caveat: ({ later }) => (later.isKnown ? undefined : OLD_PASSWORDS),
};

/** Ends the password of the recovered user at `to` if a stranded write replaced it. The later password may be somebody else's. */
async function endIfReplaced(at: RecoveryContext, from: string, to: string): Promise<void> {
  const writes = at.revives ? undefined : at.later.elsewhere.get(from);
  const name = to.slice(USERS.length);
  const user = writes && (await getUser(at.view, name));
  if (writes === undefined || user === undefined) return;
  const isReplaced = writes.some(
    ({ value, isStranded }) =>
      isStranded && value && (parseJsonEntry<User>(value).passwordTime ?? 0) > (user.passwordTime ?? 0),
  );
  if (!isReplaced) return;
  putUser(at.view, name, { ...user, passwordHash: DUMMY_HASH });
  at.note(ENDED);
}
