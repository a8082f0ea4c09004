import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Regions } from '../../../testing/regions.ts';

const { regions, a, b } = await Regions.joined((primary) => primary.write('sys/auth/ldap', { type: 'ldap' }));
await a.write('auth/ldap/config', { url: 'ldaps://old.test', binddn: 'cn=a', bindpass: 'first' });

for (const [where, site] of [
  ['a primary', a],
  ['a performance secondary', b],
] as const) {
  const configure = (host: string, more = {}) =>
    regions.settle(
      site.write('auth/ldap/config', { url: `ldaps://${host}.${site.name}.test`, userfilter: '', ...more }),
    );

  test(`on ${where}, a warning keeps the status 204, and is in the header and once in the log`, async () => {
    const { status, headerWarnings } = await configure('new', { field_of_another_version: 1 });
    assert.match(`${status} ${headerWarnings}`, /^204 This write makes .* new address: \S+$/);
    const logged = regions.env.log.lines.map((line) => JSON.stringify(line));
    assert.equal(
      logged.filter((line) => line.includes('succeeded') && line.includes(headerWarnings)).length,
      1,
    );
  });

  test(`on ${where}, a response that has a body in released versions has all its warnings there`, async () => {
    for (const [host, more] of [
      ['filter', { userfilter: '(mail={{.Username}})' }],
      ['typo', { userdm: 'a' }],
    ] as const) {
      const answer = await configure(host, more);
      assert.deepEqual([answer.status, answer.headerWarnings], [200, '']);
      assert.match(answer.text('warnings'), /.,This write makes/);
    }
  });
}
