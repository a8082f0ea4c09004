/** C8: bit rot and truncated or missing files, on either side, while the server is running or stopped (R6). */
import { cpSync, rmSync } from 'node:fs';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import type { Site } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { assertNoComplaints, Broken, checkBoth, checkNothingLost } from '../check.ts';
import { type Damage, damage, type FileKind } from '../damage.ts';
import type { History } from '../history.ts';
import { startLoad } from '../load.ts';
import type { Scenario } from '../scenario.ts';
import { Wire } from '../wire.ts';
import type { RelayedSite, World } from '../world.ts';

const KINDS: readonly FileKind[] = [
  'wal',
  'wal',
  'state',
  'index',
  'pages',
  'log',
  'ldb',
  'ldb',
  'manifest',
  'current',
];
const WAYS: readonly Damage[] = ['flip', 'flip', 'zero', 'truncate', 'delete'];

/**
 *   halted    it does not start, or stops, and says why
 *   refused   it starts and answers reads of what is damaged with an error
 *   fenced    it starts, and stops writing because the other side holds more
 *   whole     everything is there: what was damaged was not in use, or was repaired
 */
type DamageOutcome = 'halted' | 'refused' | 'fenced' | 'whole';

/** Starts a damaged server and reads everything back. Throws Broken for a wrong response. */
async function outcomeOf(place: RelayedSite, history: History): Promise<DamageOutcome> {
  const { site } = place;
  try {
    await site.resume();
  } catch {
    return 'halted';
  }
  // Only contact with the DR secondary, which has more, reveals a truncated tail.
  await until(`${place.name} met its standby`, async () => {
    const status = await site.drStatus();
    return status.fenced ?? status.secondaries.some((row: AnyJson) => row.connection_status === 'connected');
  });
  if ((await site.drStatus()).fenced) return 'fenced';
  return readBack(site, history);
}

/** Reads everything back. Throws Broken for a wrong response; an error response does not count as wrong. */
async function readBack(site: Site, history: History): Promise<DamageOutcome> {
  const wire = new Wire({ address: new URL(site.node.address).host, caFile: site.node.tls.caFile });
  let refused = 0;
  try {
    for (const event of history.of('put', 'acknowledged')) {
      const answer = await wire.call('GET', `secret/data/${event.subject}`, site.rootToken);
      if (answer.status >= 500) {
        refused += 1;
        continue;
      }
      if (answer.status !== 200) throw new Broken(`${event.subject} is silently lost: ${answer.status}`);
      if (answer.json.data.data.value !== event.value) throw new Broken(`${event.subject} has another value`);
    }
  } catch (error) {
    if (error instanceof Broken) throw error;
    return 'halted';
  } finally {
    wire.close();
  }
  return refused > 0 ? 'refused' : 'whole';
}

/** Damages a random file in a random way, and returns a description. */
function damageSome(world: World, folder: string): string {
  for (;;) {
    const done = damage(folder, world.random.pick(KINDS), world.random.pick(WAYS), world.random);
    if (done !== undefined) return done;
  }
}

/** Enough writes that a stop leaves pages of the Merkle index. */
const WRITES_FOR_PAGES = 300;

async function prepare(
  world: World,
  a: RelayedSite,
  b: RelayedSite,
  history: History,
  name: string,
  writes = 60,
): Promise<void> {
  const load = startLoad(world, a, history, world.seed, { name, clients: 4 });
  await load.reach(writes);
  await load.stop();
  await settled(a.site, b.site);
}

export const rotPrimaryScenario: Scenario = {
  name: 'rot-primary',
  covers: 'C8 R6',
  about: 'damage to files of the stopped primary: found before use, and the standby has everything',
  rounds: 10,
  async run(world, rounds) {
    const { a, b } = await world.pair();
    const history = world.history();
    await prepare(world, a, b, history, `rot-${world.seed}`, WRITES_FOR_PAGES);
    // A stop writes the tables and the pages.
    await a.site.restart();
    await prepare(world, a, b, history, `rot2-${world.seed}`);
    await a.site.node.stop('SIGKILL');
    a.site.node.mayExit = true;
    const { dataFolder } = a.site.node;
    const clean = `${dataFolder}.clean`;
    cpSync(dataFolder, clean, { recursive: true });
    const seen: Record<string, number> = {};
    const complaints: string[] = [];
    for (let round = 0; round < rounds; round++) {
      const done = damageSome(world, dataFolder);
      const verdict = await outcomeOf(a, history).catch((error: unknown) => {
        if (!(error instanceof Broken)) throw error;
        complaints.push(`${done}: ${error.message}`);
        return 'broken';
      });
      seen[verdict] = (seen[verdict] ?? 0) + 1;
      world.tally.cycles += 1;
      await a.site.node.stop('SIGKILL');
      rmSync(dataFolder, { recursive: true });
      cpSync(clean, dataFolder, { recursive: true });
    }
    assertNoComplaints(complaints);
    await b.site.promote();
    await checkNothingLost(world, b.site, history);
    return `${JSON.stringify(seen)}; the standby has everything`;
  },
};

export const rotSecondaryScenario: Scenario = {
  name: 'rot-secondary',
  covers: 'C8 R6 R16',
  about: 'damage to files of the secondary: it halts or is repaired from the primary, and never spreads',
  rounds: 8,
  async run(world, rounds) {
    const { a, b } = await world.pair();
    const history = world.history();
    await prepare(world, a, b, history, `rot-${world.seed}`, WRITES_FOR_PAGES);
    await b.site.restart();
    await prepare(world, a, b, history, `rot2-${world.seed}`);
    const { dataFolder } = b.site.node;
    const clean = `${dataFolder}.clean`;
    const seen: Record<string, number> = {};
    const complaints: string[] = [];
    await b.site.node.stop('SIGKILL');
    cpSync(dataFolder, clean, { recursive: true });
    for (let round = 0; round < rounds; round++) {
      const running = world.random.chance(0.3);
      // Tables are checked only when they are opened.
      b.site.node.mayExit = running ? 'or-abort' : true;
      if (running) {
        await b.site.resume();
      }
      const done = damageSome(world, dataFolder);
      const word = await secondaryOutcome(a, b, running, history).catch((error: unknown) => {
        if (!(error instanceof Broken)) throw error;
        complaints.push(`${running ? 'running, ' : ''}${done}: ${error.message}`);
        return 'broken';
      });
      seen[word] = (seen[word] ?? 0) + 1;
      world.tally.cycles += 1;
      await b.site.node.stop('SIGKILL');
      a.links.heal();
      rmSync(dataFolder, { recursive: true });
      cpSync(clean, dataFolder, { recursive: true });
    }
    assertNoComplaints(complaints);
    b.site.node.mayExit = false;
    await b.site.resume();
    await checkBoth(world, a.site, b.site, history);
    return JSON.stringify(seen);
  },
};

/**
 * Returns the outcome for a damaged secondary: it halts, or it reaches its primary's Merkle root. In that case it is promoted
 * while cut off from its primary, and everything is read back.
 */
async function secondaryOutcome(
  a: RelayedSite,
  b: RelayedSite,
  running: boolean,
  history: History,
): Promise<string> {
  if (running) await b.site.node.stop('SIGTERM');
  try {
    await b.site.resume();
  } catch {
    return 'halted';
  }
  let last = '';
  const verdict = await until('b is equal to its primary, or stopped', async () => {
    const [one, two] = await Promise.all([a.site.drStatus(), b.site.drStatus().catch(() => undefined)]);
    if (two === undefined) return 'halted';
    if (one.fenced) throw new Broken('a damaged secondary fenced the primary');
    last = `${two.state}, ${two.last_error ?? 'no error'}`;
    if (two.state === 'stream-wals' && one.merkle_root === two.merkle_root) return 'equal root';
    return /stopped/.test(two.last_error ?? '') ? 'stopped' : undefined;
  }).catch((error: unknown) => {
    throw error instanceof Broken ? error : new Broken(`neither equal nor stopped: ${last}`);
  });
  if (verdict !== 'equal root') return verdict;
  a.links.refusing = true;
  a.links.reset();
  try {
    await b.site.promote();
  } catch {
    return 'equal root, not promoted';
  }
  return `equal root, promoted ${await readBack(b.site, history)}`;
}
