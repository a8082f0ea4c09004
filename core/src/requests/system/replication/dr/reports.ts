import {
  sysReplicationDrReport,
  sysReplicationDrReports,
} from '@holdfast/api/endpoints/sys-replication-failover';
import { Refusal } from '../../../../base/refusal.ts';
import { hasValidToken } from '../../../kernel/authorization/status-reader.ts';
import { type SystemContext, systemRoute } from '../../../kernel/core.ts';
import { checkListener } from '../status.ts';

export const replicationDrReportsRoute = systemRoute(sysReplicationDrReports, {
  async read(context) {
    await checkListener(context);
    return { data: { reports: await reportsFor(context) } };
  },
});

export const replicationDrReportRoute = systemRoute(sysReplicationDrReport, {
  async read(context) {
    await checkListener(context);
    const reports = await reportsFor(context);
    const data = reports.find(({ id }) => ['latest', String(id)].includes(context.fields.id));
    if (data === undefined) throw new Refusal(404, 'this cluster keeps no such report');
    return { data };
  },
});

/**
 * Returns the reports of failovers and other DR workflows. Only a caller with a valid token sees the names of the token holders
 * who ran them.
 */
async function reportsFor({ core, request }: Pick<SystemContext, 'core' | 'request'>) {
  const namesHolders = await hasValidToken(core, request).catch(() => false);
  return core.replication.workflows.reports('with the public address', namesHolders);
}
