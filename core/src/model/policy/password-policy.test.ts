import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Entropy } from '../../base/env.ts';
import { testEnv } from '../../base/testing/env.ts';
import { isRefusal } from '../../base/testing/refusal.ts';
import { generatePassword, parsePasswordPolicy } from './password-policy.ts';

/** Gives these 32-bit words, then zeros. */
function words(...given: readonly number[]): Entropy {
  const left = [...given];
  return {
    bytes(length) {
      assert.equal(length, 4);
      const bytes = new Uint8Array(4);
      new DataView(bytes.buffer).setUint32(0, left.shift() ?? 0);
      return bytes;
    },
  };
}

const rule = (charset: string, min = 0) => `rule "charset" { charset = "${charset}" min-chars = ${min} }`;

function refused(text: string, message: RegExp): void {
  assert.throws(() => parsePasswordPolicy(text), isRefusal(400, message), text);
}

test('every character is equally likely: a number beyond the last multiple is drawn again', () => {
  const policy = parsePasswordPolicy(`length = 4 ${rule('abcdefghijklmnopqrstuvwxyz')}`);
  // 2^32 - 1 lies above the largest multiple of 26; its remainder would be "v".
  assert.equal(generatePassword(words(0xffffffff, 1, 2, 3, 4, 3, 2, 1), policy), 'bcde');
});

test('the characters that a rule requires may be at any position', () => {
  const policy = parsePasswordPolicy(`length = 4 ${rule('a', 1)} ${rule('b', 3)}`);
  assert.equal(generatePassword(words(), policy), 'bbba');
});

test('a password has its length and what each rule asks for', () => {
  const policy = parsePasswordPolicy(`length = 20 ${rule('abc', 2)} ${rule('123', 3)} ${rule('#', 1)}`);
  const { entropy } = testEnv();
  for (let i = 0; i < 50; i++) {
    const password = generatePassword(entropy, policy);
    assert.match(password, /^[abc123#]{20}$/);
    for (const [letters, least] of [
      ['abc', 2],
      ['123', 3],
      ['#', 1],
    ] as const) {
      assert.ok([...password].filter((letter) => letters.includes(letter)).length >= least, password);
    }
  }
});

test('rules ask for no more than the length, and lengths and numbers have bounds', () => {
  assert.equal(parsePasswordPolicy(`length = 4 ${rule('a', 2)} ${rule('b', 2)}`).length, 4);
  refused(`length = 4 ${rule('a', 2)} ${rule('b', 3)}`, /more characters than the length/);
  refused(`length = 3 ${rule('a')}`, /between 4 and 100 characters/);
  refused(`length = 101 ${rule('a')}`, /between 4 and 100 characters/);
  assert.equal(parsePasswordPolicy(`length = 100 ${rule('a')}`).length, 100);
  refused(`length = 4 ${rule('a', 0).repeat(101)}`, /too many rules/);
  refused(`length = "4" ${rule('a')}`, /"length" must be a whole number/);
  refused(rule('a'), /"length" must be a whole number/);
  refused(`length = 4.5 ${rule('a')}`, /"length" must be a whole number/);
  refused(`length = 4 ${rule('a', -1)}`, /"min-chars" must be a whole number/);
  const letters = String.fromCodePoint(...Array.from({ length: 2001 }, (_, i) => 0x4e00 + i));
  refused(`length = 4 ${rule(letters)}`, /charset is too large/);
  assert.equal(
    parsePasswordPolicy(`length = 4 ${rule([...letters].slice(1).join(''))}`).rules[0]?.charset.length,
    2000,
  );
});
