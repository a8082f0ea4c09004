/** What the disks of real members hold when they count towards the failure tolerance. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../../../../../tools/cluster/node.ts';
import { needBundledEtcd } from '../../../../../tools/need.ts';
import { findEtcd } from '../find-etcd.ts';
import { form, testNodes } from '../testing/nodes.ts';

test('a voter with a slow disk counts only once it can elect a leader without the founder', async (t) => {
  const node = testNodes(t, await findEtcd({ HOLDFAST_ETCD: needBundledEtcd() }));
  const [a, b, c] = [await node('a'), await node('b'), await node('c')];
  const counted = async () =>
    (await a.member.cluster.servers())
      .filter(({ voter, hasOldVoters }) => voter && !hasOldVoters)
      .map(({ id }) => id)
      .join('');
  await form(a, b);
  await until('both count', async () => (await counted()) === 'ab');
  // While this is in the way, b cannot save its registry, and would not know c after a crash.
  const draft = join(b.folder, 'member.json.new');
  await until('b is not saving', async () => !existsSync(draft));
  mkdirSync(draft);
  await c.join(a);
  await a.sees('a:voter b:voter c:voter');
  await until('a and c count', async () => /a.*c/.test(await counted()));
  assert.equal(await counted(), 'ac');

  rmdirSync(draft);
  await until('all count', async () => (await counted()) === 'abc');
  for (const { etcdPid } of [a, b, c]) process.kill(etcdPid, 'SIGKILL');
  const survivors = [await node('b', 'b after'), await node('c', 'c after')] as const;
  survivors[0].copyFrom(b).port = b.port;
  survivors[1].copyFrom(c).port = c.port;
  await Promise.all([a, b, c].map((one) => one.stop()));
  await Promise.all(survivors.map((one) => one.resume()));
  await survivors[0].put('after');
});
