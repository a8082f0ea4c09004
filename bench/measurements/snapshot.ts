/**
 * Writers at full load during a whole full backup, beside the same writers on a server without one. Then the backup is proved.
 * A machine drifts within so long a backup. So the two servers take short turns, and each is frozen during the other's.
 */
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { BackupRow } from '@holdfast/api/backup';
import { measurement, type Run } from '../measurement.ts';
import { atLeast } from '../results/figure.ts';
import { dataSet, serverWithSet } from '../rig/data-set.ts';
import { steadyLoad, writes } from '../rig/load.ts';
import { SECRET_BODY, secretPath } from '../rig/secrets.ts';
import type { Server } from '../rig/server.ts';
import { secondsOf } from '../rig/turns.ts';

const BACKUP = 'sys/replication/dr/backup';
/** So few secrets soon have all their versions, and from then on every write costs the same. */
const WRITTEN_SECRETS_MAX = 500;
/** Until the log is being trimmed, writes are cheaper than they stay. */
const WARM_WRITES_MAX = 20_000;
const LOOK_MS = 1000;

type Turn = { readonly count: number; readonly seconds: number };

export const snapshot = measurement({
  about: 'writers at full load during a full backup, beside writers alone',
  sizes: { secrets: 100_000, connections: 32, seconds: 1, rounds: 5, turns: 10_000 },
  prepare: (run, { secrets }) => dataSet(run, secrets),
  async measure(run, sizes) {
    const { seconds, rounds, turns } = sizes;
    const reference = await underLoad(run, 'reference', sizes);
    reference.server.node.signal('SIGSTOP');
    const { server, stop } = await underLoad(run, 'server', sizes);
    const settings = { path_prefix: join(run.scratch, 'backup'), increment_interval: 0, verify_interval: 0 };
    await server.client.call('POST', `${BACKUP}/config/bench`, settings);
    await server.client.call('POST', `${BACKUP}/run/bench`);

    const during: Turn[] = [];
    const alone: Turn[] = [];
    let { running } = await status(server);
    for (; running !== null && during.length < turns; { running } = await status(server)) {
      run.say(`backup at ${running.percent} %`);
      during.push(await written(server, seconds));
      handOver(server, reference.server);
      alone.push(await written(reference.server, seconds));
      handOver(reference.server, server);
    }
    stop();
    run.report({
      name: 'acknowledged writes',
      unit: '/s',
      samples: rates(during, rounds),
      beside: { name: 'no backup', samples: rates(alone, rounds) },
      target: atLeast(0.9, 'ratio'),
    });
    run.report({ name: 'time under load', unit: 's', samples: [sum(during, 'seconds')] });
    run.report({ name: 'share of the backup in that time', unit: '%', samples: [running?.percent ?? 100] });
    await ended(server);
    await prove(run, server);
  },
});

async function underLoad(
  run: Run,
  name: string,
  { secrets, connections }: Readonly<Record<'secrets' | 'connections', number>>,
) {
  const server = await serverWithSet(run, name, secrets);
  await server.open();
  run.cleanup.defer(() => server.node.signal('SIGCONT'));
  // The first write waits for the sync index.
  await server.client.call('POST', secretPath(0), SECRET_BODY);
  const calls = writes(Math.min(secrets, WRITTEN_SECRETS_MAX));
  const stop = steadyLoad(run, server, { calls, connections });
  run.say(`warming up the ${name}`);
  for (let left = Math.min(secrets, WARM_WRITES_MAX); left > 0; ) left -= (await written(server, 2)).count;
  return { server, stop };
}

function handOver(from: Server, to: Server): void {
  from.node.signal('SIGSTOP');
  to.node.signal('SIGCONT');
}

async function written(server: Server, forSeconds: number): Promise<Turn> {
  const index = async (): Promise<number> => (await server.client.json('GET', 'sys/health')).last_wal;
  const before = await index();
  let count = 0;
  const seconds = await secondsOf(async () => {
    await pause(forSeconds * 1000);
    count = (await index()) - before;
  });
  server.dropAuditLines();
  return { count, seconds };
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
    await pause(LOOK_MS);
  }
}

async function prove(run: Run, server: Server): Promise<void> {
  run.say('proving the backup');
  await server.client.call('POST', `${BACKUP}/verify/bench`);
  const { proof, bytes } = await ended(server);
  if (proof?.passed !== true) throw new Error(`the proof failed: ${proof?.error}`);
  run.report({ name: 'its size', unit: 'MB', samples: [bytes / 1e6] });
  run.report({ name: 'its restore, equal by root', unit: 's', samples: [proof.duration_ms / 1000] });
}
