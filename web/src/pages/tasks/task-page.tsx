/** The shared parts of a guided task's page: the settings form, the review of the planned API writes, and the result. */
import './tasks.css';
import { sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import { type ReactNode, useEffect, useRef } from 'react';
import { Link, useSearchParams } from 'wouter';
import { useRead } from '../../api/use-read.ts';
import { CheckboxField } from '../../components/field.tsx';
import { Form } from '../../components/form.tsx';
import { ErrorNotice, Loading, Notice, PageHeader, Tag, type Tone } from '../../components/page.tsx';
import { Step } from '../../components/step.tsx';
import { TASKS } from './catalog.ts';
import type { Values } from './input.ts';
import { type Mounts, mountsOf } from './plan.ts';
import type { PlanLine, TaskState } from './use-task.ts';

/** What a task starts from: the existing mounts, and in `wanted` the mount from whose page the user came. */
export type Start = { readonly mounts: Mounts; readonly wanted: string | undefined };

export function TaskPage({
  to,
  lead,
  Body,
}: {
  /** The task's route, which identifies it in `TASKS`. */
  readonly to: string;
  readonly lead: string;
  readonly Body: (start: Start) => ReactNode;
}) {
  const [search] = useSearchParams();
  const { answer, error, loading } = useRead(sysInternalUiMounts);
  return (
    <>
      <PageHeader
        title={TASKS.find((task) => task.to === to)?.title ?? ''}
        crumbs={[{ to: '/tasks', label: 'Tasks' }]}
      >
        {lead}
      </PageHeader>
      {loading && <Loading what="Loading the mounts" />}
      {answer === undefined ? (
        <ErrorNotice error={error} title="The mounts cannot be read" />
      ) : (
        <Body mounts={mountsOf(answer)} wanted={search.get('mount') ?? undefined} />
      )}
    </>
  );
}

export function TaskForm<V extends Values, Result>({
  task,
  submit,
  more,
  preview,
  children,
}: {
  readonly task: TaskState<V, Result>;
  readonly submit: string;
  /** Fields that few need. */
  readonly more: ReactNode;
  /** Below the plan. */
  readonly preview?: ReactNode;
  readonly children: ReactNode;
}) {
  const settings = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (task.refusals === 0) return;
    const wrong = settings.current?.querySelector<HTMLElement>('[aria-invalid="true"]');
    wrong?.closest('details')?.setAttribute('open', '');
    wrong?.focus();
  }, [task.refusals]);
  const failed = task.lines.find(({ state }) => state === 'failed');
  return (
    <div className="task-columns" ref={settings}>
      <Form
        submit={submit}
        act={task.run}
        failed={failed === undefined ? 'The task did not start' : `${failed.action.title}: this step failed`}
        cancel={
          failed && (
            <span className="help">Correct the settings and try again. Finished steps are reused.</span>
          )
        }
      >
        <Step number={1} title="Choose the settings">
          {children}
          <details className="more">
            <summary>More options</summary>
            <div className="task-fields">{more}</div>
          </details>
        </Step>
        <Step number={2} title="Review the changes">
          {task.replaced.length > 0 && (
            <Notice tone="warning" title="These names are in use.">
              <ul>
                {task.replaced.map(({ path, existing }) => (
                  <li key={path}>
                    <code>{path}</code>: {existing?.replacing}
                  </li>
                ))}
              </ul>
              <CheckboxField label="Replace what exists" checked={task.isAgreed} onChange={task.agree} />
            </Notice>
          )}
          <PlanList lines={task.lines} />
          {preview}
        </Step>
      </Form>
    </div>
  );
}

/** Shows the result in place of the form, and takes the focus. */
export function TaskResult({
  title,
  lines,
  children,
}: {
  readonly title: string;
  readonly lines: readonly PlanLine[];
  readonly children: ReactNode;
}) {
  const result = useRef<HTMLElement>(null);
  useEffect(() => {
    result.current?.focus({ preventScroll: true });
    window.scrollTo(0, 0);
  }, []);
  return (
    <section className="task-columns" aria-label="Result" tabIndex={-1} ref={result}>
      <div className="stack">
        <Step number={3} title={title} state="done">
          {children}
        </Step>
        <Step number={2} title="What was set up" state="done">
          <PlanList lines={lines} isLinked />
        </Step>
      </div>
    </section>
  );
}

const STATES: Readonly<Record<NonNullable<PlanLine['state']>, readonly [text: string, tone: Tone]>> = {
  create: ['New', 'info'],
  keep: ['Exists, kept', 'neutral'],
  replace: ['Exists', 'warning'],
  unreadable: ['Not readable', 'warning'],
  running: ['Running', 'info'],
  done: ['Done', 'success'],
  failed: ['Failed', 'danger'],
};

function PlanList({ lines, isLinked }: { readonly lines: readonly PlanLine[]; readonly isLinked?: true }) {
  return (
    <ol className="task-plan">
      {lines.map(({ action: { path, title, detail, to }, state }) => (
        <li key={title}>
          <strong>{isLinked && to !== undefined ? <Link href={to}>{title}</Link> : title}</strong>
          {state !== undefined && <Tag tone={STATES[state][1]}>{STATES[state][0]}</Tag>}
          <code>{path}</code>
          {detail !== undefined && state !== 'keep' && <span className="help">{detail}</span>}
        </li>
      ))}
    </ol>
  );
}
