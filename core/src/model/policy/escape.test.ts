import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSync } from '../../base/pace.ts';
import { testEnv } from '../../base/testing/env.ts';
import { aclBelow } from './acl-below.ts';
import { compileAcl } from './compile.ts';
import { findEscape } from './escape.ts';
import { readPolicy } from './policy.ts';

/** They stand for all segments that the generated rules can tell apart. */
const SEGMENTS = ['a', 'ab', 'abz', 'az', 'z'];

function pathsUpTo(depth: number): readonly string[] {
  return depth === 0
    ? []
    : SEGMENTS.flatMap((first) => [first, ...pathsUpTo(depth - 1).map((rest) => `${first}/${rest}`)]);
}

test('an escape is found exactly when some path is readable only in the copy, or denied on one side', () => {
  const { entropy } = testEnv();
  const pick = (...choices: string[]) => choices[(entropy.bytes(1)[0] ?? 0) % choices.length];
  const rule = () =>
    `path "${pick('old', 'old', 'new', '+')}/${pick('', '', 'a/', 'ab/', '+/')}${pick('*', '*', '+', 'a', 'a*', 'ab*')}" {
      capabilities = ["${pick('read', 'read', 'read', 'update', 'update', 'deny')}"] }`;
  const paths = pathsUpTo(3);
  let escaping = 0;
  for (let round = 0; round < 400; round++) {
    const text = Array.from({ length: 1 + (round % 5) }, rule).join('\n');
    const acl = compileAcl(runSync(readPolicy(text)).rules, undefined);
    const reads = (path: string) =>
      acl.decide({ operation: 'read', path, body: {}, wrapTtlMs: undefined }).allowed;
    const expected = paths.some(
      (path) =>
        (reads(`new/${path}`) && !reads(`old/${path}`)) ||
        acl.denies({ path: `new/${path}` }) !== acl.denies({ path: `old/${path}` }),
    );
    const found = runSync(findEscape(aclBelow(acl, 'old/'), aclBelow(acl, 'new/'), ['read']));
    assert.equal(found !== undefined, expected, text);
    if (expected) escaping += 1;
  }
  assert.ok(escaping > 100 && escaping < 300, `${escaping} of the policies have an escape`);
});
