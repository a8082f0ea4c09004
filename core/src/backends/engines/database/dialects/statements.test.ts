import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkPlaceholders, filled, filledRule, PLACEHOLDERS, unpacked } from './statements.ts';

const values = { name: 'a"b`c', password: `x'\\$&{{name}}`, expiration: 0 };

test('a value is escaped for the quotes around it', () => {
  for (const [sql, statement, wanted] of [
    ['postgresql', `-- it's\n"{{name}}" '{{password}}'`, `-- it's\n"a""b\`c" 'x''\\$&{{name}}'`],
    [
      'postgresql',
      `E'{{password}}' '{{expiration}}' '{{1}}'`,
      `E'x''\\\\$&{{name}}' '1970-01-01 00:00:00+0000' '{{1}}'`,
    ],
    [
      'mysql',
      "`{{username}}` 'it\\'s' /*! '{{password}}' */",
      "`a\"b``c` 'it\\'s' /*! 'x''\\\\$&{{name}}' */",
    ],
  ] as const) {
    assert.deepEqual(filled(sql, [statement], values), [wanted]);
  }
});

test('a value that no escape makes safe is refused', () => {
  for (const statement of ['DROP ROLE {{name}}', `DO $x$ EXECUTE '{{password}}' $x$`]) {
    assert.throws(() => filled('postgresql', [statement], values), /would change the statement/);
  }
  assert.deepEqual(filled('postgresql', ['DROP ROLE {{name}}'], { name: 'v_1' }), ['DROP ROLE v_1']);
});

test('statements come plain, as a JSON list or in base64', () => {
  assert.deepEqual(
    unpacked(['A 1', '["B 2", ""]', btoa('C 3; D 4'), btoa('["E 5"]'), ' ; ', 'allchannels']),
    ['A 1', 'B 2', 'C 3; D 4', 'E 5', 'allchannels'],
  );
});

test('a placeholder is filled however it is spaced, and none reaches a database', () => {
  const user = { name: 'v', password: 'p' };
  assert.deepEqual(
    filled('postgresql', [`ROLE {{ name }} "{{.Username}}" '{{- password -}}' '{{1,2},{3,4}}'`], user),
    [`ROLE v "v" 'p' '{{1,2},{3,4}}'`],
  );
  for (const statement of [
    `'{{passwd}}'`,
    `'{{expiration}}'`,
    '{{ name | upper }}',
    `'{{ password | quote }}'`,
  ])
    assert.throws(() => filled('mysql', [statement], user), /has no value in these statements/, statement);
  assert.equal(filledRule('~{{name}}:*', 'a*'), '~a\\*:*');
  assert.throws(() => filledRule('>{{password}}', 'a'), /has no value/);
  checkPlaceholders('f', ['-- {{note}}\nDROP ROLE {{ name }}'], PLACEHOLDERS.revocation);
  assert.throws(
    () => checkPlaceholders('f', [`'{{password}}'`], PLACEHOLDERS.revocation),
    /there are \{\{name/,
  );
});
