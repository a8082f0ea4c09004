/** The parts of the test suite: which files each has, which command runs it, and how. */
import { existsSync, globSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { ROOT } from './layers.ts';

export type Part = {
  readonly kind: 'test' | 'proof';
  /** Folders, files, and prefixes that end in `*`. A file belongs to the part with the longest one that leads to it. */
  readonly places: readonly string[];
  /** Real browsers, processes and clocks: a timeout or a failed set-up is retried once. */
  readonly realTime?: true;
  /** Its code keeps no state in its process, so its files may share one. */
  readonly pure?: true;
  /**
   * A part that runs by itself, for it keeps both cores busy, and how many of its files at once. A browser mostly waits
   * for its clusters, and a power cut for its engine; chaos spreads its own work. The packages rebuild the program that all
   * other parts run.
   */
  readonly alone?: number;
  /** It only computes. So it runs beside the other parts at the lowest priority, in the time that they spend waiting. */
  readonly behind?: true;
  /** A longer time limit in CI, for files whose cases multiply when much has changed. */
  readonly minutesMax?: number;
};

/** Tests of `core` that try every case of a kind, or build several clusters for each case. */
const EXHAUSTIVE = [
  'backends/accounts/found-users.test.ts',
  'backends/engines/aws/failover.test.ts',
  'backends/engines/database/failover.test.ts',
  'backends/engines/identity/large-groups.test.ts',
  'backends/engines/transit/import.test.ts',
  'backends/engines/transit/put-back.test.ts',
  'cluster/election/dr-pair.test.ts',
  'cluster/election/fencing.test.ts',
  'cluster/election/standby-reads.test.ts',
  'cluster/raft/conversion.test.ts',
  'cluster/raft/upgrade',
  'convert/run/incremental.test.ts',
  'convert/standby',
  'replication/dr/commands/restore-random.test.ts',
  'replication/dr/facts/serving.test.ts',
  'replication/dr/keys',
  'replication/dr/witness/commands.test.ts',
  'replication/dr/witness/outages.test.ts',
  'replication/operations/auto-failover/rejoiner.test.ts',
  'replication/performance/departures',
  'replication/performance/fencing',
  'replication/performance/filters',
  'replication/performance/keys.test.ts',
  'replication/performance/secondary',
  'replication/performance/stranded',
  'replication/performance/with-dr.test.ts',
  'replication/renewals.test.ts',
  'replication/version-gate.test.ts',
  'requests/kernel/forwarding/local-mounts.test.ts',
  'requests/kernel/forwarding/logins.test.ts',
  'requests/system/namespaces-matrix.test.ts',
  'requests/system/namespaces-replication.test.ts',
  'requests/system/recovery/every-*',
  'requests/system/recovery/replication.test.ts',
  'requests/system/recovery/stranded-writes.test.ts',
  'requests/system/replication/dr/grace.test.ts',
  'requests/system/replication/put-back.test.ts',
  'requests/system/replication/put-back/every-*',
  'requests/workers/replication.test.ts',
  'storage/seal/migration.test.ts',
  'storage/seal/root-rotation.test.ts',
].map((place) => `core/src/${place}`);

export const PARTS: Readonly<Record<string, Part>> = {
  tools: { kind: 'test', places: ['tools', 'api/src', 'packaging/manual.test.ts'] },
  core: { kind: 'test', places: ['core/src'], pure: true },
  scenarios: {
    kind: 'proof',
    places: ['core/src/scenarios', 'core/src/replication/scenarios'],
    pure: true,
    behind: true,
  },
  exhaustive: { kind: 'proof', places: EXHAUSTIVE, pure: true, behind: true },
  server: { kind: 'test', places: ['server/src'] },
  'server-slow': {
    kind: 'proof',
    places: [
      'backup/damage',
      'backup/drills',
      'backup/gaps',
      'backup/loaded',
      'backup/performance',
      'backup/root-keys',
      'backup/s3/bucket',
      'backup/seals',
      'cluster/doctor',
      'backup/window',
      'backup/wrong-clock',
      'crypto/keys',
      'deploy/plan',
      'storage/embedded-crash',
      'main',
    ].map((name) => `server/src/${name}.test.ts`),
  },
  cli: { kind: 'test', places: ['cli/src'] },
  web: { kind: 'test', places: ['web/src', 'web/manual'] },
  sim: { kind: 'proof', places: ['sim/src'] },
  fuzz: { kind: 'proof', places: ['tests/fuzz'] },
  advice: { kind: 'proof', places: ['tools/advice'], realTime: true },
  watchdog: { kind: 'proof', places: ['tools/watchdog.test.ts'], realTime: true },
  ci: {
    kind: 'proof',
    places: ['run-tests', 'retryable', 'commit', 'actionlint'].map((name) => `tools/${name}.test.ts`),
    realTime: true,
  },
  soak: { kind: 'proof', places: ['tests/soak'] },
  bench: { kind: 'test', places: ['bench'] },
  smoke: {
    kind: 'test',
    places: ['guide', 'stored-data', 'node-vault'].map((name) => `tests/acceptance/${name}.test.ts`),
    realTime: true,
  },
  acceptance: {
    kind: 'proof',
    places: ['tests/acceptance', 'tests/acceptance/hosts/openbao'],
    realTime: true,
  },
  hosts: { kind: 'proof', places: ['tests/acceptance/hosts'], realTime: true, alone: 1 },
  nodes: {
    kind: 'proof',
    places: ['tests/acceptance/nodes', 'tests/chaos/nodes.test.ts'],
    realTime: true,
    alone: 1,
  },
  packages: { kind: 'proof', places: ['packaging'], realTime: true, alone: 2 },
  worlds: { kind: 'proof', places: ['sim/src/worlds.test.ts'], behind: true, minutesMax: 45 },
  chaos: { kind: 'proof', places: ['tests/chaos'], realTime: true, alone: 1, minutesMax: 45 },
  lifecycle: { kind: 'proof', places: ['tests/lifecycle'], realTime: true, alone: 1, minutesMax: 30 },
  production: { kind: 'proof', places: ['tests/production'], realTime: true, alone: 1, minutesMax: 45 },
  release: { kind: 'proof', places: ['tests/release'], realTime: true, alone: 1 },
  plugins: { kind: 'proof', places: ['tests/plugins'], realTime: true, alone: 1 },
  crash: { kind: 'proof', places: ['tests/crash'], alone: 2 },
  databases: {
    kind: 'proof',
    places: [
      'server/src/storage/postgresql',
      'server/src/storage/etcd/real',
      'server/src/migrate',
      'tests/acceptance/databases',
    ],
    realTime: true,
  },
  members: {
    kind: 'proof',
    places: [
      'server/src/raft/member/member.test.ts',
      'server/src/raft/member/copies.test.ts',
      'server/src/raft/member/recovery.test.ts',
    ],
    realTime: true,
    alone: 1,
  },
  browser: { kind: 'proof', places: ['web/e2e'], realTime: true, alone: 3, minutesMax: 30 },
};

const PLACES = Object.entries(PARTS)
  .flatMap(([name, { places }]) => places.map((place) => ({ name, place })))
  .sort((a, b) => b.place.length - a.place.length);

/** The part that runs `file`, a path below the root. */
export function partOf(file: string): string | undefined {
  return PLACES.find(({ place }) => file === place || file.startsWith(prefixOf(place)))?.name;
}

function prefixOf(place: string): string {
  return place.endsWith('*') ? place.slice(0, -1) : `${place}/`;
}

/** How the part of `file` runs it. */
export function rulesOf(file: string): Partial<Part> {
  return PARTS[partOf(file) ?? ''] ?? {};
}

export function runsBehind(file: string): boolean {
  return rulesOf(file).behind === true;
}

function testsBelow(place: string): readonly string[] {
  return globSync(`${place}/**/*.test.ts`, { cwd: ROOT, exclude: ['**/node_modules/**'] });
}

export function filesOf(part: string): readonly string[] {
  const files = (PARTS[part]?.places ?? [])
    .map((place) => (place.endsWith('*') ? dirname(place) : place))
    .flatMap((place) => (place.endsWith('.ts') ? [place] : testsBelow(place)));
  return [...new Set(files)].filter((file) => partOf(file) === part).sort();
}

/** The test files that `words` ask for: names of parts, or paths, from `cwd` or the root, of tests, sources and folders. */
export function asked(
  kind: 'test' | 'proof',
  words: readonly string[],
  cwd: string,
): { readonly files: readonly string[] } | { readonly mistake: string } {
  const files = new Set<string>();
  const names = words.length > 0 ? words : Object.keys(PARTS).filter((name) => PARTS[name]?.kind === kind);
  for (const name of names) {
    const found = Object.hasOwn(PARTS, name) ? filesOf(name) : testsAt(name, cwd);
    if (found === undefined || found.length === 0) {
      const why = found === undefined ? 'is no part and no path' : 'has no tests';
      return { mistake: `${name} ${why}; the parts are ${Object.keys(PARTS).join(', ')}` };
    }
    for (const file of found) files.add(file);
  }
  return { files: [...files].sort() };
}

function testsAt(path: string, cwd: string): readonly string[] | undefined {
  const full = [resolve(cwd, path), join(ROOT, path)].find((candidate) => existsSync(candidate));
  if (full === undefined) return undefined;
  const place = relative(ROOT, full).split(sep).join('/');
  if (statSync(full).isDirectory()) return testsBelow(place);
  if (place.endsWith('.test.ts')) return [place];
  const beside = place.replace(/\.tsx?$/, '.test.ts');
  return beside !== place && existsSync(join(ROOT, beside)) ? [beside] : [];
}
