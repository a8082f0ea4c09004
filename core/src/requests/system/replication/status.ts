import { sysReplicationPerformanceStatus } from '@holdfast/api/endpoints/sys-replication-performance';
import { sysReplicationDrStatus, sysReplicationStatus } from '@holdfast/api/endpoints/sys-replication-status';
import { STATUS_CLOSED } from '@holdfast/api/who-serves';
import { Refusal } from '../../../base/refusal.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import type { ReplicationControl } from '../../../replication/control.ts';
import { hasValidToken } from '../../kernel/authorization/status-reader.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';

/** Throws Refusal 404 if the listener has `disable_replication_status_endpoints` set and the caller has no valid token. */
export async function checkListener({
  core,
  request,
}: Pick<SystemContext, 'core' | 'request'>): Promise<void> {
  if (!request.listener.statusEndpointsDisabled || (await hasValidToken(core, request))) return;
  throw new Refusal(404, STATUS_CLOSED);
}

/** The handler of a status endpoint without fields. */
export function statusHandler(read: (replication: ReplicationControl) => Promise<Json>) {
  return async (call: Pick<SystemContext, 'request' | 'core'>): Promise<Response> => {
    await checkListener(call);
    return { data: await read(call.core.replication) };
  };
}

export const statusRoutes = [
  systemRoute(sysReplicationStatus, {
    read: statusHandler(async (replication) => ({
      dr: await replication.status(),
      performance: await replication.performance.status(),
    })),
  }),
  systemRoute(sysReplicationDrStatus, { read: statusHandler((replication) => replication.status()) }),
  systemRoute(sysReplicationPerformanceStatus, {
    read: statusHandler(({ performance }) => performance.status()),
  }),
];
