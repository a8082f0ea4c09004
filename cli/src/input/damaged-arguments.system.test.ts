import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { damageIn } from './damaged-arguments.ts';

const INDEX = new URL('../index.ts', import.meta.url).href;

/** Runs the command line with arguments that the shell makes of `words`. */
function ran(words: string): { readonly err: string; readonly code: number | null } {
  const code = `const { main } = await import('${INDEX}'); process.exitCode = await main(process.argv.slice(1));`;
  const script = `exec "$0" --input-type=module -e "$1" ${words}`;
  const done = spawnSync('sh', ['-c', script, process.execPath, code], { encoding: 'utf8' });
  return { err: done.stderr, code: done.status };
}

test('an argument in Latin-1 is refused, as a value and as a name, and not repeated', () => {
  for (const [words, at] of [
    [`kv put secret/x "p=$(printf 'caf\\351')"`, 4],
    [`kv get "secret/$(printf 'caf\\351')"`, 3],
  ] as const) {
    const { err, code } = ran(words);
    assert.equal(code, 1);
    assert.match(err, new RegExp(`^argument ${at} is not UTF-8 text`));
    assert.doesNotMatch(err, /caf/);
  }
});

test('a replacement character that was typed is text like any other', () => {
  assert.equal(ran(`no-such-command "$(printf '\\357\\277\\275')"`).code, 127);
});

test('where the system shows no bytes, a replacement character is refused', () => {
  assert.match(damageIn(['kv', 'a\uFFFD'], () => undefined) ?? '', /^argument 2 /);
  assert.equal(
    damageIn(['kv', 'caf\u00e9'], () => undefined),
    undefined,
  );
});
