/**
 * Runs one target on seeded inputs. It may throw only its declared refusals, no input may block for 20 ms, and none may cost more
 * than 8 times its size in live memory. Inputs that reach new code join the pool.
 */
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { watchCoverage } from './coverage.ts';
import { mutate, seededRandom } from './mutate.ts';
import { seed, type Target } from './target.ts';

export type Finding = {
  readonly target: string;
  readonly kind: 'crash' | 'slow' | 'memory';
  readonly detail: string;
  /** The input in base64, truncated if it is large. */
  readonly input: string;
};

export type Report = {
  readonly target: string;
  readonly execs: number;
  readonly pool: number;
  readonly blocks: number;
  readonly refused: number;
  readonly seconds: number;
  readonly findings: readonly Finding[];
};

const BATCH = 256;
const POOL_MAX = 4096;
const BLOCK_MS_MAX = 20;
/** How often an input that seemed slow is run again and measured, so that a busy machine causes no finding. */
const SLOW_RERUNS = 5;
const MEASUREMENTS = 3;
const MEMORY_FACTOR_MAX = 8;
/** A fixed allowance on top: a few bytes of input can become a larger object, such as a list node, and limits bound their number. */
const MEMORY_FLOOR_BYTES = 4 * 1024 * 1024;
const FINDINGS_MAX = 5;
/** Larger than any mutated input. */
const SHOWN_BYTES_MAX = 64 * 1024;

async function failureOf(
  target: Target,
  input: Uint8Array,
): Promise<{ readonly refused: boolean; readonly crash?: string; readonly parsed?: unknown }> {
  try {
    return { refused: false, parsed: await target.run(input) };
  } catch (failure) {
    if (target.refuses(failure)) return { refused: true };
    return {
      refused: true,
      crash: failure instanceof Error ? (failure.stack ?? failure.message) : String(failure),
    };
  }
}

/**
 * Returns this thread's CPU time for `input` in ms, which excludes other work on the machine. That clock may be coarse, so one
 * measurement covers several runs. The lowest of several measurements counts, because neighbours also slow a processor down.
 */
export async function workMs(target: Target, input: Uint8Array): Promise<number> {
  let least = Number.POSITIVE_INFINITY;
  for (let i = 0; i < MEASUREMENTS; i++) {
    const before = process.threadCpuUsage();
    for (let run = 0; run < SLOW_RERUNS; run++) await failureOf(target, input);
    const { user, system } = process.threadCpuUsage(before);
    least = Math.min(least, (user + system) / 1000 / SLOW_RERUNS);
  }
  return least;
}

/** Returns the garbage collector's function, which Node.js exposes only on request. */
function collector(): () => void {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  return () => {
    collect();
    // Buffers are freed in the background. The next collection waits for that.
    collect();
  };
}

/** Returns the bytes that the parsed result retains, as the minimum of several runs. */
async function liveBytes(target: Target, input: Uint8Array): Promise<number> {
  const collect = collector();
  // A call for each run: a suspended function may keep the result of its last `await` alive.
  const measure = async () => {
    await setImmediate();
    collect();
    const before = process.memoryUsage();
    const kept = [await failureOf(target, input)];
    collect();
    const after = process.memoryUsage();
    // Until here it must not be collected.
    kept.pop();
    return after.heapUsed + after.arrayBuffers - before.heapUsed - before.arrayBuffers;
  };
  return Math.min(await measure(), await measure(), await measure());
}

function findingOf(target: Target, kind: Finding['kind'], detail: string, input: Uint8Array): Finding {
  const shown = Buffer.from(input.subarray(0, SHOWN_BYTES_MAX)).toString('base64');
  return { target: target.name, kind, detail, input: shown };
}

const msFor = (ms: number, input: Uint8Array): string => `${ms.toFixed(1)} ms for ${input.length} bytes`;

/**
 * Checks the time and memory limits on the large inputs of a target. Call it before any `fuzz`: V8's coverage counters make the
 * code under test several times slower from then on. `blockMsMax` is how long an input may take, in ms.
 */
export async function tryLarge(
  target: Target,
  blockMsMax: number = BLOCK_MS_MAX,
): Promise<readonly Finding[]> {
  const findings = await Array.fromAsync(target.large, async (input) => {
    const { crash } = await failureOf(target, input);
    if (crash !== undefined) return [findingOf(target, 'crash', crash, input)];
    const ms = await workMs(target, input);
    if (ms > blockMsMax) return [findingOf(target, 'slow', msFor(ms, input), input)];
    const bytes = await liveBytes(target, input);
    if (bytes <= MEMORY_FLOOR_BYTES + MEMORY_FACTOR_MAX * input.length) return [];
    return [findingOf(target, 'memory', `${bytes} bytes for ${input.length}`, input)];
  });
  return findings.flat();
}

/** Runs `execs` inputs; the same seed gives the same ones as long as the code under test does not change. */
export async function fuzz(
  target: Target,
  options: {
    readonly seed: number;
    readonly execs: number;
    readonly watch: readonly string[];
    /** Decides on an input that is slow in this thread. */
    readonly measure: typeof workMs;
  },
): Promise<Report> {
  const random = seededRandom(options.seed);
  const words = target.dictionary.map(seed);
  const pool = [...target.seeds];
  const findings: Finding[] = [];
  const coverage = await watchCoverage(options.watch);
  const started = performance.now();
  let refused = 0;
  let execs = 0;
  const find = (kind: Finding['kind'], detail: string, input: Uint8Array): void => {
    if (findings.length < FINDINGS_MAX) findings.push(findingOf(target, kind, detail, input));
  };
  while (execs < options.execs && findings.length < FINDINGS_MAX) {
    const batch: Uint8Array[] = [];
    for (let i = 0; i < BATCH && execs < options.execs; i++, execs++) {
      const parent = pool[random.below(pool.length)] ?? new Uint8Array(0);
      const input =
        execs < target.seeds.length
          ? (target.seeds[execs] as Uint8Array)
          : mutate(parent, random, pool, words, target.inputBytesMax);
      batch.push(input);
      const began = performance.now();
      const outcome = await failureOf(target, input);
      if (outcome.refused) refused += 1;
      if (outcome.crash !== undefined) find('crash', outcome.crash, input);
      else if (performance.now() - began > BLOCK_MS_MAX && (await workMs(target, input)) > BLOCK_MS_MAX) {
        const ms = await options.measure(target, input);
        if (ms > BLOCK_MS_MAX) find('slow', msFor(ms, input), input);
      }
    }
    // A batch that reached new code is split to find which of its inputs did; the rest of it joins as well, which costs a little
    // pool and saves reading the counters for every input.
    if ((await coverage.grew()) && pool.length < POOL_MAX) pool.push(...batch.filter((_, i) => i % 16 === 0));
  }
  const blocks = coverage.blocks();
  await coverage.stop();
  return {
    target: target.name,
    execs,
    pool: pool.length,
    blocks,
    refused,
    seconds: (performance.now() - started) / 1000,
    findings,
  };
}
