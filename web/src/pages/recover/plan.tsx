/**
 * Steps 3 and 4 of recovering a path from a backup: the dry run, whose result is the plan, and the recovery of exactly that plan.
 * `id` is the loaded snapshot, and `chosen` the path selected in step 2, whose dry run starts at once.
 */
import { overwritesByDefault } from '@holdfast/api/conditions/released';
import { sysRecoveryRecover, sysRecoveryStatus } from '@holdfast/api/endpoints/sys-recovery';
import { sysRecoveryDeleted } from '@holdfast/api/endpoints/sys-recovery-deleted';
import type { Deletions, Recovery } from '@holdfast/api/recovery';
import {
  createdNamespaces,
  deletedEarlier,
  isIncomplete,
  writtenCount,
} from '@holdfast/api/recovery-outcome';
import { useEffect, useEffectEvent, useRef, useState } from 'react';
import { call, type Json } from '../../api/call.ts';
import { isUnanswered } from '../../api/server-error.ts';
import { dataOf, usePollWhile, useTypedRead } from '../../api/use-typed-read.ts';
import { ButtonLink } from '../../components/button.tsx';
import { confirmWord } from '../../components/confirm-word.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { CheckboxField, TextField } from '../../components/field.tsx';
import { Form } from '../../components/form.tsx';
import { ErrorNotice, Notice } from '../../components/page.tsx';
import { Step } from '../../components/step.tsx';
import { countedText } from '../../components/time.ts';
import { noteNamespaceChange } from '../../session/namespace.ts';
import { DeletedEarlier, regainsText } from './caveats.tsx';
import { countsText, Outcome } from './outcome.tsx';

export function Plan({
  id,
  chosen,
  onRecovered,
}: {
  readonly id: string;
  readonly chosen: string;
  readonly onRecovered: () => void;
}) {
  const [path, setPath] = useState(chosen);
  const [to, setTo] = useState('');
  const [overwrites, setOverwrites] = useState(false);
  const [revives, setRevives] = useState(false);
  const request = {
    snapshot_id: id,
    path: path.trim(),
    ...(to.trim() !== '' && { to: to.trim() }),
    ...(overwrites && { missing_only: false }),
    ...(revives && { revive_credentials: true }),
  };
  const dry = useRun({ ...request, dry_run: true });
  const plan = dry.run?.state === 'done' ? dry.run : undefined;
  const real = useRun({ ...request, plan_id: plan?.id });
  const done = real.run?.state === 'done' ? real.run : undefined;
  const isRunning = real.run?.state === 'running' && real.error === undefined;
  const deletions = useTypedRead<Deletions>(
    sysRecoveryDeleted,
    { snapshot_id: id },
    { when: plan !== undefined && createdNamespaces(plan).length > 0 },
  );
  const earlier = plan ? deletedEarlier(plan, deletions.data?.deleted ?? []) : [];
  const frame = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (chosen === '') return;
    frame.current?.querySelector('button')?.focus();
    frame.current?.querySelector('form')?.requestSubmit();
  }, [chosen]);
  const announce = useEffectEvent(() => {
    if (done?.items.some(({ kind }) => kind === 'namespace')) noteNamespaceChange();
    onRecovered();
  });
  useEffect(() => done && announce(), [done]);
  return (
    <>
      <Step number={3} title="Review the dry run" state={plan ? 'done' : 'current'}>
        <div ref={frame}>
          <Form
            submit="Dry run"
            secondary={plan !== undefined}
            failed="This path cannot be recovered"
            why={
              isRunning
                ? 'The recovery is running.'
                : request.path === ''
                  ? 'Select a change, or enter a path.'
                  : undefined
            }
            act={dry.start}
          >
            <div className="fields">
              <TextField
                label="Path in the backup"
                value={path}
                onChange={setPath}
                readOnly={isRunning}
                help="End it with a slash for a whole folder, mount or namespace."
              />
              <TextField
                label="New path"
                optional
                value={to}
                onChange={setTo}
                readOnly={isRunning}
                help="Leave empty to recover in place. An item stays in its mount."
              />
            </div>
            <CheckboxField
              label="Also set back changed items"
              checked={overwrites}
              onChange={(checked) => isRunning || setOverwrites(checked)}
              help="Otherwise a folder gets back only what is missing."
            />
            <CheckboxField
              label="Revive deleted users and removed members"
              checked={revives}
              onChange={(checked) => isRunning || setRevives(checked)}
              help="Only to undo a mass deletion. People who have left get their access back too."
            />
          </Form>
        </div>
        <ErrorNotice error={dry.error} />
        {dry.run && !real.run && !dry.error && <Outcome run={dry.run} />}
        <DeletedEarlier earlier={earlier} />
      </Step>
      <Step number={4} title="Recover" state={done ? 'done' : plan ? 'current' : 'later'}>
        {plan && !real.run && (
          <Confirmation plan={plan} why={disabledReason(plan, overwrites)} act={real.start} />
        )}
        {done && (
          <Notice
            live
            tone={isIncomplete(done) || earlier.length > 0 ? 'warning' : 'success'}
            title={`${isIncomplete(done) ? 'Incomplete recovery of' : 'Recovered'} ${done.to || done.path}${earlier.length > 0 ? ' without what was deleted earlier' : ''}`}
          >
            <p>{countsText(done)}</p>
          </Notice>
        )}
        <ErrorNotice error={real.error} title="The outcome is unknown. Repeat the recovery to complete it." />
        {real.run && !real.error && <Outcome run={real.run} />}
        {done && (
          <div className="form-actions">
            <ButtonLink to="/secrets">Go to Secrets</ButtonLink>
          </div>
        )}
      </Step>
    </>
  );
}

/**
 * Starts a dry run or a recovery, and polls its status. The run is returned only while `request` equals the one that started it,
 * so that nobody confirms the plan of another path.
 */
function useRun(request: Json) {
  const requestKey = JSON.stringify(request);
  const [started, setStarted] = useState<{ readonly asked: string; readonly run: Recovery }>();
  const first = started?.asked === requestKey ? started.run : undefined;
  const reading = useTypedRead<Recovery>(
    sysRecoveryStatus,
    { id: first?.id },
    { when: first?.state === 'running' },
  );
  const run = reading.data ?? first;
  const error = isUnanswered(reading.error) ? undefined : reading.error;
  usePollWhile(reading.data?.state === 'running' && error === undefined, reading);
  const start = async (): Promise<void> =>
    setStarted({ asked: requestKey, run: dataOf(await call(sysRecoveryRecover, 'update', request)) });
  return { run, error, start };
}

function disabledReason(plan: Recovery, overwrites: boolean): string | undefined {
  if (!overwrites && overwritesByDefault(plan))
    return 'The active node runs 0.5.0 or earlier, and would overwrite changed items. Upgrade it, or choose to set them back.';
  if (writtenCount(plan) > 0) return undefined;
  return isIncomplete(plan) ? 'None of the differences can be recovered.' : 'There is nothing to recover.';
}

function Confirmation({
  plan,
  why,
  act,
}: {
  readonly plan: Recovery;
  readonly why: string | undefined;
  readonly act: () => Promise<void>;
}) {
  const { update } = plan.counts;
  const target = plan.to || plan.path;
  return (
    <>
      <p>
        <strong>{countsText(plan)}</strong> The recovery is audited and replicated like any write.
      </p>
      <div className="form-actions">
        <ActionButton
          label="Recover"
          kind="primary"
          why={why}
          title={`Recover ${target}?`}
          confirm="Recover"
          {...(update > 0 && { typed: confirmWord(target) })}
          act={act}
        >
          {regainsText(plan) && (
            <p>
              <strong>{regainsText(plan)}</strong> The dry run has the list.
            </p>
          )}
          <p>
            {update > 0
              ? `This changes ${countedText(update, 'existing item')}.`
              : 'No existing item changes.'}{' '}
            Clients have access under the current policies.
          </p>
        </ActionButton>
      </div>
    </>
  );
}
