import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NODE_ECHO_MS, STEP_DOWN_MS } from '../../base/limits.ts';
import type { Node } from '../../testing/several-nodes.ts';
import { SeveralNodes } from '../../testing/several-nodes.ts';

const serves = ({ vault }: Node) => vault.forwardedBy?.() !== undefined;

async function cluster(count = 3) {
  const nodes = new SeveralNodes();
  await nodes.begin(count);
  const active = nodes.active() as Node;
  const others = nodes.nodes.filter((node) => node !== active);
  const put = async (by: Node, key: string, value: string) => {
    const answer = await nodes.settle(nodes.call(by, 'update', `cubbyhole/${key}`, { value }));
    assert.equal(answer.status, 204, JSON.stringify(answer.json));
  };
  const get = async (by: Node, key: string) => {
    const { status, json } = await nodes.settle(nodes.call(by, 'read', `cubbyhole/${key}`));
    return status === 200 ? (json['data'] as { value: string }).value : status;
  };
  return { nodes, active, others: others as [Node, Node], put, get };
}

test('a request for one node is relayed only to another node of the cluster', async () => {
  const { nodes, active, others } = await cluster();
  await nodes.until('the others are unsealed', () =>
    others.every(({ vault }) => vault.nodeMaterial?.() !== undefined),
  );
  const head = { method: 'PUT', path: 'sys/replication/dr/doctor/node', noForwarding: false };
  const target = (node: string, refused = false) => active.vault.elsewhere?.({ ...head, node, refused });
  const other = `${others[0].name}.test:8201`;
  await nodes.settle(active.vault.core.ha.members());
  assert.partialDeepStrictEqual(await target(other), {
    to: { clusterAddress: `https://${other}` },
    isForNode: true,
  });
  assert.equal(await target(other, true), undefined);
  for (const node of [`${active.name}.test:8201`, 'stranger.test:8201', ''])
    assert.equal(await target(node), undefined);
});

test('one of three nodes is active; the others report standby and forward to it', async () => {
  const { nodes, active, others, put, get } = await cluster();
  assert.equal(active.state, 'active');
  for (const node of others) {
    assert.equal(node.state, 'standby');
    await put(node, node.name, '1');
    assert.equal(await get(active, node.name), '1');
    const health = await nodes.settle(nodes.call(node, 'read', 'sys/health'));
    assert.deepEqual([health.status, health.by, health.json['standby']], [429, node.name, true]);
    const leader = await nodes.settle(nodes.call(node, 'read', 'sys/leader'));
    assert.deepEqual(
      [leader.json['is_self'], leader.json['leader_address']],
      [false, `https://${active.name}.test:8200`],
    );
    const direct = await nodes.settle(nodes.ask(node, 'read', 'sys/mounts'));
    assert.deepEqual([direct.status, direct.misdirected], [503, true]);
  }
  const status = await nodes.settle(nodes.call(active, 'read', 'sys/ha-status'));
  const listed = (status.json['data'] as { nodes: { hostname: string; active_node: boolean }[] }).nodes;
  assert.deepEqual(
    listed.filter((row) => row.active_node).map((row) => row.hostname),
    [active.name],
  );
  assert.equal(listed.length, 3);
  await nodes.close();
});

test('another node takes over from one that died, with everything that was acknowledged', async () => {
  const { nodes, active, others, put, get } = await cluster();
  for (let i = 0; i < 20; i++) await put(active, `k${i}`, `${i}`);
  active.pause();
  const took = await nodes.until('another is active', () => others.some(serves));
  assert.ok(took <= 2000, `${took} ms`);
  for (let i = 0; i < 20; i++) assert.equal(await get(others[0], `k${i}`), `${i}`);
  await put(others[1], 'later', '1');
  await nodes.close();
});

test('a node that was paused serves no stale data', async () => {
  const { nodes, active, others, put, get } = await cluster();
  await put(active, 'k', 'old');
  active.pause();
  // No cache knows this key, so the read is paused halfway.
  const read = nodes.ask(active, 'read', 'cubbyhole/unread');
  const write = nodes.ask(active, 'update', 'cubbyhole/k', { value: 'never' });
  await nodes.until('another is active', () => others.some(serves));
  await put(others[0], 'k', 'new');
  const cached = nodes.ask(active, 'read', 'cubbyhole/k');
  active.resume();
  assert.equal((await nodes.settle(cached)).misdirected, true);
  assert.equal((await nodes.settle(read)).misdirected, true);
  assert.equal((await nodes.settle(write)).misdirected, true);
  assert.equal(await get(active, 'k'), 'new');
  await nodes.until('it stands by, unsealed', () => active.state === 'standby');
  await nodes.close();
});

test('a node partitioned from the storage steps down, and returns as a standby', async () => {
  const { nodes, active, others, put, get } = await cluster();
  await put(active, 'k', 'old');
  nodes.leases.cut.add(active.name);
  await nodes.until('another is active', () => others.some(serves));
  await put(others[0], 'k', 'new');
  assert.ok(!serves(active));
  nodes.leases.cut.clear();
  assert.equal(await get(active, 'k'), 'new');
  assert.equal(active.state, 'standby');
  await nodes.close();
});

test('a step-down and a shutdown both hand over at once', async () => {
  const { nodes, active, others, put, get } = await cluster();
  await put(active, 'k', '1');
  const answer = await nodes.settle(nodes.call(others[0], 'update', 'sys/step-down'));
  assert.equal(answer.status, 204);
  const took = await nodes.until('another is active', () => nodes.active() !== undefined);
  assert.ok(took <= 500, `${took} ms`);
  const next = nodes.active() as Node;
  assert.notEqual(next, active);
  assert.equal(await get(active, 'k'), '1');
  await nodes.settle(next.vault.close());
  nodes.nodes.splice(nodes.nodes.indexOf(next), 1);
  assert.ok((await nodes.until('a third is active', () => nodes.active() !== undefined)) <= 500);
  assert.equal(await get(active, 'k'), '1');
  await nodes.close();
});

test('repeated step-downs make the nodes active in turn', async () => {
  const { nodes } = await cluster(4);
  const order: string[] = [];
  for (let i = 0; i < 8; i++) {
    await nodes.settle(nodes.env.timers.sleep(STEP_DOWN_MS));
    const active = nodes.active() as Node;
    order.push(active.name);
    await nodes.settle(nodes.call(active, 'update', 'sys/step-down'));
  }
  assert.equal(new Set(order).size, 4);
  assert.deepEqual(order.slice(4), order.slice(0, 4));
  await nodes.close();
});

test('a node that has stepped down takes over when the next in turn does not', async () => {
  const { nodes, active, others } = await cluster();
  await nodes.settle(nodes.env.timers.sleep(NODE_ECHO_MS));
  nodes.leases.cut.add(others[1].name);
  for (const node of [active, others[0]]) {
    await nodes.settle(nodes.call(node, 'update', 'sys/step-down'));
    await nodes.settle(nodes.env.timers.sleep(STEP_DOWN_MS));
  }
  assert.equal(nodes.active()?.name, active.name);
  await nodes.close();
});

test('a standby node reports its unseal before its next heartbeat is due', async () => {
  const { nodes, active, others } = await cluster(2);
  const [standby] = others;
  const reportsSealed = async () =>
    (await nodes.leases.of(active.name).members()).some(({ sealed }) => sealed);
  await nodes.settle(nodes.call(standby, 'update', 'sys/seal'));
  while (!(await reportsSealed())) await nodes.settle(nodes.env.timers.sleep(10));
  await nodes.unseal(standby);
  await nodes.settle(nodes.env.timers.sleep(10));
  assert.equal(await reportsSealed(), false);
  await nodes.close();
});

test('sealing concerns one node: another takes over, and a standby is sealed by itself', async () => {
  const { nodes, active, others, put, get } = await cluster();
  await put(active, 'k', '1');
  assert.equal((await nodes.settle(nodes.call(active, 'update', 'sys/seal'))).status, 204);
  assert.equal(active.state, 'sealed');
  await nodes.until('another is active', () => nodes.active() !== undefined);
  const standby = others.find((node) => node !== nodes.active()) as Node;
  assert.equal(await get(standby, 'k'), '1');
  assert.equal((await nodes.settle(nodes.call(standby, 'update', 'sys/seal'))).status, 204);
  assert.equal(standby.state, 'sealed');
  assert.equal((await nodes.settle(nodes.ask(standby, 'update', 'sys/seal', {}, ''))).status, 503);
  for (const node of [active, standby]) {
    await nodes.unseal(node);
    assert.equal(await get(node, 'k'), '1');
  }
  await nodes.close();
});

test('a node that seals itself after a failed role change releases the lease', async (t) => {
  const { nodes, active, others, put, get } = await cluster();
  await put(active, 'k', '1');
  t.mock.method(active.vault.core.audit, 'start', () => Promise.reject(new Error('no audit device opens')));
  const enabled = await nodes.settle(nodes.ask(active, 'update', 'sys/replication/dr/primary/enable'));
  assert.ok(enabled.status >= 500, `${enabled.status}`);
  await nodes.until('another is active', () => others.some((node) => node === nodes.active()));
  assert.equal(active.state, 'sealed');
  assert.equal(await get(others[0], 'k'), '1');
  await nodes.close();
});

test('the only node of a cluster is active again right after a step-down', async () => {
  const { nodes, active, put, get } = await cluster(1);
  await put(active, 'k', '1');
  assert.equal((await nodes.settle(nodes.call(active, 'update', 'sys/step-down'))).status, 204);
  assert.ok((await nodes.until('it is active', () => nodes.active() !== undefined)) <= 500);
  assert.equal(await get(active, 'k'), '1');
  await nodes.close();
});

test('commits lost in a database failover are restored by the node that wrote them', async () => {
  const { nodes, active, others, put, get } = await cluster();
  for (let i = 0; i < 3; i++) await put(active, `k${i}`, 'kept');
  const replica = nodes.disk.clone();
  for (let i = 0; i < 3; i++) await put(active, `k${i}`, 'lost and found');
  const { counter } = active.vault.core.barrier.ledger.epochs().at(-1) ?? { counter: 0 };
  nodes.disk = replica;
  await put(others[0], 'later', '1');
  for (let i = 0; i < 3; i++) assert.equal(await get(others[1], `k${i}`), 'lost and found');
  const writer = nodes.active() as Node;
  assert.equal(writer, active);
  assert.equal(writer.vault.core.barrier.ledger.epochs().at(-1)?.counter, counter + 1);
  assert.ok(active.log.lines.some(({ message }) => /lacks the last WAL entries/.test(message)));
  const { corrupted } = await writer.vault.core.barrier.ledger.verify();
  assert.deepEqual(corrupted, []);
  await nodes.close();
});

test('after an outage of the database the node that wrote last gets the lease, even if others reconnect first', async () => {
  const { nodes, active, others, put, get } = await cluster();
  const pass = (ms: number) => nodes.settle(nodes.env.timers.sleep(ms));
  await pass(500);
  const replica = nodes.disk.clone();
  await put(active, 'k', 'only the writer knows');
  nodes.disk = replica;
  for (const { name } of nodes.nodes) nodes.leases.cut.add(name);
  await pass(5000);
  for (const { name } of others) nodes.leases.cut.delete(name);
  await pass(1500);
  nodes.leases.cut.clear();
  await nodes.until('a node is active', () => nodes.active() !== undefined);
  assert.equal(nodes.active()?.name, active.name);
  assert.equal(await get(others[0], 'k'), 'only the writer knows');
  await nodes.close();
});

test('a read notices that the database went back, though nothing else is written', async () => {
  const { nodes, active, others, put, get } = await cluster();
  await put(active, 'k', 'kept');
  const replica = nodes.disk.clone();
  await put(active, 'k', 'lost and found');
  // A pooler keeps its connections to the nodes, so that only the data shows the change.
  nodes.disk = replica;
  assert.equal(await get(others[0], 'k'), 'lost and found');
  await put(others[1], 'k', 'new');
  assert.equal(await get(active, 'k'), 'new');
  await nodes.close();
});
