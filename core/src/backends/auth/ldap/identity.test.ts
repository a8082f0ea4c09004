/** A login gets the rights of its own entry only, and its password goes only to the directory that it was given for. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AuthBlock, Json } from '../../../model/logical/request.ts';
import { ldapWorld } from '../../../testing/backends/directory.ts';
import { BASE, CONFIG, PEOPLE } from '../../directory/testing/memory-directory.ts';

async function world(config: Json = {}) {
  const all = await ldapWorld('auth/ldap', config);
  const login = async (name: string, password: string) =>
    (await all.write(`login/${name}`, { password }))['auth'] as AuthBlock;
  return { ...all, login };
}

test('a name with an accent does not become the name of another user', async () => {
  const { write, login, directory } = await world({
    userfilter: '(uid={{.Username}})',
    username_as_alias: true,
  });
  directory.put(`cn=Jose,${PEOPLE}`, { cn: ['Jose'], uid: ['josé'], userpassword: ['one'] });
  directory.put(`cn=Pepe,${PEOPLE}`, { cn: ['Pepe'], uid: ['jose'], userpassword: ['two'] });
  await write('users/jose', { policies: 'of-pepe' });
  const [first, second] = [await login('JOSÉ', 'one'), await login('jose', 'two')];
  assert.deepEqual([first.policies, second.policies], [['default'], ['default', 'of-pepe']]);
  assert.notEqual(first.entity_id, second.entity_id);
  directory.put(`cn=Jose,${PEOPLE}`, { cn: ['Jose'], uid: ['josé', 'jósé'], userpassword: ['one'] });
  assert.deepEqual((await login('jósé', 'one')).metadata, { username: 'jósé' });
});

test('a user without memberOf is not in the group that has its name', async () => {
  const groups = { groupdn: PEOPLE, groupfilter: '(cn={{.Username}})', groupattr: 'memberOf' };
  const { write, login } = await world(groups);
  await write('groups/bob', { policies: 'of-the-group' });
  assert.deepEqual((await login('bob', 'bob-pw')).policies, ['default']);
});

test('the password of one principal does not log in the user who has that name as sAMAccountName', async () => {
  const domain = { binddn: '', bindpass: '', upndomain: 'corp.test', enable_samaccountname_login: true };
  const { login, refusal, directory } = await world(domain);
  const bob = { cn: ['bob'], samaccountname: ['bob'], userprincipalname: ['robert@corp.test'] };
  directory.put(`cn=bob,${PEOPLE}`, { ...bob, userpassword: ['bob-pw'] });
  directory.put(`cn=guest,${BASE}`, { userprincipalname: ['bob@corp.test'], userpassword: ['guest-pw'] });
  directory.put('bob@corp.test', { userpassword: ['guest-pw'] });
  assert.equal(await refusal('update', 'login/bob', { password: 'guest-pw' }), '400 invalid credentials');
  directory.put('bob@corp.test', { userpassword: ['bob-pw'] });
  await login('bob', 'bob-pw');
});

test('a renewal sends the password only to the URLs that its login had', async () => {
  const { write, login, callAs, directory } = await world();
  const { client_token: token } = await login('bob', 'bob-pw');
  const renew = () => callAs(token, 'update', 'auth/token/renew-self');
  await write('config', { url: `ldap://other.test,${CONFIG.url}` });
  assert.deepEqual([(await renew()).status, directory.lastUrls], [200, [CONFIG.url]]);
  await write('config', { url: 'ldap://other.test' });
  const { binds } = directory;
  const { status, json } = await renew();
  assert.match(`${status} ${json['errors']}`, /^400 .*url has changed/);
  assert.equal(directory.binds, binds);
});
