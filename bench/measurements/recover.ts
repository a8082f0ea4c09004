/** The time to recover one deleted secret from a large backup, on three Raft nodes under full load. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { BackupRow } from '@holdfast/api/backup';
import type { LoadedSnapshotStatus } from '@holdfast/api/loaded-snapshot';
import { needBundledEtcd } from '../../tools/need.ts';
import { chosen, measurement, type Run } from '../measurement.ts';
import { atLeast, atMost } from '../results/figure.ts';
import { dataSet } from '../rig/data-set.ts';
import { reads, writes } from '../rig/load.ts';
import { poll, RaftCluster } from '../rig/raft.ts';
import { secretName, secretPath, VALUE } from '../rig/secrets.ts';
import type { Server } from '../rig/server.ts';
import { secondsOf } from '../rig/turns.ts';

export const BACKUP = 'sys/replication/dr/backup';
const LOADED = 'sys/storage/raft/snapshot-load';
/** With this few secrets, each soon reaches its version limit. From then on every write costs the same. */
export const BUSY_SECRETS_MAX = 500;
/** The share of their request rate that clients must keep during background work. */
export const RATE_KEPT_MIN = 0.7;
const WARM_TURNS = 2;
const POLL_MS = 500;
/** The gap between the point in time to recover and the deletion. */
const MARGIN_MS = 50;

export const recover = measurement({
  about: 'one secret from a backup, on three Raft nodes under full load, beside the same clients alone',
  sizes: { secrets: 1_000_000, connections: 32, seconds: 10, rounds: 1 },
  prepare: (run, { secrets }) => needBundledEtcd() && dataSet(run, secrets),
  async measure(run, { secrets, connections, seconds, rounds }) {
    const cases = busyClients(run, secrets);
    const tell = ({ percent, total_bytes: bytes }: LoadedSnapshotStatus) =>
      run.say(`loaded ${percent} % of ${Math.round(bytes / 1e6)} MB`);
    const cluster = await RaftCluster.withSet(run, secrets);
    const server = await cluster.active();
    await backUp(run, server);
    await cluster.untilIdle();
    for (const { name, calls } of cases) {
      const alone = (turns = 1) =>
        cluster.rateDuring({ calls, connections }, () => pause(turns * seconds * 1000));
      const [tookS, during, around]: [number[], number[], number[]] = [[], [], []];
      run.say(`warming up for ${name}`);
      await alone(WARM_TURNS);
      for (let before = await alone(); during.length < rounds;) {
        during.push(
          await cluster.rateDuring({ calls, connections }, async () =>
            tookS.push(await loseAndRecover(server, secrets - 1, tell)),
          ),
        );
        const after = await alone();
        around.push((before + after) / 2);
        before = after;
      }
      run.report({ name: `load and recovery, under ${name}`, unit: 's', samples: tookS, target: atMost(60) });
      run.report({
        name: `${name} meanwhile`,
        unit: '/s',
        samples: during,
        beside: { name: 'no recovery', samples: around },
        target: atLeast(RATE_KEPT_MIN, 'ratio'),
      });
    }
  },
});

/** Clients at full load, which never touch the last secret. */
export function busyClients(run: Run, secrets: number) {
  const busy = Math.min(secrets - 1, BUSY_SECRETS_MAX);
  return chosen(run, [
    { name: 'reads', calls: reads(busy) },
    { name: 'writes', calls: writes(busy) },
  ]);
}

/** Throws if the backup has failed. */
export async function backupRow({ client }: Server): Promise<BackupRow> {
  const [row] = (await client.json('GET', `${BACKUP}/status`)).data.backups;
  assert.equal(row.last_error, '');
  return row;
}

export async function backUp(run: Run, server: Server): Promise<void> {
  const { client, node } = server;
  run.say('taking the full backup');
  await client.call('POST', `${BACKUP}/config/bench`, {
    path_prefix: join(node.folder, 'backup'),
    verify_interval: 0,
  });
  await poll(async () => {
    const row = await backupRow(server);
    return row.last_full !== '' && row.running === null;
  });
}

/** Seconds from the request to load the moment before the deletion, until the secret was read again. */
export async function loseAndRecover(
  { client }: Server,
  secret: number,
  progress: (loaded: LoadedSnapshotStatus) => void,
): Promise<number> {
  const time = new Date().toISOString();
  await pause(MARGIN_MS);
  await client.call('DELETE', `secret/metadata/${secretName(secret, 'folders')}`);
  let id = '';
  const seconds = await secondsOf(async () => {
    let loaded: LoadedSnapshotStatus = (await client.json('POST', `${BACKUP}/load`, { time })).data;
    id = loaded.snapshot_id;
    for (progress(loaded); loaded.status === 'loading'; progress(loaded)) {
      await pause(POLL_MS);
      loaded = (await client.json('GET', `${LOADED}/${id}`)).data;
    }
    assert.equal(loaded.error, undefined);
    await client.call('PUT', `${secretPath(secret)}?recover_snapshot_id=${id}`);
    assert.equal((await client.json('GET', secretPath(secret))).data.data.value, VALUE);
  });
  await client.call('DELETE', `${LOADED}/${id}`);
  return seconds;
}
