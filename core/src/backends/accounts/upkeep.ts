/**
 * The background job of an engine that manages accounts: it runs the due tasks on each mount's agenda, the stored schedule. The
 * job claims a task by moving its due time ahead while it runs. A new epoch, or a clock that was set back, schedules every task.
 * A performance secondary rotates nothing, and searches only for the users that its own DR failovers have lost.
 */

import { backoffMs } from '@holdfast/api/retry';
import { toHex, utf8 } from '../../base/bytes.ts';
import type { StepBack } from '../../base/env.ts';
import type { Slot } from '../../base/memory.ts';
import { isFarFuture } from '../../base/steady-clock.ts';
import type { BackendJob } from '../../model/logical/backend.ts';
import { type ExternalContext, writesMount } from '../../model/logical/external-call.ts';
import type { JobContext } from '../../model/logical/instance.ts';
import type { MountEntry } from '../../model/mounts/mount.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import { AT_ONCE, agendaOf, dueTasks, getPlan, LAST_CLAIM, type Plan, setPlan, type Task } from './agenda.ts';
import { reasonOf } from './failure.ts';
import { currentEpoch } from './seed.ts';

/** One kind of background task, such as rotating a static role. */
export type Duty = {
  /** Each entry under this prefix has one such task, named by the rest of its key. */
  readonly prefix: string;
  readonly runsOnSecondary?: true;
  /** Runs the task, and returns when it is next due. It is retried if it throws. */
  readonly run: (external: ExternalContext, name: string, mount: MountEntry) => Promise<number | undefined>;
};

export type Upkeep = {
  /** The engine's name in logs and metrics. */
  readonly engine: string;
  /** By the kind of task. */
  readonly duties: Readonly<Record<string, Duty>>;
  /** The polling interval for a mount's agenda. Defaults to a second. */
  readonly intervalMs?: number;
  /** Runs at the start of each step. */
  readonly before?: (external: ExternalContext) => Promise<void>;
};

type Duties = readonly (readonly [kind: string, duty: Duty])[];

const INTERVAL_MS = 1000;
/** The interval while no mount of this type exists. No rotation period is shorter. */
const IDLE_INTERVAL_MS = 5000;
const RUNNING_OF_MOUNT_MAX = 64;
/** A started task is due again after this time. If it is still running then, its claim is renewed. */
const CLAIM_MS = 35_000;
const RETRY_FIRST_MS = 2000;
const RETRY_MS_MAX = 60_000;
const PLANS_PER_RECORD_MAX = 100;
/** The storage key of the epoch for which all tasks were last scheduled. */
export const EPOCH_KEY = 'planned-epoch';

type Run = { readonly task: Task; claim: Plan };

const RUNNING: Slot<Set<Run>> = { create: () => new Set() };
/** The backward step of the clock after which the agenda was last rebuilt. */
const PLANNED: Slot<{ after: StepBack | undefined }> = { create: () => ({ after: undefined }) };

/** Returns an engine's background job. Each step claims the due tasks of one mount and starts them concurrently. */
export function upkeepJob(upkeep: Upkeep): BackendJob {
  return {
    name: `${upkeep.engine} maintenance`,
    intervalMs: IDLE_INTERVAL_MS,
    runs: 'everywhere',
    changesOutside: true,
    async step({ instance, runExternal, spawn, spawnCapacity, isWritable }) {
      const running = instance.memory(RUNNING);
      const due = await runExternal(async (external) => {
        await upkeep.before?.(external);
        return claimDue(
          upkeep,
          external,
          isWritable,
          Math.min(RUNNING_OF_MOUNT_MAX - running.size, spawnCapacity()),
        );
      });
      for (const run of due) {
        running.add(run);
        // The job never waits for an external system. A task whose outcome cannot be stored is due again when its claim expires.
        spawn((job) => runTask(upkeep, job, run).finally(() => running.delete(run)));
      }
      return upkeep.intervalMs ?? INTERVAL_MS;
    },
  };
}

/**
 * Claims up to `limit` due tasks, after rebuilding a stale agenda. `isWritable` is false for a shared mount on a performance
 * secondary.
 */
async function claimDue(
  upkeep: Upkeep,
  external: ExternalContext,
  isWritable: boolean,
  limit: number,
): Promise<readonly Run[]> {
  if (!isWritable && external.epochs().length <= 1) return [];
  const duties = Object.entries(upkeep.duties).filter(([, duty]) => isWritable || duty.runsOnSecondary);
  const planningKey = isWritable ? currentEpoch(external) : await planningKeyOfSecondary(external, duties);
  const [planned, step] = [external.instance.memory(PLANNED), external.env.clock.stepBack?.()];
  const isStale = await external.read(async (view) => {
    const agenda = agendaOf(view, isWritable);
    const { time = 0 } = (await getJson<Plan>(agenda, LAST_CLAIM)) ?? {};
    return (await getJson(agenda, EPOCH_KEY)) !== planningKey || isFarFuture(time, external.env.clock.now());
  });
  if (isStale || planned.after !== step) await planEverything(external, duties, isWritable, planningKey);
  planned.after = step;
  const now = external.env.clock.now();
  if (
    limit === 0 ||
    (await external.read((view) => dueTasks(agendaOf(view, isWritable), now, 1))).length === 0
  )
    return [];
  return external.write(async (view) => {
    const agenda = agendaOf(view, isWritable);
    const claimed: Run[] = [];
    for (const task of await dueTasks(agenda, now, limit)) {
      const plan = await getPlan(agenda, task);
      const claim = { ...plan, time: now + CLAIM_MS };
      await setPlan(agenda, task, claim);
      const slow = [...external.instance.memory(RUNNING)].find(
        (run) => run.task === task && run.claim.time === plan?.time,
      );
      if (slow === undefined) claimed.push({ task, claim });
      else
        view.afterCommit(() => {
          slow.claim = claim;
        });
    }
    putJson(agenda, LAST_CLAIM, { time: now } satisfies Plan);
    return claimed;
  });
}

/**
 * Identifies the state for which a performance secondary last scheduled its tasks. It includes the connections, because no
 * handler there schedules a search for one that arrives after the failover.
 */
async function planningKeyOfSecondary(external: ExternalContext, duties: Duties): Promise<string> {
  const names = (
    await external.read((view) => Promise.all(duties.map(([, { prefix }]) => view.list(prefix))))
  ).flat();
  return `${currentEpoch(external)}/${toHex(external.env.crypto.sha256(utf8(names.join('/'))))}`;
}

async function planEverything(
  external: ExternalContext,
  duties: Duties,
  isWritable: boolean,
  planningKey: string,
): Promise<void> {
  for (const [kind, { prefix }] of duties) {
    for (let last: string | undefined = ''; last !== undefined;) {
      const after: string = last;
      last = await external.write(async (view) => {
        const keys = await view.scan(prefix, PLANS_PER_RECORD_MAX, after || undefined);
        for (const key of keys)
          await setPlan(agendaOf(view, isWritable), `${kind}/${key.slice(prefix.length)}`, AT_ONCE);
        return keys.at(-1);
      });
    }
  }
  await external.write(async (view) => {
    const agenda = agendaOf(view, isWritable);
    putJson(agenda, EPOCH_KEY, planningKey);
    putJson(agenda, LAST_CLAIM, { time: external.env.clock.now() } satisfies Plan);
  });
}

async function runTask(
  { engine, duties }: Upkeep,
  { runExternal, mount, isWritable }: JobContext,
  run: Run,
): Promise<void> {
  const { task } = run;
  const [kind = ''] = task.split('/');
  const outcome = await runExternal(async (external) =>
    duties[kind]?.run(external, task.slice(kind.length + 1), mount),
  ).catch(reasonOf);
  await runExternal(async (external) => {
    if (external.signal.aborted || (isWritable && !(await writesMount(external)))) return;
    const next = typeof outcome === 'number' ? { time: outcome } : undefined;
    const plan =
      typeof outcome === 'string' ? retry(external, engine, mount.path + task, run.claim, outcome) : next;
    await external.write(async (view) => {
      const agenda = agendaOf(view, isWritable);
      // If a request rescheduled the task meanwhile, its plan wins.
      if ((await getPlan(agenda, task))?.time === run.claim.time) await setPlan(agenda, task, plan);
    });
  });
}

function retry(
  { env }: ExternalContext,
  engine: string,
  task: string,
  { failures = 0 }: Plan,
  error: string,
): Plan {
  env.metrics.increment(`holdfast.${engine}.upkeep_failures`);
  env.log.named(engine).write('error', 'a rotation or search failed; retrying', { task, reason: error });
  return {
    time: env.clock.now() + backoffMs(failures, RETRY_FIRST_MS, RETRY_MS_MAX),
    failures: failures + 1,
    error,
  };
}
