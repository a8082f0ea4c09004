/**
 * Recovery of the AWS secrets engine's roles, static roles and whole mounts from a snapshot. Deleting a static role also deleted
 * its access key in AWS, so the background job creates a new one. `accounts` lists the IAM users of the static roles, which only
 * one mount may manage.
 */

import { type Recovery, recoverableDocuments } from '../../../model/logical/recovery.ts';
import { ACCOUNT_RECOVERY, accountHolders } from '../../accounts/recovery.ts';
import { rolePutBack, staticRolePutBack } from './put-back.ts';
import { ROLES } from './role.ts';
import { getStaticRole, STATIC_ROLES } from './static-role.ts';

export const awsRecovery: Recovery = {
  ...ACCOUNT_RECOVERY,
  items: () => [
    recoverableDocuments('role', ROLES, 'roles/', { rules: [rolePutBack] }),
    accountHolders({ kind: 'static-role', folder: 'static-roles/', stored: STATIC_ROLES, task: 'static' }, [
      staticRolePutBack,
    ]),
  ],
  async accounts(view) {
    const roles = await Promise.all((await view.list(STATIC_ROLES)).map((name) => getStaticRole(view, name)));
    return roles.flatMap((role) => role?.userId ?? []);
  },
};
