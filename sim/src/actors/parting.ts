/** Stories in which two clusters go on from the same data. R62 and R63 judge them. */
import type { BackupStatus } from '@holdfast/api/backup';
import { dataOf } from '../world/api.ts';
import type { Machine } from '../world/machine.ts';
import { ROTATED_MOUNTS } from '../world/password-service.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { type Backup, backUp, restoreElsewhere } from './backup.ts';
import { demote, disable, modeOf, promote } from './operator.ts';
import { createCredentials, endCredentials } from './revocations.ts';
import { cut, mustSend, send, three, two } from './story.ts';

const DR = 'sys/replication/dr';
/** Files expire within a few seconds. */
const SCHEDULE = {
  storage_type: 'local',
  path_prefix: '/backups',
  interval: 3,
  increment_interval: 1,
  verify_interval: 0,
  retain: 1,
};
const LOADS = 8;
/** Replaced files are deleted 70 intervals after their merged file's end. */
const MERGES_MS = 110_000;
const MERGED_FILES_MAX = 90;

/** The ways in which a secondary, or a new server in its place, begins to serve beside a primary that it cannot reach. */
export const PARTINGS: readonly ((world: World, machine: Machine, backup: Backup) => Promise<unknown>)[] = [
  (world, machine) => promote(world, machine),
  disable,
  restoreElsewhere,
  async (world, machine, backup) => {
    await restoreElsewhere(world, machine, backup, false);
    world.copies.delete(machine.name);
    await mustSend(machine, 'update', `${DR}/replace-original`);
  },
];

/** Both clusters keep their schedule and their directory, and now and then load their latest backup. */
export async function shareBackups(world: World, random: Random, schedule = SCHEDULE): Promise<void> {
  const [a, b] = two(world);
  const backup = await startBackups(world, random, a, schedule);
  cut(world, a, b, false);
  await world.scheduler.sleep(random.between(0, 2500));
  if (random.chance(0.3)) a.crash(true);
  await PARTINGS[world.scenario.seed % PARTINGS.length]?.(world, b, backup);
  for (let i = 0; i < LOADS; i++) {
    await world.scheduler.sleep(random.between(500, 2000));
    const machine = random.pick([a, b]);
    // The files of a common past may have expired.
    const { snapshot_id: id } = dataOf(
      await send(machine, 'update', `${DR}/backup/load`, { name: 'shared' }),
    );
    if (id === undefined) continue;
    await world.scheduler.sleep(200);
    const path = `sys/storage/raft/snapshot-load/${id}`;
    if (dataOf(await send(machine, 'read', path))['status'] === 'ready') world.count('backup loaded');
    await mustSend(machine, 'delete', path);
  }
  if (!world.injected.has('backup loaded')) world.violate('R63', 'no cluster could load its backup');
}

/** The same for long enough that both merge their files, and delete the replaced ones. Neither may lose a restorable time. */
export async function mergeBackups(world: World, random: Random): Promise<void> {
  await shareBackups(world, random, { ...SCHEDULE, interval: random.between(20, 50), retain: 100 });
  await world.scheduler.sleep(MERGES_MS);
  for (const machine of two(world)) {
    const { backups = [] } = dataOf(
      await send(machine, 'read', `${DR}/backup/status`),
    ) as Partial<BackupStatus>;
    for (const { gaps, files, recovery_window } of backups) {
      const losses = [
        ...gaps,
        ...(recovery_window?.lost.filter(({ cause }) => cause === 'missing-files') ?? []),
      ];
      if (losses.length > 0)
        world.violate('R63', `${machine.name} has lost backups: ${JSON.stringify(losses)}`);
      if (files > MERGED_FILES_MAX)
        world.violate('R63', `${machine.name} has ${files} files, and does not merge them`);
    }
  }
}

/** The copy has a backup schedule, a leased account, rotated passwords and logins of its original, and is asked to change them. */
export async function rehearse(world: World, random: Random): Promise<void> {
  const [a, b, c] = three(world);
  world.accounts.calm = true;
  world.passwords.answerMsMax = 100;
  await mustSend(a, 'update', 'sys/mounts/accounts', { type: 'accounts' });
  const { lease_id } = await mustSend(a, 'read', 'accounts/creds/app');
  const revoke = ['update', 'sys/leases/revoke', { lease_id, sync: true }] as const;
  const credentials = await createCredentials(a);
  const backup = await startBackups(world, random, a);
  await world.scheduler.sleep(random.between(100, 2000));
  for (const machine of [a, b]) cut(world, machine, c, false);
  await restoreElsewhere(world, c, backup, false);
  await send(c, ...revoke);
  await endCredentials(world, c, credentials);
  for (const mount of ROTATED_MOUNTS) await send(c, 'update', `${mount}rotate`);
  await world.scheduler.sleep(random.between(500, 4000));
  for (const machine of [a, b]) cut(world, machine, c, true);
  for (const machine of [a, c].filter(() => random.chance(0.3))) {
    machine.crash(random.chance(0.5));
    await machine.boot();
  }
  await world.scheduler.sleep(random.between(3000, 8000));
  if (modeOf(a) !== 'primary' || modeOf(b) !== 'secondary')
    return world.violate('R62', `a is ${modeOf(a)} and b is ${modeOf(b)}, beside their copy c`);
  await mustSend(a, ...revoke);
  await demote(world, c);
}

/** Returns a snapshot from a time when the directory has some files. */
async function startBackups(
  world: World,
  random: Random,
  primary: Machine,
  schedule = SCHEDULE,
): Promise<Backup> {
  await mustSend(primary, 'update', `${DR}/backup/config/shared`, schedule);
  await world.scheduler.sleep(random.between(1500, 4000));
  const backup = await backUp(world, primary);
  if (backup === undefined) throw new Error('there is no snapshot to restore');
  return backup;
}
