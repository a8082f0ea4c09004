/** Silent changes to the content of disks: bit rot, clones, and formats of a later release. */
import { toHex } from '@holdfast/core/base/bytes';
import { DR_CODEC } from '@holdfast/core/replication/dr/protocol/frames';
import { KEYRING_KEY } from '@holdfast/core/storage/barrier/barrier';
import { DIFFERENCES_PREFIX, PLAN_KEY } from '@holdfast/core/storage/ledger/copy/staged-repair';
import { CURRENT_ROW, encodeDocument } from '@holdfast/core/storage/ledger/layout/rows';
import { hashOf } from '../world/crypto.ts';
import type { SimDisk } from '../world/disk.ts';
import { FolderDisk } from '../world/folder-disk.ts';
import type { Machine } from '../world/machine.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';

const ROWS_OF = { data: 'data/shared/logical/', index: 'index/shared/', log: 'log/' } as const;

/**
 * Flips one bit in some of the secret, index or WAL rows of `machine`. Rows needed to open a cluster are excluded: without them
 * it does not start, and only a new copy helps.
 */
export function rot(
  world: World,
  machine: Machine,
  random: Random,
  rows: number,
  kinds: readonly (keyof typeof ROWS_OF)[] = ['data', 'data', 'index', 'log'],
): void {
  const generation = world.history.standing(machine.name)?.generation;
  if (generation === undefined) return;
  const { disk } = machine;
  for (let i = 0; i < rows; i++) {
    const kind = random.pick(kinds);
    const place =
      disk instanceof FolderDisk && !disk.hasIndexRows && kind !== 'data'
        ? rotFile(disk, disk.filesOf(generation, kind), random)
        : rotRow(disk, `g/${generation}/${ROWS_OF[kind]}`, random);
    if (place === undefined) continue;
    world.damaged.add(machine.name);
    world.note('fault', `a bit rots on ${machine.name} in ${place}`);
  }
}

/**
 * Flips one bit in a staged difference of the next Merkle sync of `machine`, after the commit that replaces the keyring and before
 * the other differences are applied. That leaves the old head with the new keyring. Resolves at that moment.
 */
export function rotNextSync(world: World, machine: Machine, random: Random): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  let place: string | undefined;
  world.observe({
    committed({ disk, generation, writes }) {
      if (place !== undefined || disk !== machine.disk) return;
      const data = `g/${generation}/data/`;
      const wrote = (key: string) => writes.some((write) => write.key === data + key);
      if (!wrote(PLAN_KEY) || !wrote(KEYRING_KEY)) return;
      place = rotRow(disk, data + DIFFERENCES_PREFIX, random);
      if (place === undefined) return;
      world.damaged.add(machine.name);
      world.note('fault', `a bit rots on ${machine.name} in ${place}`);
      resolve();
    },
  });
  return promise;
}

function rotRow(disk: SimDisk, prefix: string, random: Random): string | undefined {
  const found = [...disk.rows.entries(prefix, `${prefix}~`)];
  if (found.length === 0) return undefined;
  const [key, value] = random.pick(found);
  const changed = value.slice();
  const at = random.below(changed.length);
  changed[at] = (changed[at] ?? 0) ^ (1 << random.below(8));
  disk.overwrite(key, changed);
  return key;
}

function rotFile(disk: FolderDisk, paths: readonly string[], random: Random): string | undefined {
  if (paths.length === 0) return undefined;
  const path = random.pick(paths);
  disk.flipBit(path, random);
  return path;
}

/** Starts `copy` over a copy of the data folder of `machine`: two clusters with one id. */
export async function clone(world: World, machine: Machine, copy: Machine): Promise<() => Promise<void>> {
  copy.crash(false);
  const before = { snapshot: copy.disk.snapshot(), keys: copy.unsealKeys, tokens: copy.rootTokens };
  world.note('fault', `${copy.name} becomes a clone of ${machine.name}`);
  world.rolledBack.add(copy.name);
  copy.disk.restore(machine.disk.snapshot());
  copy.unsealKeys = machine.unsealKeys;
  copy.rootTokens = machine.rootTokens;
  await copy.boot();
  return async () => {
    world.note('fault', `${copy.name} is itself again`);
    copy.crash(false);
    copy.disk.restore(before.snapshot);
    copy.unsealKeys = before.keys;
    copy.rootTokens = before.tokens;
    await copy.boot();
  };
}

/** Marks the store of a machine as one of a later release, and tries to start over it. */
export async function startOverFutureStore(world: World, machine: Machine): Promise<void> {
  machine.crash(false);
  const { disk } = machine;
  const row = disk.rows.get(CURRENT_ROW);
  const generation = world.history.standing(machine.name)?.generation;
  if (row === undefined || generation === undefined) return;
  const sha256 = hashOf(world.scenario.realCrypto);
  disk.overwrite(CURRENT_ROW, encodeDocument({ format: 2, generation }, sha256));
  world.fromTheFuture.add(machine.name);
  await machine.boot();
  world.fromTheFuture.delete(machine.name);
  machine.crash(false);
  disk.overwrite(CURRENT_ROW, row);
  await machine.boot();
}

/** Occasionally rewrites WAL entries sent from `from` to `to` into an unknown format, as a later release might send. */
export function sendFutureFormat(world: World, from: Machine, to: Machine, random: Random): () => void {
  world.network.tamper = (sender, receiver, frame) => {
    if (sender !== from.name || receiver !== to.name || frame[0] !== 8 || !random.chance(0.2)) return frame;
    const decoded = DR_CODEC.decode(frame);
    if (decoded.kind !== 'records') return frame;
    const sha256 = hashOf(world.scenario.realCrypto);
    const records = decoded.records.map((record) => {
      const bytes = record.bytes.slice();
      bytes[0] = 2;
      return { index: record.index, hash: toHex(sha256(bytes)), bytes };
    });
    world.note('fault', `records for ${to.name} are of a later release`);
    return DR_CODEC.encode({ ...decoded, records });
  };
  return () => {
    world.network.tamper = undefined;
  };
}
