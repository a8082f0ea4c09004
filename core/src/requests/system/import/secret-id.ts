/**
 * sys/import/secret-id: imports an AppRole secret ID from another server. Vault hashes a secret ID as this server does, so the
 * hash and the role's HMAC key are enough for a login.
 */

import { sysImportSecretId } from '@holdfast/api/endpoints/sys-import';
import { getRole, putRole } from '../../../backends/auth/approle/role.ts';
import {
  addSecretId,
  findByAccessor,
  listAccessors,
  removeSecretId,
  type SecretId,
  secretIdsOf,
} from '../../../backends/auth/approle/secret-id.ts';
import { withTimeTexts } from '../../../base/as-migrated.ts';
import { toBase64, utf8 } from '../../../base/bytes.ts';
import { badRequest } from '../../../base/refusal.ts';
import { withSubject } from '../../../model/logical/context.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { LOCAL_SUBJECT, type Subject, subjectOfMounts } from '../../../model/logical/subject.ts';
import { mountPrefix } from '../../../model/mounts/mount.ts';
import { mountPath } from '../../../model/mounts/mount-path.ts';
import { findMount } from '../../../model/mounts/table.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import { idOf, mountViewAt, timeOf } from './given.ts';

export const secretIdRoute = withSubject(
  systemRoute(sysImportSecretId, {
    async update({ tx, env, fields }) {
      const storage = await mountViewAt(tx, fields.mount, 'approle');
      const role = await getRole(storage.view, fields.role);
      if (role === undefined) throw badRequest(`role "${fields.role}" does not exist`);
      const ids = secretIdsOf(storage, role);
      const key = toBase64(utf8(fields.hmac_key));
      if (key !== role.key) {
        if ((await listAccessors(ids, role, { limit: 1 })).length > 0) {
          throw badRequest(
            'the role has secret IDs that this server generated; destroy them to import the old ones',
          );
        }
        await putRole(storage.view, env, { ...role, key }, role);
      }
      const secretId = secretIdOf(fields);
      const before = await findByAccessor(ids, env, role, secretId.accessor);
      if (before !== undefined) removeSecretId(ids, role, before);
      if (await addSecretId(ids, env, role, { hash: idOf(fields.hmac), secretId })) return NO_CONTENT;
      throw badRequest('the role has this secret id under another accessor');
    },
  }),
  subject,
);

/** Decides where the request runs in a performance replication set. A role with local secret IDs keeps them on this cluster. */
async function subject({ tx, fields }: SystemContext<typeof sysImportSecretId>): Promise<Subject> {
  const mount = (await findMount(tx, mountPath(fields.mount)))?.mount;
  const role =
    mount?.type === 'approle' ? await getRole(viewOf(tx, mountPrefix(mount)), fields.role) : undefined;
  return role?.localSecretIds ? LOCAL_SUBJECT : subjectOfMounts(mount);
}

function secretIdOf(given: SystemContext<typeof sysImportSecretId>['fields']): SecretId {
  if (given.secret_id_num_uses < 0) throw badRequest('secret_id_num_uses cannot be negative');
  const expirationTime = timeOf(given.expiration_time);
  return withTimeTexts<SecretId>(
    {
      accessor: idOf(given.secret_id_accessor),
      numUses: given.secret_id_num_uses,
      ttlMs: given.secret_id_ttl,
      creationTime: timeOf(given.creation_time) ?? 0,
      lastUpdatedTime: timeOf(given.last_updated_time) ?? 0,
      ...(expirationTime !== undefined && { expirationTime }),
      metadata: given.metadata ?? {},
      cidrList: given.cidr_list ?? [],
      tokenBoundCidrs: given.token_bound_cidrs ?? [],
    },
    {
      creationTime: given.creation_time,
      lastUpdatedTime: given.last_updated_time,
      expirationTime: given.expiration_time,
    },
  );
}
