/**
 * sys/key-status: the term and age of the current encryption key, and the state of the root key. In a performance replication
 * set, `set` is the key of the shared data, and `own` that of this cluster's local data. `credentials_pending` lists the
 * credentials that have not been renewed since the last root key rotation.
 */
import { sysKeyStatus } from '@holdfast/api/endpoints/sys-seal';
import { rfc3339 } from '../../base/time.ts';
import { pendingCredentials } from '../../replication/renewals.ts';
import { type SystemHandler, systemRoute } from '../kernel/core.ts';

const read: SystemHandler<typeof sysKeyStatus> = async ({ core }) => {
  const { set, encryptions, ...own } = core.barrier.keyStatus();
  // All clusters of a performance replication set report one term, as in Vault.
  const { term, installTime } = set ?? own;
  const local = set && { local_term: own.term, local_install_time: rfc3339(own.installTime) };
  const { id, generation, time } = core.barrier.rootKeyInfo();
  const root = {
    root_key_id: id,
    root_key_generation: generation,
    ...(time !== undefined && { root_key_rotation_time: rfc3339(time) }),
    ...(generation > 1 && {
      credentials_pending: await core.barrier.read((tx) => pendingCredentials(core.barrier, tx)),
    }),
  };
  return {
    data: { term, install_time: rfc3339(installTime), encryptions, ...local, ...root },
    topLevel: true,
  };
};

export const keyStatusRoute = systemRoute(sysKeyStatus, { read });
