/**
 * The checks that a release requires, and how much of each. A gate runs in chunks. Each chunk is one process, whose exit code
 * says whether it passed. An interrupted chunk does not count, and is run again. Most take less than half a minute on two cores,
 * so that even a one-minute soak makes progress.
 */

export type Gate = {
  readonly name: string;
  /** What is counted. */
  readonly unit: string;
  /** How many a release needs. */
  readonly target: number;
  /** How many one chunk does. */
  readonly perChunk: number;
  /** Arguments for Node.js, relative to the repository. `chunk` counts from 0; every chunk tests something different. */
  readonly command: (chunk: number) => readonly string[];
};

/** Chunks start above the seeds of routine runs, so that a release repeats none of their worlds. */
const FIRST_SEED = 1_000_000;
const FUZZ_TARGETS = 10;
const INPUTS_PER_TARGET = 20_000;

function worlds(perChunk: number): Gate['command'] {
  return (chunk) => {
    const first = FIRST_SEED + chunk * perChunk;
    return ['sim/src/main.ts', '--seeds', `${first}..${first + perChunk - 1}`];
  };
}

function powerCuts(run: string, images: number): Gate['command'] {
  return (chunk) => [
    'tests/proof/crash/main.ts',
    '--run',
    run,
    '--images',
    String(images),
    '--seed',
    String(FIRST_SEED + chunk),
  ];
}

function chaos(scenario: string, rounds: number): Gate['command'] {
  return (chunk) => [
    'tests/chaos/main.ts',
    '--scenario',
    scenario,
    '--rounds',
    String(rounds),
    '--seed',
    String(FIRST_SEED + chunk),
  ];
}

export const GATES: readonly Gate[] = [
  { name: 'simulated-worlds', unit: 'worlds', target: 100_000, perChunk: 100, command: worlds(100) },
  {
    name: 'power-cuts-primary',
    unit: 'images',
    target: 50_000,
    perChunk: 200,
    command: powerCuts('primary', 200),
  },
  {
    name: 'power-cuts-standby',
    unit: 'images',
    target: 50_000,
    perChunk: 200,
    command: powerCuts('standby', 200),
  },
  { name: 'kills', unit: 'kill -9 cycles', target: 10_000, perChunk: 20, command: chaos('kill', 20) },
  {
    name: 'switchovers',
    unit: 'planned switchovers',
    target: 1000,
    perChunk: 5,
    command: chaos('switchover', 5),
  },
  {
    name: 'failovers',
    unit: 'crash failovers with failback',
    target: 1000,
    perChunk: 5,
    command: chaos('failover', 5),
  },
  {
    name: 'corruption-primary',
    unit: 'damaged files',
    target: 10_000,
    perChunk: 10,
    command: chaos('rot-primary', 10),
  },
  {
    name: 'corruption-standby',
    unit: 'damaged files',
    target: 10_000,
    perChunk: 10,
    command: chaos('rot-secondary', 10),
  },
  {
    name: 'fuzz',
    unit: 'inputs',
    target: 1_000_000_000,
    perChunk: FUZZ_TARGETS * INPUTS_PER_TARGET,
    command: (chunk) => [
      'tests/proof/fuzz/main.ts',
      '--execs',
      String(INPUTS_PER_TARGET),
      '--seed',
      String(FIRST_SEED + chunk),
    ],
  },
  {
    name: 'endurance',
    unit: 'minutes under load',
    target: 1200,
    perChunk: 10,
    command: (chunk) => [
      'tests/soak/endurance-main.ts',
      '--minutes',
      '10',
      '--seed',
      String(FIRST_SEED + chunk),
    ],
  },
];
