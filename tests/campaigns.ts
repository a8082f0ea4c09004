/** The campaigns that `npm run search` knows by name. A campaign is a test file, which reads what was asked from tools/campaign.ts. */
import type { Options } from '../tools/campaign.ts';

export type Campaign = {
  readonly file: string;
  /** What its cases are, and what `--count` counts. */
  readonly about: string;
  /** Besides `--count`. */
  readonly options: readonly (keyof Options)[];
  /** The description of each case, by its name. Loading them is slow. */
  cases(): Promise<ReadonlyMap<string, string>>;
};

export const CAMPAIGNS: Readonly<Record<string, Campaign>> = {
  worlds: {
    file: 'sim/src/worlds.campaign.slow.test.ts',
    about: 'simulated worlds, by profile; counts the worlds of each, and prints every event of a single one',
    options: ['setup', 'real-crypto', 'keep'],
    async cases() {
      const { PROFILES } = await import('../sim/src/profiles.ts');
      const profiles = Object.entries(PROFILES).map(([name, { about }]) => [name, about] as const);
      return new Map([...profiles, ['kept', 'the worlds of sim/seeds']]);
    },
  },
  histories: {
    file: 'sim/src/histories/histories.campaign.slow.test.ts',
    about:
      'generated histories of put-back and recovery; counts histories, and prints every step of a single one',
    options: [],
    cases: async () => new Map(),
  },
  mutants: {
    file: 'sim/src/proof/mutants.campaign.slow.test.ts',
    about: 'planted bugs that the simulation must detect; counts the seeds that are tried for each',
    options: ['anywhere', 'keep'],
    cases: async () =>
      new Map((await import('../sim/src/mutants/all.ts')).MUTANTS.map(({ name, breaks }) => [name, breaks])),
  },
  crash: {
    file: 'tests/proof/crash/power-cuts.campaign.test.ts',
    about: 'power cuts, by recording; counts disk images',
    options: [],
    cases: async () => undescribed((await import('./proof/crash/recordings.ts')).RECORDERS),
  },
  fuzz: {
    file: 'tests/proof/fuzz/fuzz.campaign.test.ts',
    about: 'coverage-guided inputs, by parser; counts inputs',
    options: [],
    cases: async () => undescribed((await import('./proof/fuzz/targets.ts')).TARGETS),
  },
  chaos: {
    file: 'tests/chaos/scenarios.campaign.test.ts',
    about: 'faults of real processes, by scenario; counts rounds',
    options: ['case', 'workers', 'history'],
    async cases() {
      const { SCENARIOS, descriptionOf } = await import('./chaos/scenarios.ts');
      return new Map(SCENARIOS.map((scenario) => [scenario.name, descriptionOf(scenario)]));
    },
  },
  lifecycle: {
    file: 'tests/lifecycle/runs.campaign.test.ts',
    about: 'routine operations in random order on real clusters, by shape; counts the runs on each',
    options: ['steps', 'length', 'cover', 'shrink', 'secrets', 'build'],
    cases: async () =>
      new Map((await import('./lifecycle/shapes.ts')).SHAPES.map(({ name, about }) => [name, about])),
  },
};

function undescribed(cases: readonly { readonly name: string }[]): ReadonlyMap<string, string> {
  return new Map(cases.map(({ name }) => [name, '']));
}
