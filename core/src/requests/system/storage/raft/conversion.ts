/**
 * sys/storage/raft/conversion: shows the restore or dry run of a Vault or OpenBao snapshot, submits a key share for it, or
 * cancels it.
 */
import { sysStorageRaftConversion } from '@holdfast/api/endpoints/sys-storage-raft';
import { wipe } from '../../../../base/bytes.ts';
import { notFound } from '../../../../base/refusal.ts';
import { NO_CONTENT } from '../../../../model/logical/request.ts';
import { decodeShare, shareText } from '../../../../storage/seal/share-text.ts';
import { systemRoute } from '../../../kernel/core.ts';
import { conversionsOf } from './restore-from.ts';

export const storageRaftConversionRoute = systemRoute(sysStorageRaftConversion, {
  async read({ core }) {
    const data = await core.conversions?.status();
    if (data === undefined) throw notFound();
    return { data };
  },
  async update({ core, fields }) {
    const share = decodeShare(shareText(fields.key));
    try {
      return { data: await conversionsOf(core).submit(fields.id, share) };
    } finally {
      wipe(share);
    }
  },
  async delete({ core, fields }) {
    await conversionsOf(core).cancel(fields.id);
    return NO_CONTENT;
  },
});
