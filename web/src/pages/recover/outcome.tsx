/** Shows the progress of recovering items from a backup, or of its dry run, and afterwards the result for each item. */
import '../../components/daily.css';
import { sysRecoveryStatus } from '@holdfast/api/endpoints/sys-recovery';
import type { Recovery, RecoveryItem } from '@holdfast/api/recovery';
import { leftOutText, skippedCount } from '@holdfast/api/recovery-outcome';
import { call } from '../../api/call.ts';
import { Button } from '../../components/button.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { ErrorNotice, Notice, Progress, Tag, type Tone } from '../../components/page.tsx';
import { numberText } from '../../components/time.ts';
import { useSending } from '../../components/use-sending.ts';
import { LeftOutItems, Regains, Unlisted } from './caveats.tsx';

type ResultLabel = { readonly planned: string; readonly done: string; readonly tone: Tone };

const RESULT_LABELS: Readonly<Record<RecoveryItem['result'], ResultLabel>> = {
  create: { planned: 'Will be created', done: 'Created', tone: 'success' },
  update: { planned: 'Will be updated', done: 'Updated', tone: 'warning' },
  same: { planned: 'Unchanged', done: 'Unchanged', tone: 'neutral' },
  conflict: { planned: 'Conflict', done: 'Conflict', tone: 'danger' },
  refused: { planned: 'Refused', done: 'Refused', tone: 'danger' },
};

export function countsText(run: Recovery): string {
  const [create, update] = [run.counts.create, run.counts.update].map(numberText);
  const rest =
    (skippedCount(run) > 0 ? `, ${numberText(skippedCount(run))} skipped.` : '.') + leftOutText(run);
  return run.dry_run
    ? `${create} to create, ${update} to update${rest}`
    : `${create} created, ${update} updated${rest}`;
}

export function Outcome({ run }: { readonly run: Recovery }) {
  if (run.state === 'running') return <Running run={run} />;
  const unlisted = Object.values(run.counts).reduce((sum, count) => sum + count) - run.items.length;
  return (
    <>
      {run.state === 'failed' && (
        <ErrorNotice error={run.error} title={`The ${run.dry_run ? 'dry run' : 'recovery'} failed`} />
      )}
      <Regains run={run} />
      <ItemTable
        label="Items"
        scope="items-"
        items={run.items}
        text={({ path, result }) => `${path} ${RESULT_LABELS[result].done}`}
      >
        {({ path, to, kind, result, reason }) => ({
          key: `${kind} ${path}`,
          Path: (
            <>
              <strong className="wide-name">{to || path}</strong>
              {to && to !== path && <span className="help block">from {path}</span>}
            </>
          ),
          Kind: kind,
          Result: (
            <>
              <Tag tone={RESULT_LABELS[result].tone}>
                {RESULT_LABELS[result][run.dry_run ? 'planned' : 'done']}
              </Tag>
              {reason && <span className="help block">{reason}</span>}
            </>
          ),
        })}
      </ItemTable>
      <Unlisted count={unlisted} />
      <LeftOutItems run={run} />
      {run.notes.length > 0 && (
        <Notice>
          {run.notes.map((note) => (
            <p key={note}>{note}</p>
          ))}
        </Notice>
      )}
    </>
  );
}

function Running({ run: { id, dry_run, progress } }: { readonly run: Recovery }) {
  const { busy, failure, send } = useSending();
  const text = numberText(progress.done) + (progress.total > 0 ? ` of ${numberText(progress.total)}` : '');
  const stop = async (): Promise<void> => void (await call(sysRecoveryStatus, 'delete', { id }));
  return (
    <>
      <Progress label={dry_run ? 'Checking' : 'Recovering'} {...progress} text={text} />
      <ErrorNotice error={failure} />
      <div className="form-actions">
        <Button busy={busy} onClick={() => void send(stop)}>
          Stop
        </Button>
        <span className="help">It continues if you leave this page.</span>
      </div>
    </>
  );
}
