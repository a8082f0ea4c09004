/**
 * Races whose windows are too narrow for random faults to hit. Each begins with an idle, armed pair that may lose nothing: `a` is
 * its primary.
 */

import type { Frame } from '@holdfast/core/replication/dr/protocol/frames';
import { PERMITS } from '@holdfast/core/replication/dr/witness/messages';
import { frameIn } from '../../checkers/frames.ts';
import type { Machine } from '../../world/machine.ts';
import type { Random } from '../../world/random.ts';
import { type Leg, REFUSED, RESTORE_MS } from '../../world/witness.ts';
import type { World } from '../../world/world.ts';
import { promote, revokeSecondary, until } from '../operator.ts';
import { cut, three, two } from '../story.ts';
import {
  acknowledges,
  configure,
  cutLinks,
  driftApart,
  enable,
  isolate,
  mustFailOver,
  outlastDelay,
  type Races,
  recover,
  setBack,
} from './pair.ts';

/** The default. It outlasts a call to the witness that times out. */
const TTL_MS = 10_000;
/** The age of a disk image that the witness must reject. */
const IMAGE_AGE_MS = 14_000;

export const RACES_OF_TWO: Races = {
  async 'a manual promotion follows a renewal, whose response is slow'(world) {
    const [a, b] = two(world);
    cutLinks(world, a);
    await world.scheduler.sleep(TTL_MS / 2);
    const release = await holdSwap(world, a, 'reply');
    world.scheduler.after(2000, release);
    await promote(world, b);
    await recover(world);
  },
  async 'the link returns during a claim, and an operator pauses'(world) {
    const [a, b] = two(world);
    // The silent connection outlasts this delay.
    await configure(world, { ttlMs: 6000, delayMs: 7000 });
    await recover(world);
    world.failovers.begin('faults', 'a short isolation');
    isolate(world, a);
    const release = await holdSwap(world, b, 'reply');
    cut(world, a, b, true);
    void configure(world, { paused: true });
    await world.scheduler.sleep(2500);
    cutLinks(world, a);
    world.scheduler.after(200, release);
    await writeAndWait(world, a);
  },
  async 'a renewal times out, and lands after the claim'(world) {
    const [a] = two(world);
    cutLinks(world, a);
    world.witness.obstruct({ site: a.name, verb: 'swap' }, () => world.scheduler.sleep(1.2 * TTL_MS));
    await writeAndWait(world, a);
  },
  async 'the answer to a disarming heartbeat arrives after an arming one has left'(world) {
    const [a, b] = two(world);
    await configure(world, { paused: true });
    world.network.link(a.name, b.name).latencyMs = 1400;
    await world.scheduler.sleep(3000);
    void configure(world, { paused: false });
    await nextFrame(world, 'sent', hasPermit);
    await nextFrame(world, 'delivered', ({ kind }) => kind === 'grant');
    world.network.setUp(b.name, a.name, false);
    await nextFrame(world, 'delivered', hasPermit);
    isolate(world, a);
    await writeAndWait(world, a);
  },
  async 'the secondary returns with an old disk, and the primary is lost when it has armed it'(world) {
    const [a, b] = two(world);
    await setBack(world, b);
    await Promise.all([b.boot(), nextFrame(world, 'delivered', hasPermit).then(() => isolate(world, a))]);
    await writeAndWait(world, a);
  },
  async 'the secondary returns with an old disk, and the primary is gone'(world) {
    const [a, b] = two(world);
    await setBack(world, b, IMAGE_AGE_MS);
    isolate(world, a);
    await b.boot();
    await writeAndWait(world, a);
  },
  async 'the secondary claims, and dies'(world) {
    const [a, b] = two(world);
    isolate(world, a);
    await holdSwap(world, b, 'reply');
    b.crash(true);
    world.witness.calm();
    // The primary finds the claim meanwhile.
    await world.scheduler.sleep(TTL_MS / 2);
    await recover(world);
  },
  async 'a claim lands after it was abandoned'(world) {
    const [a, b] = two(world);
    isolate(world, a);
    const release = await holdSwap(world, b, 'request');
    world.witness.obstruct({ site: b.name, verb: 'swap' });
    cut(world, a, b, true);
    await world.scheduler.sleep(8000);
    release();
    cutLinks(world, a);
    world.witness.calm();
    await writeAndWait(world, a);
  },
  async 'a renewal overtakes a claim'(world) {
    const [a, b] = two(world);
    cutLinks(world, a);
    const reconnect = world.witness.obstruct({ site: a.name }, REFUSED);
    const release = await holdSwap(world, b, 'request');
    reconnect();
    world.scheduler.after(2500, release);
    await writeAndWait(world, a);
  },
  async 'an isolated primary restarts, and is paused'(world) {
    const [a] = two(world);
    isolate(world, a);
    a.crash(false);
    await a.boot();
    await configure(world, { paused: true });
    await writeAndWait(world, a);
  },
  async 'the primary is lost during an outage of the witness'(world) {
    world.witness.obstruct({});
    await world.scheduler.sleep(TTL_MS);
    world.failovers.primary.crash(true);
    await outlastDelay(world);
    world.witness.calm();
    await mustFailOver(world, 'the witness has returned');
  },
  async 'the disk of the primary hangs'(world) {
    const [a] = two(world);
    Object.assign(a.disk.knobs, { slowChance: 1, slowMs: 10_000_000 });
    await world.scheduler.sleep(TTL_MS);
    void until(world, 2 * TTL_MS, () => world.failovers.primary !== a).then(() => a.crash(true));
    await mustFailOver(world, 'its primary cannot commit');
  },
  async 'the former primary returns with a disk from before the failover'(world) {
    const [a] = two(world);
    await setBack(world, a);
    await outlastDelay(world);
    cutLinks(world, a);
    await a.boot();
    await acknowledges(world, a);
    await recover(world);
  },
  async 'the link is cut, both sites restart within max_loss, and the primary dies'(world) {
    const [a, b] = two(world);
    await allowLoss(world, 300_000);
    cutLinks(world, a);
    await acknowledges(world, a);
    for (const site of [a, b]) {
      site.crash(true);
      await site.boot();
      await world.scheduler.sleep(TTL_MS / 2);
    }
    a.crash(true);
    await mustFailOver(world, 'the loss is within max_loss');
  },
  async 'an idle pair loses its link, and then its primary after one write'(world) {
    const [a] = two(world);
    world.failovers.begin('one-loss', 'the loss of an idle link');
    cutLinks(world, a);
    await world.scheduler.sleep(2 * TTL_MS);
    if (!(await acknowledges(world, a))) world.violate('R50', 'a write fails after the loss of the link');
    world.failovers.begin('faults', 'the loss of a disarmed primary');
    isolate(world, a);
    await writeAndWait(world, a);
  },
  async 'an isolated primary gets writes for longer than max_loss'(world) {
    const [a] = two(world);
    await allowLoss(world, 1000);
    isolate(world, a);
    await acknowledges(world, a);
    await world.scheduler.sleep(2000);
    await writeAndWait(world, a);
  },
  async 'an isolated primary creates and uses a key within max_loss'(world) {
    const [a] = two(world);
    const write = (path: string, body = {}) => a.call('update', path, { token: a.rootTokens[0], body });
    await write('sys/mounts/transit', { type: 'transit' });
    await allowLoss(world, 300_000);
    isolate(world, a);
    void write('transit/keys/k0');
    await world.scheduler.sleep(500);
    void write('transit/encrypt/k0', { plaintext: 'c2VjcmV0' });
    await writeAndWait(world, a);
  },
  async 'a primary is sealed without the witness, and its secondary restarts'(world) {
    const [a, b] = two(world);
    world.failovers.begin('maintenance', 'a seal without the witness');
    world.witness.obstruct({ site: a.name });
    await world.command('seal', a, 'sys/seal');
    b.crash(true);
    await b.boot();
    // A node that has never been in contact with its primary waits longer.
    await world.scheduler.sleep(TTL_MS);
    await outlastDelay(world);
    await recover(world);
  },
  async 'a restore of the witness hides renewals from the secondary'(world) {
    const [a, b] = two(world);
    await allowLoss(world, 300_000);
    const restore = world.witness.backUp();
    const reconnect = world.witness.obstruct({ site: b.name }, REFUSED);
    cutLinks(world, a);
    await world.scheduler.sleep(TTL_MS);
    (await holdSwap(world, a, 'reply'))();
    isolate(world, a);
    await world.scheduler.sleep(RESTORE_MS);
    restore();
    reconnect();
    await mustFailOver(world, 'the witness has returned');
  },
  async 'a restore of the witness undoes a disarming that the secondary has seen'(world) {
    const [a] = two(world);
    const restore = world.witness.backUp();
    cutLinks(world, a);
    await acknowledges(world, a);
    await world.scheduler.sleep(2300);
    a.crash(true);
    const reconnect = world.witness.obstruct({}, REFUSED);
    await world.scheduler.sleep(RESTORE_MS);
    restore();
    reconnect();
    await outlastDelay(world);
    await recover(world);
  },
  async 'a restore of the witness undoes a failover, and the former primary reaches it first'(world) {
    const [a, b] = two(world);
    const restore = world.witness.backUp();
    cutLinks(world, a);
    const reconnect = world.witness.obstruct({ site: a.name }, REFUSED);
    await outlastDelay(world);
    await world.scheduler.sleep(1000);
    world.witness.obstruct({ site: b.name }, REFUSED);
    await world.scheduler.sleep(RESTORE_MS);
    restore();
    reconnect();
    await world.scheduler.sleep(2500);
    await acknowledges(world, a);
    await recover(world);
  },
};

/** Races with a third cluster. They change the members of the pair, so the liveness phase reunites the clusters. */
export const RACES_OF_THREE: Races = {
  async 'the other secondary is promoted while the designated one grants the lease'(world) {
    const [a, , c] = three(world);
    world.witness.obstruct({ site: a.name });
    cutLinks(world, c);
    await promote(world, c);
    await writeEverywhere(world);
  },
  async 'the other secondary is promoted during a claim'(world, random) {
    const [a, b, c] = three(world);
    a.crash(true);
    cutLinks(world, c);
    const release = await holdSwap(world, b, 'reply');
    world.scheduler.after(random.pick([50, 1000]), release);
    await promote(world, c);
    await writeEverywhere(world);
  },
  async 'the other secondary is promoted after a failover'(world) {
    const [a, b, c] = three(world);
    a.crash(true);
    cutLinks(world, c);
    await outlastDelay(world);
    await world.scheduler.sleep(1000);
    isolate(world, b);
    await promote(world, c);
    await writeEverywhere(world);
  },
  'a secondary is revoked, and promoted when the primary has lost the witness': promoteRevoked,
  async 'a secondary is revoked without the witness, and promoted'(world) {
    world.witness.obstruct({ site: world.failovers.primary.name });
    await promoteRevoked(world);
  },
};

/** Runs one of `races`. Consecutive seeds cycle through them. */
export async function race(world: World, random: Random, races: Races): Promise<void> {
  const all = Object.entries(races);
  const [what = '', story] = all[(world.scenario.seed - 1) % all.length] ?? [];
  await enable(world, random, { ttlMs: TTL_MS, maxLossMs: 0 });
  driftApart(world);
  world.failovers.begin('faults', what);
  await story?.(world, random);
  world.witness.calm();
}

/** If `primary` acknowledges this write, which cannot reach the secondary, no failover may follow. */
async function writeAndWait(world: World, primary: Machine): Promise<void> {
  await Promise.all([acknowledges(world, primary), outlastDelay(world)]);
  await recover(world);
}

async function allowLoss(world: World, maxLossMs: number): Promise<void> {
  await configure(world, { maxLossMs });
  await recover(world);
  world.failovers.begin('faults', 'writes may be lost');
}

async function promoteRevoked(world: World): Promise<void> {
  const [a, , c] = three(world);
  await revokeSecondary(world, a, world.links.get(c.name)?.id ?? '');
  await world.scheduler.sleep(TTL_MS / 2);
  world.witness.obstruct({ site: a.name });
  cutLinks(world, c);
  await promote(world, c);
  await writeEverywhere(world);
}

async function writeEverywhere(world: World): Promise<void> {
  for (const machine of [...world.machines, ...world.machines]) await acknowledges(world, machine);
}

/** Holds the next witness swap of `site` in the given direction. Resolves once it is held, with a function that releases it. */
function holdSwap({ witness }: World, site: Machine, way: Leg['way']): Promise<() => void> {
  return new Promise((caught) => {
    const end = witness.obstruct({ site: site.name, verb: 'swap', way }, () => {
      end();
      return new Promise<void>((release) => caught(release));
    });
  });
}

function nextFrame(
  world: World,
  event: 'sent' | 'delivered',
  matches: (frame: Frame) => boolean,
): Promise<void> {
  return new Promise((resolve) => {
    world.observe({
      [event](_from: string, _to: string, _connection: number, bytes: Uint8Array) {
        const frame = frameIn(bytes);
        if (frame !== undefined && matches(frame)) resolve();
      },
    });
  });
}

function hasPermit(frame: Frame): boolean {
  return (
    frame.kind === 'pong' && Boolean(frame.failover?.permit) && frame.failover?.permit !== PERMITS.unchanged
  );
}
