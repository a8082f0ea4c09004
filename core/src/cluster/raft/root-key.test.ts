/** A new root key and the members of a Raft cluster, whose disks may be stale. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { untilIdle } from '../../base/testing/env.ts';
import { HANDOVER_KEY } from '../../storage/barrier/barrier.ts';
import { sealsOf, TestKeyService } from '../../storage/seal/testing/key-service.ts';
import { errorsOf, logOf, newShares, RaftNodes } from '../../testing/raft-nodes.ts';
import type { Node } from '../../testing/several-nodes.ts';

const keyIdOf = ({ vault: { core } }: Node) =>
  core.barrier.sealed() ? 'sealed' : core.barrier.rootKeyInfo().id;

async function setUp(t: TestContext, isAuto = false) {
  const raft = new RaftNodes();
  const kms = new TestKeyService(raft.env);
  if (isAuto) for (const name of 'abcd') raft.machine(name).seals = sealsOf(kms.wrapper());
  t.after(() => raft.close());
  const a = await raft.startLone('a');
  const [b, c] = [await raft.startJoined('b', a), await raft.startJoined('c', a)];
  await raft.until('all vote', () => raft.machine('a').member?.raft.voters().length === 3);
  const rotate = async (node = a) =>
    assert.equal(errorsOf(await raft.write(node, 'sys/rotate/root')), '204 undefined');
  const rekey = async () => {
    raft.keys = await newShares(raft, a, isAuto ? 'sys/rekey-recovery-key' : 'sys/rekey');
  };
  const allHave = (id: string) =>
    raft.until(
      'all have the root key',
      () => raft.nodes.every((node) => keyIdOf(node) === id) && raft.active() !== undefined,
    );
  return { raft, kms, a, b, c, rotate, rekey, allHave };
}

for (const isAuto of [false, true]) {
  const seal = isAuto ? 'auto seal' : 'Shamir seal';

  test(`${seal}: a partitioned member stays unsealed, and a stale one opens after a full restart`, async (t) => {
    const { raft, a, b, c, rotate, rekey, allHave } = await setUp(t, isAuto);
    raft.machine('b').hasQuorum = false;
    await rotate();
    await rekey();
    raft.machine('b').hasQuorum = true;
    await allHave(keyIdOf(a));
    assert.deepEqual(logOf(b, /vault is sealed/), []);

    raft.kill(c);
    await rekey();
    await rotate();
    await raft.write(b, 'cubbyhole/a', { value: 1 });
    const id = keyIdOf(a);
    for (const node of [a, b]) raft.kill(node);
    raft.machine('c').hasQuorum = false;
    const stale = await raft.start('c');
    if (isAuto) await raft.until('it holds its old key', () => stale.state === 'standby');
    else
      assert.match(errorsOf(await raft.submitKeys(stale)), /^400 .*has not caught up with its Raft cluster/);
    for (const name of 'ab') await raft.start(name);
    raft.machine('c').hasQuorum = true;
    if (!isAuto) for (const node of raft.nodes) await raft.submitKeys(node);
    await allHave(id);
    assert.deepEqual((await raft.read(stale, 'cubbyhole/a')).json['data'], { value: 1 });
    assert.deepEqual(logOf(stale, /unseal this node again/), []);
  });

  test(`${seal}: a join continues when the root key is rotated between its challenge and its response`, async (t) => {
    const { raft, a, allHave } = await setUp(t, isAuto);
    const before = keyIdOf(a);
    raft.intercept = async (request, send) => {
      if (request.path.endsWith('answer') && keyIdOf(a) === before)
        await raft.call(a, 'update', 'sys/rotate/root');
      return send(request);
    };
    await raft.startJoined('d', a);
    assert.notEqual(keyIdOf(a), before);
    await allHave(keyIdOf(a));
  });
}

test('shares that were submitted to a stale member count after a rotation, and not after a rekey', async (t) => {
  const { raft, a, c, rotate, rekey } = await setUp(t);
  const { keys } = raft;
  const returnAfter = async (node: Node, change: () => Promise<void>) => {
    raft.kill(node);
    await change();
    raft.machine('c').hasQuorum = false;
    const stale = await raft.start('c');
    for (const key of keys) await raft.write(stale, 'sys/unseal', { key });
    raft.machine('c').hasQuorum = true;
    await raft.pass(3000);
    await rotate();
    await raft.pass(3000);
    return stale;
  };
  const again = await returnAfter(c, rotate);
  assert.equal(keyIdOf(again), keyIdOf(a));
  assert.equal((await returnAfter(again, rekey)).state, 'sealed');
});

test('recovery keys open a stale member while the key service is down', async (t) => {
  const { raft, kms, a, c, rotate, allHave } = await setUp(t, true);
  raft.kill(c);
  await rotate();
  kms.state = 'unreachable';
  raft.machine('c').hasQuorum = false;
  const stale = await raft.start('c');
  for (const key of raft.keys) await raft.write(stale, 'sys/unseal', { key, recover: true });
  raft.machine('c').hasQuorum = true;
  await allHave(keyIdOf(a));
});

test('the others continue without an unseal, at whichever call of a rotation the active node dies', async (t) => {
  const { raft, allHave } = await setUp(t);
  const outcomes = new Set<boolean>();
  for (let calls = 1, isDone = false; !isDone; calls++) {
    const active = raft.active() ?? assert.fail();
    const [machine, before] = [raft.machine(active.name), keyIdOf(active)];
    let left = calls;
    machine.onMemberCall = () => {
      if (--left === 0) raft.kill(active);
    };
    void raft.ask(active, 'update', 'sys/rotate/root').then(() => {
      isDone = true;
    });
    await untilIdle();
    await raft.until('another is active', () => ![undefined, active].includes(raft.active()));
    const id = keyIdOf(raft.active() ?? assert.fail());
    outcomes.add(id !== before);
    await allHave(id);
    await raft.submitKeys(await raft.start(active.name));
    await allHave(id);
    await raft.pass(1500);
  }
  assert.deepEqual([...outcomes], [false, true]);
});

test('a removed member gets no key, although it still runs and reads the log', async (t) => {
  const { raft, a, c, rotate } = await setUp(t);
  await rotate();
  const size = async () => (await a.vault.core.barrier.ledger.begin().get(HANDOVER_KEY))?.length ?? 0;
  const before = await size();
  await raft.write(a, 'sys/storage/raft/remove-peer', { server_id: 'c' });
  await rotate();
  assert.ok((await size()) < before);
  await raft.until('it is sealed', () => c.state === 'sealed');
});

test('a member that repairs its store during a rekey takes the key from the copy', async (t) => {
  const { raft, a, b, rotate, rekey, allHave } = await setUp(t);
  await raft.write(a, 'cubbyhole/victim', { value: 'kept' });
  // The first scrub passes, and the entry moves from memory into the table.
  await raft.pass(15_000);
  await raft.settle(a.vault.core.barrier.ledger.compact());
  await raft.pass(3000);
  const [victim] = await a.vault.core.barrier.ledger.scan('local/cubbyhole/', 1);
  assert.ok(victim !== undefined);
  const [copying, held] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  raft.machine('b').onCopyCall = () => {
    copying.resolve();
    return held.promise;
  };
  for (const [path, { disk }] of raft.machine('b').disk.tables)
    if (path.endsWith('/data')) disk.rows.set(victim.key, Uint8Array.of(0));
  await assert.rejects(b.vault.core.barrier.read((tx) => tx.get(victim.key)));
  await raft.settle(copying.promise);
  await rekey();
  await rotate();
  held.resolve();
  await raft.pass(5000);
  await allHave(keyIdOf(a));
  assert.ok(await b.vault.core.barrier.read((tx) => tx.get(victim.key)));
});
