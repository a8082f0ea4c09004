/** Stories of Raft clusters of full servers, in which all data is replaced. */
import type { Random } from '../../world/random.ts';
import type { SeveralNodes } from '../../world/several-nodes.ts';
import type { World } from '../../world/world.ts';
import { backUp, restoreInPlace } from '../backup.ts';
import { disable, enableSecondary } from '../operator.ts';
import { losePowerAtStep } from './members.ts';

/** Somewhat more steps than an initial sync or a restore takes. */
const STEPS = 150;

export async function crashInitialSync(world: World, random: Random): Promise<void> {
  const [a, b] = world.several;
  if (a === undefined || b === undefined) return;
  await disable(world, b);
  await withPowerLoss(world, b, random, () => enableSecondary(world, a, b));
}

export async function crashRestore(world: World, random: Random): Promise<void> {
  const [a] = world.several;
  await world.scheduler.sleep(random.between(500, 1500));
  const backup = a && (await backUp(world, a));
  if (a === undefined || backup === undefined) return world.violate('sim', 'there is no snapshot to restore');
  await world.scheduler.sleep(random.between(500, 1500));
  await withPowerLoss(world, a, random, () => restoreInPlace(world, a, backup));
}

async function withPowerLoss(
  world: World,
  cluster: SeveralNodes,
  random: Random,
  work: () => Promise<unknown>,
): Promise<void> {
  const names = random.pick([cluster.names, [cluster.active?.name ?? ''], [random.pick(cluster.names)]]);
  const end = losePowerAtStep(world, cluster, names, random.below(STEPS), random);
  await work();
  await world.scheduler.sleep(4000);
  end();
}
