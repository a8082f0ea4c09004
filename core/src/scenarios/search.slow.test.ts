import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Match } from '../backends/engines/kv/search.ts';
import type { Json } from '../model/logical/request.ts';
import { stage } from '../testing/stage.ts';

async function filled() {
  const { call, callAs, known } = await stage();
  await call('update', 'sys/mounts/old', { type: 'kv' });
  await call('update', 'sys/mounts/secret', { type: 'kv' });
  for (const path of ['old/db', 'secret/early/db']) await call('update', path, { a: 'b' });
  await call('update', 'sys/mounts/secret/tune', { options: { version: '2' } });
  const write = (path: string) => call('update', `secret/data/${path}`, { data: { a: 'b' } });
  for (const path of ['db', 'hr/open/db', 'team/Büro-DB', 'team/hidden/db', 'team/web']) await write(path);
  const tokenWith = async (rules: Readonly<Record<string, string>>, more: Json = {}) => {
    const lines = Object.entries(rules).map(
      ([path, right]) => `path "${path}" { capabilities = ["${right}"] }`,
    );
    await call('update', 'sys/policies/acl/p', { policy: lines.join('\n') });
    const { json } = await call('update', 'auth/token/create', { policies: ['p'], ...more });
    return json.auth.client_token;
  };
  const ask = (fields: Json, token = known.token) => callAs(token, 'read', 'sys/search', fields);
  const search = async (fields: Json, token?: string): Promise<readonly string[]> => {
    const { matches, next } = (await ask(fields, token)).json.data;
    const later = next === null ? [] : await search({ ...fields, after: next }, token);
    return [...matches.map(({ mount, path }: Match) => mount + path), ...later];
  };
  return { write, tokenWith, ask, search };
}

test('a search finds names in every folder and version of kv, each once however it is paged', async () => {
  const { search } = await filled();
  const all = [
    'old/db',
    'secret/db',
    'secret/hr/open/db',
    'secret/team/Büro-DB',
    'secret/team/hidden/db',
    'secret/early/db',
  ];
  assert.deepEqual(await search({ query: 'db' }), all);
  for (const query of ['web*', '*web*', 'secret/*/web'])
    assert.deepEqual(await search({ query }), ['secret/team/web']);
  assert.deepEqual(await search({ query: 'db', limit: 1 }), all);
  assert.deepEqual(await search({ query: ' db  BU\u0308RO ' }), ['secret/team/Büro-DB']);
  assert.deepEqual(await search({ query: 'db', path: '/secret/hr', limit: 1 }), ['secret/hr/open/db']);
  assert.deepEqual(await search({ query: 'secret' }), []);
  assert.deepEqual(await search({ query: 'secret/team/w' }), ['secret/team/web']);
  assert.deepEqual(await search({ query: 'db', path: 'nowhere' }), []);
});

test('a token finds only what it could find by listing', async () => {
  const { search, tokenWith, write } = await filled();
  for (let n = 0; n < 300; n++) await write(`many/db${n}`);
  assert.equal((await search({ query: 'many/', limit: 1000 })).length, 300);
  const team = await tokenWith({ 'secret/metadata/team/*': 'list', 'secret/metadata/team/hidden/*': 'deny' });
  assert.deepEqual(await search({ query: 'db' }, team), ['secret/team/Büro-DB']);
  assert.deepEqual(await search({ query: 'db', path: 'secret/team/hidden' }, team), []);
  assert.deepEqual(
    await search({ query: 'db' }, await tokenWith({ 'secret/*': 'read', 'old/*': 'read' })),
    [],
  );
  const open = await tokenWith({ 'secret/metadata/+/open/*': 'list' });
  assert.deepEqual(await search({ query: 'db' }, open), [], 'it cannot learn the name hr');
  assert.deepEqual(await search({ query: 'db', path: 'secret/hr/open' }, open), ['secret/hr/open/db']);
});

test('a search refuses bad fields, and callers without a lasting token', async () => {
  const { ask, tokenWith } = await filled();
  for (const bad of [
    { query: ' ' },
    { query: 'x'.repeat(513) },
    { limit: 0 },
    { after: 'zz' },
    { after: '00' },
  ]) {
    assert.equal((await ask({ query: 'db', ...bad })).status, 400, JSON.stringify(bad));
  }
  for (const token of ['', 'hvs.unknown', await tokenWith({ 'old/*': 'list' }, { num_uses: 3 })]) {
    assert.equal((await ask({ query: 'db' }, token)).status, 403);
  }
});
