/** C16: the folders of 0.1.0 are converted while both sites are stopped, with too little space and with kills (R27). */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { follow, type Site } from '../../../tools/cluster/builder.ts';
import { type Launch, until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { checkBoth, checkNothingLost } from '../check.ts';
import type { History } from '../history.ts';
import { startLoad } from '../load.ts';
import { buildOf } from '../other-build.ts';
import type { Scenario } from '../scenario.ts';
import { empty, fill, smallDisk } from '../small-disk.ts';
import { withSyncFaults } from '../tool-launch.ts';
import type { RelayedSite, World } from '../world.ts';

const RELEASES: readonly string[] = ['bfbb7e1', 'bb850ac'];
const DISK_MIB = 256;
/** Less than the reserve of such a disk and the data need together. */
const SCARCE_BYTES: number = 42 * 1024 * 1024;
const LARGE_SECRETS = 60;
/** So slow that a conversion notes its progress before it has copied the entries. */
const SYNC_DELAY_US = 400_000;

export const conversionScenario: Scenario = {
  name: 'conversion',
  covers: 'C16 R27',
  about: 'the folders of 0.1.0 are converted: short of space, killed, whole (root)',
  rounds: 1,
  onRequest: 'it needs the commits of the releases, which a shallow clone lacks',
  withoutWorkers: 'the releases lack the setting',
  async run(world) {
    const stories: string[] = [];
    for (const release of RELEASES) stories.push(await upgradeFrom(world, release));
    return stories.join('; ');
  },
};

async function upgradeFrom(world: World, release: string): Promise<string> {
  const { name, program } = buildOf(world, release);
  const old = { program };
  const a = await world.addSite('a', { launch: old, dataFolder: smallDisk(world, 'disk', DISK_MIB) });
  const b = await world.addSite('b', { launch: old });
  await a.site.mountSecrets();
  await follow(a.site, b.site);
  const history = world.history();
  for (let i = 0; i < LARGE_SECRETS; i++) {
    const [subject, value] = [`large/${i}`, `${i}`.padEnd(300_000, 'x')];
    assert.equal((await a.site.put(subject, value)).status, 200);
    history.add({ kind: 'put', subject, value, place: 'a', outcome: 'acknowledged' });
  }
  const serve = async (launch: Launch) => {
    await restart(a.site, launch);
    await checkNothingLost(world, a.site, history);
    await writeSome(world, a, history);
  };
  await writeSome(world, a, history);
  await b.site.node.stop('SIGTERM');

  await a.site.node.stop('SIGKILL');
  fill(a.site, SCARCE_BYTES);
  await assert.rejects(
    restart(a.site, {}),
    /could not convert the storage to format 3: no space left on device/,
  );
  assert.ok(!existsSync(join(a.site.node.dataFolder, 'generations', '1')));
  empty(a.site);
  await killInConversion(a.site);
  // What the release writes now must not be passed over as converted already.
  await serve(old);
  await killInConversion(a.site);
  await serve({});
  await restart(b.site, {});
  await settled(a.site, b.site);

  await assert.rejects(restart(a.site, old), /format 3, which this version cannot read/);
  await serve({});
  await checkBoth(world, a.site, b.site, history);
  return `${name} is converted`;
}

async function restart(site: Site, launch: Launch): Promise<void> {
  site.node.launch = launch;
  await site.restart();
}

async function writeSome(world: World, place: RelayedSite, history: History): Promise<void> {
  const options = { name: `conversion-${world.tally.cycles++}`, clients: 2, tokens: 0.1 };
  const load = startLoad(world, place, history, world.seed, options);
  await load.reach(20);
  await load.stop();
}

async function killInConversion({ node }: Site): Promise<void> {
  await node.stop('SIGKILL');
  const logged = statSync(node.logFile).size;
  node.launch = withSyncFaults(`delay_enter=${SYNC_DELAY_US}`, join(node.folder, 'strace.log'));
  const ended = assert.rejects(node.start(), /stopped/);
  const log = () => readFileSync(node.logFile).subarray(logged).toString();
  await until('the conversion reports progress', async () => log().includes('copying the entries'));
  const probe = await node.call('GET', 'sys/health?sealedcode=200');
  assert.deepEqual([probe.status, probe.json.sealed], [200, true]);
  await node.stop('SIGKILL');
  await ended;
  assert.doesNotMatch(log(), /the storage is converted/);
}
