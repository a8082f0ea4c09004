/**
 * Runs one target on seeded inputs. Nothing but a declared refusal may come out, no input may
 * block for 20 ms, and none may cost more than 8 times its size in live memory. Inputs that reach new code join the
 * pool.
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
  /** Base64 of the input, of a large one of its beginning. */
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
/** An input that seemed slow is run again and measured: a busy machine is no finding. */
const SLOW_RERUNS = 5;
const MEASUREMENTS = 3;
const MEMORY_FACTOR_MAX = 8;
/** Besides: what a few bytes of input can become, such as the node of a list, is bounded by limits on their number. */
const MEMORY_FLOOR_BYTES = 4 * 1024 * 1024;
const FINDINGS_MAX = 5;
/** More than any mutated input has. */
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
 * Time that this thread works on `input`, ms: what others do on the machine is no work of a parser. The clock of that may
 * tick slowly, so several runs are one measurement; the least of some counts, for neighbours slow a processor down too.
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

/** The collector, which node shows only to those who ask. */
function collector(): () => void {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  return () => {
    collect();
    // Buffers are given back beside the program; the next collection waits for the end of that.
    collect();
  };
}

/** Bytes that live as long as what was parsed does, least of several runs. */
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
 * The rules of time and memory for the large inputs of a target. To be called before any `fuzz`: V8 counts what it
 * covers in the very code under test, which is several times as slow from then on.
 *
 * @param blockMsMax how long an input may take, ms.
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
    // A batch that reached new code is split to find which of its inputs did; the rest of it joins as well,
    // which costs a little pool and saves a look at the counters for every input.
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
