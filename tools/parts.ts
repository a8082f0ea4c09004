/** The parts of the test suite: which files each has, which command runs it, and how. */
import { existsSync, globSync, statSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';
import { ROOT } from './layers.ts';

export type Part = {
  readonly kind: 'test' | 'proof';
  /** Folders and files below the root; a file belongs to the part with the longest one that leads to it. */
  readonly places: readonly string[];
  /** Real browsers, processes and clocks: what fails there may be this machine's moment, and gets a second try. */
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
};

export const PARTS: Readonly<Record<string, Part>> = {
  tools: { kind: 'test', places: ['tools', 'api/src', 'packaging/manual.test.ts'] },
  core: { kind: 'test', places: ['core/src'], pure: true },
  scenarios: {
    kind: 'proof',
    places: ['core/src/scenarios', 'core/src/replication/scenarios'],
    pure: true,
    behind: true,
  },
  server: { kind: 'test', places: ['server/src'] },
  cli: { kind: 'test', places: ['cli/src'] },
  web: { kind: 'test', places: ['web/src'] },
  sim: { kind: 'proof', places: ['sim/src'] },
  fuzz: { kind: 'proof', places: ['tests/fuzz'] },
  advice: { kind: 'proof', places: ['tools/advice'], realTime: true },
  watchdog: { kind: 'proof', places: ['tools/watchdog.test.ts'], realTime: true },
  soak: { kind: 'proof', places: ['tests/soak'] },
  bench: { kind: 'test', places: ['bench'] },
  smoke: {
    kind: 'test',
    places: ['guide', 'failover', 'stored-data', 'node-vault'].map(
      (name) => `tests/acceptance/${name}.test.ts`,
    ),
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
  worlds: { kind: 'proof', places: ['sim/src/worlds.test.ts'], behind: true },
  chaos: { kind: 'proof', places: ['tests/chaos'], realTime: true, alone: 1 },
  lifecycle: { kind: 'proof', places: ['tests/lifecycle'], realTime: true, alone: 1 },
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
  browser: { kind: 'proof', places: ['web/e2e'], realTime: true, alone: 3 },
};

const PLACES = Object.entries(PARTS)
  .flatMap(([name, { places }]) => places.map((place) => ({ name, place })))
  .sort((a, b) => b.place.length - a.place.length);

/** The part that runs `file`, a path below the root. */
export function partOf(file: string): string | undefined {
  return PLACES.find(({ place }) => file === place || file.startsWith(`${place}/`))?.name;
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

/** The test files that `words` ask for: names of parts, or paths, from `cwd` or the root, of tests, sources and folders. */
export function asked(
  kind: 'test' | 'proof',
  words: readonly string[],
  cwd: string,
): { readonly files: readonly string[] } | { readonly mistake: string } {
  const files = new Set<string>();
  const names = words.length > 0 ? words : Object.keys(PARTS).filter((name) => PARTS[name]?.kind === kind);
  for (const name of names) {
    const found = Object.hasOwn(PARTS, name)
      ? (PARTS[name]?.places ?? [])
          .flatMap((place) => (place.endsWith('.ts') ? [place] : testsBelow(place)))
          .filter((file) => partOf(file) === name)
      : testsAt(name, cwd);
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
