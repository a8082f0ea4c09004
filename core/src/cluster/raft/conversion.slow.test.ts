import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Json } from '../../model/logical/request.ts';
import { sealsOf, TestKeyService } from '../../storage/seal/testing/key-service.ts';
import { addressOf, linkedRaftNodes, logOf, RaftNodes } from '../../testing/raft-nodes.ts';
import type { Node } from '../../testing/several-nodes.ts';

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

test('the node serves while its member starts, holds requests at the commit, and loses no write', async () => {
  const raft = new RaftNodes();
  const a = await withSecret(raft);
  const machine = raft.machine('a');
  const writes: Promise<{ readonly status: number }>[] = [];
  const probe = async () => {
    machine.onStep = () => undefined;
    const write = raft.call(a, 'update', `cubbyhole/${writes.length}`, { value: 'kept' });
    writes.push(write);
    answered.push((await Promise.race([write, raft.env.timers.sleep(200)])) !== undefined);
  };
  const answered: boolean[] = [];
  machine.onStep = async (step) => {
    if (step !== 'after founding the cluster') return;
    await probe();
    machine.onStep = () => (a.state === 'active' ? undefined : probe());
  };
  const b = await raft.startJoined('b', a);
  assert.deepEqual(answered, [true, false]);
  for (const { status } of await raft.settle(Promise.all(writes))) assert.equal(status, 204);
  for (const at of writes.keys()) await assertKept(raft, b, `cubbyhole/${at}`);
  await raft.close();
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

test('a member that fails to start is discarded, and the node continues alone without an unseal', async () => {
  const raft = new RaftNodes();
  const a = await withSecret(raft);
  const machine = raft.machine('a');
  machine.onStep = (step) => assert.notEqual(step, 'after founding the cluster', 'etcd has exited');
  const b = await raft.start('b');
  await raft.join(b, a);
  const unsealing = raft.submitKeys(b);
  await raft.until('it fails', () => logOf(a, /^error: could not convert.*etcd has exited/).length === 1);
  assert.equal(machine.member, undefined);
  machine.onStep = () => undefined;
  await assertKept(raft, a);
  assert.equal((await unsealing).json['sealed'], false, 'the next attempt succeeds');
  await assertKept(raft, b);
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
  const { raft } = linkedRaftNodes((): Node => a);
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

test('the initial sync between two Raft clusters goes by files, and reaches every member', async () => {
  const { raft } = linkedRaftNodes((): Node => a);
  const a = await withSecret(raft);
  await raft.startJoined('b', a);
  await raft.write(a, 'sys/replication/dr/primary/enable');
  const { json } = await raft.write(a, 'sys/replication/dr/primary/secondary-token', { id: 'x' });
  const x = await raft.startLone('x');
  const y = await raft.startJoined('y', x);
  const activation = { token: (json['wrap_info'] as Json)['token'], primary_api_addr: addressOf('a') };
  assert.equal((await raft.write(x, 'sys/replication/dr/secondary/enable', activation)).status, 200);
  const rootOf = ({ vault }: Node) => vault.core.barrier.ledger.head().root;
  await raft.until('both have the data', () => [x, y].every((node) => rootOf(node) === rootOf(a)));
  assert.equal(logOf(a, /sending a checkpoint/).length, 1);
  assert.deepEqual(logOf(x, /could not finish the initial sync/), []);
  assert.equal(x.vault.core.barrier.ledger.inbox, undefined);
  await raft.close();
});
