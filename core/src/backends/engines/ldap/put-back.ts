/** Lost roles and library sets. */

import {
  bookkeeping,
  copyRows,
  grantingRows,
  type LostRule,
  onlyRow,
  staysLost,
} from '../../../model/logical/lost-writes.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { withPassword } from '../../accounts/put-back.ts';
import { connectionPutBack } from '../../directory/put-back.ts';
import { ROLES } from './dynamic/role.ts';
import { type LibrarySet, SETS, storeSet } from './library/sets.ts';
import { getStaticRole, STATIC_ROLES, type StaticRole, storeStaticRole } from './static/role.ts';

export const ldapPutBack: readonly LostRule[] = [
  { ...grantingRows('role', ROLES, 'role/'), withMount: true },
  withPassword({
    kind: 'static-role',
    task: 'static',
    stored: STATIC_ROLES,
    path: (name) => `static-role/${name}`,
    rotationPath: (name) => `rotate-role/${name}`,
    async replace(at, name, stored) {
      const lost = stored && parseJsonEntry<StaticRole>(stored);
      const here = await getStaticRole(at.view, name);
      await storeStaticRole(at, name, lost);
      return lost?.username !== here?.username || lost?.dn !== here?.dn;
    },
  }),
  {
    ...grantingRows('library-set', SETS, 'library/'),
    withMount: true,
    async plan(at, rows) {
      const [key, stored] = onlyRow(rows);
      const apply = () => storeSet(at, key.slice(SETS.length), stored && parseJsonEntry<LibrarySet>(stored));
      return { ...(await copyRows(at, rows)), apply };
    },
  },
  staysLost(
    'check-out',
    /^library-account\//,
    'library',
    'A promotion rotates the passwords of all available accounts: their borrowers check out again.',
  ),
  bookkeeping(/^(?:(?:series|user|left-user)\/|kept$)/, 'creds'),
  bookkeeping(/^managed\//, 'config'),
  ...connectionPutBack('rotate-root'),
];
