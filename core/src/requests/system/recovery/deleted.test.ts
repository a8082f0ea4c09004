import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecoveryWorld } from '../../../testing/recovery.ts';
import { Sites } from '../../../testing/sites.ts';

const DELETED = 'sys/recovery/deleted';

async function cluster() {
  const sites = new Sites();
  const site = await sites.add('a');
  const disable = async (path: string, type = 'kv') => {
    await site.write(path, { type });
    await sites.env.clock.advance(10);
    await site.send('delete', path);
  };
  const rows = async (namespace = '') =>
    (await site.read(namespace + DELETED)).rows('data.deleted', 'path', 'in_use');
  return { clock: sites.env.clock, site, disable, rows };
}

test('a tenant sees its own deletions, and none of its parent or of an earlier owner of its name', async () => {
  const { clock, site, disable, rows } = await cluster();
  await disable('sys/auth/people', 'userpass');
  assert.equal(Date.parse((await site.read(DELETED)).text('data.deleted.0.existed_at')), clock.now() - 1);
  await site.write('sys/namespaces/team');
  await disable('team/sys/mounts/kv');
  assert.deepEqual(await rows(), ['team/kv/ false', 'auth/people/ false']);
  assert.deepEqual(await rows('team/'), ['kv/ false']);
  await site.send('delete', 'sys/namespaces/team');
  await site.write('sys/namespaces/team');
  await site.write('sys/auth/people', { type: 'userpass' });
  assert.deepEqual(await rows(), ['team/ true', 'team/kv/ false', 'auth/people/ true']);
  assert.deepEqual(await rows('team/'), []);
});

test('only the newest deletions are kept', async () => {
  const { disable, rows } = await cluster();
  for (let n = 0; n <= 200; n++) await disable(`sys/mounts/m${n}`);
  const kept = await rows();
  assert.deepEqual([kept.length, kept[0], kept.at(-1)], [200, 'm200/ false', 'm1/ false']);
});

test('a deleted namespace is listed with what was deleted in it, under the same IDs', async () => {
  const { site, disable, rows } = await cluster();
  await site.write('sys/namespaces/team');
  await site.write('team/sys/namespaces/app');
  await disable('team/app/sys/auth/people', 'userpass');
  await disable('sys/mounts/between');
  await disable('team/sys/mounts/kv');
  const ids = async () => (await site.read(DELETED)).rows('data.deleted', 'id');
  const before = await ids();
  await site.send('delete', 'team/sys/namespaces/app');
  await site.send('delete', 'sys/namespaces/team');
  assert.deepEqual((await ids()).slice(2), before);
  await site.write('sys/namespaces/team');
  await site.write('team/sys/mounts/kv', { type: 'kv' });
  assert.deepEqual(await rows(), [
    'team/ true',
    'team/app/ false',
    'team/kv/ true',
    'between/ false',
    'team/app/auth/people/ false',
  ]);
});

test('a token sees only the deletions that it may read or recover, also after their namespace is gone', async () => {
  const { site, disable } = await cluster();
  for (const name of ['legal', 'team']) {
    await site.write(`sys/namespaces/${name}`);
    await disable(`${name}/sys/mounts/kv`);
  }
  for (const name of ['mine', 'other']) await disable(`sys/mounts/${name}`);
  await disable('sys/auth/people', 'userpass');
  const policy = `
    path "sys/recovery/*"       { capabilities = ["read"] }
    path "sys/mounts/mine"      { capabilities = ["recover"] }
    path "sys/namespaces/legal" { capabilities = ["read"] }
    path "+/sys/mounts/*"       { capabilities = ["read"] }
    path "legal/*"              { capabilities = ["deny"] }`;
  await site.write('sys/policies/acl/team', { policy });
  const token = (await site.write('auth/token/create', { policies: ['team'] })).text('auth.client_token');
  const shown = async () => (await site.send('read', DELETED, {}, token)).rows('data.deleted', 'path');
  assert.deepEqual(await shown(), ['mine/', 'team/kv/']);
  for (const name of ['legal', 'team']) await site.send('delete', `sys/namespaces/${name}`);
  assert.deepEqual(await shown(), ['legal/', 'mine/', 'team/kv/']);
});

test('a snapshot shows what a namespace had lost to those who may recover it, but not past a deny or a lock, or to its successor', async () => {
  const { world, a } = await RecoveryWorld.with({});
  await a.write('sys/namespaces/team');
  for (const name of ['early', 'denied', 'late']) await a.write(`team/sys/mounts/${name}`, { type: 'kv' });
  await world.remove(a, 'team/sys/mounts/early', 'team/sys/mounts/denied');
  const query = { snapshot_id: (await world.snapshot(a)).id };
  await world.remove(a, 'team/sys/mounts/late', 'sys/namespaces/team');
  const token = await world.token(a, {
    'sys/recovery/*': 'read',
    'sys/namespaces/team': 'recover sudo',
    'team/sys/mounts/denied': 'deny',
  });
  assert.deepEqual((await a.send('read', DELETED, query, token)).rows('data.deleted', 'path'), [
    'team/early/',
  ]);
  await a.write('sys/namespaces/team');
  assert.equal((await a.send('read', `team/${DELETED}`, query)).status, 404);
  await a.write('sys/namespaces/api-lock/lock/team');
  assert.deepEqual((await a.send('read', DELETED, query)).at('data.deleted'), []);
});
