/** Which test files share a process, and which processes run at the same time. It depends only on the files. */
import { groupsOf, mayShareProcess } from './shared-processes.ts';
import { isCampaign, type Purpose, tierOf } from './tiers.ts';

/** The files of one process. */
export type Batch = readonly string[];

const hasCampaign = (batch: Batch) => batch.some(isCampaign);

/** Batches of which `atOnce` run concurrently. */
export type Stage = { readonly batches: readonly Batch[]; readonly atOnce: number };

export type Schedule = {
  /** Stages that run one after the other. */
  readonly stages: readonly Stage[];
  /** Batches that run concurrently with the stages at the lowest priority, while system tests wait. */
  readonly background: readonly Batch[];
};

const CORES = 2;
/** One more than the cores, because system tests often wait for timers and servers. */
const SYSTEM_AT_ONCE = CORES + 1;
/** With more, a core would be idle at the end. With fewer, each process spends much of its time on loading the core. */
const SLOW_FILES_A_PROCESS = 24;

/** These rebuild the program that all others run, or flood servers. */
const ALONE = /^(?:tools\/demo\/|tests\/overload\/)/;
/**
 * Tests of packaging, or with several nodes, network faults or load. The gate runs them alone, because slow tests use the CPU time
 * that they leave, and give way to an election or a health check. The proof has no slow tests, and no time for idle cores.
 */
const ALONE_IN_GATE =
  /^tests\/.*\b(?:nodes|(?<!proof\/)hosts|failures|chaos|lifecycle|production|release|plugins)\/|^packaging\/|\/raft\/member\//;

export function scheduleOf(files: readonly string[], purpose: Purpose): Schedule {
  const { unit = [], slow = [], system = [] } = Object.groupBy(longestFirst(files), tierOf);
  const isGate = purpose === 'gate';
  const isAlone = (file: string) => ALONE.test(file) || (isGate && ALONE_IN_GATE.test(file));
  const batchesOf = (some: readonly string[], sharedProcesses: number): readonly Batch[] => {
    // A journal records each file by its process.
    const sharing = some.filter((file) => isGate && !isCampaign(file) && mayShareProcess(file));
    const own = some.filter((file) => !sharing.includes(file));
    return [...groupsOf(sharing, sharedProcesses), ...own.map((file) => [file])];
  };
  const stages = [
    { batches: batchesOf(unit, CORES), atOnce: CORES },
    { batches: system.filter(isAlone).map((file) => [file]), atOnce: 1 },
    { batches: system.filter((file) => !isAlone(file)).map((file) => [file]), atOnce: SYSTEM_AT_ONCE },
  ];
  return { stages, background: batchesOf(slow, Math.ceil(slow.length / SLOW_FILES_A_PROCESS)) };
}

/** Sorts the tests with several nodes first, so that no long file begins last. */
function longestFirst(files: readonly string[]): readonly string[] {
  const rank = (file: string) => (ALONE_IN_GATE.test(file) ? 0 : 1);
  return files.toSorted((one, other) => rank(one) - rank(other));
}

/**
 * Runs `stages` and `background` with `run`. While a stage has other files, it runs exactly one campaign at a time: a campaign is
 * long, so it must begin early, and can use every core, so several would starve each other's elections.
 */
export async function runSchedule(
  { stages, background }: Schedule,
  run: (batch: Batch, isLowPriority: boolean) => Promise<void>,
): Promise<void> {
  const drain = async ({ batches, atOnce }: Stage, isLowPriority: boolean): Promise<void> => {
    const queue = [...batches];
    const running = new Set<Batch>();
    const next = (): Batch | undefined => {
      const needsCampaign = !running.values().some(hasCampaign);
      const at = queue.findIndex((batch) => hasCampaign(batch) === needsCampaign);
      return queue.splice(Math.max(at, 0), 1)[0];
    };
    const place = async (): Promise<void> => {
      for (let batch = next(); batch !== undefined; batch = next()) {
        running.add(batch);
        await run(batch, isLowPriority);
        running.delete(batch);
      }
    };
    await Promise.all(Array.from({ length: atOnce }, place));
  };
  const hasStages = stages.some(({ batches }) => batches.length > 0);
  const behind = drain({ batches: background, atOnce: CORES }, hasStages);
  for (const stage of stages) await drain(stage, false);
  await behind;
}
