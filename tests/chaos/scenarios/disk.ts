/** C5, C7: a disk that is full, slow or broken. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { activate, rejoin } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { settled, unsettled } from '../../../tools/cluster/settled.ts';
import { Broken, checkBoth, checkNothingLost } from '../check.ts';
import type { History } from '../history.ts';
import { startLoad } from '../load.ts';
import type { Scenario } from '../scenario.ts';
import { empty, fill, smallDisk } from '../small-disk.ts';
import { withSyncFaults } from '../tool-launch.ts';
import type { RelayedSite, World } from '../world.ts';

/** Restarts servers that exited because of their disk, now or later: a server may fail at work that it began earlier. */
class Supervisor {
  readonly #keys: readonly (readonly string[])[];
  restarts = 0;

  /** One of these sets of keys opens any of them. */
  constructor(keys: readonly (readonly string[])[]) {
    this.#keys = keys;
  }

  /** Restarts the server if it has exited, and returns whether it had. */
  async raise(place: RelayedSite): Promise<boolean> {
    if (place.site.node.running) return false;
    this.restarts += 1;
    await place.site.node.start();
    for (const keys of this.#keys) {
      const sealed = (await place.site.call('GET', 'sys/seal-status')).json.sealed;
      if (sealed) await place.site.unseal(keys).catch(() => undefined);
    }
    return true;
  }

  /** Waits for `condition`, restarting servers that exit and retrying failed requests. */
  async until(
    what: string,
    places: readonly RelayedSite[],
    condition: () => Promise<boolean>,
  ): Promise<void> {
    await until(what, async () => {
      try {
        for (const place of places) await this.raise(place);
        return await condition();
      } catch {
        return false;
      }
    });
  }

  async settle(a: RelayedSite, b: RelayedSite): Promise<void> {
    const hasSettled = async () => (await unsettled(a.site, b.site)).length === 0;
    await this.until(`${b.name} follows ${a.name}`, [a, b], hasSettled);
  }
}

async function placesOnSmallDisks(
  world: World,
): Promise<{ readonly a: RelayedSite; readonly b: RelayedSite }> {
  const disks = { a: smallDisk(world, 'disk-a', 64), b: smallDisk(world, 'disk-b', 64) };
  const [a, b] = await Promise.all([
    world.addSite('a', { dataFolder: disks.a }),
    world.addSite('b', { dataFolder: disks.b }),
  ]);
  for (const { site } of [a, b]) site.node.mayExit = true;
  await a.site.mountSecrets();
  return { a, b };
}

/** Writes large values until the disk is full. Every response must be a clean success or refusal. */
async function writeUntilRefused(place: RelayedSite, name: string, history: History): Promise<number> {
  const blob = 'x'.repeat(200_000);
  for (let i = 0; i < 400; i++) {
    const path = `${name}/${i}`;
    const answer = await place.site.put(path, blob).catch(() => undefined);
    const outcome = answer === undefined ? 'unknown' : answer.status === 200 ? 'acknowledged' : 'unknown';
    history.add({
      kind: 'put',
      subject: path,
      value: blob,
      place: place.name,
      outcome,
    });
    if (answer === undefined) return 0;
    if (answer.status !== 200) {
      if (answer.status < 500) throw new Broken(`a full disk was answered with ${answer.status}`);
      return answer.status;
    }
  }
  throw new Error('the disk never became full');
}

export const diskFullScenario: Scenario = {
  name: 'disk-full',
  covers: 'C5 R1 R9',
  about:
    'no space in steady state, at a start, and at enable, promote, demote, rejoin: wholly before or wholly after (root)',
  rounds: 1,
  async run(world) {
    const { a, b } = await placesOnSmallDisks(world);
    const history = world.history();
    /** An attempt at a token that could not be stored stays open, as in Vault, until somebody cancels it. */
    // The second has its own keys until it has the data of the first.
    const keeper = new Supervisor([b.site.keys, a.site.keys]);
    const story: string[] = [];

    /** Sends a command to `addSite` while its disk is full, then with free space until it reaches `mode`. */
    const bring = async (what: string, place: RelayedSite, mode: string, order: () => Promise<unknown>) => {
      const modeNow = async (): Promise<string> => (await place.site.drStatus()).mode;
      const before = await modeNow();
      const modes = new Set([before, mode, ...(mode === 'secondary' ? ['bootstrapping'] : [])]);
      fill(place.site, 0);
      const first = await order().then(
        () => 'done without space',
        () => 'refused',
      );
      empty(place.site);
      world.tally.cycles += 1;
      const restarts = keeper.restarts;
      let strange: string | undefined;
      await keeper.until(`${what} on ${place.name}`, [place], async () => {
        const now = await modeNow();
        if (!modes.has(now)) strange = now;
        if (now === mode) return true;
        if (now === before) await order();
        return false;
      });
      if (strange !== undefined) throw new Broken(`${what}: ${place.name} became ${strange}`);
      story.push(`${what}: ${first}${keeper.restarts > restarts ? ', restarted' : ''}`);
    };

    await bring('enable primary', a, 'primary', () =>
      a.site.must('POST', 'sys/replication/dr/primary/enable', {}),
    );
    let tries = 0;
    const enable = async () => activate(a.site, b.site, await a.site.activationToken(`b${tries++}`));
    await bring('enable secondary', b, 'secondary', enable);
    b.site.useKeysOf(a.site);
    await keeper.settle(a, b);

    // Steady state: the primary runs out of space under a writer.
    fill(a.site, 20_000_000);
    const status = await writeUntilRefused(a, `full-${world.seed}`, history);
    if (status !== 500 || !a.site.node.running) throw new Broken('a full disk ended the server');
    await checkNothingLost(world, a.site, history);
    // Others take the rest of the disk, and the server has to start there.
    for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
      await a.site.node.stop(signal);
      fill(a.site, 0);
      await a.site.resume();
      await checkNothingLost(world, a.site, history);
      const late = await a.site.put('late', 1);
      if (late.status !== 500) throw new Broken(`a write to a full disk was answered with ${late.status}`);
    }
    empty(a.site);
    await until('writes resume', async () => (await a.site.put('late', 2)).status === 200);
    await keeper.settle(a, b);
    world.tally.cycles += 1;
    story.push(`steady state: answered ${status}`);
    await checkNothingLost(world, a.site, history);

    // The secondary runs out of space: the primary goes on.
    fill(b.site, 1_000_000);
    const load = startLoad(world, a, history, world.seed, { name: `load-${world.seed}` });
    await load.reach(30);
    for (let i = 0; i < 10; i++) await a.site.put(`blob-${world.seed}/${i}`, 'y'.repeat(200_000));
    await load.stop();
    if (load.failed > 0) throw new Broken(`a full secondary made ${load.failed} writes fail on the primary`);
    empty(b.site);
    await keeper.settle(a, b);
    world.tally.cycles += 1;

    await bring('demote', a, 'secondary', () => a.site.must('POST', 'sys/replication/dr/primary/demote', {}));
    await bring('promote', b, 'primary', async () => {
      await b.site.cancelOperationToken();
      const dr_operation_token = await b.site.operationToken();
      const path = 'sys/replication/dr/secondary/promote';
      await b.site.operate(path, dr_operation_token);
    });
    fill(a.site, 0);
    const rejoined = await rejoin(a.site, b.site, 'back').then(
      () => 'done without space',
      () => 'refused',
    );
    empty(a.site);
    world.tally.cycles += 1;
    story.push(`rejoin: ${rejoined}`);
    await keeper.until('a has rejoined', [a, b], async () => {
      if ((await a.site.drStatus()).primaries.length > 0) return true;
      await a.site.cancelOperationToken();
      await rejoin(a.site, b.site, `again-${tries++}`);
      return true;
    });
    await keeper.settle(b, a);
    await checkBoth(world, b.site, a.site, history);
    if (keeper.restarts > 0) throw new Broken(`a full disk ended a server ${keeper.restarts} times`);
    return story.join('; ');
  },
};

export const slowDiskScenario: Scenario = {
  name: 'slow-disk',
  covers: 'C7 R1 R16',
  about: 'each sync of the primary takes 50 ms more, of the secondary 200 ms: only latency',
  rounds: 1,
  async run(world) {
    const { a, b } = await world.pair();
    for (const [place, ms] of [
      [a, 50],
      [b, 200],
    ] as const) {
      place.site.node.launch = withSyncFaults(
        `delay_enter=${ms * 1000}`,
        join(place.site.node.folder, 'strace.log'),
      );
      await place.site.restart();
    }
    const history = world.history();
    const load = startLoad(world, a, history, world.seed, { name: `slow-${world.seed}`, clients: 8 });
    await load.reach(60);
    await load.stop();
    if (load.failed > 0) throw new Broken(`${load.failed} requests failed on a slow disk`);
    await settled(a.site, b.site);
    const syncs =
      readFileSync(join(a.site.node.folder, 'strace.log'), 'utf8').match(/INJECTED|DELAYED/g) ?? [];
    if (syncs.length === 0) throw new Broken('no sync was slowed: the fault did not happen');
    world.tally.cycles += syncs.length;
    await checkBoth(world, a.site, b.site, history);
    return `${syncs.length} syncs slowed`;
  },
};

export const syncErrorScenario: Scenario = {
  name: 'sync-error',
  covers: 'C7 R1',
  about:
    'a sync fails with EIO: the server ends at once and has every acknowledged write when it is started again',
  rounds: 3,
  async run(world, rounds) {
    const { a, b } = await world.pair();
    const history = world.history();
    for (let round = 0; round < rounds; round++) {
      const victim = world.random.chance(0.7) ? a : b;
      const { node } = victim.site;
      const nth = world.random.between(20, 60);
      node.launch = withSyncFaults(`error=EIO:when=${nth}`, join(node.folder, 'strace.log'));
      node.mayExit = true;
      // The one that fails may already be part of the start.
      await victim.site.restart().catch(() => undefined);
      const load = startLoad(world, a, history, world.seed + round, { name: `eio-${world.seed}-${round}` });
      const code = await node.ended();
      if (code !== 1) throw new Broken(`it ended with ${code} after a failed sync`);
      await load.stop();
      world.tally.cycles += 1;
      node.launch = {};
      node.mayExit = false;
      await node.start();
      await victim.site.unseal();
      await settled(a.site, b.site);
    }
    await checkBoth(world, a.site, b.site, history);
    return 'each server ended at once with status 1';
  },
};
