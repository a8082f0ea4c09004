/** Recovery of users from a snapshot. A password that has since been replaced may have leaked, so the latest one is kept. */

import {
  type Recoverable,
  type RecoverKey,
  type Recovery,
  recoverableDocuments,
} from '../../../model/logical/recovery.ts';
import { type CredentialFields, keepingReplaced } from '../../../model/logical/replaced-credentials.ts';
import { USERS, type User } from './user.ts';

const PASSWORD: CredentialFields<User> = { credentials: ['passwordHash'], relatedFields: ['passwordTime'] };
const OLD_PASSWORDS = 'A deleted user has the password of the snapshot, even if it was changed later.';

const DOCUMENT = recoverableDocuments<User>('user', USERS, 'users/', {
  embeds: PASSWORD,
  // A user who is overwritten by a copy keeps their own password.
  changed: ({ here }) => here && { passwordHash: here.passwordHash, passwordTime: here.passwordTime },
});

const USER: Recoverable = {
  ...DOCUMENT,
  trialResult: 'the hash of no password',
  plan(at, from, to) {
    if (!at.later.isKnown) at.note(OLD_PASSWORDS);
    return DOCUMENT.plan(at, from, to);
  },
};

/** Recovers a user of a whole mount, with the latest password. */
export const recoverUser: RecoverKey = keepingReplaced(PASSWORD);

export const userpassRecovery: Recovery = {
  items: () => [USER],
  caveat: ({ later }) => (later.isKnown ? undefined : OLD_PASSWORDS),
};
