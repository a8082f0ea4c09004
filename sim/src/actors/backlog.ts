/** A DR secondary is interrupted while acknowledged WAL entries wait in its inbox. */
import { durableHead } from '../checkers/inbox.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { promote } from './operator.ts';
import { cut, two } from './story.ts';

const ROUNDS = 3;
const RECONNECT_MS_MAX = 8000;
/** Shorter than a commit of the profile, ms. */
const POLL_MS = 8;

export async function interruptedCatchUp(world: World, random: Random): Promise<void> {
  const [a, b] = two(world);
  const hasBacklog = () =>
    (durableHead(world, b)?.index ?? 0) > (world.history.standing(b.name)?.head.index ?? 0);
  for (let round = 1; round <= ROUNDS; round++) {
    b.crash(false);
    await world.scheduler.sleep(random.between(300, 1200));
    void b.boot();
    const end = world.now + RECONNECT_MS_MAX;
    while (!hasBacklog() && world.now < end) await world.scheduler.sleep(POLL_MS);
    if (hasBacklog()) world.count('backlog interrupted');
    if (round < ROUNDS) continue;
    // A full disk keeps the entries waiting until the promotion has begun.
    b.disk.knobs.full = true;
    await world.scheduler.sleep(random.between(0, 200));
    b.disk.knobs.full = false;
    cut(world, a, b, false);
    await promote(world, b);
  }
  await world.scheduler.sleep(random.between(200, 1000));
}
