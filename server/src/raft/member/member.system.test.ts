import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasMember } from './directory.ts';
import { findEtcd } from './find-etcd.ts';
import { testNodes } from './testing/nodes.ts';

test('an etcd that can lose writes founds no cluster', async (t) => {
  const etcd = await findEtcd();
  const node = await testNodes(t, { ...etcd, version: '3.5.5' })('n');
  await assert.rejects(node.found(), /etcd 3.5.5 can lose acknowledged writes/);
  assert.equal(await hasMember(node.folder), false);
});
