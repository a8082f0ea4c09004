/** Logins against the habits and failures of real directories. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../base/bytes.ts';
import { DirectoryFailure, RESULT, WHO_AM_I } from '../../../base/directories.ts';
import { fieldOf } from '../../../base/parsed.ts';
import { waitedFor } from '../../../base/testing/env.ts';
import type { Json } from '../../../model/logical/request.ts';
import { ldapWorld } from '../../../testing/backends/directory.ts';
import { DEFAULT_SETTINGS, targetOf } from '../../directory/connection.ts';
import { ADMIN, GROUPS, PEOPLE } from '../../directory/testing/memory-directory.ts';

const ANN = `cn=Ann,${PEOPLE}`;

async function world(config: Json = {}) {
  const all = await ldapWorld('auth/ldap', config);
  await all.write('groups/devs', { policies: 'dev' });
  /** The policies, or the refusal. */
  async function login(password = 'Ann-pw'): Promise<string> {
    const { status, json } = await waitedFor(
      all.env,
      all.call('update', 'auth/ldap/login/Ann', { password }),
    );
    return String(fieldOf(json['auth'], 'policies') ?? `${status} ${json['errors']}`);
  }
  return { ...all, login };
}

test("a failed server is tried again and then passed over, but a user's bind is never sent twice", async () => {
  const { directory, login, write } = await world();
  const busy = new DirectoryFailure('refused', 'busy', RESULT.busy);
  const lost = new DirectoryFailure('lost', 'closed');
  function fail(dn: string, error: DirectoryFailure, times: number): void {
    let left = times;
    directory.relay = (session, { urls }) => ({
      ...session,
      bind: (name, password) =>
        name === dn && urls[0] !== 'ldap://b.test' && left-- > 0
          ? Promise.reject(error)
          : session.bind(name, password),
    });
  }
  fail(ANN, busy, 100);
  for (let n = 0; n < 6; n++) assert.match(await login(), /^500 .*busy/);
  for (const [url, times] of [
    ['ldap://a.test', 1],
    ['ldap://a.test,ldap://b.test', 100],
  ] as const) {
    await write('config', { url });
    for (const [dn, error, expected] of [
      [ANN, busy, /^default$/],
      [ADMIN, lost, /^default$/],
      [ANN, lost, /^500/],
    ] as const) {
      fail(dn, error, times);
      assert.match(await login(), expected);
    }
  }
});

test('a login by sAMAccountName binds once, and never as the entry of somebody else', async () => {
  const { directory, login, write } = await world({
    binddn: '',
    bindpass: '',
    upndomain: 'corp.test',
    enable_samaccountname_login: true,
  });
  directory.put('', { supportedextension: [WHO_AM_I] });
  directory.put(ANN, { ...directory.at(ANN), samaccountname: ['Ann'], userprincipalname: ['lee@corp.test'] });
  let owner = ANN;
  directory.relay = (session) => ({
    ...session,
    bind: (name, password) => session.bind(name.includes('@') ? owner : name, password),
  });
  assert.deepEqual([await login(), directory.binds], ['default', 1]);
  owner = ADMIN;
  assert.equal(await login('first'), '400 invalid credentials');
  await write('config', { userdn: GROUPS });
  assert.match(await login('first'), /^400 .*userdn has no entry/);
  await write('config', { userdn: 'ou=typo' });
  for (let n = 0; n < 6; n++) assert.match(await login('first'), /^500 .*userdn does not exist/);
});

test('memberUid may have the name in lower case', async () => {
  const { directory, login } = await world({ groupdn: GROUPS });
  for (const name of ['ann', 'Ann']) {
    directory.put(`cn=devs,${GROUPS}`, { memberuid: [name] });
    assert.equal(await login(), 'default,dev');
  }
});

test('a ranged attribute is read to its end, or the login fails', async () => {
  const { directory, login } = await world({
    groupdn: PEOPLE,
    groupfilter: '(cn={{.Username}})',
    groupattr: 'memberOf',
  });
  const ranges = new Map([
    ['memberOf', new Map([['memberof;range=0-1', ['cn=a', 'cn=b'].map(utf8)]])],
    ['memberOf;range=2-*', new Map([['memberof;range=2-*', [utf8('cn=devs')]]])],
  ]);
  directory.relay = (session) => ({
    ...session,
    async search(search) {
      const attributes = ranges.get(String(search.attributes));
      if (attributes !== undefined) return [{ dn: ANN, attributes }];
      return search.scope === 'base' ? [] : session.search(search);
    },
  });
  assert.equal(await login(), 'default,dev');
  ranges.delete('memberOf;range=2-*');
  assert.match(await login(), /^500 .*only a part of memberOf/);
});

test('an empty choice is the default, timeouts hold as written, and a write says what it breaks', async () => {
  const { read, write } = await world({
    schema: '',
    dereference_aliases: '',
    tls_min_version: '',
    tls_max_version: '',
  });
  assert.partialDeepStrictEqual(await read('config'), { schema: 'openldap', dereference_aliases: 'never' });
  assert.partialDeepStrictEqual(
    targetOf({ ...DEFAULT_SETTINGS, request_timeout: 60_000, connection_timeout: 50_000 }),
    { requestMs: 60_000, connectMs: 50_000 },
  );
  for (const [body, warning] of [
    [{ request_timeout: 120 }, /max_request_duration/],
    [{ binddn: ANN }, /previous account/],
    [{ case_sensitive_names: true }, /spelled as in the directory/],
    [{ password_policy: 'typo' }, /will fail/],
  ] as const)
    assert.match(String((await write('config', body))['warnings']), warning);
});
