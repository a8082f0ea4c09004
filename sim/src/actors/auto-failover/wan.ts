/** Faults of a real link between distant sites. Each begins with an idle, armed pair that may lose nothing: `a` is its primary. */
import type { Json } from '@holdfast/core/model/logical/request';
import { succeeded } from '../../world/api.ts';
import type { Machine } from '../../world/machine.ts';
import type { World } from '../../world/world.ts';
import { CANARY } from '../client.ts';
import { inSync, until } from '../operator.ts';
import { two, writeSecret } from '../story.ts';
import { acknowledges, configure, cutLinks, mustFailOver, type Races, recover, setBack } from './pair.ts';

/** The default. */
const DELAY_MS = 30_000;
/** What TCP carries with a round trip of 150 ms and 2% loss. */
const SLOW_BYTES_PER_SECOND = 75_000;
const LARGE_SECRET_BYTES = 900_000;

export const WAN_RACES: Races = {
  async 'one large secret crosses a slow link'(world) {
    const [a, b] = two(world);
    world.network.link(a.name, b.name).bytesPerSecond = SLOW_BYTES_PER_SECOND;
    await writeSecret(world, a, 'bundle', CANARY.padEnd(LARGE_SECRET_BYTES, 'x'));
    await acknowledges(world, a);
    if (!(await until(world, 60_000, () => inSync(world, a, b))))
      world.violate('R16', 'replication has stopped at a large secret');
    await recover(world);
  },
  async 'the link is cut, a synchronous write is not acknowledged, and the primary dies'(world) {
    const [a] = two(world);
    await write(a, 'sys/mounts/strict', { type: 'kv', config: { durability: 'remote:1' } });
    await loseAfterRefusal(world, 'strict/secret', { value: CANARY });
  },
  async 'the link is cut, a synchronous key is not acknowledged, and the primary dies'(world) {
    const [a] = two(world);
    await write(a, 'sys/mounts/strict', { type: 'transit', config: { durability: 'remote:1' } });
    await loseAfterRefusal(world, 'strict/keys/k0', {});
  },
  async 'the primary returns with an old disk before its link does'(world) {
    const [a] = two(world);
    await useDefaultDelay(world);
    await setBack(world, a, 4000);
    cutLinks(world, a);
    await a.boot();
    await mustFailOver(world, 'its primary lacks an acknowledged write');
  },
  async 'the link is cut, and the route of the primary to the witness flaps'(world) {
    const [a] = two(world);
    const { scheduler, witness, failovers } = world;
    await useDefaultDelay(world);
    cutLinks(world, a);
    // The route is never up for as long as a probation takes.
    for (let round = 0; round < 3 && failovers.primary === a; round++) {
      const reconnect = witness.obstruct({ site: a.name });
      await scheduler.sleep(16_000);
      reconnect();
      await scheduler.sleep(7000);
    }
    if (failovers.primary === a) world.violate('R53', 'nobody serves while the route to the witness flaps');
    await recover(world);
  },
};

async function useDefaultDelay(world: World): Promise<void> {
  await configure(world, { delayMs: DELAY_MS });
  await recover(world);
  world.failovers.begin('faults', 'the delay is the default');
}

async function loseAfterRefusal(world: World, path: string, body: Json): Promise<void> {
  const [a] = two(world);
  cutLinks(world, a);
  const refused = a.call('update', path, { token: a.rootTokens[0], body });
  await world.scheduler.sleep(4000);
  a.crash(true);
  if (succeeded(await refused)) world.violate('R15', `${path} was acknowledged without a secondary`);
  await mustFailOver(world, 'it has every acknowledged write');
}

async function write(machine: Machine, path: string, body: Json): Promise<void> {
  const reply = await machine.call('update', path, { token: machine.rootTokens[0], body });
  if (!succeeded(reply)) throw new Error(`${path} failed`);
}
