import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CONNECTS_ITSELF, ownConnections } from './outgoing.ts';
import {
  allCode,
  assertlessTests,
  coreBans,
  deadReferences,
  type File,
  fileNames,
  leftovers,
  MODULE_STATE_ALLOWED,
  moduleState,
  oneShotAssertions,
  privateFormulas,
  unusedFiles,
} from './tidy.ts';

const code = allCode();
const bad = (path: string, text: string): readonly File[] => [{ path, text }];

test('core takes time, randomness, timers and external services as arguments', () => {
  assert.equal(coreBans(bad('core/src/x.ts', 'const t = Date.now();')).length, 1);
  assert.equal(coreBans(bad('core/src/x.ts', "import 'x';\nimport { a } from 'node:fs';")).length, 1);
  assert.equal(coreBans(bad('core/src/x.ts', 'await fetch(url);')).length, 1);
  assert.equal(coreBans(bad('core/src/x.ts', 'ledger.fetch(keys);')).length, 0);
  assert.equal(coreBans(bad('core/src/x.ts', '// Date.now() is not for us')).length, 0);
  assert.deepEqual(coreBans(code), []);
});

test('backoff and throttling have one implementation', () => {
  for (const formula of [
    'FIRST_MS * 2 ** retry',
    'waitMs *= 2',
    'Math.min(2 * pauseMs, MAX)',
    'REST_PER_WORK',
  ])
    assert.equal(privateFormulas(bad('core/src/x.ts', formula)).length, 1, formula);
  assert.deepEqual(privateFormulas(code), []);
});

test('every client connects through server/src/outside', () => {
  for (const client of [
    "import { connect as open, isIP } from 'node:net';",
    "import https from 'node:https';",
    "import { lookup } from 'node:dns/promises';",
    "process.getBuiltinModule('node:tls').connect(options);",
    'await fetch(url);',
    'new pg.Client({ host });',
    'new STSClient({ region });',
  ])
    assert.equal(ownConnections(bad('cli/src/x.ts', client)).length, 1, client);
  assert.deepEqual(ownConnections(code), Object.keys(CONNECTS_ITSELF).sort());
});

test('no module of core holds state', () => {
  const count = (text: string) => moduleState(bad('core/src/x.ts', text)).length;
  for (const state of [
    'let last: Bytes | undefined;',
    'const known = new Map<string, readonly Key[]>();',
    'export const known: Map<string, () => void> =\n  new Map();',
    'const known = new RecentlyUsed<Acl>(MAX);',
    'const known = new WeakMap<Block, Token>();',
    'const caches = {\n  size: () => 1,\n  keys: new Set<string>(),\n};',
    'const caches = { keys: new Map<string, () => void>() };',
    'const seen: string[] = [];',
    'const seen: Record<string, Key> = {};',
    'class Keys {\n  static readonly #known = new Map();\n}',
    'class Keys {\n  static count = 0;\n}',
    'function cached() {\n  const nodes = new WeakMap<Env, Key>();\n}',
  ])
    assert.equal(count(state), 1, state);
  for (const constant of [
    "const TYPES = new Set(['a', 'b']);",
    'const NONE: readonly string[] = [];',
    'const KNOWN: Slot<Map<string, Key>> = { create: () => new Map() };',
    'function count() {\n  let n = 0;\n  const seen = new Set();\n}',
    'class Keys {\n  readonly #known = new Map();\n  static of(): Keys {}\n}',
  ])
    assert.equal(count(constant), 0, constant);
  assert.deepEqual(moduleState(code), []);
  assert.equal(
    moduleState(code, {}).length,
    Object.keys(MODULE_STATE_ALLOWED).length,
    'every exception is in use',
  );
});

test('names say what a file holds', () => {
  assert.equal(fileNames(bad('core/src/utils/x.ts', '')).length, 1);
  assert.equal(fileNames(bad('core/src/session-manager.ts', '')).length, 0);
  assert.deepEqual(fileNames(code), []);
});

test('nothing is silenced or left over', () => {
  assert.equal(leftovers(bad('core/src/x.ts', 'export default 1')).length, 1);
  assert.equal(leftovers(bad('core/src/x.test.ts', 'test.skip("a", f)')).length, 1);
  assert.equal(leftovers(bad('core/src/x.test.ts', 'test("a", { skip: true }, f)')).length, 1);
  assert.equal(leftovers(bad('core/src/x.test.ts', 't.skip();')).length, 1);
  assert.equal(leftovers(bad('core/src/x.ts', 'await file.read({ bytes, at });')).length, 0);
  assert.deepEqual(leftovers(code), []);
});

test('every file is used', () => {
  assert.equal(unusedFiles(bad('core/src/x.ts', '')).length, 1);
  assert.deepEqual(unusedFiles(code), []);
});

test('browser tests use waiting assertions', () => {
  const count = (text: string) => oneShotAssertions(bad('web/e2e/x.test.ts', text)).length;
  for (const once of [
    'assert.equal(await rows.count(), 0);',
    "assert.match(\n  (await page.locator('main').textContent()) ?? '',\n  /a/,\n);",
    'assert.ok(!(await page.content()).includes(secret));',
    "assert.equal(visitor.path, '/');",
    "assert.equal(await page.evaluate('document.activeElement.name'), 'a');",
    'expect(await button.isVisible()).toBe(true);',
    '  const said = await dialog.innerText();\n\n  assert.match(said, /a/);',
    "const typed = () =>\n  field.inputValue();\nassert.deepEqual([await typed()], ['a']);",
    'assert.ok(await links());\nasync function links() {\n  return all.allInnerTexts();\n}',
  ])
    assert.equal(count(once), 1, once);
  for (const waiting of [
    'await expect(rows).toHaveCount(0);',
    'await expect.poll(() => row.textContent()).toBe(name);',
    'const tag = await row.innerText();\nassert.deepEqual(await listed(), [tag]);',
    '{\n  const text = await row.innerText();\n}\n{\n  const text = await listed();\n  assert.ok(text);\n}',
  ])
    assert.equal(count(waiting), 0, waiting);
  const elsewhere = "import { Visitor } from '../../web/e2e/visitor.ts';\nassert.ok(await rows.count());";
  assert.equal(oneShotAssertions(bad('tests/production/x.test.ts', elsewhere)).length, 1);
  assert.equal(oneShotAssertions(bad('core/src/x.test.ts', 'assert.ok(await rows.count());')).length, 0);
  assert.deepEqual(oneShotAssertions(code), []);
});

test('every test asserts something', () => {
  const of = (body: string) => assertlessTests(bad('core/src/x.test.ts', body)).length;
  assert.equal(of("test('a', () => {\n  run();\n});\n"), 1);
  assert.equal(of("test('a', () => run());\n"), 1);
  assert.equal(of("test('a', () => {\n  assert.ok(run());\n});\n"), 0);
  assert.equal(of("function check() {\n  assert.ok(1);\n}\n\ntest('a', () => {\n  check();\n});\n"), 0);
  assert.deepEqual(assertlessTests(code), []);
});

test('comments and names of tests say the reason, and cite no list that a reader lacks', () => {
  for (const cited of ['contract 4.7', 'contract section 1', 'P14', 'architecture 8', 'invariants S20']) {
    assert.equal(deadReferences(bad('core/src/x.ts', `// as ${cited} says`)).length, 1, cited);
    assert.equal(deadReferences(bad('core/src/x.ts', `/** Bounded (${cited}). */`)).length, 1, cited);
    assert.equal(deadReferences(bad('core/src/x.test.ts', `test('as ${cited} says', f)`)).length, 1, cited);
  }
  assert.deepEqual(deadReferences(bad('core/src/x.ts', '// A p99 of 3 ms')), []);
  assert.deepEqual(deadReferences(bad('core/src/x.ts', "// Old pages of 4 KiB\nconst name = 'P14';")), []);
  assert.deepEqual(deadReferences(code), []);
});
