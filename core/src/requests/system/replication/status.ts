import { sysReplicationPerformanceStatus } from '@holdfast/api/endpoints/sys-replication-performance';
import { sysReplicationDrStatus, sysReplicationStatus } from '@holdfast/api/endpoints/sys-replication-status';
import { Refusal } from '../../../base/refusal.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import type { ReplicationControl } from '../../../replication/control.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';

/** Vault's text for a listener with `disable_replication_status_endpoints`; its UI looks for it. */
export function checkListener({ request }: Pick<SystemContext, 'request'>): void {
  if (request.listener.statusEndpointsDisabled) throw new Refusal(404, 'disabled path');
}

/** The handler of a status endpoint without fields. */
export function shows(read: (replication: ReplicationControl) => Promise<Json>) {
  return async (call: Pick<SystemContext, 'request' | 'core'>): Promise<Response> => {
    checkListener(call);
    return { data: await read(call.core.replication) };
  };
}

export const statusRoutes = [
  systemRoute(sysReplicationStatus, {
    read: shows(async (replication) => ({
      dr: await replication.status(),
      performance: await replication.performance.status(),
    })),
  }),
  systemRoute(sysReplicationDrStatus, { read: shows((replication) => replication.status()) }),
  systemRoute(sysReplicationPerformanceStatus, { read: shows(({ performance }) => performance.status()) }),
];
