/** Put-back for the LDAP secrets engine: reapplies the writes to static roles and library sets that a failover lost. */

import {
  copyingBy,
  grantingRows,
  lostDocument,
  nameBelow,
  type PutBack,
} from '../../../model/logical/lost-writes.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { passwordPutBack } from '../../accounts/put-back.ts';
import { type LibrarySet, SETS, storeSet } from './library/sets.ts';
import { getStaticRole, STATIC_ROLES, type StaticRole, storeStaticRole } from './static/role.ts';

/**
 * The rule for a static role and its password, of which the newer one is kept. `replace` stores or deletes the role, and returns
 * whether it now names another account.
 */
export const staticRolePutBack: PutBack = passwordPutBack({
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
});

/** The rule for a library set. It is stored through `storeSet`, which also adds and removes its accounts. */
export const librarySetPutBack: PutBack = {
  ...grantingRows('library-set', SETS, 'library/'),
  withMount: true,
  plan: copyingBy((at, rows) => storeSet(at, nameBelow(SETS, rows), lostDocument<LibrarySet>(rows))),
};
