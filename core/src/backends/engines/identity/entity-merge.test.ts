import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Refusal } from '../../../base/refusal.ts';
import { entityOfToken, identityOfToken } from '../../../model/identity/entity.ts';
import { entityForAlias } from '../../../model/identity/testing/login.ts';
import { identityWorld, refused } from '../../../testing/backends/identity.ts';

async function twoPeople() {
  const world = await identityWorld();
  const { entity, made } = world;
  const alias = (name: string, mount: string, id: string) =>
    made('entity-alias', { name, mount_accessor: mount, canonical_id: id });
  const [ann, bob] = [await entity('ann', { policies: 'a' }), await entity('bob', { policies: 'b' })];
  return { ...world, alias, ann, bob };
}

test('the aliases, groups and tokens of a merged entity move to the target entity', async () => {
  const { store, env, write, read, made, alias, ann, bob } = await twoPeople();
  const bobs = await alias('bob', 'up_1', bob);
  const inner = await made('group', { name: 'inner', policies: 'in', member_entity_ids: [bob, ann] });
  const outer = await made('group', { name: 'outer', type: 'external', policies: 'ex' });
  await write('group-alias', { name: 'team', mount_accessor: 'up_1', canonical_id: outer });
  await store.transact((tx) => entityForAlias(tx, env, 'up_1', 'bob', {}, ['team']));

  assert.equal(await write('entity/merge', { to_entity_id: ann, from_entity_ids: bob }), undefined);
  assert.equal(await read('entity/id/{id}', { id: bob }), undefined);
  const merged = await read('entity/id/{id}', { id: ann });
  assert.deepEqual([merged?.['merged_entity_ids'], merged?.['policies']], [[bob], ['a']]);
  assert.deepEqual(new Set(merged?.['direct_group_ids'] as string[]), new Set([inner, outer]));
  assert.deepEqual((await read('group/id/{id}', { id: inner }))?.['member_entity_ids'], [ann]);
  assert.deepEqual((await read('group/id/{id}', { id: outer }))?.['member_entity_ids'], [ann]);
  const moved = await read('entity-alias/id/{id}', { id: bobs });
  assert.deepEqual([moved?.['canonical_id'], moved?.['merged_from_canonical_ids']], [ann, [bob]]);
  const { policies } = await store.read((tx) => identityOfToken(tx, bob));
  assert.deepEqual(policies, ['a', 'ex', 'in']);
});

test('tokens find their entity through several merges, and no further than it lives', async () => {
  const { store, call, write, entity, ann, bob } = await twoPeople();
  const cay = await entity('cay');
  await write('entity/merge', { to_entity_id: bob, from_entity_ids: [cay] });
  await write('entity/merge', { to_entity_id: ann, from_entity_ids: [bob] });
  for (const id of [ann, bob, cay]) {
    assert.equal((await store.read((tx) => entityOfToken(tx, id)))?.id, ann);
  }
  await call('entity/id/{id}', 'delete', { path: { id: ann } });
  for (const id of [ann, bob, cay]) assert.equal(await store.read((tx) => entityOfToken(tx, id)), undefined);
});

test('two aliases on one auth method: the response names them, and the request says which one stays', async () => {
  const { write, read, alias, ann, bob } = await twoPeople();
  const [anns, bobs] = [await alias('ann', 'up_1', ann), await alias('bob', 'up_1', bob)];
  const plain = { to_entity_id: ann, from_entity_ids: [bob] };
  await assert.rejects(write('entity/merge', plain), (error) => {
    assert.ok(error instanceof Refusal);
    assert.match(
      error.message,
      /^2 errors occurred:\n\t\* toEntity and at least one fromEntity have aliases/,
    );
    assert.match(
      error.message,
      new RegExp(`conflicting toEntity alias ID: ${anns}, conflicting fromEntity alias ID: ${bobs}\n\n$`),
    );
    const row = { mount: 'userpass', mount_path: 'auth/userpass/' };
    assert.deepEqual(error.body, {
      data: [
        { alias: 'ann', entity: 'ann', entity_id: ann, ...row },
        { alias: 'bob', entity: 'bob', entity_id: bob, ...row },
      ],
    });
    return true;
  });
  await assert.rejects(
    write('entity/merge', { ...plain, conflicting_alias_ids_to_keep: 'neither' }),
    refused(/^conflicting mount accessors in following alias IDs and neither were present/),
  );
  assert.notEqual(await read('entity/id/{id}', { id: bob }), undefined);
  await write('entity/merge', { ...plain, conflicting_alias_ids_to_keep: bobs });
  const aliases = (await read('entity/id/{id}', { id: ann }))?.['aliases'] as { id: string }[];
  assert.deepEqual(
    aliases.map(({ id }) => id),
    [bobs],
  );
  assert.equal(await read('entity-alias/id/{id}', { id: anns }), undefined);
});

test('an alias that was kept in a merge stays, the other one is gone', async () => {
  const { write, read, alias, ann, bob } = await twoPeople();
  const [anns, bobs] = [await alias('ann', 'up_1', ann), await alias('bob', 'up_1', bob)];
  const kept = { conflicting_alias_ids_to_keep: [anns] };
  await write('entity/merge', { to_entity_id: ann, from_entity_ids: [bob], ...kept });
  assert.equal((await read('entity-alias/id/{id}', { id: anns }))?.['canonical_id'], ann);
  assert.equal(await read('entity-alias/id/{id}', { id: bobs }), undefined);
});

test('invalid merges are refused and change nothing', async () => {
  const { store, write, entity, alias, ann, bob } = await twoPeople();
  const cay = await entity('cay');
  await alias('bob', 'up_1', bob);
  await alias('cay', 'up_1', cay);
  const before = store.dump();
  for (const [body, message] of [
    [{}, /^missing entity id to merge to$/],
    [{ to_entity_id: ann }, /^missing entity ids to merge from$/],
    [{ to_entity_id: 'x', from_entity_ids: bob }, /^entity id to merge to is invalid$/],
    [{ to_entity_id: ann, from_entity_ids: [bob, 'x'] }, /^entity id to merge from is invalid$/],
    [
      { to_entity_id: ann, from_entity_ids: [ann] },
      /^to_entity_id should not be present in from_entity_ids$/,
    ],
    [
      { to_entity_id: ann, from_entity_ids: [bob, cay] },
      /^mount accessor up_1 found in multiple fromEntities/,
    ],
    [
      { to_entity_id: ann, from_entity_ids: [bob, cay], conflicting_alias_ids_to_keep: ['a', 'b'] },
      /^aliases conflicts cannot be resolved with multiple from entity ids/,
    ],
  ] as const) {
    await assert.rejects(write('entity/merge', body), refused(message), JSON.stringify(body));
  }
  assert.deepEqual(store.dump(), before);
});
