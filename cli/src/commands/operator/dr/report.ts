/** `operator dr report`: what a role change, a restore, a rebuild or a drill has done. */
import { reportEntries } from '@holdfast/api/conditions/released';
import type { Report } from '@holdfast/api/failover';
import type { ReportList } from '@holdfast/api/report';
import { exactly } from '../../../arguments.ts';
import type { Client } from '../../../client/client.ts';
import { type BaseCall, command, type ExitCode } from '../../../command.ts';
import { Failure, orFail } from '../../../failure.ts';
import { printData, printResult } from '../../../output/print.ts';
import { table } from '../../../output/table.ts';
import { watch } from './long-work.ts';
import { requestDr } from './responses.ts';

const HOOKS_WAIT_MS_MAX = 3000;

export const drReport = command({
  name: 'operator dr report',
  synopsis: 'Shows the reports of failovers, restores, rebuilds and drills',
  help: `
Usage: {program} operator dr report [options] [ID]

  Shows the latest role change of this cluster: when it happened, the former
  primary, any data loss, and the next steps. -list has every report of both
  sites, also those of restores, rebuilds and drills. Only a hardened listener
  requires a token. With one, the JSON form has the signed record, which
  "{program} operator dr drill verify" checks.

      $ {program} operator dr report
      $ {program} operator dr report -list
`,
  flags: { list: { kind: 'bool', usage: 'List all reports of the replication set.' } },
  output: ['format'],
  async run(call) {
    if (call.flags.list) exactly(0, call.args);
    else if (call.args.length > 1) exactly(1, call.args);
    const [id = 'latest'] = call.args;
    if (!/^(\d[\w-]*|latest)$/.test(id))
      throw new Failure(
        1,
        'The argument must be the ID or number of a report. Use -list to show all reports.',
      );
    const client = await call.connect();
    if (!call.flags.list)
      return printReport(
        call,
        await orFail('Error reading the report', requestDr<Report>(client, `reports/${id}`)),
      );
    const list = await orFail('Error listing the reports', requestDr<ReportList>(client, 'reports'));
    const entries = reportEntries(list);
    if (call.terminal.format !== 'table')
      return printData(
        call.terminal,
        entries.map((entry) => ({ ...entry, ...list.reports.find(({ id }) => id === entry.id) })),
      );
    const rows = entries.map((report) => [
      report.report_id,
      `${report.command}${report.automatic ? ' (automatic)' : ''}`,
      report.state,
      report.summary,
    ]);
    call.terminal.output(
      rows.length === 0
        ? 'This cluster has no reports.'
        : table([['ID', 'Operation', 'State', 'Summary'], ...rows]),
    );
    return 0;
  },
});

export function printReport({ terminal }: BaseCall, report: Pick<Report, 'text'>): ExitCode {
  return printResult(terminal, report, report.text);
}

/**
 * Waits briefly until the hooks have had their first attempt, and returns the updated report. The operation has succeeded either
 * way.
 */
export async function afterHooks({ host }: BaseCall, client: Client, done: Report): Promise<Report> {
  if (done.hooks === undefined) return done;
  const deadline = performance.now() + HOOKS_WAIT_MS_MAX;
  let report = done;
  await watch(host, async () => {
    const read = await requestDr<Report>(client, `reports/${done.id}`).catch(() => undefined);
    // A hook may have pointed this address at another cluster.
    if (read?.cluster.cluster_id !== done.cluster.cluster_id) return undefined;
    report = read;
    const isPending = read.hooks?.some(({ state }) => state === 'pending');
    return isPending && performance.now() < deadline ? 'Waiting for the hooks...' : undefined;
  });
  return report;
}
