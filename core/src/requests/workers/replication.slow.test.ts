/** Workers on a DR primary, on the clusters of a performance replication set, and on the nodes of a cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RECORD_BYTES_MAX } from '../../base/limits.ts';
import { testEnv, untilIdle } from '../../base/testing/env.ts';
import type { SafetySettings } from '../../replication/dr/safety/settings.ts';
import { snapshotOf } from '../../replication/testing/snapshot.ts';
import { RaftNodes } from '../../testing/raft-nodes.ts';
import { Regions } from '../../testing/regions.ts';
import { restoreOn } from '../../testing/restore.ts';
import { AuditFiles, sitesWithWorkers, statuses, workersOf } from '../../testing/served.ts';
import { type Node, SeveralNodes } from '../../testing/several-nodes.ts';
import { DR, PERFORMANCE, Sites } from '../../testing/sites.ts';
import { INDEX_HEADER } from '../kernel/consistency/index-header.ts';
import { GRANT_RENEW_MS } from './publisher.ts';

async function pair(safety: Partial<SafetySettings> = {}) {
  const made = await Sites.pair(safety, sitesWithWorkers(new Sites()));
  const [one, two] = workersOf(made.a);
  return { ...made, one, two };
}

test('the workers of a primary stop when it is fenced, and those of the promoted cluster begin', async () => {
  const { sites, a, b, one, two, clock } = await pair();
  await one.put('x', 1);
  await two.get('x');
  const [promoted] = workersOf(b);
  assert.equal((await promoted.try('read', 'kv/data/x')).status, 400);
  await sites.part(a, b);
  await sites.settle(b.operate('promote'));
  await clock.advance(GRANT_RENEW_MS);
  assert.equal((await promoted.put('x', 2)).at('data.version'), 2);
  sites.network.heal(a.address, b.address);
  await sites.until('fenced', () => a.vault.core.nodeState() === 'fenced');
  assert.match((await two.try('read', 'kv/data/x')).text('errors'), /fenced/);
});

test('the grant is withdrawn as soon as the ledger is frozen', async () => {
  const { a, one, clock } = await pair();
  await one.put('x', 1);
  void a.vault.core.barrier.ledger.freeze(new Error('about to be fenced'));
  const { served } = one.worker;
  await one.try('read', 'kv/data/x');
  await clock.advance(GRANT_RENEW_MS);
  await one.try('read', 'kv/data/x');
  assert.equal(one.worker.served, served);
});

test('a demoted primary serves nothing from its workers', async () => {
  const { sites, a, one } = await pair();
  await one.put('x', 1);
  await sites.settle(a.write(`${DR}/primary/demote`));
  assert.match((await sites.settle(one.try('read', 'kv/data/x'))).text('errors'), /DR secondary mode/);
});

test('in synchronous mode a worker acknowledges only what the secondary has', async () => {
  const { sites, a, b, one, two } = await pair({ durability: 1, durabilityTimeoutMs: 300 });
  assert.equal((await one.put('x', 1)).durability, 'remote:1');
  sites.network.hold(a.address, b.address);
  assert.equal((await sites.settle(one.put('x', 2))).status, 504);
  sites.network.cut(a.address, b.address);
  sites.network.release(a.address, b.address);
  await untilIdle();
  assert.equal((await sites.settle(two.put('x', 3))).status, 503);
  assert.equal(await two.get('x'), 2);
});

test('a worker uses no key that the secondary has not confirmed', async () => {
  const { sites, a, b, one } = await pair({ durability: 1, durabilityTimeoutMs: 300 });
  await a.write('sys/mounts/transit', { type: 'transit' });
  await a.write('transit/keys/k');
  const encrypt = () => sites.settle(one.send('update', 'transit/encrypt/k', { plaintext: 'eA==' }));
  assert.equal((await encrypt()).status, 200);
  sites.network.hold(a.address, b.address);
  assert.equal((await sites.settle(a.send('update', 'transit/keys/k/rotate'))).status, 504);
  assert.match((await encrypt()).text('errors'), /is not used yet/);
  assert.match((await one.send('read', 'transit/keys/k')).text('warnings'), /No DR secondary has confirmed/);
  sites.network.release(a.address, b.address);
  await sites.inSync(a, b);
  assert.match((await encrypt()).text('data.ciphertext'), /^vault:v2:/);
});

test('with stop_reads, no worker sends a response after the write lease ends', async () => {
  const { sites, a, b, one, two, clock } = await pair({
    writeLease: { ttlMs: 4000, secondaries: 1, stopsReads: true },
  });
  await sites.inSync(a, b);
  await one.put('x', 1);
  await two.get('x');
  const deliver = two.worker.toWriter.hold();
  const late = two.try('list', 'kv/metadata/');
  sites.network.hold(a.address, b.address);
  await sites.until('lapsed', () => a.vault.core.replication.isOutOfService());
  assert.equal((await one.try('read', 'kv/data/x')).status, 503);
  deliver();
  await clock.advance(1);
  assert.match((await late).text('errors'), /write lease of this primary has lapsed/);
});

async function performancePair() {
  const regions = sitesWithWorkers(new Regions());
  const audit = new AuditFiles();
  regions.openAuditDevice = audit.open;
  const [a, b] = [await regions.add('a'), await regions.add('b')];
  await a.write('sys/mounts/kv', { type: 'kv-v2' });
  await a.write('kv/data/x', { data: { value: 0 } });
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await regions.join(a, b);
  const inStep = () => regions.inStep(a, b).then(() => regions.env.clock.advance(GRANT_RENEW_MS));
  await inStep();
  const [reader] = workersOf(b);
  assert.equal(await reader.get('x'), 0);
  return { regions, a, b, reader, audit, inStep };
}

test('the workers of a performance secondary follow writes, the set keyring and the filter', async () => {
  const { regions, a, reader, inStep } = await performancePair();
  const [one, two] = workersOf(a);
  const index = (await one.put('x', 1)).headers[INDEX_HEADER];
  assert.ok(index);
  assert.notEqual((await two.put('x', 2)).headers[INDEX_HEADER], index);
  await regions.settle(reader.try('update', 'kv/data/x', { data: { value: 3 } }));
  assert.deepEqual([await one.get('x'), await reader.get('x')], [3, 3]);
  await a.write('sys/rotate');
  await a.write('kv/data/x', { data: { value: 4 } });
  await inStep();
  assert.equal(await reader.get('x'), 4);
  await regions.settle(a.write(`${PERFORMANCE}/primary/paths-filter/b`, { mode: 'deny', paths: ['kv/'] }));
  await inStep();
  assert.equal((await regions.settle(reader.try('read', 'kv/data/x'))).status, 404);
});

test('a request that turns out to write shared data leaves its worker with one token use and one audit entry', async () => {
  const { regions, a, b, reader, audit, inStep } = await performancePair();
  await a.write('sys/mounts/transit', { type: 'transit' });
  await inStep();
  const token = (await b.write('auth/token/create', { num_uses: 2 })).text('auth.client_token');
  await b.write('sys/audit/own', { type: 'file', local: true, options: { file_path: 'b' } });
  const encrypt = ['update', 'transit/encrypt/new', { plaintext: 'eA==' }, token] as const;
  assert.equal((await regions.settle(reader.try(...encrypt))).status, 200);
  assert.deepEqual(audit.lines, ['b request transit/encrypt/new', 'b response transit/encrypt/new']);
  assert.equal((await reader.send(...encrypt)).status, 200);
  assert.equal((await reader.try(...encrypt)).status, 403);
});

test('the batch tokens of a performance secondary count towards the rotation of the set keyring', async () => {
  const { b, reader } = await performancePair();
  await reader.try('update', 'auth/token/create', { type: 'batch', policies: ['default'] });
  assert.equal(b.vault.core.barrier.takeCipherUses(), 1);
});

test('no worker of a performance secondary answers without a required state, or the late write of a client', async (t) => {
  const { regions, a, b, reader, inStep } = await performancePair();
  const { ledger } = a.vault.core.barrier;
  const read = ledger.read.bind(ledger);
  const stall = Promise.withResolvers<void>();
  t.mock.method(ledger, 'read', (from: number, bytes: number) => stall.promise.then(() => read(from, bytes)));
  const { headers } = await a.write('kv/data/x', { data: { value: 1 } });
  const withIndex = ['read', 'kv/data/x', {}, b.keys.root, undefined, headers] as const;
  assert.equal((await regions.settle(reader.try(...withIndex))).status, 412);
  assert.equal(await reader.get('x'), 0);
  const ownWrite = b.write('kv/data/x', { data: { value: 2 } }).then(() => reader.try('read', 'kv/data/x'));
  assert.equal((await regions.settle(ownWrite)).status, 412);
  stall.resolve();
  await inStep();
  assert.equal((await reader.send(...withIndex)).at('data.data.value'), 2);
});

test('no worker answers from the partial data of a resynchronization, not even a read that began before', async () => {
  const { regions, a, b, reader, audit, inStep } = await performancePair();
  const { network } = regions;
  await b.write('sys/audit/log', { type: 'file', local: true, options: { file_path: 'log' } });
  await inStep();
  network.cut(a.address, b.address);
  for (const name of ['x', 'y']) await a.write(`kv/data/${name}`, { data: { value: 1 } });
  const { ledger } = a.vault.core.barrier;
  await ledger.truncateBefore(ledger.head().index + 1);
  const deliver = reader.worker.toWriter.hold();
  const reads = [reader.try('list', 'kv/metadata/')];
  const { barrier, replication } = b.vault.core;
  const { replicate } = barrier;
  const applying = Promise.withResolvers<void>();
  barrier.replicate = async (...commit) => {
    await replicate.apply(barrier, commit);
    if (replication.performance.isPartial()) await applying.promise;
  };
  const unwatch = barrier.ledger.onChange(() => {
    if (!replication.performance.isPartial()) return;
    unwatch();
    deliver();
    reads.push(reader.try('read', 'kv/data/x'));
  });
  network.heal(a.address, b.address);
  await regions.until('partial', () => reads.length === 2);
  assert.deepEqual(statuses(await regions.settle(Promise.all(reads))), { 503: 2 });
  assert.deepEqual(audit.lines, ['log request kv/metadata/', 'log response kv/metadata/']);
  applying.resolve();
  await inStep();
  assert.equal(await reader.get('x'), 1);
});

test('no worker answers between the commits of a WAL entry that is too large for one', async () => {
  const { regions, a, b, reader } = await performancePair();
  regions.network.hold(a.address, b.address);
  const role = b.vault.core.replication.performance.roles.running();
  assert.ok(role?.kind === 'secondary');
  const value = new Uint8Array(RECORD_BYTES_MAX / 16);
  const writes = Array.from({ length: 17 }, (_, n) => ({ key: `shared/logical/large/${n}`, value }));
  const statusAfter = async (step: Promise<void>) =>
    (await regions.settle(step.then(() => reader.try('read', 'kv/data/x')))).status;
  const { applier } = role;
  assert.equal(await statusAfter(applier.add(writes).then(() => applier.flush())), 200);
  assert.equal(await statusAfter(applier.commitStaged(undefined)), 503);
  assert.equal(await statusAfter(applier.finishApplying()), 200);
});

async function servedValue(nodes: SeveralNodes, node: Node): Promise<unknown> {
  const before = node.workers?.served ?? 0;
  const { json } = await nodes.settle(nodes.ask(node, 'read', 'kv/x'));
  assert.equal(node.workers?.served, before + 1);
  return json['data'];
}

test('the workers of a node that cannot renew its lease stop before another node takes over', async () => {
  const nodes = new SeveralNodes();
  nodes.workers = { count: 1 };
  await nodes.begin(2);
  const first = nodes.active() as Node;
  const second = nodes.nodes.find((node) => node !== first) as Node;
  await nodes.ask(first, 'update', 'sys/mounts/kv', { type: 'kv' });
  await nodes.env.clock.advance(GRANT_RENEW_MS);
  await nodes.ask(first, 'update', 'kv/x', { n: 1 });
  assert.deepEqual(await servedValue(nodes, first), { n: 1 });
  // The writer keeps renewing grants, but no longer its lease.
  nodes.leases.cut.add(first.name);
  await nodes.until('taken over', () => second.state === 'active');
  await nodes.ask(second, 'update', 'kv/x', { n: 2 });
  assert.notEqual((await nodes.settle(nodes.ask(first, 'read', 'kv/x'))).status, 200);

  nodes.leases.cut.clear();
  await nodes.until(
    'a standby again',
    () => first.state === 'standby' && !first.vault.core.ha.database.isUnreachable(),
  );
  await nodes.settle(nodes.ask(second, 'update', 'sys/step-down'));
  await nodes.until('active again', () => nodes.active() === first);
  await nodes.env.clock.advance(GRANT_RENEW_MS);
  assert.deepEqual(await servedValue(nodes, first), { n: 2 });
  await nodes.close();
});

test('workers keep serving when a lone Raft node becomes a member', async () => {
  const nodes = new RaftNodes();
  nodes.workers = { count: 2 };
  const first = await nodes.startLone('n1');
  await nodes.write(first, 'sys/mounts/kv', { type: 'kv' });
  await nodes.write(first, 'kv/x', { n: 1 });
  // The workers now read the Merkle index from pages, which the conversion closes.
  await nodes.settle(first.vault.core.barrier.ledger.compact());
  assert.deepEqual(await servedValue(nodes, first), { n: 1 });
  const second = await nodes.startJoined('n2', first);
  await nodes.until('active', () => nodes.active() === first);
  await nodes.pass(GRANT_RENEW_MS);
  await nodes.write(first, 'kv/x', { n: 2 });
  assert.deepEqual(await servedValue(nodes, first), { n: 2 });
  await nodes.until('both vote', () => nodes.machine('n2').member?.raft.voters().length === 2);
  nodes.kill(first);
  await nodes.until('the other node is active', () => nodes.active() === second);
  await nodes.pass(GRANT_RENEW_MS);
  assert.deepEqual(await servedValue(nodes, second), { n: 2 });
  await nodes.close();
});

test('the worker of a Raft standby follows a swap of the store, and a seal waits for none of its catch-ups', async (t) => {
  const nodes = new RaftNodes(testEnv(), { performanceStandby: true });
  nodes.workers = { count: 1 };
  const active = await nodes.startLone('n1');
  await nodes.write(active, 'sys/mounts/kv', { type: 'kv' });
  await nodes.write(active, 'kv/x', { n: 1 });
  const standby = await nodes.startJoined('n2', active);
  const onWorker = async () => {
    await nodes.until('the standby serves', async () => (await nodes.read(standby, 'kv/x')).by === 'n2');
    await nodes.pass(GRANT_RENEW_MS);
    return servedValue(nodes, standby);
  };
  assert.deepEqual(await onWorker(), { n: 1 });
  const logReads = t.mock.method(nodes.machine('n2'), 'onMemberCall').mock;
  const listings = await Promise.all(Array.from({ length: 8 }, () => nodes.ask(standby, 'list', 'kv/')));
  assert.ok(listings.every(({ status }) => status === 200));
  assert.equal(logReads.callCount(), 1, 'concurrent listings read the log only for their one catch-up');
  const snapshot = await nodes.settle(snapshotOf(active.vault.core));
  await nodes.write(active, 'kv/x', { n: 2 });
  assert.deepEqual(await servedValue(nodes, standby), { n: 2 });
  await nodes.settle(restoreOn(active, snapshot));
  assert.deepEqual((await nodes.read(standby, 'kv/x')).json['data'], { n: 1 });
  assert.deepEqual(await onWorker(), { n: 1 });

  Object.assign(nodes.machine('n2'), { hasQuorum: false, logStalls: true });
  const stalled = nodes.ask(standby, 'read', 'kv/x');
  await untilIdle();
  assert.equal(standby.workers?.pool.countInFlight(), 1);
  const { seal, barrier } = standby.vault.core;
  const sealing = seal.seal();
  await untilIdle();
  assert.ok(barrier.sealed());
  assert.notEqual((await nodes.settle(stalled)).status, 200);
  await nodes.settle(sealing);
  await nodes.close();
});
