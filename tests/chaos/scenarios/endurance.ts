/** A pair at 70 % of its maximum load. Reports the memory of both servers over time, and fails if open files pile up. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Site, startPair } from '../../../tools/cluster/builder.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import type { Scenario } from '../scenario.ts';
import { type Sample, slopePerHour } from '../slope.ts';

const LOAD_SHARE = 0.7;
const CLIENTS = 8;
const PATHS = 500;
const CALIBRATION_S = 15;
const SAMPLE_S = 5;
/** Open files may differ by connections that come and go. */
const FILES_TOLERATED = 24;
const MIB = 1024 * 1024;

export const enduranceScenario: Scenario = {
  name: 'endurance',
  covers: 'R3',
  about: 'a minute of steady load a round, after which no open files have piled up',
  rounds: 10,
  onRequest: 'it takes hours to show a slow leak',
  async run(world, minutes) {
    const { a, b } = await startPair(world, world.settings);
    await load(a, CALIBRATION_S, 0);
    const highest = await load(a, CALIBRATION_S, 0);
    // A client that needs t for a write and pauses for t·(1/share − 1) gives this share of its load.
    const pauseMs = ((CLIENTS * 1000) / highest) * (1 / LOAD_SHARE - 1);
    const watched = [a, b].map((site) => ({ site, samples: [sampleOf(site)] }));
    const stopWatching = world.inBackground(async () => {
      for (const { site, samples } of watched) samples.push(sampleOf(site));
      await sleep(SAMPLE_S * 1000);
    });
    const rate = await load(a, minutes * 60, pauseMs);
    await stopWatching();
    await settled(a, b);
    const trends = watched.map(({ site, samples }) => trendOf(site.node.name, samples));
    return `${rate.toFixed(0)} writes/s of ${highest.toFixed(0)}; ${trends.join('; ')}`;
  },
};

function sampleOf({ node: { pid } }: Site): Sample {
  const kib = /^VmRSS:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  return {
    seconds: process.uptime(),
    bytes: Number(kib) * 1024,
    files: readdirSync(`/proc/${pid}/fd`).length,
  };
}

function trendOf(name: string, samples: readonly Sample[]): string {
  // The first quarter fills caches and settles the collector.
  const steady = samples.slice(Math.floor(samples.length / 4));
  const { bytes, files } = steady.at(-1) ?? assert.fail('there is no sample');
  const grown = files - (steady[0]?.files ?? 0);
  assert.ok(grown <= FILES_TOLERATED, `${name} has ${grown} more open files`);
  return `${name}: ${(bytes / MIB).toFixed(0)} MiB, ${(slopePerHour(steady) / MIB).toFixed(1)} MiB/h`;
}

/** Writes with `CLIENTS` clients for `seconds`, each waiting `pauseMs` between its writes. Returns writes per second. */
async function load(site: Site, seconds: number, pauseMs: number): Promise<number> {
  const begun = performance.now();
  let written = 0;
  const client = async (number: number): Promise<void> => {
    for (let i = number; performance.now() - begun < seconds * 1000; i += CLIENTS) {
      const answer = await site.put(`endurance/${i % PATHS}`, `${begun}-${i}`);
      if (answer.status !== 200) throw new Error(`a write ended with ${answer.status}: ${answer.text}`);
      written += 1;
      if (pauseMs > 0) await sleep(pauseMs);
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, (_, number) => client(number)));
  return written / seconds;
}
