import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GROUPS_OF_ENTITY_MAX, RECORD_OPS_MAX } from '../../base/limits.ts';
import { UNPACED } from '../../base/pace.ts';
import { testEnv } from '../../base/testing/env.ts';
import { isRefusal } from '../../base/testing/refusal.ts';
import { checkEntrySize } from '../../storage/barrier/barrier-tx.ts';
import { jsonEntry, putJson } from '../../storage/barrier/json-entry.ts';
import { READ_ONLY_KEY } from '../../storage/barrier/set-keys.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import { viewOf } from '../../storage/barrier/view.ts';
import { mapStore } from '../../storage/engine/testing/map-store.ts';
import { featureKey } from '../../storage/ledger/features.ts';
import {
  deleteEntity,
  type Entity,
  entityByFactors,
  entityByName,
  getEntity,
  identityOfToken,
  newAlias,
  newEntity,
  saveEntity,
} from './entity.ts';
import {
  deleteGroup,
  getGroup,
  groupByName,
  groupsOfEntity,
  memberEntityIds,
  newGroup,
  parentIds,
  saveGroup,
} from './group.ts';
import { applyIdentityChange, entityOfLogin, syncExternalGroups } from './login.ts';
import { isSharded } from './member-shards.ts';
import { removeMemberships, removePendingMemberships } from './membership-cleanup.ts';
import { entityForAlias } from './testing/login.ts';

function world() {
  const store = mapStore();
  const env = testEnv();
  const login = (name: string, metadata = {}) =>
    store.transact((tx) => entityForAlias(tx, env, 'auth_userpass_1', name, metadata));
  /** A login that brings groups of its auth method. */
  const loginWith = (groups: readonly string[], mount = 'auth_jwt_1') =>
    store.transact((tx) => entityForAlias(tx, env, mount, 'ann', {}, groups));
  const external = (name: string, mountAccessor = 'auth_jwt_1', called = `ext-${name}`) =>
    group(called, {
      type: 'external',
      policies: [name.toLowerCase()],
      alias: {
        id: `alias-${mountAccessor}-${name}`,
        mountAccessor,
        name,
        creationTime: 0,
        lastUpdateTime: 0,
      },
    });
  const group = (name: string, fields: object = {}) =>
    store.transact(async (tx) => {
      const made = { ...newGroup(env, name), ...fields };
      await saveGroup(tx, made, undefined);
      return made.id;
    });
  const entityOf = async (id: string) =>
    (await store.read((tx) => getEntity(tx, id))) ?? assert.fail('no entity');
  const groupOf = async (id: string) =>
    (await store.read((tx) => getGroup(tx, id))) ?? assert.fail('no group');
  const save = (entity: Entity, before?: Entity) => store.transact((tx) => saveEntity(tx, entity, before));
  const identity = (entityId: string) => store.read((tx) => identityOfToken(tx, entityId));
  async function change(id: string, fields: object) {
    const before = await groupOf(id);
    await store.transact((tx) => saveGroup(tx, { ...before, ...fields }, before));
  }
  async function dropGroup(id: string) {
    const found = await groupOf(id);
    await store.transact((tx) => deleteGroup(tx, found));
  }
  return { store, env, login, loginWith, group, external, entityOf, save, identity, change, dropGroup };
}

test('the first login creates an entity, and later ones find it case-insensitively', async () => {
  const { store, login } = world();
  const first = await login('ann');
  const keys = store.dump();
  assert.deepEqual(await login('ANN'), first);
  assert.deepEqual(store.dump(), keys);
  assert.notEqual((await login('bob')).entityId, first.entityId);
  const entity = await store.read((tx) => getEntity(tx, first.entityId));
  assert.equal(entity?.name, `entity_${first.entityId.slice(0, 8)}`);
  assert.deepEqual(
    entity?.aliases.map((alias) => alias.name),
    ['ann'],
  );
});

test('a login that brings nothing new writes nothing', async () => {
  const { store, env, login } = world();
  await login('ann', { username: 'ann' });
  await store.read((tx) => entityForAlias(tx, env, 'auth_userpass_1', 'ann', { username: 'ann' }));
  const changed = await login('ann', { username: 'ann', team: 'red' });
  const entity = await store.read((tx) => getEntity(tx, changed.entityId));
  assert.deepEqual(entity?.aliases[0]?.metadata, { username: 'ann', team: 'red' });
});

test('an entity has the policies of its groups and of the groups above them', async () => {
  const { store, login, group, identity } = world();
  const { entityId } = await login('ann');
  const inner = await group('inner', { policies: ['In', 'both'], memberEntityIds: [entityId] });
  const middle = await group('middle', { policies: ['mid'], memberGroupIds: [inner] });
  await group('outer', { policies: ['out', 'both'], memberGroupIds: [middle] });
  await group('other', { policies: ['no'] });
  const { policies, template } = await identity(entityId);
  assert.deepEqual(policies, ['both', 'in', 'mid', 'out']);
  assert.deepEqual((await login('ann')).policies, ['both', 'in', 'mid', 'out']);
  const { direct, inherited } = await store.read((tx) => groupsOfEntity(tx, entityId));
  assert.deepEqual(
    direct.map((g) => g.name),
    ['inner'],
  );
  assert.deepEqual(inherited.map((g) => g.name).sort(), ['middle', 'outer']);
  assert.deepEqual(template.groups.map((g) => g.name).sort(), ['inner', 'middle', 'outer']);
});

test('CVE-2024-9180: root cannot be assigned, in any spelling', async () => {
  const { env, group, save } = world();
  for (const policy of ['root', 'Root', ' ROOT ']) {
    const refusal = isRefusal(400, /^policies cannot contain root$/);
    await assert.rejects(save({ ...newEntity(env), policies: [policy] }), refusal);
    await assert.rejects(group('g', { policies: [policy] }), refusal);
  }
});

test('a disabled or deleted entity invalidates its tokens and logins', async () => {
  const { store, login, entityOf, save, identity } = world();
  const { entityId } = await login('ann');
  const entity = await entityOf(entityId);
  await save({ ...entity, disabled: true }, entity);
  await assert.rejects(login('ann'), isRefusal(403, /permission denied/));
  await assert.rejects(identity(entityId), isRefusal(403, /permission denied/));
  await store.transact((tx) => deleteEntity(tx, entity));
  await assert.rejects(identity(entityId), isRefusal(403, /permission denied/));
  assert.notEqual((await login('ann')).entityId, entityId);
});

test('a disabled entity gets no MFA secret and no local alias through a performance secondary', async () => {
  const { store, env, login, entityOf, save } = world();
  const { entityId } = await login('ann');
  const enroll = (secrets = {}) =>
    store.transact((tx) => applyIdentityChange(tx, env, { kind: 'enrollment', entityId, secrets }));
  await assert.rejects(enroll({ unknown: {} }), isRefusal(403, /permission denied/));
  const entity = await entityOf(entityId);
  await save({ ...entity, disabled: true }, entity);
  await assert.rejects(enroll(), isRefusal(403, /permission denied/));
  const local = store.transact((tx) => {
    putJson(tx, READ_ONLY_KEY, true);
    const call = { tx, env, identityChanged: { createdEntityId: entityId } };
    return entityOfLogin(call, { mountAccessor: 'local', name: 'ann', metadata: {} }, true);
  });
  await assert.rejects(local, isRefusal(403, /permission denied/));
});

test('deleting an entity leaves no trace of it', async () => {
  const { store, login, group } = world();
  const before = store.dump();
  const { entityId } = await login('ann');
  const id = await group('g', { memberEntityIds: [entityId] });
  await store.transact(async (tx) => deleteEntity(tx, (await getEntity(tx, entityId)) as Entity));
  assert.deepEqual((await store.read((tx) => getGroup(tx, id)))?.memberEntityIds, []);
  await store.transact(async (tx) => {
    const found = await groupByName(tx, 'G');
    assert.ok(found);
    await deleteGroup(tx, found);
  });
  assert.deepEqual(store.dump(), before);
});

test('names and aliases belong to one entity; renaming frees the old name', async () => {
  const { store, env, login, entityOf, save } = world();
  const { entityId } = await login('ann');
  const ann = await entityOf(entityId);
  const named = { ...ann, name: 'Ann' };
  await save(named, ann);
  assert.equal((await store.read((tx) => entityByName(tx, 'aNN')))?.id, entityId);
  assert.equal(await store.read((tx) => entityByName(tx, ann.name)), undefined);
  await assert.rejects(save(newEntity(env, 'ANN')), isRefusal(400, /name is already in use/));
  const thief = { ...newEntity(env), aliases: ann.aliases };
  await assert.rejects(save(thief), isRefusal(400, /another entity/));
  await save({ ...named, aliases: [] }, named);
  assert.equal(await store.read((tx) => entityByFactors(tx, 'auth_userpass_1', 'ann')), undefined);
});

test('groups refuse cycles, unknown members and duplicate names', async () => {
  const { store, group, change } = world();
  const a = await group('a');
  const b = await group('b', { memberGroupIds: [a] });
  const c = await group('c', { memberGroupIds: [b] });

  await assert.rejects(change(a, { memberGroupIds: [c] }), isRefusal(400, /cyclic relationship/));
  await assert.rejects(change(a, { memberGroupIds: [a] }), isRefusal(400, /is same as the ID of the group$/));
  await assert.rejects(change(a, { memberGroupIds: ['x'] }), isRefusal(400, /invalid member group ID/));
  await assert.rejects(change(a, { memberEntityIds: ['x'] }), isRefusal(400, /invalid entity ID/));
  await assert.rejects(group('A'), isRefusal(400, /name is already in use/));
  await change(c, { memberGroupIds: [] });
  await change(a, { memberGroupIds: [c] });
  assert.equal((await store.read((tx) => getGroup(tx, a)))?.modifyIndex, 2);
});

test('deleting a group takes it out of the groups above', async () => {
  const { store, group, dropGroup } = world();
  const a = await group('a');
  const b = await group('b', { memberGroupIds: [a] });
  await dropGroup(a);
  assert.deepEqual((await store.read((tx) => getGroup(tx, b)))?.memberGroupIds, []);
});

test('a login with other metadata renews that of the alias on its mount alone', async () => {
  const { store, env, login, entityOf, save } = world();
  const { entityId } = await login('ann', { team: 'red' });
  const before = await entityOf(entityId);
  const other = newAlias(env, { mountAccessor: 'auth_ldap_1', name: 'ann', local: false });
  await save({ ...before, aliases: [other, ...before.aliases] }, before);
  for (const metadata of [{ team: 'blue' }, { team: 'blue', site: 'north' }, { site: 'north' }, {}]) {
    await login('ann', metadata);
    const entity = await store.read((tx) => getEntity(tx, entityId));
    assert.deepEqual(
      entity?.aliases.map((alias) => alias.metadata),
      [null, metadata],
    );
  }
});

test('the number of groups per entity is bounded', async () => {
  const { store, login, group } = world();
  const { entityId } = await login('ann');
  const inner = await group('inner', { memberEntityIds: [entityId] });
  for (let i = 0; i < GROUPS_OF_ENTITY_MAX; i++) await group(`g${i}`, { memberGroupIds: [inner] });
  const groups = () => store.read((tx) => groupsOfEntity(tx, entityId));
  assert.equal((await groups()).inherited.length, GROUPS_OF_ENTITY_MAX);
  await group('one more', { memberGroupIds: [inner] });
  await assert.rejects(groups(), isRefusal(400, /too many groups above one group/));
});

test('a group that is reached by two paths counts once', async () => {
  const { store, login, group, identity } = world();
  const { entityId } = await login('ann');
  const [a, b] = [
    await group('a', { memberEntityIds: [entityId] }),
    await group('b', { memberEntityIds: [entityId] }),
  ];
  await group('top', { memberGroupIds: [a, b], policies: ['p'] });
  const { direct, inherited } = await store.read((tx) => groupsOfEntity(tx, entityId));
  assert.deepEqual([direct.length, inherited.map(({ name }) => name)], [2, ['top']]);
  const { template } = await identity(entityId);
  assert.deepEqual(template.groups.map(({ name }) => name).sort(), ['a', 'b', 'top']);
});

test('renaming a group frees its old name', async () => {
  const { store, group, change } = world();
  const id = await group('old');
  await change(id, { name: 'new' });
  assert.equal((await store.read((tx) => groupByName(tx, 'NEW')))?.id, id);
  assert.equal(await store.read((tx) => groupByName(tx, 'old')), undefined);
  assert.notEqual(await group('OLD'), id);
});

test('a deleted group is no longer a parent of its members', async () => {
  const { store, group, dropGroup } = world();
  const member = await group('member');
  const id = await group('above', { memberGroupIds: [member] });
  assert.deepEqual(await store.read((tx) => parentIds(tx, member)), [id]);
  await dropGroup(id);
  assert.deepEqual(await store.read((tx) => parentIds(tx, member)), []);
});

test('a login joins the external groups that it names, and leaves the others of its mount', async () => {
  const { store, env, loginWith, group, external } = world();
  const admins = await external('Admins');
  await external('readers');
  await external('elsewhere', 'auth_ldap_1');
  await group('above', { policies: ['top'], memberGroupIds: [admins] });
  const first = await loginWith(['admins', 'nobody knows this one']);
  assert.deepEqual(first.policies, ['admins', 'top']);
  const { entityId } = first;
  const found = await store.read((tx) => getGroup(tx, admins));
  assert.deepEqual(await store.read((tx) => memberEntityIds(tx, found ?? assert.fail('no group'))), [
    entityId,
  ]);
  assert.deepEqual((await loginWith(['readers', 'Admins'])).policies, ['admins', 'readers', 'top']);
  await store.transact((tx) => syncExternalGroups({ tx, env }, entityId, 'auth_ldap_1', ['elsewhere']));
  assert.deepEqual((await loginWith(['readers'])).policies, ['elsewhere', 'readers']);
  assert.deepEqual((await loginWith([])).policies, ['elsewhere']);
  assert.deepEqual(await store.read((tx) => memberEntityIds(tx, found ?? assert.fail('no group'))), []);
});

test('a login with the groups of the last one writes nothing', async () => {
  const { store, env, loginWith, external } = world();
  await external('a');
  await external('b');
  await loginWith(['a', 'b']);
  const again = await store.read((tx) => entityForAlias(tx, env, 'auth_jwt_1', 'ann', {}, ['b', 'a']));
  assert.deepEqual(again.policies, ['a', 'b']);
});

test('a login does not touch internal groups, nor does one without groups touch external ones', async () => {
  const { store, env, loginWith, group, external } = world();
  await external('a');
  const { entityId } = await loginWith(['a']);
  await group('inner', { policies: ['in'], memberEntityIds: [entityId] });
  assert.deepEqual((await loginWith(['a'])).policies, ['a', 'in']);
  const without = await store.transact((tx) => entityForAlias(tx, env, 'auth_jwt_1', 'ann', {}));
  assert.deepEqual(without.policies, ['a', 'in']);
  assert.deepEqual((await loginWith([])).policies, ['in']);
});

test('an alias belongs to one group, and a deleted group or entity leaves nothing of it', async () => {
  const { store, loginWith, external, dropGroup } = world();
  const before = store.dump();
  const id = await external('a');
  await assert.rejects(
    external('A', undefined, 'other'),
    isRefusal(400, /^combination of mount and group alias name is already in use$/),
  );
  const { entityId } = await loginWith(['a']);
  await store.transact(async (tx) => deleteEntity(tx, (await getEntity(tx, entityId)) ?? assert.fail()));
  await loginWith(['a']);
  await dropGroup(id);
  const left = (await loginWith(['a'])).entityId;
  await store.transact(async (tx) => deleteEntity(tx, (await getEntity(tx, left)) ?? assert.fail()));
  assert.deepEqual(store.dump(), before);
});

test('an entity in many groups has the policies of the groups above each of them', async () => {
  const { login, group, identity } = world();
  const { entityId } = await login('ann');
  const groups: string[] = [];
  for (let i = 0; i < 300; i++) groups.push(await group(`g${i}`, { memberEntityIds: [entityId] }));
  const above = async (from: number, to: number) => {
    for (const [i, id] of groups.slice(from, to).entries()) {
      await group(`above${from + i}`, { policies: [`p${from + i}`], memberGroupIds: [id] });
    }
    return (await identity(entityId)).policies.length;
  };
  assert.equal(await above(0, 3), 3);
  assert.equal(await above(3, 300), 300);
});

test('deleting a group of thousands removes its policies at once, and its rows soon after', async () => {
  const { store, env, group, external, identity, dropGroup } = world();
  const before = store.dump();
  const id = await external('all');
  const ann = await store.transact((tx) => entityForAlias(tx, env, 'auth_jwt_1', 'ann', {}, ['all']));
  await store.transact(async (tx) => {
    for (let i = 0; i < 1200; i++)
      await syncExternalGroups({ tx, env }, `entity-${i}`, 'auth_jwt_1', ['all']);
  });
  assert.deepEqual((await identity(ann.entityId)).policies, ['all']);
  await dropGroup(id);
  assert.deepEqual((await identity(ann.entityId)).policies, []);
  const crowd = Array.from({ length: 1200 }, (_, i) => `entity-${i}`);
  await store.transact((tx) => removeMemberships(tx, 'a group with a list of its members', crowd));
  await removePendingMemberships(store, new AbortController().signal);
  await store.transact(async (tx) => deleteEntity(tx, (await getEntity(tx, ann.entityId)) ?? assert.fail()));
  assert.deepEqual(store.dump(), before);
  assert.notEqual(await group('all'), id);
});

test('a first login gets a free name, and lists no groups of its new entity', async (t) => {
  const { store, env, group, external } = world();
  await group('top', { policies: ['top'], memberGroupIds: [await external('ops')] });
  let count = 0;
  t.mock.method(env.entropy, 'bytes', (length: number) => new Uint8Array(length).fill(++count, 8));
  for (const name of ['ann', 'bob'])
    await store.transact(async (tx) => {
      const { mock } = t.mock.method(tx, 'list');
      const { entityId, policies } = await entityForAlias(tx, env, 'auth_jwt_1', name, {}, ['ops', 'other']);
      assert.ok(!mock.calls.some((call) => call.arguments[0].includes(entityId)));
      assert.deepEqual(policies, ['ops', 'top']);
      assert.deepEqual((await identityOfToken(tx, entityId)).policies, policies);
    });
});

test('a login that runs again leaves the metadata of a concurrent one, unless it changes groups', async () => {
  const { store, env, external } = world();
  await external('ops');
  const login = (job: string, attempts = { firstAlias: undefined }, groupAliases: string[] = []) =>
    store.transact(async (tx) => {
      const who = { mountAccessor: 'auth_jwt_1', name: 'ci', metadata: { job }, groupAliases };
      const { entityId } = await entityOfLogin({ tx, env, attempts }, who);
      return (await getEntity(tx, entityId))?.aliases[0]?.metadata?.['job'];
    });
  const attempts = { firstAlias: undefined };
  await login('1');
  await login('1', attempts);
  assert.equal(await login('2', attempts), '2');
  assert.equal(await login('3'), '3');
  assert.equal(await login('2', attempts), '3');
  assert.equal(await login('2', attempts, ['ops']), '2');
});

const SHARDING = { useFeature: async () => undefined };

test('an external group just above the entry size is refused, since shards would hide its members', async () => {
  const { store, env } = world();
  const group = { ...newGroup(env, 'g'), type: 'external' } as const;
  const saved = store.transact((tx) => {
    const put: Tx['put'] = (key, value) => checkEntrySize(key, value, jsonEntry(group).length - 1);
    return saveGroup({ ...viewOf(tx, ''), put }, group, undefined, UNPACED, SHARDING);
  });
  await assert.rejects(saved, isRefusal(413, /larger/));
});

test('a large group keeps its rows while its member groups leave no space for shards', async () => {
  const { store, env } = world();
  const ids = Array.from({ length: RECORD_OPS_MAX + 1 }, (_, i) => `m${i}`);
  const group = { ...newGroup(env, 'g'), memberEntityIds: ids };
  await store.transact(async (tx) => {
    putJson(tx, featureKey('large-groups'), {});
    await saveGroup(tx, group, { ...group, memberGroupIds: ids.slice(0, 3500) }, UNPACED, SHARDING);
    assert.equal(await isSharded(tx, group.id), false);
    await saveGroup(tx, group, group, UNPACED, SHARDING);
    assert.equal(await isSharded(tx, group.id), true);
  });
});
