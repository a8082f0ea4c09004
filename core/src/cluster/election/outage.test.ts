import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LEASE_MS } from '../../base/limits.ts';
import { isRefusal } from '../../base/testing/refusal.ts';
import type { HttpResult } from '../../requests/kernel/answer.ts';
import { type Node, SeveralNodes } from '../../testing/several-nodes.ts';
import { DATABASE_UNREACHABLE } from './database-monitor.ts';

async function cluster() {
  const nodes = new SeveralNodes();
  await nodes.begin(3);
  const active = nodes.active() as Node;
  const others = nodes.nodes.filter((node) => node !== active) as [Node, Node];
  return { nodes, active, others };
}

const said = ({ log }: Node) => log.lines.map(({ level, message }) => `${level}: ${message}`);

test('during a database outage every node reports it, and answers status requests from memory', async () => {
  const { nodes, active, others } = await cluster();
  const before = await nodes.settle(nodes.ask(active, 'read', 'sys/seal-status'));
  for (const { name } of nodes.nodes) nodes.leases.cut.add(name);
  await nodes.until('all know', async () =>
    nodes.nodes.every((node) => said(node).some((line) => /^warn: .* cannot reach its database/.test(line))),
  );
  await nodes.until('nobody is active', () => nodes.active() === undefined);
  for (const node of nodes.nodes) {
    const where = node.vault.elsewhere?.({
      method: 'GET',
      path: 'cubbyhole/k',
      noForwarding: false,
      refused: true,
    });
    await assert.rejects(async () => where, isRefusal(503, DATABASE_UNREACHABLE));
    const seal = await nodes.ask(node, 'read', 'sys/seal-status');
    assert.deepEqual([seal.status, seal.json['sealed'], seal.json['n']], [200, false, before.json['n']]);
    assert.equal(seal.json['storage_problem'], DATABASE_UNREACHABLE);
    assert.equal((await nodes.ask(node, 'read', 'sys/health')).status, 503);
    for (const path of ['sys/seal', 'sys/unseal']) {
      const refused = await nodes.ask(node, 'update', path, { key: nodes.keys[0] });
      assert.deepEqual([refused.status, refused.json['errors']], [503, [DATABASE_UNREACHABLE]]);
    }
    const leader = await nodes.ask(node, 'read', 'sys/leader');
    assert.deepEqual([leader.status, leader.json['leader_address']], [200, '']);
    assert.ok(
      !said(node).some((line) => /warn: failed to read the cluster state/.test(line)),
      said(node).join('\n'),
    );
  }
  assert.ok(said(active).some((line) => /^warn: this node is no longer active/.test(line)));
  nodes.leases.cut.clear();
  await nodes.until('a node is active', () => nodes.active() !== undefined);
  const health = await nodes.settle(nodes.ask(nodes.active() as Node, 'read', 'sys/health'));
  assert.deepEqual([health.status, health.json['storage_problem']], [200, undefined]);
  await nodes.until('the others know', () =>
    others.every((node) => said(node).some((line) => /database connection is restored/.test(line))),
  );
  await nodes.close();
});

test('a standby that alone has lost the database still forwards to the active node', async () => {
  const { nodes, others } = await cluster();
  const [alone] = others;
  await nodes.settle(nodes.call(alone, 'update', 'cubbyhole/k', { value: '0' }));
  nodes.leases.cut.add(alone.name);
  await nodes.until('it knows', () => said(alone).some((line) => /cannot reach its database/.test(line)));
  const written = await nodes.settle(nodes.call(alone, 'update', 'cubbyhole/k', { value: '1' }));
  assert.equal(written.status, 204);
  await nodes.close();
});

test('a standby logs the active node, and each change of it', async () => {
  const { nodes, active, others } = await cluster();
  const named = ({ log }: Node) =>
    log.lines.filter(({ message }) => /another node is active/.test(message)).map((line) => line.fields);
  await nodes.until('both named it', () => others.every((node) => named(node).length === 1));
  assert.equal(named(others[0])[0]?.['hostname'], active.name);
  active.pause();
  await nodes.until('another is active', () =>
    others.some((node) => node.vault.forwardedBy?.() !== undefined),
  );
  const next = others.find((node) => node.vault.forwardedBy?.() !== undefined) as Node;
  const last = others.find((node) => node !== next) as Node;
  await nodes.until('the third names it', () => named(last).at(-1)?.['hostname'] === next.name);
  active.resume();
  await nodes.until('so does the one before', () => named(active).at(-1)?.['hostname'] === next.name);
  await nodes.close();
});

test('ha-status shows which nodes are sealed, and a step-down names its node', async () => {
  const { nodes, active, others } = await cluster();
  assert.equal((await nodes.settle(nodes.ask(others[0], 'update', 'sys/seal'))).status, 204);
  assert.ok(said(others[0]).includes('info: operation on a standby node'), said(others[0]).join('\n'));
  await nodes.env.clock.advance(LEASE_MS);
  await nodes.until('the others hear of it', async () => {
    const status = await nodes.settle(nodes.call(active, 'read', 'sys/ha-status'));
    const rows = (status.json['data'] as { nodes: { hostname: string; sealed: boolean }[] }).nodes;
    const sealed = rows.filter((row) => row.sealed).map((row) => row.hostname);
    return sealed.length === 1 && sealed[0] === others[0].name;
  });
  const answers: HttpResult[] = [];
  const { handle } = active.vault;
  active.vault.handle = async (request) => {
    const answer = await handle(request);
    answers.push(answer);
    return answer;
  };
  assert.equal((await nodes.settle(nodes.call(others[1], 'update', 'sys/step-down'))).status, 204);
  assert.equal(answers.at(-1)?.headers['x-holdfast-node'], `https://${active.name}.test:8200`);
  await nodes.close();
});
