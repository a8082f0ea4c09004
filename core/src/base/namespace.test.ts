import assert from 'node:assert/strict';
import { test } from 'node:test';
import { builtinUuid, builtinUuidPrefix, namespaceSuffixOf, parseBuiltinUuid } from './namespace.ts';

test('the suffix of a token is all five or six characters after its last dot', () => {
  for (const id of ['abcde', 'abcdef', '0abcde']) assert.equal(namespaceSuffixOf(`s.token.${id}`), id);
  assert.equal(namespaceSuffixOf('s..abcde'), 'abcde');
  for (const text of ['abcde', 's.abcd', 's.abcdefg', 's.ab/cde', 's.abcde.', 's.abcde\n'])
    assert.equal(namespaceSuffixOf(text), undefined, text);
});

test('the UUID of a built-in mount names one namespace, whichever length its ID has', () => {
  assert.equal(builtinUuid('system', 'abcde'), '00000000-0000-0000-0001-006162636465');
  for (const id of ['abcde', 'abcde0', '0abcde']) {
    const uuid = builtinUuid('identity', id);
    assert.ok(uuid.startsWith(builtinUuidPrefix('identity')));
    assert.deepEqual(parseBuiltinUuid(uuid), { type: 'identity', id });
  }
});
