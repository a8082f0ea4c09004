/**
 * Put-back for the userpass auth method: reapplies writes to users that a failover lost. `restrictions` lists the access that
 * such a write took away, where `{}` is an entry without further details that covers the whole write. A replaced password is
 * listed separately, so that it can be set without overwriting this cluster's other changes to the user.
 */

import { namedRows, onlyRow, type PutBack, type Restriction } from '../../../model/logical/lost-writes.ts';
import { roleOnlyWidens } from '../../../model/policy/widening.ts';
import { getJson, parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { putUser, USERS, type User } from './user.ts';

export const userpassPutBack: PutBack = {
  ...namedRows('user', USERS, 'users/'),
  async restrictions({ tx, view, untouched }, rows) {
    const [key, stored] = onlyRow(rows);
    const currentUser = await getJson<User>(view, key);
    if (currentUser === undefined) return [];
    if (stored === undefined) return [{}];
    const lost = parseJsonEntry<User>(stored);
    const withPassword = { ...currentUser, passwordHash: lost.passwordHash };
    const password: Restriction = {
      kind: 'password',
      ...(!untouched && { apply: () => putUser(view, key.slice(USERS.length), withPassword) }),
    };
    return [
      ...(currentUser.passwordHash === lost.passwordHash ? [] : [password]),
      ...((await roleOnlyWidens(tx, withPassword, lost)) ? [] : [{}]),
    ];
  },
};
