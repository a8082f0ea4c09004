/** C17: a data folder that was rolled back, and one that runs twice. */

import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { LAST_RUN_FILE } from '../../../server/src/raft/last-run.ts';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { Broken, checkBoth, checkNothingLost } from '../check.ts';
import { fenced } from '../failover-steps.ts';
import type { History } from '../history.ts';
import { startLoad } from '../load.ts';
import type { Scenario } from '../scenario.ts';
import type { RelayedSite, World } from '../world.ts';

async function write(world: World, place: RelayedSite, history: History, name: string): Promise<void> {
  const load = startLoad(world, place, history, world.seed, { name, tokens: 0.1 });
  await load.reach(20);
  await load.stop();
}

function saveFolder(world: World, place: RelayedSite): string {
  const saved = join(world.folder('saved'), 'data');
  cpSync(place.site.node.dataFolder, saved, { recursive: true });
  return saved;
}

function putBack(place: RelayedSite, saved: string): void {
  rmSync(place.site.node.dataFolder, { recursive: true });
  cpSync(saved, place.site.node.dataFolder, { recursive: true });
}

export const rollbackPrimaryScenario: Scenario = {
  name: 'rollback-primary',
  covers: 'C17 R8 R28',
  about: 'the data folder of the primary goes back to an older copy: the standby that knows more fences it',
  rounds: 1,
  async run(world) {
    const { a, b } = await world.pair();
    const history = world.history();
    await write(world, a, history, `before-${world.seed}`);
    await a.site.node.stop('SIGKILL');
    const saved = saveFolder(world, a);
    await a.site.resume();
    await write(world, a, history, `after-${world.seed}`);
    await settled(a.site, b.site);
    await a.site.node.stop('SIGKILL');
    putBack(a, saved);
    // Sometimes it writes before it reconnects to the DR secondary, even past the secondary's head.
    const alone = world.random.pick([0, 5, 60]);
    a.links.refusing = true;
    a.links.reset();
    await a.site.resume();
    for (let i = 0; i < alone; i++) await a.site.put(`alone-${world.seed}/${i}`, i);
    a.links.heal();
    await fenced(a);
    const late = await a.site.put('late', 1);
    if (late.status !== 503) throw new Broken(`a fenced primary answered ${late.status}`);
    await b.site.promote();
    await checkNothingLost(world, b.site, history);
    world.tally.cycles += 1;
    return `rolled back, wrote ${alone} alone, fenced by its standby`;
  },
};

export const rollbackSecondaryScenario: Scenario = {
  name: 'rollback-secondary',
  covers: 'C17 R8 R28',
  about: 'the data folder of the secondary goes back to an older copy: it catches up as if it had been away',
  rounds: 1,
  async run(world) {
    const { a, b } = await world.pair();
    const history = world.history();
    await b.site.node.stop('SIGKILL');
    const saved = saveFolder(world, b);
    await b.site.resume();
    await write(world, a, history, `after-${world.seed}`);
    await settled(a.site, b.site);
    await b.site.node.stop('SIGKILL');
    putBack(b, saved);
    await b.site.resume();
    await settled(a.site, b.site);
    await checkBoth(world, a.site, b.site, history);
    world.tally.cycles += 1;
    return 'caught up after the roll-back';
  },
};

/**
 * Starts a second process on a copy of the folder of `original`, with its own ports. It cannot reach the original, so only the
 * replication link can detect it.
 */
async function clone(world: World, original: RelayedSite): Promise<RelayedSite> {
  const twin = await world.twin(original);
  cpSync(original.site.node.dataFolder, twin.site.node.dataFolder, { recursive: true });
  rmSync(join(twin.site.node.dataFolder, LAST_RUN_FILE), { force: true });
  return twin;
}

export const cloneSecondaryScenario: Scenario = {
  name: 'clone-secondary',
  covers: 'C17 R8',
  about: 'the secondary runs twice: one of the two follows, and the primary is not disturbed',
  rounds: 1,
  async run(world) {
    const { a, b } = await world.pair();
    const history = world.history();
    await b.site.node.stop('SIGKILL');
    const twin = await clone(world, b);
    await b.site.resume();
    await settled(a.site, b.site);
    await twin.site.resume();
    const load = startLoad(world, a, history, world.seed, { name: `twins-${world.seed}` });
    await load.reach(30);
    await until('the twin is refused', async () => (await twin.site.drStatus()).last_error !== undefined);
    await load.stop();
    if (load.failed > 0) throw new Broken(`${load.failed} writes failed because the secondary runs twice`);
    await settled(a.site, b.site);
    // When the first is gone the twin may take its place.
    await b.site.node.stop('SIGKILL');
    await settled(a.site, twin.site);
    await checkBoth(world, a.site, twin.site, history);
    world.tally.cycles += 1;
    return 'the twin was kept out and then took over';
  },
};

export const clonePrimaryScenario: Scenario = {
  name: 'clone-primary',
  covers: 'C17 R7 R8',
  about:
    'the primary runs twice and both write: the standby that meets both does not mix them, one is fenced',
  rounds: 1,
  async run(world) {
    const { a, b } = await world.pair();
    const history = world.history();
    await write(world, a, history, `both-${world.seed}`);
    await settled(a.site, b.site);
    await a.site.node.stop('SIGKILL');
    const twin = await clone(world, a);
    await a.site.resume();
    await settled(a.site, b.site);
    await twin.site.resume();
    await write(world, a, history, `a-${world.seed}`);
    await settled(a.site, b.site);
    const more = world.random.pick([0, 200]);
    const other = world.history();
    const load = startLoad(world, twin, other, world.seed, { name: `twin-${world.seed}` });
    await load.reach(5 + more);
    await load.stop();
    // The route to the primary now ends at the twin.
    a.links.forwardTo(twin.site.node.clusterPort);
    a.links.reset();
    await fenced(twin);
    a.links.forwardTo(a.site.node.clusterPort);
    a.links.reset();
    await settled(a.site, b.site);
    await checkBoth(world, a.site, b.site, history);
    world.tally.cycles += 1;
    return `the twin wrote ${load.acknowledged} and was fenced on contact`;
  },
};
