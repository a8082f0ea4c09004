import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { HARDENING_FLAGS } from './hardening.ts';
import { V8_FLAGS } from './v8-flags.ts';

test('the launcher passes the flags under which the build compiles', () => {
  const words = readFileSync(new URL('../../../bin/holdfast', import.meta.url), 'utf8').split(/\s+/);
  for (const flag of [...HARDENING_FLAGS, ...V8_FLAGS]) assert.ok(words.includes(flag), flag);
});

test('the launcher knows the default of each flag that would make Node.js compile its own modules', () => {
  const { DEFAULTS } = createRequire(import.meta.url)('../../../bin/holdfast.cjs');
  const tagUnder = (flags: readonly string[]) =>
    execFileSync(process.execPath, [...flags, '--print', 'v8.cachedDataVersionTag()'], { encoding: 'utf8' });
  assert.equal(
    tagUnder([...HARDENING_FLAGS, ...V8_FLAGS].map((flag) => DEFAULTS.get(flag) ?? flag)),
    tagUnder([]),
  );
});

test('V8 switches the flags at run time and back, and eval stays forbidden meanwhile', () => {
  const launcher = fileURLToPath(new URL('../../../bin/holdfast.cjs', import.meta.url));
  const script = `
    const { DEFAULTS } = require(${JSON.stringify(launcher)});
    const before = v8.cachedDataVersionTag();
    v8.setFlagsFromString([...DEFAULTS.values()].join(' '));
    const switches = v8.cachedDataVersionTag() !== before;
    assert.throws(() => eval('1'), EvalError);
    v8.setFlagsFromString([...DEFAULTS.keys()].join(' '));
    [switches, v8.cachedDataVersionTag() === before].join()`;
  const flags = [...HARDENING_FLAGS, ...V8_FLAGS];
  assert.equal(
    execFileSync(process.execPath, [...flags, '--print', script], { encoding: 'utf8' }),
    'true,true\n',
  );
});
