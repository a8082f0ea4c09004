/** auth/<mount>/tidy/secret-id: deletes expired secret IDs, and those of deleted roles. */

import { approleTidySecretId } from '@holdfast/api/endpoints/approle';
import { TIDY_STARTED } from '../../../model/leases/tidy.ts';
import { route } from '../../../model/logical/context.ts';
import { isWritable } from '../../../model/mounts/layout.ts';
import { localPrefix } from '../../../model/mounts/mount.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { clearExpired, clearRemovedRole, expiredSecretIds } from './secret-id.ts';

/** The number of secret IDs that the request deletes itself; the active node's job (expiry.ts) deletes the rest. */
const SECRET_IDS_INLINE_MAX = 100;

export const tidyRoute = route(approleTidySecretId, {
  update: async ({ tx, view, mount, env }) => {
    for (const ids of [...((await isWritable(tx, mount)) ? [view] : []), viewOf(tx, localPrefix(mount))]) {
      await clearRemovedRole(ids, SECRET_IDS_INLINE_MAX);
      await clearExpired(ids, await expiredSecretIds(ids, env.clock.now(), SECRET_IDS_INLINE_MAX));
    }
    return { status: 202, warnings: [TIDY_STARTED] };
  },
});
