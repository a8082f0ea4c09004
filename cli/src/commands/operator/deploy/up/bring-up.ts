/**
 * The driver of `operator deploy up`. It checks the deployment, shows the plan, and performs its steps, each as soon as its
 * dependencies are done. Progress is saved in a state file, so an interrupted run can continue. With `-rebuild` the plan instead
 * restores empty hosts or sites of an existing deployment.
 */
import assert from 'node:assert/strict';
import { LAYOUT } from '@holdfast/server/deploy/layout';
import type { ExitCode } from '../../../../command.ts';
import { Failure, orFail, RequestError } from '../../../../failure.ts';
import { orRefused } from '../given.ts';
import { checkDeployment } from './checks.ts';
import { Cluster } from './cluster.ts';
import { lockDeployment, readGenerated } from './files.ts';
import { checkPgpKeys } from './key-shares.ts';
import { planOf } from './plan.ts';
import { authorize } from './rebuild/credentials.ts';
import { chooseTime, rebuildPlanOf } from './rebuild/plan.ts';
import { survey } from './rebuild/survey.ts';
import { nextSteps, rebuildSummary, reportFinished } from './report.ts';
import { Run, type UpOptions } from './run.ts';
import { readState } from './state.ts';
import type { Step } from './steps.ts';

const CHECKING = 'Error checking the nodes';

/** Runs `operator deploy up`: a first run, a rebuild, or only a report if an earlier run has finished. */
export async function bringUp(options: UpOptions): Promise<ExitCode> {
  const { folder, description, pgpKeys, isDryRun } = options;
  readGenerated(folder, LAYOUT.ca);
  const isReadOnly = isDryRun || (readState(folder, description).phase === 'finished' && !options.rebuilds);
  using _lock = isReadOnly ? undefined : lockDeployment(folder);
  const run = new Run(options, readState(folder, description));
  const { state } = run;
  if (state.rebuild && !options.rebuilds)
    throw new Failure(
      2,
      `${run.pathOf(LAYOUT.upState)} records an unfinished rebuild. Add -rebuild to continue it.`,
    );
  if (options.rebuilds)
    return rebuild(state.rebuild ? run : new Run(options, await orFail(CHECKING, survey(run))));
  if (pgpKeys.length > 0 && pgpKeys.join() !== state.pgpKeys.join()) {
    if (state.phase === 'finished')
      throw new Failure(
        1,
        'The key shares were already written without these PGP keys. Rekey to get shares that are encrypted to them.',
      );
    await checkPgpKeys(pgpKeys, description.keyShares);
    state.pgpKeys = pgpKeys;
  }
  if (state.phase === 'finished') return reportFinished(run);
  const clusters = [new Cluster(run, 0), new Cluster(run, 1)] as const;
  const steps = await orRefused(() => planOf(...clusters));
  await orFail(CHECKING, checkDeployment(run, clusters));
  return runPlan(run, steps, nextSteps);
}

async function rebuild(run: Run): Promise<ExitCode> {
  const plan = run.state.rebuild ?? assert.fail();
  const [primary, secondary] = [new Cluster(run, plan.primary), new Cluster(run, plan.primary === 0 ? 1 : 0)];
  await orFail(CHECKING, checkDeployment(run, [primary, secondary]));
  const logOut = primary.holdsData ? await orFail('Error logging in', authorize(primary)) : undefined;
  try {
    const steps = await orFail(
      CHECKING,
      orRefused(() => rebuildPlanOf(primary, secondary, plan, chooseTime(run, plan))),
    );
    return await runPlan(run, steps, () => rebuildSummary(run, plan));
  } finally {
    await logOut?.();
  }
}

async function runPlan(
  run: Run,
  steps: readonly Step[],
  conclusion: (run: Run) => string,
): Promise<ExitCode> {
  const {
    call: { terminal },
    isDryRun,
  } = run.options;
  terminal.output('Plan:');
  for (const [at, step] of steps.entries())
    terminal.output(
      `${String(at + 1).padStart(5)}.  ${step.title}${isDone(run, step) ? ' (done earlier)' : ''}`,
    );
  terminal.output(isDryRun ? '\nThis was a dry run. Nothing was changed.' : '\nProgress:');
  if (isDryRun) return 0;
  const started = new Map<Step, Promise<void>>();
  for (const step of steps)
    started.set(
      step,
      Promise.all(step.after.map((other) => started.get(other))).then(() => perform(run, step)),
    );
  await Promise.all(started.values());
  run.failed.signal.throwIfAborted();
  terminal.output(conclusion(run));
  return 0;
}

/**
 * Whether an earlier run completed the step with the same input. Only a step with `once` is recorded, under a name and a hash of
 * its input.
 */
function isDone({ state }: Run, { once }: Step): boolean {
  return once !== undefined && state.done[once.name] === once.fingerprint;
}

/** Runs one step. Never rejects. After a failure, no further step begins. */
async function perform(run: Run, step: Step): Promise<void> {
  if (isDone(run, step)) return;
  const { once } = step;
  const { done } = run.state;
  try {
    if (once && once.name in done) {
      // The step runs again with changed input, so its earlier result no longer counts as done.
      delete done[once.name];
      run.save();
    }
    await run.until(step.perform);
    if (once) {
      done[once.name] = once.fingerprint;
      run.save();
    }
    run.options.call.terminal.output(`  done  ${step.title}`);
  } catch (error) {
    if (!(error instanceof Failure || error instanceof RequestError)) return run.failed.abort(error);
    const advice = `Correct the cause, and run the command again to continue. Keep ${run.pathOf(LAYOUT.upState)}, which holds the keys until then.`;
    run.failed.abort(
      new Failure(
        error instanceof Failure ? error.code : 2,
        `\nFailed: ${step.title}\n\n${error.message.trimEnd()}\n\n${advice}`,
      ),
    );
  }
}
