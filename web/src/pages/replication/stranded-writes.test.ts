import assert from 'node:assert/strict';
import { test } from 'node:test';
import { writesOf } from './stranded-writes.ts';

const UUID = '7062dc7b-0d9a-2ec8-73a3-7ed9c932d5e1';
const BELOW = `shared/logical/${UUID}`;
const mounts = new Map([[UUID, 'secret/']]);

/** `-` before a key: it was deleted. */
function told(requests: readonly (readonly string[])[], known = mounts): readonly string[] {
  const changes = requests.flatMap((keys, index) =>
    keys.map((key) => ({
      index,
      time: '',
      path: '',
      name: '',
      isBookkeeping: false,
      key: key.replace(/^-/, ''),
      deleted: key.startsWith('-'),
    })),
  );
  return writesOf(changes, known).map(
    ({ deleted, what, key }) => `${deleted ? 'Delete' : 'Write'} ${what ?? key}`,
  );
}

test('a write of a secret is one row, whatever it changes in the storage', () => {
  const written = [`${BELOW}/versions/a/b/12`, `${BELOW}/metadata/a/b`];
  assert.deepEqual(told([written, written]), Array(2).fill('Write Version 12 of secret/a/b'));
  assert.deepEqual(told([[`-${BELOW}/versions/a/2`, ...written]]), [
    'Delete Version 2 of secret/a',
    'Write Version 12 of secret/a/b',
  ]);
  assert.deepEqual(told([[`-${BELOW}/versions/a/b/2`, ...written]]), ['Write Version 12 of secret/a/b']);
});

test('the operation on a secret is derived from its stored changes', () => {
  const [one, two, metadata] = [1, 2].map((at) => `${BELOW}/versions/a/${at}`).concat(`${BELOW}/metadata/a`);
  assert.deepEqual(told([[`-${one}`, `-${two}`, `-${metadata}`]]), ['Delete secret/a, with all versions']);
  assert.deepEqual(told([[`-${one}`, `-${two}`, `${metadata}`]]), ['Delete Versions 1, 2 of secret/a']);
  assert.deepEqual(told([[`${metadata}`]]), ['Write Metadata of secret/a']);
});

test('other writes are described by their API path, without their index entries', () => {
  const change = { index: 1, time: '', path: 'auth/token/create', name: '', deleted: false };
  const changes = [
    { ...change, key: 'local/token/parent/a', isBookkeeping: true, deleted: true },
    { ...change, key: 'local/token/id/a', isBookkeeping: false, name: 'app' },
  ];
  assert.partialDeepStrictEqual(writesOf(changes, mounts), [
    { what: 'auth/token/create (app)', deleted: false },
  ]);
  assert.equal(writesOf(changes, mounts).length, 1);
  assert.deepEqual(told([['shared/sys/unknown']]), ['Write shared/sys/unknown']);
  assert.deepEqual(told([[`${BELOW}/metadata/a`]], new Map()), ['Write Metadata of engine 7062dc7b: a']);
});
