/**
 * The second step of a Raft join. The joining node answers the challenge with a MAC that proves that it can unseal this cluster,
 * and gets a `grant` that admits it.
 */
import { sysStorageRaftBootstrapAnswer } from '@holdfast/api/endpoints/sys-storage-raft';
import { badRequest } from '../../../../../base/refusal.ts';
import { systemRoute } from '../../../../kernel/core.ts';
import { lifecycleOf } from '../lifecycle.ts';

/** Length limit of the fields, which are hashed before their sender is authenticated, and stored afterwards. */
const FIELD_LENGTH_MAX = 1024;

export const storageRaftBootstrapAnswerRoute = systemRoute(sysStorageRaftBootstrapAnswer, {
  async update({ core, fields }) {
    const lifecycle = lifecycleOf(core);
    if (fields.server_id === '') throw badRequest('no server_id provided');
    if (fields.answer === '') throw badRequest('no answer provided');
    if (fields.cluster_addr === '') throw badRequest('no cluster_addr provided');
    for (const [name, value] of Object.entries(fields)) {
      if (typeof value === 'string' && value.length > FIELD_LENGTH_MAX)
        throw badRequest(`"${name}" is too long`);
    }
    const candidate = {
      id: fields.server_id,
      address: fields.cluster_addr,
      nonVoter: fields.non_voter,
      version: fields.version,
      upgradeVersion: fields.upgrade_version,
      zone: fields.redundancy_zone,
      etcdVersion: fields.etcd_version,
    };
    const { challenge, nonce, unseal_key: unsealKey, answer: mac, features = [] } = fields;
    return {
      data: { grant: await lifecycle.answer({ candidate, challenge, nonce, unsealKey, mac, features }) },
    };
  },
});
