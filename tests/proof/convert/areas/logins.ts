/** The auth methods for human users: userpass, GitHub and LDAP. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { ACME, ANNS_TOKEN, testGitHub } from '@holdfast/core/backends/auth/github/testing/github';
import type { Site } from '../../../../tools/cluster/builder.ts';
import { serveOutside } from '../../../acceptance/outside.ts';
import { GROUPS, PASSWORD, PEOPLE, startOpenLdap } from '../../ldap/servers.ts';
import type { Area } from '../area.ts';
import {
  absentFromOpenBao,
  authMount,
  dropped,
  each,
  externalGroup,
  oldTokenFields,
  TOKEN_FIELDS,
} from '../auth-mount.ts';

const userpass: Area = async (source, context) => {
  const mount = await authMount(source, 'userpass', 'logins-userpass');
  const secret = { password: 'grün und blau' };
  await mount.writeAll('users/Full', { ...TOKEN_FIELDS, ...secret }, ['password_hash']);
  await mount.write('users/old', {
    ...oldTokenFields('policies', 'ttl', 'max_ttl', 'bound_cidrs'),
    ...secret,
  });
  await mount.write('users/plain', secret);
  const [full, old] = [await mount.login(secret, 'login/FULL'), await mount.login(secret, 'login/old')];
  return {
    'users read the same': await mount.sameReads([], dropped(context)),
    'users carry on': each(full.carriesOn, old.carriesOn),
    async 'a wrong password and changed policies are refused'(target) {
      assert.equal((await mount.tryLogin(target, { password: 'x' }, 'login/plain')).status, 400);
      await target.must('POST', mount.at('users/old'), { token_policies: 'new' });
      assert.match((await old.renew(target)).text, /policies have changed/);
    },
  };
};

const github: Area = async (source, { t, exported }) => {
  const { server } = await serveOutside(t, testGitHub, 'http');
  const [full, old] = [
    await authMount(source, 'github', 'logins-github'),
    await authMount(source, 'github', 'logins-github-old'),
  ];
  const place = { organization: 'acme', base_url: server.url };
  await full.writeAll('config', { ...TOKEN_FIELDS, ...place, organization_id: ACME });
  await old.write('config', { ...oldTokenFields('ttl', 'max_ttl'), ...place });
  for (const path of ['teams/Site-Ops', 'teams/default', 'teams/admins', 'users/ann'])
    await full.write(`map/${path}`, { value: `both, ${path.toLowerCase()}` });
  await externalGroup(source, 'logins-github', 'dev');
  const [ann, annOfOld] = [await full.login({ token: ANNS_TOKEN }), await old.login({ token: ANNS_TOKEN })];
  return {
    'GitHub reads the same': each(await full.sameReads(), await old.sameReads()),
    'GitHub users carry on': each(
      exported ? ann.logsInAgain(/policies do not match/) : ann.carriesOn,
      annOfOld.carriesOn,
    ),
    ...(exported && {
      async 'Vault does not renew its own tokens with token_policies either'(target: Site) {
        const own = await target.must('POST', full.at('login'), { token: ANNS_TOKEN });
        const renewal = await target.call('POST', 'auth/token/renew', { token: own.auth.client_token });
        assert.match(renewal.text, /policies do not match/);
      },
    }),
    async 'a renewal asks GitHub'(target) {
      server.ann.organizations = [];
      assert.match((await ann.renew(target)).text, /not part of required org/);
    },
  };
};

const ldap: Area = async (source, { t, exported }) => {
  const { logins, url, tlsUrl, tls } = await startOpenLdap(t);
  const mountAt = (name: string) => authMount(source, 'ldap', `logins-ldap-${name}`);
  const [full, searching, binding] = [
    await mountAt('full'),
    await mountAt('searching'),
    await mountAt('binding'),
  ];
  const flags = [
    ...[
      'anonymous_group_search',
      'case_sensitive_names',
      'discoverdn',
      'enable_samaccountname_login',
      'insecure_tls',
    ],
    ...['use_pre111_group_cn_behavior', 'use_token_groups', 'username_as_alias'],
  ];
  const ofEnterprise = [
    'rotation_period',
    'rotation_schedule',
    'rotation_window',
    'rotation_policy',
    'disable_automated_rotation',
  ];
  await full.writeAll(
    'config',
    {
      ...TOKEN_FIELDS,
      ...logins,
      ...Object.fromEntries(flags.map((name) => [name, true])),
      client_tls_cert: readFileSync(tls.certFile, 'utf8'),
      client_tls_key: readFileSync(tls.keyFile, 'utf8'),
      connection_timeout: 7,
      request_timeout: 8,
      deny_null_bind: false,
      dereference_aliases: 'always',
      groupattr: 'memberOf',
      groupfilter: '(uid={{.Username}})',
      userattr: 'uid',
      userfilter: '(&(sn=s)({{.UserAttr}}={{.Username}}))',
      password_policy: 'long',
      rotation_url: tlsUrl,
      schema: 'ad',
      tls_min_version: 'tls11',
      tls_max_version: 'tls13',
      upndomain: 'example.org',
    },
    ofEnterprise,
  );
  await full.writeAll('users/Ann', { policies: 'a', groups: 'Site/Local,x' });
  await full.writeAll('groups/Site/Local', { policies: 'b' });

  // An entry in capitals is out of force once the names are no longer case-sensitive.
  await searching.write('config', { ...logins, case_sensitive_names: true, token_ttl: 1800 });
  await source.must('POST', searching.at('groups/TEAM-1'), { policies: 'dormant' });
  await searching.write('config', { case_sensitive_names: false });
  await searching.write('users/Ann', { policies: 'own', groups: 'local' });
  for (const name of ['ops', 'local']) await searching.write(`groups/${name}`, { policies: name });
  await externalGroup(source, 'logins-ldap-searching', 'team-2');
  await source.must('POST', searching.at('config/rotate-root'), {});
  await binding.write('config', { url, userdn: PEOPLE, groupdn: GROUPS, groupfilter: '', max_page_size: 3 });
  await binding.write('groups/ops', { policies: 'ops' });
  const found = await searching.login({ password: PASSWORD }, 'login/ann');
  const bound = await binding.login({ password: PASSWORD }, 'login/ann');
  return {
    'LDAP reads the same': each(
      // An export sets it, because Holdfast refuses an empty password in any case.
      await full.sameReads([], exported ? ['deny_null_bind'] : []),
      await searching.sameReads(['groups?list=true']),
      await binding.sameReads(),
    ),
    'LDAP users carry on, with a rotated bind password and without any': each(
      found.carriesOn,
      bound.carriesOn,
    ),
    async 'a renewal asks the directory'(target) {
      await target.must('POST', searching.at('config'), { userfilter: '(&(sn=other)(cn={{.Username}}))' });
      assert.match((await found.renew(target)).text, /invalid credentials/);
    },
  };
};

/** OpenBao has only userpass built in. */
const people: Area = async (source, context) => ({
  ...(await userpass(source, context)),
  ...(context.name === 'openbao'
    ? {
        ...(await absentFromOpenBao(source, context, 'github')),
        ...(await absentFromOpenBao(source, context, 'ldap')),
      }
    : { ...(await github(source, context)), ...(await ldap(source, context)) }),
});

export default people;
