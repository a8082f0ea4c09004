/** The scenario type: a function of a seeded world that returns a one-line summary of what it verified, or throws. */
import type { Lan } from './namespaces.ts';
import type { World } from './world.ts';

export type Scenario = {
  readonly name: string;
  /** Rows of the table of faults in tests/chaos/README.md (C), and invariants it checks (R). */
  readonly covers: string;
  readonly about: string;
  /** The default number of rounds. */
  readonly rounds: number;
  /** Its parts that can run alone. `run` gets those of the scenario that `runScenario` was given. */
  readonly cases?: readonly string[];
  /** Why it runs only on request. */
  readonly onRequest?: string;
  /** If set, the reason why its servers never get request workers. */
  readonly withoutWorkers?: string;
  /** Runs the scenario, repeating its main part `rounds` times on one setup. Its counts go into the world's tally. */
  readonly run: (world: World, rounds: number, cases: readonly string[]) => Promise<string>;
  /** The part that `runInside` starts on a network of namespaces, with the arguments that it was given. */
  readonly inside?: (world: World, lan: Lan, words: readonly string[]) => Promise<string>;
};
