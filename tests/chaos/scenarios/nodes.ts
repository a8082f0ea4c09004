/**
 * C15: nodes, their etcd members and database servers fail under clients of all nodes. A round is one run: new keys, one fault,
 * and a Porcupine check. The rounds go through all faults before one comes again.
 */
import { copyFileSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { LEASE_MS } from '../../../core/src/base/limits.ts';
import { eventually } from '../../../tools/cluster/eventually.ts';
import { needBundledEtcd, needEtcd, needPostgresql, needPrograms } from '../../../tools/need.ts';
import { Broken, checkNothingLost } from '../check.ts';
import { runInside } from '../inside.ts';
import { buildChecker, checkLinearizable } from '../linearizable.ts';
import { Clients } from '../nodes/clients.ts';
import { type Cluster, NODE_HOSTS } from '../nodes/cluster.ts';
import type { Fault } from '../nodes/faults.ts';
import { HOSTS, PostgresqlCluster } from '../nodes/postgresql-cluster.ts';
import { POSTGRESQL_FAULTS } from '../nodes/postgresql-faults.ts';
import { PowerLoss } from '../nodes/power-loss.ts';
import { RaftCluster } from '../nodes/raft-cluster.ts';
import { RAFT_FAULTS } from '../nodes/raft-faults.ts';
import type { Scenario } from '../scenario.ts';
import type { World } from '../world.ts';

export const nodesScenario: Scenario = {
  name: 'nodes',
  covers: 'C15 R1 R6 R21 R32',
  about:
    'network namespaces: three nodes, PostgreSQL and its synchronous replica are killed, stopped and cut off (root)',
  rounds: POSTGRESQL_FAULTS.length,
  async run(world, rounds) {
    // Nothing can be fetched from inside of the network.
    needPostgresql();
    return runInside(world, 'nodes', HOSTS, [buildChecker(world.folder('checker')), String(rounds)]);
  },
  inside: async (world, lan, words) =>
    story(world, await PostgresqlCluster.start(world, lan), POSTGRESQL_FAULTS, words),
};

export const raftScenario: Scenario = raftOn('raft', 'the bundled etcd', needBundledEtcd);

export const raftDebianScenario: Scenario = {
  ...raftOn('raft-debian', "Debian's etcd", needEtcd),
  onRequest: 'it repeats "raft"',
};

export const raftPowerScenario: Scenario = {
  ...raftOn('raft-power', 'the bundled etcd', () => {
    needPrograms('strace');
    return needBundledEtcd();
  }),
  covers: 'C15 R1 R6 R21 R32 R47',
  about: 'network namespaces: three Raft nodes lose power at once, and with it unsynced writes (root)',
  rounds: 5,
  onRequest: 'each round restarts all nodes twice, once under strace',
  async inside(world, lan, words) {
    const fault = new PowerLoss(world);
    const notes = await story(world, await RaftCluster.start(world, lan, words[2] ?? ''), [fault], words);
    if (fault.changedFiles === 0) throw new Broken('no power loss took an unsynced write: run more rounds');
    return `${notes}; ${fault.changedFiles} files lost unsynced changes`;
  },
};

function raftOn(name: string, which: string, needProgram: () => string): Scenario {
  return {
    name,
    covers: 'C5 C15 R1 R6 R21 R32',
    about: `network namespaces: three Raft nodes on ${which} are killed, stopped, cut off and left without disk space (root)`,
    rounds: RAFT_FAULTS.length,
    run: (world, rounds) =>
      runInside(world, name, NODE_HOSTS, [
        buildChecker(world.folder('checker')),
        String(rounds),
        needProgram(),
      ]),
    inside: async (world, lan, words) =>
      story(world, await RaftCluster.start(world, lan, words[2] ?? ''), RAFT_FAULTS, words),
  };
}

async function story<C extends Cluster>(
  world: World,
  cluster: C,
  faults: readonly Fault<C>[],
  [checker = '', rounds]: readonly string[],
): Promise<string> {
  await cluster.settled();
  const history = world.history();
  const runs: Run[] = [];
  let left: readonly Fault<C>[] = [];
  for (let round = 1; round <= Number(rounds); round++) {
    if (left.length === 0) left = faults;
    const fault = world.random.pick(left);
    left = left.filter((other) => other !== fault);
    await fault.prepare?.(cluster);
    const clients = new Clients(world, cluster.sites, history, `run-${round}`);
    try {
      await suffer(world, cluster, clients, fault);
      const verdict = await checkLinearizable(checker, clients.registers.history);
      if (verdict !== 'linearizable') throw new Broken(`the history is ${verdict}`);
    } catch (error) {
      throw new Broken(`run ${round}, ${fault.name}: ${error}; see ${keepEvidence(cluster, clients)}`);
    }
    runs.push({ fault: fault.name, clients });
    world.tally.cycles += 1;
  }
  // At the very end: a later fault may lose what an earlier run wrote.
  await checkNothingLost(world, await cluster.settled(), history);
  const { data } = await eventually(async () =>
    (await cluster.settled()).must('POST', 'sys/replication/merkle-check', {}),
  );
  if (data.merkle_corruption_report.corrupted_root)
    throw new Broken('the stored data does not match its Merkle index');
  return summary(runs);
}

type Run = { readonly fault: string; readonly clients: Clients };

async function suffer<C extends Cluster>(
  world: World,
  cluster: C,
  clients: Clients,
  fault: Fault<C>,
): Promise<void> {
  // Leaves spare connections open, for the reads below.
  await clients.registers.readAll();
  await clients.write(NODE_HOSTS);
  const { serving, repair } = await fault.make(cluster);
  // Some faults end within the lease, most outlast it.
  await Promise.all([clients.write(serving), sleep(world.random.between(LEASE_MS / 2, 2 * LEASE_MS))]);
  // These reads begin after the writes of a new active node, and are the first that the old one meets.
  const reads = clients.registers.readAll();
  await sleep(1);
  await repair();
  await reads;
  await clients.write(NODE_HOSTS);
  await cluster.settled();
  await clients.end();
}

/** Saves the history and all logs in a folder that outlasts the run, and returns its path. */
function keepEvidence(cluster: Cluster, { registers }: Clients): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-broken-'));
  writeFileSync(join(folder, 'history.json'), JSON.stringify(registers.history));
  for (const { node } of cluster.sites) copyFileSync(node.logFile, join(folder, `${node.name}.log`));
  for (const [host, log] of Object.entries(cluster.otherLogs()))
    writeFileSync(join(folder, `${host}.log`), log);
  return folder;
}

function summary(runs: readonly Run[]): string {
  const operations = runs.flatMap(({ clients }) => clients.registers.history);
  const unknown = operations.filter(({ fate }) => fate === 'unknown').length;
  const pauses = [...new Set(runs.map(({ fault }) => fault))].sort().map((fault) => {
    const seconds = runs
      .filter((run) => run.fault === fault)
      .map(({ clients }) => clients.pauseMs / 1000)
      .sort((a, b) => a - b);
    return `${fault} ${seconds[seconds.length >> 1]?.toFixed(1)}/${seconds.at(-1)?.toFixed(1)}`;
  });
  return `${runs.length} linearizable histories of ${operations.length} operations, ${unknown} of unknown fate; seconds without a write (median/longest): ${pauses.join(', ')}`;
}
