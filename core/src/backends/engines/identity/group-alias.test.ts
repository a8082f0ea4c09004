import assert from 'node:assert/strict';
import { test } from 'node:test';
import { joinExternalGroup } from '../../../model/identity/group.ts';
import { nothingEndedWarning } from '../../../model/logical/ended.ts';
import { identityWorld, refused } from '../../../testing/backends/identity.ts';

const TIMES = { creation_time: '2024-01-01T00:00:00Z', last_update_time: '2024-01-01T00:00:00Z' };
const MOUNT = { mount_accessor: 'up_1', mount_path: 'auth/userpass/', mount_type: 'userpass' };

test('a group gets an alias, and shows it wherever Vault does', async () => {
  const { call, write, read, made, keys } = await identityWorld();
  const group = await made('group', { name: 'admins', type: 'external' });
  const given = { name: 'cn=admins', mount_accessor: 'up_1', canonical_id: group };
  const answer = await write('group-alias', given);
  const id = String(answer?.['id']);
  assert.deepEqual(answer, { canonical_id: group, id });
  const shown = {
    ...TIMES,
    ...MOUNT,
    canonical_id: group,
    id,
    merged_from_canonical_ids: null,
    metadata: null,
    name: 'cn=admins',
  };
  assert.deepEqual(await read('group-alias/id/{id}', { id }), {
    ...shown,
    custom_metadata: null,
    local: false,
    namespace_id: 'root',
  });
  assert.deepEqual((await read('group/id/{id}', { id: group }))?.['alias'], shown);
  const rows = (await call('group/id', 'list')).data?.['key_info'] as Record<string, unknown>;
  assert.deepEqual(rows[group], {
    alias: { id, ...MOUNT, name: 'cn=admins' },
    name: 'admins',
    num_member_entities: 0,
    num_parent_groups: 0,
  });
  assert.deepEqual(await keys('group-alias/id'), [id]);
  for (const query of [{ alias_id: id }, { alias_name: 'CN=Admins', alias_mount_accessor: 'up_1' }]) {
    assert.equal((await write('lookup/group', query))?.['id'], group);
  }
  assert.deepEqual(await call('group-alias', 'update', { body: { id, ...given } }), { status: 204 });
});

test('an alias without a group creates one; it is renamed, moved and deleted', async () => {
  const { call, write, read, keys, made } = await identityWorld();
  const fresh = await write('group-alias', { name: 'x', mount_accessor: 'up_1' });
  const [id, first] = [String(fresh?.['id']), String(fresh?.['canonical_id'])];
  assert.equal((await read('group/id/{id}', { id: first }))?.['type'], 'external');
  await write('group-alias/id/{id}', { name: 'y', mount_accessor: 'up_2' }, { id });
  assert.equal((await read('group-alias/id/{id}', { id }))?.['mount_path'], 'auth/other/');
  const second = await made('group', { name: 'second', type: 'external' });
  const old = await made('group-alias', { name: 'old', mount_accessor: 'up_1', canonical_id: second });
  await write('group-alias', { id, name: 'y', mount_accessor: 'up_2', canonical_id: second });
  assert.deepEqual((await read('group/id/{id}', { id: first }))?.['alias'], {});
  assert.equal((await read('group-alias/id/{id}', { id }))?.['canonical_id'], second);
  assert.equal(await read('group-alias/id/{id}', { id: old }), undefined);
  assert.deepEqual(await call('group-alias/id/{id}', 'delete', { path: { id } }), { status: 204 });
  assert.deepEqual(await call('group-alias/id/{id}', 'delete', { path: { id } }), {
    status: 204,
    warnings: [nothingEndedWarning('alias')],
  });
  assert.deepEqual(await keys('group-alias/id'), []);
  assert.deepEqual((await read('group/id/{id}', { id: second }))?.['alias'], {});
});

test('invalid group aliases are refused', async () => {
  const { store, write, made } = await identityWorld();
  const internal = await made('group', { name: 'internal' });
  await made('group-alias', { name: 'taken', mount_accessor: 'up_1' });
  const other = await made('group-alias', { name: 'other', mount_accessor: 'up_1' });
  const before = store.dump();
  const x = { name: 'x', mount_accessor: 'up_1' };
  for (const [body, message] of [
    [{}, /^missing alias name$/],
    [{ name: 'x' }, /^missing mount_accessor$/],
    [{ ...x, mount_accessor: 'nope' }, /^invalid mount accessor "nope"$/],
    [{ ...x, canonical_id: 'nope' }, /^invalid group ID given in 'canonical_id'$/],
    [{ ...x, canonical_id: internal }, /^alias can't be set on an internal group$/],
    [{ ...x, id: 'nope' }, /^invalid group alias ID$/],
    [{ ...x, name: 'TAKEN' }, /^combination of mount and group alias name is already in use$/],
    [{ ...x, id: other, name: 'taken' }, /^combination of mount and group alias name is already in use$/],
  ] as const) {
    await assert.rejects(write('group-alias', body), refused(message), JSON.stringify(body));
  }
  assert.deepEqual(store.dump(), before);
});

test('a write with empty members empties an internal group, and leaves an external one to the logins', async () => {
  const { write, read, made, entity, store } = await identityWorld();
  const ann = await entity('ann');
  const internal = await made('group', { policies: 'a', member_entity_ids: [ann] });
  const external = await made('group', { policies: 'a', type: 'external' });
  await store.transact(async (tx) => joinExternalGroup(tx, ann, external));
  for (const empty of [null, []]) {
    for (const [id, members] of [
      [internal, []],
      [external, [ann]],
    ] as const) {
      await write('group/id/{id}', { policies: empty, member_entity_ids: empty }, { id });
      const shown = await read('group/id/{id}', { id });
      assert.deepEqual([shown?.['policies'] ?? [], shown?.['member_entity_ids'] ?? []], [[], members]);
    }
  }
});
