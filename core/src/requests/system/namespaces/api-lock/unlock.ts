/** sys/namespaces/api-lock/unlock. */
import { sysNamespaceUnlock } from '@holdfast/api/endpoints/sys-namespaces';
import { badRequest } from '../../../../base/refusal.ts';
import { withSubject } from '../../../../model/logical/context.ts';
import { NO_CONTENT } from '../../../../model/logical/request.ts';
import { quoted } from '../../../../model/mounts/mount-path.ts';
import { storeNamespace } from '../../../../model/namespaces/registry.ts';
import { systemRoute } from '../../../kernel/core.ts';
import { subjectOfNamespace } from '../given.ts';
import { lockableAt, unlockKeyHash } from './lock.ts';

/** What Vault's CLI sends without -unlock-key. */
const NO_KEY = '(not set)';

export const namespaceUnlockRoute = withSubject(
  systemRoute(sysNamespaceUnlock, {
    async update({ tx, env, caller, fields: { path, unlock_key: given } }) {
      const key = given === NO_KEY ? '' : given;
      const entry = await lockableAt(tx, path);
      if (entry.lock === undefined) throw badRequest(`the namespace ${quoted(entry.path)} is not locked`);
      if (key === '' && !caller?.acl.root) throw badRequest('"unlock_key" is required without a root token');
      if (key !== '' && unlockKeyHash(env, key) !== entry.lock) throw badRequest('incorrect unlock key');
      storeNamespace(tx, { ...entry, lock: undefined });
      return NO_CONTENT;
    },
  }),
  subjectOfNamespace,
);
