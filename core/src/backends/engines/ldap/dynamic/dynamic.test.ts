import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toBase64, utf8 } from '../../../../base/bytes.ts';
import { testEnv } from '../../../../base/testing/env.ts';
import type { Json } from '../../../../model/logical/request.ts';
import { ldapWorld } from '../../../../testing/backends/directory.ts';
import { PEOPLE, ROLE } from '../../../directory/testing/memory-directory.ts';
import { changesOf } from './templates.ts';

const FAILING = `${ROLE.creation_ldif}\n\ndn: cn=missing,${PEOPLE}\nchangetype: modify\nadd: member\nmember: x`;

test('a user lives as long as its lease, whatever its caller is called, and outlasts the configuration', async () => {
  const { write, must, callAs, pass, directory } = await ldapWorld('ldap');
  await write('role/team/app', { ...ROLE, creation_ldif: toBase64(utf8(ROLE.creation_ldif)) });
  const { auth } = await must('update', 'auth/token/create', { display_name: 'a+b,ou=x\ndn: y' });
  const { json } = await callAs(String((auth as Json)['client_token']), 'read', 'ldap/creds/team/app');
  const user = json['data'] as Json;
  assert.match(String(user['username']), /^v_token-a-b-ou-x-dn--y_team\/app_\w{10}_\d+$/);
  assert.deepEqual(user['distinguished_names'], [`cn=${user['username']},${PEOPLE}`]);
  await pass(60);
  await must('update', 'sys/leases/renew', { lease_id: json['lease_id'] });
  await write('rotate-root');
  for (const path of ['config', 'role/team/app']) await must('delete', `ldap/${path}`);
  await pass(90);
  assert.ok(directory.letsIn(user));
  await pass(12);
  assert.equal(directory.letsIn(user), false);
});

test('a failed creation is rolled back, or else deleted by its lease, and an entry of somebody else stays', async () => {
  const { write, refusal, pass, directory } = await ldapWorld('ldap');
  const isThere = (name: string) => directory.at(`cn=${name},${PEOPLE}`) !== undefined;
  const rollback_ldif = ROLE.deletion_ldif;
  await write('role/a', { ...ROLE, creation_ldif: FAILING, rollback_ldif, username_template: 'rolled' });
  await write('role/b', { ...ROLE, creation_ldif: FAILING, username_template: 'left' });
  await write('role/c', { ...ROLE, rollback_ldif, username_template: 'bob' });
  await write('role/d', { ...ROLE, username_template: 'unanswered' });
  for (const name of ['a', 'b', 'c'])
    assert.match(await refusal('read', `creds/${name}`), /failed to create user/);
  directory.losesNextAnswer();
  assert.match(await refusal('read', 'creds/d'), /connection ended/);
  assert.deepEqual(['rolled', 'left', 'bob', 'unanswered'].map(isThere), [false, true, true, true]);
  await pass(70);
  assert.deepEqual(['rolled', 'left', 'bob', 'unanswered'].map(isThere), [false, false, true, false]);
});

test('users whose leases a failover lost end with the TTL of their role; those of another mount stay', async () => {
  const { write, read, must, directory, disk, promote } = await ldapWorld('ldap');
  await write('role/short', ROLE);
  await write('role/long', { ...ROLE, default_ttl: 1000 });
  const copy = disk.clone();
  const users = [await read('creds/short'), await read('creds/long')];
  await must('update', 'sys/mounts/other', { type: 'openldap' });
  await must('update', 'other/config', { ...(await read('config')), bindpass: 'first' });
  await must('update', 'other/role/short', { ...ROLE, default_ttl: 9000 });
  users.push((await must('read', 'other/creds/short'))['data'] as Json);
  const promoted = await promote(copy);
  for (const [seconds, alive] of [
    [6, [true, true, true]],
    [100, [false, true, true]],
    [900, [false, false, true]],
  ] as const) {
    await promoted.pass(seconds);
    assert.deepEqual(
      users.map((user) => directory.letsIn(user)),
      alive,
    );
  }
});

test('a role that cannot work is refused, and one whose users cannot be found again gets a warning', async () => {
  const { write, refusal } = await ldapWorld('ldap');
  for (const [body, error] of [
    [{ deletion_ldif: '' }, /missing deletion_ldif/],
    [{ creation_ldif: 'cn: a' }, /line 1: missing 'dn:'/],
    [{ creation_ldif: 'dn: cn=a\njpegPhoto:< file:///photo.jpg' }, /URLs are not supported/],
    [{ creation_ldif: 'dn: cn=a\ncn: a\ndn: cn=b' }, /line 3/],
    [{ rollback_ldif: 'dn: cn=a\nchangetype: modrdn\nnewrdn: cn=b' }, /invalid rollback_ldif.*changetype/],
    [{ creation_ldif: 'dn: cn={{.Name}}' }, /\.Name is unknown/],
    [{ username_template: 'a,ou=admins' }, /special in a DN/],
  ] as const) {
    const answer = await refusal('update', 'role/r', { ...ROLE, ...body });
    assert.ok(answer.startsWith('400') && error.test(answer), answer);
  }
  const shortened = ROLE.creation_ldif.replace('{{.Username}}', '{{.Username | truncate 9}}');
  assert.match(
    String((await write('role/r', { ...ROLE, creation_ldif: shortened }))['warnings']),
    /cannot find/,
  );
});

test('LDIF may be folded, commented and from Windows, and encodes a password for Active Directory', () => {
  const template = [
    ...[
      '\uFEFFversion: 1',
      '# a comment',
      ' that is folded',
      'dn: cn={{.User',
      'changetype: add',
      'objectClass: top',
    ],
    ...[
      'objectclass: user',
      'description: fol',
      ' ded',
      '',
      '',
      'dn:: Y249Yg==',
      'changetype: modify',
      'replace: unicodePwd',
    ],
    ...['unicodePwd::{{ printf "%q" .Password | utf16le | base64 }}', '-', 'delete: member', '-', ''],
  ]
    .join('\r\n')
    .replace('{{.User', '{{.Username}}');
  const values = { name: 'a', password: 'é"€', role: 'r', displayName: '', issueTime: 0, expireTime: 0 };
  const password = new Uint8Array(Buffer.from('"é"€"', 'utf16le'));
  const plain = (value: unknown) =>
    JSON.stringify(value, (_, one) => (one?.type === 'Buffer' ? { ...one.data } : one));
  assert.equal(
    plain(changesOf(testEnv(), 'creation_ldif', template, values)),
    plain([
      {
        kind: 'add',
        dn: 'cn=a',
        attributes: [
          { name: 'objectClass', values: [utf8('top'), utf8('user')] },
          { name: 'description', values: [utf8('folded')] },
        ],
      },
      {
        kind: 'modify',
        dn: 'cn=b',
        modifications: [
          { operation: 'replace', name: 'unicodePwd', values: [password] },
          { operation: 'delete', name: 'member', values: [] },
        ],
      },
    ]),
  );
});
