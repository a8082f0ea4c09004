/** Lists of check results and operation steps. A finding is one result, with its state, its reason and its remedy. */
import './dr.css';
import { ANY_CHECK, stepOf } from '@holdfast/api/conditions/condition';
import { CONDITIONS, type Code } from '@holdfast/api/conditions/table';
import type { Check, CheckName, Step } from '@holdfast/api/failover';
import type { PerformanceCheckName } from '@holdfast/api/performance-readiness';
import { bySeverity, type Severity } from '@holdfast/api/severity';
import { useLocation } from 'wouter';
import type { StatusLabel } from '../../cluster/labels.ts';
import { ManualLink } from '../../components/manual-link.tsx';
import { Tag } from '../../components/page.tsx';
import { msText } from '../../components/time.ts';
import { StepLink } from '../../components/ui-link.tsx';

export type Finding = {
  readonly state: StatusLabel;
  readonly title: string;
  readonly subject?: string;
  readonly reason: string;
  readonly remedy?: string;
  readonly code?: Code | undefined;
};

export const CHECK_STATE: Readonly<Record<Severity, StatusLabel>> = {
  go: { text: 'Pass', tone: 'success' },
  warn: { text: 'Warn', tone: 'warning' },
  stop: { text: 'Fail', tone: 'danger' },
  unknown: { text: 'Unknown', tone: 'neutral' },
  skipped: { text: 'Skipped', tone: 'neutral' },
};

export function outcomeLabel(passed: boolean): StatusLabel {
  return passed ? { text: 'Passed', tone: 'success' } : { text: 'Failed', tone: 'danger' };
}

export function Findings({ findings }: { readonly findings: readonly Finding[] }) {
  if (findings.length === 0) return null;
  return (
    <ul className="findings">
      {findings.map(({ state, title, subject, reason, remedy, code }, at) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: rows hold no state, and two may read alike
        <li key={at}>
          <Tag tone={state.tone}>{state.text}</Tag>
          <p>
            <strong>{title}</strong>
            {subject && <span className="help block">{subject}</span>}
          </p>
          <p>
            {reason}
            {remedy && <span className="help block">{remedy}</span>}
            {code && Object.hasOwn(CONDITIONS, code) && <Links code={code} />}
          </p>
        </li>
      ))}
    </ul>
  );
}

/**
 * Links to the remedy for a problem. `code` identifies it in `CONDITIONS`, the catalog of known problems. The link leads to the
 * page where the next step is taken, or else to the problem's section of the runbook.
 */
function Links({ code }: { readonly code: Code }) {
  const condition = CONDITIONS[code];
  const [label, path] =
    stepOf({ ...condition, ...condition.ofCheck?.(ANY_CHECK) }).page ?? stepOf(condition).page ?? [];
  const isHere = useLocation()[0] === `/${path}`;
  if (label && path && !isHere) return <StepLink page={{ label, path, address: '' }} />;
  return condition.section && <ManualLink runbook={condition.section} />;
}

const CHECKS: Readonly<Record<CheckName | PerformanceCheckName, string>> = {
  link: 'Link',
  epoch: 'Epoch',
  lag: 'Lag',
  equality: 'Consistency',
  seal: 'Seal',
  keys: 'Keys',
  clock: 'Clock',
  version: 'Versions',
  disk: 'Disk',
  certificate: 'Certificate',
  audit: 'Audit device',
  'cluster-port': 'Cluster port',
  storage: 'Storage',
  drill: 'Drill',
  backup: 'Backup',
  plugins: 'Plugins',
  witness: 'Witness',
  'auto-failover': 'Automatic failover',
  partial: 'Sync',
  filter: 'Filter',
  mounts: 'Mounts',
};

/** Shows readiness checks, the worst first. */
export function CheckList({ checks }: { readonly checks: readonly Check<keyof typeof CHECKS>[] }) {
  return (
    <Findings
      findings={checks.toSorted(bySeverity).map((check) => ({
        ...check,
        state: CHECK_STATE[check.state],
        title: CHECKS[check.name],
      }))}
    />
  );
}

/** Shows the steps of a failover, switchover, failback or rejoin, each with its state. */
export function StepList({ steps }: { readonly steps: readonly Step[] }) {
  return (
    <ol className="numbered">
      {steps.map(({ name, text, state, ms }) => (
        <li key={name}>
          {text}{' '}
          {state === 'done' && <Tag tone="success">{ms === null ? 'Done' : `Done in ${msText(ms)}`}</Tag>}
          {state === 'running' && <Tag tone="info">Running</Tag>}
          {state === 'failed' && <Tag tone="danger">Failed</Tag>}
        </li>
      ))}
    </ol>
  );
}
