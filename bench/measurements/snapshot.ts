/** Writers at full load while a whole full backup is taken, beside the same writers alone. Then the backup is proved. */
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { BackupRow } from '@holdfast/api/backup';
import { measurement, type Run } from '../measurement.ts';
import { atLeast } from '../results/figure.ts';
import { dataSet, serverWithSet } from '../rig/data-set.ts';
import { steadyLoad, writes } from '../rig/load.ts';
import { SECRET_BODY, secretPath } from '../rig/secrets.ts';
import type { Server } from '../rig/server.ts';
import { inTurns, secondsOf } from '../rig/turns.ts';
import { watchCpu } from '../rig/usage.ts';

const BACKUP = 'sys/replication/dr/backup';
/** So few secrets soon have all their versions, and from then on every write costs the same. */
const WRITTEN_SECRETS_MAX = 500;
/** Until the log is being trimmed, writes are cheaper than they stay. */
const WARM_WRITES_MAX = 20_000;
/** A look at the status costs as much as several writes. */
const LOOK_MS = 1000;

export const snapshot = measurement({
  about: 'writers at full load during a full backup, beside writers alone',
  sizes: { secrets: 100_000, connections: 32, seconds: 20, rounds: 2 },
  prepare: (run, { secrets }) => dataSet(run, secrets),
  async measure(run, { secrets, connections, seconds, rounds }) {
    const server = await serverWithSet(run, 'server', secrets);
    await server.open();
    await configure(run, server);
    const full = () => task(server, 'run');
    const spent = watchCpu(server.pid);
    run.report({ name: 'full backup without writers', unit: 's', samples: [await secondsOf(full)] });
    run.report({ name: 'its CPU for a secret', unit: 'µs', samples: [spent(secrets)] });

    const { stop, alone } = await warmWriters(run, server, { secrets, connections, seconds });
    const tell = await inTurns(run, rounds, () => writtenDuring(server, full), {
      name: 'no backup',
      turn: alone,
    });
    stop();
    tell('perSecond', 'acknowledged writes', '/s', atLeast(0.9, 'ratio'));
    tell('cpuUs', 'CPU for a write', 'µs');
    tell('seconds', 'length of a turn', 's');

    run.say('proving the last backup');
    const { proof, bytes } = await task(server, 'verify');
    if (proof?.passed !== true) throw new Error(`the proof failed: ${proof?.error}`);
    run.report({ name: 'full backup under load', unit: 'MB', samples: [bytes / 1e6] });
    run.report({ name: 'its restore, equal by root', unit: 's', samples: [proof.duration_ms / 1000] });
  },
});

export const snapshotSlices = measurement({
  about: 'writers at full load during the first seconds of many full backups, beside writers alone',
  sizes: { secrets: 1_000_000, connections: 32, seconds: 4, rounds: 12 },
  prepare: (run, { secrets }) => dataSet(run, secrets),
  async measure(run, sizes) {
    const server = await serverWithSet(run, 'server', sizes.secrets);
    await server.open();
    // The first write waits for the sync index.
    await server.client.call('POST', secretPath(0), SECRET_BODY);
    const { stop, alone } = await warmWriters(run, server, sizes);
    const slice = async () => {
      await configure(run, server);
      await server.client.call('POST', `${BACKUP}/run/bench`);
      const written = await alone();
      const { running } = (await server.client.json('GET', `${BACKUP}/status`)).data.backups[0];
      await server.client.call('DELETE', `${BACKUP}/config/bench`);
      return { ...written, percent: running?.percent ?? 100 };
    };
    const tell = await inTurns(run, sizes.rounds, slice, { name: 'no backup', turn: alone });
    stop();
    tell('perSecond', 'acknowledged writes', '/s', atLeast(0.9, 'ratio'));
    tell('cpuUs', 'CPU for a write', 'µs');
    tell('percent', 'part of the backup in a turn', '%');
  },
});

function configure(run: Run, { client }: Server): Promise<unknown> {
  const settings = {
    path_prefix: join(run.scratch, 'backup'),
    retain: 1,
    increment_interval: 0,
    verify_interval: 0,
  };
  return client.call('POST', `${BACKUP}/config/bench`, settings);
}

async function warmWriters(
  run: Run,
  server: Server,
  { secrets, connections, seconds }: Readonly<Record<'secrets' | 'connections' | 'seconds', number>>,
) {
  const stop = steadyLoad(run, server, {
    calls: writes(Math.min(secrets, WRITTEN_SECRETS_MAX)),
    connections,
  });
  const alone = () => writtenDuring(server, () => pause(seconds * 1000));
  run.say('warming up');
  for (let left = Math.min(secrets, WARM_WRITES_MAX); left > 0; ) left -= (await alone()).count;
  return { stop, alone };
}

async function task({ client }: Server, verb: 'run' | 'verify'): Promise<BackupRow> {
  let row: BackupRow = (await client.json('POST', `${BACKUP}/${verb}/bench`)).data;
  while (row.running !== null) {
    await pause(LOOK_MS);
    row = (await client.json('GET', `${BACKUP}/status`)).data.backups[0];
  }
  if (row.last_error !== '') throw new Error(row.last_error);
  return row;
}

async function writtenDuring(server: Server, work: () => Promise<unknown>) {
  const index = async (): Promise<number> => (await server.client.json('GET', 'sys/health')).last_wal;
  const before = await index();
  const spent = watchCpu(server.pid);
  const seconds = await secondsOf(work);
  const count = (await index()) - before;
  if (count === 0) throw new Error('the load wrote nothing');
  server.dropAuditLines();
  return { count, seconds, perSecond: count / seconds, cpuUs: spent(count) };
}
