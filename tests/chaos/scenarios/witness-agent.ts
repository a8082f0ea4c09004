/**
 * C19 as an application sees it, through Vault Agent and HAProxy. Automatic failover is configured once. These scenarios assert no
 * duration: `npm run bench` compares their samples with the targets.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { needPrograms, needVault } from '../../../tools/need.ts';
import { Broken, checkNothingLost } from '../check.ts';
import { CLIENTS, runInside } from '../inside.ts';
import type { Scenario } from '../scenario.ts';
import { startAgent } from '../witness/agent.ts';
import { Episode, type Stage } from '../witness/episode.ts';
import { lostOf, takeoverMs } from '../witness/judge.ts';
import { Pair, preparePair, type Settings } from '../witness/pair.ts';

type Fault = readonly [name: string, inject: (pair: Pair) => unknown];

const NODES = 3;
/** The shortest `ttl` and `delay` that three Raft nodes accept. */
export const SHORTEST: Settings = { ttl: 2, delay: 5, max_loss: 2 };

const KILL: Fault = ['killed', (pair) => pair.primary.kill()];
const LOSSES: readonly Fault[] = [
  KILL,
  [
    'isolated, also from HAProxy',
    (pair) => {
      pair.isolatePrimary();
      pair.cut({ hosts: [CLIENTS] }, pair.primary);
    },
  ],
  KILL,
  ['isolated, but for HAProxy', (pair) => pair.isolatePrimary()],
];

const LINK: Fault = ['the link', (pair) => pair.cut(pair.secondary, pair.primary)];
const CUTS: readonly Fault[] = [
  LINK,
  [
    'the witness',
    (pair) => pair.cut(pair.witness, { hosts: [...pair.primary.hosts, ...pair.secondary.hosts] }),
  ],
  LINK,
  ['the witness from the primary', (pair) => pair.cut(pair.witness, pair.primary)],
];
/** One cut in this many outlasts `delay`. It shares no factor with the number of cuts above. */
const CUTS_PER_LONG = 3;

export const siteLossScenario: Scenario = behindAgent(
  'witness-losses',
  'the primary is killed or isolated',
  20,
  loseSite,
);

export const linkCutScenario: Scenario = behindAgent(
  'witness-cuts',
  'the link or the witness is cut',
  100,
  cutOne,
);

function behindAgent(
  name: string,
  what: string,
  rounds: number,
  play: (stage: Stage, round: number) => Promise<string>,
): Scenario {
  return {
    name,
    covers: 'C3 C19',
    about: `network namespaces: Vault Agent behind HAProxy, two three-node sites; ${what} (root)`,
    rounds,
    onRequest: 'it is a measurement, and needs a quiet machine',
    run(world, count) {
      needPrograms('haproxy');
      needVault();
      return runInside(world, name, preparePair(NODES), [String(count)]);
    },
    async inside(world, lan, [count]) {
      const pair = await Pair.start(world, lan, NODES);
      const agent = await startAgent(world, pair);
      const accessor = await agent.accessor();
      await pair.arm(SHORTEST);
      const stage = { world, pair, history: world.history(), entrances: () => [agent.entrance()] };
      for (let round = 0; round < Number(count); round++) {
        world.say(`${round + 1} of ${count}: ${await play(stage, round)}`);
        if ((await agent.accessor()) !== accessor) throw new Broken('Vault Agent has logged in again');
      }
      await checkNothingLost(world, await pair.primary.active(), stage.history);
      return 'Vault Agent logged in once';
    },
  };
}

async function loseSite(stage: Stage, round: number): Promise<string> {
  const { world, pair } = stage;
  const [how, inject] = LOSSES[round % LOSSES.length] ?? KILL;
  const name = `${pair.primary.name} ${how}`;
  let lostMs = 0;
  let repairedMs = 0;
  const evidence = await Episode.run(stage, SHORTEST, {
    name,
    ending: 'failover',
    async play(run) {
      // Lets the loss fall on any phase of the heartbeat and of HAProxy's checks.
      await sleep(world.random.between(0, 2000));
      lostMs = performance.now();
      await inject(pair);
      await run.takeover();
      repairedMs = performance.now();
      pair.heal();
      await run.a.start();
    },
  });
  const failed = evidence.requests.filter(({ outcome }) => outcome !== 'acknowledged');
  const firstWriteS = (takeoverMs(evidence) - lostMs) / 1000;
  const lastFailureS = (Math.max(lostMs, ...failed.map(({ sentMs }) => sentMs)) - lostMs) / 1000;
  const late = failed.filter(({ sentMs }) => sentMs > repairedMs);
  if (late.length > 0)
    world.say(
      `${late.length} requests failed during the rejoin: ${late.at(-1)?.answer}; see ${pair.keepEvidence(evidence)}`,
    );
  const stranded = lostOf(evidence).length;
  world.tally.samples.push({ firstWriteS, lastFailureS, stranded });
  return `${name}: first write after ${firstWriteS.toFixed(1)} s, last failure after ${lastFailureS.toFixed(1)} s, ${stranded} writes stranded`;
}

async function cutOne(stage: Stage, round: number): Promise<string> {
  const { world, pair } = stage;
  const [what, inject] = CUTS[round % CUTS.length] ?? LINK;
  const delayMs = SHORTEST.delay * 1000;
  const lengthMs =
    round % CUTS_PER_LONG === 0
      ? delayMs + world.random.between(500, 3000)
      : world.random.between(200, delayMs);
  const name = `cut ${what} for ${lengthMs} ms`;
  const { requests } = await Episode.run(stage, SHORTEST, {
    name,
    ending: 'no failover',
    play: (run) =>
      run.undisturbed(async () => {
        inject(pair);
        await sleep(lengthMs);
        pair.heal();
      }),
  });
  const slowestMs = Math.max(...requests.map(({ sentMs, answeredMs }) => answeredMs - sentMs));
  const failed = requests.filter(({ outcome }) => outcome !== 'acknowledged').length;
  world.tally.samples.push({ lengthS: lengthMs / 1000, requests: requests.length, failed, slowestMs });
  return `${name}: ${failed} of ${requests.length} requests failed, the slowest took ${Math.round(slowestMs)} ms`;
}
