/** sys/remount/status/<id>: the result of a move. */
import { sysRemountStatus } from '@holdfast/api/endpoints/sys-remount';
import { notFound } from '../../../base/refusal.ts';
import type { Response } from '../../../model/logical/request.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import { findMigration } from '../remount.ts';

async function read({ tx, fields }: SystemContext<typeof sysRemountStatus>): Promise<Response> {
  const migration = await findMigration(tx, fields.migration_id);
  if (migration === undefined) throw notFound();
  const { id, source, target } = migration;
  return {
    data: {
      migration_id: id,
      migration_info: { source_mount: source, target_mount: target, status: 'success' },
    },
  };
}

export const remountStatusRoute = systemRoute(sysRemountStatus, { read });
