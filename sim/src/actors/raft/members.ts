/** Faults of the disks and the membership of a Raft cluster. At most one disk is lost or damaged at a time. */
import { isCurrent, whyNoStoreMajority } from '@holdfast/core/cluster/membership/store-quorum';
import type { VolumeDisk } from '@holdfast/core/storage/engine/testing/memory-volume';
import { pathOf } from '@holdfast/core/storage/ledger/folder/generation-store';
import type { StoreStatus } from '@holdfast/core/storage/ledger/member/store-status';
import { flipBitIn } from '../../world/faulty-volume.ts';
import type { Random } from '../../world/random.ts';
import type { SeveralNodes } from '../../world/several-nodes.ts';
import type { World } from '../../world/world.ts';

export type Rot = 'entry' | 'index' | 'wal';

const AUTOPILOT_MS = 200;

export function losePower(world: World, cluster: SeveralNodes, names: readonly string[]): void {
  world.note('fault', `power loss of ${names.join(', ')}`);
  for (const name of names) {
    cluster.kill(name);
    cluster.raft.diskOf(name).losePower();
  }
}

/**
 * Cuts the power at the given step: a sync on any disk, or an etcd transaction. The returned function cancels the wait, and
 * reports whether the step was reached.
 */
export function losePowerAtStep(
  world: World,
  cluster: SeveralNodes,
  names: readonly string[],
  step: number,
  random: Random,
): () => boolean {
  let left = step;
  cluster.raft.onStep = () => {
    if (left-- !== 0) return;
    world.count('power loss at a step');
    world.scheduler.after(0, () => losePower(world, cluster, names));
    world.scheduler.after(random.pick([10, 600]), () => {
      for (const name of names) cluster.startNode(name);
    });
  };
  return () => {
    cluster.raft.onStep = undefined;
    return left < 0;
  };
}

/** Wipes a node's disk. The node remains a voter. */
export function loseDisk(world: World, cluster: SeveralNodes, name: string): void {
  if (!mayLose(cluster, name)) return;
  world.note('fault', `${name} loses its disk`);
  cluster.kill(name);
  cluster.raft.wipe(name);
  cluster.raft.diskOf(name).damage = { generation: undefined };
}

export async function flipBits(
  world: World,
  cluster: SeveralNodes,
  name: string,
  kinds: readonly Rot[],
  random: Random,
): Promise<void> {
  const { raft } = cluster;
  const disk = raft.diskOf(name);
  if (!mayLose(cluster, name) || disk.damage !== undefined) return;
  const { generation } = (await raft.inspector.read(disk.content.crashed())) ?? {};
  if (generation === undefined) return;
  disk.damage = { generation };
  raft.hasWalHole ||= kinds.includes('wal');
  for (const kind of kinds)
    world.note('fault', `a bit flips on ${name} in ${flip(disk.content, pathOf(generation), kind, random)}`);
}

/** Removes a node if the active one allows it. It joins again with an empty disk, and votes when autopilot would let it. */
export async function replaceNode(
  world: World,
  cluster: SeveralNodes,
  name: string,
  ms: number,
): Promise<void> {
  const { raft, names } = cluster;
  const stores = await storesOf(world, cluster);
  if (stores === undefined || raft.voters.length < names.length || !mayLose(cluster, name)) return;
  const remaining = raft.voters.filter((other) => other !== name).map((other) => stores.get(other));
  const refusal = whyNoStoreMajority(remaining, [...stores.values()]);
  world.note('operator', `remove ${name}: ${refusal ?? 'done'}`);
  if (refusal !== undefined) return;
  raft.reconfigure(name, 'removed');
  cluster.kill(name);
  raft.wipe(name);
  await world.scheduler.sleep(ms);
  raft.reconfigure(name, 'non-voter');
  cluster.startNode(name);
  void promote(world, cluster, name);
}

async function promote(world: World, cluster: SeveralNodes, name: string): Promise<void> {
  for (; ; await world.scheduler.sleep(AUTOPILOT_MS)) {
    const stores = await storesOf(world, cluster);
    if (stores !== undefined && isCurrent(stores.get(name), [...stores.values()])) break;
  }
  world.note('operator', `${name} becomes a voter`);
  cluster.raft.reconfigure(name, 'voter');
}

/** Returns the status of each member's store, as the active node would see it. */
async function storesOf(
  world: World,
  cluster: SeveralNodes,
): Promise<ReadonlyMap<string, StoreStatus | undefined> | undefined> {
  const { active, raft } = cluster;
  const member = active && raft.members.get(active.name);
  if (member === undefined) return undefined;
  const { peers, replica, process } = member;
  const isFresh = await Promise.race([peers.refresh().then(() => true), world.scheduler.sleep(AUTOPILOT_MS)]);
  if (!isFresh || cluster.active !== active || process.paused || raft.cut.has(peers.selfId)) return undefined;
  const others = peers.list().map(({ id, isLive, status }) => [id, isLive ? status : undefined] as const);
  return new Map([[peers.selfId, replica.status()], ...others]);
}

function mayLose({ raft, names }: SeveralNodes, name: string): boolean {
  return names.every((other) => other === name || raft.diskOf(other).damage === undefined);
}

/** Flips a bit, and returns a description of its location. */
function flip(content: VolumeDisk, folder: string, kind: Rot, random: Random): string {
  if (kind === 'entry') {
    const table = content.tables.get(`${folder}/data`);
    const rows = [...(table?.disk.rows.entries('shared/', undefined) ?? [])];
    if (table === undefined || rows.length === 0) return 'nothing';
    const [key, value] = random.pick(rows);
    const at = random.below(value.length);
    for (const copy of [table.disk, table.durable]) copy.rows.set(key, value.with(at, (value[at] ?? 0) ^ 1));
    return key;
  }
  const pattern = new RegExp(`^${folder}/${kind === 'wal' ? 'wal-' : '(index|pages-)'}`);
  const paths = [...content.files.keys()].filter((path) => pattern.test(path));
  if (paths.length === 0) return 'nothing';
  const path = random.pick(paths);
  flipBitIn(content, path, random);
  return path;
}
