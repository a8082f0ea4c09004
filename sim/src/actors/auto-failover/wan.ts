/** Faults of a real link between distant sites. Each begins with an idle, armed pair that may lose nothing: `a` is its primary. */
import type { Json } from '@holdfast/core/model/logical/request';
import { TAKEOVER_MS_MAX } from '../../checkers/r53-the-pair-recovers-by-itself.ts';
import { succeeded } from '../../world/api.ts';
import type { Machine } from '../../world/machine.ts';
import type { World } from '../../world/world.ts';
import { CANARY } from '../client.ts';
import { inSync, promote, until } from '../operator.ts';
import { cut, readSecret, two, writeSecret } from '../story.ts';
import { startFleet } from './fleet.ts';
import {
  acknowledges,
  configure,
  cutLinks,
  mustFailOver,
  outlastDelay,
  type Races,
  recover,
  setBack,
} from './pair.ts';

/** The default. */
const DELAY_MS = 30_000;
/** TCP throughput with a round trip of 150 ms and 2% loss. */
const SLOW_BYTES_PER_SECOND = 75_000;
const LARGE_SECRET_BYTES = 900_000;
const SECRETS = 30;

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
  async 'a fleet renews for a minute after the link is cut, and the primary dies'(world) {
    const [a] = two(world);
    const lookUpFleet = await startFleet(world);
    cutLinks(world, a);
    await world.scheduler.sleep(60_000);
    a.crash(true);
    await mustFailOver(world, 'only renewals are missing');
    await lookUpFleet();
  },
  async 'the new primary is lost while the former one rejoins over a slow link'(world, random) {
    const [a, b] = two(world);
    await configure(world, { maxLossMs: DELAY_MS });
    await recover(world);
    world.failovers.begin('faults', 'writes may be lost');
    await writeAll(world, a, 'old');
    await until(world, 10_000, () => inSync(world, a, b));
    cutLinks(world, a);
    await acknowledges(world, a);
    a.crash(true);
    await outlastDelay(world, TAKEOVER_MS_MAX);
    await world.scheduler.sleep(1000);
    await writeAll(world, b, 'new');
    cut(world, a, b, true);
    world.network.link(b.name, a.name).bytesPerSecond = SLOW_BYTES_PER_SECOND;
    await a.boot();
    if (!(await until(world, 60_000, () => world.history.standing(a.name)?.repairing === true)))
      world.violate('R53', 'the former primary does not rejoin');
    await world.scheduler.sleep(random.between(2000, 9000));
    b.crash(true);
    await promote(world, a, true);
    await until(world, 60_000, () => world.failovers.primary === a);
    if (world.failovers.primary !== a) world.violate('R57', 'the former primary cannot be promoted');
    for (let n = 0; n < SECRETS; n++) await readSecret(world, a, `app/${n}`);
    await recover(world);
  },
  async 'the witness is down while large secrets queue on a slow link'(world) {
    const [a, b] = two(world);
    await configure(world, { maxLossMs: 300_000 });
    await recover(world);
    world.failovers.begin('one-loss', 'the witness, beside a backlog');
    world.witness.obstruct({});
    world.network.link(a.name, b.name).bytesPerSecond = SLOW_BYTES_PER_SECOND;
    for (let n = 0; n < 3; n++)
      await writeSecret(world, a, `bundle/${n}`, CANARY.padEnd(LARGE_SECRET_BYTES, 'x'));
    for (let seconds = 0; seconds < 40; seconds++, await world.scheduler.sleep(1000))
      await acknowledges(world, a);
    await recover(world);
  },
};

async function writeAll(world: World, machine: Machine, version: string): Promise<void> {
  for (let n = 0; n < SECRETS; n++)
    await writeSecret(world, machine, `app/${n}`, `${CANARY}${version}${n}`.padEnd(30_000, 'x'));
}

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
