/**
 * The paths of Vault's API that are known: a line for each, with its backend, its path below the mount and its operations.
 * `documented-paths.txt` has those of Vault's documentation. `known-paths.txt` has those of the OpenAPI document of OpenBao's
 * server, which began as Vault's and also names paths that the documentation leaves out.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../layers.ts';

export type KnownPath = {
  /** As in declarations: `sys`, `token`, `kv-v2`, `transit`; `rabbitmq` and others are not in Holdfast. */
  readonly backend: string;
  readonly path: string;
  readonly operations: readonly string[];
};

export const DOCUMENTED_PATHS = join(ROOT, 'tools', 'coverage', 'documented-paths.txt');
export const KNOWN_PATHS = join(ROOT, 'tools', 'coverage', 'known-paths.txt');

/** Which of the engines that are called alike is meant: `kubernetes` logs in, this one makes accounts. */
const ENGINES: Readonly<Record<string, string>> = {
  kv: 'kv-v1',
  kv2: 'kv-v2',
  kubernetes: 'kubernetes-engine',
};

/** What OpenBao has and Vault 1.18 has not. */
const OPENBAO_ALONE: readonly RegExp[] = [
  /^(?:jwt|kubernetes|approle|userpass) cel\//,
  /^jwt oidc\/poll$/,
  /^kv-v2 \^/,
  /^pki (?:cel|.*\/cel)\//,
  /^sys (?:external-keys|workflows|policies\/detailed)\//,
  /^sys namespaces\/\{path\}\//,
  /^sys rotate\/(?:root|recovery|keyring)(?:\/|$)/,
  /^sys storage\/raft\/(?:demote|promote)$/,
  /^sys generate-root$/,
  /^transit derive-key\//,
];

type Operation = { readonly parameters?: readonly { readonly name: string; readonly required?: boolean }[] };
type Specification = { readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>> };

/** The lines of a document that was asked for with `generic_mount_paths`. */
export function knownPathsIn({ paths }: Specification): readonly string[] {
  const lines = Object.entries(paths).flatMap(([full, methods]) => {
    const [first = '', second = '', ...rest] = full.split('/').slice(1);
    const mount = (part: string) => /^\{(\w+)_mount_path\}$/.exec(part)?.[1];
    const isAuth = first === 'auth';
    const engine = mount(first);
    const backend = isAuth
      ? (mount(second) ?? second)
      : engine === undefined
        ? first
        : (ENGINES[engine] ?? engine);
    // OpenID Connect is the same method as JWT, and the development server has a second kv engine.
    if (backend === 'oidc' || backend === 'secret') return [];
    const line = `${backend} ${[...(isAuth ? [] : [second]), ...rest].join('/')}`;
    return OPENBAO_ALONE.some((alone) => alone.test(line)) ? [] : [`${line} ${operationsOf(methods).join()}`];
  });
  return lines.sort();
}

function operationsOf(methods: Readonly<Record<string, Operation>>): readonly string[] {
  const list = methods['get']?.parameters?.find(({ name }) => name === 'list');
  return [
    ...(methods['get'] !== undefined && list?.required !== true ? ['read'] : []),
    ...(list === undefined ? [] : ['list']),
    ...(methods['post'] === undefined ? [] : ['update']),
    ...(methods['patch'] === undefined ? [] : ['patch']),
    ...(methods['delete'] === undefined ? [] : ['delete']),
  ];
}

/** The lines of the file that begin with `#` say where the others are from. */
export function knownPaths(file: string): readonly KnownPath[] {
  return readFileSync(file, 'utf8')
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line) => {
      const [backend = '', path = '', operations = ''] = line.split(' ');
      return { backend, path, operations: operations.split(',') };
    });
}
