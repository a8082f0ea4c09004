/** What the first page of every role begins with: who serves, what is wrong, what is at risk, and the one next step. */
import './deployment.css';
import { type Summary, servingLine } from '@holdfast/api/summary/summarize';
import { useLocation } from 'wouter';
import type { Topic } from '../../api/explanation.ts';
import { useSummary } from '../../cluster/use-summary.ts';
import type { Words } from '../../cluster/words.ts';
import { ButtonLink } from '../../components/button.tsx';
import { ManualLink } from '../../components/manual-link.tsx';
import { Card, type Row, Rows, Tag } from '../../components/page.tsx';

const HEALTH: Readonly<Record<Summary['health'], Words>> = {
  ok: { text: 'No problem found', tone: 'success' },
  unknown: { text: 'Partly checked', tone: 'neutral' },
  warning: { text: 'Warning', tone: 'warning' },
  critical: { text: 'Critical', tone: 'danger' },
};

/** Some checks were out of reach, as those of another site are: a browser sends no token there. */
const WELL_FROM_HERE: Words = { text: 'No problem found from here', tone: 'neutral' };

export default function Deployment() {
  const summary = useSummary();
  if (summary === undefined)
    return (
      <Card title="Deployment">
        <p className="muted">Waiting for the nodes to respond.</p>
      </Card>
    );
  const [first, ...others] = summary.problems;
  const isWellFromHere = summary.health === 'unknown' && summary.serving !== null && first === undefined;
  const { text, tone } = isWellFromHere ? WELL_FROM_HERE : HEALTH[summary.health];
  const ofProblem: readonly Row[] = first
    ? [
        { term: 'Problem', value: <strong>{first.text}</strong> },
        { term: 'At risk', value: first.risk },
        { term: 'Next step', value: <Step problem={first} /> },
      ]
    : [];
  return (
    <div className={`deployment ${tone}`}>
      <Card title="Deployment" actions={<Tag tone={tone}>{text}</Tag>}>
        <Rows
          rows={[
            { term: 'Serving', value: servingLine(summary) },
            ...listed('Sites', summary.sites),
            ...ofProblem,
            ...listed(
              'Also',
              others.map((problem) => problem.text),
            ),
            ...listed('Unchecked', summary.unchecked),
            ...listed('Note', summary.notes),
          ]}
        />
      </Card>
    </div>
  );
}

function listed(term: string, lines: readonly string[]): readonly Row[] {
  return lines.length === 0 ? [] : [{ term, value: lines.map((line) => <p key={line}>{line}</p>) }];
}

function Step({ problem }: { readonly problem: Summary['problems'][number] }) {
  const { text, command, page } = problem.next;
  const target: Topic = problem.alert
    ? { page: 'alerts', anchor: problem.alert.toLowerCase() }
    : { runbook: problem.section };
  const [path] = useLocation();
  const isElsewhere = page !== undefined && /^https?:\/\//.test(page.address);
  const isOtherPage = page?.address === '' && page.path !== '' && path !== `/${page.path}`;
  return (
    <>
      <p>{text}</p>
      {command !== undefined && page === undefined && <code>holdfast {command}</code>}
      <div className="form-actions">
        {isOtherPage && (
          <ButtonLink to={`/${page.path}`} kind="primary">
            {page.label}
          </ButtonLink>
        )}
        {isElsewhere && (
          <a
            className="button primary"
            href={`${page.address}/ui/${page.path}`}
            target="_blank"
            rel="noreferrer noopener"
          >
            {page.label}
          </a>
        )}
        <ManualLink className="button secondary" {...target}>
          Open the runbook
        </ManualLink>
      </div>
    </>
  );
}
