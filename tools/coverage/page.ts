/** The paths of Vault's API, whether Holdfast has them, and whether tests ask for them. */
import type { BackendName, Endpoint } from '@holdfast/api';
import { createRouter } from '@holdfast/core/requests/kernel/routing/path-router';
import { declared } from '../endpoints.ts';
import { DOCUMENTED_PATHS, KNOWN_PATHS, type KnownPath, knownPaths } from './known-paths.ts';
import { type Tested, testedEndpoints } from './tested.ts';

/** Paths are alike when they differ in the names of their parameters only. */
function keyOf({ backend, path }: Pick<KnownPath, 'backend' | 'path'>): string {
  return `${backend} ${path}`.replaceAll(/\{[^}]*\}/g, '{}').replace(/\/$/, '');
}

/** The first source that names a path decides about its operations. */
const SOURCES = [
  ['Vault', DOCUMENTED_PATHS],
  ['OpenBao', KNOWN_PATHS],
] as const;

type Row = {
  readonly source?: (typeof SOURCES)[number][0];
  readonly backend: string;
  readonly path: string;
  /** In the source; empty for what only Holdfast has. */
  readonly known: readonly string[];
  readonly here: readonly string[];
  readonly tested: Tested;
};

const UNTESTED: Tested = { inMemory: false, atServers: false };

const INTRODUCTION = `# API coverage

This generated page counts the paths in Vault's API documentation, and those that Holdfast implements. The reference is the
[documentation of Vault 1.14, with additions from 1.18](../../tools/coverage/documented-paths.txt). A path counts as tested when a
test names it literally. In a clone, \`npm run generate -- api-coverage\` prints every path with its operations and tests.
`;

/** docs/reference/coverage.md: the counts, and the documented paths that are missing. */
export async function coveragePage(): Promise<string> {
  const areas = implementedAreas(await allRows());
  const gaps = areas.flatMap(({ name, rows }) => {
    const names = missingPrefixes(rows).map((prefix) => `\`${prefix}\``);
    return names.length === 0 ? [] : [`- **${name}:** ${names.join(', ')}`];
  });
  return [
    INTRODUCTION,
    '| Area | Documented | Implemented | Additional | Tested |\n|---|---|---|---|---|',
    `${areas.map(summary).join('\n')}\n`,
    '## Missing paths\n',
    '[Vault compatibility](../clients.md#unsupported-features) lists alternatives, and the engines and auth methods that are missing entirely.\n',
    `${gaps.join('\n')}\n`,
  ].join('\n');
}

/** Every path of the implemented areas, including those that only OpenBao's OpenAPI document names. */
export async function coverageTable(): Promise<string> {
  return implementedAreas(await allRows())
    .map(({ name, rows }) => section(name, rows))
    .join('\n');
}

type Area = { readonly name: string; readonly rows: readonly Row[] };

const isImplemented = (row: Row): boolean => row.here.length > 0;

function implementedAreas(all: readonly Row[]): readonly Area[] {
  return [...Map.groupBy(all, ({ backend }) => backend)]
    .map(([name, rows]) => ({ name, rows }))
    .filter(({ rows }) => rows.some(isImplemented))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

function summary({ name, rows }: Area): string {
  const documented = rows.filter((row) => row.source === 'Vault');
  const implemented = rows.filter(isImplemented);
  const both = documented.filter(isImplemented).length;
  const tested = implemented.filter((row) => row.tested.inMemory || row.tested.atServers).length;
  return `| ${[name, documented.length, both, implemented.length - both, tested].join(' | ')} |`;
}

/** Each missing documented path, cut to the shortest prefix under which nothing is implemented. */
function missingPrefixes(rows: readonly Row[]): readonly string[] {
  const implemented = rows.filter(isImplemented).map(({ path }) => `${path}/`);
  const prefixes = rows
    .filter((row) => row.source === 'Vault' && !isImplemented(row))
    .map(({ path }) => {
      const segments = path.split('/');
      const candidates = segments.map((_, i) => segments.slice(0, i + 1).join('/'));
      return candidates.find((prefix) => !implemented.some((one) => one.startsWith(`${prefix}/`))) ?? path;
    });
  return [...new Set(prefixes)];
}

function section(name: string, rows: readonly Row[]): string {
  const lines = rows.map(({ path, source = '', known, here, tested }) => {
    const missing = known.filter((operation) => !here.includes(operation));
    const has = here.join(', ') || '**no**';
    const lacks = here.length === 0 || missing.length === 0 ? '' : `, without ${missing.join(', ')}`;
    const where = [tested.inMemory && 'in memory', tested.atServers && 'servers'].filter(
      (one) => one !== false,
    );
    return `| \`${path}\` | ${has}${lacks} | ${where.join(', ')} | ${source} |`;
  });
  return `## ${name}\n\n| path | here | tested | named by |\n|---|---|---|---|\n${lines.join('\n')}\n`;
}

async function allRows(): Promise<readonly Row[]> {
  const testedOf = testedEndpoints();
  const ours = new Map<string, { readonly endpoint: Endpoint; readonly operations: string[] }>();
  for (const { endpoint } of await declared()) {
    const found = ours.getOrInsert(keyOf(endpoint), { endpoint, operations: [] });
    found.operations.push(...Object.keys(endpoint.operations));
  }
  const router = createRouter([...ours.values()].map(({ endpoint }) => ({ endpoint, handlers: {} })));
  const rows = new Map<string, Row>();
  for (const [source, file] of SOURCES) {
    for (const known of knownPaths(file)) {
      // The router finds nothing for a backend that Holdfast lacks.
      const key = keyOf(router.find(known.backend as BackendName, known.path)?.route.endpoint ?? known);
      const before = rows.get(key);
      if (before !== undefined && before.source !== source) continue;
      // One declaration may serve several known paths: `plugins/catalog/auth` and `plugins/catalog/secret`.
      const operations = [...new Set([...(before?.known ?? []), ...known.operations])];
      rows.set(key, { ...rowOf({ ...known, operations }, ours.get(key), testedOf), source });
    }
  }
  for (const [key, found] of ours) {
    const { backend, path } = found.endpoint;
    if (!rows.has(key)) rows.set(key, rowOf({ backend, path, operations: [] }, found, testedOf));
  }
  return [...rows.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
}

function rowOf(
  { backend, path, operations }: KnownPath,
  found: { readonly endpoint: Endpoint; readonly operations: readonly string[] } | undefined,
  testedOf: (endpoint: Endpoint) => Tested,
): Row {
  return {
    backend,
    path: found?.endpoint.path ?? path,
    known: operations,
    here: found?.operations ?? [],
    tested: found === undefined ? UNTESTED : testedOf(found.endpoint),
  };
}
