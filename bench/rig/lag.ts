/** The lag of a follower under a steady stream of writes, seen from outside and in the same way for every product. */
import { setTimeout as sleep } from 'node:timers/promises';
import { percentile } from '../results/figure.ts';
import { headOf, statusOf } from './replication.ts';
import { SECRET_BODY, secretPath } from './secrets.ts';
import type { Server } from './server.ts';
import { secondsOf } from './turns.ts';

export type Stream = {
  write(): Promise<unknown>;
  /** How far the primary has written, and how far the follower has applied. */
  written(): Promise<number>;
  applied(): Promise<number>;
};

/** A prime, so that the marks fall on every phase of the writes. */
const MARKS_PER_SECOND = 67;

/** Returns the stream between two clusters. Each write creates a new secret. */
export function streamOf(
  primary: Server,
  secondary: Server,
  pathOf: (n: number) => string = secretPath,
): Stream {
  let next = 0;
  return {
    write: () => primary.client.call('POST', pathOf(next++), SECRET_BODY),
    written: () => headOf(primary),
    applied: async () => (await statusOf(secondary)).last_remote_wal,
  };
}

/** Measures the lag. A mark is the primary's position at one moment, and its lag lasts until the follower reports that position. */
export async function lagOf(stream: Stream, rate: number, seconds: number) {
  const lagsMs: number[] = [];
  const questionsMs: number[] = [];
  let question: Promise<number> | undefined;
  const ask = async (): Promise<number> => {
    const begun = performance.now();
    const position = await stream.applied();
    questionsMs.push(performance.now() - begun);
    question = undefined;
    return position;
  };
  const mark = async (): Promise<void> => {
    const position = await stream.written();
    const begun = performance.now();
    for (;;) {
      // Marks share one query, so a lagging follower gets no more queries than one that keeps up.
      question ??= ask();
      if ((await question) >= position) break;
      await sleep(1);
    }
    lagsMs.push(performance.now() - begun);
  };
  const [tookS] = await Promise.all([
    secondsOf(() => steadily(rate, seconds, stream.write)),
    steadily(MARKS_PER_SECOND, seconds, mark),
  ]);
  return {
    p50Ms: percentile(lagsMs, 0.5),
    p99Ms: percentile(lagsMs, 0.99),
    questionMs: percentile(questionsMs, 0.5),
    perSecond: (rate * seconds) / tookS,
  };
}

/** Starts `work` at a fixed rate, whether or not earlier calls have ended, so that a server pause counts for its whole length. */
async function steadily(rate: number, seconds: number, work: () => Promise<unknown>): Promise<void> {
  const begun = performance.now();
  const begunWork: Promise<unknown>[] = [];
  const failures: unknown[] = [];
  for (let n = 1; n <= rate * seconds && failures.length === 0; n++) {
    const earlyMs = begun + (n * 1000) / rate - performance.now();
    if (earlyMs > 0) await sleep(earlyMs);
    begunWork.push(work().catch((failure: unknown) => failures.push(failure)));
  }
  await Promise.all(begunWork);
  if (failures.length > 0) throw failures[0];
}
