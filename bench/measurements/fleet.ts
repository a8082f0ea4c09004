/** What a fleet of clients does, on three Raft nodes beside OpenBao's three. All workloads use the same clusters, so memory adds up. */
import assert from 'node:assert/strict';
import { messageOf } from '@holdfast/api/values';
import { needPostgresql } from '../../tools/need.ts';
import { Stage, type StageSizes } from '../fleet/stage.ts';
import { WORKLOADS, type Workload } from '../fleet/workloads.ts';
import { chosen, measurement, type Run } from '../measurement.ts';
import {
  atLeast,
  atMost,
  type Figure,
  geometricMean,
  median,
  ratiosOf,
  type Target,
} from '../results/figure.ts';
import { serve, shareCores } from '../rig/clients.ts';
import { RaftCluster, raftOptions } from '../rig/raft.ts';
import { type Peer, peerOf, Server } from '../rig/server.ts';
import { alternate, CPU_SUFFIX } from '../rig/turns.ts';
import { watchMemory } from '../rig/usage.ts';

const SIZES = { policies: 2000, entities: 1000, keys: 3000, connections: 16, seconds: 1, rounds: 3 };
const MEAN_RATIO_MIN = 2;
const RATIO_MIN = 1;
const NODE_MB_MAX = 350;
/** The length of the warm-up, in turns. A native program has no JIT compiler, and only fills its caches. */
const WARM_UP = { usual: 5, cold: 15, native: 2 };
const MEMORY_POLL_MS = 250;

type Side = Awaited<ReturnType<typeof sideOf>>;

export const fleet = measurement({
  about:
    "25 workloads of a fleet on three Raft nodes, beside OpenBao's three: mean, best, worst and peak memory",
  sizes: SIZES,
  prepare: (run) => raftOptions(run, peerOf(run)) && needPostgresql(),
  async measure(run, sizes) {
    const workloads = chosen(run, WORKLOADS);
    const peer = peerOf(run);
    shareCores(run);
    const [ours, theirs] = await Promise.all([sideOf(run, sizes), peer && sideOf(run, sizes, peer)]);
    const rates: Figure[] = [];
    const failures: string[] = [];
    for (const workload of workloads) {
      try {
        rates.push(await compare(run, workload, sizes, ours, theirs));
      } catch (failure) {
        failures.push(`${workload.name}: ${messageOf(failure)}`);
        run.say(`FAILED: ${failures.at(-1)}`);
      }
      run.say(`anonymous memory of the active node: ${Math.round(await ours.memoryMb())} MB`);
    }
    // The summary of a part must not replace that of the whole in the file of results.
    const isWhole = rates.length === WORKLOADS.length;
    const report = (figure: Figure): void =>
      run.report(
        isWhole ? figure : { ...figure, name: `${figure.name} (some workloads)`, target: undefined },
      );
    if (theirs !== undefined && rates.length > 0) summaryOf(run, rates, theirs).forEach(report);
    report({
      name: 'peak anonymous memory, active node',
      unit: 'MB',
      samples: [ours.peakMb()],
      beside: theirs && { name: theirs.name, samples: [theirs.peakMb()] },
      target: atMost(NODE_MB_MAX),
    });
    assert(failures.length === 0, failures.join('; '));
  },
});

async function sideOf(run: Run, sizes: StageSizes, peer?: Peer) {
  const options = raftOptions(run, peer);
  const cluster = await RaftCluster.around(run, await Server.withSecrets(run, 1, options), options);
  // All are watched, in case another becomes active.
  const peaks = cluster.servers.map(({ pid }) => watchMemory(pid, MEMORY_POLL_MS));
  return {
    name: peer?.name ?? 'Holdfast',
    native: peer?.native === true,
    stage: new Stage(run, cluster, (await cluster.active()).client, sizes),
    memoryMb: async () => (await cluster.footprint()).activeMb,
    peakMb: () => Math.max(...peaks.map((peak) => peak().anonymousMb)),
  };
}

/** Runs one workload on both sides, and returns the figure for its request rate. */
async function compare(
  run: Run,
  { name, setUp, least = RATIO_MIN, isCold }: Workload,
  sizes: typeof SIZES,
  ours: Side,
  theirs: Side | undefined,
): Promise<Figure> {
  const prepared = async ({ name, stage, native }: Side) => {
    const clients = await setUp(stage);
    const turn = (turns = 1) => serve(stage.cluster, clients, { ...sizes, seconds: turns * sizes.seconds });
    return { name, turn, warmTurns: native ? WARM_UP.native : WARM_UP[isCold ? 'cold' : 'usual'] };
  };
  const [own, other] = await Promise.all([prepared(ours), theirs && prepared(theirs)]);
  if (!run.tiny) for (const side of [other, own]) await side?.turn(side.warmTurns);
  const tell = await alternate({ ...run, say: () => undefined }, sizes.rounds, own.turn, other);
  const rate = tell('perSecond', name, '/s', targetBeside(theirs, atLeast(least, 'ratio')));
  tell('cpuUs', name + CPU_SUFFIX, 'µs');
  return rate;
}

/** Each workload counts with the median of its rounds. */
function summaryOf(run: Run, rates: readonly Figure[], theirs: Side): readonly Figure[] {
  const ratios = rates.map((rate) => median(ratiosOf(rate)));
  const [best, worst] = [Math.max(...ratios), Math.min(...ratios)];
  const nameOf = (ratio: number) => rates[ratios.indexOf(ratio)]?.name;
  run.say(`the best is ${nameOf(best)}, and the worst ${nameOf(worst)}`);
  return [
    { name: 'geometric mean', samples: [geometricMean(ratios)], target: atLeast(MEAN_RATIO_MIN) },
    { name: 'best workload', samples: [best] },
    { name: 'worst workload', samples: [worst], target: atLeast(RATIO_MIN) },
  ].map((figure) => ({ ...figure, unit: 'times', target: targetBeside(theirs, figure.target) }));
}

function targetBeside(theirs: Side | undefined, target: Target | undefined): Target | undefined {
  return theirs?.name.startsWith('OpenBao') ? target : undefined;
}
