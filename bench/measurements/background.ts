/**
 * Clients at full load during a scrub, a full backup and a recovery together, on three Raft nodes.
 * The scrub begins by itself soon after the start, and cannot be paused. So the turns without background work follow its end.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { needBundledEtcd } from '../../tools/need.ts';
import { measurement, type Run } from '../measurement.ts';
import { atLeast } from '../results/figure.ts';
import { dataSet } from '../rig/data-set.ts';
import { poll, RaftCluster } from '../rig/raft.ts';
import type { Server } from '../rig/server.ts';
import { BACKUP, backUp, backupRow, busyClients, loseAndRecover, RATE_KEPT_MIN } from './recover.ts';

const WARM_TURNS = 2;
const POLL_MS = 500;
const SCRUB_END = /^(\S+) .*scrub finished.* ms=(\d+)/m;

type RateDuring = (work: () => Promise<unknown>) => Promise<number>;

export const background = measurement({
  about:
    'clients of three Raft nodes during a scrub, a full backup and a recovery together, and without them',
  sizes: { secrets: 200_000, connections: 32, seconds: 8 },
  prepare: (run, { secrets }) => needBundledEtcd() && dataSet(run, secrets),
  async measure(run, { secrets, connections, seconds }) {
    const cases = busyClients(run, secrets);
    // The end of a short scrub is logged at this level.
    const cluster = await RaftCluster.withSet(run, secrets, { extraConfig: 'log_level = "debug"' });
    const server = await cluster.active();
    await backUp(run, server);
    const turns = [];
    for (const { name, calls } of cases) {
      const rateDuring: RateDuring = (work) => cluster.rateDuring({ calls, connections }, work);
      const alone = (count = 1) => rateDuring(() => sleep(count * seconds * 1000));
      run.say(`warming up for ${name}`);
      await alone(WARM_TURNS);
      turns.push({ name, alone, ...(await together(run, server, rateDuring, secrets - 1, seconds)) });
    }
    const scrub = await scrubOf(run, server);
    for (const { name, alone, rate, from, to, percents } of turns) {
      const overlaps =
        scrub.from <= from && to <= scrub.to && Object.values(percents).every((one) => one > 0);
      assert(overlaps || run.tiny, `the three did not all run under ${name}: raise --secrets`);
      // An idle request worker may have stopped meanwhile.
      await alone();
      run.report({
        name: `${name} meanwhile`,
        unit: '/s',
        samples: [rate],
        beside: { name: 'no background work', samples: [await alone()] },
        target: atLeast(RATE_KEPT_MIN, 'ratio'),
      });
      run.report({ name: `all three ran, under ${name}`, unit: 's', samples: [(to - from) / 1000] });
      for (const [work, percent] of Object.entries(percents))
        run.report({ name: `progress of the ${work}, under ${name}`, unit: '%', samples: [percent] });
    }
  },
});

/**
 * Runs one turn that starts once both the backup and the recovery run, and ends early when either does. They finish without
 * client load.
 */
async function together(run: Run, server: Server, rateDuring: RateDuring, secret: number, seconds: number) {
  const loading = Promise.withResolvers<void>();
  let loaded = 0;
  const recovered = loseAndRecover(server, secret, ({ status, percent }) => {
    loaded = status === 'loading' ? percent : 100;
    loading.resolve();
  });
  await Promise.race([loading.promise, recovered]);
  await server.client.call('POST', `${BACKUP}/run/bench`, { full: true });
  const look = async () => {
    const { tasks, running } = await backupRow(server);
    const percent = running?.task === 'full' ? running.percent : 0;
    return { backup: tasks.includes('full') ? percent : 100, recovery: loaded, at: Date.now() };
  };
  const first = await look();
  let last = first;
  const rate = await rateDuring(async () => {
    do {
      await sleep(run.tiny ? seconds * 1000 : POLL_MS);
      last = await look();
    } while (last.backup < 100 && last.recovery < 100 && last.at - first.at < seconds * 1000);
  });
  await recovered;
  await poll(async () => !(await backupRow(server)).tasks.includes('full'));
  const percents = { backup: last.backup - first.backup, recovery: last.recovery - first.recovery };
  return { rate, from: first.at, to: last.at, percents };
}

/** Waits for the end of every node's first scrub, and returns the start and end of the active node's. */
async function scrubOf(run: Run, { client, node }: Server): Promise<Record<'from' | 'to', number>> {
  run.say('waiting for the end of the scrub');
  // The standby nodes replace theirs with a faster one, and report its end.
  const { raft_nodes: nodes } = (await client.json('POST', 'sys/replication/merkle-check', {})).data;
  run.say(`merkle-check: ${JSON.stringify(nodes)}`);
  const logged = () => SCRUB_END.exec(readFileSync(node.logFile, 'utf8'));
  await poll(async () => logged() !== null);
  const [, time = '', ms] = logged() ?? [];
  run.report({ name: 'scrub of the active node', unit: 's', samples: [Number(ms) / 1000] });
  return { from: Date.parse(time) - Number(ms), to: Date.parse(time) };
}
