/** Operator actions that take snapshots and restore them, in place or on a new server. */

import type { Vault } from '@holdfast/core/node/vault';
import { fileOf, snapshotOf } from '@holdfast/core/replication/testing/snapshot';
import type { ArchiveFile } from '@holdfast/core/storage/archive/archive';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';

/** The timeout of a command, whose machine may crash while it runs, in ms. */
const COMMAND_MS_MAX = 20_000;

export type Backup = {
  readonly file: ArchiveFile;
  readonly index: number;
  readonly hash: string;
  readonly keys: readonly string[];
  readonly tokens: readonly string[];
};

/** Takes a snapshot. Returns undefined if the machine crashed meanwhile, or cannot provide one now. */
export async function backUp(world: World, machine: Machine): Promise<Backup | undefined> {
  const { vault } = machine;
  if (vault === undefined || vault.core.barrier.sealed()) return undefined;
  const taken = await bounded(world, save(vault));
  if (taken === undefined) return undefined;
  world.note('operator', `snapshot of ${machine.name} at ${taken.index}`);
  return { ...taken, keys: machine.unsealKeys, tokens: machine.rootTokens };
}

async function save({ core }: Vault): Promise<Pick<Backup, 'file' | 'index' | 'hash'>> {
  const { index, hash } = core.barrier.ledger.head();
  return { file: fileOf(await snapshotOf(core)), index, hash };
}

/** Replaces `machine` with an empty server, restores `backup` there and unseals it with the keys from the time of the backup. */
export async function restoreElsewhere(
  world: World,
  machine: Machine,
  backup: Backup,
  replacesOriginal = true,
): Promise<void> {
  machine.crash(true);
  const image = await world.imageOf(machine.name);
  world.note('operator', `${machine.name} is a new server`);
  machine.disk.restore({ rows: image.rows, fence: image.fence });
  world.renewed(machine);
  machine.unsealKeys = [image.unsealKey];
  machine.rootTokens = [image.rootToken];
  await machine.boot();
  const { vault } = machine;
  if (vault === undefined) return;
  const { core } = vault;
  if (!replacesOriginal) world.copies.add(machine.name);
  const order = world.recordCommand('restore', machine);
  const seal = (behind: () => Promise<void>) => core.seal.seal(behind);
  await bounded(world, core.replication.restore({ file: backup.file, force: true, replacesOriginal, seal }));
  machine.crash(false);
  machine.unsealKeys = [...backup.keys];
  machine.rootTokens = [...backup.tokens];
  // Before it serves, it checks for an existing primary and starts an epoch. The command lasts until then.
  await machine.boot();
  order.ended = world.now;
  order.acknowledged = true;
}

/** Replaces the data of `machine` with an earlier `backup` of its own. */
export async function restoreInPlace(world: World, machine: Machine, { file, hash }: Backup): Promise<void> {
  const core = machine.vault?.core;
  if (core === undefined) return;
  const order = world.recordCommand('restore', machine);
  world.rolledBack.add(machine.name);
  world.history.restores(machine.name, hash);
  await bounded(
    world,
    core.replication.restore({ file, force: false, seal: (behind) => core.seal.seal(behind) }),
  );
  order.ended = world.now;
}

function bounded<T>(world: World, work: Promise<T>): Promise<T | undefined> {
  return Promise.race([
    work.catch((error: unknown) => {
      world.note('operator', `a snapshot failed: ${String(error)}`);
      return undefined;
    }),
    world.scheduler.sleep(COMMAND_MS_MAX).then(() => undefined),
  ]);
}
