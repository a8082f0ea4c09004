/** The active role moves to a fitter node, and to no other. `dr-pair.slow.test.ts` has the routes out of a site. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Fault } from '../../base/refusal.ts';
import { Congested } from '../../model/audit/device.ts';
import { CAUSES } from '../../model/ha/fitness.ts';
import { NoFreeSpace } from '../../storage/engine/engine.ts';
import { logOf, RaftNodes } from '../../testing/raft-nodes.ts';
import { type Node, SeveralNodes } from '../../testing/several-nodes.ts';
import { Sites } from '../../testing/sites.ts';

const full = () => new Fault('no space left on device');
const causesOf = (node: Node) => node.vault.core.fitness?.causes();
const handOvers = ({ nodes }: SeveralNodes) =>
  nodes.flatMap((node) => logOf(node, /another node is fitter/)).length;

/** A write each second. Returns the last status. */
async function write(cluster: SeveralNodes, seconds: number): Promise<number> {
  let status = 0;
  for (let n = 0; n < seconds; n++) {
    await cluster.env.clock.advance(1000);
    await cluster.until('a node is active', () => cluster.active() !== undefined);
    ({ status } = await cluster.settle(
      cluster.ask(cluster.active() as Node, 'update', 'cubbyhole/k', { n }),
    ));
  }
  return status;
}

async function audited(options = {}, cluster = new SeveralNodes()) {
  await cluster.begin();
  for (const node of cluster.nodes) node.audited = [];
  const active = cluster.active() as Node;
  const device = { type: 'file', options: { file_path: 'x', ...options } };
  assert.equal((await cluster.settle(cluster.ask(active, 'update', 'sys/audit/file', device))).status, 204);
  const [second, third] = cluster.nodes.filter((node) => node !== active) as [Node, Node];
  return { cluster, active, second, third };
}

for (const performanceStandby of [false, true]) {
  test(`a node that cannot audit hands over to one that can, and recovers without requests (performance standbys: ${performanceStandby})`, async () => {
    const { cluster, active, second, third } = await audited(
      {},
      new SeveralNodes({ config: { performanceStandby } }),
    );
    active.auditError = full;
    second.audited = undefined;
    assert.equal(await write(cluster, 1), 500);
    await cluster.env.clock.advance(10_000);
    assert.deepEqual(
      [cluster.active()?.name, handOvers(cluster), causesOf(active)],
      [third.name, 1, ['audit']],
    );
    assert.equal((await cluster.settle(cluster.call(active, 'read', 'cubbyhole/k'))).by, third.name);
    active.auditError = () => undefined;
    await cluster.until('it is fit', () => causesOf(active)?.length === 0);
    third.auditError = full;
    assert.equal(await write(cluster, 10), 204);
    assert.equal(cluster.active()?.name, active.name);
    await cluster.close();
  });
}

test('a shared cause moves no role, neither when it begins nor when it ends', async () => {
  const { cluster, active, second, third } = await audited();
  active.auditError = full;
  second.audited = third.audited = undefined;
  await write(cluster, 10);
  assert.match(
    (await active.vault.core.replication.readiness()).summary,
    /no audit device works. No other node of this cluster can take over/,
  );
  [second.audited, third.audited] = [[], []];
  await write(cluster, 3);
  active.auditError = () => undefined;
  assert.deepEqual([await write(cluster, 8), handOvers(cluster)], [204, 0]);
  await cluster.close();
});

test('a cause that only active nodes encounter moves the role to each node only once', async () => {
  const { cluster } = await audited();
  for (const node of cluster.nodes) node.auditError = () => (node.state === 'active' ? full() : undefined);
  await write(cluster, 40);
  assert.equal(handOvers(cluster), 2);
  await cluster.close();
});

test('an entry that is too long, a congested device and a filtered one make no node unfit', async () => {
  for (const [options, auditError] of [
    [{}, (line: string) => (line.includes('cubbyhole') ? new Fault('too long') : undefined)],
    [{}, () => new Congested('too slow')],
    [{ filter: 'mount_type == "cubbyhole"' }, full],
  ] as const) {
    const { cluster, active } = await audited(options);
    active.auditError = auditError;
    assert.deepEqual([await write(cluster, 7), logOf(active, /unfit/)], [500, []]);
    await cluster.close();
  }
});

test('a full database shows in sys/health, moves no role, and recovers without requests', async () => {
  const { cluster, active } = await audited();
  const health = (query = {}) => cluster.settle(cluster.ask(active, 'read', 'sys/health', {}, '', { query }));
  active.commitError = (need) => (need === 'urgent' ? undefined : new NoFreeSpace('full'));
  assert.equal(await write(cluster, 1), 500);
  await cluster.env.clock.advance(10_000);
  const { status, json } = await health();
  assert.deepEqual([status, json['unfit']], [200, { cause: 'storage', ...CAUSES.storage }]);
  assert.equal((await health({ unfitcode: ['503'] })).status, 503);
  active.commitError = () => undefined;
  await cluster.env.clock.advance(2000);
  assert.deepEqual([(await health({ unfitcode: ['503'] })).status, handOvers(cluster)], [200, 0]);
  await cluster.close();
});

test('a node whose commits keep failing gives up the lease', async () => {
  const { cluster, active } = await audited();
  active.commitError = () => new Fault('connection reset');
  assert.equal(await write(cluster, 12), 204);
  await cluster.close();
});

test('a Raft node with a full disk hands over once another voter has free space', async () => {
  const raft = new RaftNodes();
  const a = await raft.startLone('a');
  const b = await raft.startJoined('b', a);
  await raft.startJoined('c', a);
  await raft.until('all vote', () => raft.machine('a').member?.raft.voters().length === 3);
  for (const name of 'abc') raft.machine(name).disk.isFull = true;
  await raft.pass(8000);
  assert.deepEqual([raft.nodes.flatMap(causesOf), raft.active()?.name], [Array(3).fill('storage'), 'a']);
  raft.machine('b').disk.isFull = false;
  await raft.until('b is active', () => raft.active() === b);
  assert.equal(await write(raft, 1), 204);
  for (const name of 'abc') raft.machine(name).disk.isFull = false;
  await raft.close();
});

test('a full disk fails the readiness of a primary, and is a warning on a DR secondary', async () => {
  const { a, b, clock } = await Sites.pair(
    {},
    Object.assign(new Sites(), { layouts: ['embedded'] as const }),
  );
  for (const isFull of [true, false]) {
    for (const { volume } of [a, b]) volume.isFull = isFull;
    await clock.advance(5000);
    for (const [{ vault }, state] of [
      [a, 'stop'],
      [b, 'warn'],
    ] as const) {
      const { checks } = await vault.core.replication.readiness();
      const check = checks.find(({ reason }) => /refuses writes. No other node/.test(reason));
      assert.equal(check?.state, isFull ? state : undefined);
    }
  }
});

test('a node whose audit device hangs becomes a standby, and recovers with the device', async () => {
  const { cluster, active, second, third } = await audited();
  const device = Promise.withResolvers<void>();
  active.auditDelay = second.auditDelay = () => device.promise;
  const waiting = cluster.ask(active, 'update', 'cubbyhole/k', { n: 1 });
  await cluster.env.clock.advance(13_000);
  assert.deepEqual(
    [cluster.active()?.name, causesOf(active), handOvers(cluster)],
    [third.name, ['audit'], 1],
  );
  assert.ok((await cluster.settle(waiting)).status >= 500);
  assert.equal((await cluster.settle(cluster.call(active, 'read', 'cubbyhole/k'))).by, third.name);
  device.resolve();
  await cluster.until('all are fit', () => cluster.nodes.flatMap(causesOf).length === 0);
  await cluster.close();
});

test('a slow audit device with a long queue makes no node unfit, and fails no request', async () => {
  const { cluster, active } = await audited();
  let queue = Promise.resolve();
  active.auditDelay = () => {
    queue = queue.then(() => cluster.env.timers.sleep(4500));
    return queue;
  };
  const reads = [1, 2, 3].map(async () => (await cluster.ask(active, 'read', 'sys/mounts')).status);
  await cluster.env.clock.advance(35_000);
  assert.deepEqual([await Promise.all(reads), logOf(active, /unfit/)], [[200, 200, 200], []]);
  active.auditDelay = undefined;
  await cluster.close();
});

test('a Raft node whose own disk hangs hands over, once another one can read the Raft log', async () => {
  const raft = new RaftNodes();
  const a = await raft.startLone('a');
  for (const name of 'bc') await raft.startJoined(name, a);
  await raft.until('all vote', () => raft.machine('a').member?.raft.voters().length === 3);
  const disk = Promise.withResolvers<void>();
  for (const name of 'bc') raft.machine(name).logStall = disk.promise;
  raft.machine('a').disk.hang = disk.promise;
  void raft.ask(a, 'update', 'cubbyhole/k', { n: 1 });
  await raft.pass(14_000);
  assert.deepEqual([causesOf(a), raft.active() === a], [['commits'], true]);
  for (const name of 'bc') raft.machine(name).logStall = undefined;
  await raft.until('it has resigned', () => raft.active() !== a);
  assert.equal(await write(raft, 1), 204);
  disk.resolve();
  await raft.until('it is fit', () => causesOf(a)?.length === 0);
  await raft.close();
});
