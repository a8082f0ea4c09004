import {
  sysReplicationDrReport,
  sysReplicationDrReports,
} from '@holdfast/api/endpoints/sys-replication-failover';
import { Refusal } from '../../../../base/refusal.ts';
import { systemRoute } from '../../../kernel/core.ts';
import { checkListener } from '../status.ts';

export const replicationDrReportsRoute = systemRoute(sysReplicationDrReports, {
  async read(context) {
    await checkListener(context);
    return { data: { reports: await context.core.replication.workflows.reports('with the public address') } };
  },
});

export const replicationDrReportRoute = systemRoute(sysReplicationDrReport, {
  async read(context) {
    await checkListener(context);
    const reports = await context.core.replication.workflows.reports('with the public address');
    const data = reports.find(({ id }) => ['latest', String(id)].includes(context.fields.id));
    if (data === undefined) throw new Refusal(404, 'this cluster keeps no such report');
    return { data };
  },
});
