import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from './bytes.ts';
import {
  exactNumberText,
  JSON_BODY_LIMITS,
  JSON_FREE_FORM_LIMITS,
  parseJsonBody,
  parseJsonExact,
  readJsonBody,
} from './json.ts';
import { isRefusal } from './testing/refusal.ts';

const parse = (source: string, limits = JSON_BODY_LIMITS) => parseJsonBody(utf8(source), limits);

function refused(
  source: string | Uint8Array,
  status: number,
  message: RegExp,
  limits = JSON_BODY_LIMITS,
): void {
  const bytes = typeof source === 'string' ? utf8(source) : source;
  assert.throws(() => parseJsonBody(bytes, limits), isRefusal(status, message), String(source).slice(0, 80));
}

test('reads what JSON.parse reads, and refuses what it refuses', () => {
  let seed = 7;
  const random = (below: number) => {
    seed = (Math.imul(seed, 1103515245) + 12345) >>> 0;
    return (seed >>> 8) % below;
  };
  const pieces =
    '{ } [ ] , : " "a" "b\\n" "\\u00e9" "\\x" 1 -2.5e3 01 . true false null tru \t \n \u0001'.split(' ');
  const document = (depth: number): string => {
    const kind = random(depth > 3 ? 4 : 6);
    if (kind === 4) return `[${Array.from({ length: random(4) }, () => document(depth + 1)).join(' , ')}]`;
    if (kind === 5) {
      return `{${Array.from({ length: random(4) }, (_, i) => `"k${i}":${document(depth + 1)}`).join(',')}}`;
    }
    return ['"x\\ty"', '-0.5', 'true', 'null'][kind] ?? '0';
  };
  let agreed = 0;
  for (let round = 0; round < 20_000; round++) {
    let source = document(0);
    if (round % 2 === 1) {
      const at = random(source.length + 1);
      source = source.slice(0, at) + pieces[random(pieces.length)] + source.slice(at + random(2));
    }
    let expected: unknown;
    try {
      expected = JSON.parse(source);
    } catch {
      // What follows a whole document is not read.
      const warnings: string[] = [];
      try {
        parseJsonBody(utf8(source), JSON_BODY_LIMITS, warnings);
      } catch {
        refused(source, 400, /failed to parse/);
        continue;
      }
      assert.match(warnings.at(-1) ?? '', /the rest was ignored/, source);
      continue;
    }
    const ours = parse(source);
    assert.equal(JSON.stringify(ours), JSON.stringify(expected), source);
    agreed += 1;
  }
  assert.ok(agreed > 10_000);
});

test('a long string is read like a short one, and ends where it should', () => {
  const long = 'x'.repeat(5000);
  for (const end of ['', '\\\\', '\\"', '\\\\\\"y', '\\n', '\\u00e9', '\\ud800']) {
    const source = `{"a":"${long}${end}","b":1}`;
    const expected = JSON.parse(source);
    assert.deepEqual({ ...(parse(source) as object) }, { ...expected, a: expected.a.toWellFormed() });
  }
  for (const end of ['', '\\', '\\"', '\n"', '\\x"'])
    refused(`"${long}${end}`, 400, /^failed to parse JSON input/);
  refused(`"${'\\u0061'.repeat(1024 * 1024 + 1)}"`, 413, /too long/);
});

test('depth, fields and string lengths are bounded', () => {
  parse(`${'['.repeat(64)}${']'.repeat(64)}`);
  refused(`${'['.repeat(65)}${']'.repeat(65)}`, 413, /too deep/);
  refused('['.repeat(1_000_000), 413, /too deep/);
  refused(`{"a":`.repeat(1_000_000), 413, /too deep/);
  const many = (count: number) => `[${Array.from({ length: count }, () => '0').join(',')}]`;
  parse(many(10_000));
  refused(many(10_001), 413, /too many/);
  refused(`"${'x'.repeat(1024 * 1024 + 1)}"`, 413, /too long/);
});

test('a free-form body may be large: batches, long strings and many fields, but not in one object', () => {
  const batch = (items: number, members: string) =>
    `[${Array.from({ length: items }, () => `{${members}}`).join(',')}]`;
  const item = '"plaintext":"eA==","context":"eA==","reference":"1"';
  assert.equal((parse(batch(25_000, item), JSON_FREE_FORM_LIMITS) as unknown[]).length, 25_000);
  refused(batch(25_001, ''), 413, /too many/, JSON_FREE_FORM_LIMITS);
  refused(batch(25_000, `${item},${'"a":1,'.repeat(9)}"b":2`), 413, /too many/, JSON_FREE_FORM_LIMITS);
  const long = 'x'.repeat(4 * 1024 * 1024 + 1024);
  assert.equal(parse(`"${long}"`, JSON_FREE_FORM_LIMITS), long);
  refused(`"${long}x"`, 413, /too long/, JSON_FREE_FORM_LIMITS);
  refused(`[${'1'.repeat(1024 * 1024)}]`, 413, /too long/, JSON_FREE_FORM_LIMITS);
});

const PART_BYTES = 256 * 1024;

/** An object with `source` where its second part begins, `shift` characters before it. */
function acrossParts(source: string, shift: number): string {
  return `{"pad":"${'x'.repeat(PART_BYTES - '{"pad":"",'.length - shift)}",${source}}`;
}

test('a body parses the same wherever it is split into parts', () => {
  const source =
    '"k\\u00e9y" : [ 12345, -1.5e3 , true,null , "a\\"b\\\\" ] ,\n"\u6f22\u{1f511}": {"x":"\\ud83d\\ude00\\n"} , "e": [ ] ';
  for (let shift = 0; shift <= source.length; shift++) {
    const body = acrossParts(source, shift);
    assert.equal(JSON.stringify(parse(body)), JSON.stringify(JSON.parse(body)), `${shift}`);
  }
  const letters = '\\\\\\\\\\"\\ud83d\\ude00\u{1f511}\\n\\u00e9';
  for (let shift = 0; shift <= letters.length; shift++) {
    const body = acrossParts(`"long":"${letters}${'y'.repeat(3000)}"`, shift + '"long":"'.length);
    assert.equal(JSON.stringify(parse(body)), JSON.stringify(JSON.parse(body)), `long ${shift}`);
  }
  refused(acrossParts('\n "a" x', 3), 400, /line 2, column 6$/);
});

test('parsing yields after each part of a body, whatever it holds', () => {
  const bytes = 3 * 1024 * 1024;
  const bodies = {
    text: `"${'x'.repeat(bytes)}"`,
    escapes: `"${'\\n'.repeat(bytes / 2)}"`,
    texts: `[${Array.from({ length: bytes / 512 }, () => `"${'x'.repeat(508)}"`).join()}]`,
    members: `{${Array.from({ length: 15_000 }, (_, n) => `"${n}":${'1'.repeat(200)}`).join()}}`,
    blanks: `[${' '.repeat(bytes)}1${' '.repeat(bytes)}]`,
  };
  for (const [what, body] of Object.entries(bodies)) {
    const reading = readJsonBody(utf8(body), JSON_FREE_FORM_LIMITS);
    let turns = 0;
    while (!reading.next().done) turns += 1;
    assert.ok(turns >= Math.floor(body.length / PART_BYTES) - 1, `${what}: ${turns}`);
  }
});

test('the last value of a duplicate key wins entirely, and a warning gives its position', () => {
  for (const [source, value, place] of [
    ['{"a":1,"a":2}', { a: 2 }, 'line 1, column 8'],
    ['{"a":1,\n "\\u0061":3}', { a: 3 }, 'line 2, column 2'],
    ['{"a":{"b":1},"a":{"c":2}}', { a: { c: 2 } }, 'line 1, column 14'],
    ['{"__proto__":1,"__proto__":4}', JSON.parse('{"__proto__":4}'), 'line 1, column 16'],
  ] as const) {
    const warnings: string[] = [];
    const read = parseJsonBody(utf8(source), JSON_BODY_LIMITS, warnings);
    assert.equal(JSON.stringify(read), JSON.stringify(value), source);
    assert.deepEqual(warnings, [`The JSON input has a duplicate key (${place}): the last value is used.`]);
  }
});

test('text after the document is ignored, and a warning gives its position', () => {
  for (const rest of ['}', '%', '{"a":2}', '\u0000', '// hunter2']) {
    const warnings: string[] = [];
    assert.deepEqual(
      { ...(parseJsonBody(utf8(`{"a":1}\n${rest}`), JSON_BODY_LIMITS, warnings) as object) },
      { a: 1 },
    );
    assert.deepEqual(warnings, ['The JSON input ends at line 2, column 1: the rest was ignored.']);
  }
  const none: string[] = [];
  parseJsonBody(utf8(' {"a":1} \r\n\t'), JSON_BODY_LIMITS, none);
  assert.deepEqual(none, []);
});

test('objects have no prototype, and __proto__ is a plain key', () => {
  const value = parse('{"__proto__":{"admin":true},"constructor":1}') as Record<string, unknown>;
  assert.equal(Object.getPrototypeOf(value), null);
  assert.deepEqual(Object.keys(value), ['__proto__', 'constructor']);
  assert.equal(({} as Record<string, unknown>)['admin'], undefined);
});

test('invalid UTF-8 is refused with a remedy; lone surrogates become U+FFFD', () => {
  refused(new Uint8Array([0x22, 0xff, 0x22]), 400, /not UTF-8 text; save the file as UTF-8, .* base64/);
  refused(new Uint8Array([0x22, 0xed, 0xa0, 0x80, 0x22]), 400, /UTF-8/);
  refused('', 400, /unexpected end/);
  assert.equal(parse('"\\ud800"'), '\ufffd');
});

test('a document is read as Windows saves it', () => {
  const source = '{"a":"\u00e9"}\r\n';
  for (const encoding of ['utf8', 'utf16le'] as const) {
    const read = parseJsonBody(Buffer.from(`\uFEFF${source}`, encoding), JSON_BODY_LIMITS);
    assert.deepEqual({ ...(read as object) }, { a: '\u00e9' }, encoding);
  }
});

test('numbers that a double cannot print back are kept as they were written', () => {
  const source = '{"a":12345678901234567890,"b":1.0,"c":1e400,"d":7,"e":-0.5}';
  const value = parse(source, JSON_FREE_FORM_LIMITS) as Record<string, unknown>;
  assert.equal(JSON.stringify(value), source);
  assert.equal(exactNumberText(value['a']), '12345678901234567890');
  assert.equal(value['d'], 7);
  assert.equal(exactNumberText(7), undefined);
  assert.equal(JSON.stringify(parseJsonExact(source)), source);
  const stored = `[${'1'.repeat(100_000)}]`;
  assert.equal(JSON.stringify(parseJsonExact(stored)), stored);
  refused('1e400', 400, /out of range/);
});

test('errors never quote the input', () => {
  refused('{"password": hunter2}', 400, /^failed to parse JSON input: malformed at line 1, column 14$/);
  refused('{"password":\u00a0hunter2}', 400, /column 13 \(invisible character U\+00A0\)$/);
});

test('only the strings in a top-level list of entity IDs pass the limit on values', () => {
  const limits = { ...JSON_BODY_LIMITS, takesEntityIds: true };
  const list = (count: number, item = '"a"') => `[${Array(count).fill(item)}]`;
  const body = `{"member_entity_ids": ${list(200_000)}}`;
  assert.equal((parse(body, limits) as { member_entity_ids: string[] }).member_entity_ids.length, 200_000);
  refused(body, 413, /too many/, JSON_BODY_LIMITS);
  for (const other of [
    `{"member_entity_ids":${list(200_001)}}`,
    `{"member_entity_ids":${list(10_001, '{}')}}`,
    `{"policies":${list(10_001)}}`,
    `{"metadata":${body}}`,
  ])
    refused(other, 413, /too many/, limits);
});
