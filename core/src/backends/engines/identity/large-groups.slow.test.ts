import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newEntity } from '../../../model/identity/entity.ts';
import { groupsOfEntity, joinExternalGroup } from '../../../model/identity/group.ts';
import { entityKey, GROUP_SHARDS, groupKey, ROOT } from '../../../model/identity/keys.ts';
import { shardOf } from '../../../model/identity/member-shards.ts';
import { childNamespace } from '../../../model/namespaces/registry.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { type TouchedKeys, TrackedTx } from '../../../storage/barrier/tracked-tx.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { waitingRestrictions } from '../../../testing/put-back.ts';
import { RecoveryWorld } from '../../../testing/recovery.ts';
import { Regions } from '../../../testing/regions.ts';
import { DR, PERFORMANCE, type Site, Sites } from '../../../testing/sites.ts';

const IDS = Array.from({ length: 4200 }, (_, i) => `e${i}`);
const STAFF = 'identity/group/name/staff';

async function addEntities({ vault: { core } }: Site, ids = IDS, home = ''): Promise<void> {
  for (let at = 0; at < ids.length; at += 3000)
    await core.store.transact(async (root) => {
      const tx = inNamespace(root, await childNamespace(root, undefined, home));
      for (const id of ids.slice(at, at + 3000)) putJson(tx, entityKey(id), newEntity(core.env, id, id));
    });
}

const setMembers = (site: Site, member_entity_ids: readonly string[], path = STAFF) =>
  site.write(path, { member_entity_ids });
const members = async (site: Site, path = STAFF) => (await site.read(path)).at('data.member_entity_ids');
const groupsOf = async (site: Site, id: string, home = '') =>
  (await site.read(`${home}identity/entity/id/${id}`)).at('data.group_ids');
const keys = (site: Site, prefix: string) => site.vault.core.store.read((tx) => tx.scan(prefix, 10));
const allBut = (...gone: string[]) => IDS.filter((id) => !gone.includes(id)).sort();

test('the shard of an ID never changes', () => {
  // The test vectors of FNV-1a.
  assert.deepEqual(['a', 'foobar'].map(shardOf), [0xe4, 0xbf]);
});

test('a large group changes as a whole or not at all, and a member reads one shard', async () => {
  const a = await new Sites().add('a');
  await addEntities(a);
  await a.write('sys/auth/approle', { type: 'approle' });
  await a.write('auth/approle/role/ann', { role_id: 'ann' });
  const secret_id = (await a.write('auth/approle/role/ann/secret-id')).at('data.secret_id');
  const login = await a.write('auth/approle/login', { role_id: 'ann', secret_id }, '');
  const ann = login.text('auth.entity_id');
  const status = async () =>
    (await a.send('read', 'auth/token/lookup-self', {}, login.text('auth.client_token'))).status;
  await a.write('sys/policies/acl/no', {
    policy: 'path "auth/token/lookup-self" { capabilities = ["deny"] }',
  });
  const id = (await a.write(STAFF)).text('data.id');
  await a.write('identity/group', { policies: 'no', member_group_ids: id });

  const refused = await a.send('update', STAFF, { member_entity_ids: [ann, ...IDS, 'nobody'] });
  assert.match(refused.text('errors'), /invalid entity ID .+nobody/);
  assert.equal(await status(), 200);
  await setMembers(a, [ann, ...IDS, ann]);
  await a.write(STAFF, { metadata: { memberEntityIds: ',"memberGroupIds":[]' } });
  assert.equal(await status(), 403);
  // A view has no derived values, so it shows the reads of a miss.
  const touched: TouchedKeys = { read: [], written: [] };
  const { direct } = await a.vault.core.store.transact((tx) =>
    groupsOfEntity(viewOf(new TrackedTx(tx, touched), ''), ann),
  );
  assert.deepEqual(direct[0]?.metadata, { memberEntityIds: ',"memberGroupIds":[]' });
  assert.equal(touched.read.filter((key) => key.startsWith(GROUP_SHARDS)).length, 1);
  await setMembers(a, IDS);
  assert.equal(await status(), 200);

  await a.write('identity/entity/merge', { from_entity_ids: ['e1', 'e2'], to_entity_id: ann });
  await a.send('delete', 'identity/entity/id/e3');
  assert.equal(await status(), 403);
  assert.deepEqual(await members(a), [ann, ...allBut('e1', 'e2', 'e3')].sort());
  await setMembers(a, [ann]);
  assert.deepEqual([await status(), await groupsOf(a, 'e4'), await keys(a, GROUP_SHARDS)], [403, [], []]);
  await setMembers(a, IDS.slice(4));
  assert.equal(await status(), 200);
  await a.send('delete', STAFF);
  assert.deepEqual([await groupsOf(a, 'e4'), await keys(a, GROUP_SHARDS)], [[], []]);
});

test('a group that grew in steps keeps its list until a write needs shards, and its old rows then grant nothing', async () => {
  const { a, clock } = await Sites.pair();
  await addEntities(a);
  const id = (await setMembers(a, IDS.slice(0, 4000))).text('data.id');
  await setMembers(a, IDS);
  const stored = await a.vault.core.store.read((tx) => getJson<Record<string, unknown>>(tx, groupKey(id)));
  assert.deepEqual(stored?.['memberEntityIds'], IDS);
  assert.deepEqual(await groupsOf(a, 'e4000'), [id]);

  await setMembers(a, []);
  await setMembers(a, ['e4001']);
  assert.deepEqual([await groupsOf(a, 'e4000'), await groupsOf(a, 'e4001')], [[], [id]]);
  await a.send('delete', STAFF);
  const imported = { id, name: 'staff', member_entity_ids: ['e4001'] };
  assert.equal((await a.send('update', 'sys/import/group', imported)).status, 409);
  await clock.advance(25_000);
  assert.deepEqual(await keys(a, `${ROOT}entity-group/`), []);
  await a.write('sys/import/group', imported);
  assert.deepEqual([await groupsOf(a, 'e4000'), await groupsOf(a, 'e4001')], [[], [id]]);
});

test('a write that fits one WAL entry does not start the feature', async () => {
  const a = await new Sites().add('a');
  const isInUse = async () => (await a.read('sys/features')).at('data.in_use.large-groups') !== undefined;
  await addEntities(a);
  const id = (await setMembers(a, IDS.slice(0, 4094))).text('data.id');
  await a.write('identity/group', { id, name: 'other', member_entity_ids: ['e0'] });
  assert.equal(await isInUse(), false);
  await a.write('identity/group', { id, name: 'staff', member_entity_ids: IDS.slice(0, 4095) });
  assert.equal(await isInUse(), true);
  // From then on, a write leaves room for the use of its token.
  const token = (await a.write('auth/token/create', { num_uses: 5 })).text('auth.client_token');
  await a.write('identity/group', { member_entity_ids: IDS.slice(0, 4094) }, token);
});

test('lost writes to large groups are put back, and never as a part of the members', async () => {
  const { sites, a, b } = await Sites.pair();
  await addEntities(a);
  const pathOf = async (name: string) =>
    `identity/group/id/${(await setMembers(a, IDS, `identity/group/name/${name}`)).text('data.id')}`;
  const [listed, renamed, deleted] = [
    await pathOf('listed'),
    await pathOf('renamed'),
    await pathOf('deleted'),
  ];
  await sites.part(a, b);
  const created = await pathOf('created');
  await setMembers(a, allBut('e1'), listed);
  await a.write(renamed, { name: 'other' });
  await a.send('delete', 'identity/entity/id/e2');
  await sites.settle(b.operate('promote'));
  await setMembers(b, allBut('e3'), listed);
  await b.send('delete', deleted);
  await sites.rejoin(b, a);

  assert.ok((await waitingRestrictions(b)).includes(listed));
  const set = `${DR}/put-back/${(await b.read(`${DR}/put-back`)).text('data.sets.0.id')}`;
  const cas = Object.fromEntries(
    (await b.read(set)).rows('data.writes', 'path', 'cas').map((row) => row.split(' ')),
  );
  // The rejoin has deleted the entity, and so changed the groups that had it.
  await b.write(set, { paths: [created, renamed], cas: { [renamed]: cas[renamed] } });
  await b.write(set, {
    paths: [listed, deleted],
    overwrite: true,
    cas: { [listed]: cas[listed], [deleted]: cas[deleted] },
  });
  for (const path of [created, 'identity/group/name/other'])
    assert.deepEqual(await members(b, path), allBut('e2'));
  assert.deepEqual(await members(b, listed), allBut('e1', 'e2'));
  assert.equal((await b.send('read', deleted)).status, 404);
});

test('a member, a large group and its namespace are recovered', async () => {
  const { world, a } = await RecoveryWorld.with({});
  await a.write('sys/namespaces/team');
  await addEntities(a, IDS, 'team');
  const id = (await setMembers(a, IDS, `team/${STAFF}`)).text('data.id');
  const past = await world.snapshot(a);
  for (const path of ['team/identity/entity/id/e1', `team/${STAFF}`]) {
    await world.remove(a, path);
    await past.recover(path);
    assert.deepEqual(await members(a, `team/${STAFF}`), allBut());
  }
  await past.recover('team/', 'copy/');
  assert.deepEqual(await groupsOf(a, 'e1', 'copy/'), [id]);
});

test('a performance secondary forwards the write of a large group, and serves it', async () => {
  const regions = new Regions();
  const [a, b] = [await regions.add('a'), await regions.add('b')];
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await regions.join(a, b);
  await addEntities(a);
  const id = (await regions.settle(setMembers(b, IDS))).text('data.id');
  assert.deepEqual(await groupsOf(b, 'e1'), [id]);
  await regions.settle(setMembers(b, allBut('e1')));
  assert.deepEqual([await groupsOf(b, 'e1'), await members(b)], [[], allBut('e1')]);
});

test('a batch of entities is deleted although their memberships exceed one WAL entry', async () => {
  const a = await new Sites().add('a');
  const entity_ids = IDS.slice(0, 100);
  await addEntities(a, entity_ids);
  for (let i = 0; i < 20; i++) {
    const group = (await a.write('identity/group', { type: 'external' })).text('data.id');
    await a.vault.core.store.transact(async (tx) => {
      for (const id of entity_ids) joinExternalGroup(tx, id, group);
    });
  }
  await a.write('identity/entity/batch-delete', { entity_ids });
  assert.deepEqual([await keys(a, entityKey('')), await keys(a, `${ROOT}entity-group/`)], [[], []]);
});

test('a writer with as many reads as a large group runs alone after two conflicts', async () => {
  const { store } = (await new Sites().add('a')).vault.core;
  const key = entityKey('busy');
  const rivals: Promise<void>[] = [];
  await store.transact(async (tx) => {
    await tx.get(key);
    rivals.push(store.transact(async (rival) => putJson(rival, key, rivals.length)));
    for (let i = 0; i < 10_000; i++) await tx.get(key);
    putJson(tx, groupKey('long'), {});
  });
  await Promise.all(rivals);
  assert.equal(rivals.length, 3);
});
