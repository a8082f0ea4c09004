/** C13: wall clocks that jump (R26). */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { promote, put } from '../../acceptance/site.ts';
import { assertNoComplaints, checkNothingLost } from '../check.ts';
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
    const token = async (ttl: string): Promise<string> =>
      (await a.site.must('POST', 'auth/token/create', { ttl, policies: ['default'] })).auth.client_token;
    const valid = async (place: RelayedSite, value: string): Promise<boolean> =>
      (await place.site.call('GET', 'auth/token/lookup-self', undefined, { token: value })).status === 200;
    const short = await token('30m');
    const long = await token('6h');
    const load = startLoad(world, a, history, world.seed, { name: `clock-${world.seed}`, clients: 2 });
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
      assertNoComplaints(['a jump of 15 minutes ended a token of 30']);
    setA(HOUR);
    await until('the short token ends', async () => !(await valid(a, short)));
    if (!(await valid(a, long))) assertNoComplaints(['a jump of an hour ended a token of six']);
    setA(0);
    if (await valid(a, short))
      assertNoComplaints(['a token that had expired is valid again after the clock went back']);
    setA(-HOUR);
    await put(a.site, `back-${world.seed}`, 1);
    const { ttl } = (await a.site.must('GET', 'auth/token/lookup-self', undefined, { token: long })).data;
    if (ttl > 7 * HOUR) assertNoComplaints([`a clock that went back made a token of 6 h live for ${ttl} s`]);
    await load.stop();
    await checkNothingLost(world, a.site, history);
    if (load.failed > 0) assertNoComplaints([`${load.failed} requests failed`]);
    await settled(a.site, b.site);
    setB(HOUR);
    await a.site.node.stop('SIGKILL');
    await promote(b.site);
    const after = (await b.site.must('GET', 'auth/token/lookup-self', undefined, { token: long })).data.ttl;
    if (after > 7 * HOUR) assertNoComplaints([`after the promotion the token of 6 h lives for ${after} s`]);
    if (await valid(b, short)) assertNoComplaints(['an expired token is valid on the promoted side']);
    await checkNothingLost(world, b.site, history);
    return `token of 6 h has ${ttl} s on a clock an hour back, ${after} s on the promoted side`;
  },
};
