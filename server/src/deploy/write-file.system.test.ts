import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { writeAtomically } from './write-file.ts';

test('a secret is private, and its next write removes what a killed run has left', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-write-'));
  const target = join(folder.path, 'secrets', 'state');
  writeAtomically(target, 'first', { secret: true, locked: true });
  writeFileSync(`${target}~`, 'root token', { mode: 0o644 });
  writeAtomically(target, 'second', { secret: true, locked: true });
  assert.throws(() => writeAtomically(target, 'third', { secret: true, exclusive: true }), /EEXIST/);
  assert.deepEqual(readdirSync(dirname(target)), ['state']);
  assert.equal(readFileSync(target, 'utf8'), 'second');
  assert.deepEqual(
    [target, dirname(target)].map((path) => statSync(path).mode & 0o777),
    [0o600, 0o700],
  );
});
