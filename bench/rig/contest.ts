/** One kind of request under load, on two sides in turns. */
import type { Run } from '../measurement.ts';
import type { Target } from '../results/figure.ts';
import type { Served } from './load.ts';
import { CPU_SUFFIX, inTurns, type Side } from './turns.ts';

export type Contest = {
  readonly name: string;
  readonly rounds: number;
  readonly ours: () => Promise<Served>;
  /** A native program only has caches to fill, and is warm after one turn. */
  readonly other: (Side<Served> & { readonly native?: boolean }) | undefined;
  /** Of the requests a second. */
  readonly target?: Target | undefined;
  readonly cpuTarget?: Target | undefined;
  /** WARM_REQUESTS by default. */
  readonly warmRequests?: number;
};

/** V8 compiles what is hot on the server's own core, over many thousand requests. */
export const WARM_REQUESTS = 15_000;

/** The first turns of each side do not count. */
export async function contest(run: Run, asked: Contest): Promise<void> {
  const { name, rounds, ours, other, target, cpuTarget, warmRequests = WARM_REQUESTS } = asked;
  run.say(`${name}: warming up`);
  const turnsMax = run.tiny ? 1 : (3 * rounds * warmRequests) / WARM_REQUESTS;
  await warm(ours, turnsMax, warmRequests);
  if (other !== undefined) await warm(other.turn, other.native ? 1 : turnsMax, warmRequests);
  const tell = await inTurns(run, rounds, ours, other);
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
