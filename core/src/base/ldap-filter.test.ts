import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toHex } from './bytes.ts';
import { encodeFilter, FilterError } from './ldap-filter.ts';

const hex = (filter: string, mayBeUnclosed = false) => toHex(encodeFilter(filter, mayBeUnclosed));

test('each form has the encoding of RFC 4511', () => {
  for (const [filter, expected] of [
    ['(a=b)', 'a306040161040162'],
    ['(2.5=\\C3\\a9é)', 'a30b0403322e350404c3a9c3a9'],
    ['(a;x>=)', 'a5070403613b780400'],
    ['(a<=b)', 'a606040161040162'],
    ['(a~=b)', 'a806040161040162'],
    ['(a=b*\\2a*d)', 'a40e040161300980016281012a820164'],
    ['(a:dn:1.2:=b)', 'a90e8103312e328201618301628401ff'],
    ['(:r:=b)', 'a906810172830162'],
    ['(&(!(a=*))(|))', 'a007a203870161a100'],
  ] as const)
    assert.equal(hex(filter), expected, filter);
});

test('lenient spellings have the same encoding', () => {
  const expected = hex('(&(a=b)(!(c=d)))');
  for (const filter of ['((&((a=b))(!c=d)))', '&(a=b)(!(c=d))', ' (&\n (a=b)\n (!(c=d))\n)\n'])
    assert.equal(hex(filter), expected, filter);
  assert.equal(hex('(&(a=b)(!(c=d)', true), expected);
});

test('a malformed filter is refused, however deep', () => {
  const deep = `${'(!'.repeat(15_000)}(a=b)${')'.repeat(15_000)}`;
  for (const filter of [
    '',
    '()',
    '(a)',
    '(=b)',
    '(&(a=b)',
    '(a=b))',
    '(a=b)(c=d)',
    '(a=\\,)',
    '(a=(b)',
    '(&a=b)',
    '(!(a=b)(c=d))',
    deep,
  ])
    assert.throws(() => encodeFilter(filter), FilterError, filter.slice(0, 20));
});
