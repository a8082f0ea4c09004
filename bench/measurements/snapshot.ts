/**
 * Write throughput during a whole full backup, compared with a server that runs no backup, followed by a restore test. The
 * machine's speed drifts during such a long backup, so the two servers alternate in short turns. Each is paused while the other
 * runs.
 */
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { BackupRow } from '@holdfast/api/backup';
import { chosen, measurement, type Run } from '../measurement.ts';
import { atLeast, atMost } from '../results/figure.ts';
import { dataSet, serverWithSet } from '../rig/data-set.ts';
import { steadyLoad, writes } from '../rig/load.ts';
import { twoCoresOf } from '../rig/machine.ts';
import type { Server } from '../rig/server.ts';
import { secondsOf } from '../rig/turns.ts';
import { watchCpu } from '../rig/usage.ts';

const BACKUP = 'sys/replication/dr/backup';
/** With this few secrets, each soon reaches its version limit. From then on every write costs the same. */
const WRITTEN_SECRETS_MAX = 500;
/** Writes are cheaper than in steady state until WAL trimming starts. */
const WARM_WRITES_MAX = 20_000;
const POLL_MS = 1000;
const TARGET = { secrets: 1_000_000, seconds: 120 };

type Turn = { readonly count: number; readonly seconds: number; readonly cpuUs: number };
type Sizes = Readonly<Record<'secrets' | 'connections' | 'seconds' | 'rounds' | 'turns', number>>;
/** The cores of the servers, and of their load. */
type CpuPlacement = { readonly name: string; readonly server: string; readonly load: string };

export const snapshot = measurement({
  about: 'a full backup under full write load, beside writers alone: on two shared cores, and on one',
  sizes: { secrets: TARGET.secrets, connections: 32, seconds: 3, rounds: 5, turns: 10_000 },
  prepare: (run, { secrets }) => dataSet(run, secrets),
  async measure(run, sizes) {
    const places = chosen(run, [
      { name: 'two shared cores', server: twoCoresOf(run), load: twoCoresOf(run) },
      { name: 'one core', server: run.cores.server, load: run.cores.load },
    ]);
    for (const place of places) {
      await using server = await backUp(run, place, sizes);
      if (place === places.at(-1)) await testRestore(run, server);
    }
  },
});

/** Runs a backup under load, and returns the server once both have ended. */
async function backUp(run: Run, place: CpuPlacement, sizes: Sizes): Promise<Server> {
  const { secrets, seconds, rounds, turns } = sizes;
  await using reference = await warmServer(run, 'reference', place, sizes);
  const server = await warmServer(run, 'server', place, sizes);
  const stops = [reference, server].map((one) => writeSteadily(run, one, place, sizes));
  // Let both loads open their connections.
  await pause(POLL_MS);
  reference.node.signal('SIGSTOP');
  const settings = {
    path_prefix: join(server.node.folder, 'backup'),
    increment_interval: 0,
    verify_interval: 0,
  };
  await server.client.call('POST', `${BACKUP}/config/bench`, settings);
  const begun = performance.now();
  await server.client.call('POST', `${BACKUP}/run/bench`);

  const during: Turn[] = [];
  const alone: Turn[] = [];
  let frozenS = 0;
  let { running } = await status(server);
  for (; running !== null && during.length < turns; { running } = await status(server)) {
    run.say(`backup at ${running.percent} %`);
    during.push(await written(server, seconds));
    handOver(server, reference);
    frozenS += await secondsOf(async () => alone.push(await written(reference, seconds)));
    handOver(reference, server);
  }
  const tookS = (performance.now() - begun) / 1000 - frozenS;
  reference.node.signal('SIGCONT');
  for (const stop of stops) await stop();
  run.report({
    name: `${place.name}: acknowledged writes`,
    unit: '/s',
    samples: rates(during, rounds),
    beside: { name: 'no backup', samples: rates(alone, rounds) },
    target: atLeast(0.9, 'ratio'),
  });
  const cpuUs = (some: readonly Turn[]) => [sum(some, 'cpuUs') / sum(some, 'count')];
  const beside = { name: 'no backup', samples: cpuUs(alone) };
  run.report({ name: `${place.name}: CPU for a write`, unit: 'µs', samples: cpuUs(during), beside });
  const target = running === null && secrets === TARGET.secrets ? atMost(TARGET.seconds) : undefined;
  run.report({ name: `${place.name}: time under load`, unit: 's', samples: [tookS], target });
  run.report({
    name: `${place.name}: share of the backup in that time`,
    unit: '%',
    samples: [running?.percent ?? 100],
  });
  await ended(server);
  return server;
}

async function warmServer(run: Run, name: string, place: CpuPlacement, sizes: Sizes): Promise<Server> {
  const server = await serverWithSet(run, name, sizes.secrets, { cores: place.server });
  await server.open();
  run.cleanup.defer(() => server.node.signal('SIGCONT'));
  run.say(`warming up the ${name}`);
  const stop = writeSteadily(run, server, place, sizes);
  for (let left = Math.min(sizes.secrets, WARM_WRITES_MAX); left > 0;)
    left -= (await written(server, 2)).count;
  await stop();
  return server;
}

function writeSteadily(run: Run, server: Server, place: CpuPlacement, { secrets, connections }: Sizes) {
  const calls = writes(Math.min(secrets, WRITTEN_SECRETS_MAX));
  return steadyLoad(run, server, { calls, connections, cores: place.load });
}

function handOver(from: Server, to: Server): void {
  from.node.signal('SIGSTOP');
  to.node.signal('SIGCONT');
}

async function written(server: Server, forSeconds: number): Promise<Turn> {
  const index = async (): Promise<number> => (await server.client.json('GET', 'sys/health')).last_wal;
  const before = await index();
  const spent = watchCpu(server.pid);
  let count = 0;
  const seconds = await secondsOf(async () => {
    await pause(forSeconds * 1000);
    count = (await index()) - before;
  });
  return { count, seconds, cpuUs: spent(1) };
}

function sum(turns: readonly Turn[], quantity: keyof Turn): number {
  return turns.reduce((total, turn) => total + turn[quantity], 0);
}

/** Writes a second in each of `parts` stretches of the backup. */
function rates(turns: readonly Turn[], parts: number): number[] {
  if (sum(turns, 'count') === 0) throw new Error('the load wrote nothing during the backup');
  const stretches = Map.groupBy(turns, (_, at) => Math.floor((at * parts) / turns.length));
  return [...stretches.values()].map((stretch) => sum(stretch, 'count') / sum(stretch, 'seconds'));
}

async function status({ client }: Server): Promise<BackupRow> {
  const row: BackupRow = (await client.json('GET', `${BACKUP}/status`)).data.backups[0];
  if (row.last_error !== '') throw new Error(row.last_error);
  return row;
}

async function ended(server: Server): Promise<BackupRow> {
  for (;;) {
    const row = await status(server);
    if (row.running === null) return row;
    await pause(POLL_MS);
  }
}

async function testRestore(run: Run, server: Server): Promise<void> {
  run.say('running the restore test');
  await server.client.call('POST', `${BACKUP}/verify/bench`);
  const { proof, bytes } = await ended(server);
  if (proof?.passed !== true) throw new Error(`the restore test failed: ${proof?.error}`);
  run.report({ name: 'its size', unit: 'MB', samples: [bytes / 1e6] });
  run.report({ name: 'its restore test', unit: 's', samples: [proof.duration_ms / 1000] });
}
