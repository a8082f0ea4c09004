/**
 * The picture of the architecture, as a table that the build checks: a folder may import only from rows below
 * its own. `npm run generate -- picture` prints it with line counts, `npm run generate` puts it without them into ARCHITECTURE.md, and
 * `layers.test.ts` fails on an import that points up.
 */
import { globSync, readFileSync } from 'node:fs';
import { dirname, join, normalize, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

export const ROOT: string = dirname(dirname(fileURLToPath(import.meta.url)));

type Group = {
  readonly what: string;
  /** Top first. The folders of one row do not import each other. Files directly in the group are above all rows. */
  readonly rows?: readonly string[];
};

/** The folders of `core/src`, top first. Each has a DESIGN.md. */
export const CORE_GROUPS: Readonly<Record<string, Group>> = {
  cluster: {
    what: 'high availability: leader election, Raft, autopilot',
    rows: ['raft', 'election', 'autopilot replica lease', 'membership'],
  },
  node: { what: 'one node: wiring, unseal, role changes, seal' },
  convert: {
    what: 'the data of Vault and OpenBao: restore, warm standby, export',
    rows: ['standby', 'restore export', 'run', 'converters', 'contract', 'source'],
  },
  requests: {
    what: 'routing, the pipeline, sys/*, request workers',
    rows: ['workers', 'serving', 'system', 'kernel'],
  },
  backends: {
    what: 'secrets engines and auth methods',
    rows: ['plugins', 'engines auth', 'directory', 'accounts'],
  },
  backup: { what: 'scheduled backups, restore tests, drills' },
  replication: {
    what: 'DR and performance replication on one skeleton',
    rows: ['operations', 'performance', 'dr', 'skeleton', 'sync', 'link'],
  },
  model: {
    what: 'mounts, policies, tokens, identity, leases, audit',
    rows: ['wrapping audit', 'leases', 'logical', 'tokens identity', 'mounts policy', 'namespaces ha events'],
  },
  storage: {
    what: 'seal, barrier, WAL, Merkle index, storage engines',
    rows: ['seal', 'barrier', 'archive', 'ledger', 'engine'],
  },
  base: { what: 'bytes, time, limits, refusals, X.509' },
};

/** Above all groups: the tests of whole clusters, and their support. */
const TEST_FOLDERS: readonly string[] = ['scenarios', 'testing'];

const REPLICATION = 'core/src/replication/';

/** A layer that knows a lower one through a single file. */
const INTERFACES: readonly { readonly from: string; readonly to: string; readonly file: string }[] = [
  { from: 'replication/performance', to: 'replication/dr', file: `${REPLICATION}dr/protection.ts` },
];

/** Packages, top first; a package may import those in its list. */
export const PACKAGES: Readonly<Record<string, readonly string[]>> = {
  cli: ['api', 'server'],
  web: ['api'],
  sim: ['core', 'api', 'server'],
  server: ['core', 'api'],
  core: ['api'],
  api: [],
};

export type Source = { readonly path: string; readonly lines: number; readonly imports: readonly string[] };

const IMPORT =
  /(?:^|\n)\s*(?:import|export)\s[^'"`;]*?from\s+['"]([^'"]+)['"]|(?:^|\n)\s*import\s+['"]([^'"]+)['"]|\bimport\(\s*['"]([^'"]+)['"]\s*\)/g;

/** Every TypeScript source of a package with its imports as they are written. */
export function sourcesOf(name: string): readonly Source[] {
  return globSync(`${name}/src/**/*.{ts,tsx}`, { cwd: ROOT })
    .sort()
    .map((path) => {
      const text = readFileSync(join(ROOT, path), 'utf8');
      return sourceOf(path.split(sep).join('/'), text);
    });
}

export function sourceOf(path: string, text: string): Source {
  const imports = [...text.matchAll(IMPORT)].map((found) => (found[1] ?? found[2] ?? found[3]) as string);
  return { path, lines: text.split('\n').length, imports };
}

/** Tests and what only tests use are not part of the picture. */
export function isTest(path: string): boolean {
  return /\.test\.tsx?$/.test(path) || path.includes('/testing/');
}

type Layer = { readonly name: string; readonly group: number; readonly row: number };

/** Undefined for a folder that the table lacks. */
function layerOf(path: string): Layer | undefined {
  const [name = '', folder = '', ...rest] = path.slice('core/src/'.length).split('/');
  const group = [...TEST_FOLDERS, ...Object.keys(CORE_GROUPS)].indexOf(name);
  if (group < 0) return undefined;
  const rows = CORE_GROUPS[name]?.rows;
  if (rows === undefined || rest.length === 0 || TEST_FOLDERS.includes(folder))
    return { name, group, row: -1 };
  const row = rows.findIndex((folders) => folders.split(' ').includes(folder));
  return row < 0 ? undefined : { name: `${name}/${folder}`, group, row };
}

/** Where a relative import leads, from the repository's root. */
function resolveImport(from: string, target: string): string {
  return normalize(join(dirname(from), target))
    .split(sep)
    .join('/');
}

function targetsOf({ path, imports }: Source): readonly string[] {
  return [
    ...new Set(imports.filter((name) => name.startsWith('.')).map((name) => resolveImport(path, name))),
  ];
}

/**
 * One sentence for every import within core that points up or past an interface, and for every import cycle in `replication/`.
 * Type imports count. Test support obeys the table too, and only a test file itself may import from anywhere.
 */
export function coreViolations(sources: readonly Source[]): readonly string[] {
  const found: string[] = [];
  const graph = new Map<string, readonly string[]>();
  for (const source of sources.filter(({ path }) => !path.endsWith('.test.ts'))) {
    const { path } = source;
    const from = layerOf(path);
    if (from === undefined) {
      found.push(`${path}: a new folder of core needs a row in tools/layers.ts`);
      continue;
    }
    for (const target of targetsOf(source)) {
      const to = layerOf(target);
      if (to !== undefined && to.name !== from.name && (to.group - from.group || to.row - from.row) <= 0)
        found.push(`${path}: imports ${target}, which is not below it`);
      const file = INTERFACES.find((one) => one.from === from.name && one.to === to?.name)?.file ?? target;
      if (target !== file) found.push(`${path}: imports ${target} past ${file}`);
    }
    if (path.startsWith(REPLICATION) && !isTest(path)) graph.set(path, targetsOf(source));
  }
  return [...found, ...cyclesIn(graph).map((cycle) => `import cycle: ${cycle.join(' -> ')}`)];
}

/** One sentence for every import that the tables do not allow. */
export function violations(): readonly string[] {
  const found = [...coreViolations(sourcesOf('core'))];
  for (const [name, allowed] of Object.entries(PACKAGES)) {
    for (const source of sourcesOf(name).filter((s) => !isTest(s.path))) {
      for (const target of source.imports) {
        const other = /^@holdfast\/([a-z]+)/.exec(target)?.[1];
        if (other !== undefined && other !== name && !allowed.includes(other)) {
          found.push(`${source.path}: package "${name}" must not import "${other}"`);
        }
        if (target.startsWith('.') && !resolveImport(source.path, target).startsWith(`${name}/`)) {
          found.push(`${source.path}: imports ${target} from another package by a relative path`);
        }
      }
    }
  }
  return found;
}

/** One cycle for each back edge of a depth-first search; none exactly when the graph is acyclic. */
function cyclesIn(graph: ReadonlyMap<string, readonly string[]>): readonly (readonly string[])[] {
  const cycles: string[][] = [];
  const done = new Set<string>();
  const visit = (path: string, trail: readonly string[]) => {
    if (trail.includes(path)) cycles.push([...trail.slice(trail.indexOf(path)), path]);
    else if (!done.has(path)) {
      for (const target of graph.get(path) ?? []) visit(target, [...trail, path]);
      done.add(path);
    }
  };
  for (const path of graph.keys()) visit(path, []);
  return cycles;
}

function lineCount(sources: readonly Source[], tests: boolean): number {
  return sources.filter((s) => isTest(s.path) === tests).reduce((sum, s) => sum + s.lines, 0);
}

/** The drawing: with today's line counts for a terminal, without them for a page that changes only with the layers. */
export function picture(counts: 'counts' | 'plain'): string {
  const width = 78;
  const all = Object.fromEntries(Object.keys(PACKAGES).map((name) => [name, sourcesOf(name)]));
  const count = (name: string) => String(lineCount(all[name] ?? [], false));
  const row = (name: string, what: string, number: string) =>
    counts === 'plain'
      ? ` ${name.padEnd(14)} ${what}`
      : ` ${name.padEnd(14)} ${what.padEnd(56)}${number.padStart(6)}`;
  const edge = (name: string, what: string) => row(name, what, count(name));
  const lines = [
    edge('web', 'the Web UI'),
    edge('cli', 'the command line'),
    edge('server', 'sockets, TLS, disk, time, entropy'),
    edge('sim', 'deterministic simulation'),
    ` ${'═'.repeat(30)} core decides, never touches ${'═'.repeat(width - 59)}`,
  ];
  for (const [name, { what }] of Object.entries(CORE_GROUPS)) {
    const sources = (all['core'] ?? []).filter(({ path }) => path.startsWith(`core/src/${name}/`));
    lines.push(row(name, what, String(lineCount(sources, false))));
  }
  lines.push(` ${'═'.repeat(width)}`, edge('api', 'the contract: endpoints as data'));
  lines.push('');
  if (counts === 'counts') {
    const production = Object.values(all).reduce((sum, sources) => sum + lineCount(sources, false), 0);
    const tests = Object.values(all).reduce((sum, sources) => sum + lineCount(sources, true), 0);
    lines.push(` ${production} lines, and ${tests} of tests.`);
  }
  lines.push(' A row may import only rows below it.');
  return lines.join('\n');
}

/** `page` with its first block of literal text below "## The picture" replaced by today's drawing. */
export function withPicture(page: string): string {
  return page.replace(
    /(## The picture\n+```\n)[\s\S]*?(\n```\n)/,
    (_, before, after) => `${before}${picture('plain')}${after}`,
  );
}

if (process.argv[1] !== undefined && relative(process.argv[1], fileURLToPath(import.meta.url)) === '') {
  console.log(picture('counts'));
}
