/** sys/export: prepares, authorizes, runs and downloads an export of this cluster's data to Vault or OpenBao. */
import {
  sysExport,
  sysExportComplete,
  sysExportSnapshot,
  sysExportStart,
  sysExportUpdate,
} from '@holdfast/api/endpoints/sys-export';
import { EMPTY, fromBase64 } from '../../base/bytes.ts';
import { badRequest, deniedByPolicy } from '../../base/refusal.ts';
import { NO_CONTENT } from '../../model/logical/request.ts';
import { decodeShare, withShare } from '../../storage/seal/share-text.ts';
import { type SystemContext, systemRoute } from '../kernel/core.ts';
import type { ExportControl } from '../kernel/exports.ts';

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

/** The ID of the caller's token. Refusal 403 unless it is a root token, whatever policies grant. */
function requireRootTokenId({ caller }: Pick<SystemContext, 'caller'>): string {
  if (caller === undefined || !caller.token.policies.includes('root'))
    throw deniedByPolicy('an export needs a root token, and no other policy grants it');
  return caller.token.id;
}

/** Returns this server's export controller. Throws Refusal 400 on an isolated copy, which has none. */
function requireExportControl({ core: { exports } }: Pick<SystemContext, 'core'>): ExportControl {
  if (exports === undefined) throw badRequest('this server is an isolated copy: it exports nothing');
  return exports;
}

/** sys/export/update: submits a key share for an export to Vault or OpenBao, and returns its progress. */
export const exportUpdateRoute = systemRoute(sysExportUpdate, {
  async update(context) {
    const { fields, request } = context;
    const steps = requireExportControl(context).byNonce(fields.nonce);
    if (fields.key !== '') {
      await withShare(fields.key, (share) => steps.submit(share, request.remoteAddress));
    }
    return { data: steps.attempt() };
  },
});

/** sys/export/start: starts a prepared export to Vault or OpenBao, and returns its progress. */
export const exportStartRoute = systemRoute(sysExportStart, {
  async update(context) {
    const operator = requireRootTokenId(context);
    const steps = requireExportControl(context).byNonce(context.fields.nonce);
    await steps.start(operator);
    return { data: steps.attempt() };
  },
});

/** sys/export/snapshot: downloads the snapshot that an export to Vault or OpenBao has produced. */
export const exportSnapshotRoute = systemRoute(sysExportSnapshot, {
  async read(context) {
    const operator = requireRootTokenId(context);
    const archive = requireExportControl(context).byNonce(context.fields.nonce).archive(operator);
    return { raw: { contentType: 'application/gzip', bytes: EMPTY, archive } };
  },
});

/** sys/export/complete: marks an export to Vault or OpenBao as complete, and returns its progress. */
export const exportCompleteRoute = systemRoute(sysExportComplete, {
  async update(context) {
    const operator = requireRootTokenId(context);
    const steps = requireExportControl(context).byNonce(context.fields.nonce);
    await steps.complete(operator);
    return { data: steps.attempt() };
  },
});
