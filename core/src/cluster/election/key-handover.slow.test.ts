/** A new root key and the nodes on a shared storage. `raft/root-key.test.ts` has what is particular to Raft. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { type Bytes, concat, toHex } from '../../base/bytes.ts';
import { sealTo } from '../../base/sealed-box.ts';
import { testEnv } from '../../base/testing/env.ts';
import type { Json } from '../../model/logical/request.ts';
import { createBarrier } from '../../storage/barrier/aes-gcm-barrier.ts';
import { HANDOVER_KEY } from '../../storage/barrier/barrier.ts';
import { memoryEngine } from '../../storage/engine/memory.ts';
import { openLedger } from '../../storage/ledger/open.ts';
import { sealsOf, TestKeyService } from '../../storage/seal/testing/key-service.ts';
import { type Node, SeveralNodes } from '../../testing/several-nodes.ts';
import { KeyHandover } from './key-handover.ts';

const ROTATE = 'sys/rotate/root';
const INFO = { id: 'x', hostname: 'x', apiAddress: '', clusterAddress: '', version: '' };

const keyIdOf = ({ vault }: Node) => vault.core.barrier.rootKeyInfo().id;
const wasSealed = ({ log }: Node) => log.lines.some(({ message }) => message === 'vault is sealed');

async function setUp(t: TestContext, { isAuto = false, performanceStandby = false } = {}) {
  const env = testEnv();
  const settings = sealsOf(new TestKeyService(env).wrapper());
  const cluster = new SeveralNodes({
    env,
    config: { performanceStandby },
    ...(isAuto && { seals: () => settings }),
  });
  if (performanceStandby) cluster.workers = { count: 1 };
  t.after(() => cluster.close());
  await cluster.begin(2);
  const active = cluster.active();
  const standby = cluster.nodes.find((node) => node !== active);
  assert.ok(active && standby);
  const write = async (node: Node, path: string, body: Json = {}) => {
    const { status, json } = await cluster.settle(cluster.call(node, 'update', path, body));
    assert.ok(status < 300, `${path}: ${status} ${JSON.stringify(json)}`);
    return json;
  };
  const pass = (ms: number) => cluster.settle(env.timers.sleep(ms));
  const stored = async () =>
    (await active.vault.core.barrier.ledger.begin().get(HANDOVER_KEY)) ?? assert.fail();
  await pass(1500);
  return { cluster, active, standby, write, pass, stored };
}

/** A process outside the cluster that has `rootKey`. */
async function outsider(rootKey: Bytes): Promise<KeyHandover> {
  const [env, engine] = [testEnv(), memoryEngine()];
  const barrier = createBarrier(await openLedger(engine, await engine.acquire(), env), env);
  await barrier.initialize(rootKey, async () => undefined);
  return new KeyHandover({ env, barrier: () => barrier, members: async () => [] });
}

test('a standby node takes over at once after a rotation and after a rekey, with a new certificate', async (t) => {
  const { cluster, active, standby, write } = await setUp(t);
  const certificate = () => toHex(cluster.active()?.vault.forwardedBy?.()?.authority ?? assert.fail());
  const seen = [keyIdOf(active), certificate()];
  await write(standby, ROTATE);
  await write(active, 'sys/step-down');
  await write(active, 'cubbyhole/a', { value: 1 });
  assert.equal(cluster.active(), standby);
  seen.push(keyIdOf(active), certificate());

  const { nonce } = await write(active, 'sys/rekey/init', { secret_shares: 1, secret_threshold: 1 });
  await write(active, 'sys/rekey/update', { nonce, key: cluster.keys[0] });
  standby.pause();
  await cluster.until('the first is active again', () => cluster.active() === active);
  seen.push(keyIdOf(active), certificate());
  assert.equal(new Set(seen).size, 6);
  assert.deepEqual(cluster.nodes.filter(wasSealed), []);
});

test('the active node replaces the certificate once, and forwarding continues', async (t) => {
  const { active, standby, write, pass } = await setUp(t);
  const seen = new Set([active.vault.forwardedBy?.()]);
  await write(active, ROTATE);
  for (let value = 0; value < 8 || seen.size === 1; value++) {
    assert.ok(value < 200);
    await write(standby, 'cubbyhole/a', { value });
    seen.add(active.vault.forwardedBy?.());
    await pass(500);
  }
  await write(standby, 'cubbyhole/a', { value: 'last' });
  assert.equal(seen.size, 2);
});

test('a paused active node gets the last of the keys that its successor installs', async (t) => {
  const { cluster, active, standby, write } = await setUp(t);
  active.pause();
  await cluster.until('the other is active', () => cluster.active() === standby);
  for (let count = 0; count < 3; count++) await write(standby, ROTATE);
  active.resume();
  await write(active, 'cubbyhole/a', { value: 1 });
  assert.deepEqual([active.state, keyIdOf(active)], ['standby', keyIdOf(standby)]);
});

for (const isAuto of [false, true]) {
  test(`a node that was cut off for long ${isAuto ? 'unseals itself' : 'asks for the unseal keys'}`, async (t) => {
    const { cluster, active, standby, write, pass } = await setUp(t, { isAuto });
    cluster.leases.cut.add(standby.name);
    await write(active, ROTATE);
    await pass(61_000);
    await write(active, ROTATE);
    cluster.leases.cut.clear();
    await cluster.until('it has sealed', () => wasSealed(standby));
    if (!isAuto) {
      const { json } = await cluster.ask(standby, 'read', 'sys/seal-status');
      assert.match(String(json['seal_reason']), /root key was replaced while this node was out of contact/);
      await cluster.unseal(standby);
    }
    await cluster.until('it is a standby', () => standby.state === 'standby');
    assert.equal(keyIdOf(standby), keyIdOf(active));
  });
}

test('a node has a new key pair right after each unseal, and gets nothing while it is sealed', async (t) => {
  const { cluster, active, standby, write, pass, stored } = await setUp(t);
  await write(active, ROTATE);
  const ticket = async () =>
    (await active.vault.core.ha.members()).find(({ id }) => id === standby.name)?.keyTicket?.slice(0, 40);
  const [before, { length }] = [await ticket(), await stored()];
  await cluster.settle(standby.vault.core.seal.seal());
  await cluster.unseal(standby);
  await write(active, ROTATE);
  assert.notEqual(await ticket(), before);
  await pass(2000);
  assert.equal(keyIdOf(standby), keyIdOf(active));
  await cluster.settle(standby.vault.core.seal.seal());
  await pass(2000);
  await write(active, ROTATE);
  assert.ok((await stored()).length < length);
});

test('a heartbeat earns the next root key only with the present one', async (t) => {
  const { cluster, active, write, stored } = await setUp(t);
  const { barrier, ha } = active.vault.core;
  const retired = barrier.rootKey();
  await write(active, ROTATE);
  const others = await Promise.all(
    [new Uint8Array(32), retired, barrier.rootKey()].map((key) => outsider(key)),
  );
  const features = (await ha.members())[0]?.features ?? [];
  for (const [n, keyTicket = ''] of [...others.map((other) => other.ticket()), '?', 'AAAA'].entries())
    await cluster.leases.of('x').echo({ ...INFO, id: `x${n}`, features, keyTicket });
  await write(active, ROTATE);
  const entry = await stored();
  assert.deepEqual(
    others.map((other) => other.open(entry)),
    [undefined, undefined, barrier.rootKey()],
  );
});

test('a node takes no key from a box that lacks its secret, or is damaged', async () => {
  const { crypto, entropy } = testEnv();
  const node = await outsider(entropy.bytes(32));
  const next = entropy.bytes(32);
  const { value } = await node.entryFor(next);
  assert.deepEqual(node.open(value), next);
  const forged = sealTo(crypto, value.slice(1, 33), 'key handover', entropy.bytes(64));
  for (const box of [forged, forged.slice().fill(0, 1), forged.slice(1)])
    assert.equal(node.open(concat(value.slice(0, 97), box)), undefined);
  node.forget();
  assert.equal(node.open(value), undefined);
});

test('a performance standby and the request workers answer every read with the last write', async (t) => {
  const { cluster, active, standby, write, pass } = await setUp(t, { performanceStandby: true });
  await write(active, 'sys/mounts/kv', { type: 'kv' });
  const readBack = async (value: number) => {
    await write(active, 'kv/a', { value });
    const { json, by } = await cluster.settle(cluster.call(standby, 'read', 'kv/a'));
    assert.deepEqual(json['data'], { value });
    await pass(300);
    return by;
  };
  for (let value = 0; value < 12; value++) {
    if (value === 1 || value === 2) await write(standby, ROTATE);
    await readBack(value);
  }
  assert.equal(await readBack(12), standby.name);
  for (const { log, workers } of cluster.nodes) {
    assert.ok(workers?.pool.isServing());
    assert.deepEqual(
      log.lines.filter(({ level }) => level === 'warn' || level === 'error'),
      [],
    );
  }
});
