/** One deleted secret comes back from a large backup, on three Raft nodes under full load. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { BackupRow } from '@holdfast/api/backup';
import type { LoadedSnapshotStatus } from '@holdfast/api/loaded-snapshot';
import { needBundledEtcd } from '../../tools/need.ts';
import { chosen, measurement, type Run } from '../measurement.ts';
import { atLeast, atMost } from '../results/figure.ts';
import { dataSet } from '../rig/data-set.ts';
import { type Call, reads, steadyLoad, writes } from '../rig/load.ts';
import { poll, RaftCluster, raftOptions } from '../rig/raft.ts';
import { secretName, secretPath, VALUE } from '../rig/secrets.ts';
import type { Server } from '../rig/server.ts';
import { secondsOf } from '../rig/turns.ts';
import { nodeWithSet } from './raft.ts';

const BACKUP = 'sys/replication/dr/backup';
const LOADED = 'sys/storage/raft/snapshot-load';
/** So few secrets soon have all their versions, and from then on every write costs the same. */
const BUSY_SECRETS_MAX = 500;
const WARM_TURNS = 2;
const LOOK_MS = 500;
/** Between the moment and the deletion. */
const MARGIN_MS = 50;

export const recover = measurement({
  about: 'one secret from a backup, on three Raft nodes under full load, beside the same clients alone',
  sizes: { secrets: 1_000_000, connections: 32, seconds: 10, rounds: 1 },
  prepare: (run, { secrets }) => needBundledEtcd() && dataSet(run, secrets),
  async measure(run, { secrets, connections, seconds, rounds }) {
    const busy = Math.min(secrets - 1, BUSY_SECRETS_MAX);
    const cases = chosen(run, [
      { name: 'reads', calls: reads(busy) },
      { name: 'writes', calls: writes(busy) },
    ]);
    const cluster = await RaftCluster.around(run, await nodeWithSet(run, secrets), raftOptions(run));
    const server = await cluster.active();
    await backUp(run, server);
    await cluster.atRest();
    const rateDuring = async (calls: readonly Call[], work: () => Promise<unknown>) => {
      const stop = steadyLoad(run, server, { calls, connections, cores: run.cores.two });
      await work();
      return stop().finally(() => server.dropAuditLines());
    };
    for (const { name, calls } of cases) {
      const alone = (turns = 1) => rateDuring(calls, () => pause(turns * seconds * 1000));
      const [tookS, during, around]: [number[], number[], number[]] = [[], [], []];
      run.say(`warming up for ${name}`);
      await alone(WARM_TURNS);
      for (let before = await alone(); during.length < rounds; ) {
        during.push(
          await rateDuring(calls, async () => tookS.push(await loseAndRecover(run, server, secrets - 1))),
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
        target: atLeast(0.7, 'ratio'),
      });
    }
  },
});

async function backUp(run: Run, { client, node }: Server): Promise<void> {
  run.say('taking the full backup');
  await client.call('POST', `${BACKUP}/config/bench`, {
    path_prefix: join(node.folder, 'backup'),
    verify_interval: 0,
  });
  await poll(async () => {
    const row: BackupRow = (await client.json('GET', `${BACKUP}/status`)).data.backups[0];
    assert.equal(row.last_error, '');
    return row.last_full !== '' && row.running === null;
  });
}

/** Seconds from the request to load the moment before the deletion, until the secret was read again. */
async function loseAndRecover(run: Run, { client }: Server, secret: number): Promise<number> {
  const time = new Date().toISOString();
  await pause(MARGIN_MS);
  await client.call('DELETE', `secret/metadata/${secretName(secret, 'folders')}`);
  let id = '';
  const seconds = await secondsOf(async () => {
    let loaded: LoadedSnapshotStatus = (await client.json('POST', `${BACKUP}/load`, { time })).data;
    id = loaded.snapshot_id;
    while (loaded.status === 'loading') {
      run.say(`loaded ${loaded.percent} % of ${Math.round(loaded.total_bytes / 1e6)} MB`);
      await pause(LOOK_MS);
      loaded = (await client.json('GET', `${LOADED}/${id}`)).data;
    }
    assert.equal(loaded.error, undefined);
    await client.call('PUT', `${secretPath(secret)}?recover_snapshot_id=${id}`);
    assert.equal((await client.json('GET', secretPath(secret))).data.data.value, VALUE);
  });
  await client.call('DELETE', `${LOADED}/${id}`);
  return seconds;
}
