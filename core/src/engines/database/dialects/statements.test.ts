import assert from 'node:assert/strict';
import { test } from 'node:test';
import { filled, unpacked } from './statements.ts';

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
