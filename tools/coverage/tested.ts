/**
 * Which endpoints a test asks for, by the texts of the tests: a path below its mount, or a whole one where the mount has the
 * name of its type. What stands for a parameter may be anything.
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Endpoint } from '@holdfast/api';
import { handlerFileOf } from '../endpoints.ts';
import { ROOT } from '../layers.ts';

export type Tested = {
  /** With core in memory. */
  readonly inMemory: boolean;
  /** At servers in processes of their own. */
  readonly atServers: boolean;
};

type Texts = readonly { readonly file: string; readonly text: string }[];

function textsOf(...patterns: readonly string[]): Texts {
  return globSync(patterns, { cwd: ROOT })
    .sort()
    .map((file) => ({ file, text: readFileSync(join(ROOT, file), 'utf8') }));
}

/** Mounts that tests call otherwise than by their type. */
const MOUNTS: Readonly<Record<string, string>> = { 'kv-v1': 'kv', 'kv-v2': 'secret' };
const EVERYWHERE: ReadonlySet<string> = new Set(['sys', 'identity', 'cubbyhole']);

/** The mount as requests name it, with a slash at its end. */
function mountOf(backend: string, place: string): string {
  return `${place.includes('/auth/') ? 'auth/' : ''}${MOUNTS[backend] ?? backend}/`;
}

/** Such a path in the text of a program: `{name}` is one segment, `{name...}` the rest. */
function pattern(path: string): string {
  return path
    .split('/')
    .map((part) => {
      if (!part.startsWith('{')) return RegExp.escape(part);
      return part.endsWith('...}') ? '[^\\s\'"`?]+' : '(?:\\$\\{[^}]*\\}|[^\\s\'"`/?])+';
    })
    .join('/');
}

/** Reads all tests once. */
export function testedEndpoints(): (endpoint: Endpoint) => Tested {
  const core = textsOf('core/src/**/*.test.ts', 'core/src/**/testing/**/*.ts');
  const servers = textsOf(
    'tests/acceptance/**/*.ts',
    'tests/proof/**/*.ts',
    'tools/cluster/{builder,site}.ts',
  );
  return (endpoint) => {
    const place = handlerFileOf(endpoint);
    const { backend, path } = endpoint;
    const whole = new RegExp(`${mountOf(backend, place)}${pattern(path)}(?=[\\s'"\`?]|\\\\n|$)`, 'm');
    const below = new RegExp(`['"\`/ ]${pattern(path)}(?=['"\`?])`);
    const own = EVERYWHERE.has(backend) ? [] : core.filter(({ file }) => file.startsWith(place));
    const has = (texts: Texts, wanted: RegExp) => texts.some(({ text }) => wanted.test(text));
    return { inMemory: has(core, whole) || has(own, below), atServers: has(servers, whole) };
  };
}
