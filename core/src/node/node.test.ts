/** The life cycle of a wired node: what must hold when sealing or a failure interrupts a transition. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { untilIdle } from '../base/testing/env.ts';
import type { Json } from '../model/logical/request.ts';
import { loadAcl } from '../model/policy/load.ts';
import { LEASE_EXPIRES_PREFIX } from '../model/tokens/keys.ts';
import { CLUSTER_KEY } from '../replication/dr/snapshot.ts';
import { CORS_KEY } from '../requests/system/config/cors.ts';
import { MemoryDisk } from '../storage/engine/memory.ts';
import { stage } from '../testing/stage.ts';
import type { Vault } from './vault.ts';

test('an unseal that fails after the barrier has opened leaves nothing running', async () => {
  const { state, call, unseal } = await stage();
  assert.equal((await call('update', 'sys/seal')).status, 204);
  assert.equal(state.listening, 0);
  state.unreadable = CORS_KEY;
  assert.equal((await unseal()).status, 500);
  assert.equal(state.listening, 0, 'a sealed node has no port open for secondaries');
  state.unreadable = 'nothing';
  assert.equal((await unseal()).json['sealed'], false);
  assert.equal(state.listening, 1);
  assert.equal((await call('update', 'sys/replication/dr/primary/demote')).status, 200);
  assert.equal(state.listening, 0, 'nor has a demoted one');
});

for (const [what, command] of [
  ['step-down', ({ core }) => core.stepDown()],
  ['recover', ({ core }) => core.replication.recover()],
  ['demote', ({ core }) => core.replication.demote()],
  ['disable', ({ core }) => core.replication.disable()],
] as const satisfies readonly (readonly [string, (vault: Vault) => Promise<unknown>])[]) {
  test(`${what}, admitted before the seal and run during it, starts no role`, async () => {
    const { vault, state, call, unseal } = await stage();
    const { core } = vault;
    const sealing = core.seal.seal();
    while (core.nodeState() !== 'sealed') await untilIdle();
    await Promise.allSettled([command(vault), sealing]);
    assert.equal(core.nodeState(), 'sealed');
    assert.equal(core.activeSince(), undefined, 'no job of an active node runs');
    assert.equal(state.listening, 0);
    assert.equal((await unseal()).json['sealed'], false);
    assert.ok([200, 400].includes((await call('read', 'sys/mounts')).status), 'it serves, or is a secondary');
    assert.ok(state.listening <= 1);
    await vault.close();
    assert.equal(state.listening, 0);
  });
}

test('a node that fails to start its new role seals itself, and an unseal starts the role', async () => {
  const { vault, state, call, unseal } = await stage();
  state.unreadable = CORS_KEY;
  assert.equal((await call('update', 'sys/step-down')).status, 500);
  for (let n = 0; n < 200; n++) await untilIdle();
  assert.equal((await call('read', 'sys/seal-status')).json['sealed'], true);
  assert.equal(state.listening, 0);
  state.unreadable = 'nothing';
  assert.equal((await unseal()).json['sealed'], false);
  assert.equal((await call('read', 'sys/mounts')).status, 200);
  await vault.close();
});

test('a node that cannot read its identity after a role change is sealed, not left without audit devices', async () => {
  const { vault, state, call, unseal } = await stage();
  state.unreadable = CLUSTER_KEY;
  await assert.rejects(vault.core.stepDown());
  assert.equal(vault.core.nodeState(), 'sealed');
  state.unreadable = 'nothing';
  assert.equal((await unseal()).json['sealed'], false);
  assert.equal(state.listening, 1);
  assert.equal((await call('read', 'sys/mounts')).status, 200);
  await vault.close();
});

test('a role change stops the old role, commits, then starts the new one, while requests wait', async () => {
  const { vault, call } = await stage();
  const { node } = vault;
  const before = node.activeRole();
  const events: string[] = [];
  const change = node.changeRole('test', async () => {
    events.push(node.activeRole() === undefined ? 'commit without a role' : 'commit beside a role');
    for (let n = 0; n < 50; n++) await untilIdle();
  });
  const request = call('read', 'sys/mounts').then(({ status }) => events.push(`answer ${status}`));
  await Promise.all([change.then(() => events.push('changed')), request]);
  assert.deepEqual(events, ['commit without a role', 'changed', 'answer 200']);
  assert.ok(node.activeRole() !== undefined && node.activeRole() !== before);
  await vault.close();
});

test('a data swap is not reported as sealed, and a seal requested during it takes effect', async () => {
  const { vault, state } = await stage();
  const { barrier, seal, nodeState } = vault.core;
  const { sealing } = await vault.node.changeRole('swap', async () => {
    const rootKey = barrier.rootKey();
    barrier.seal();
    assert.deepEqual([nodeState(), (await seal.status()).sealed], ['active', false]);
    const sealing = seal.seal();
    await untilIdle();
    await barrier.unseal(rootKey);
    return { sealing };
  });
  await sealing;
  assert.deepEqual([nodeState(), barrier.sealed(), state.listening], ['sealed', true, 0]);
});

test('a data swap that leaves the barrier closed stops replication, so that an unseal starts it once', async () => {
  const { vault, state, unseal } = await stage();
  await vault.node.changeRole('swap', async () => vault.core.barrier.seal());
  assert.equal(vault.core.nodeState(), 'sealed');
  assert.equal((await unseal()).json['sealed'], false);
  assert.deepEqual([vault.core.nodeState(), state.listening], ['active', 1]);
  await vault.close();
  assert.equal(state.listening, 0);
});

test('a role change waits for the jobs of the old role', async () => {
  const { vault, env, state } = await stage();
  state.held = LEASE_EXPIRES_PREFIX;
  // The job of lease expiry is now in the middle of a step.
  await env.clock.advance(5000);
  let changed = false;
  const change = vault.core.stepDown().then(() => {
    changed = true;
  });
  for (let n = 0; n < 200; n++) await untilIdle();
  assert.equal(changed, false);
  const before = vault.core.activeSince();
  assert.notEqual(before, undefined, 'there is a leader all the while');
  state.held = 'nothing';
  state.release();
  await change;
  assert.ok(Number(vault.core.activeSince()) > Number(before));
  await vault.close();
});

test('sealing drops the CORS rules and the submitted shares', async () => {
  const { vault, call, unseal } = await stage();
  const cors = () => vault.cors?.();
  assert.equal(
    (await call('update', 'sys/config/cors', { allowed_origins: ['https://a.test'] })).status,
    204,
  );
  while (cors() === undefined) await untilIdle();
  assert.equal((await call('update', 'sys/generate-root/attempt')).json['started'], true);
  const shares = { secret_shares: 1, secret_threshold: 1 };
  assert.equal((await call('update', 'sys/rekey/init', shares)).json['started'], true);
  assert.equal((await call('update', 'sys/seal')).status, 204);
  assert.equal(cors(), undefined);
  assert.equal((await unseal()).json['sealed'], false);
  assert.notEqual(cors(), undefined);
  assert.equal((await call('read', 'sys/generate-root/attempt')).json['started'], false);
  assert.equal((await call('read', 'sys/rekey/init')).json['started'], false);
  assert.equal((await call('update', 'sys/replication/dr/primary/demote')).status, 200);
  assert.equal(cors(), undefined, 'a secondary serves no browser by them');
  assert.notEqual(vault.core.activeSince(), undefined, 'it leads its own cluster');
  await vault.close();
  assert.equal(vault.core.activeSince(), undefined);
});

test('a role change cancels key ceremonies', async () => {
  const { vault, call } = await stage();
  const { nonce, started } = (await call('update', 'sys/generate-root/attempt')).json;
  assert.equal(started, true);
  const shares = { secret_shares: 1, secret_threshold: 1 };
  assert.equal((await call('update', 'sys/rekey/init', shares)).json['started'], true);
  assert.equal((await call('update', 'sys/replication/dr/primary/demote')).status, 200);
  const { drOperationToken, rekey } = vault.core.ceremonies;
  assert.equal((await drOperationToken.status()).started, false);
  const reason = 'this cluster changed its role or was sealed';
  assert.deepEqual((await drOperationToken.status()).last_attempt, { nonce, outcome: 'cancelled', reason });
  assert.equal((await rekey.status()).last_attempt?.reason, reason);
  assert.equal((await drOperationToken.start({ otp: '', pgpKey: '' }, '127.0.0.1')).started, true);
  await vault.core.replication.promote({ primaryClusterAddr: '', force: true });
  assert.equal((await call('read', 'sys/generate-root/attempt')).json['started'], false);
  await vault.close();
});

test('a cluster keeps its ID when renamed, and its name when none is configured', async () => {
  const disk = new MemoryDisk();
  const first = await stage({ disk });
  const made = first.vault.core.identity();
  assert.equal(made?.clusterName, `vault-cluster-${made?.clusterId.slice(0, 8)}`);
  await first.vault.close();
  for (const [given, shown] of [
    ['west', 'west'],
    [undefined, 'west'],
    ['east', 'east'],
  ] as const) {
    const { vault } = await stage({ disk, clusterName: given, known: first.known });
    assert.deepEqual(vault.core.identity(), { clusterId: made?.clusterId, clusterName: shown });
    await vault.close();
  }
});

test('leaving a role forgets the policies that were in use', async () => {
  const { vault, call } = await stage();
  const { store } = vault.core;
  await call('update', 'sys/policies/acl/p', { policy: 'path "a" { capabilities = ["read"] }' });
  const load = () => store.read((tx) => loadAcl(tx, vault.core.memory, ['p'], undefined));
  const known = await load();
  assert.equal(await load(), known);
  await vault.core.stepDown();
  assert.notEqual(await load(), known);
  await vault.close();
});

test('a closed server is sealed, and closing it again changes nothing', async () => {
  const { vault } = await stage();
  assert.equal(vault.core.nodeState(), 'active');
  await vault.close();
  assert.equal(vault.core.nodeState(), 'sealed');
  await vault.close();
  assert.equal(vault.core.nodeState(), 'sealed');
});

test('a wrapping TTL applies to activation tokens and to control requests', async () => {
  const { call } = await stage();
  const wrapped = async (path: string, body: Json, wrapTtlMs?: number) => {
    const { status, json } = await call('update', path, body, wrapTtlMs);
    return [status, (json['wrap_info'] as Json | null)?.['ttl']];
  };
  const path = 'sys/replication/dr/primary/secondary-token';
  const MINUTE_MS = 60_000;
  assert.deepEqual(await wrapped(path, { id: 'a' }), [200, 1800]);
  assert.deepEqual(await wrapped(path, { id: 'b' }, 5 * MINUTE_MS), [200, 300]);
  assert.deepEqual(await wrapped(path, { id: 'c' }, 120 * MINUTE_MS), [200, 7200]);
  assert.deepEqual(await wrapped(path, { id: 'd', ttl: '10m' }, 120 * MINUTE_MS), [200, 600]);
  assert.deepEqual(await wrapped('sys/replication/dr/primary/disable', {}, MINUTE_MS), [200, 60]);
});
