/**
 * The picture of the architecture, as a table that the build checks: a folder may import only from rows below
 * its own. `npm run picture` prints it with line counts, `npm run format` puts it without them into ARCHITECTURE.md, and
 * `layers.test.ts` fails on an import that points up.
 */
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, normalize, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

export const ROOT: string = dirname(dirname(fileURLToPath(import.meta.url)));

/** Rows of `core/src`, top first; folders of one row are neighbours and do not import each other. */
export const CORE_ROWS: readonly { readonly folders: readonly string[]; readonly what: string }[] = [
  { folders: ['raft'], what: 'the life cycle of a node with Raft storage: lone, joining, member' },
  { folders: ['cluster'], what: 'leader election among nodes that share a storage' },
  { folders: ['vault'], what: 'createVault: wires the parts of one node' },
  { folders: ['workers'], what: 'request workers: other threads serve, one writer commits' },
  { folders: ['node'], what: 'the state of a node: unseal, role changes, seal' },
  { folders: ['handlers'], what: 'all routes: loaded after the start' },
  { folders: ['backends'], what: 'every type of engine and auth method, one record each' },
  { folders: ['system'], what: 'sys/*: one file per endpoint' },
  { folders: ['kernel'], what: 'the request matrix: every step of every request' },
  {
    folders: ['engines', 'auth'],
    what: 'kv, cubbyhole, transit · token, approle, jwt, …',
  },
  { folders: ['directory'], what: 'LDAP, for its engine and its auth method' },
  { folders: ['accounts'], what: 'accounts in other systems: rotation, names, search' },
  { folders: ['backup'], what: 'scheduled backups, restore tests, drills' },
  { folders: ['autopilot'], what: 'health and voters of a Raft cluster' },
  { folders: ['replication'], what: 'replication, in five layers:' },
  { folders: ['wrapping', 'audit'], what: 'response wrapping · the audit log' },
  { folders: ['leases'], what: 'leases and their expiry' },
  { folders: ['logical'], what: 'requests, responses and backends, free of HTTP' },
  { folders: ['tokens', 'identity'], what: 'tokens · entities and groups' },
  { folders: ['mounts', 'policy'], what: 'mount tables · ACL policies' },
  { folders: ['namespaces'], what: 'which namespaces exist' },
  { folders: ['seal'], what: 'Shamir shares, auto-unseal, rekey, generate-root' },
  { folders: ['barrier'], what: 'keyring and envelopes: nothing below sees plaintext' },
  { folders: ['archive'], what: 'the data as a stream, for snapshots' },
  { folders: ['ledger'], what: 'the WAL, the Merkle index, apply, repair' },
  { folders: ['storage'], what: 'ordered key-value storage with atomic commits' },
  { folders: ['ha'], what: 'the leader lease: which node of a cluster may write' },
  { folders: ['x509'], what: 'certificates, requests and revocation lists' },
  { folders: ['base'], what: 'bytes, time, ids, limits, refusals' },
];

/** The layers of `core/src/replication`, top first. Files directly in that folder wire them, and are above all five. */
export const REPLICATION_LAYERS: readonly { readonly folder: string; readonly what: string }[] = [
  { folder: 'operations', what: 'status, readiness, history, doctor, workflows' },
  { folder: 'performance', what: 'performance replication: roles, filters, its protocol' },
  { folder: 'dr', what: 'roles, commands, fencing, safety, the DR protocol' },
  { folder: 'sync', what: 'Merkle sync and WAL retention, free of DR' },
  { folder: 'link', what: 'frames, dialling and enrolment, free of DR' },
];

const REPLICATION = 'core/src/replication/';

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

function folderOf(path: string): string {
  const below = path.slice('core/src/'.length);
  return below.includes('/') ? below.slice(0, below.indexOf('/')) : below.replace(/\.ts$/, '');
}

function rowOf(folder: string): number {
  return CORE_ROWS.findIndex((row) => row.folders.includes(folder));
}

/** Where a relative import leads, from the repository's root. */
function resolveImport(from: string, target: string): string {
  return normalize(join(dirname(from), target))
    .split(sep)
    .join('/');
}

/** One sentence for every import that the table does not allow. */
export function violations(): readonly string[] {
  const found: string[] = [];
  for (const source of sourcesOf('core').filter((s) => !isTest(s.path))) {
    const folder = folderOf(source.path);
    const row = rowOf(folder);
    if (row < 0) {
      found.push(`${source.path}: folder "${folder}" has no row in tools/layers.ts`);
      continue;
    }
    for (const target of source.imports.filter((name) => name.startsWith('.'))) {
      const to = folderOf(resolveImport(source.path, target));
      if (to !== folder && rowOf(to) <= row) {
        found.push(`${source.path}: imports ${target}, but "${to}" is not below "${folder}"`);
      }
    }
  }
  for (const [name, allowed] of Object.entries(PACKAGES)) {
    for (const source of sourcesOf(name).filter((s) => !isTest(s.path))) {
      for (const target of source.imports) {
        const other = /^@holdfast\/([a-z]+)/.exec(target)?.[1];
        if (other !== undefined && other !== name && !allowed.includes(other)) {
          found.push(`${source.path}: package "${name}" must not import "${other}"`);
        }
        if (target.startsWith('.') && !resolveImport(source.path, target).startsWith(`${name}/`)) {
          found.push(`${source.path}: imports ${target} past its package's door`);
        }
      }
    }
  }
  return found;
}

/** The index in `REPLICATION_LAYERS`; -1 for a file directly in `replication/`, undefined in a folder that is no layer. */
function layerOf(path: string): number | undefined {
  const [first, ...rest] = path.slice(REPLICATION.length).split('/');
  if (rest.length === 0) return -1;
  const layer = REPLICATION_LAYERS.findIndex(({ folder }) => folder === first);
  return layer < 0 ? undefined : layer;
}

/** One sentence for every import within `replication/` that points up, and for every import cycle. Type imports count. */
export function replicationViolations(sources: readonly Source[]): readonly string[] {
  const graph = new Map<string, readonly string[]>();
  for (const { path, imports } of sources.filter((s) => s.path.startsWith(REPLICATION) && !isTest(s.path))) {
    const targets = imports.filter((name) => name.startsWith('.')).map((name) => resolveImport(path, name));
    graph.set(path, [...new Set(targets.filter((target) => target.startsWith(REPLICATION)))]);
  }
  const found: string[] = [];
  for (const [path, targets] of graph) {
    const layer = layerOf(path);
    if (layer === undefined) found.push(`${path}: its folder is no layer in tools/layers.ts`);
    for (const target of targets) {
      if (layer !== undefined && (layerOf(target) ?? -1) < layer)
        found.push(`${path}: imports ${target}, which is not below it`);
    }
  }
  return [...found, ...cyclesIn(graph).map((cycle) => `import cycle: ${cycle.join(' -> ')}`)];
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
      ? ` ${name.padEnd(20)} ${what}`
      : ` ${name.padEnd(20)} ${what.padEnd(50)}${number.padStart(6)}`;
  const edge = (name: string, what: string) => row(name, what, count(name));
  const lines = [
    edge('web', 'the Web UI'),
    edge('cli', 'the command line'),
    edge('server', 'sockets, TLS, disk, time, entropy'),
    edge('sim', 'deterministic simulation'),
    ` ${'═'.repeat(30)} core decides, never touches ${'═'.repeat(width - 59)}`,
  ];
  for (const { folders, what } of CORE_ROWS) {
    const sources = (all['core'] ?? []).filter((s) => folders.includes(folderOf(s.path)));
    lines.push(row(folders.join(' · '), what, String(lineCount(sources, false))));
    for (const layer of folders.includes('replication') ? REPLICATION_LAYERS : []) {
      const within = sources.filter((s) => s.path.startsWith(`${REPLICATION}${layer.folder}/`));
      lines.push(row(`  ${layer.folder}`, layer.what, String(lineCount(within, false))));
    }
  }
  lines.push(` ${'═'.repeat(width)}`, edge('api', 'the contract: endpoints as data; imports nothing'));
  lines.push('');
  if (counts === 'counts') {
    const production = Object.values(all).reduce((sum, sources) => sum + lineCount(sources, false), 0);
    const tests = Object.values(all).reduce((sum, sources) => sum + lineCount(sources, true), 0);
    lines.push(` ${production} lines, and ${tests} of tests.`);
  }
  lines.push(' A row may import any row below it, never its own or above.');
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
  if (process.argv.includes('--write')) {
    const path = join(ROOT, 'ARCHITECTURE.md');
    writeFileSync(path, withPicture(readFileSync(path, 'utf8')));
  } else {
    console.log(picture('counts'));
  }
}
