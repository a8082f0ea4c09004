/** sys/storage/raft/bootstrap: the two steps of a Raft join, on the active node. */
import {
  sysStorageRaftBootstrapAnswer,
  sysStorageRaftBootstrapChallenge,
} from '@holdfast/api/endpoints/sys-storage-raft';
import { toBase64 } from '../../../../base/bytes.ts';
import { badRequest, Fault } from '../../../../base/refusal.ts';
import { readSealEntries, sealEntriesJson } from '../../../../storage/seal/seal-entries.ts';
import { systemRoute } from '../../../kernel/core.ts';
import { lifecycleOf } from './lifecycle.ts';

/**
 * The first step of a Raft join. It returns a challenge, with the seal configuration and the encrypted seal entries that the
 * joining node needs to answer it.
 */
export const storageRaftBootstrapChallengeRoute = systemRoute(sysStorageRaftBootstrapChallenge, {
  async update({ core, fields }) {
    const lifecycle = lifecycleOf(core);
    if (fields.server_id === '') throw badRequest('no server id provided');
    const entries = await readSealEntries(core.barrier.ledger);
    if (entries === undefined) throw new Fault('the seal configuration is missing');
    const { shares, threshold } = entries.config;
    const type = core.seal.remembered()?.auto?.type ?? 'shamir';
    const { challenge, wrappedSecret } = await lifecycle.challenge(fields.server_id);
    return {
      data: {
        challenge,
        seal_config: { type, secret_shares: shares, secret_threshold: threshold, stored_shares: 1 },
        seal_entries: sealEntriesJson(entries),
        ...(wrappedSecret && { wrapped_secret: toBase64(wrappedSecret) }),
      },
    };
  },
});

/** Length limit of the fields, which are hashed before their sender is authenticated, and stored afterwards. */
const FIELD_LENGTH_MAX = 1024;

/**
 * The second step of a Raft join. The joining node answers the challenge with a MAC that proves that it can unseal this cluster,
 * and gets a `grant` that admits it.
 */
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
