import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HCL_CHARACTERS_MAX, HCL_DEPTH_MAX } from '../limits.ts';
import { runSync } from '../pace.ts';
import { HclError } from './ast.ts';
import { blocks, hclErrorText, lastItemNamed, onlyKeys, repeatedKey, toPlainJson } from './blocks.ts';
import { hclTree, parseHcl } from './parse.ts';

function fails(source: string, where: string, message: RegExp): void {
  assert.throws(
    () => parseHcl(source),
    (error: unknown) => {
      assert.ok(error instanceof HclError);
      assert.equal(`${error.position.line}:${error.position.column}`, where);
      assert.match(error.message, message);
      return true;
    },
  );
}

/** With the usual prototypes, for comparison. */
const value = (source: string) => structuredClone(toPlainJson(parseHcl(source)));

test('values of every kind are read', () => {
  const source = `
    text = "a\\tb\\"c\\\\\\u00e9\\x41\\101"
    int = -12
    hex = 0x1F
    octal = 010
    float = 1.5e3
    yes = true
    no = false
    list = [1, "two", [true], { a = 1 },]
    object = { a = 1, b = 2 }
    empty = {}
  `;
  assert.deepEqual(value(source), {
    text: 'a\tb"c\\éAA',
    int: -12,
    hex: 31,
    octal: 8,
    float: 1500,
    yes: true,
    no: false,
    list: [1, 'two', [true], { a: 1 }],
    object: { a: 1, b: 2 },
    empty: {},
  });
});

test('the three kinds of comments are skipped, also between tokens', () => {
  const source = '# one\n// two\na /* in\nside */ = /**/ 1 # end\n/* b = 2 */';
  assert.deepEqual(value(source), { a: 1 });
});

test('blocks carry their labels, and repeat', () => {
  const tree = parseHcl('path "a/*" { x = 1 }\npath "b" "c" { }\nservice x { y {} }');
  assert.deepEqual(
    tree.items.map((item) => [item.keys.map((key) => key.text), item.assigned]),
    [
      [['path', 'a/*'], false],
      [['path', 'b', 'c'], false],
      [['service', 'x'], false],
    ],
  );
});

test('an interpolation is kept as it is written, with quotes and line breaks inside', () => {
  const text = ['x$', '{f("{}", {\n})}y'].join('');
  assert.deepEqual(value(`a = "${text}"`), { a: text });
});

test('heredocs keep their lines; the indented form loses the indentation of its closing marker', () => {
  assert.deepEqual(value('a = <<EOF\n  one\n\ttwo "x" \\n\nEOF\nb = 1'), {
    a: '  one\n\ttwo "x" \\n\n',
    b: 1,
  });
  assert.deepEqual(value('a = <<-E1\n    one\n      two\n    E1'), { a: 'one\n  two\n' });
  assert.deepEqual(value('a = <<-E1\n  one\n    two\n    E1'), { a: '  one\n    two\n' });
});

test('white space after the markers of a heredoc is ignored, and other text is named', () => {
  for (const blank of [' ', '\t', ' \r', '\u00a0']) {
    const source = `a = <<-EOT${blank}\n  one \n  EOT${blank}\nb = <<EOT\ntwo\nEOT\n`;
    assert.deepEqual(value(source), { a: 'one \n', b: 'two\n' });
  }
  assert.deepEqual(value('a = <<EOT\r\none\r\nEOT\r\n'), { a: 'one\n' });
  assert.throws(() => parseHcl('a = <<EOT # text\nEOT'), /nothing after it on its line/);
});

test('positions point at the token', () => {
  const tree = parseHcl('a = 1\n  path "x" {\n    b = "y"\n  }');
  const item = tree.items[1];
  assert.deepEqual(
    item?.keys.map((key) => key.position),
    [
      { line: 2, column: 3 },
      { line: 2, column: 8 },
    ],
  );
  assert.deepEqual(item?.value.position, { line: 2, column: 12 });
  assert.ok(item?.value.kind === 'object');
  assert.deepEqual(item.value.items[0]?.value.position, { line: 3, column: 9 });
});

test('each syntax error is reported at its position', () => {
  fails('a = ', '1:5', /a value.*end of the source/);
  fails('a', '1:2', /"=" or "\{"/);
  fails('a b = 1', '1:5', /expected "\{", found "="/);
  fails('= 1', '1:1', /a key/);
  fails('a = 1\nb = yes', '2:5', /^unknown word: strings must be quoted$/);
  fails('a = "x', '1:5', /not closed/);
  fails('a = "x\ny"', '1:5', /before the end of the line/);
  fails('a = "\\q"', '1:6', /escape/);
  fails('a = "\\ud800"', '1:6', /escape/);
  fails('a = "\\U00110000"', '1:6', /escape/);
  fails('a = [1 2]', '1:8', /"," or "\]"/);
  fails('a = ["x"secret]', '1:9', /found an unquoted word$/);
  fails('a = [,]', '1:6', /a value/);
  fails('a {', '1:4', /^"\}" is missing: the "\{" of line 1 is not closed$/);
  fails('a { b {} }\nc {\n d = 1\n\ne {}\n', '6:1', /"\}" is missing: the "\{" of line 2 /);
  fails('a {\n b = [1,\n', '3:1', /"\]" is missing: the "\[" of line 2 /);
  fails('a { b = 1 ]', '1:11', /a key/);
  fails('}', '1:1', /a key/);
  fails('/* x', '1:1', /comment/);
  fails('a = <<EOF\nx\n', '1:5', /not closed by EOF/);
  fails('a = < 1', '1:5', /heredoc/);
  fails('a = 1x', '1:5', /malformed/);
  fails('a = 089', '1:5', /out of range/);
  fails('a = 1e999', '1:5', /out of range/);
  fails('a = ;', '1:5', /";"/);
  fails(['a = "$', '{x"'].join(''), '1:5', /not closed/);
});

test('nesting and size are bounded', () => {
  const nest = (depth: number) => `a = ${'['.repeat(depth)}${']'.repeat(depth)}`;
  parseHcl(nest(HCL_DEPTH_MAX));
  fails(nest(HCL_DEPTH_MAX + 1), `1:${5 + HCL_DEPTH_MAX}`, /deeper/);
  fails(`a ${'{ a '.repeat(100_000)}`, `1:${3 + 4 * HCL_DEPTH_MAX}`, /deeper/);
  fails(`{"a":${'['.repeat(100_000)}`, `1:${5 + HCL_DEPTH_MAX}`, /deeper/);
  fails(' '.repeat(HCL_CHARACTERS_MAX + 1), '1:1', /longer/);
});

test('JSON gives the same tree of blocks', () => {
  const hcl = parseHcl('path "a/*" { capabilities = ["read"] }\npath "b" { capabilities = [] }');
  const forms = [
    '{"path": {"a/*": {"capabilities": ["read"]}, "b": {"capabilities": []}}}',
    '\n {"path": [{"a/*": {"capabilities": ["read"]}}, {"b": {"capabilities": []}}]} ',
  ];
  const shape = (tree: typeof hcl) =>
    blocks(tree, 'path', 1).map((b) => [b.labels, { ...(toPlainJson(b.body) as object) }]);
  for (const form of forms) assert.deepEqual(shape(parseHcl(form)), shape(hcl));
  assert.equal(shape(hcl).length, 2);
});

test('JSON sources: escapes, numbers, null fields, and errors with their position', () => {
  assert.deepEqual(value('{"a":"\\u00e9\\n","b":-1.5e2,"c":null,"d":true,"e":[]}'), {
    a: 'é\n',
    b: -150,
    d: true,
    e: [],
  });
  assert.deepEqual(value('{"a":[1,],}'), { a: [1] }, 'a comma may end a list, as in HCL');
  fails('{,}', '1:2', /a string/);
  fails('{"a" 1}', '1:6', /":"/);
  fails('{"a":1} x', '1:9', /end of the source/);
  fails('{"a":01}', '1:7', /","/);
  fails('{"a":[1,null]}', '1:6', /null/);
  fails('{"a":"\\x"}', '1:6', /escape/);
  fails('{"a":"x', '1:6', /not closed/);
  fails('{', '1:2', /a string/);
});

test('a key that is assigned twice gives both items, and is found', () => {
  for (const source of ['b {}\nb {}\na = 1\na = 2', '{"b":[{},{}],\n"c":0,"a":1,\n"a":2}']) {
    const tree = parseHcl(source);
    assert.equal((toPlainJson(tree) as { a: number }).a, 2);
    const found = runSync(repeatedKey(tree));
    assert.deepEqual([found?.text, found?.position.line], ['a', source.startsWith('{') ? 3 : 4]);
  }
  assert.equal(runSync(repeatedKey(parseHcl('a = [{ x = 1 }, { y = { z = 1 z = 2 } }]')))?.text, 'z');
  assert.equal(runSync(repeatedKey(parseHcl('a { x = 1 }\na { x = 1 }'))), undefined);
});

test('a byte-order mark is ignored', () => {
  assert.deepEqual(value('\uFEFFa = 1'), { a: 1 });
  assert.deepEqual(value('\uFEFF{"a": 1}'), { a: 1 });
});

test('a key called __proto__ is a key like any other', () => {
  const out = toPlainJson(parseHcl('{"__proto__": {"x": 1}}')) as Record<string, unknown>;
  assert.deepEqual(Object.keys(out), ['__proto__']);
  assert.equal(({} as Record<string, unknown>)['x'], undefined);
});

test('blocks refuses other shapes, onlyKeys names the unknown key, lastItemNamed finds the last', () => {
  assert.throws(() => blocks(parseHcl('path "a" "b" {}'), 'path', 1), /must be a block/);
  assert.throws(() => blocks(parseHcl('path = 1'), 'path', 1), /must be a block/);
  assert.throws(() => onlyKeys(parseHcl('a = 1\nb = 2'), new Set(['a']), ''), /invalid key "b"/);
  assert.equal(lastItemNamed(parseHcl('a {}\na { x = 1 }'), 'a')?.value.position.line, 2);
  assert.equal(hclErrorText(new HclError('no', { line: 3, column: 7 })), 'At 3:7: no');
});

test('an invisible character is named, in HCL and in JSON', () => {
  fails('a {\n\u00a0b = 1\n}', '2:1', /unexpected character "<U\+00A0>"/);
  fails('{\u200b"a": 1}', '1:2', /found "<U\+200B>"/);
});

test('blocks and labels are read in steps, although they have no values', () => {
  for (const source of ['a {} '.repeat(10_000), `${'a '.repeat(10_000)}{}`])
    assert.ok([...hclTree(source)].length >= 10);
});
