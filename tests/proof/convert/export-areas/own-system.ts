import assert from 'node:assert/strict';
import type { Site } from '../../../../tools/cluster/builder.ts';
import { type ExportArea, findingAt } from '../area.ts';

const SLOW = { rate: 1, interval: '1h' };

const SETUP: readonly (readonly [path: string, body: object])[] = [
  ['sys/namespaces/settings', {}],
  ['sys/mounts/settings-grouped', { type: 'kv' }],
  ['settings/sys/mounts/slow', { type: 'kv' }],
  ['settings/sys/auth/users', { type: 'userpass' }],
  ['settings/sys/auth/users/tune', { user_lockout_config: { lockout_threshold: '1' } }],
  ['settings/auth/users/users/ann', { password: 'right', token_policies: 'reader' }],
  ['settings/sys/policies/acl/reader', { policy: 'path "own/*" { capabilities = ["read"] }' }],
  ['settings/sys/policies/password/pin', { policy: 'length = 6\nrule "charset" { charset = "01" }' }],
  ['settings/sys/quotas/rate-limit/tenant', { rate: 1000 }],
  ['sys/auth/settings-roles', { type: 'approle' }],
  ['auth/settings-roles/role/web', { bind_secret_id: false, token_bound_cidrs: '127.0.0.0/8' }],
  ['auth/settings-roles/role/web/role-id', { role_id: 'web' }],
  ['sys/quotas/rate-limit/settings-role', { path: 'auth/settings-roles', role: 'Web', ...SLOW }],
  ['sys/quotas/rate-limit/settings-inner', { path: 'settings/slow', ...SLOW }],
  ['sys/quotas/rate-limit/settings-grouped', { path: 'settings-grouped', group_by: 'none', ...SLOW }],
  ['sys/quotas/lease-count/settings', { path: 'settings-grouped', max_leases: 5 }],
  [
    'sys/policies/password/settings',
    { policy: '\ufefflength = 5\nlength = 7\nrule "charset" { charset = "$\\x7b" }' },
  ],
];

const area: ExportArea = async (source, { name, exported }) => {
  for (const [path, body] of SETUP) await source.must('POST', path, body);
  const logIn = (site: Site, password: string) =>
    site.tryLogin('settings/auth/users/login/ann', { password });
  await logIn(source, 'wrong');
  const { accessor } = await source.read('settings/sys/auth/users');
  const lossOf = (path: string) => findingAt(exported.report().losses, path);
  const twice = async (ask: () => Promise<{ status: number }>) => [
    (await ask()).status,
    (await ask()).status,
  ];
  return {
    async 'a password policy that Go would not parse generates the same passwords'(target) {
      assert.match((await target.read('sys/policies/password/settings/generate')).password, /^[${]{7}$/);
    },
    async 'a rate limit holds for its role, and by address where it had groups'(target) {
      assert.deepEqual(
        await twice(() => target.tryLogin('auth/settings-roles/login', { role_id: 'web' })),
        [200, 429],
      );
      assert.deepEqual(await twice(() => target.call('GET', 'settings-grouped/a')), [404, 429]);
      assert.match(lossOf('sys/quotas/rate-limit/settings-grouped'), /no group_by/);
      assert.match(lossOf('sys/quotas/lease-count/settings'), /no lease count quotas/);
    },
    ...(name === 'openbao' && {
      async "a namespace keeps its policies, its locked users and the root's limits"(target: Site) {
        assert.deepEqual(await twice(() => target.call('GET', 'settings/slow/a')), [404, 429]);
        assert.match(lossOf('settings/sys/quotas/rate-limit/tenant'), /only in the root namespace/);
        const { wrap_info } = await target.must(
          'GET',
          'settings/sys/policies/password/pin/generate',
          undefined,
          { headers: { 'x-vault-wrap-ttl': '60' } },
        );
        assert.match(
          (await target.must('POST', 'settings/sys/wrapping/unwrap', {}, { token: wrap_info.token })).data
            .password,
          /^[01]{6}$/,
        );
        assert.equal((await logIn(target, 'right')).status, 403);
        await target.must('POST', `settings/sys/locked-users/${accessor}/unlock/ann`, {});
        const token = (await logIn(target, 'right')).json.auth.client_token;
        assert.deepEqual(
          (await target.must('POST', 'settings/sys/capabilities-self', { path: 'own/a' }, { token })).data
            .capabilities,
          ['read'],
        );
      },
    }),
  };
};

export default area;
