/** Entities and groups as members of groups in other namespaces. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text } from '../../base/bytes.ts';
import { Regions } from '../../testing/regions.ts';
import { PERFORMANCE, type Site, Sites } from '../../testing/sites.ts';
import { entriesOf, Team } from '../../testing/teams.ts';
import { tokenOf } from '../../testing/tokens.ts';
import { testRequest } from '../logical/testing/request.ts';

const READER = 'path "kv/data/*" { capabilities = ["read"] }';

async function logIn(team: Team, name: string) {
  const role = { role_id: name, bind_secret_id: false, token_bound_cidrs: '127.0.0.0/8' };
  await team.write(`auth/approle/role/${name}`, role);
  const answer = await team.with('').write('auth/approle/login', { role_id: name });
  return { user: team.with(answer.text('auth.client_token')), id: answer.text('auth.entity_id') };
}

/** Ann logs in to the root namespace. Each team has a secret and the policy `reader`. */
async function company(site: Site) {
  const root = new Team(site, '');
  await root.write('sys/auth/approle', { type: 'approle' });
  if ((await root.read('sys/mounts/kv')).status !== 200) await root.write('sys/mounts/kv', { type: 'kv-v2' });
  const [red, blue] = [await Team.create(site, 'red'), await Team.create(site, 'blue')];
  const app = await Team.create(site, 'red/app');
  for (const team of [root, red, blue, app]) {
    await team.put('a', team.namespace);
    await team.write('sys/policies/acl/reader', { policy: READER });
  }
  const { user: ann, id } = await logIn(root, 'ann');
  return { root, red, blue, app, ann, id };
}

async function readable(user: Team): Promise<readonly string[]> {
  const found: string[] = [];
  for (const name of ['', 'red', 'red/app', 'blue'])
    if ((await user.in(name).got('a')) === name) found.push(name);
  return found;
}

const group = async (team: Team, name: string, body: Record<string, unknown>) =>
  (await team.write(`identity/group/name/${name}`, body)).text('data.id');

test("a group's policies reach a member of an ancestor in the group's namespace only", async () => {
  const site = await new Sites().add('a');
  const { root, red, app, ann, id } = await company(site);
  assert.deepEqual(await readable(ann), []);
  const staff = await group(root, 'staff', { member_entity_ids: id });
  const readers = await group(red, 'readers', { member_group_ids: staff, policies: 'reader' });
  assert.deepEqual(await readable(ann), ['red']);
  const inApp = await group(app, 'readers', { member_group_ids: readers, policies: 'reader' });
  assert.deepEqual(await readable(ann), ['red', 'red/app']);

  const entity = await root.read(`identity/entity/id/${id}`);
  assert.deepEqual(
    [entity.at('data.direct_group_ids'), entity.at('data.inherited_group_ids')],
    [[staff], [readers, inApp]],
  );
  assert.deepEqual((await root.read('identity/group/name/staff')).at('data.parent_group_ids'), [readers]);
  const shown = await red.read('identity/group/name/readers');
  const redId = (await site.read('sys/namespaces/red')).text('data.id');
  assert.deepEqual([shown.at('data.member_group_ids'), shown.at('data.namespace_id')], [[staff], redId]);
  const self = await ann.read('auth/token/lookup-self');
  assert.deepEqual(self.at(`data.external_namespace_policies.${redId}`), ['reader']);
  assert.deepEqual((await ann.read('sys/internal/ui/namespaces')).at('data.keys'), ['red/', 'red/app/']);
  const may = async (path: string) =>
    (await ann.write('sys/capabilities-self', { path })).at('data.capabilities');
  assert.deepEqual([await may('red/app/kv/data/a'), await may('blue/kv/data/a')], [['read'], ['deny']]);
  const rulesIn = async (namespace: string) => {
    const request = testRequest({
      operation: 'read',
      path: 'sys/internal/ui/resultant-acl',
      query: { namespace: [namespace] },
      token: ann.token,
    });
    return JSON.parse(text((await site.vault.handle(request)).body)).data.glob_paths;
  };
  assert.deepEqual(
    [await rulesIn('red'), await rulesIn('blue'), await rulesIn('none')],
    [{ 'kv/data/': { capabilities: ['read'] } }, {}, {}],
  );

  await root.write('identity/group/name/staff', { member_entity_ids: [] });
  assert.deepEqual(await readable(ann), []);
});

test('a group gives nothing above or beside its namespace, whatever its policies and IDs are', async () => {
  const site = await new Sites().add('a');
  const { root, red, blue, ann, id } = await company(site);
  await red.write('sys/policies/acl/up', { policy: 'path "../kv/*" { capabilities = ["read"] }' });
  const all = await group(red, 'all', { member_entity_ids: id, policies: 'admin,up' });
  assert.deepEqual(await readable(ann), ['red', 'red/app']);

  await blue.write('sys/auth/approle', { type: 'approle' });
  const bob = await logIn(blue, 'bob');
  const withBob = { member_entity_ids: bob.id, policies: 'reader' };
  assert.equal((await red.send('update', 'identity/group/name/x', withBob)).status, 400);
  for (const operator of [root, root.in('red')])
    assert.match(
      (await operator.write('identity/group/name/x', withBob)).text('warnings'),
      /only while .* "any"/,
    );
  await group(blue, 'own', { member_entity_ids: bob.id, policies: 'reader' });
  assert.deepEqual([await readable(bob.user), await readable(ann)], [['blue'], ['red', 'red/app']]);
  assert.deepEqual((await root.read(`identity/entity/id/${id}`)).at('data.group_ids'), [all]);
});

test('a merged member counts for its successor, and a deleted namespace leaves no membership', async () => {
  const sites = new Sites();
  const site = await sites.add('a');
  const { root, blue, id } = await company(site);
  await group(blue, 'readers', { member_entity_ids: id, policies: 'reader' });
  const successor = (await root.write('identity/entity')).text('data.id');
  await root.write('identity/entity/merge', { from_entity_ids: id, to_entity_id: successor });
  const { user } = await logIn(root, 'ann');
  assert.deepEqual(await readable(user), ['blue']);
  assert.deepEqual((await blue.read('identity/group/name/readers')).at('data.member_entity_ids'), [
    successor,
  ]);
  const indexed = async () =>
    [...(await entriesOf(site)).keys()].some((key) => key.includes('namespaces/member/'));
  assert.ok(await indexed());
  await root.send('delete', 'sys/namespaces/blue');
  await sites.env.clock.advance(10_000);
  assert.ok(!(await indexed()));
});

test('a membership survives a failover; a lost removal is applied at the rejoin', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  const { red, ann, id } = await company(a);
  await group(red, 'readers', { member_entity_ids: id, policies: 'reader' });
  await sites.part(a, b);
  await group(red, 'readers', { member_entity_ids: [] });
  await clock.advance(1000);
  await sites.settle(b.operate('promote'));
  assert.deepEqual(await readable(ann.on(b)), ['red']);
  await sites.rejoin(b, a);
  await clock.advance(1000);
  assert.deepEqual(await readable(ann.on(b)), []);
});

test('an identity token names its namespace, and is only for an entity of that namespace', async () => {
  const site = await new Sites().add('a');
  const { red, ann, id } = await company(site);
  await red.write('identity/oidc/key/k', { allowed_client_ids: '*', algorithm: 'ES256' });
  await red.write('identity/oidc/role/r', { key: 'k' });
  await red.write('sys/auth/approle', { type: 'approle' });
  const bob = await logIn(red, 'bob');
  await group(red, 'all', { member_entity_ids: [id, bob.id], policies: 'admin' });
  assert.match((await ann.in('red').read('identity/oidc/token/r')).text('errors'), /another namespace/);
  const [, payload = ''] = (await bob.user.read('identity/oidc/token/r')).text('data.token').split('.');
  const { iss, namespace } = JSON.parse(atob(payload.replace(/-/g, '+').replace(/_/g, '/')));
  assert.match(iss, /\/v1\/red\/identity\/oidc$/);
  assert.equal(namespace, (await site.read('sys/namespaces/red')).text('data.id'));
});

const setMode = (site: Site, group_policy_application_mode: string) =>
  site.write('sys/config/group-policy-application', { group_policy_application_mode });

test('in the mode "any" a group grants and denies in its namespace to members from everywhere', async () => {
  const site = await new Sites().add('a');
  const { root, red, blue, app } = await company(site);
  await blue.write('sys/auth/approle', { type: 'approle' });
  const { user: bob, id } = await logIn(blue, 'bob');
  const own = await group(blue, 'own', { member_entity_ids: id, policies: 'admin' });
  await setMode(site, 'any');
  assert.deepEqual(await readable(bob), ['blue']);
  const guests = await group(app, 'guests', { member_group_ids: own, policies: 'reader' });
  assert.deepEqual(await readable(bob), ['red/app', 'blue']);
  assert.equal((await bob.in('red/app').send('delete', 'kv/data/a')).status, 403);
  assert.equal((await bob.in('red').read('sys/internal/ui/mounts/kv')).status, 403);
  const asked = { token: bob.token, path: 'kv/data/a' };
  assert.equal((await app.write('sys/capabilities', asked)).text('data.capabilities'), 'read');
  assert.equal((await red.send('update', 'sys/capabilities', asked)).status, 400);

  // Upward, through a third namespace, and in a cycle.
  const top = await group(root, 'top', { member_group_ids: guests, policies: 'reader,ban' });
  await group(app, 'guests', { member_group_ids: [own, top] });
  assert.deepEqual(await readable(bob), ['', 'red/app', 'blue']);
  assert.deepEqual((await blue.read(`identity/entity/id/${id}`)).at('data.group_ids'), [own, top, guests]);
  assert.deepEqual((await bob.read('auth/token/lookup-self')).at('data.external_namespace_policies.root'), [
    'ban',
    'reader',
  ]);
  const may = async (path: string) =>
    (await root.write('sys/capabilities', { token: bob.token, path })).text('data.capabilities');
  assert.deepEqual(
    [await may('kv/data/a'), await may('red/app/kv/data/a'), await may('red/kv/data/a')],
    ['read', 'read', 'deny'],
  );
  await root.write('sys/policies/acl/ban', { policy: 'path "blue/kv/*" { capabilities = ["deny"] }' });
  assert.deepEqual(await readable(bob), ['', 'red/app']);

  await root.write('sys/namespaces/api-lock/lock/blue');
  assert.deepEqual(await readable(bob), []);
  await root.write('sys/namespaces/api-lock/unlock/blue');
  await app.write('sys/import/entity', { id, name: 'copy' });
  assert.match(
    (await red.send('update', 'identity/group', { member_entity_ids: id })).text('errors'),
    /more than one namespace/,
  );
  await setMode(site, 'within_namespace_hierarchy');
  assert.deepEqual(await readable(bob), ['blue']);
});

test('the mode "any" holds for a forwarded write, and a paths filter lifts no deny', async () => {
  const { regions, a, b } = await Regions.joined();
  const { red, blue } = await company(a);
  await blue.write('sys/auth/approle', { type: 'approle' });
  await regions.settle(setMode(b, 'any'));
  const { user, id } = await regions.settle(logIn(new Team(b, 'blue'), 'bob'));
  await regions.settle(group(new Team(b, 'red'), 'guests', { member_entity_ids: id, policies: 'admin' }));
  await regions.settle(user.in('red').put('b', 'of bob'));
  assert.equal(await red.got('b'), 'of bob');

  const hr = await Team.create(a, 'hr');
  const contractors = await group(hr, 'contractors', {});
  await red.write('sys/policies/acl/ban', { policy: 'path "kv/*" { capabilities = ["deny"] }' });
  await group(red, 'banned', { member_group_ids: contractors, policies: 'ban' });
  await a.write(`${PERFORMANCE}/primary/paths-filter/b`, { mode: 'deny', paths: 'hr/' });
  await regions.inStep(a, b);
  assert.equal(await user.in('red').got('b'), 'of bob');
  await group(hr, 'contractors', { member_entity_ids: id });
  await regions.inStep(a, b);
  assert.match((await user.in('red').read('kv/data/b')).text('errors'), /paths filter withholds/);
});

test("tokens created in a descendant work only while their creator's entity does, unless they are orphans", async () => {
  const { root, red, ann, id } = await company(await new Sites().add('a'));
  await group(red, 'admins', { member_entity_ids: id, policies: 'admin' });
  const create = async (by: Team, more = {}) => by.with(await tokenOf(by, { policies: ['admin'], ...more }));
  const child = await create(ann.in('red'));
  const tokens = [
    child,
    await create(child),
    await create(child, { type: 'batch' }),
    await create(child, { no_parent: true }),
  ];
  const statuses = () => Promise.all(tokens.map(async (one) => (await one.read('kv/data/a')).status));
  await root.write(`identity/entity/id/${id}`, { disabled: true });
  assert.deepEqual(await statuses(), [403, 403, 403, 200]);
  await root.write(`identity/entity/id/${id}`, { disabled: false });
  assert.deepEqual(await statuses(), [200, 200, 200, 200]);
  await root.send('delete', `identity/entity/id/${id}`);
  assert.deepEqual(await statuses(), [403, 403, 403, 200]);
});
