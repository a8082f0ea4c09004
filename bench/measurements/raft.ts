/** Raft storage beside a peer in the same shape and with the same secrets: three nodes, one node, and three idle nodes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { chosen, measurement, type Run } from '../measurement.ts';
import { atLeast, atMost, type Target } from '../results/figure.ts';
import { contest, WARM_REQUESTS } from '../rig/contest.ts';
import { dataSet, serverWithSet } from '../rig/data-set.ts';
import { creations, reads } from '../rig/load.ts';
import { peerSet, peerWithSet } from '../rig/peer-set.ts';
import { RaftCluster, raftOptions } from '../rig/raft.ts';
import { type Peer, peerOf, Server } from '../rig/server.ts';
import { alternate } from '../rig/turns.ts';
import { cpuMs, writtenBytes } from '../rig/usage.ts';

const SIZES = { secrets: 100_000, connections: 32, seconds: 3, rounds: 5 };
/** Two threads compile their code, and OpenBao fills its cache. */
export const WARM_READS = 60_000;
const WARM_SINGLE_WRITES = 2000;
/** Several times as many as a turn writes, so that few are drawn twice. */
const NAMES_PER_TURN = 40_000;
/** OpenBao's take-over lasts many seconds. */
const KILLS_MAX = 3;

/** For `--only`: the cases under load. */
export const KV_CASES = 'KV read|KV write';
export const RESTART = 'restart of a standby node until healthy';
export const TAKE_OVER = 'take-over: kill -9 of the active node to the next write';
const NODE_MB_MAX = 220;

type Sides = {
  readonly ours: RaftCluster;
  readonly theirs: (Peer & { readonly cluster: RaftCluster }) | undefined;
};
type Case = { readonly name: string; measure(name: string): Promise<void> };
type Ratios = Readonly<Partial<Record<'read' | 'write' | 'singleWrite', number>>>;

export const raft = measurement({
  about: "random reads, writes, memory, restart and take-over of three Raft nodes, beside OpenBao's three",
  sizes: SIZES,
  prepare: prepareSets,
  async measure(run, sizes) {
    const sides = await sidesOf(run, async (peer) =>
      RaftCluster.around(run, await nodeWithSet(run, sizes.secrets, peer), raftOptions(run, peer)),
    );
    const kills =
      (turn: (cluster: RaftCluster) => Promise<number>, target: Target) => async (name: string) => {
        const rounds = Math.min(sizes.rounds, KILLS_MAX);
        const tell = await onBoth(run, rounds, sides, async (cluster) => ({ seconds: await turn(cluster) }));
        tell('seconds', name, 's', target);
      };
    const cases = [
      ...loadCases(run, sides, sizes, { read: 1.5, write: 2, singleWrite: 1.1 }),
      { name: RESTART, measure: kills((cluster) => cluster.restart(), atMost(2, 'ratio')) },
      { name: TAKE_OVER, measure: kills((cluster) => cluster.takeOver(), atMost(3)) },
    ];
    for (const { name, measure } of chosen(run, cases)) await measure(name);
  },
});

export const oneNode = measurement({
  about: 'the load of "raft" on a single node, beside one of OpenBao, or of an earlier Holdfast with --peer',
  sizes: SIZES,
  prepare: prepareSets,
  async measure(run, sizes) {
    const sides = await sidesOf(
      run,
      async (peer) => new RaftCluster(run, [await nodeWithSet(run, sizes.secrets, peer)]),
    );
    const ratios = sides.theirs?.native ? {} : { read: 1, write: 1, singleWrite: 1 };
    for (const { name, measure } of chosen(run, loadCases(run, sides, sizes, ratios))) await measure(name);
  },
});

export const idleRaft = measurement({
  about: "CPU, disk writes and memory of three idle Raft nodes with default settings, beside OpenBao's three",
  sizes: { rest: 30 },
  prepare: (run) => raftOptions(run, peerOf(run)),
  async measure(run, { rest }) {
    const sides = await sidesOf(run, async (peer) => {
      const options = { ...raftOptions(run, peer), storageConfig: '' };
      return RaftCluster.around(run, await Server.fresh(run, 'node-1', options), options);
    });
    run.say('waiting for the work of the joins to end');
    await sleep(rest * 500);
    // Idle clusters do not disturb each other, so both are watched at once.
    const theirs = sides.theirs && idleCost(sides.theirs.cluster, rest);
    const ours = idleCost(sides.ours, rest);
    const tell = await onBoth(run, 1, sides, (cluster) => (cluster !== sides.ours && theirs) || ours);
    tell('cpuPercent', 'CPU of all nodes, of one core', '%', atMost(2, 'ratio'));
    tell('kbPerSecond', 'disk writes of all nodes', 'kB/s', atMost(5));
    tell('meanMb', 'anonymous memory, mean of the nodes', 'MB');
    tell('diskMb', 'data directory', 'MB');
  },
});

function loadCases(run: Run, sides: Sides, sizes: typeof SIZES, ratios: Ratios): readonly Case[] {
  const { secrets, connections, seconds, rounds } = sizes;
  const { ours, theirs } = sides;
  let turns = 0;
  const fresh = () => creations(secrets + NAMES_PER_TURN * turns++, NAMES_PER_TURN);
  const loads = {
    read: { calls: () => reads(secrets), connections, warmRequests: WARM_READS },
    write: { calls: fresh, connections, warmRequests: WARM_REQUESTS },
    singleWrite: { calls: fresh, connections: 1, warmRequests: WARM_SINGLE_WRITES },
  };
  const under = (kind: keyof Ratios) => (name: string) => {
    const { calls, connections, warmRequests } = loads[kind];
    const on = (cluster: RaftCluster) => () => cluster.load({ calls: calls(), connections, seconds });
    const other = theirs && {
      name: theirs.name,
      native: theirs.native && kind !== 'read',
      turn: on(theirs.cluster),
    };
    const least = ratios[kind];
    const target: Target | undefined = least === undefined ? undefined : atLeast(least, 'ratio');
    return contest(run, { name, rounds, ours: on(ours), other, target, warmRequests });
  };
  const footprint = async (name: string) => {
    const tell = await onBoth(run, 1, sides, (cluster) => cluster.footprint());
    tell('activeMb', `${name}, active node`, 'MB', atMost(NODE_MB_MAX));
    if (ours.servers.length > 1) tell('meanMb', `${name}, mean of the nodes`, 'MB', atMost(NODE_MB_MAX));
    tell('diskMb', 'data directory', 'MB');
  };
  return [
    { name: 'random KV read', measure: under('read') },
    // Before the writes, of which the faster side stores more.
    { name: 'anonymous memory', measure: footprint },
    { name: 'durable KV write', measure: under('write') },
    { name: 'durable KV write, one connection', measure: under('singleWrite') },
  ];
}

async function idleCost(cluster: RaftCluster, seconds: number) {
  const total = (of: (pid: number) => number) => cluster.servers.reduce((sum, { pid }) => sum + of(pid), 0);
  const before = { cpuMs: total(cpuMs), bytes: total(writtenBytes) };
  await sleep(seconds * 1000);
  return {
    cpuPercent: (total(cpuMs) - before.cpuMs) / 10 / seconds,
    kbPerSecond: (total(writtenBytes) - before.bytes) / 1000 / seconds,
    ...(await cluster.footprint()),
  };
}

async function prepareSets(run: Run, { secrets }: { readonly secrets: number }): Promise<void> {
  const { peer } = raftOptions(run, peerOf(run));
  await dataSet(run, secrets);
  if (peer?.native) await peerSet(run, peer, secrets);
}

/** Another version of Holdfast gets the same files as this one. */
export async function nodeWithSet(run: Run, secrets: number, peer?: Peer): Promise<Server> {
  const options = raftOptions(run, peer);
  const server = await (peer?.native
    ? peerWithSet(run, peer, secrets, options)
    : serverWithSet(run, 'node-1', secrets, options));
  if (!server.node.running) await server.open();
  await server.audit();
  return server;
}

async function sidesOf(run: Run, start: (peer?: Peer) => Promise<RaftCluster>): Promise<Sides> {
  const peer = peerOf(run);
  const [ours, cluster] = await Promise.all([start(), peer && start(peer)]);
  return { ours, theirs: peer && cluster && { ...peer, cluster } };
}

function onBoth<Taken extends Readonly<Record<string, number>>>(
  run: Run,
  rounds: number,
  { ours, theirs }: Sides,
  turn: (cluster: RaftCluster) => Promise<Taken>,
) {
  return alternate<Taken>(
    run,
    rounds,
    () => turn(ours),
    theirs && { name: theirs.name, turn: () => turn(theirs.cluster) },
  );
}
