/** The forms of Active Directory, against Samba's domain controller. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterWith } from '@holdfast/core/testing/backends/accounts';
import { createDirectories } from '../../../server/src/outside/directories/directories.ts';
import { systemEnv } from '../../../server/src/testing/system-env.ts';
import { startSite } from '../../../tools/cluster/builder.ts';
import { PASSWORD, startSamba } from './servers.ts';

test('Active Directory', async (t) => {
  const { host, users, binds, connection } = await startSamba(t);
  const site = await startSite(t, 'domain');
  const service = { binddn: 'Administrator@corp.test', bindpass: PASSWORD };

  await t.test('each form of login finds the nested groups and one alias', async () => {
    const inChain = '(member:1.2.840.113556.1.4.1941:={{.UserDN}})';
    const forms: readonly (readonly [settings: object, policies: string])[] = [
      [{ upndomain: 'corp.test', use_token_groups: true }, 'default,devs,engineering'],
      [{ ...service, groupdn: users, groupfilter: inChain, max_page_size: 1 }, 'default,devs,engineering'],
      [
        { ...service, upndomain: 'corp.test', groupdn: users, url: `ldap://${host}`, starttls: true },
        'default,devs',
      ],
      [
        { ...service, groupdn: users, groupfilter: '(sAMAccountName={{.Username}})', groupattr: 'memberOf' },
        'default,devs',
      ],
      [
        {
          upndomain: 'corp.test',
          userfilter: `(&(sAMAccountName={{.Username}})(memberOf=CN=Devs,${users}))`,
        },
        'default',
      ],
    ];
    for (const [at, [settings, policies]] of forms.entries()) {
      const mount = `auth/form${at}`;
      await site.must('POST', `sys/${mount}`, { type: 'ldap' });
      await site.must('POST', `${mount}/config`, { ...connection, userattr: 'sAMAccountName', ...settings });
      for (const name of ['devs', 'engineering'])
        await site.must('POST', `${mount}/groups/${name}`, { policies: name });
      const { auth } = await site.must('POST', `${mount}/login/ANN`, { password: PASSWORD });
      const { aliases } = await site.read(`identity/entity/id/${auth.entity_id}`);
      assert.deepEqual([String(auth.policies), aliases[0].name], [policies, 'ann'], mount);
      assert.equal((await site.call('POST', `${mount}/login/ann`, { password: 'wrong' })).status, 400);
    }
    assert.equal((await site.call('POST', 'auth/form4/login/app', { password: PASSWORD })).status, 400);
  });

  await t.test('an account without a userPrincipalName logs in with one bind', async () => {
    const real = createDirectories();
    const bound: string[] = [];
    const session: typeof real.session = (target, signal, work) =>
      real.session(target, signal, (open) =>
        work({
          ...open,
          bind: (name, password) => open.bind(name, password).finally(() => bound.push(name)),
        }),
      );
    const { must, write } = await clusterWith(
      'auth/ldap',
      { directories: { ...real, session } },
      { env: systemEnv() },
    );
    await must('update', 'sys/auth/ldap', { type: 'ldap' });
    await write('config', { ...connection, upndomain: 'corp.test', enable_samaccountname_login: true });
    await write('login/Administrator', { password: PASSWORD });
    assert.deepEqual(bound, [service.binddn]);
  });

  await t.test('the engine sets unicodePwd for static roles, libraries, new users and itself', async () => {
    await site.must('POST', 'sys/mounts/ldap', { type: 'ldap' });
    await site.must('POST', 'ldap/config', {
      ...connection,
      schema: 'ad',
      binddn: `CN=Administrator,${users}`,
      bindpass: PASSWORD,
    });
    await site.must('POST', 'ldap/rotate-root', {});
    await site.must('POST', 'ldap/static-role/app', { username: 'app@corp.test', rotation_period: '1h' });
    await site.must('POST', 'ldap/library/pool', { service_account_names: 'lent@corp.test' });
    const held = await site.read('ldap/static-cred/app');
    const loan = (await site.must('POST', 'ldap/library/pool/check-out', {})).data;
    assert.ok(
      (await binds(held.username, held.password)) && (await binds(loan.service_account_name, loan.password)),
    );

    const dn = `CN={{.Username}},${users}`;
    const membership = (operation: string) =>
      `dn: CN=Devs,${users}\nchangetype: modify\n${operation}: member\nmember: ${dn}\n-\n`;
    await site.must('POST', 'ldap/role/dev', {
      username_template: 'v_{{random 16}}',
      creation_ldif: `dn: ${dn}\nchangetype: add\nobjectClass: user\nsAMAccountName: {{.Username}}\nuserPrincipalName: {{.Username}}@corp.test\n
dn: ${dn}\nchangetype: modify\nreplace: unicodePwd\nunicodePwd::{{ printf "%q" .Password | utf16le | base64 }}\n-
replace: userAccountControl\nuserAccountControl: 66048\n-\n\n${membership('add')}`,
      // The second time around everything is gone, as when a revocation is repeated.
      deletion_ldif:
        `${membership('delete')}\n${membership('delete')}\ndn: ${dn}\nchangetype: delete\n\n`.repeat(2),
    });
    const { data, lease_id } = await site.must('GET', 'ldap/creds/dev');
    const { auth } = await site.must('POST', `auth/form0/login/${data.username}`, {
      password: data.password,
    });
    assert.deepEqual(auth.policies, ['default', 'devs', 'engineering']);
    await site.must('PUT', 'sys/leases/revoke', { lease_id, sync: true });
    assert.equal(await binds(`${data.username}@corp.test`, data.password), false);
  });
});
