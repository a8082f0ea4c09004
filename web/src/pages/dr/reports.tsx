/** The reports of the replication set: of its role changes, restores, rebuilds and drills. */

import { reportEntries } from '@holdfast/api/conditions/released';
import { sysReplicationDrReport } from '@holdfast/api/endpoints/sys-replication-failover';
import type { Report } from '@holdfast/api/failover';
import type { ReportEntry, StoredReport } from '@holdfast/api/report';
import { Link, useSearchParams } from 'wouter';
import { useTypedRead } from '../../api/use-typed-read.ts';
import { clusterLabel } from '../../cluster/names.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { Button, ButtonLink } from '../../components/button.tsx';
import { CopyButton, downloadText } from '../../components/copy.tsx';
import { Card, Empty, ErrorNotice, Loading, Rows, Table, Tag, type Tone } from '../../components/page.tsx';
import { msText, utcText } from '../../components/time.ts';
import { StepLink } from '../../components/ui-link.tsx';
import { ReplicationFrame } from '../replication/frame.tsx';
import { StepList } from './findings.tsx';
import { PURPOSES } from './purposes.ts';
import { HooksCard, TimelineCard } from './report-cards.tsx';
import { useReports } from './use-reports.ts';
import '../../forms/forms.css';

const TONES: Readonly<Record<ReportEntry['state'], Tone>> = {
  running: 'info',
  waiting: 'info',
  interrupted: 'danger',
  abandoned: 'neutral',
  done: 'success',
  failed: 'danger',
};

export default function Reports() {
  const [search] = useSearchParams();
  const { data, error, loading } = useReports(2_000);
  const [reports, all] = data ? [data.reports, reportEntries(data)] : [[], []];
  const requestedId = search.get('id');
  const shown = reports.find(({ id }) => requestedId === null || String(id) === requestedId);
  const stored = shown ? undefined : all.find(({ report_id }) => report_id === requestedId);
  const isCurrent = ({ id }: ReportEntry) => reports.find((own) => own.id === id)?.current ?? true;
  return (
    <ReplicationFrame>
      <ErrorNotice error={error} title="The reports cannot be read" />
      {loading && <Loading what="Loading the reports" />}
      {data !== undefined && all.length === 0 && (
        <Empty title="There are no reports">
          Each failover, rejoin, restore, rebuild and drill leaves a signed report on both sites.
        </Empty>
      )}
      {shown !== undefined && <OneReport report={shown} />}
      {stored !== undefined && <StoredText key={stored.report_id} id={stored.report_id} />}
      {all.some(({ id }) => shown === undefined || id !== shown.id) && (
        <Table label="All reports" columns={['Report', 'Cluster', 'Started', 'State']}>
          {all.map((entry) => (
            <tr key={entry.report_id}>
              <td>
                <Link href={`/dr/reports?id=${entry.id ?? entry.report_id}`}>
                  {entry.id !== undefined && `${entry.id}: `}
                  {entry.automatic && 'automatic '}
                  {entry.command}
                </Link>
              </td>
              <td>{entry.cluster_name}</td>
              <td>{utcText(entry.started)}</td>
              <td>
                <Tag tone={isCurrent(entry) ? TONES[entry.state] : 'neutral'}>{entry.state}</Tag>
              </td>
            </tr>
          ))}
        </Table>
      )}
    </ReplicationFrame>
  );
}

/** Shows the report of another cluster, or of a restore or a drill. */
function StoredText({ id }: { readonly id: string }) {
  const { data, error } = useTypedRead<StoredReport>(sysReplicationDrReport, { id }, { token: null });
  if (data === undefined) return <ErrorNotice error={error} title="The report cannot be read" />;
  return (
    <Card
      title={`Report ${id}`}
      actions={<CopyButton text={data.text} label="Copy report" copied="Report copied!" />}
    >
      <pre className="summary-block">{data.text}</pre>
    </Card>
  );
}

/**
 * Returns the colour of a report's outcome. It is neutral if the report is no longer current, and a warning if writes may be
 * missing and there are still steps to take.
 */
function toneOf({ state, current, missing, next, source }: Report): Tone {
  if (!current) return 'neutral';
  if (source?.written_after === 'no') return TONES[state];
  const isLossOpen = missing !== null && (!missing.exact || missing.records !== 0) && next.length > 0;
  return isLossOpen ? 'warning' : TONES[state];
}

function OneReport({ report }: { readonly report: Report }) {
  const { screen } = useCluster();
  const { id, verb, state, other, missing, gap_ms, skipped } = report;
  const isUnfinished = state === 'interrupted' || state === 'waiting';
  return (
    <>
      <section className={`verdict ${toneOf(report)}`} aria-label="Outcome">
        <p>
          <strong>{report.summary}</strong> {report.error}
        </p>
        <div className="form-actions">
          {isUnfinished && (
            <ButtonLink to={`/dr/${verb}`} kind="primary">
              Continue the {PURPOSES[verb].noun}
            </ButtonLink>
          )}
          {screen === 'login' && (
            <ButtonLink to="/login" kind={isUnfinished ? 'secondary' : 'primary'}>
              Log in
            </ButtonLink>
          )}
        </div>
      </section>
      {report.next.length > 0 && <Next report={report} />}
      <HooksCard report={report} />
      {report.auto_failover && <TimelineCard failover={report.auto_failover} />}
      <Card
        title={`Report ${id}: ${report.automatic ? 'automatic ' : ''}${report.command}`}
        actions={
          <span className="with-action">
            <CopyButton text={report.text} label="Copy report" copied="Report copied!" />
            <Button onClick={() => downloadText(`${verb}-${id}.txt`, report.text)}>Download</Button>
          </span>
        }
      >
        <Rows
          rows={[
            { term: 'Started', value: utcText(report.started) },
            { term: 'Ended', value: report.finished === null ? '' : utcText(report.finished) },
            {
              term: verb === 'follow' ? 'Joined' : 'Took over from',
              value: other === null ? '' : clusterLabel(other),
            },
            { term: 'Requested by', value: report.ordered_by },
            ...(gap_ms === null ? [] : [{ term: 'Downtime', value: downtimeText(report, msText(gap_ms)) }]),
            ...(report.durability_mode
              ? [{ term: 'Replication', value: report.durability_mode.summary }]
              : []),
            ...(missing === null ? [] : [{ term: 'Missing', value: missing.summary }]),
            ...(skipped.length === 0 ? [] : [{ term: 'Skipped by force', value: skipped.join(' ') }]),
            { term: 'Steps', value: <StepList steps={report.steps} /> },
          ]}
        />
      </Card>
    </>
  );
}

/** Lists the operator's next steps. */
function Next({ report }: { readonly report: Report }) {
  return (
    <Card title="What to do next">
      <ol className="numbered">
        {report.next_steps.map(({ text, page }) => (
          <li key={text}>
            <p>
              {text
                .split(/"(holdfast [^"]+)"/)
                .map((part, at) => (at % 2 === 0 ? part : <code key={part}>{part}</code>))}{' '}
              {page && <StepLink page={page} />}
            </p>
          </li>
        ))}
      </ol>
    </Card>
  );
}

function downtimeText({ verb, auto_failover, source }: Report, gap: string): string {
  if (auto_failover)
    return `${gap} since the last grant of the write lease. Requests may have failed earlier.`;
  return `At most ${gap}${verb === 'failover' && !source ? ', if the former primary served until its last heartbeat' : ''}`;
}
