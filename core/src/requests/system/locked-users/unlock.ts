/** sys/locked-users/<accessor>/unlock/<user>. */

import { sysLockedUserUnlock } from '@holdfast/api/endpoints/sys-locked-users';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { mountByAccessorInCluster } from '../../../model/mounts/table.ts';
import { isAccessibleNamespace } from '../../../model/tokens/owner.ts';
import { systemRoute } from '../../kernel/core.ts';

export const unlockRoute = systemRoute(sysLockedUserUnlock, {
  update: async ({ tx, core, fields }) => {
    const { mount_accessor: accessor, alias_identifier: user } = fields;
    if (!(await isAccessibleNamespace(tx, (await mountByAccessorInCluster(tx, accessor))?.namespace)))
      return NO_CONTENT;
    // User names are in lower case, ids of roles may be in any.
    for (const name of new Set([user, user.toLowerCase()])) core.lockout.unlock(tx, accessor, name);
    return NO_CONTENT;
  },
});
