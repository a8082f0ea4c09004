import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Memory } from '../../base/memory.ts';
import { invalidToken } from '../../base/refusal.ts';
import { isRefusal } from '../../base/testing/refusal.ts';
import { putPolicy } from '../../model/policy/policies.ts';
import { sealBatch } from '../../model/tokens/batch.ts';
import { createRootToken, createToken, ROOT_TOKEN } from '../../model/tokens/create.ts';
import { lookupToken } from '../../model/tokens/lookup.ts';
import { alone, pairInSync, promote } from '../testing/pair.ts';
import type { Cluster } from '../testing/world.ts';

const PROMOTE = 'sys/replication/dr/secondary/promote';

const TTL_MS = 60_000;
const denied = isRefusal(403, 'permission denied');

const allow = ({ barrier }: Cluster, policy: string, path: string) =>
  barrier.transact((tx) => putPolicy(tx, policy, `path "${path}" { capabilities = ["update"] }`));

const serviceToken = ({ env, barrier }: Cluster, policy: string) =>
  barrier.transact(async (tx) => {
    const fields = { ...ROOT_TOKEN, policies: [policy], ttlMs: TTL_MS };
    return (await createToken(tx, { env, cipher: barrier.cipher }, fields)).text;
  });

function batchToken(
  cluster: Cluster,
  policy: string,
  parent: string,
  boundCidrs: readonly string[] = [],
): string {
  const { env, barrier } = cluster;
  const now = env.clock.now();
  return sealBatch(
    { env, cipher: barrier.cipher },
    {
      type: 'batch',
      id: '',
      accessor: '',
      parent,
      policies: [policy],
      path: 'auth/token/create/failover-handler',
      displayName: 'token',
      metadata: {},
      creationTime: now,
      expireTime: now + TTL_MS,
      creationTtlMs: TTL_MS,
      explicitMaxTtlMs: 0,
      periodMs: 0,
      renewable: false,
      numUses: 0,
      role: 'failover-handler',
      entityId: '',
      boundCidrs,
      noIdentityPolicies: false,
      mountPath: 'auth/token/',
      lastRenewalTime: undefined,
    },
  );
}

test('the stored operation token authorises, by body or header; the body wins', async () => {
  const { b } = await pairInSync();
  const { replication } = b;
  await assert.rejects(
    replication.authorizeDrOperation(undefined, PROMOTE, {}),
    isRefusal(400, 'DR operation token was not provided'),
  );
  await assert.rejects(replication.authorizeDrOperation('x', PROMOTE, {}), denied);
  await replication.storeOperationToken('hvs.right');
  assert.equal(await replication.authorizeDrOperation('hvs.right', PROMOTE, {}), 'operation-token');
  const body = { dr_operation_token: 'hvs.right' };
  assert.equal(await replication.authorizeDrOperation('hvs.wrong', PROMOTE, body), 'operation-token');
  await assert.rejects(
    replication.authorizeDrOperation('hvs.right', PROMOTE, { dr_operation_token: 'hvs.wrong' }),
    denied,
  );
  await replication.storeOperationToken('hvs.second');
  await assert.rejects(replication.authorizeDrOperation('hvs.right', PROMOTE, {}), denied);
  await replication.deleteOperationToken();
  await assert.rejects(replication.authorizeDrOperation('hvs.second', PROMOTE, {}), denied);
});

test('on a cluster that is not a DR secondary every token is refused alike', async () => {
  const { a } = await pairInSync();
  for (const token of [undefined, 'x']) {
    await assert.rejects(
      a.replication.authorizeDrOperation(token, PROMOTE, {}),
      isRefusal(400, 'Not a DR secondary.'),
    );
  }
});

test('a cluster that is about to become a secondary requires a token as on its other paths: 403 without', async () => {
  const { a } = await alone();
  for (const token of [undefined, '']) {
    await assert.rejects(
      a.replication.authorizeDrOperation(token, 'sys/replication/dr/secondary/generate-public-key', {}),
      denied,
    );
  }
});

test('a batch token authorises exactly the paths of its policies, while it lives, and only as an orphan', async () => {
  const { world, a, b } = await pairInSync();
  await allow(a, 'failover', PROMOTE);
  const token = batchToken(a, 'failover', '');
  const child = batchToken(a, 'failover', 'someone');
  const unknown = batchToken(a, 'missing', '');
  await world.until('b has the policy', () => b.inSync(a));
  const caller = await b.replication.authorizeDrOperation(token, PROMOTE, {});
  assert.ok(caller !== 'operation-token' && caller.policies.includes('failover'));
  await assert.rejects(
    b.replication.authorizeDrOperation(token, 'sys/replication/dr/secondary/disable', {}),
    denied,
  );
  await assert.rejects(b.replication.authorizeDrOperation(child, PROMOTE, {}), invalidToken());
  await assert.rejects(b.replication.authorizeDrOperation(unknown, PROMOTE, {}), denied);
  await world.env.clock.advance(TTL_MS);
  await assert.rejects(b.replication.authorizeDrOperation(token, PROMOTE, {}), invalidToken());
});

test('a live token of the primary authorises nothing on a secondary, whatever its policies, nor does its child batch token', async () => {
  const { world, a, b } = await pairInSync();
  const deps = { env: a.env, cipher: a.barrier.cipher };
  const root = await a.barrier.transact((tx) => createRootToken(tx, deps));
  const entry = await a.barrier.read((tx) => lookupToken(tx, deps, root));
  assert.ok(entry);
  await allow(a, 'failover', PROMOTE);
  const child = batchToken(a, 'failover', entry.id);
  await world.until('b has them', () => b.inSync(a));
  for (const token of [root, child]) {
    assert.ok(await b.barrier.read((tx) => lookupToken(tx, deps, token)), 'it is good there, too');
    await assert.rejects(b.replication.authorizeDrOperation(token, PROMOTE, {}), denied);
  }
});

test("the policies of a batch token are compiled into the node's cache", async (t) => {
  const { world, a, b } = await pairInSync();
  await allow(a, 'failover', PROMOTE);
  await world.until('b has the policy', () => b.inSync(a));
  const memory = new Memory();
  const used = t.mock.method(memory, 'of');
  await b.replication.authorizeDrOperation(batchToken(a, 'failover', ''), PROMOTE, {}, { memory });
  assert.ok(used.mock.callCount() > 0);
});

test('a token that is bound to addresses authorises nothing from elsewhere', async () => {
  const { world, a, b } = await pairInSync();
  await allow(a, 'failover', PROMOTE);
  const token = batchToken(a, 'failover', '', ['192.0.2.0/24']);
  await world.until('b has the policy', () => b.inSync(a));
  const from = (remoteAddress?: string) =>
    b.replication.authorizeDrOperation(
      token,
      PROMOTE,
      {},
      remoteAddress === undefined ? {} : { remoteAddress },
    );
  assert.notEqual(await from('192.0.2.7'), 'operation-token');
  for (const elsewhere of ['198.51.100.7', undefined]) {
    await assert.rejects(from(elsewhere), invalidToken());
  }
});

test("any token of the replication set whose policy allows it can generate a secondary's key pair", async () => {
  const { world, a, b } = await pairInSync();
  const path = 'sys/replication/dr/secondary/generate-public-key';
  const make = (policy: string) => serviceToken(a, policy);
  await a.barrier.transact(async (tx) => {
    await putPolicy(tx, 'operator', `path "${path}" { capabilities = ["update"] }`);
    await putPolicy(tx, 'reader', `path "${path}" { capabilities = ["read"] }`);
  });
  const [root, operator, reader] = [await make('root'), await make('operator'), await make('reader')];
  await world.until('b has them', () => b.inSync(a));
  await a.command((replication) => replication.demote());
  for (const cluster of [a, b]) {
    for (const token of [root, operator]) {
      const caller = await cluster.replication.authorizeDrOperation(token, path, {});
      assert.notEqual(caller, 'operation-token', cluster.name);
    }
    const ask = (token: string) => cluster.replication.authorizeDrOperation(token, path, {});
    await assert.rejects(ask(reader), denied);
    await assert.rejects(ask('hvs.unknown'), invalidToken());
  }
});

test('a batch token needs the operation and the sudo that the endpoint asks of other tokens', async () => {
  const { world, a, b } = await pairInSync();
  await a.barrier.transact(async (tx) => {
    await putPolicy(tx, 'plain', 'path "sys/seal" { capabilities = ["update"] }');
    await putPolicy(tx, 'sudo', 'path "sys/seal" { capabilities = ["update", "sudo"] }');
  });
  const plain = batchToken(a, 'plain', '');
  const sudo = batchToken(a, 'sudo', '');
  await world.until('b has the policies', () => b.inSync(a));
  const ask = (token: string, operation: 'read' | 'update') =>
    b.replication.authorizeDrOperation(
      token,
      'sys/seal',
      {},
      { question: { operation, path: 'sys/seal', body: {}, wrapTtlMs: undefined }, sudo: true },
    );
  await assert.rejects(ask(plain, 'update'), denied);
  await assert.rejects(ask(sudo, 'read'), denied);
  assert.notEqual(await ask(sudo, 'update'), 'operation-token');
});

test('a fenced primary is demoted with its operation token, or with a token of its own whose policy allows it', async () => {
  const { world, a, b } = await pairInSync();
  const demote = 'sys/replication/dr/primary/demote';
  const deps = { env: a.env, cipher: a.barrier.cipher };
  await allow(a, 'leave', demote);
  const make = (policy: string) => serviceToken(a, policy);
  const [leaving, other] = [await make('leave'), await make('default')];
  const parent = await a.barrier.read((tx) => lookupToken(tx, deps, leaving));
  const child = batchToken(a, 'leave', parent?.id ?? '');
  await assert.rejects(
    a.replication.authorizeDrOperation(leaving, demote, {}),
    isRefusal(400, 'Not a DR secondary.'),
  );
  await promote(b);
  await world.until('a is fenced', () => a.replication.fenced());
  await a.replication.storeOperationToken('hvs.right');
  assert.equal(await a.replication.authorizeDrOperation('hvs.right', demote, {}), 'operation-token');
  for (const token of [leaving, child]) {
    assert.notEqual(await a.replication.authorizeDrOperation(token, demote, {}), 'operation-token');
  }
  await assert.rejects(a.replication.authorizeDrOperation(other, demote, {}), denied);
  await assert.rejects(a.replication.authorizeDrOperation('hvs.wrong', demote, {}), invalidToken());
  const root = await b.barrier.transact((tx) =>
    createRootToken(tx, { env: b.env, cipher: b.barrier.cipher }),
  );
  await assert.rejects(
    a.replication.authorizeDrOperation(root, demote, {}),
    invalidToken(),
    'a knows no newer token',
  );
});
