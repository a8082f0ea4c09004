import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ACTIVE_NODE_WAIT_MS_MAX, LEASE_MS, LEASE_TRY_MS_MAX, STEP_DOWN_MS } from '../../base/limits.ts';
import { testRequest } from '../../model/logical/testing/request.ts';
import { hasValidToken } from '../../requests/kernel/authorization/status-reader.ts';
import { MemoryDisk } from '../../storage/engine/memory.ts';
import { sealsOf, TestKeyService } from '../../storage/seal/testing/key-service.ts';
import { errorsOf, logOf, newShares, RaftNodes } from '../../testing/raft-nodes.ts';
import type { Node } from '../../testing/several-nodes.ts';
import { NO_QUORUM } from '../election/database-monitor.ts';
import { CONNECTING_MS } from './local-vault.ts';

async function pair(raft = new RaftNodes()) {
  const a = await raft.startLone('a');
  const b = await raft.startJoined('b', a);
  await raft.until('both vote', () => raft.machine('a').member?.raft.voters().length === 2);
  return { raft, a, b };
}

async function restartWithoutQuorum(raft: RaftNodes, node: Node): Promise<Node> {
  raft.kill(node);
  raft.machine(node.name).hasQuorum = false;
  return raft.start(node.name);
}

test('a node that starts without a quorum is unsealed, says what it lacks, and serves when it has one', async () => {
  const { raft, b: before } = await pair();
  const b = await restartWithoutQuorum(raft, before);
  assert.partialDeepStrictEqual((await raft.read(b, 'sys/seal-status')).json, { sealed: true, t: 2 });
  assert.equal((await raft.submitKeys(b)).json['sealed'], false);
  await raft.pass(CONNECTING_MS);
  assert.partialDeepStrictEqual(await raft.read(b, 'sys/health'), {
    status: 429,
    json: { ha_connection_healthy: false, storage_problem: NO_QUORUM },
  });
  assert.partialDeepStrictEqual((await raft.read(b, 'sys/leader')).json, {
    is_self: false,
    leader_address: '',
  });
  await assert.rejects(raft.read(b, 'sys/mounts'), { status: 503, message: NO_QUORUM });
  raft.machine('b').hasQuorum = true;
  assert.equal((await raft.read(b, 'sys/mounts')).status, 200);
  await raft.close();
});

test('a standby node whose store is stale trusts no token, for a request, a status or an open stream', async (t) => {
  const { raft, a, b } = await pair();
  const { core } = b.vault;
  const request = testRequest({ operation: 'read', path: 'sys/monitor', token: raft.token });
  const watch = t.mock.method(core.loggers, 'watch');
  const seen: string[] = [];
  (await raft.settle(b.vault.handle(request))).feed?.(
    () => seen.push('line'),
    () => seen.push('end'),
  );
  raft.machine('b').disk.isFull = true;
  await raft.write(a, 'cubbyhole/x', { v: 1 });
  await raft.until('it is stale', () => core.barrier.ledger.member?.isStale() === true);
  await assert.rejects(hasValidToken(core, request), /not up to date/);
  assert.equal((await raft.settle(b.vault.handle(request))).status, 503);
  // A log stream ends with its first line after 30 seconds without a check.
  await raft.pass(31_000);
  watch.mock.calls[0]?.arguments[2]('a line');
  assert.deepEqual(seen, ['end']);
  await raft.close();
});

test('a key that was submitted before the quorum came still counts', async () => {
  const { raft, b: before } = await pair();
  const b = await restartWithoutQuorum(raft, before);
  await raft.write(b, 'sys/unseal', { key: raft.keys[0] });
  raft.machine('b').hasQuorum = true;
  await raft.until('it reads the storage', () => b.vault.core.raft !== undefined);
  assert.equal((await raft.write(b, 'sys/unseal', { key: raft.keys[1] })).json['sealed'], false);
  await raft.close();
});

test('a node stays unsealed when its new quorum is lost again at any moment', async () => {
  const { raft, b: first } = await pair();
  const machine = raft.machine('b');
  let [b, calls] = [first, 0];
  for (let lostAt = 1; lostAt === 1 || calls >= lostAt; lostAt++) {
    b = await restartWithoutQuorum(raft, b);
    await raft.submitKeys(b);
    calls = 0;
    machine.onMemberCall = () => {
      if (b.vault.core.raft !== undefined || ++calls !== lostAt) return;
      machine.hasQuorum = false;
      void raft.env.timers.sleep(1500).then(() => Object.assign(machine, { hasQuorum: true }));
    };
    machine.hasQuorum = true;
    await raft.until('it reads the storage', () => machine.hasQuorum && b.vault.core.raft !== undefined);
    assert.notEqual(b.state, 'sealed', `at call ${lostAt}`);
    machine.onMemberCall = () => undefined;
  }
  await raft.close();
});

test('an auto seal unseals a node without a quorum', async () => {
  const raft = new RaftNodes();
  const seals = sealsOf(new TestKeyService(raft.env).wrapper());
  for (const name of ['a', 'b']) raft.machine(name).seals = seals;
  const b = await restartWithoutQuorum(raft, (await pair(raft)).b);
  await raft.until('it is unsealed', () => b.state === 'standby');
  assert.equal(b.vault.core.raft, undefined);
  await raft.close();
});

test('after a rekey, the new keys unseal a node without a quorum', async () => {
  const { raft, a, b: before } = await pair();
  raft.keys = await newShares(raft, a);
  await raft.pass(3000);
  const b = await restartWithoutQuorum(raft, before);
  assert.equal((await raft.submitKeys(b)).json['sealed'], false);
  await raft.close();
});

test('a node that missed a rekey drops the old keys, and takes the new ones, once it has a quorum', async () => {
  for (const keys of ['old', 'new']) {
    const { raft, a, b: before } = await pair();
    const old = raft.keys;
    const b = await restartWithoutQuorum(raft, before);
    raft.keys = await newShares(raft, a);
    if (keys === 'old') raft.keys = old;
    void raft.env.timers.sleep(2000).then(() => Object.assign(raft.machine('b'), { hasQuorum: true }));
    await raft.submitKeys(b);
    await raft.until('it reads the storage', () => b.vault.core.raft !== undefined);
    assert.equal(b.state, keys === 'old' ? 'sealed' : 'standby');
    await raft.close();
  }
});

test('a standby that missed some polls takes over without holding back', async () => {
  const { raft, a, b } = await pair();
  raft.kill(a);
  raft.machine('b').hasQuorum = false;
  await raft.pass(2 * LEASE_MS);
  assert.equal(logOf(b, /^warn: this node cannot reach a quorum/).length, 1);
  raft.machine('b').hasQuorum = true;
  assert.ok((await raft.until('it is active', () => b.state === 'active')) <= 2 * LEASE_TRY_MS_MAX);
  await raft.close();
});

test("a removed node seals and says so, with Vault's statuses", async () => {
  const { raft, a, b } = await pair();
  raft.machine('b').remove();
  await raft.until('it is sealed', () => b.state === 'sealed');
  assert.partialDeepStrictEqual(await raft.read(b, 'sys/health'), {
    status: 530,
    json: { initialized: true, sealed: true, removed_from_cluster: true },
  });
  assert.match(String((await raft.read(b, 'sys/seal-status')).json['seal_reason']), /was removed/);
  assert.equal(errorsOf(await raft.submitKeys(b)), '500 node was removed from a HA cluster');
  assert.match(errorsOf(await raft.join(b, a)), /^500 node has been removed from the HA cluster/);
  assert.match(errorsOf(await raft.write(b, 'sys/init', { secret_shares: 1, secret_threshold: 1 })), /^400/);
  await raft.close();
});

test("neither a member's files nor its data are discarded because the other is missing", async () => {
  const { raft, b } = await pair();
  raft.machine('c').member = raft.machine('b').member;
  await assert.rejects(raft.start('c'), /has the files of a Raft member/);
  assert.notEqual(raft.machine('c').member, undefined);
  raft.kill(b);
  raft.machine('b').member = undefined;
  await assert.rejects(raft.start('b'), /"raft\/member.json" is missing/);
  raft.machine('b').member = raft.machine('a').member;
  assert.equal((await raft.submitKeys(await raft.start('b'))).json['sealed'], false);
  await raft.close();
});

test('members that have all lost the roots of their stores rebuild them', async () => {
  const { raft, a, b } = await pair();
  await raft.write(a, 'cubbyhole/first', { value: 'kept' });
  await raft.pass(1500);
  for (const node of [a, b]) raft.kill(node);
  for (const name of ['a', 'b']) {
    raft.machine(name).disk.root = new MemoryDisk();
    const node = await raft.start(name);
    await raft.submitKeys(node);
    assert.deepEqual((await raft.read(node, 'cubbyhole/first')).json['data'], { value: 'kept' });
    assert.deepEqual(logOf(node, /taking a copy/), []);
  }
  await raft.close();
});

test('a joining node shows the progress of its copy, and serves nothing before the end', async () => {
  const raft = new RaftNodes();
  const a = await raft.startLone('a');
  const held = Promise.withResolvers<void>();
  let calls = 0;
  raft.machine('b').onCopyCall = () => (++calls > 3 ? held.promise : undefined);
  const b = await raft.startJoined('b', a);
  const progress = /receiving a copy of the data from node "a" \(\d+%\)/;
  assert.match(String((await raft.read(b, 'sys/health')).json['storage_problem']), progress);
  await assert.rejects(raft.read(b, 'sys/mounts'), { status: 503, message: progress });
  held.resolve();
  assert.equal((await raft.read(b, 'sys/mounts')).status, 200);
  await raft.close();
});

test('a read that meets damage on the active node is answered by the next one', async () => {
  const { raft, a, b } = await pair();
  await raft.write(a, 'cubbyhole/victim', { value: 'kept' });
  await raft.write(a, 'sys/step-down');
  await raft.until('b is active', () => raft.active() === b);
  // The first scrub passes, and the entry moves from memory into the table.
  await raft.pass(15_000);
  await raft.settle(b.vault.core.barrier.ledger.compact());
  const [victim] = await b.vault.core.barrier.ledger.scan('local/cubbyhole/', 1);
  assert.ok(victim !== undefined);
  for (const [path, { disk }] of raft.machine('b').disk.tables)
    if (path.endsWith('/data')) disk.rows.set(victim.key, Uint8Array.of(0));
  assert.deepEqual((await raft.read(b, 'cubbyhole/victim')).json['data'], { value: 'kept' });
  assert.equal(raft.active()?.name, 'a');
  await raft.close();
});

test('performance_multiplier lengthens the wait of a request for a quorum, and the pause after a step-down', async () => {
  const raft = new RaftNodes();
  for (const name of ['a', 'b']) raft.machine(name).multiplier = 3;
  const { a, b: before } = await pair(raft);
  const b = await restartWithoutQuorum(raft, before);
  await raft.submitKeys(b);
  const waiting = raft.call(b, 'read', 'sys/mounts');
  await raft.pass(2 * ACTIVE_NODE_WAIT_MS_MAX);
  raft.machine('b').hasQuorum = true;
  assert.equal((await raft.settle(waiting)).status, 200);
  await raft.pass(LEASE_MS);
  raft.machine('b').hasQuorum = false;
  await raft.write(a, 'sys/step-down');
  await raft.pass(2 * STEP_DOWN_MS);
  raft.machine('b').hasQuorum = true;
  await raft.until('the slow node has taken over', () => raft.active() === b);
  await raft.close();
});

test('a node without a quorum stops at once, and fails the write that waits for one', async () => {
  const { raft, a } = await pair();
  Object.assign(raft.machine('a'), { hasQuorum: false, logStalls: true });
  const write = raft.ask(a, 'update', 'cubbyhole/late', { value: 'unknown' });
  await raft.pass(LEASE_TRY_MS_MAX);
  const begun = raft.env.clock.monotonic();
  await raft.settle(a.vault.close());
  assert.ok(raft.env.clock.monotonic() - begun < LEASE_TRY_MS_MAX);
  assert.ok((await write).status >= 500);
  raft.kill(a);
  await raft.close();
});
