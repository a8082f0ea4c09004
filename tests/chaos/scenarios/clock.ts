/** C13: wall clocks that jump (R26). */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { Broken, checkNothingLost } from '../check.ts';
import { startLoad } from '../load.ts';
import type { Scenario } from '../scenario.ts';
import { withClockOf } from '../tool-launch.ts';
import type { RelayedSite } from '../world.ts';

async function withClock(place: RelayedSite): Promise<(seconds: number) => void> {
  const file = join(place.site.node.folder, 'clock');
  const set = (seconds: number): void => {
    writeFileSync(file, `${seconds < 0 ? '-' : '+'}${Math.abs(seconds)}\n`);
  };
  set(0);
  place.site.node.launch = withClockOf(file);
  await place.site.restart();
  return set;
}

const HOUR = 3600;

export const clockScenario: Scenario = {
  name: 'clock-jumps',
  covers: 'C13 R26 R29',
  about:
    'clocks jump an hour both ways under load: no link is lost, no token outlives its time or comes back',
  rounds: 6,
  async run(world, rounds) {
    const { a, b } = await world.pair();
    const setA = await withClock(a);
    const setB = await withClock(b);
    await settled(a.site, b.site);
    const history = world.history();
    const token = (ttl: string): Promise<string> => a.site.createToken({ ttl, policies: ['default'] });
    const valid = async (place: RelayedSite, value: string): Promise<boolean> =>
      (await place.site.statusOf('auth/token/lookup-self', value)) === 200;
    const short = await token('30m');
    const long = await token('6h');
    const load = startLoad(world, a, history, world.seed, { name: `clock-${world.seed}` });
    for (let i = 0; i < rounds; i++) {
      setA(world.random.pick([-HOUR / 4, HOUR / 4, 0]));
      setB(world.random.pick([-HOUR, HOUR, 0]));
      await load.reach(5);
      a.links.reset();
      await settled(a.site, b.site);
      world.tally.cycles += 1;
      world.tally.comparisons += 1;
    }
    if (!(await valid(a, short)) || !(await valid(a, long)))
      throw new Broken('a jump of 15 minutes ended a token of 30');
    setA(HOUR);
    await until('the short token ends', async () => !(await valid(a, short)));
    if (!(await valid(a, long))) throw new Broken('a jump of an hour ended a token of six');
    setA(0);
    if (await valid(a, short))
      throw new Broken('a token that had expired is valid again after the clock went back');
    setA(-HOUR);
    await a.site.put(`back-${world.seed}`, 1);
    const { ttl } = await a.site.read('auth/token/lookup-self', long);
    if (ttl > 7 * HOUR) throw new Broken(`a clock that went back made a token of 6 h live for ${ttl} s`);
    await load.stop();
    await checkNothingLost(world, a.site, history);
    if (load.failed > 0) throw new Broken(`${load.failed} requests failed`);
    await settled(a.site, b.site);
    setB(HOUR);
    await a.site.node.stop('SIGKILL');
    await b.site.promote();
    const after = (await b.site.read('auth/token/lookup-self', long)).ttl;
    if (after > 7 * HOUR) throw new Broken(`after the promotion the token of 6 h lives for ${after} s`);
    if (await valid(b, short)) throw new Broken('an expired token is valid on the promoted side');
    await checkNothingLost(world, b.site, history);
    return `token of 6 h has ${ttl} s on a clock an hour back, ${after} s on the promoted side`;
  },
};
