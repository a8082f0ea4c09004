/**
 * sys/storage/raft/conversion: shows the restore or dry run of a Vault or OpenBao snapshot, submits a key share for it, or
 * cancels it.
 */
import { sysStorageRaftConversion } from '@holdfast/api/endpoints/sys-storage-raft';
import { notFound } from '../../../../base/refusal.ts';
import { NO_CONTENT } from '../../../../model/logical/request.ts';
import { shareText, withShare } from '../../../../storage/seal/share-text.ts';
import { systemRoute } from '../../../kernel/core.ts';
import { conversionsOf } from './restore-from.ts';

export const storageRaftConversionRoute = systemRoute(sysStorageRaftConversion, {
  async read({ core }) {
    const data = await core.conversions?.status();
    if (data === undefined) throw notFound();
    return { data };
  },
  async update({ core, fields }) {
    return {
      data: await withShare(shareText(fields.key), (share) => conversionsOf(core).submit(fields.id, share)),
    };
  },
  async delete({ core, fields }) {
    await conversionsOf(core).cancel(fields.id);
    return NO_CONTENT;
  },
});
