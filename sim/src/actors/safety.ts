/** Stories of clusters whose writes depend on their secondaries. */
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { promote } from './operator.ts';
import { cut, rejoin, two } from './story.ts';

/** The primary keeps running behind a partition, while its secondary is promoted at once, perhaps after a restart. */
export async function promotionBehindPartition(world: World, random: Random): Promise<void> {
  const [a, b] = two(world);
  // Lease grants with a long network delay, and commits that outlast the lease.
  world.network.link(b.name, a.name).latencyMs = random.pick([1, 800]);
  await world.scheduler.sleep(random.between(2000, 5000));
  a.disk.knobs.slowChance = random.pick([0, 0.5]);
  a.disk.knobs.slowMs = 2000;
  world.network.setUp(a.name, b.name, false);
  await world.scheduler.sleep(1000);
  cut(world, a, b, false);
  if (random.chance(0.4)) {
    b.crash(random.chance(0.5));
    await b.boot();
  }
  await promote(world, b);
  await world.scheduler.sleep(random.between(2000, 4000));
  a.calm();
  world.network.link(b.name, a.name).latencyMs = 1;
  cut(world, a, b, true);
  await rejoin(world, b, a);
  await world.scheduler.sleep(random.between(500, 2000));
}
