/** The common fixture of scenario tests: a primary with some data and a secondary that streams from it. */

import type { Response } from '../../model/logical/request.ts';
import type { UpdatePrimaryOptions } from '../dr/commands/update-primary.ts';
import { type Cluster, type ClusterOptions, CONNECT, World } from './world.ts';

export type Pair = { readonly world: World; readonly a: Cluster; readonly b: Cluster };

/** One cluster, without replication. */
export async function alone(options?: ClusterOptions): Promise<Omit<Pair, 'b'>> {
  const world = new World();
  return { world, a: await world.cluster('a', options) };
}

/** A new primary, and a cluster that has not joined it yet. */
export async function unpaired(): Promise<Pair> {
  const { world, a } = await alone();
  const b = await world.cluster('b');
  await a.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
  return { world, a, b };
}

/** Runs `secondary/enable`, which only starts the initial sync. */
export function activate(secondary: Cluster, token: string): Promise<Response> {
  return secondary.command((replication) => replication.enableSecondary({ ...CONNECT, token }));
}

/** Runs `secondary/update-primary`. */
export function redirect(secondary: Cluster, given: Partial<UpdatePrimaryOptions>): Promise<Response> {
  const options = { ...CONNECT, token: undefined, updatePrimaryAddrs: undefined, force: false, ...given };
  return secondary.command((replication) => replication.updatePrimary(options));
}

export async function enable(primary: Cluster, secondary: Cluster, id = secondary.name): Promise<void> {
  await activate(secondary, await primary.token(id));
  secondary.rootKey = primary.rootKey;
  await primary.world.until(`${secondary.name} is in sync`, () => secondary.inSync(primary));
}

/** Returns a new cluster that streams from `primary`. */
export async function addSecondary(primary: Cluster, name: string): Promise<Cluster> {
  const secondary = await primary.world.cluster(name);
  await enable(primary, secondary);
  return secondary;
}

/** Enables `secondary`, and cuts its link before the initial sync. */
export async function enableAndCut(primary: Cluster, secondary: Cluster): Promise<void> {
  const token = await primary.token(secondary.name);
  await secondary.command(async (replication) => {
    await replication.enableSecondary({ ...CONNECT, token });
    primary.world.network.cut(primary.address, secondary.address);
  });
}

export async function pairInSync(
  options: { a?: ClusterOptions; b?: ClusterOptions; keys?: number } = {},
): Promise<Pair> {
  const { world, a } = await alone(options.a);
  const b = await world.cluster('b', options.b);
  for (let i = 0; i < (options.keys ?? 20); i++) await a.write(`seed/${i}`, `value ${i}`);
  await a.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
  await enable(a, b);
  return { world, a, b };
}

/** Makes the idle or demoted `secondary` follow `primary` without a wipe. */
export async function updatePrimary(primary: Cluster, secondary: Cluster, id: string): Promise<void> {
  await redirect(secondary, { token: await primary.token(id) });
}

/** Runs `updatePrimary`, and waits until `secondary` is in sync. */
export async function follow(primary: Cluster, secondary: Cluster, id: string): Promise<void> {
  await updatePrimary(primary, secondary, id);
  await primary.world.until(`${secondary.name} follows ${primary.name}`, () => secondary.inSync(primary));
}

export function promote(cluster: Cluster, force = false) {
  return cluster.command((replication) => replication.promote({ primaryClusterAddr: '', force }));
}

/** Heals the link between a replaced primary and its successor, and waits until the former is fenced. */
export function healAndFence(former: Cluster, successor: Cluster): Promise<void> {
  former.world.network.heal(former.address, successor.address);
  return former.world.until(`${former.name} is fenced`, () => former.replication.fenced());
}

/** Heals the link, and waits until `secondary` is in sync. */
export function healAndSync(primary: Cluster, secondary: Cluster): Promise<void> {
  primary.world.network.heal(primary.address, secondary.address);
  return primary.world.until(`${secondary.name} is in sync`, () => secondary.inSync(primary));
}
