import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mountedWorld } from '../../kernel/testing/mounted.ts';
import type { Json } from '../../logical/request.ts';
import { importRoutes } from './routes.ts';

async function importing() {
  const { ask } = await mountedWorld(importRoutes);
  return {
    write: (path: string, body: Json) => ask('update', path, { body }),
    read: async (path: string, query = {}) => Object((await ask('read', path, { query })).data),
  };
}

function secret(year: number, documents: Json, current_version = 7): Json {
  const versions = { 7: { created_time: `${year}-01-01T00:00:00.123456789Z` } };
  return {
    mount: 'secret',
    path: 'app',
    metadata: { current_version, oldest_version: 0, versions },
    documents,
  };
}

test('a version keeps its data while it is the same version, and the next write follows its number', async () => {
  const { write, read } = await importing();
  await write('sys/import/secret', secret(2020, { 7: { a: 1 } }));
  await write('sys/import/secret', secret(2020, {}));
  assert.deepEqual((await read('secret/data/app')).data, { a: 1 });
  await write('sys/import/secret', secret(2021, {}));
  assert.equal((await read('secret/data/app')).metadata.destroyed, true);
  assert.equal(Object((await write('secret/data/app', { data: {} })).data).version, 8);
});

test('a malformed item is refused', async () => {
  const { write } = await importing();
  const entity = { id: 'a', name: 'a' };
  for (const [path, body] of [
    ['sys/import/secret', secret(2020, {}, 6)],
    ['sys/import/secret', secret(20, {})],
    ['sys/import/secret', secret(2020, { 7: 'text' })],
    ['sys/import/secret', { ...secret(2020, {}), mount: 'kv' }],
    ['sys/import/secret', { ...secret(2020, {}), path: 'a/../b' }],
    ['sys/import/entity', { ...entity, id: 'a/b' }],
    ['sys/import/entity', { ...entity, policies: ['Root'] }],
    ['sys/import/entity', { ...entity, aliases: [null] }],
    ['sys/import/group', { ...entity, type: 'external', member_entity_ids: ['nobody'] }],
    ['sys/import/accessor', { mount: 'kv', accessor: 'a:b' }],
  ] as const) {
    assert.equal((await write(path, body)).status, 400, JSON.stringify(body));
  }
});

test('a large group arrives in several requests, and a large journal in pages', async () => {
  const { write, read } = await importing();
  const ids = Array.from({ length: 1001 }, (_, at) => `e${at}`).sort();
  for (const id of ids) await write('sys/import/entity', { id, name: id });
  for (const type of ['internal', 'external']) {
    const group = { id: type, name: type, type, member_entity_ids: ids };
    for (const complete of [false, true])
      assert.deepEqual((await write('sys/import/group', group)).data, { complete });
    assert.deepEqual((await read(`identity/group/id/${type}`)).member_entity_ids, ids);
  }
  for (const part of [ids.slice(0, 500), ids.slice(500, 600)])
    await write('sys/import/journal/a', { entries: part.map((id) => `${id}=x`) });
  const first = await read('sys/import/journal/a');
  const last = await read('sys/import/journal/a', { after: first.next });
  assert.deepEqual(
    [Object.keys({ ...first.entries, ...last.entries }).sort(), last.next],
    [ids.slice(0, 600), ''],
  );
});
