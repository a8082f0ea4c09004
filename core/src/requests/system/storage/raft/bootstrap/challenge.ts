/**
 * The first step of a Raft join. It returns a challenge, with the seal configuration and the encrypted seal entries that the
 * joining node needs to answer it.
 */
import { sysStorageRaftBootstrapChallenge } from '@holdfast/api/endpoints/sys-storage-raft';
import { toBase64 } from '../../../../../base/bytes.ts';
import { badRequest, Fault } from '../../../../../base/refusal.ts';
import { readSealEntries, sealEntriesJson } from '../../../../../storage/seal/seal-entries.ts';
import { systemRoute } from '../../../../kernel/core.ts';
import { lifecycleOf } from '../lifecycle.ts';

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
