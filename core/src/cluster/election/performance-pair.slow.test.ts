/** Performance replication between two clusters of two nodes each. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '../../base/testing/env.ts';
import type { Json } from '../../model/logical/request.ts';
import { MemoryNetwork } from '../../replication/testing/memory-network.ts';
import { sealsOf, TestKeyService } from '../../storage/seal/testing/key-service.ts';
import { type Node, SeveralNodes } from '../../testing/several-nodes.ts';
import { PERFORMANCE } from '../../testing/sites.ts';

function activeOf(cluster: SeveralNodes): Node {
  return cluster.active() ?? assert.fail('no node is active');
}

async function write(cluster: SeveralNodes, path: string, body: Json = {}): Promise<Json> {
  const { status, json } = await cluster.settle(cluster.call(activeOf(cluster), 'update', path, body));
  assert.ok(status < 300, `${path}: ${status} ${JSON.stringify(json)}`);
  return json;
}

async function takeOver(cluster: SeveralNodes): Promise<void> {
  const before = activeOf(cluster);
  await cluster.settle(before.vault.core.stepDown());
  await cluster.until('another node is active', () => ![undefined, before].includes(cluster.active()));
}

for (const kind of ['Shamir', 'auto'] as const) {
  test(`${kind} seal: the standby node of a new secondary opens with the primary's keys, and takeovers keep the link through a rotation`, async () => {
    const env = testEnv();
    const links = new MemoryNetwork(env.timers);
    const network = (address: string) => links.at(address);
    const settings = sealsOf(new TestKeyService(env).wrapper());
    const a = new SeveralNodes({ env, network, prefix: 'a' });
    const b = new SeveralNodes({
      env,
      network,
      prefix: 'b',
      ...(kind === 'auto' && { seals: () => settings }),
      unwrapAtPrimary: async ({ token }) =>
        (await a.ask(activeOf(a), 'update', 'sys/wrapping/unwrap', {}, token)).json['data'] as Json,
    });
    for (const cluster of [a, b]) await cluster.begin(2);
    const inStep = async (policy: string) => {
      await write(a, `sys/policies/acl/${policy}`, { policy: 'path "x" { capabilities = ["read"] }' });
      await b.until(`${policy} arrives`, async () => {
        const [from, to] = await Promise.all(
          [a, b].map((each) => each.active()?.vault.core.replication.performance.status()),
        );
        return from?.mode === 'primary' && to?.mode === 'secondary' && to.merkle_root === from.merkle_root;
      });
    };
    await write(a, `${PERFORMANCE}/primary/enable`);
    const { token } = (await write(a, `${PERFORMANCE}/primary/secondary-token`, { id: 'b' }))[
      'wrap_info'
    ] as Json;

    // The node that begins the initial sync loses its link, and the other one finishes it.
    const first = activeOf(b);
    first.vault.core.barrier.ledger.onChange(() => {
      for (const { name } of a.nodes) links.cut(`${name}.test:8201`, `${first.name}.test:8201`);
    });
    await write(b, `${PERFORMANCE}/secondary/enable`, { token });
    await takeOver(b);
    await inStep('joined');
    for (const { name } of a.nodes) links.heal(`${name}.test:8201`, `${first.name}.test:8201`);
    b.keys = a.keys;
    if (kind === 'Shamir') {
      await b.until('the standby node seals', () => first.state === 'sealed');
      await b.unseal(first);
    }
    const keyOf = ({ vault }: typeof first) => vault.core.barrier.rootKeyInfo().id;
    await b.until(
      'it is a standby with the new key',
      () => first.state === 'standby' && keyOf(first) === keyOf(activeOf(b)),
    );

    await write(a, 'sys/rotate');
    await write(a, 'sys/rotate/root');
    await takeOver(a);
    await inStep('after-a');
    await takeOver(b);
    await inStep('after-b');
    for (const cluster of [a, b]) await cluster.close();
  });
}
