/**
 * Recovery of the database secrets engine's roles, static roles, deleted connections and whole mounts from a snapshot. It uses
 * the put-back rules, so the newer password is kept. A static role is refused if another mount now manages its user. `accounts`
 * lists the database users of the static roles, which only one mount may manage.
 */

import { badRequest } from '../../../base/refusal.ts';
import { admitPlugins } from '../../../model/logical/plugin-admission.ts';
import { type Recoverable, type Recovery, recoverableDocuments } from '../../../model/logical/recovery.ts';
import { ACCOUNT_RECOVERY, accountHolders } from '../../accounts/recovery.ts';
import { CONNECTIONS, getConnection, pluginOfConnection } from './connection.ts';
import { connectionPutBack, rolePutBack, staticRolePutBack } from './put-back.ts';
import { getStaticRole, ROLES, STATIC_ROLES } from './role.ts';
import { refuseUserOfOtherMount, serversOf } from './shared-users.ts';

const STATIC_ROLE = accountHolders(
  { kind: 'static-role', folder: 'static-roles/', stored: STATIC_ROLES, task: 'static' },
  [staticRolePutBack],
);
const CONNECTION = accountHolders(
  { kind: 'connection', folder: 'config/', stored: CONNECTIONS, task: 'root' },
  [connectionPutBack],
);

const ITEMS: readonly Recoverable[] = [
  recoverableDocuments('role', ROLES, 'roles/', { rules: [rolePutBack] }),
  {
    ...STATIC_ROLE,
    async plan(at, from, to) {
      const plan = await STATIC_ROLE.plan(at, from, to);
      const apply = async () => {
        await plan?.apply();
        const role = await getStaticRole(at.view, to);
        const connection = role && (await getConnection(at.view, role.connection));
        if (role && connection) await refuseUserOfOtherMount(at, role, connection);
      };
      return plan && { ...plan, apply };
    },
  },
  {
    ...CONNECTION,
    async plan(at, from, to) {
      const plan = await CONNECTION.plan(at, from, to);
      // Refuse to overwrite an existing connection (`here`): its current password would be sent to a former address, or be lost
      // when a former user replaces its own.
      if (plan?.here !== undefined && !plan.isSame)
        throw badRequest('only a deleted connection is recovered: write the settings of this one again');
      const apply = async () => {
        await plan?.apply();
        const connection = await getConnection(at.view, to);
        const entering = { ...at, isGrantedByRoot: () => at.isGrantedByRoot(CONNECTION.folder + to) };
        for (const warning of await admitPlugins(entering, [connection && pluginOfConnection(connection)]))
          at.note(warning);
      };
      return plan && { ...plan, apply };
    },
  },
];

export const databaseRecovery: Recovery = {
  ...ACCOUNT_RECOVERY,
  items: () => ITEMS,
  async accounts(view) {
    const accounts: string[] = [];
    for (const name of await view.list(STATIC_ROLES)) {
      const role = await getStaticRole(view, name);
      const connection = role && (await getConnection(view, role.connection));
      if (role && connection) accounts.push(...serversOf(connection).map((at) => `${role.username}@${at}`));
    }
    return accounts;
  },
};
