/** One run: the setup, each step under load with the checks after it, and the final check. */

import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { messageOf } from '@holdfast/api/values';
import { ROOT } from '../../tools/layers.ts';
import { Random } from '../chaos/random.ts';
import { World } from '../chaos/world.ts';
import { checkArmed } from './auto-failover.ts';
import { checkChroot } from './chroot.ts';
import type { Deployment } from './deployment.ts';
import { eventCachesOf } from './event-caches.ts';
import { finalCheck, remainingSteps } from './final-check.ts';
import { runUnderLoad } from './load.ts';
import { formatMoves } from './plan.ts';
import { checkRegionalLogin } from './regional-login.ts';
import { checkRetained } from './retained.ts';
import { prepare, type Start, setUp } from './setup.ts';
import type { Move } from './step.ts';
import { arm } from './steps/arm.ts';
import { checkPlugins, plugins } from './steps/plugins.ts';
import { startThirdSite } from './third-site.ts';

/** Each is two storage entries. */
export const SECRETS = 1000;
/** Unchanged holdings that are read after each step. */
const SAMPLE = 10;
const ERRORS_SHOWN_MAX = 8;

export type Run = Start & { readonly seed: number; readonly moves: readonly Move[] };

export type Outcome = {
  /** How many moves passed. */
  readonly completed: number;
  readonly failure?: {
    readonly stage: string;
    readonly report: string;
  };
};

export function replayCommand({ shape, seed, secrets, build, moves }: Run): string {
  const options = `${secrets === SECRETS ? '' : ` --secrets ${secrets}`}${build === ROOT ? '' : ` --build ${build}`}`;
  return `npm run search -- lifecycle/${shape.name} --seed ${seed}${options} --steps=${formatMoves(moves)}`;
}

/** A failed run keeps its folder, with each node's log and data. */
export async function execute(run: Run, progress: (line: string) => void): Promise<Outcome> {
  const world = new World(run.seed);
  const folder = mkdtempSync(join(tmpdir(), `holdfast-lifecycle-${run.seed}-`));
  let stage = 'setup';
  let completed = 0;
  try {
    const thirdSite =
      !run.shape.production && run.moves.some(({ step }) => step === arm)
        ? await startThirdSite(world)
        : undefined;
    const hasPlugins = run.moves.some(({ step }) => step === plugins);
    const deployment = await prepare(world, folder, run, thirdSite, hasPlugins);
    const perform = async (name: string, explains: readonly RegExp[], action: () => Promise<void>) => {
      stage = name;
      const start = performance.now();
      appendFileSync(join(folder, 'steps.log'), `${new Date().toISOString()} ${name}\n`);
      const thrown = await action().then(
        () => [],
        (error: unknown) => [error],
      );
      const errors = [...thrown.map(messageOf), ...unexplained(deployment, explains)];
      assert.ok(errors.length === 0, errors.slice(0, ERRORS_SHOWN_MAX).join('\n'));
      progress(`${name} (${((performance.now() - start) / 1000).toFixed(1)} s)`);
    };
    const checkCaches = eventCachesOf(deployment);
    const check = (random: Random) => checkAndWork(deployment, random).then(checkCaches);
    const take = (move: Move) =>
      perform(move.step.name, move.step.explains?.(deployment) ?? [], async () => {
        await runUnderLoad(deployment, move);
        await check(new Random(move.seed));
      });
    await perform('setup', [], () => setUp(deployment).then(() => check(world.random)));
    for (const move of run.moves) {
      await take(move);
      completed += 1;
    }
    for (const step of remainingSteps(deployment)) await take({ step, seed: 1 });
    await perform('final check', [], () => finalCheck(deployment).then(checkCaches));
  } catch (error) {
    // Without its `arm`, the replay would have another configuration.
    const last = Math.max(
      completed,
      run.moves.findIndex(({ step }) => step === arm),
    );
    const report = [
      `FAILED in ${stage}, after ${completed} of ${run.moves.length} steps: ${messageOf(error)}`,
      `Logs and data: ${folder}`,
      `Replay (add --shrink to shorten it): ${replayCommand({ ...run, moves: run.moves.slice(0, last + 1) })}`,
    ];
    return { completed, failure: { stage, report: report.join('\n') } };
  } finally {
    await world.end();
  }
  // An etcd member outlives its node by a moment.
  rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
  return { completed };
}

/** Reads what has changed and a sample of the rest, and writes more, each through any node of the primary. */
async function checkAndWork(deployment: Deployment, random: Random): Promise<void> {
  const { clients, primary } = deployment;
  const all = clients.model.all();
  const due = [...clients.model.unread(), ...Array.from({ length: SAMPLE }, () => random.pick(all))];
  await clients.verify(random.pick(primary.servers), due);
  await clients.work(random.pick(primary.servers), random);
  await deployment.settle();
  await deployment.verifyPerformance(due);
  await checkRetained(deployment);
  await checkRegionalLogin(deployment);
  await checkChroot(deployment);
  await checkPlugins(deployment);
  await checkArmed(deployment);
  for (const cluster of [primary, deployment.secondary])
    if (cluster) await deployment.thirdSite?.checkHooks(cluster);
}

function unexplained(deployment: Deployment, explains: readonly RegExp[]): readonly string[] {
  return deployment
    .clusters()
    .flatMap((cluster) => cluster.takeErrors())
    .filter((error) => !explains.some((pattern) => pattern.test(error)));
}
