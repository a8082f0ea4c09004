/**
 * The health summary at the top of the start page, in every role. It shows the most urgent problem, what is at risk, and one next
 * step.
 */
import './deployment.css';
import type { Summary } from '@holdfast/api/summary/summarize';
import type { ReactNode } from 'react';
import { useLocation } from 'wouter';
import { clusterLabel } from '../../cluster/names.ts';
import { healthOf, isIncident, useShownSummary } from '../../cluster/summary-store.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { ManualLink } from '../../components/manual-link.tsx';
import { Card, Loading, type Row, Rows, Tag } from '../../components/page.tsx';
import { StepLink, UiLink } from '../../components/ui-link.tsx';

/** `children` is the rest of the page. It is collapsed during an incident, which is a critical problem or the loss of a site. */
export function Deployment({ children }: { readonly children?: ReactNode }) {
  const summary = useShownSummary();
  const { reachable } = useCluster();
  return (
    <>
      {summary && <SummaryCard summary={summary} />}
      {!summary && reachable && (
        <Card title="Deployment">
          <Loading what="Waiting for the nodes to respond" />
        </Card>
      )}
      {children && (
        <Fold label="Details of this cluster" isFolded={isIncident(summary)}>
          {children}
        </Fold>
      )}
    </>
  );
}

function SummaryCard({ summary }: { readonly summary: Summary }) {
  const { serving, problems } = summary;
  const [first, ...others] = problems;
  const { text, tone } = healthOf(summary);
  const ofProblem: readonly Row[] = first
    ? [
        { term: 'Problem', value: <strong>{first.text}</strong> },
        { term: 'At risk', value: first.risk },
        { term: 'Next step', value: <Step problem={first} /> },
      ]
    : [{ term: 'Problem', value: 'No problem found from here.' }];
  const primary = serving && (
    <>
      {clusterLabel(serving)} (<UiLink address={serving.api_address} />)
    </>
  );
  const also = others.filter((problem) => problem.caused_by === undefined).map((problem) => problem.text);
  return (
    <div className={`deployment ${tone}`}>
      <Card title="Deployment" actions={<Tag tone={tone}>{text}</Tag>}>
        <Rows
          rows={[
            ...ofProblem,
            { term: 'Serving', value: primary ?? 'No cluster is known to serve.' },
            ...listed('Unchecked', summary.unchecked),
          ]}
        />
        <Fold label="Sites and other findings" isFolded={isIncident(summary)}>
          <Rows
            rows={[
              ...listed('Sites', summary.sites),
              ...listed('Also', also),
              ...listed('Note', summary.notes),
            ]}
          />
        </Fold>
      </Card>
    </div>
  );
}

/** The element stays the same when an incident begins or ends, so its content keeps its state. */
function Fold(props: { readonly label: string; readonly isFolded: boolean; readonly children: ReactNode }) {
  return (
    <details className="fold" open={!props.isFolded}>
      <summary hidden={!props.isFolded}>{props.label}</summary>
      <div>{props.children}</div>
    </details>
  );
}

function listed(term: string, lines: readonly string[]): readonly Row[] {
  return lines.length === 0 ? [] : [{ term, value: lines.map((line) => <p key={line}>{line}</p>) }];
}

function Step({ problem: { next, alert, section } }: { readonly problem: Summary['problems'][number] }) {
  const { text, command, page } = next;
  const [path] = useLocation();
  const isHere = page?.address === '' && (page.path === '' || path === `/${page.path}`);
  return (
    <>
      <p>{text}</p>
      {command !== undefined && page === undefined && <code>holdfast {command}</code>}
      <div className="form-actions">
        {page && !isHere && <StepLink page={page} className="button primary" />}
        <ManualLink {...(alert ? { page: 'alerts', anchor: alert.toLowerCase() } : { runbook: section })}>
          Open the runbook
        </ManualLink>
      </div>
    </>
  );
}
