import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '../base/testing/env.ts';
import { openFolderEngine } from '../ledger/folder/testing/store.ts';
import { openLedger } from '../ledger/open.ts';
import type { Json } from '../logical/request.ts';
import { MemoryNetwork } from '../replication/testing/memory-network.ts';
import { sealsOf, TestKeyService } from '../seal/testing/key-service.ts';
import type { Node } from '../testing/several-nodes.ts';
import { addressOf, errorsOf, logOf, RaftNodes } from './testing/raft-nodes.ts';

async function withSecret(raft: RaftNodes): Promise<Node> {
  const a = await raft.startLone('a');
  await raft.write(a, 'cubbyhole/first', { value: 'kept' });
  return a;
}

async function assertKept(raft: RaftNodes, node: Node, path = 'cubbyhole/first', why = path): Promise<void> {
  assert.deepEqual((await raft.read(node, path)).json['data'], { value: 'kept' }, why);
}

async function restartAll(raft: RaftNodes): Promise<readonly Node[]> {
  const names = raft.nodes.map(({ name }) => name);
  for (const node of [...raft.nodes]) raft.kill(node);
  for (const name of names) await raft.submitKeys(await raft.start(name));
  await raft.until('one is active', () => raft.active() !== undefined);
  return [...raft.nodes];
}

async function assertIntact(raft: RaftNodes): Promise<void> {
  const { ledger } = (raft.active() as Node).vault.core.barrier;
  assert.deepEqual((await raft.settle(ledger.verify())).corrupted, []);
  for (const node of raft.nodes) await assertKept(raft, node);
}

test('a node whose Merkle index is in pages serves after its conversion, a rotation and a restart', async () => {
  const raft = new RaftNodes();
  const a = await withSecret(raft);
  await raft.settle(a.vault.core.barrier.ledger.compact());
  await raft.startJoined('b', a);
  assert.equal((await raft.write(a, 'sys/rotate')).status, 204);
  await assertIntact(raft);
  for (const node of await restartAll(raft)) assert.deepEqual(logOf(node, /Merkle|damaged/), []);
  await assertIntact(raft);
  await raft.close();
});

test('a cluster whose founding node wrote no index rows, as in 0.2.0, unseals and repairs them', async () => {
  const raft = new RaftNodes();
  const a = await withSecret(raft);
  await raft.write(a, 'cubbyhole/gone', { value: 'deleted' });
  await raft.startJoined('b', a);
  const { stored } = raft.machine('a');
  raft.machine('a').stored = (writes) => writes.filter(({ key }) => !key.includes('/index/'));
  await raft.write(a, 'sys/rotate');
  await raft.write(a, 'cubbyhole/second', { value: 'kept' });
  await raft.settle(raft.call(a, 'delete', 'cubbyhole/gone'));
  raft.machine('a').stored = stored;
  for (const node of await restartAll(raft)) assert.deepEqual(logOf(node, /^error/), []);
  await assertIntact(raft);
  for (const node of await restartAll(raft)) {
    assert.deepEqual(logOf(node, /Merkle/), []);
    await assertKept(raft, node, 'cubbyhole/second');
  }
  await raft.close();
});

test('the node serves during the copy, holds requests at its end, and loses no write', async () => {
  const raft = new RaftNodes();
  const a = await withSecret(raft);
  const writes: Promise<{ readonly status: number }>[] = [];
  let answeredDuringCopy = 0;
  raft.machine('a').onStep = async (step) => {
    if (step !== 'after a commit to the member engine' || logOf(a, /checksums match/).length > 0) return;
    const write = raft.call(a, 'update', `cubbyhole/${writes.length}`, { value: 'kept' });
    writes.push(write);
    if (await Promise.race([write, raft.env.timers.sleep(200)])) answeredDuringCopy += 1;
  };
  const b = await raft.startJoined('b', a);
  assert.ok(answeredDuringCopy > 0 && answeredDuringCopy < writes.length);
  for (const { status } of await raft.settle(Promise.all(writes))) assert.equal(status, 204);
  for (const at of writes.keys()) await assertKept(raft, b, `cubbyhole/${at}`);
  await raft.close();
});

test('afterwards the embedded engine has no data, and no ledger opens in it', async () => {
  const raft = new RaftNodes();
  await raft.startJoined('b', await withSecret(raft));
  await raft.pass(500);
  await raft.close();
  for (const name of ['a', 'b']) {
    const engine = await openFolderEngine(raft.machine(name).disk.crashed(), raft.env);
    assert.deepEqual(await engine.range({ from: 'g/', to: 'g0', limit: 1 }), []);
    await assert.rejects(openLedger(engine, await engine.acquire(), raft.env), /member of a Raft cluster/);
  }
});

for (const victim of ['a', 'b']) {
  test(`a crash of the ${victim === 'a' ? 'converting' : 'joining'} node at any step loses nothing`, async () => {
    const steps: string[] = [];
    for (let crashAt = 1; steps.length === crashAt - 1; crashAt++) {
      const raft = new RaftNodes();
      const seals = sealsOf(new TestKeyService(raft.env).wrapper());
      raft.machine('a').seals = seals;
      Object.assign(raft.machine('b'), { seals, retryJoin: ['a'] });
      await withSecret(raft);
      await raft.start('b');
      let count = 0;
      raft.machine(victim).onStep = (step) => {
        if (++count !== crashAt) return;
        steps.push(step);
        raft.kill(raft.nodes.find(({ name }) => name === victim) as Node);
      };
      const isFormed = () =>
        raft.machine('a').member?.raft.voters().length === 2 && raft.active() !== undefined;
      await raft.until('it crashes or ends', () => count >= crashAt || isFormed());
      raft.machine(victim).onStep = () => undefined;
      if (count >= crashAt) await raft.start(victim);
      await raft.until(
        'the cluster forms',
        () => isFormed() && raft.nodes.every(({ state }) => /active|standby/.test(state)),
      );
      for (const node of raft.nodes) await assertKept(raft, node, 'cubbyhole/first', steps.at(-1));
      await raft.close();
    }
    assert.ok(
      steps.includes(victim === 'a' ? 'after the admission' : 'after starting the member'),
      steps.join(),
    );
  });
}

test('a copy that differs is discarded, and the node goes on alone without an unseal', async () => {
  const raft = new RaftNodes();
  const a = await withSecret(raft);
  const machine = raft.machine('a');
  const { stored } = machine;
  machine.stored = (writes) => writes.filter(({ key }) => !key.endsWith('/first'));
  const b = await raft.start('b');
  await raft.join(b, a);
  const unsealing = raft.submitKeys(b);
  await raft.until('it fails', () => logOf(a, /^error: could not convert.*Merkle root/).length === 1);
  assert.equal(machine.member, undefined);
  machine.stored = stored;
  await assertKept(raft, a);
  assert.equal((await unsealing).json['sealed'], false, 'the next attempt succeeds');
  await assertKept(raft, b);
  await raft.close();
});

test('a store that is too large for a cluster is refused before anything changes', async () => {
  const raft = new RaftNodes();
  raft.machine('a').clusterBytesMax = 1000;
  const a = await withSecret(raft);
  raft.machine('a').onStep = (step) => assert.fail(step);
  const b = await raft.start('b');
  await raft.join(b, a);
  assert.match(errorsOf(await raft.submitKeys(b)), /^500 .*holds at most 0 MiB/);
  await assertKept(raft, a);
  raft.machine('a').onStep = () => undefined;
  await raft.close();
});

test('a disk without room for the second copy is named before anything changes', async () => {
  const raft = new RaftNodes();
  const a = await withSecret(raft);
  Object.assign(raft.machine('a'), { freeBytes: 1000, onStep: (step: string) => assert.fail(step) });
  const b = await raft.start('b');
  await raft.join(b, a);
  assert.match(errorsOf(await raft.submitKeys(b)), /^500 .*needs about 1 MiB .* has 0 MiB free/);
  await assertKept(raft, a);
  raft.machine('a').onStep = () => undefined;
  await raft.close();
});

test('a node without a node_id keeps the ID that it reported, and a new one generates its own', async () => {
  const raft = new RaftNodes();
  raft.kill(await withSecret(raft));
  for (const name of ['a', 'b']) raft.machine(name).nodeId = undefined;
  const a = await raft.start('a');
  const { json } = await raft.submitKeys(a);
  await raft.startJoined('b', a);
  assert.match(String(raft.machine('b').nodeId), /^[0-9a-f-]{36}$/);
  assert.deepEqual(raft.machine('a').member?.raft.ids(), [json['cluster_id'], raft.machine('b').nodeId]);
  await raft.close();
});

test('a DR primary and its secondary are converted, and keep replicating', async () => {
  const env = testEnv();
  const network = new MemoryNetwork(env.timers);
  const raft: RaftNodes = new RaftNodes(env, {
    network: (address) => network.at(address),
    unwrapAtPrimary: async ({ token }) =>
      (await raft.call(a, 'update', 'sys/wrapping/unwrap', {}, token)).json['data'] as Json,
  });
  const a = await withSecret(raft);
  const { keys, token } = raft;
  await raft.write(a, 'sys/replication/dr/primary/enable');
  const { json } = await raft.write(a, 'sys/replication/dr/primary/secondary-token', { id: 'x' });
  const x = await raft.startLone('x');
  const activation = { token: (json['wrap_info'] as Json)['token'], primary_api_addr: addressOf('a') };
  assert.equal((await raft.write(x, 'sys/replication/dr/secondary/enable', activation)).status, 200);
  Object.assign(raft, { keys, token });
  const rootOf = ({ vault }: Node) => vault.core.barrier.ledger.head().root;
  await raft.until('it has synced', () => rootOf(x) === rootOf(a));
  const others = [await raft.startJoined('b', a), await raft.startJoined('y', x)];
  await raft.write(a, 'cubbyhole/second', { value: 'kept' });
  await raft.until('all have the write', () => [x, ...others].every((node) => rootOf(node) === rootOf(a)));
  assert.deepEqual([a.vault.core.replication.drMode(), x.state], ['primary', 'dr-secondary']);
  await raft.close();
});
