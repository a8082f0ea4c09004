/**
 * Enforces the rule of CONTRIBUTING.md that declarations, handlers and files correspond. This is the only definition of the
 * mapping from an API path to its file.
 */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Endpoint } from '@holdfast/api';
import { BACKENDS } from '@holdfast/core/backends/backends';
import { ROOT } from './layers.ts';

/** An alias is served in the same file as its primary path. Paths are relative to `sys/`. */
const ALIASES: Readonly<Record<string, string>> = {
  'rotate/recovery/backup': 'rekey/backup',
  'rotate/recovery/init': 'rekey/init',
  'rotate/recovery/update': 'rekey/update',
  'rotate/recovery/verify': 'rekey/verify',
  'rekey-recovery-key/init': 'rekey/init',
  'rekey-recovery-key/update': 'rekey/update',
  'rekey-recovery-key/verify': 'rekey/verify',
  'rekey/recovery-key-backup': 'rekey/backup',
  'rotate/root/backup': 'rekey/backup',
  'rotate/root/init': 'rekey/init',
  'rotate/root/update': 'rekey/update',
  'rotate/root/verify': 'rekey/verify',
  'replication/dr/verdict': 'replication/readiness',
  'replication/performance/verdict': 'replication/readiness',
  renew: 'leases/renew',
  revoke: 'leases/revoke',
  'revoke-force': 'leases/revoke-prefix',
  'leases/revoke-force': 'leases/revoke-prefix',
  'revoke-prefix': 'leases/revoke-prefix',
};

/** What both kinds of replication serve alike is in one file, directly in `replication/`. */
const OF_BOTH_KINDS =
  /^replication\/(?:dr\/secondary|dr|performance)\/(?=doctor|events|lag|merkle-check|put-back|readiness|recover|reindex|status|stranded)/;

/**
 * Returns the file of an endpoint's handlers, or the folder (with a slash at its end) for engines and auth methods. Parameters
 * have no file of their own: `policies/acl/{name}` is served in `policies/acl.ts`. Small endpoints share the file of the longest
 * prefix of their paths that has one: `wrapping/lookup` is in `wrapping.ts`, and `import/aws-role` in `import/aws.ts`.
 */
export function handlerFileOf(endpoint: Pick<Endpoint, 'backend' | 'path'>): string {
  const { backend, path } = endpoint;
  if (backend !== 'sys') {
    const kind = BACKENDS.find(({ routes }) =>
      routes.some((route) => route.endpoint.backend === backend),
    )?.kind;
    return `core/src/backends/${kind === 'auth' ? 'auth' : 'engines'}/${backend.replace(/-auth$/, '')}/`;
  }
  const literal = path
    .split('/')
    .filter((segment) => !segment.startsWith('{'))
    .join('/');
  // The older paths of performance replication.
  const current = literal.replace(/^replication\/(?=primary\/|secondary\/)/, 'replication/performance/');
  const own = ALIASES[literal] ?? current.replace(OF_BOTH_KINDS, 'replication/');
  const files = [...own.matchAll(/[/-]|$/g)].map(
    ({ index }) => `core/src/requests/system/${own.slice(0, index)}.ts`,
  );
  return files.findLast((file) => existsSync(join(ROOT, file))) ?? `core/src/requests/system/${own}.ts`;
}

function isEndpoint(value: unknown): value is Endpoint {
  return typeof value === 'object' && value !== null && 'backend' in value && 'operations' in value;
}

export type Declared = { readonly name: string; readonly file: string; readonly endpoint: Endpoint };

/** Every declaration of `api`, with the name under which it is exported. Members of a list have the list's name. */
export async function declared(): Promise<readonly Declared[]> {
  const found: Declared[] = [];
  for (const file of globSync('api/src/endpoints/*.ts', { cwd: ROOT }).sort()) {
    const module: Readonly<Record<string, unknown>> = await import(join(ROOT, file));
    for (const [name, value] of Object.entries(module)) {
      for (const endpoint of Array.isArray(value) ? value : [value]) {
        if (isEndpoint(endpoint)) found.push({ name, file, endpoint });
      }
    }
  }
  return found;
}

/** Declarations as the first argument of a function that makes routes, or a list of them that is mapped to such a function. */
const BINDING =
  /\b(?:systemRoutes?|routes?|entryRoute)\(\s*(\w+|\[[\w\s,]*\])|(\w+)\.map\(\(endpoint\) => \w+Route\(/g;

/** Returns, for each declaration's name, the files that bind handlers to it. */
export function handlerBindings(): ReadonlyMap<string, readonly string[]> {
  const tied = new Map<string, string[]>();
  const files = globSync('core/src/**/*.ts', { cwd: ROOT }).filter(
    (path) => !/\.test\.ts$|\/testing\//.test(path),
  );
  for (const path of files) {
    const text = readFileSync(join(ROOT, path), 'utf8');
    for (const [, named, mapped] of text.matchAll(BINDING)) {
      for (const name of (named ?? mapped)?.match(/\w+/g) ?? [])
        tied.set(name, [...(tied.get(name) ?? []), path]);
    }
  }
  return tied;
}

/** Returns a complaint for every declaration that is bound nowhere, twice, or in the wrong file. */
export function misplaced(
  all: readonly Declared[],
  tied: ReadonlyMap<string, readonly string[]>,
): readonly string[] {
  const found: string[] = [];
  for (const { name, endpoint } of all) {
    const files = tied.get(name) ?? [];
    const place = handlerFileOf(endpoint);
    const right = (file: string) => (place.endsWith('/') ? file.startsWith(place) : file === place);
    if (files.length !== 1 || !files.every(right))
      found.push(
        `${name} (${endpoint.backend} ${endpoint.path}): in ${files.join(', ') || 'no file'}, not ${place}`,
      );
  }
  return found;
}
