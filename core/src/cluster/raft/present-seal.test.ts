import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isObject } from '@holdfast/api/values';
import type { Json } from '../../model/logical/request.ts';
import { sealsOf, TestKeyService } from '../../storage/seal/testing/key-service.ts';
import { errorsOf, newShares, RaftNodes } from '../../testing/raft-nodes.ts';
import type { Node } from '../../testing/several-nodes.ts';

const CHALLENGE = 'sys/storage/raft/bootstrap/challenge';

async function challengeOf(raft: RaftNodes, node: Node): Promise<Json> {
  const { data } = (await raft.write(node, CHALLENGE, { server_id: 'b' })).json;
  assert.ok(isObject(data));
  return data;
}

/** Joining nodes get a current challenge, with everything else from `old`. */
function answerFrom(raft: RaftNodes, old: Json): void {
  raft.intercept = async (request, send) => {
    const reply = await send(request);
    const data = isObject(reply.json) ? reply.json['data'] : undefined;
    if (request.path !== CHALLENGE || !isObject(data)) return reply;
    return { status: 200, json: { data: { ...old, challenge: data['challenge'] } } };
  };
}

async function submitWith(raft: RaftNodes, node: Node, options: Json) {
  await raft.write(node, 'sys/unseal', { key: raft.keys[0], ...options });
  return raft.write(node, 'sys/unseal', { key: raft.keys[1], ...options });
}

async function underAutoSeal(strictRecovery = false) {
  const raft = new RaftNodes();
  const kms = new TestKeyService(raft.env);
  for (const name of ['a', 'b']) raft.machine(name).seals = { ...sealsOf(kms.wrapper()), strictRecovery };
  return { raft, kms, a: await raft.startLone('a'), b: await raft.start('b') };
}

test('the unseal keys from before a rekey are refused, and the new ones join', async () => {
  const raft = new RaftNodes();
  const [a, b] = [await raft.startLone('a'), await raft.start('b')];
  const { intercept } = raft;
  answerFrom(raft, await challengeOf(raft, a));
  const keys = await newShares(raft, a);
  await raft.join(b, a);
  assert.match(errorsOf(await raft.submitKeys(b)), /^500 .*not the current keys of this cluster/);
  assert.equal(raft.machine('a').member, undefined);
  Object.assign(raft, { intercept, keys });
  await raft.join(b, a);
  assert.equal((await raft.submitKeys(b)).json['sealed'], false);
  await raft.close();
});

test('a retired root key is refused, even with the present shares', async () => {
  const raft = new RaftNodes();
  const [a, b] = [await raft.startLone('a'), await raft.start('b')];
  answerFrom(raft, await challengeOf(raft, a));
  await raft.write(a, 'sys/rotate/root');
  await raft.join(b, a);
  assert.match(errorsOf(await raft.submitKeys(b)), /^500 .*not the current keys of this cluster/);
  assert.equal(raft.machine('a').member, undefined);
  await raft.close();
});

for (const target of ['another key service', 'Shamir']) {
  test(`the key service from before a migration to ${target} is refused`, async () => {
    const { raft, kms, a, b } = await underAutoSeal();
    const { intercept } = raft;
    answerFrom(raft, await challengeOf(raft, a));
    raft.kill(a);
    const next = target === 'Shamir' ? [] : [new TestKeyService(raft.env, 'awskms').wrapper()];
    raft.machine('a').seals = sealsOf(...next, kms.wrapper({ disabled: true }));
    const migrated = await raft.start('a');
    assert.partialDeepStrictEqual((await submitWith(raft, migrated, { migrate: true })).json, {
      sealed: false,
      migration: false,
    });
    assert.match(errorsOf(await raft.join(b, migrated)), /^500 .*invalid answer given/);
    assert.equal(raft.machine('a').member, undefined);
    raft.intercept = intercept;
    raft.machine('c').seals = sealsOf(...next);
    await raft.startJoined('c', migrated);
    await raft.close();
  });
}

test('strict recovery keys leave the proof to the key service', async () => {
  const { raft, a, b } = await underAutoSeal(true);
  assert.deepEqual((await raft.join(b, a)).json, { joined: true });
  await raft.close();
});

for (const state of ['unreachable', 'hanging'] as const) {
  test(`recovery keys join while the key service is ${state}`, async () => {
    const { raft, kms, a, b } = await underAutoSeal();
    kms.state = state;
    await raft.join(b, a, { retry: true });
    await raft.write(b, 'sys/unseal', { key: raft.keys[0], recover: true });
    await raft.pass(5000);
    await raft.write(b, 'sys/unseal', { key: raft.keys[1], recover: true });
    await raft.until('it has joined', () => b.state === 'standby');
    await raft.close();
  });

  test(`one of two seals is enough while the other is ${state}`, async () => {
    const { raft, kms, a } = await underAutoSeal();
    raft.kill(a);
    const second = new TestKeyService(raft.env, 'awskms').wrapper({ priority: 2 });
    for (const name of ['a', 'c']) raft.machine(name).seals = sealsOf(kms.wrapper(), second);
    const again = await raft.start('a');
    await raft.pass(2000);
    kms.state = state;
    assert.deepEqual((await raft.join(await raft.start('c'), again)).json, { joined: true });
    await raft.close();
  });
}

test('challenges do not multiply the calls to the key service', async () => {
  const { raft, kms, a } = await underAutoSeal();
  for (const state of ['working', 'unreachable'] as const) {
    kms.state = state;
    await raft.pass(20_000);
    const before = kms.calls;
    for (let count = 0; count < 30; count++) await challengeOf(raft, a);
    assert.ok(kms.calls - before < 10);
  }
  await raft.close();
});
