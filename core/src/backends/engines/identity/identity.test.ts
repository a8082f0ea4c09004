import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getEntity, newEntity, saveEntity } from '../../../model/identity/entity.ts';
import { newGroup, saveGroup } from '../../../model/identity/group.ts';
import { nothingEndedWarning } from '../../../model/logical/ended.ts';
import { dropMount, mountByAccessor } from '../../../model/mounts/table.ts';
import { identityWorld, refused } from '../../../testing/backends/identity.ts';

test('an entity is created, read, updated, listed and deleted', async () => {
  const { call, write, read, entity } = await identityWorld();
  const id = await entity('Ann', { policies: 'P,q,p', metadata: { team: 'red' } });
  assert.deepEqual(await read('entity/id/{id}', { id }), {
    aliases: [],
    creation_time: '2024-01-01T00:00:00Z',
    direct_group_ids: [],
    disabled: false,
    group_ids: [],
    id,
    inherited_group_ids: [],
    last_update_time: '2024-01-01T00:00:00Z',
    merged_entity_ids: null,
    metadata: { team: 'red' },
    name: 'Ann',
    namespace_id: 'root',
    policies: ['p', 'q'],
  });
  assert.equal(await write('entity/id/{id}', { name: 'Anna', disabled: true }, { id }), undefined);
  const changed = await read('entity/name/{name...}', { name: 'ANNA' });
  assert.deepEqual([changed?.['disabled'], changed?.['policies']], [true, ['p', 'q']]);
  assert.equal(await read('entity/name/{name...}', { name: 'Ann' }), undefined);
  assert.deepEqual((await call('entity/id', 'list')).data?.['keys'], [id]);
  assert.deepEqual((await call('entity/name', 'list')).data, { keys: ['Anna'] });
  assert.deepEqual(await call('entity/id/{id}', 'delete', { path: { id } }), { status: 204 });
  assert.equal(await read('entity/id/{id}', { id }), undefined);
  assert.deepEqual(await call('entity/name/{name...}', 'delete', { path: { name: 'Anna' } }), {
    status: 204,
    warnings: [nothingEndedWarning('entity')],
  });
});

test('a write by name updates an existing entity or creates a new one', async () => {
  const { write, entity, read } = await identityWorld();
  const id = await entity('ann');
  assert.equal(await write('entity', { name: 'ANN', policies: 'x' }), undefined);
  assert.equal(await write('entity/name/{name...}', { policies: 'y' }, { name: 'ann' }), undefined);
  assert.deepEqual((await read('entity/id/{id}', { id }))?.['policies'], ['y']);
  assert.deepEqual(Object.keys((await write('entity/name/{name...}', {}, { name: 'bob' })) ?? {}), [
    'aliases',
    'id',
    'name',
  ]);
  await assert.rejects(write('entity', { id: 'none' }), refused(/^entity not found from id$/));
  await assert.rejects(write('entity', { id, name: 'bob' }), refused(/^entity name is already in use$/));
  await assert.rejects(
    write('entity', { name: 'c', policies: 'ROOT' }),
    refused(/^policies cannot contain root$/),
  );
});

test('several entities are deleted at once', async () => {
  const { call, entity } = await identityWorld();
  const ids = [await entity('a'), await entity('b'), 'unknown'];
  for (let i = 0; i < 150; i++) ids.push(await entity(`many${i}`));
  await entity('c');
  await call('entity/batch-delete', 'update', { body: { entity_ids: ids } });
  assert.deepEqual((await call('entity/name', 'list')).data?.['keys'], ['c']);
});

test('an alias is created for an entity or with a new one, shown with its mount, and listed', async () => {
  const { call, write, read, entity } = await identityWorld();
  const canonical = await entity('ann');
  const made = await write('entity-alias', {
    name: 'ann',
    mount_accessor: 'up_1',
    canonical_id: canonical,
    custom_metadata: { k: 'v' },
  });
  assert.equal(made?.['canonical_id'], canonical);
  const id = String(made?.['id']);
  assert.deepEqual(await read('entity-alias/id/{id}', { id }), {
    canonical_id: canonical,
    creation_time: '2024-01-01T00:00:00Z',
    custom_metadata: { k: 'v' },
    id,
    last_update_time: '2024-01-01T00:00:00Z',
    local: false,
    merged_from_canonical_ids: null,
    metadata: null,
    mount_accessor: 'up_1',
    mount_path: 'auth/userpass/',
    mount_type: 'userpass',
    name: 'ann',
    namespace_id: 'root',
  });
  const fresh = await write('entity-alias', { name: 'bob', mount_accessor: 'up_1' });
  assert.notEqual(fresh?.['canonical_id'], canonical);
  const keys = (await call('entity-alias/id', 'list')).data?.['keys'];
  assert.deepEqual(keys, [id, String(fresh?.['id'])].sort());
  await call('entity-alias/id/{id}', 'delete', { path: { id } });
  assert.equal(await read('entity-alias/id/{id}', { id }), undefined);
  assert.deepEqual((await read('entity/id/{id}', { id: canonical }))?.['aliases'], []);
});

test('an alias is renamed and moved to another entity', async () => {
  const { write, read, entity } = await identityWorld();
  const [from, to] = [await entity('from'), await entity('to')];
  const made = await write('entity-alias', { name: 'ann', mount_accessor: 'up_1', canonical_id: from });
  const id = String(made?.['id']);
  assert.deepEqual(await write('entity-alias/id/{id}', { name: 'anna', canonical_id: to }, { id }), {
    canonical_id: to,
    id,
  });
  assert.deepEqual((await read('entity/id/{id}', { id: from }))?.['aliases'], []);
  assert.equal((await read('entity-alias/id/{id}', { id }))?.['name'], 'anna');
  const found = await write('lookup/entity', { alias_name: 'ANNA', alias_mount_accessor: 'up_1' });
  assert.equal(found?.['id'], to);
  await write('entity-alias', { id, mount_accessor: 'up_2' });
  assert.equal((await read('entity-alias/id/{id}', { id }))?.['mount_path'], 'auth/other/');
});

test('an alias written again by its name and mount is changed where it is', async () => {
  const { call, write, read, entity } = await identityWorld();
  const [ann, bob] = [await entity('ann'), await entity('bob')];
  const alias = { name: 'ann', mount_accessor: 'up_1' };
  const made = await write('entity-alias', { ...alias, canonical_id: ann });
  const second = await write('entity-alias', { name: 'a2', mount_accessor: 'up_2', canonical_id: ann });
  const again = await write('entity-alias', { ...alias, name: 'ANN', custom_metadata: { k: 'v' } });
  assert.deepEqual(again, { canonical_id: ann, id: made?.['id'] });
  const shown = await read('entity-alias/id/{id}', { id: String(made?.['id']) });
  assert.deepEqual([shown?.['custom_metadata'], shown?.['name']], [{ k: 'v' }, 'ANN']);
  const taken = write('entity-alias', { id: second?.['id'], mount_accessor: 'up_1' });
  await assert.rejects(taken, refused(/the entity already has an alias for the given 'mount_accessor' $/));
  assert.equal((await write('entity-alias', { ...alias, canonical_id: bob }))?.['canonical_id'], bob);
  const { data } = await call('entity/id', 'list');
  const info = data?.['key_info'] as Record<string, unknown>;
  assert.deepEqual(info[ann], {
    aliases: [
      {
        id: second?.['id'],
        mount_accessor: 'up_2',
        mount_path: 'auth/other/',
        mount_type: 'userpass',
        name: 'a2',
      },
    ],
    name: 'ann',
  });
});

test('an alias of a mount that is gone is shown without its path', async () => {
  const { store, write, read } = await identityWorld();
  const made = await write('entity-alias', { name: 'ann', mount_accessor: 'up_2' });
  await store.transact(async (tx) => {
    const mount = (await mountByAccessor(tx, 'up_2')) ?? assert.fail('no mount');
    await dropMount(tx, mount);
  });
  const shown = await read('entity-alias/id/{id}', { id: String(made?.['id']) });
  assert.equal(shown?.['mount_accessor'], 'up_2');
  assert.equal(shown !== undefined && 'mount_path' in shown, false);
});

test('a lookup by an unknown value finds nothing', async () => {
  const { write, read } = await identityWorld();
  assert.equal(await read('group/id/{id}', { id: 'none' }), undefined);
  assert.equal(await read('group/name/{name...}', { name: 'none' }), undefined);
  for (const body of [{ id: 'none' }, { name: 'none' }]) {
    assert.equal(await write('lookup/group', body), undefined);
    assert.equal(await write('lookup/entity', body), undefined);
  }
});

test('an entity and a group without a name get one, and an empty type is the usual one', async () => {
  const { write, read } = await identityWorld();
  const plain = await write('group', { type: '' });
  assert.equal((await read('group/id/{id}', { id: String(plain?.['id']) }))?.['type'], 'internal');
  const [entity, group] = [await write('entity', {}), await write('group', {})];
  assert.equal(entity?.['name'], `entity_${String(entity?.['id']).slice(0, 8)}`);
  assert.equal(group?.['name'], `group_${String(group?.['id']).slice(0, 8)}`);
});

test('invalid aliases are refused', async () => {
  const { write, entity } = await identityWorld();
  const ann = await entity('ann');
  await write('entity-alias', { name: 'ann', mount_accessor: 'up_1', canonical_id: ann });
  const other = await write('entity-alias', { name: 'bob', mount_accessor: 'up_1' });
  for (const [body, message] of [
    [{ name: 'x' }, /^'id' or 'mount_accessor' and 'name' must be provided$/],
    [{ name: 'x', mount_accessor: 'nope' }, /^invalid mount accessor "nope"$/],
    [{ name: 'x', mount_accessor: 'up_1', canonical_id: 'nope' }, /^invalid canonical ID$/],
    [{ name: 'x', mount_accessor: 'up_1', canonical_id: ann }, /^Alias already exists for requested entity/],
    [{ id: 'nope' }, /^invalid alias ID provided$/],
    [{ id: other?.['id'], canonical_id: 'nope' }, /^given 'canonical_id' is not associated with an entity$/],
    [{ id: other?.['id'], canonical_id: ann }, /already has an alias for this mount/],
    [
      { id: other?.['id'], name: 'ANN' },
      /^alias with combination of mount accessor and name already exists$/,
    ],
  ] as const) {
    await assert.rejects(write('entity-alias', body), refused(message), JSON.stringify(body));
  }
});

test('a group is created, shown with members and parents, changed, listed and deleted', async () => {
  const { call, write, read, entity } = await identityWorld();
  const ann = await entity('ann');
  const inner = await write('group', { name: 'Inner', policies: 'p', member_entity_ids: ann });
  const id = String(inner?.['id']);
  const outer = await write('group/name/{name...}', { member_group_ids: [id] }, { name: 'outer' });
  assert.deepEqual(await read('group/id/{id}', { id }), {
    alias: {},
    creation_time: '2024-01-01T00:00:00Z',
    id,
    last_update_time: '2024-01-01T00:00:00Z',
    member_entity_ids: [ann],
    member_group_ids: null,
    metadata: null,
    modify_index: 1,
    name: 'Inner',
    namespace_id: 'root',
    parent_group_ids: [outer?.['id']],
    policies: ['p'],
    type: 'internal',
  });
  const shown = await read('entity/id/{id}', { id: ann });
  assert.deepEqual([shown?.['direct_group_ids'], shown?.['inherited_group_ids']], [[id], [outer?.['id']]]);
  assert.equal(await write('group/id/{id}', { name: 'renamed', member_entity_ids: [] }, { id }), undefined);
  assert.deepEqual((await read('group/name/{name...}', { name: 'RENAMED' }))?.['member_entity_ids'], null);
  const ids = (await call('group/id', 'list')).data;
  assert.deepEqual((ids?.['key_info'] as Record<string, unknown> | undefined)?.[id], {
    name: 'renamed',
    num_member_entities: 0,
    num_parent_groups: 1,
  });
  await call('group/id/{id}', 'delete', { path: { id } });
  assert.deepEqual((await call('group/name', 'list')).data?.['keys'], ['outer']);
  await call('group/name/{name...}', 'delete', { path: { name: 'outer' } });
  assert.deepEqual((await call('group/name', 'list')).data?.['keys'], []);
});

test('a group shows its members in the order of their ids', async () => {
  const { made, read } = await identityWorld();
  const entities = [await made('entity', {}), await made('entity', {})].sort();
  const groups = [await made('group', {}), await made('group', {})].sort();
  const id = await made('group', {
    member_entity_ids: entities.toReversed(),
    member_group_ids: groups.toReversed(),
  });
  const shown = await read('group/id/{id}', { id });
  assert.deepEqual([shown?.['member_entity_ids'], shown?.['member_group_ids']], [entities, groups]);
});

test('invalid groups are refused', async () => {
  const { write, entity } = await identityWorld();
  const ann = await entity('ann');
  await write('group', { name: 'ext', type: 'external' });
  for (const [body, message] of [
    [{ id: 'nope' }, /^invalid group ID$/],
    [{ name: 'ext', type: 'internal' }, /^group type cannot be changed$/],
    [{ name: 'x', type: 'weird' }, /^invalid group type "weird"$/],
    [
      { name: 'ext', member_entity_ids: [ann] },
      /^member entities can't be set manually for external groups$/,
    ],
    [{ name: 'ext', member_group_ids: ['g'] }, /^member groups can't be set for external groups$/],
    [{ name: 'x', policies: 'Root' }, /^policies cannot contain root$/],
  ] as const) {
    await assert.rejects(write('group', body), refused(message), JSON.stringify(body));
  }
});

test('a lookup of an entity or group takes exactly one criterion', async () => {
  const { write, entity } = await identityWorld();
  const ann = await entity('ann');
  const alias = await write('entity-alias', { name: 'a', mount_accessor: 'up_1', canonical_id: ann });
  const group = await write('group', { name: 'g' });
  for (const query of [
    { id: ann },
    { name: 'ANN' },
    { alias_id: alias?.['id'] },
    { alias_name: 'a', alias_mount_accessor: 'up_1' },
  ]) {
    assert.equal((await write('lookup/entity', query))?.['id'], ann, JSON.stringify(query));
  }
  assert.equal(await write('lookup/entity', { id: 'none' }), undefined);
  assert.equal((await write('lookup/group', { name: 'G' }))?.['id'], group?.['id']);
  assert.equal((await write('lookup/group', { id: group?.['id'] }))?.['id'], group?.['id']);
  await assert.rejects(write('lookup/entity', {}), refused(/^query parameter not supplied$/));
  await assert.rejects(
    write('lookup/entity', { id: ann, name: 'ann' }),
    refused(/^query parameter conflict/),
  );
  await assert.rejects(write('lookup/entity', { alias_name: 'a' }), refused(/needs to be set$/));
  await assert.rejects(write('lookup/group', { id: 'a', name: 'b' }), refused(/^query parameter conflict/));
});

test('a name that no path can hold is refused, every other one is found again', async () => {
  const { write, read } = await identityWorld();
  for (const [route, byName] of [
    ['entity', 'entity/name/{name...}'],
    ['group', 'group/name/{name...}'],
  ] as const) {
    for (const name of ['CORP\\alice', 'Jose\u0301', '/team', 'a b ', '\u{1f468}\u200d\u{1f467}', '%2F']) {
      await write(route, { name });
      assert.equal((await read(byName, { name }))?.['name'], name);
    }
    for (const name of ['a\n', 'a\tb', '\u0000', '\ufeffa', 'a\u202eb', '..', 'a/./b']) {
      await assert.rejects(
        write(route, { name }),
        refused(/^name (contains unprintable|cannot contain)/),
        name,
      );
    }
  }
});

test('bodies and paths refuse the same names, and a stored one stays usable by id', async () => {
  const { env, store, write, read } = await identityWorld();
  const entity = { ...newEntity(env), name: 'old//' };
  const group = newGroup(env, 'old//');
  await store.transact(async (tx) => {
    await saveEntity(tx, entity, undefined);
    await saveGroup(tx, group, undefined);
  });
  for (const [route, byName, byId, { id }] of [
    ['entity', 'entity/name/{name...}', 'entity/id/{id}', entity],
    ['group', 'group/name/{name...}', 'group/id/{id}', group],
  ] as const) {
    for (const name of ['x/', 'a//b', '/', '\u20ac'.repeat(1400)]) {
      await assert.rejects(write(route, { name }), refused(/^name cannot/));
      await assert.rejects(write(byName, {}, { name }), refused(/^name cannot/));
      await assert.rejects(write(byId, { name }, { id }), refused(/^name cannot/));
    }
    await write(byId, { name: 'old//', policies: 'p' }, { id });
    await write(byId, { name: 'new' }, { id });
    assert.deepEqual((await read(byName, { name: 'new' }))?.['policies'], ['p']);
  }
});

test('checking, adding and removing group members yields to other requests', async () => {
  const { env, entity, write } = await identityWorld();
  const ids = [await entity('a'), await entity('b'), await entity('c')];
  // Each step uses up a whole time slice of this clock.
  let ms = 0;
  let turns = 0;
  Object.assign(env.clock, { monotonic: () => (ms += 10) });
  Object.assign(env.timers, { sleep: async () => void turns++ });
  for (const member_entity_ids of [ids, []]) await write('group', { name: 'g', member_entity_ids });
  assert.ok(turns >= 3 * ids.length, `${turns} turns`);
});

test('a list of several pages has everything once, each with its row', async () => {
  const { call, entity, store } = await identityWorld();
  const ids: string[] = [];
  for (let i = 0; i < 250; i++) ids.push(await entity(`e${i}`));
  const before = store.dump();
  const { keys, key_info: info } = (await call('entity/id', 'list')).data as {
    readonly keys: readonly string[];
    readonly key_info: Readonly<Record<string, { readonly name: string }>>;
  };
  assert.deepEqual(keys, ids.sort());
  assert.deepEqual(Object.keys(info).sort(), keys);
  const names = (await call('entity/name', 'list')).data?.['keys'];
  assert.deepEqual(
    names,
    keys.map((id) => info[id]?.name),
  );
  assert.deepEqual(store.dump(), before);
});

test('metadata has limits, and metadata stored before the limits is kept', async () => {
  const { store, write, read, entity } = await identityWorld();
  const many = Object.fromEntries(Array.from({ length: 65 }, (_, i) => [`k${i}`, 'v']));
  const long = 'v'.repeat(513);
  for (const [route, kind] of [
    ['entity', 'entity'],
    ['group', 'group'],
  ] as const) {
    for (const [metadata, why] of [
      [many, 'metadata cannot contain more than 64 key/value pairs'],
      [{ '': 'v' }, 'failed to load metadata pair ("", "v"): key cannot be blank'],
      [
        { k: long },
        `failed to load metadata pair ("k", "${long}"): value is too long (limit: 512 characters)`,
      ],
    ] as const) {
      const failed = write(route, { name: 'x', metadata });
      await assert.rejects(failed, { status: 400, message: `invalid ${kind} metadata: ${why}` });
    }
  }
  const id = await entity('ann');
  await store.transact(async (tx) => {
    const before = await getEntity(tx, id);
    assert.ok(before);
    await saveEntity(tx, { ...before, metadata: many }, before);
  });
  await write('entity/id/{id}', { policies: 'p' }, { id });
  await write('entity/id/{id}', { policies: 'q', metadata: many }, { id });
  const { metadata, policies } = (await read('entity/id/{id}', { id })) ?? {};
  assert.deepEqual([metadata, policies], [many, ['q']]);
  await assert.rejects(write('entity/id/{id}', { metadata: { ...many, k0: 'w' } }, { id }), { status: 400 });
});

test('an alias that is written by its name has the metadata that it is given, or none', async () => {
  const { write, read, made } = await identityWorld();
  const named = { name: 'ann', mount_accessor: 'up_1' };
  const id = await made('entity-alias', { ...named, custom_metadata: { a: 'b' } });
  const metadata = async () => (await read('entity-alias/id/{id}', { id }))?.['custom_metadata'];
  await write('entity-alias/id/{id}', { name: 'anna' }, { id });
  assert.deepEqual(await metadata(), { a: 'b' });
  await write('entity-alias', { ...named, name: 'anna' });
  assert.deepEqual(await metadata(), {});
});
