import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ROOT } from '../tools/layers.ts';
import { type Module, partsOf } from './parts.ts';

/** Each module with its imports; a `?` marks a dynamic one. Every module is as large as a step. */
function partsBy(imports: Readonly<Record<string, readonly string[]>>) {
  const idOf = (path: string) => `${ROOT}/${path.replace('?', '')}`;
  const modules = Object.entries(imports).map(([path, all]): [string, Module] => [
    idOf(path),
    {
      code: ' '.repeat(100_000),
      importedIds: all.filter((one) => !one.startsWith('?')).map(idOf),
      dynamicallyImportedIds: all.filter((one) => one.startsWith('?')).map(idOf),
    },
  ]);
  const parts = partsOf(new Map(modules));
  return Object.keys(imports).map((path) => parts.get(idOf(path)));
}

test('commands and server share only the launch', () => {
  const parts = partsBy({
    'cli/src/commands/read.ts': ['api/src/text.ts'],
    'server/src/main.ts': ['api/src/text.ts'],
    'api/src/text.ts': [],
  });
  assert.deepEqual(parts, ['commands', 'server', 'launch']);
});

test('a late import loads in steps, the imported first, and a cycle stays whole', () => {
  const parts = partsBy({ 'server/src/main.ts': ['?a'], a: ['b'], b: ['c'], c: ['b', 'd'], d: [] });
  assert.deepEqual(parts, ['server', 'a-3', 'a-2', 'a-2', 'a']);
});

test('a restore needs no part of an export, however small that is', () => {
  const job = 'core/src/convert/export/job.ts';
  const parts = partsBy({
    'server/src/main.ts': [`?${job}`, '?a'],
    [job]: ['c'],
    a: ['b', 'c'],
    b: [],
    c: [],
  });
  assert.equal(parts.at(-1), 'a-2');
});
