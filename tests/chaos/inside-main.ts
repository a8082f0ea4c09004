/** Runs the part of a scenario that belongs on a network of namespaces: see inside.ts. */
import { writeFileSync } from 'node:fs';
import { messageOf } from '@holdfast/api/values';
import type { InsideRequest, Report } from './inside.ts';
import { Lan } from './namespaces.ts';
import { SCENARIOS } from './scenarios.ts';
import { World } from './world.ts';

const { scenario, seed, workers, prefix, hosts, words, reportFile }: InsideRequest = JSON.parse(
  process.argv[2] ?? '',
);
const inside = SCENARIOS.find(({ name }) => name === scenario)?.inside;
if (inside === undefined) throw new Error(`no scenario ${scenario} runs inside of a network`);

const world = new World(seed, workers);
const interrupted = new Promise<never>((_, reject) => {
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => reject(new Error('interrupted')));
});
const story = await Promise.race([inside(world, Lan.known(prefix, hosts), words), interrupted]).then(
  (notes) => ({ held: true, notes }),
  (error: unknown) => ({ held: false, notes: messageOf(error) }),
);
await world.end();
const report: Report = {
  ...story,
  tally: world.tally,
  events: world.histories.flatMap(({ events }) => events),
};
writeFileSync(reportFile, JSON.stringify(report));
// An interrupted story still waits for servers that are gone.
process.exit(0);
