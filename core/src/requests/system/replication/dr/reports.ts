import {
  sysReplicationDrReport,
  sysReplicationDrReports,
} from '@holdfast/api/endpoints/sys-replication-failover';
import { Refusal } from '../../../../base/refusal.ts';
import { idOfRun, viewOf } from '../../../../replication/operations/reports/records.ts';
import { hasValidToken } from '../../../kernel/authorization/status-reader.ts';
import { type SystemContext, systemRoute } from '../../../kernel/core.ts';
import { checkListener } from '../status.ts';

export const replicationDrReportsRoute = systemRoute(sysReplicationDrReports, {
  async read(context) {
    await checkListener(context);
    const { own } = await reportsFor(context);
    return { data: { reports: own, all: await context.core.replication.reports.list(own) } };
  },
});

export const replicationDrReportRoute = systemRoute(sysReplicationDrReport, {
  async read(context) {
    await checkListener(context);
    const { core, fields } = context;
    const { own, hasToken } = await reportsFor(context);
    const run = own.find((one) => ['latest', String(one.id), idOfRun(one)].includes(fields.id));
    const signed = await core.replication.reports.find(run === undefined ? fields.id : idOfRun(run));
    if (run !== undefined) return { data: { ...run, report_id: idOfRun(run), ...(hasToken && signed) } };
    if (signed === undefined)
      throw new Refusal(
        404,
        'this cluster keeps no such report: "holdfast operator dr report -list" shows all',
      );
    return { data: viewOf(signed, hasToken) };
  },
});

/**
 * Returns the reports of this cluster's failovers and other DR workflows. Only a caller with a valid token sees the names of the
 * token holders who ran them.
 */
async function reportsFor({ core, request }: Pick<SystemContext, 'core' | 'request'>) {
  const hasToken = await hasValidToken(core, request).catch(() => false);
  return { own: await core.replication.workflows.reports('with the public address', hasToken), hasToken };
}
