import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { isObject } from '@holdfast/api/values';
import { toBase64, utf8 } from '../../../base/bytes.ts';
import type { Json } from '../../../model/logical/request.ts';
import { sealsOf, TestKeyService } from '../../../storage/seal/testing/key-service.ts';
import { addressOf, errorsOf, logOf, RaftNodes } from '../../../testing/raft-nodes.ts';
import type { Node } from '../../../testing/several-nodes.ts';
import type { ApiRequest } from '../host.ts';
import { CHALLENGE_MS } from './challenges.ts';
import { JOIN_RETRY_MS } from './joiner.ts';

const ANSWER = 'sys/storage/raft/bootstrap/answer';

async function lone() {
  const raft = new RaftNodes();
  return { raft, a: await raft.startLone('a') };
}

/** Nodes that all name each other in `retry_join`. */
function withRetryJoin(names: readonly string[], isAuto = false) {
  const raft = new RaftNodes();
  const kms = new TestKeyService(raft.env);
  const seals = isAuto ? sealsOf(kms.wrapper()) : undefined;
  for (const name of names) Object.assign(raft.machine(name), { retryJoin: names, seals });
  return { raft, kms };
}

const statusOf = async (raft: RaftNodes, node: Node) => (await raft.read(node, 'sys/seal-status')).json;
const votersOf = (raft: RaftNodes) => raft.machine('a').member?.raft.voters() ?? [];

describe('under a Shamir seal', () => {
  test('a joining node is initialized and sealed, refuses init, and joins at the last key', async () => {
    const { raft, a } = await lone();
    const b = await raft.start('b');
    assert.deepEqual((await raft.join(b, a)).json, { joined: true });
    const waiting = { initialized: true, sealed: true, t: 2, n: 2, removed_from_cluster: false };
    assert.partialDeepStrictEqual(await statusOf(raft, b), waiting);
    assert.equal((await raft.read(b, 'sys/health')).status, 503);
    assert.deepEqual((await raft.read(b, 'sys/init')).json, { initialized: true });
    const init = await raft.write(b, 'sys/init', { secret_shares: 1, secret_threshold: 1 });
    assert.equal(errorsOf(init), '400 Vault is already initialized');
    assert.equal(raft.machine('a').member, undefined, 'a challenge changes nothing');
    const { cluster_id } = await statusOf(raft, a);
    assert.partialDeepStrictEqual((await raft.submitKeys(b)).json, { sealed: false, cluster_id });
    assert.equal((await raft.read(b, 'sys/mounts')).by, 'a');
    await raft.close();
  });

  test('wrong keys join nothing', async () => {
    const { raft, a } = await lone();
    const b = await raft.start('b');
    await raft.join(b, a);
    raft.keys = [`${'11'.repeat(32)}01`, `${'22'.repeat(32)}02`];
    assert.match(errorsOf(await raft.submitKeys(b)), /^400 .*invalid key/);
    assert.deepEqual([b.state, raft.machine('a').member], ['sealed', undefined]);
    await raft.close();
  });

  test('key holders may outlast the challenge and the active node', async () => {
    const { raft } = withRetryJoin(['a', 'b', 'c', 'd']);
    const a = await raft.startLone('a');
    for (const name of ['b', 'c']) await raft.submitKeys(await raft.start(name));
    await raft.until('three vote', () => votersOf(raft).length === 3);
    const d = await raft.start('d');
    await raft.write(d, 'sys/unseal', { key: raft.keys[0] });
    raft.kill(a);
    await raft.pass(CHALLENGE_MS + 1000);
    assert.equal((await raft.write(d, 'sys/unseal', { key: raft.keys[1] })).json['sealed'], false);
    await raft.close();
  });

  test('a node is ready while it is active, or has joined and could take over', async () => {
    const { raft, a } = await lone();
    const probe = async (node: Node) =>
      (await raft.settle(raft.call(node, 'read', 'sys/health', {}, '', { query: { ready: ['true'] } })))
        .status;
    const b = await raft.start('b');
    assert.deepEqual([await probe(a), await probe(b)], [200, 503]);
    await raft.join(b, a);
    assert.equal(await probe(b), 503, 'sealed');
    await raft.submitKeys(b);
    await raft.until('it is ready', async () => (await probe(b)) === 200);
    assert.deepEqual(votersOf(raft), ['a', 'b']);
    raft.machine('a').member?.raft.update('b', { voter: false });
    assert.equal(await probe(b), 503, 'without its vote');
    raft.machine('a').member?.raft.update('b', { voter: true });
    const c = await raft.startJoined('c', a, { non_voter: true });
    await raft.pass(2000);
    assert.deepEqual([await probe(b), await probe(c)], [200, 200]);
    const stall = Promise.withResolvers<void>();
    raft.machine('b').logStall = stall.promise;
    assert.equal(await probe(b), 503, 'behind the Raft log');
    stall.resolve();
    raft.kill(a);
    raft.kill(b);
    await raft.pass(8000);
    assert.equal(await probe(c), 503, 'without an active node');
    await raft.close();
  });

  test('a non-voter never becomes active', async () => {
    const { raft, a } = await lone();
    const b = await raft.startJoined('b', a, { non_voter: true });
    raft.kill(a);
    await raft.pass(8000);
    assert.deepEqual([b.state, votersOf(raft)], ['standby', ['a']]);
    assert.partialDeepStrictEqual(await raft.read(b, 'sys/health'), {
      status: 474,
      json: { ha_connection_healthy: false },
    });
    await raft.close();
  });
});

describe('under an auto seal', () => {
  test('nodes that name each other form a cluster after one init', async () => {
    const { raft } = withRetryJoin(['a', 'b', 'c'], true);
    const others = [await raft.start('b'), await raft.start('c')];
    await raft.pass(5000);
    assert.equal(logOf(others[0] as Node, /no Raft cluster to join yet/).length <= 2, true);
    const a = await raft.startLone('a');
    await raft.until('three vote', () => votersOf(raft).length === 3);
    for (const node of others) assert.equal((await raft.read(node, 'sys/mounts')).by, 'a');
    assert.equal(logOf(a, /converting this node/).length, 1);
    await raft.pass(10_000);
    assert.deepEqual(
      raft.nodes.flatMap((node) => logOf(node, /^(warn|error)/)),
      [],
    );
    await raft.close();
  });

  test('another key or another type of seal is refused, and the node stays uninitialized', async () => {
    const { raft } = withRetryJoin(['a'], true);
    const a = await raft.startLone('a');
    raft.machine('b').seals = sealsOf(new TestKeyService(raft.env).wrapper());
    for (const [name, error] of [
      ['b', /^500 failed to join raft cluster: .*authentication failed/],
      ['c', /^500 failed to join raft cluster: mismatching seal types/],
    ] as const) {
      const node = await raft.start(name);
      assert.match(errorsOf(await raft.join(node, a)), error);
      assert.deepEqual([node.state, raft.machine('a').member], ['uninitialized', undefined]);
    }
    await raft.close();
  });

  test('a join that was replaced by one that fails does not report success', async () => {
    const { raft } = withRetryJoin(['a'], true);
    await raft.startLone('a');
    raft.machine('b').seals = sealsOf(new TestKeyService(raft.env).wrapper());
    const b = await raft.start('b');
    const body = { leader_api_addr: addressOf('a') };
    const joins = [1, 2].map(() => raft.call(b, 'update', 'sys/storage/raft/join', body));
    for (const { json } of await raft.settle(Promise.all(joins))) assert.notEqual(json['joined'], true);
    assert.equal(b.state, 'uninitialized');
    await raft.close();
  });

  test('a join waits for the one that retry_join has begun', async () => {
    const { raft } = withRetryJoin(['a', 'b'], true);
    const a = await raft.startLone('a');
    let isHeld = false;
    raft.intercept = async (request, send) => {
      isHeld = request.path.includes('bootstrap/answer');
      if (isHeld) await raft.env.timers.sleep(2000);
      return send(request);
    };
    const b = await raft.start('b');
    await raft.until('it has answered the seal challenge', () => isHeld);
    assert.deepEqual((await raft.join(b, a)).json, { joined: true });
    assert.deepEqual(raft.machine('a').member?.raft.ids(), ['a', 'b']);
    await raft.close();
  });

  test('a join with retry waits for the cluster and for the key service', async () => {
    const { raft, kms } = withRetryJoin(['a'], true);
    raft.machine('b').seals = raft.machine('a').seals;
    const b = await raft.start('b');
    assert.match(errorsOf(await raft.join(b, { name: 'a' })), /^500 failed to join .*connection refused/);
    assert.deepEqual((await raft.join(b, { name: 'a' }, { retry: true })).json, { joined: false });
    await raft.startLone('a');
    kms.state = 'unreachable';
    await raft.pass(5000);
    assert.match(String((await statusOf(raft, b))['seal_reason']), /connection refused/);
    kms.state = 'working';
    await raft.until('it has joined', () => b.state === 'standby');
    await raft.close();
  });
});

describe('a node with data', () => {
  test('is never changed by a join, and a repeated join succeeds', async () => {
    const { raft, a } = await lone();
    assert.deepEqual((await raft.join(a, a)).json, { joined: true });
    const b = await raft.startJoined('b', a);
    const c = await raft.startLone('c');
    raft.intercept = () => assert.fail('a node with data calls nobody');
    assert.deepEqual((await raft.join(b, a)).json, { joined: true });
    assert.match(errorsOf(await raft.join(c, a)), /^400 this node is initialized and has data of its own/);
    assert.equal((await raft.read(c, 'sys/mounts')).status, 200);
    await raft.close();
  });

  test('warns once when retry_join names a cluster that was initialized separately', async () => {
    const { raft } = withRetryJoin(['a', 'b']);
    const send = raft.intercept;
    raft.intercept = () => Promise.reject(new Error('no route'));
    const nodes = [await raft.startLone('a'), await raft.startLone('b')];
    raft.intercept = send;
    await raft.pass(30_000);
    for (const node of nodes) assert.equal(logOf(node, /^warn: .* initialized separately/).length, 1);
    raft.kill(nodes[1] as Node);
    const again = await raft.start('b');
    await raft.submitKeys(again);
    assert.deepEqual([again.state, logOf(again, /keeps its data/).length], ['active', 1]);
    await raft.close();
  });
});

test('of simultaneous joins with retry, one goes on searching', async () => {
  const raft = new RaftNodes();
  const b = await raft.start('b');
  const body = { leader_api_addr: addressOf('a'), retry: true };
  await raft.settle(Promise.all([1, 2, 3].map(() => raft.call(b, 'update', 'sys/storage/raft/join', body))));
  await raft.pass(JOIN_RETRY_MS / 2);
  let attempts = 0;
  raft.intercept = (request, send) => {
    attempts += 1;
    return send(request);
  };
  await raft.pass(JOIN_RETRY_MS);
  assert.equal(attempts, 1);
  await raft.close();
});

test('the status says why retry_join cannot proceed, for as long as that is so', async () => {
  for (const isAuto of [false, true]) {
    const { raft } = withRetryJoin(['a', 'b'], isAuto);
    raft.machine('b').hasEtcd = false;
    const b = await raft.start('b');
    await raft.pass(JOIN_RETRY_MS);
    assert.match(String((await statusOf(raft, b))['seal_reason']), /cannot join.*b has no etcd/);
    raft.machine('b').hasEtcd = true;
    await raft.pass(2 * JOIN_RETRY_MS);
    assert.equal((await statusOf(raft, b))['seal_reason'], undefined);
    await raft.close();
  }
});

test('a missing etcd on either side is named before anything changes', async () => {
  const { raft, a } = await lone();
  const b = await raft.start('b');
  for (const name of ['a', 'b']) {
    raft.machine(name).hasEtcd = false;
    assert.match(errorsOf(await raft.join(b, a)), new RegExp(`^500 .*${name} has no etcd`));
    assert.deepEqual([b.state, raft.machine('a').member], ['uninitialized', undefined]);
    raft.machine(name).hasEtcd = true;
  }
  await raft.close();
});

describe('on a network that others can read and change', () => {
  async function interceptedJoin(intercept: RaftNodes['intercept']) {
    const { raft, a } = await lone();
    const b = await raft.start('b');
    raft.intercept = (request, send) => (request.path === ANSWER ? intercept(request, send) : send(request));
    await raft.join(b, a);
    return { raft, a, b, unsealed: await raft.submitKeys(b) };
  }

  test('a changed answer is refused', async () => {
    for (const change of [{ cluster_addr: 'other.test:8201' }, { non_voter: true }, { nonce: 'AAAA' }]) {
      const { raft, b, unsealed } = await interceptedJoin((request, send) =>
        send({ ...request, body: { ...request.body, ...change } }),
      );
      assert.match(errorsOf(unsealed), /^500 .*invalid answer given/);
      assert.deepEqual([b.state, raft.machine('a').member], ['sealed', undefined]);
      await raft.close();
    }
  });

  test('an answer counts once, for its own node, and only until its challenge expires', async () => {
    const seen: ApiRequest[] = [];
    const { raft, a, unsealed } = await interceptedJoin((request, send) =>
      // The first answer is lost.
      seen.push(request) === 1 ? Promise.reject(new Error('connection reset')) : send(request),
    );
    assert.equal(unsealed.json['sealed'], false);
    const [lost, used] = seen.map(({ body }) => body as Json);
    const refusal = '400 no expected answer for the server id provided';
    assert.equal(errorsOf(await raft.write(a, ANSWER, used)), refusal);
    assert.equal(errorsOf(await raft.write(a, ANSWER, { ...lost, server_id: 'c' })), refusal);
    await raft.pass(CHALLENGE_MS);
    assert.equal(errorsOf(await raft.write(a, ANSWER, lost)), refusal);
    await raft.close();
  });

  test('seal entries that cannot be read do not replace those of a joining node', async () => {
    const { raft, a } = await lone();
    const b = await raft.start('b');
    await raft.join(b, a);
    const { intercept } = raft;
    const { data } = (await raft.write(a, 'sys/storage/raft/bootstrap/challenge', { server_id: 'b' })).json;
    assert.ok(isObject(data) && isObject(data['seal_entries']));
    const entries = { ...data['seal_entries'], wrappedRootKey: toBase64(utf8('{"version": 1000}')) };
    raft.intercept = async () => ({ status: 200, json: { data: { ...data, seal_entries: entries } } });
    await raft.pass(2 * JOIN_RETRY_MS);
    assert.equal(b.state, 'sealed');
    assert.match(String((await statusOf(raft, b))['seal_reason']), /upgrade this server/);
    raft.intercept = intercept;
    assert.equal((await raft.submitKeys(b)).json['sealed'], false);
    await raft.close();
  });

  test('the grant of another exchange is not accepted', async () => {
    const grants: unknown[] = [];
    const { raft, unsealed } = await interceptedJoin(async (request, send) => {
      const { json } = await send(request);
      assert.ok(isObject(json));
      if (grants.push(json['data']) === 1) throw new Error('connection reset');
      return { status: 200, json: { data: grants[0] } };
    });
    assert.match(errorsOf(unsealed), /did not prove the cluster's seal/);
    assert.equal(raft.machine('b').member, undefined);
    await raft.close();
  });
});
