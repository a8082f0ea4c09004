/** A single node with a large data set grows to three voters, loses nodes, and gets a DR secondary of three nodes. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { needBundledEtcd } from '../../tools/need.ts';
import { chosen, measurement, type Run } from '../measurement.ts';
import { atMost, type Target } from '../results/figure.ts';
import { freshSite, pause, stopWhenSynced, timeSecondary, timeStandby } from '../rig/backlog.ts';
import { contest } from '../rig/contest.ts';
import { dataSet } from '../rig/data-set.ts';
import { creations, reads, steadyLoad } from '../rig/load.ts';
import { RaftCluster, raftOptions } from '../rig/raft.ts';
import { enablePrimary, headOf, invite, untilStatus } from '../rig/replication.ts';
import { secretName, secretPath, VALUE } from '../rig/secrets.ts';
import type { Server } from '../rig/server.ts';
import { inTurns, secondsOf } from '../rig/turns.ts';
import { NODE_MB_MAX, nodeWithSet, RESTART, TAKE_OVER, WARM_READS } from './raft.ts';

const FOLDER_SECRETS = 1000;
const CHECKED_FOLDERS_MAX = 100;
/** The targets for durations that grow with the data apply up to this size. */
const JUDGED_SECRETS_MAX = 1_000_000;
/** Many more names than writes, so that nearly every write creates a secret. */
const NAMES_PER_WRITE = 10;
const HEAD_POLL_MS = 250;

type Sizes = Readonly<Record<'secrets' | 'records' | 'connections', number>>;

export const largeRaft = measurement({
  about:
    'a node with many secrets grows to three voters; then reads, memory, restart, take-over, DR and backlogs',
  sizes: { secrets: 1_000_000, records: 50_000, connections: 32, seconds: 3, rounds: 3 },
  prepare: (run, { secrets }) => needBundledEtcd() && dataSet(run, secrets),
  async measure(run, sizes) {
    const { secrets, connections, seconds, rounds } = sizes;
    const timed = (turn: () => Promise<number>, target?: Target) => async (name: string) =>
      (await inTurns(run, rounds, async () => ({ seconds: await turn() })))('seconds', name, 's', target);
    const read = async (name: string): Promise<void> => {
      const ours = () => cluster.load({ calls: reads(secrets), connections, seconds });
      await contest(run, { name, rounds, ours, other: undefined, warmRequests: WARM_READS });
      const tell = await inTurns(run, 1, () => cluster.footprint());
      tell('activeMb', 'anonymous memory, active node', 'MB', within(NODE_MB_MAX, secrets));
      tell('meanMb', 'anonymous memory, mean of the nodes', 'MB', within(NODE_MB_MAX, secrets));
      tell('diskMb', 'data directory', 'MB');
    };
    const cases = chosen(run, [
      { name: 'random KV read', measure: read },
      { name: RESTART, measure: timed(() => cluster.restart(), within(10, secrets)) },
      { name: TAKE_OVER, measure: timed(() => cluster.takeOver(), atMost(3)) },
      { name: 'DR and backlogs', measure: () => replicate(run, cluster, sizes) },
    ]);
    const first = await nodeWithSet(run, secrets);
    const begun = performance.now();
    const cluster: RaftCluster = await RaftCluster.around(run, first, raftOptions(run));
    const samples = [(performance.now() - begun) / 1000];
    run.report({ name: 'from one node to three voters', unit: 's', samples, target: within(120, secrets) });
    for (const { name, measure } of cases) await measure(name);
    await checkSecrets(await cluster.active(), secrets);
  },
});

function within(bound: number, secrets: number): Target | undefined {
  return secrets <= JUDGED_SECRETS_MAX ? atMost(bound) : undefined;
}

/** The initial sync. Then the DR secondary and a standby node miss the same writes, and catch up one after the other. */
async function replicate(run: Run, cluster: RaftCluster, sizes: Sizes): Promise<void> {
  const report = (name: string, unit: string, value: number, target?: Target) =>
    run.report({ name, unit, samples: [value], target });
  const site = await freshSite(run);
  const [primary, standby, secondary] = [
    await cluster.active(),
    await cluster.standby(),
    await site.active(),
  ];
  await enablePrimary(primary);
  const protectedS = await secondsOf(await invite(primary, secondary));
  report('DR initial sync, until the secondary streams', 's', protectedS, within(60, sizes.secrets));
  const verifiedS = await secondsOf(() =>
    untilStatus(secondary, (status) => status.initial_copy === undefined),
  );
  report('DR initial sync, until it is verified', 's', protectedS + verifiedS);
  await stopWhenSynced(site, primary);

  const before = await headOf(primary);
  pause(run, standby);
  const head = await writeUpTo(run, primary, before + sizes.records, sizes);
  await cluster.atRest();
  await timeStandby(run, primary, standby, head - before);
  await cluster.atRest();

  await Promise.all(site.servers.map((server) => server.open()));
  await timeSecondary(run, primary, await site.active());
}

/** Writes until the WAL has reached `index`, and gives its last index. */
async function writeUpTo(run: Run, primary: Server, index: number, sizes: Sizes): Promise<number> {
  const { secrets, records, connections } = sizes;
  run.say(`writing a backlog of ${records} WAL entries`);
  // Beyond the last folder of the set.
  const calls = creations(secrets + FOLDER_SECRETS, NAMES_PER_WRITE * records);
  const stop = steadyLoad(run, primary, { calls, connections, cores: run.cores.two });
  while ((await headOf(primary)) < index) await sleep(HEAD_POLL_MS);
  await stop();
  return headOf(primary);
}

/** Lists folders from all parts of the set, and reads the last secret of each. */
async function checkSecrets({ client }: Server, secrets: number): Promise<void> {
  const step = FOLDER_SECRETS * Math.ceil(secrets / FOLDER_SECRETS / CHECKED_FOLDERS_MAX);
  for (let first = 0; first < secrets; first += step) {
    const count = Math.min(FOLDER_SECRETS, secrets - first);
    const [folder] = secretName(first, 'folders').split('/');
    assert.equal((await client.json('GET', `secret/metadata/${folder}?list=true`)).data.keys.length, count);
    assert.equal((await client.json('GET', secretPath(first + count - 1))).data.data.value, VALUE);
  }
}
