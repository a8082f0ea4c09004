import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { testEnv } from '../../base/testing/env.ts';
import type { Json } from '../../model/logical/request.ts';
import type { KeyWrapper, SealSettings } from '../../storage/seal/key-wrapper.ts';
import { SEAL_RETRY_MS } from '../../storage/seal/seal-checks.ts';
import { sealsOf, TestKeyService } from '../../storage/seal/testing/key-service.ts';
import { type Node, SeveralNodes } from '../../testing/several-nodes.ts';

/** Two nodes under a transit seal, or under a Shamir seal. */
async function setUp(t: TestContext, isAuto = true) {
  const env = testEnv();
  const kms = new TestKeyService(env);
  const first = isAuto ? sealsOf(kms.wrapper()) : sealsOf();
  const configured = new Map<string, SealSettings>();
  const cluster = new SeveralNodes({ env, seals: (name) => configured.get(name) ?? first });
  t.after(() => cluster.close());
  await cluster.begin(2);
  const write = (node: Node, path: string, body: Json = {}) =>
    cluster.settle(cluster.ask(node, 'update', path, body));
  return {
    cluster,
    kms,
    write,
    unseal: (node: Node, options: Json = {}) =>
      write(node, 'sys/unseal', { key: cluster.keys[0], ...options }),
    status: async (node: Node) => (await cluster.ask(node, 'read', 'sys/seal-status')).json,
    pass: (ms: number) => cluster.settle(env.timers.sleep(ms)),
    roles() {
      const active = cluster.active();
      const standby = cluster.nodes.find((node) => node !== active);
      assert.ok(active && standby);
      return { active, standby };
    },
    async restart(node: Node, ...wrappers: readonly KeyWrapper[]) {
      await cluster.settle(node.vault.close());
      cluster.nodes.splice(cluster.nodes.indexOf(node), 1);
      configured.set(node.name, sealsOf(...wrappers));
      return cluster.start(node.name);
    },
  };
}

test('every node unseals by itself after the init of one, and after its restart', async (t) => {
  const { cluster, kms, roles, restart } = await setUp(t);
  const node = await restart(roles().active, kms.wrapper());
  await cluster.until('it is unsealed', () => node.state !== 'sealed' && cluster.active() !== undefined);
  assert.deepEqual(cluster.nodes.map(({ state }) => state).sort(), ['active', 'standby']);
});

test('an active node that an operator sealed stays sealed after it has stepped down', async (t) => {
  const { cluster, roles, write, unseal, status, pass } = await setUp(t);
  const { active, standby } = roles();
  await write(active, 'sys/seal');
  await pass(2 * SEAL_RETRY_MS);
  assert.deepEqual([(await status(active))['seal_state'], cluster.active()], ['sealed-by-operator', standby]);
  assert.equal((await unseal(active)).json['sealed'], false);
});

test('recovered nodes take over from each other without the key service', async (t) => {
  const { cluster, kms, write, unseal, status, roles, restart } = await setUp(t);
  kms.state = 'unreachable';
  for (const node of [...cluster.nodes]) await restart(node, kms.wrapper());
  for (const node of cluster.nodes) await unseal(node, { recover: true });
  await cluster.until('one is active', () => cluster.active() !== undefined);
  const { active, standby } = roles();
  await write(active, 'sys/step-down');
  await cluster.until('the other is active', () => cluster.active() === standby);
  assert.equal(active.state, 'standby');
  for (const node of cluster.nodes) assert.equal((await status(node))['unsealed_with_recovery_keys'], true);
});

for (const toAuto of [true, false]) {
  test(`the successor of the active node migrates to ${toAuto ? 'an auto' : 'a Shamir'} seal`, async (t) => {
    const { cluster, kms, write, unseal, status, roles, restart, pass } = await setUp(t, !toAuto);
    const { active, standby } = roles();
    const next = await restart(standby, kms.wrapper({ disabled: !toAuto }));
    const { json } = await unseal(next, { migrate: true });
    assert.deepEqual([json['sealed'], json['migration']], [false, true]);
    await pass(SEAL_RETRY_MS);
    await write(active, 'sys/step-down');
    await cluster.until('it has migrated', async () => (await status(next))['migration'] === false);

    const old = await restart(active, ...(toAuto ? [kms.wrapper()] : []));
    if (!toAuto) await unseal(old);
    await cluster.until('the former active node is a standby', () => old.state === 'standby');
    assert.equal((await status(old))['type'], toAuto ? 'transit' : 'shamir');
  });
}
