import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { test } from 'node:test';
import type { Json } from '../../../model/logical/request.ts';
import { addMount } from '../../../model/mounts/lifecycle.ts';
import { mountedFixture } from '../../kernel/testing/mounted.ts';
import { importRoutes } from './routes.ts';

async function importing() {
  const { ask, write, store, deps } = await mountedFixture(importRoutes);
  return {
    mount: (path: string, type: string) =>
      store.transact((tx) => addMount(tx, deps, { table: 'mounts', path, type })),
    write,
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

test('a PKI key without its secret keeps id and name for the copy that comes later', async () => {
  const { write, read, mount } = await importing();
  for (const path of ['old', 'pki']) await mount(path, 'pki');
  const made = Object((await write('old/keys/generate/exported', { key_type: 'ec', key_name: 'k' })).data);
  const shown = await read('old/key/k');
  const bring = () => write('sys/import/pki-key', { ...shown, mount: 'pki', id: made.key_id, name: 'k' });
  const root = () => write('pki/root/generate/existing', { key_ref: 'k', common_name: 'Root' });
  await bring();
  assert.deepEqual(await read('pki/key/k'), shown);
  assert.match(String((await root()).errors), /write your copy/);
  await write('pki/keys/import', { pem_bundle: made.private_key, key_name: 'k' });
  await bring();
  assert.equal(Object((await root()).data).key_id, made.key_id);
});

test('an SSH CA without its secret shows its public key, and takes only its own private one', async () => {
  const { write, read, mount } = await importing();
  const [own, other] = [1, 2].map(() => {
    const { privateKey, publicKey } = generateKeyPairSync('ed25519');
    const point = publicKey.export({ type: 'spki', format: 'der' }).subarray(-32);
    return {
      public_key: `ssh-ed25519 ${Buffer.concat([Buffer.from('\0\0\0\vssh-ed25519\0\0\0 '), point]).toString('base64')}`,
      private_key: privateKey.export({ type: 'pkcs8', format: 'pem' }),
    };
  });
  const half = { public_key: own?.public_key };
  for (const [at, path] of Object.entries({ a: 'config/ca', b: 'issuers/import' })) {
    await mount(at, 'ssh');
    const bring = () => write('sys/import/ssh-issuer', { ...half, mount: at, id: 'i' });
    await bring();
    await write(`${at}/roles/r`, {
      key_type: 'ca',
      allow_user_certificates: true,
      allow_empty_principals: true,
    });
    assert.deepEqual(await read(`${at}/config/ca`), half);
    assert.match(String((await write(`${at}/sign/r`, half)).errors), /only the public key/);
    for (const body of [{}, { ...other }])
      assert.match(String((await write(`${at}/config/ca`, body)).errors), /already configured/);
    await write(`${at}/${path}`, { ...own });
    await bring();
    assert.equal((await write(`${at}/sign/r`, half)).status, 200);
  }
});
