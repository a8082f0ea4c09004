import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Json } from '../../api/call.ts';
import { safeNext } from '../../cluster/screen.ts';
import { fromUrl } from '../../route-paths.ts';
import { engineRoute } from './engine-routes.ts';
import { vaultRoute } from './vault-routes.ts';

/** Through the login. The last segment of a mount is its type. */
function followed(address: string, acl: Json = { root: true }): string | undefined {
  const place = safeNext(vaultRoute(`/ui/vault/${address}`));
  const [, mount, rest = '', query] = /^\/secrets\/open\/([^/?]+)\/?([^?]*)(.*)/.exec(place ?? '') ?? [];
  if (mount === undefined) return place;
  return engineRoute(
    { path: `${fromUrl(mount)}/`, type: mount.replace(/.*~2F/, '') },
    rest,
    new URLSearchParams(query),
    acl,
  );
}

test('bookmarks lead to the matching page', () => {
  for (const [address, place] of Object.entries({
    '': '/',
    'auth/?with=token&wrapped_token=secret': '/',
    'secrets/kv/list/team/': '/secrets/kv/kv/list/team',
    'secrets/kv/show/team/details?version=2': '/secrets/kv/kv/show/team/details?version=2',
    'secrets/a%2Fkv/kv/team%2Fa%20%252F~41%C3%A9/details': '/secrets/kv/a~2Fkv/show/team/a~20~252F~7E41é',
    'secrets-engines/kv/kv/team%2Fmetadata': '/secrets/kv/kv/show/team/metadata',
    'secrets/kv/kv/list%2Fa/details/edit?version=1': '/secrets/kv/kv/edit/list/a?version=1',
    'secrets/kv/kv/a/metadata/versions': '/secrets/kv/kv/versions/a',
    'secrets/kv/kv/a/metadata/edit': '/secrets/kv/kv/metadata/a',
    'secrets/kv/kv/team%2F/directory': '/secrets/kv/kv/list/team/',
    'secrets/kv/kv/create?initialKey=team%2F': '/secrets/kv/kv/create/team/',
    'secrets/kv/kv/configuration': '/secrets/mount/kv',
    'secrets/kv/kv/..%2F..%2Fa': '/secrets/kv/kv/show/~2E~2E/~2E~2E/a',
    'secrets/kv/show/team/': '/secrets/kv/kv/list/team',
    'secrets/transit/show/a/?tab=actions': '/secrets/transit/transit/key/a',
    'secrets/kv/show/100%': '/secrets/kv/kv/show/100~25',
    'secrets/kv': '/secrets/kv/kv/list',
    'secrets/cubbyhole/show/a': '/secrets/kv/cubbyhole/show/a',
    'secrets/transit/list': '/secrets/transit/transit',
    'secrets/transit/actions/a?action=sign': '/secrets/transit/transit/use/a/sign',
    'secrets/database/show/role/a?type=static': '/secrets/database/database/static-roles/show/a',
    'secrets/pki/pki/roles/web/generate': '/secrets/pki/pki/new/issue/web',
    'policy/acl/team/edit?namespace=a%2Fb%2F': '/policies/edit/team?namespace=a/b',
    'access/userpass/item/user/show/ann': '/auth/mount/userpass/users/edit/ann',
    'access/oidc/item/role': '/auth/mount/oidc/role',
    'access/oidc/clients/app/details': '/oidc/clients/show/app',
    'access/identity/groups/1/members': '/identity/groups/show/1',
    'replication/dr/secondaries/revoke': '/replication/dr/secondaries',
    'replication-dr-promote/details': '/dr-secondary',
    'auth?namespace=a&redirect_to=%2Fvault%2Ftools%2Funwrap': '/tools/unwrap?namespace=a',
    'auth?redirect_to=%2Fvault%2Fsecrets%2Fkv%2Fkv%2Fa%252Fb%3Fversion%3D3':
      '/secrets/kv/kv/show/a/b?version=3',
    'auth?redirect_to=//elsewhere.example/vault/': '/',
    'a/b/identity/oidc/provider/p/authorize?state=s':
      '/vault/identity/oidc/provider/p/authorize?state=s&namespace=a/b',
    license: undefined,
  }))
    assert.equal(followed(address), place, address);
});

test('a bookmark of a key that the token can use but not read leads to its use', () => {
  const acl = { glob_paths: { 'transit/+/orders': { capabilities: ['update'] } } };
  for (const address of ['show/orders?tab=actions', 'show/orders', 'actions/orders'])
    assert.equal(followed(`secrets/transit/${address}`, acl), '/secrets/transit/transit/use/orders/encrypt');
});
