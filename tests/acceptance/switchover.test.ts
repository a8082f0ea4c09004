/** Clients that stay with one cluster while the two switch roles, without a load balancer. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DR, startPair } from '../../tools/cluster/builder.ts';
import { until } from '../../tools/cluster/node.ts';
import { settled } from '../../tools/cluster/settled.ts';
import { caBundleOf, clientOf, FlawlessClients, operatorOf } from './switchover-load.ts';
import { PATH_DISABLED } from './warnings.ts';

test('no request fails or runs twice while switchover and failback follow each other at once', async (t) => {
  const { a, b } = await startPair(t, { extraConfig: 'fence { stop_reads = true }' });
  const order = await operatorOf(a);
  await a.must('POST', 'sys/auth/userpass', { type: 'userpass' });
  await a.must('POST', 'auth/userpass/users/ann', { password: 'secret' });
  await settled(a, b);
  const load = new FlawlessClients(t);
  const stayWith = ({ node }: typeof a) => {
    const send = clientOf(t, node.address, { ca: caBundleOf([a, b]), token: a.rootToken });
    load.write(`small-${node.name}`, send, { pauseMs: 5 });
    load.write(`large-${node.name}`, send, { pauseMs: 100, bytes: 400_000 });
    load.repeat('login', 50, () => send('POST', 'auth/userpass/login/ann', { password: 'secret' }));
    load.repeat('list', 50, () => send('LIST', 'sys/policies/acl'));
  };
  stayWith(a);
  await order(b, 'switchover');
  stayWith(b);
  for (let round = 0; round < 2; round++) {
    await order(a, 'failback');
    await order(b, 'switchover');
  }
  t.diagnostic(await load.verify());
});

test('forwarding excludes operator requests, and ends except for connections that were open', async (t) => {
  const { a, b } = await startPair(t, { extraConfig: 'replication { switchover_forwarding = "3s" }' });
  const order = await operatorOf(a);
  await settled(a, b);
  const idle = clientOf(t, a.node.address, { ca: caBundleOf([a]), token: a.rootToken });
  await idle('GET', 'sys/mounts');
  await order(b, 'switchover');
  assert.equal((await a.call('POST', `${DR}/primary/demote`)).status, 400);
  assert.equal((await b.drStatus()).mode, 'primary');
  await until('forwarding has ended', async () => (await a.put('x', 1)).text.includes(PATH_DISABLED));
  await idle('GET', 'sys/mounts');
  await assert.rejects(idle('GET', 'sys/mounts'), /400/, 'the forwarded answer has ended the connection');
});
