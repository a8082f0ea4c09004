/** sys/audit-hash/{path}: hashes an input as the audit device at that path would. */
import { sysAuditHash } from '@holdfast/api/endpoints/sys-audit';
import { paceOf, runPaced } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import { hashingOf } from '../../model/audit/hmac.ts';
import { auditEntryAt, auditPath } from '../../model/audit/table.ts';
import { systemRoute } from '../kernel/core.ts';

export const auditHashRoute = systemRoute(sysAuditHash, {
  update: async ({ tx, fields, env }) => {
    if (fields.input === undefined || fields.input === '') throw badRequest('the "input" parameter is empty');
    const entry = await auditEntryAt(tx, fields.path);
    if (entry === undefined) throw badRequest(`unknown audit backend "${auditPath(fields.path)}"`);
    const hash = await runPaced(hashingOf(env.crypto, entry.salt).longHmac(fields.input), paceOf(env));
    return { data: { hash }, topLevel: true };
  },
});
