/**
 * `node tests/soak/endurance-main.ts --minutes M`: runs a pair at 70 % of its maximum load, and reports the memory and open files
 * of both servers over time. Exits with 1 if open files pile up, or if the DR secondary's data differs in the end.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { settled } from '../../tools/cluster/settled.ts';
import { put, type Site, startPair } from '../acceptance/site.ts';
import { type Sample, slopePerHour } from './slope.ts';

const LOAD_SHARE = 0.7;
const CLIENTS = 8;
const PATHS = 500;
const CALIBRATION_S = 15;
const SAMPLE_S = 5;
/** Open files may differ by connections that come and go. */
const FILES_TOLERATED = 24;

const { values } = parseArgs({
  options: { minutes: { type: 'string', default: '10' }, seed: { type: 'string', default: '1' } },
});

function residentBytes(site: Site): number {
  const kib = /^VmRSS:\s+(\d+) kB/m.exec(readFileSync(`/proc/${site.node.pid}/status`, 'utf8'))?.[1];
  return Number(kib) * 1024;
}

function openFiles(site: Site): number {
  return readdirSync(`/proc/${site.node.pid}/fd`).length;
}

/** Writes with `CLIENTS` clients for `seconds`, each waiting `pauseMs` between its writes. Returns writes per second. */
async function load(site: Site, seconds: number, pauseMs: number): Promise<number> {
  const begun = performance.now();
  let written = 0;
  const client = async (number: number): Promise<void> => {
    for (let i = number; performance.now() - begun < seconds * 1000; i += CLIENTS) {
      const answer = await put(site, `endurance/${i % PATHS}`, `${values.seed}-${i}`);
      if (answer.status !== 200) throw new Error(`a write ended with ${answer.status}: ${answer.text}`);
      written += 1;
      if (pauseMs > 0) await sleep(pauseMs);
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, (_, number) => client(number)));
  return written / seconds;
}

const ends: (() => Promise<void>)[] = [];
try {
  const { a, b } = await startPair({ after: (end) => void ends.push(end) });
  await load(a, CALIBRATION_S, 0);
  const highest = await load(a, CALIBRATION_S, 0);
  // A client that needs t for a write and pauses for t·(1/share − 1) gives this share of its load.
  const pauseMs = ((CLIENTS * 1000) / highest) * (1 / LOAD_SHARE - 1);
  const samples = new Map<Site, Sample[]>([
    [a, []],
    [b, []],
  ]);
  const begun = performance.now();
  const seconds = Number(values.minutes) * 60;
  let loading = true;
  const watching = (async () => {
    while (loading) {
      const at = (performance.now() - begun) / 1000;
      for (const [site, of] of samples)
        of.push({ seconds: at, bytes: residentBytes(site), files: openFiles(site) });
      await sleep(SAMPLE_S * 1000);
    }
  })();
  const rate = await load(a, seconds, pauseMs);
  loading = false;
  await watching;
  await settled(a, b);
  const parts: string[] = [];
  for (const [site, of] of samples) {
    // The first quarter fills caches and settles the collector.
    const steady = of.slice(Math.floor(of.length / 4));
    const files = steady.map((sample) => sample.files);
    const grown = (files.at(-1) ?? 0) - (files[0] ?? 0);
    const mib = (slopePerHour(steady) / 1024 / 1024).toFixed(1);
    const resident = ((steady.at(-1)?.bytes ?? 0) / 1024 / 1024).toFixed(0);
    parts.push(`${site.node.name}: ${resident} MiB, ${mib} MiB/h, files ${grown >= 0 ? '+' : ''}${grown}`);
    if (grown > FILES_TOLERATED) process.exitCode = 1;
  }
  console.log(
    `${rate.toFixed(0)} writes/s of ${highest.toFixed(0)} for ${values.minutes} min; ${parts.join('; ')}; equal in the end`,
  );
} finally {
  for (const end of ends) await end();
}
