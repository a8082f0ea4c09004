/** What a month of backups in a distant bucket costs: the time of each command, and the requests of six idle nodes. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { type Month, writeMonth } from '../../server/src/backup/testing/month.ts';
import { type DistantBucket, startBucket } from '../../tools/cluster/bucket.ts';
import { expectExit } from '../../tools/cluster/cli.ts';
import { Site } from '../../tools/cluster/site.ts';
import { needBundledEtcd, needMinio } from '../../tools/need.ts';
import { chosen, measurement, type Run } from '../measurement.ts';
import { atMost } from '../results/figure.ts';
import { freshSite } from '../rig/backlog.ts';
import { poll, type RaftCluster } from '../rig/raft.ts';
import { enablePrimary, invite } from '../rig/replication.ts';
import { Server } from '../rig/server.ts';
import { secondsOf } from '../rig/turns.ts';
import { backupRow } from './recover.ts';

const BACKUP = ['operator', 'dr', 'backup'];
const STATUS_EVERY_MINUTES = 5;

export const bucket = measurement({
  about: 'a month of backups in a bucket 80 ms away: status, list, recovery, restore, and requests an hour',
  sizes: { days: 30, secrets: 1000, rest: 3600, rounds: 3 },
  prepare: () => needBundledEtcd() && needMinio(),
  async measure(run, { days, secrets, rest, rounds }) {
    const [{ name } = assert.fail()] = chosen(run, [{ name: 'deletes allowed' }, { name: 'deletes denied' }]);
    const cleanup = { after: (end: () => Promise<void>) => run.cleanup.defer(end) };
    const distant = await startBucket(cleanup, 'MinIO');
    distant.deniesDeletes = name === 'deletes denied';
    const progress = (day: number) => run.say(`writing the backups of day ${day}`);
    const month = await writeMonth(cleanup, {
      days,
      everyMinutes: 1,
      secrets,
      settings: distant.settings,
      progress,
    });
    const files = distant.deniesDeletes ? month.written : month.files;
    run.say(`uploading ${files.size} files`);
    await distant.upload(files);
    const folder = join(run.scratch, 'backups');
    mkdirSync(folder);
    for (const [file, content] of files) writeFileSync(join(folder, file), content);
    const { time, path, value } = month.dayEnds[0] ?? assert.fail();
    const each = async (work: () => Promise<number>) => Array.fromAsync({ length: rounds }, work);

    const restoreFrom = async (from: string) => {
      await using server = await Server.fresh(run, 'restored');
      const seconds = await restore(server, distant, month, `-from=${from}`, `-time=${time}`);
      assert.equal((await server.client.json('GET', path)).data.data.value, value);
      return seconds;
    };
    const [far, near] = [await each(() => restoreFrom(distant.url)), await each(() => restoreFrom(folder))];
    const beside = { name: 'a local directory', samples: near };
    run.report({ name: `${name}: restore to the end of a day`, unit: 's', samples: far, beside });
    const more = far.map((seconds, round) => seconds - (near[round] ?? 0));
    run.report({
      name: `${name}: restore, beyond a local one`,
      unit: 's',
      samples: more,
      target: atMost(15),
    });

    const primary = await startSites(run, distant, month);
    const timed = async (figure: string, bound: number, work: () => Promise<number>) =>
      run.report({ name: `${name}: ${figure}`, unit: 's', samples: await each(work), target: atMost(bound) });
    await timed('backup status', 1, () => command(primary, distant, ...BACKUP, 'status'));
    await timed('backup list', 3, () => command(primary, distant, ...BACKUP, 'list'));
    await timed('recover one secret of the first day', 10, async () => {
      await primary.client.call('DELETE', path.replace('/data/', '/metadata/'));
      const seconds = await command(
        primary,
        distant,
        'recover',
        `-time=${time}`,
        path.replace('/data/', '/'),
      );
      assert.equal((await primary.client.json('GET', path)).data.data.value, value);
      return seconds;
    });

    const before = distant.requests.length;
    for (let minute = 0; minute * 60 < rest; minute++) {
      run.say(`counting requests, minute ${minute + 1}`);
      await primary.client.call('POST', path, { data: { value: minute } });
      if (minute % STATUS_EVERY_MINUTES === 0) await backupRow(primary);
      await pause(1000 * Math.min(60, rest - minute * 60));
    }
    const counted = distant.requests.slice(before).filter((method) => method !== 'PUT').length;
    const samples = [(counted * 3600) / rest];
    run.report({ name: `${name}: requests besides the uploads`, unit: '/h', samples, target: atMost(1000) });
  },
});

/** Returns the seconds that a command of the CLI takes. */
function command(
  { node, keys }: Server,
  { env }: DistantBucket,
  ...words: readonly string[]
): Promise<number> {
  const site = Object.assign(new Site(node), { rootToken: keys.token });
  return secondsOf(async () => expectExit(await site.cli(words, { env }), 0));
}

/** Returns the seconds until the restored data serves. */
function restore(server: Server, distant: DistantBucket, { keys }: Month, ...flags: readonly string[]) {
  return secondsOf(async () => {
    await command(server, distant, ...BACKUP, 'restore', '-force', ...flags);
    server.keys = { share: keys.key, token: keys.token };
    await server.unseal();
    await poll(async () => !(await server.client.json('GET', 'sys/seal-status')).sealed);
  });
}

/** Two sites of three nodes that continue the month's backup. Returns the primary's active node. */
async function startSites(run: Run, distant: DistantBucket, month: Month): Promise<Server> {
  const [first, second] = await Promise.all([freshSite(run), freshSite(run)]);
  const restored = await first.active();
  await restore(restored, distant, month, `-from=${distant.url}`, '-replace-original');
  const unseal = async ({ servers }: RaftCluster) => {
    for (const server of servers) server.keys = restored.keys;
    // A standby node seals itself when other data replaces its own.
    await pause(5000);
    for (const server of servers)
      if ((await server.client.json('GET', 'sys/seal-status')).sealed) await server.unseal();
  };
  await unseal(first);
  const primary = await first.active();
  await enablePrimary(primary);
  await (await invite(primary, await second.active()))();
  await unseal(second);
  await poll(async () => {
    const { last_verified, running, recovery_window } = await backupRow(primary);
    return (
      last_verified !== '' && running === null && recovery_window?.from_any_node === recovery_window?.from
    );
  });
  return primary;
}
