/** sys/audit and sys/audit/{path}. */

import { sysAudit, sysAuditPath } from '@holdfast/api/endpoints/sys-audit';
import { badRequest } from '../../base/refusal.ts';
import { ignoredOptions, lineOptions } from '../../model/audit/options.ts';
import {
  type AuditEntry,
  addAuditEntry,
  auditEntryAt,
  listAuditEntries,
  newAuditEntry,
  removeAuditEntry,
} from '../../model/audit/table.ts';
import { withSubject } from '../../model/logical/context.ts';
import { NO_CONTENT, warned } from '../../model/logical/request.ts';
import { LOCAL_SUBJECT, SHARED_SUBJECT, type Subject } from '../../model/logical/subject.ts';
import { type SystemContext, systemRoute } from '../kernel/core.ts';

export const auditRoute = systemRoute(sysAudit, {
  read: async ({ tx }) => {
    const data: Record<string, unknown> = Object.create(null);
    for (const entry of await listAuditEntries(tx)) data[entry.path] = shown(entry);
    return { data, topLevel: true };
  },
});

export const auditPathRoute = withSubject(
  systemRoute(sysAuditPath, {
    update: async ({ tx, fields, env, core }) => {
      const { path, type, description, local, options = {} } = fields;
      const entry = newAuditEntry(env, { path, type, description, local, options: { ...options } });
      lineOptions(entry.options);
      const warnings = ignoredOptions(type, entry.options);
      await addAuditEntry(tx, entry);
      // A retry after a conflict writes the test line again, which does no harm.
      await core.audit.prepare(entry);
      return warned(warnings);
    },
    delete: async ({ tx, fields }) => {
      if (fields.path === '') throw badRequest('audit device path must be specified');
      const entry = await auditEntryAt(tx, fields.path);
      if (entry === undefined) return NO_CONTENT;
      await removeAuditEntry(tx, entry);
      return NO_CONTENT;
    },
  }),
  subject,
);

/**
 * Decides whether the request is about a local audit device, which a performance secondary handles itself, or a shared one, for
 * which it forwards the request.
 */
async function subject({ tx, request, fields }: SystemContext<typeof sysAuditPath>): Promise<Subject> {
  const isLocal =
    (request.operation === 'update' && fields.local) || (await auditEntryAt(tx, fields.path))?.local;
  return isLocal ? LOCAL_SUBJECT : SHARED_SUBJECT;
}

function shown({ path, type, description, options, local }: AuditEntry): Readonly<Record<string, unknown>> {
  return { path, type, description, options, local };
}
