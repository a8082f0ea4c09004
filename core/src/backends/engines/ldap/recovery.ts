/**
 * Recovery of the LDAP secrets engine's roles, static roles and whole mounts from a snapshot. A static role keeps its newer
 * password. `accounts` lists the managed directory accounts, which only one mount may manage.
 */
import { type RecoverKey, type Recovery, recoverableDocuments } from '../../../model/logical/recovery.ts';
import { parseJsonEntry, putJson } from '../../../storage/barrier/json-entry.ts';
import { ACCOUNT_RECOVERY, accountHolders } from '../../accounts/recovery.ts';
import { getConnection } from '../../directory/connection.ts';
import { ROLES } from './dynamic/role.ts';
import type { Account } from './library/accounts.ts';
import { MANAGED } from './managed.ts';
import { staticRolePutBack } from './put-back.ts';
import { STATIC_ROLES } from './static/role.ts';

/**
 * Recovers a library account without its check-out or password, and marks it for rotation: a borrower may know the snapshot's
 * password.
 */
export const recoverAccount: RecoverKey = ({ view }, key, value) =>
  value &&
  putJson(view, key, { name: parseJsonEntry<Account>(value).name, kind: 'rotating' } satisfies Account);

export const ldapRecovery: Recovery = {
  ...ACCOUNT_RECOVERY,
  items: () => [
    recoverableDocuments('role', ROLES, 'role/'),
    accountHolders({ kind: 'static-role', folder: STATIC_ROLES, stored: STATIC_ROLES, task: 'static' }, [
      staticRolePutBack,
    ]),
  ],
  async accounts(view) {
    const url = (await getConnection(view))?.settings.url;
    return (await view.list(MANAGED)).map((id) => `${id}@${url}`);
  },
};
