/** Fencing between nodes that would both write. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { dice } from '../../storage/ledger/testing/world.ts';
import type { Node } from '../../testing/several-nodes.ts';
import { SeveralNodes } from '../../testing/several-nodes.ts';
import type { Leaser } from '../lease/lease.ts';

const DEPOSED_MIN = 50;
const ROUNDS_MAX = 10_000;

/**
 * Takes the lease from a node as soon as that one serves, without telling it, so that only the fencing token separates them. A node
 * that is taking over keeps the lease, so that there is always progress, however slow the machine is.
 */
function usurpers(nodes: () => readonly Node[]): (name: string) => Leaser {
  let holder: string | undefined;
  return (name) => ({
    acquire: async () => {
      const other = nodes().find((node) => node.name === holder);
      if (other !== undefined && other.name !== name && other.state !== 'active') return undefined;
      holder = name;
      return {
        until: () => Number.POSITIVE_INFINITY,
        renew: async () => holder === name,
        release: async () => {
          if (holder === name) holder = undefined;
        },
      };
    },
    holder: async () => undefined,
    echo: async () => undefined,
    members: async () => [],
  });
}

test('nodes that repeatedly depose each other see no corruption and lose no acknowledged write', async () => {
  const nodes: SeveralNodes = new SeveralNodes({ leaserOf: usurpers(() => nodes.nodes) });
  await nodes.begin(2);
  const acknowledged: string[] = [];
  const failed: string[] = [];
  const random = dice(nodes.env);
  const put = async (node: Node, key: string) => {
    const answer = await nodes.ask(node, 'update', `cubbyhole/${key}`, { value: key });
    if (answer.status === 204) acknowledged.push(key);
    return answer;
  };
  const work = async (node: Node, round: number) => {
    const answers = [
      await nodes.ask(node, 'read', `cubbyhole/both${random(20)}`),
      ...(random(2) === 0
        ? [await put(node, `both${random(20)}`), await put(node, `${node.name}-${round}`)]
        : []),
    ];
    for (const { status, json } of answers) if (status === 500) failed.push(JSON.stringify(json));
  };
  const deposed = ({ log }: Node) =>
    log.lines.filter(({ fields }) => /another writer/.test(String(fields?.['reason']))).length;
  for (let round = 0; nodes.nodes.some((node) => deposed(node) < DEPOSED_MIN); round++) {
    assert.ok(round < ROUNDS_MAX, `deposed ${nodes.nodes.map(deposed)} times`);
    await nodes.settle(Promise.all(nodes.nodes.map((node) => work(node, round))));
    // Time passes also when every answer comes at once.
    await nodes.env.clock.advance(50);
  }
  assert.deepEqual(failed, []);
  assert.ok(acknowledged.length > 0);
  const [last, other] = nodes.nodes as [Node, Node];
  await nodes.settle(other.vault.close());
  nodes.nodes.pop();
  // Whether it was deposed last shows at its next write.
  await nodes.settle(nodes.call(last, 'update', 'cubbyhole/end', { value: 'end' }));
  for (const key of acknowledged) {
    const { json } = await nodes.settle(nodes.call(last, 'read', `cubbyhole/${key}`));
    assert.deepEqual(json['data'], { value: key });
  }
  const { corrupted } = await last.vault.core.barrier.ledger.verify();
  assert.deepEqual(corrupted, []);
  await nodes.close();
});

test('a node without ha_enabled waits while another uses the storage, and logs why', async () => {
  const nodes = new SeveralNodes({ alone: true });
  await nodes.begin(2);
  const active = nodes.active() as Node;
  const other = nodes.nodes.find((node) => node !== active) as Node;
  await nodes.settle(nodes.call(active, 'update', 'cubbyhole/k', { value: 'v' }));
  for (const path of ['cubbyhole/k', 'sys/health']) {
    await assert.rejects(
      nodes.settle(nodes.call(other, 'read', path)),
      /^Refusal: another node uses this database: set ha_enabled in both/,
    );
  }
  assert.equal((await nodes.settle(nodes.call(other, 'read', 'sys/seal-status'))).status, 200);
  const said = () => other.log.lines.filter(({ message }) => /another node uses/.test(message)).length;
  await nodes.until('the log says it', () => said() > 0);
  assert.equal(said(), 1);
  assert.ok(active.log.lines.every(({ message }) => !/no longer active|another node uses/.test(message)));
  await nodes.settle(active.vault.close());
  nodes.nodes.splice(nodes.nodes.indexOf(active), 1);
  await nodes.until('the other is active', () => nodes.active() === other);
  assert.equal((await nodes.settle(nodes.call(other, 'read', 'cubbyhole/k'))).status, 200);
  await nodes.close();
});

test('every node of an initialized cluster refuses an init at once', async () => {
  const nodes = new SeveralNodes();
  await nodes.begin(3);
  const sealed = nodes.nodes.find((node) => node !== nodes.active()) as Node;
  await nodes.settle(nodes.call(sealed, 'update', 'sys/seal'));
  const shares = { secret_shares: 1, secret_threshold: 1 };
  for (const node of nodes.nodes) {
    const { status, json } = await nodes.settle(nodes.call(node, 'update', 'sys/init', shares, ''));
    assert.deepEqual([status, json], [400, { errors: ['Vault is already initialized'] }], node.name);
  }
  await nodes.close();
});

test('of concurrent inits on several nodes exactly one succeeds', async () => {
  const nodes = new SeveralNodes();
  const all = [await nodes.start('a'), await nodes.start('b'), await nodes.start('c')];
  const shares = { secret_shares: 1, secret_threshold: 1 };
  const answers = await nodes.settle(
    Promise.all(all.map((node) => nodes.ask(node, 'update', 'sys/init', shares, ''))),
  );
  assert.deepEqual(answers.map(({ status }) => status).sort(), [200, 400, 400]);
  await nodes.close();
});
