/** docs/coverage.md: the paths of Vault's API, whether Holdfast has them, and whether tests ask for them. */
import type { BackendName, Endpoint } from '@holdfast/api';
import { sysReplicationPerformanceCommands } from '@holdfast/api/endpoints/sys-replication-performance';
import { createRouter } from '@holdfast/core/kernel/router';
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
  /** Declared only to tell clients that Holdfast lacks it. */
  readonly isRefused: boolean;
  readonly tested: Tested;
};

const UNTESTED: Tested = { inMemory: false, atServers: false };

const INTRODUCTION = `# Which paths of Vault's API there are

Every path of an engine or auth method that Holdfast has, with its operations. The reference is Vault's public API
documentation: all pages of these areas in 1.14, and further paths from pages of 1.18 and from new pages of \`sys\`.
[documented-paths.txt](../tools/coverage/documented-paths.txt) names the pages. The
[OpenAPI document of OpenBao](../tools/coverage/known-paths.txt) adds undocumented paths. Holdfast's paths are its declarations in
[api/src/endpoints](../api/src/endpoints). A path counts as tested when the text of a test asks for it, with the core in memory or
at real servers; paths that a test puts together are not seen. \`UPDATE=1 npm test -- tools/coverage\` writes this page, and a test keeps it up to date.

[Clients](clients.md) says what to do instead of what is missing. The commands of performance replication count as missing:
the server refuses them with 400.
`;

export async function coveragePage(): Promise<string> {
  const rows = await allRows();
  const backends = [...new Set(rows.map(({ backend }) => backend))].sort();
  const present = backends.filter((name) => rows.some((row) => row.backend === name && row.here.length > 0));
  const absent = backends.filter((name) => !present.includes(name));
  const of = (name: string) => rows.filter(({ backend }) => backend === name);
  const summary = present.map((name) => {
    const known = of(name).filter((row) => row.source === 'Vault');
    const here = of(name).filter((row) => row.here.length > 0);
    const both = known.filter((row) => row.here.length > 0);
    const count = (is: (tested: Tested) => boolean) => here.filter(({ tested }) => is(tested)).length;
    const cells = [
      `[\`${name}\`](#${name})`,
      known.length,
      both.length,
      here.length - both.length,
      count((tested) => tested.inMemory || tested.atServers),
      count((tested) => tested.atServers),
    ];
    return `| ${cells.join(' | ')} |`;
  });
  const missing = absent.map((name) => `\`${name}\` (${of(name).length} paths)`).join(', ');
  return [
    INTRODUCTION,
    '| | documented | of these here | besides | tested | at real servers |\n|---|---|---|---|---|---|',
    `${summary.join('\n')}\n`,
    `Engines of OpenBao that Holdfast lacks as a whole: ${missing}.\n`,
    ...present.map((name) => section(name, of(name))),
  ].join('\n');
}

function section(name: string, rows: readonly Row[]): string {
  const lines = rows.map(({ path, source = '', known, here, isRefused, tested }) => {
    const missing = known.filter((operation) => !here.includes(operation));
    const has = here.join(', ') || (isRefused ? '**refused**' : '**no**');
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
    const key = keyOf(endpoint);
    const found = ours.get(key) ?? { endpoint, operations: [] };
    found.operations.push(...Object.keys(endpoint.operations));
    ours.set(key, found);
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
  const isRefused = found !== undefined && sysReplicationPerformanceCommands.includes(found.endpoint);
  return {
    backend,
    path: found?.endpoint.path ?? path,
    known: operations,
    here: isRefused ? [] : (found?.operations ?? []),
    isRefused,
    tested: found === undefined ? UNTESTED : testedOf(found.endpoint),
  };
}
