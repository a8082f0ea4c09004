/** What a scenario is: a function of a seeded world that says in one line what held, or throws. */
import type { Lan } from './namespaces.ts';
import type { World } from './world.ts';

export type Scenario = {
  readonly name: string;
  /** Rows of the table of faults in tests/chaos/README.md (C), and invariants it checks (R). */
  readonly covers: string;
  readonly about: string;
  /** Rounds of a landing. */
  readonly rounds: number;
  /** Its parts that can run alone. `run` gets those of the scenario that `runScenario` was given. */
  readonly cases?: readonly string[];
  /** Why it runs only on request. */
  readonly onRequest?: string;
  /** Its servers never get request workers; why. */
  readonly withoutWorkers?: string;
  /** `rounds` repeats the heart of it on one stage. What it counts is in the tally of the world. */
  readonly run: (world: World, rounds: number, cases: readonly string[]) => Promise<string>;
  /** The part that `runInside` starts on a network of namespaces, with the words that it was given. */
  readonly inside?: (world: World, lan: Lan, words: readonly string[]) => Promise<string>;
};
