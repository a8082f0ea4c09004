import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '../../../base/testing/env.ts';
import { generatePassword } from '../../../model/policy/password-policy.ts';
import { matchScore, nameOf, serialHasher, templateWarnings } from '../../accounts/names/mark.ts';
import { derivedEntropy } from '../../accounts/seed.ts';
import { PLUGINS } from './plugins.ts';

const env = testEnv();
const seed = new Uint8Array(32);
const hashOf = serialHasher(env.crypto, seed, 'shop', 'epoch');
const naming = (template: string, serial = 0) => ({
  template,
  hash: hashOf(serial),
  roleName: 'read-only-reports',
});

test('templates have the syntax of Go and the functions of Vault', () => {
  for (const [template, name] of [
    ['{{.DisplayName}}_{{.RoleName | replace "-" "_" | uppercase | truncate 9}}', 'o-brien--_READ_ONLY'],
    ['a {{- /* }} */ -}} b{{"}}"}}', 'ab}}'],
    ['{{printf "%.4s-%03d-%s" .RoleName 7 (unix_time)}}', 'read-007-1704067200'],
    ['{{$r := slice .RoleName 0 4}}{{if eq $r "x"}}1{{else if gt (len $r) 3}}{{$r}}{{else}}3{{end}}', 'read'],
    ['{{"abcdefghijklmnopqrstuvwxyz" | truncate_sha256 20}}', 'abcdefghijkl872808ff'],
    ['{{timestamp "2006_01_02T15:04:05Z07:00 Jan 2 3pm"}}', '2024_01_01T00:00:00Z Jan 1 12am'],
  ] as const) {
    assert.equal(nameOf(env, naming(template), `o'brien";`), name);
  }
  for (const template of [
    '{{',
    '{{if 1}}',
    '{{end}}',
    '{{(1}}',
    '{{constructor}}',
    '{{truncate 3}}',
    '{{random 0}}',
    '{{random 200}}{{random 200}}',
    `{{"a"${' | hex'.repeat(40)}}}`,
  ]) {
    assert.throws(() => nameOf(env, naming(template), ''), /invalid username template/, template);
  }
});

test('a name carries the mark of its own serial number only, whatever the display name', () => {
  const own = ['{{.DisplayName}}_{{random 8 | lowercase}}_{{unix_time}}', 'u{{uuid | replace "-" ""}}'];
  for (const template of [
    ...own,
    ...Object.values(PLUGINS).map(({ usernameTemplate }) => usernameTemplate),
  ]) {
    for (const displayName of ['', 'root', 'k'.repeat(200)]) {
      const name = nameOf(env, naming(template), displayName);
      assert.ok(
        matchScore(env, naming(template), name) > 0 &&
          matchScore(env, naming(template), name.toLowerCase()) > 0,
        name,
      );
      assert.equal(matchScore(env, naming(template, 1), name), 0);
    }
  }
  assert.match(String(templateWarnings(env, '{{.RoleName}}{{random 7}}')), /cannot find such users/);
});

test('marks and passwords derive as in every earlier version', () => {
  const password = generatePassword(derivedEntropy(env.crypto, seed, 'purpose'), {
    length: 12,
    rules: [{ charset: [...'abcdef'], minChars: 1 }],
  });
  assert.equal(
    `${nameOf(env, naming('{{random 20}} {{uuid}}'), '')} ${password}`,
    'gaSzPs3EDdPm2C3J14dD 6c90594f-282c-4009-2c1f-6febda9dff1e adeaccdadbed',
  );
});
