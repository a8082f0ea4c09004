/**
 * The new primary is lost while the former one rejoins over a slow link, and the former one must then serve one consistent state
 * (R57).
 */

import { rejoin } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { assertNoComplaints, checkEqual } from '../check.ts';
import { demoteFenced, fenced } from '../failover-steps.ts';
import type { Scenario } from '../scenario.ts';
import type { RelayedSite } from '../world.ts';

const NAMES = Array.from({ length: 60 }, (_, n) => `app/${n}`);
const SECRET_BYTES = 20_000;
const BYTES_PER_SECOND = 400_000;

export const secondDisasterScenario: Scenario = {
  name: 'second-disaster',
  covers: 'C1 C4 R57',
  about: 'the new primary is lost during the rejoin of the old one, which is killed too in every other round',
  rounds: 8,
  async run(world, rounds) {
    const { a, b } = await world.pair();
    let interrupted = 0;
    for (let round = 0; round < rounds; round++) {
      await writeAll(a, `shared ${round}`);
      await settled(a.site, b.site);
      a.links.partition();
      await writeAll(a, `old ${round}`);
      await kill(a);
      await b.site.promote();
      await writeAll(b, `new ${round}`);
      await restartFenced(a);

      b.links.both({ bytesPerSecond: BYTES_PER_SECOND });
      const lostAt = b.links.happened.bytes + world.random.between(0, 1.3 * NAMES.length * SECRET_BYTES);
      await a.site.must('POST', 'sys/replication/dr/secondary/update-primary', {
        dr_operation_token: await a.site.operationToken(),
        token: await b.site.activationToken(`a-${round}`),
        ca_file: b.site.node.tls.caFile,
      });
      await until(
        'the rejoin has come that far',
        async () => b.links.happened.bytes >= lostAt || (await a.site.drStatus()).state === 'stream-wals',
      );
      await kill(b);
      if (round % 2 === 1) await kill(a).then(() => a.site.resume());
      await until('a has left the sync', async () => (await a.site.drStatus()).role === 'secondary');
      await a.site.promote();

      const values = await Promise.all(NAMES.map((name) => a.site.get(name)));
      const states = [...new Set(values.map((value) => String(value).trim()))].join(' and ');
      assertNoComplaints([`old ${round}`, `new ${round}`].includes(states) ? [] : [`a serves ${states}`]);
      if (states.startsWith('old')) interrupted += 1;
      await restartFenced(b);
      await rejoin(b.site, a.site, `b-${round}`);
      await checkEqual(world, a.site, b.site);
      world.tally.cycles += 1;
    }
    return `${interrupted} rejoins were interrupted, and kept the old state`;
  },
};

async function writeAll({ site }: RelayedSite, state: string): Promise<void> {
  const data = { value: state.padEnd(SECRET_BYTES) };
  await Promise.all(NAMES.map((name) => site.must('POST', `secret/data/${name}`, { data })));
}

async function kill({ site, links }: RelayedSite): Promise<void> {
  await site.node.stop('SIGKILL');
  links.reset();
  links.heal();
}

async function restartFenced(place: RelayedSite): Promise<void> {
  await place.site.resume();
  await fenced(place);
  await demoteFenced(place);
}
