/** Follows "Add a secrets engine" of CONTRIBUTING.md in a copy of the repository. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import {
  cpSync,
  globSync,
  mkdirSync,
  mkdtempDisposableSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from '../layers.ts';

/** A block's first line names a new file, or an existing file and the list in it that gets the block's lines. */
const BLOCK = /^ *```ts\n *\/\/ ([\w/.-]+)(?:, in (\w+))?\n([\s\S]*?)^ *```/gm;

function copyRepository(copy: string): void {
  const list = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  for (const path of execFileSync('git', list, { cwd: ROOT, encoding: 'utf8' }).split('\0').filter(Boolean))
    cpSync(join(ROOT, path), join(copy, path));
  execFileSync('git', ['init', '--quiet'], { cwd: copy });
  mkdirSync(join(copy, 'node_modules'));
  for (const name of readdirSync(join(ROOT, 'node_modules'))) {
    const [from, to] = [join(ROOT, 'node_modules', name), join(copy, 'node_modules', name)];
    // The links to the workspaces are relative, so their copies lead to the copied sources.
    if (name === '@holdfast') cpSync(from, to, { recursive: true, verbatimSymlinks: true });
    else symlinkSync(from, to);
  }
}

function applyBlock(file: string, list: string | undefined, code: string): void {
  mkdirSync(dirname(file), { recursive: true });
  if (list === undefined) {
    writeFileSync(file, code);
    return;
  }
  const [imports = ''] = /^(?: *import .*\n)*/.exec(code) ?? [];
  const text = readFileSync(file, 'utf8').replace(/^(?=import )/m, imports);
  const opening = new RegExp(`^export const ${list}\\b.*\\[\\n`, 'm');
  assert.match(text, opening);
  writeFileSync(
    file,
    text.replace(opening, (line) => line + code.slice(imports.length)),
  );
}

test('the engine of CONTRIBUTING.md compiles, and passes its own test and those of put-back and recovery', () => {
  using copy = mkdtempDisposableSync(join(tmpdir(), 'holdfast-contributing-'));
  copyRepository(copy.path);
  const blocks = [...readFileSync(join(ROOT, 'CONTRIBUTING.md'), 'utf8').matchAll(BLOCK)];
  assert.notEqual(blocks.length, 0);
  for (const [, path = '', list, code = ''] of blocks) applyBlock(join(copy.path, path), list, code);
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  const slowTests = globSync('core/src/**/every-{write,ending}.slow.test.ts', { cwd: ROOT });
  const tests = [
    'core/src/backends/engines/notes',
    'core/src/backends/backends.test.ts',
    'tools/endpoints.test.ts',
    ...slowTests,
  ];
  const commands = [
    ['npx', 'tsc', '-p', 'core'],
    ['npm', 'run', 'generate'],
    ['npm', 'test', '--', ...tests],
  ] as const;
  for (const [program, ...args] of commands) {
    const { status, stdout, stderr } = spawnSync(program, args, { cwd: copy.path, env, encoding: 'utf8' });
    assert.equal(status, 0, `${args.join(' ')}\n${stdout}${stderr}`);
  }
});
