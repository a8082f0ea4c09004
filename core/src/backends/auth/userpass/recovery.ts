/** Users from a snapshot. A password that was replaced since may have leaked, so the last one stays. */

import {
  type Carry,
  documents,
  type Later,
  lastStored,
  type Recoverable,
  type Recovery,
} from '../../../model/logical/recovery.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { putUser, USERS, type User } from './user.ts';

const USER: Recoverable = {
  kind: 'user',
  folder: 'users/',
  needsLater: true,
  plan(at, from, to) {
    if (!at.later.isKnown) at.note(OLD_PASSWORDS);
    const changed = ({ here }: { readonly here: User | undefined }) =>
      passwordOf(here ?? lastUser(at.later, USERS + from));
    return documents<User>('user', USERS, 'users/', { changed }).plan(at, from, to);
  },
};

const OLD_PASSWORDS = 'A deleted user has the password of the snapshot, even if it was changed later.';

export const carryUser: Carry = ({ view, later }, key, value) =>
  value &&
  putUser(view, key.slice(USERS.length), {
    ...parseJsonEntry<User>(value),
    ...passwordOf(lastUser(later, key)),
  });

export const userpassRecovery: Recovery = {
  items: () => [USER],
  caveat: ({ later }) => (later.isKnown ? undefined : OLD_PASSWORDS),
};

function lastUser(later: Later, key: string): User | undefined {
  const stored = lastStored(later, key, undefined);
  return stored && parseJsonEntry<User>(stored);
}

function passwordOf(user: User | undefined): Partial<User> | undefined {
  return user && { passwordHash: user.passwordHash };
}
