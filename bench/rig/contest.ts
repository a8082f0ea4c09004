/** Compares two servers under the same load, in alternating turns. */
import type { Run } from '../measurement.ts';
import type { Target } from '../results/figure.ts';
import type { Served } from './load.ts';
import { alternate, CPU_SUFFIX, type Side } from './turns.ts';

export type Contest = {
  readonly name: string;
  readonly rounds: number;
  readonly ours: () => Promise<Served>;
  /** A native program only has caches to fill, and is warm after one turn. */
  readonly other: (Side<Served> & { readonly native?: boolean }) | undefined;
  /** The target for requests per second. */
  readonly target?: Target | undefined;
  readonly cpuTarget?: Target | undefined;
  /** WARM_REQUESTS by default. */
  readonly warmRequests?: number;
};

/** Requests in the warm-up. V8 compiles hot code on the server's own core, over many thousand requests. */
export const WARM_REQUESTS = 15_000;

/** Runs the comparison and reports its figures. The first turns of each side are a warm-up. */
export async function contest(run: Run, asked: Contest): Promise<void> {
  const { name, rounds, ours, other, target, cpuTarget, warmRequests = WARM_REQUESTS } = asked;
  run.say(`${name}: warming up`);
  const turnsMax = run.tiny ? 1 : (3 * rounds * warmRequests) / WARM_REQUESTS;
  await warm(ours, turnsMax, warmRequests);
  if (other !== undefined) await warm(other.turn, other.native ? 1 : turnsMax, warmRequests);
  const tell = await alternate(run, rounds, ours, other);
  tell('perSecond', name, '/s', target);
  tell('cpuUs', name + CPU_SUFFIX, 'µs', cpuTarget);
  tell('p99Ms', `${name}: p99`, 'ms');
}

export async function warm(
  turn: () => Promise<Served>,
  turnsMax: number,
  wanted: number = WARM_REQUESTS,
): Promise<void> {
  let requests = 0;
  for (let turns = 0; turns < turnsMax && requests < wanted; turns++) requests += (await turn()).count;
}
