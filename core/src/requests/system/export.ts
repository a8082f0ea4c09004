/** sys/export: prepares, shows and cancels an export of this cluster's data to Vault or OpenBao. */
import { sysExport } from '@holdfast/api/endpoints/sys-export';
import { fromBase64 } from '../../base/bytes.ts';
import { badRequest } from '../../base/refusal.ts';
import { NO_CONTENT } from '../../model/logical/request.ts';
import { decodeShare } from '../../storage/seal/share-text.ts';
import { systemRoute } from '../kernel/core.ts';
import { requireExportControl, requireRootTokenId } from './export/access.ts';

/** Only printable ASCII, because key holders read the address on a terminal. */
const ADDRESS = /^https?:\/\/[!-~]{1,255}$/;

export const exportRoute = systemRoute(sysExport, {
  read: async (context) => ({ data: requireExportControl(context).status(requireRootTokenId(context)) }),
  async update(context) {
    const { fields } = context;
    const [operator, exports] = [requireRootTokenId(context), requireExportControl(context)];
    const targetSnapshot = fromBase64(fields.target_snapshot);
    if (!ADDRESS.test(fields.target_address))
      throw badRequest('target_address must be an HTTP or HTTPS address');
    if (!targetSnapshot?.length)
      throw badRequest('target_snapshot must be a snapshot of the target, in base64');
    if (fields.quick && !fields.dry_run) throw badRequest('quick is only for a dry run');
    await exports.prepare({
      operator,
      targetAddress: fields.target_address,
      targetSnapshot,
      targetKeys: (fields.target_keys ?? []).map(decodeShare),
      targetPlugins: fields.target_plugins ?? [],
      tokenTexts: fields.tokens ?? [],
      isDryRun: fields.dry_run,
      isQuick: fields.quick,
      isPartial: fields.partial,
    });
    return { data: exports.status(operator) };
  },
  async delete(context) {
    requireRootTokenId(context);
    await requireExportControl(context).cancel(context.fields.force);
    return NO_CONTENT;
  },
});
