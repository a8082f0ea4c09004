/** Disaster recovery between two clusters of three nodes each: whichever node is asked, and whichever is active. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '../../base/testing/env.ts';
import { unreachableOutside } from '../../base/testing/outside.ts';
import type { Json } from '../../model/logical/request.ts';
import { MemoryWitness } from '../../replication/dr/witness/testing/memory-witness.ts';
import { UnwrapRefused } from '../../replication/link/enroll/unwrap.ts';
import { MemoryNetwork } from '../../replication/testing/memory-network.ts';
import { fileOf, snapshotOf } from '../../replication/testing/snapshot.ts';
import { ROOT_KEYS_KEY } from '../../storage/barrier/barrier.ts';
import { SEAL_RETRY_MS } from '../../storage/seal/seal-checks.ts';
import { sealsOf, TestKeyService } from '../../storage/seal/testing/key-service.ts';
import { type Node, SeveralNodes } from '../../testing/several-nodes.ts';

const DR_POLICY = `
path "sys/replication/dr/secondary/*" { capabilities = ["update", "sudo"] }
path "sys/seal" { capabilities = ["update", "sudo"] }`;

async function pair({ autoSeals = false, witness }: { autoSeals?: boolean; witness?: MemoryWitness } = {}) {
  const env = testEnv();
  const network = new MemoryNetwork(env.timers);
  const clusters: SeveralNodes[] = [];
  /** The nodes without a route out of their site. */
  const unrouted = new Set<string>();
  const apis = { areOpen: false };
  const make = (prefix: string) => {
    const settings = sealsOf(new TestKeyService(env).wrapper());
    const made = new SeveralNodes({
      ...(autoSeals && { seals: () => settings }),
      env,
      prefix,
      network: (address) => network.at(address),
      unwrapAtPrimary: async ({ apiAddress, token }) => {
        const at = clusters.find(({ nodes }) => nodes.some(({ name }) => apiAddress.includes(`//${name}.`)));
        const by = at?.nodes.find(({ name }) => apiAddress.includes(`//${name}.`));
        if (at === undefined || by === undefined) throw new UnwrapRefused(404, 'Not Found');
        const answer = await at.call(by, 'update', 'sys/wrapping/unwrap', {}, token);
        if (answer.status !== 200) throw new UnwrapRefused(answer.status, JSON.stringify(answer.json));
        return answer.json['data'] as Json;
      },
    });
    made.witness = witness;
    made.unrouted = unrouted;
    made.edgesOf = (name) => ({
      outside: {
        ...unreachableOutside,
        http: async (request, signal) =>
          apis.areOpen && !unrouted.has(name)
            ? { status: prefix === 'a' ? 472 : 503, headers: {}, body: new Uint8Array() }
            : unreachableOutside.http(request, signal),
      },
    });
    clusters.push(made);
    return made;
  };
  const a = make('a');
  const b = make('b');
  await a.begin();
  await b.begin();
  const isolate = ({ name }: Node) => {
    unrouted.add(name);
    for (const other of (name.startsWith('a') ? b : a).nodes)
      network.hold(`${name}.test:8201`, `${other.name}.test:8201`);
  };
  return { a, b, network, apis, isolate };
}

/** A standby node of `cluster`, or any node if none is active. */
function standby(cluster: SeveralNodes): Node {
  const found = cluster.nodes.find((node) => node !== cluster.active() && node.state === 'standby');
  assert.ok(found !== undefined, 'no node stands by');
  return found;
}

async function order(cluster: SeveralNodes, path: string, body: Json = {}, token?: string): Promise<Json> {
  const asked = cluster.call(standby(cluster), 'update', `sys/replication/dr/${path}`, body, token);
  const { status, json } = await cluster.settle(asked);
  assert.ok(status < 300, `${path}: ${status} ${JSON.stringify(json)}`);
  return json;
}

async function secondaryToken(cluster: SeveralNodes, id: string): Promise<string> {
  const { wrap_info: info } = await order(cluster, 'primary/secondary-token', { id });
  return (info as { token: string }).token;
}

async function put(cluster: SeveralNodes, key: string, value: string): Promise<void> {
  const { status, json } = await cluster.settle(
    cluster.call(standby(cluster), 'update', `cubbyhole/${key}`, { value }),
  );
  assert.equal(status, 204, JSON.stringify(json));
}

async function inSync(primary: SeveralNodes, secondary: SeveralNodes): Promise<number> {
  return secondary.until('the secondary holds what the primary holds', () => {
    const [ours, theirs] = [primary, secondary].map((cluster) => cluster.active()?.vault.core.barrier);
    if (ours === undefined || theirs === undefined || theirs.sealed()) return false;
    return ours.ledger.head().root === theirs.ledger.head().root;
  });
}

async function linkedPair(options?: Parameters<typeof pair>[0]) {
  const made = await pair(options);
  const { a, b } = made;
  await order(a, 'primary/enable');
  await order(b, 'secondary/enable', { token: await secondaryToken(a, 'b') });
  await inSync(a, b);
  return made;
}

async function newDrToken(cluster: SeveralNodes): Promise<string> {
  const write = (path: string, body: Json) =>
    cluster.settle(cluster.call(standby(cluster), 'update', path, body));
  await write('sys/policies/acl/dr', { policy: DR_POLICY });
  const { json } = await write('auth/token/create-orphan', { type: 'batch', policies: ['dr'], ttl: '8h' });
  return (json['auth'] as { client_token: string }).client_token;
}

const replaced = (cluster: SeveralNodes, node: Node) =>
  cluster.until('another node is active', () => ![node, undefined].includes(cluster.active()));

/** Pauses the active node until another has taken over, and returns it, still paused. */
async function replaceActive(cluster: SeveralNodes): Promise<Node> {
  const first = cluster.active() as Node;
  first.pause();
  await replaced(cluster, first);
  return first;
}

test('links follow the active node on both sides, and any node accepts DR commands', async () => {
  const { a, b } = await pair();
  await order(a, 'primary/enable');
  const drToken = await newDrToken(a);
  await put(a, 'k', '1');
  await order(b, 'secondary/enable', { token: await secondaryToken(a, 'b') });
  await inSync(a, b);

  // The others notice that their data has other keys.
  const others = b.nodes.filter((node) => node !== b.active());
  await b.until('the others are sealed', () => others.every((node) => node.state === 'sealed'));
  b.keys = a.keys;
  b.token = a.token;
  for (const node of others) {
    const { json } = await b.settle(b.ask(node, 'read', 'sys/seal-status'));
    assert.match(String(json['seal_reason']), /unseal this node with the unseal keys of that primary/);
    await b.unseal(node);
    const health = await b.settle(b.call(node, 'read', 'sys/health'));
    assert.deepEqual([health.status, health.json['standby']], [472, true]);
  }

  const first = await replaceActive(a);
  await put(a, 'k', '2');
  await inSync(a, b);
  first.resume();

  const follower = await replaceActive(b);
  await put(a, 'k', '3');
  await inSync(a, b);
  follower.resume();
  await b.until('the first follower stands by', () => follower.state === 'standby');

  await order(a, 'primary/demote');
  await order(b, 'secondary/promote', {}, drToken);
  await put(b, 'k', '4');
  await order(a, 'secondary/update-primary', { token: await secondaryToken(b, 'a') }, drToken);
  await put(b, 'k', '5');
  await inSync(b, a);
  const { json } = await b.settle(b.call(standby(b), 'read', 'cubbyhole/k'));
  assert.deepEqual(json['data'], { value: '5' });
  for (const node of a.nodes) assert.notEqual(node.state, 'sealed', 'they have the keys already');
  await a.close();
  await b.close();
});

test('the standby nodes of a fenced cluster fail health checks, as its active node does', async () => {
  const { a, b } = await pair();
  await order(a, 'primary/enable');
  const drToken = await newDrToken(a);
  await order(b, 'secondary/enable', { token: await secondaryToken(a, 'b') });
  await inSync(a, b);
  const promoted = b.call(
    b.active() as Node,
    'update',
    'sys/replication/dr/secondary/promote',
    { force: true },
    drToken,
  );
  assert.equal((await b.settle(promoted)).status, 200);
  await a.until('the old primary is fenced', () => a.active()?.state === 'fenced');
  for (const node of a.nodes) {
    await a.until(`${node.name} answers 503`, async () => {
      const { status } = await a.settle(a.call(node, 'read', 'sys/health'));
      return status === 503;
    });
  }
  assert.equal(a.nodes.filter(({ state }) => state === 'standby').length, 2);
  await a.close();
  await b.close();
});

function allUnderKeyOf(cluster: SeveralNodes, other: Node | undefined): Promise<number> {
  const rootKey = String(other?.vault.core.barrier.rootKey());
  const isOpen = ({ vault: { core } }: Node) =>
    !core.barrier.sealed() && String(core.barrier.rootKey()) === rootKey;
  return cluster.until(
    'every node has the new root key',
    () => cluster.nodes.every(isOpen) && cluster.active() !== undefined,
  );
}

test('the standby nodes of a new secondary with an auto seal unseal themselves under the new root key', async () => {
  const { a, b } = await linkedPair({ autoSeals: true });
  const begun = b.env.clock.monotonic();
  await allUnderKeyOf(b, a.active());
  assert.ok(b.env.clock.monotonic() - begun < SEAL_RETRY_MS / 2, 'they do not wait for the next retry');
  await a.close();
  await b.close();
});

test('the nodes of a secondary stay unsealed when its active node stops at the commit of a new root key', async () => {
  const { a, b } = await linkedPair();
  const first = b.active() ?? assert.fail();
  const others = b.nodes.filter((node) => node !== first);
  await b.until('the others are sealed', () => others.every((node) => node.state === 'sealed'));
  b.keys = a.keys;
  for (const node of others) await b.unseal(node);
  const write = async (path: string, body?: Json) => {
    const { status, json } = await a.settle(a.call(standby(a), 'update', path, body));
    assert.ok(status < 300, JSON.stringify(json));
    return json;
  };
  const unwatch = first.vault.core.barrier.ledger.onChange((keys) => {
    if (!keys.includes(ROOT_KEYS_KEY)) return;
    unwatch();
    first.pause();
  });
  await write('sys/rotate/root');
  await b.until('another node is active', () => others.some((node) => node === b.active()));
  const certificate = b.active()?.vault.forwardedBy?.();
  const { nonce } = await write('sys/rekey/init', { secret_shares: 1, secret_threshold: 1 });
  await write('sys/rekey/update', { nonce, key: a.keys[0] });
  await inSync(a, b);
  first.resume();
  await allUnderKeyOf(b, a.active());
  await b.until('the certificate is new', () => b.active()?.vault.forwardedBy?.() !== certificate);
  await a.close();
  await b.close();
});

test('every node unseals itself after the forced restore of another cluster with the same key service', async () => {
  const env = testEnv();
  const settings = sealsOf(new TestKeyService(env).wrapper());
  const [a, b] = ['a', 'b'].map((prefix) => new SeveralNodes({ env, prefix, seals: () => settings }));
  assert.ok(a && b);
  await a.begin(1);
  await b.begin();
  const [from, to] = [a.active()?.vault.core, b.active()?.vault.core];
  assert.ok(from && to);
  const file = fileOf(await a.settle(snapshotOf(from)));
  await b.settle(to.replication.restore({ file, force: true, seal: (swap) => to.seal.seal(swap) }));
  await allUnderKeyOf(b, a.active());
  await a.close();
  await b.close();
});

async function armedPair() {
  const witness = new MemoryWitness();
  const { a, b, network, ...routes } = await linkedPair({ autoSeals: true, witness });
  b.token = a.token;
  await assert.rejects(order(a, 'auto-failover', { mode: 'on', ttl: '2s', delay: '3s' }), /leader election/);
  await order(a, 'auto-failover', { mode: 'on', ttl: '4s', delay: '6s', max_loss: 0 });
  await assert.rejects(
    order(a, 'auto-failover', { paused: true, ttl: '2s', delay: '3s' }),
    /leader election/,
  );
  const armed = () =>
    a.until('armed', () => a.active()?.vault.core.replication.witness.view().armed === true);
  const staysSecondary = async () => {
    await a.env.clock.advance(8000);
    assert.equal(b.active()?.state, 'dr-secondary');
  };
  await armed();
  return { a, b, network, witness, armed, staysSecondary, ...routes };
}

test('elections cause no automatic failover, a shutdown does, and the new primary outlasts its own election', async () => {
  const { a, b, armed, staysSecondary } = await armedPair();
  for (const cluster of [a, b]) {
    const deposed = await replaceActive(cluster);
    await put(a, 'k', '1');
    await staysSecondary();
    deposed.resume();
    await put(a, 'k', '2');
    await a.env.clock.advance(2000);
    await armed();
  }
  await a.settle(Promise.all(a.nodes.map(({ vault }) => vault.close())));
  await b.until('promoted', () => b.active()?.state === 'active');
  await put(b, 'k', '3');
  await replaceActive(b);
  await put(b, 'k', '4');
});

for (const first of ['active', 'standby', 'paused'] as const) {
  test(`sealing every node causes no automatic failover (first the ${first} one)`, async () => {
    const { a, armed, staysSecondary } = await armedPair();
    const active = a.active() as Node;
    const standbys = a.nodes.filter((node) => node !== active);
    const seal = async (node: Node) =>
      assert.equal((await a.settle(a.ask(node, 'update', 'sys/seal'))).status, 204);
    if (first === 'paused') active.pause();
    for (const node of { active: [active, ...standbys], standby: [...standbys, active], paused: standbys }[
      first
    ]) {
      if (first !== 'paused') await armed();
      await seal(node);
    }
    await staysSecondary();
  });
}

test('a leader does not arm again in the time in which a sealed standby may have cost it the quorum', async () => {
  const { a, staysSecondary } = await armedPair();
  await a.settle(a.ask(standby(a), 'update', 'sys/seal'));
  await a.settle(a.ask(standby(a), 'update', 'sys/seal'));
  await a.env.clock.advance(2500);
  await a.settle((a.active() as Node).vault.close());
  await staysSecondary();
});

test('without the witness, a standby has the active node disarm before its seal', async () => {
  const { a, witness, staysSecondary } = await armedPair();
  const node = standby(a);
  witness.link = 'down';
  assert.equal((await a.settle(a.ask(node, 'update', 'sys/seal'))).status, 204);
  assert.doesNotMatch(JSON.stringify(node.log.lines), /could not be disarmed/);
  for (const other of a.nodes) other.pause();
  witness.link = 'up';
  await staysSecondary();
});

test('a standby that is sealed without the witness and the active node says that the pair is still armed', async () => {
  const { a, witness } = await armedPair();
  const node = standby(a);
  for (const other of a.nodes) if (other !== node) other.pause();
  witness.link = 'down';
  assert.equal((await a.settle(a.ask(node, 'update', 'sys/seal'))).status, 204);
  assert.match(JSON.stringify(node.log.lines), /could not be disarmed/);
});

test('without the witness, the secondary leaves a silent leader in time to grant to the next', async () => {
  const { a, b, network, witness } = await armedPair();
  const first = a.active() as Node;
  witness.link = 'down';
  for (const { name } of b.nodes) network.hold(`${first.name}.test:8201`, `${name}.test:8201`);
  network.balance(`${first.name}.test:8201`, undefined);
  await replaceActive(a);
  await put(a, 'k', '1');
});

test('a node passes standbyok through a step-down and an unseal only in the primary', async () => {
  const { a, b } = await linkedPair({ autoSeals: true });
  const health = async (cluster: SeveralNodes, node: Node) =>
    (await cluster.ask(node, 'read', 'sys/health', {}, '', { query: { standbyok: ['true'] } })).status;

  for (const [cluster, expected] of [
    [a, 200],
    [b, 472],
  ] as const) {
    const node = cluster.active() as Node;
    const { core } = node.vault;
    node.pause();
    const steppedDown = core.stepDown();
    // One call to the storage at a time, until the old `Vault` instance has given up its keys.
    await cluster.until('the vault is retired', () => {
      if (core.barrier.sealed()) return true;
      node.resume();
      node.pause();
      return false;
    });
    assert.equal(await health(cluster, node), expected);
    node.resume();
    await cluster.settle(steppedDown);
  }

  const starting = await b.start('b4');
  const seen = new Set<number>();
  await b.until('it knows its role', () => {
    starting.resume();
    starting.pause();
    void health(b, starting).then((status) => seen.add(status));
    return seen.has(472);
  });
  assert.deepEqual([...seen], [503, 472]);
  await a.close();
  await b.close();
});

async function routedPair() {
  const made = await armedPair();
  const { a, b } = made;
  await order(a, 'auto-failover', { ttl: '10s', delay: '30s' });
  await b.until('all are unsealed', () => b.nodes.every(({ state }) => state !== 'sealed'));
  await a.env.clock.advance(3000);
  await made.armed();
  return { ...made, first: a.active() as Node };
}

const leaseHeld = (cluster: SeveralNodes) =>
  cluster.until(
    'the lease is held',
    () => cluster.active()?.vault.core.replication.guard.lease()?.state === 'held',
  );

test('an active node without routes out of its site hands over to the node that has them, within its write lease', async () => {
  const { a, b, first, isolate } = await routedPair();
  const second = standby(a);
  const writes: Promise<{ readonly status: number }>[] = [];
  for (const node of [first, second]) isolate(node);
  const ms = await a.until('another node is active', () => {
    if (a.env.clock.monotonic() % 500 < 50 && a.active() === first)
      writes.push(a.ask(first, 'update', 'cubbyhole/k', { value: 'waits' }));
    return ![first, undefined].includes(a.active());
  });
  assert.ok(ms < 10_000, `${ms} ms on the manual clock`);
  assert.notEqual(a.active(), second);
  assert.deepEqual(
    new Set((await a.settle(Promise.all(writes))).map(({ status }) => status)),
    new Set([502]),
  );
  await inSync(a, b);
  await put(a, 'k', '1');
  assert.equal(b.active()?.state, 'dr-secondary');
});

test('a witness that no node reaches moves no role, unless a standby node reaches the DR secondary', async () => {
  const { a, b, witness, first, isolate, apis } = await routedPair();
  const ofB = b.active() as Node;
  witness.link = 'silent';
  isolate(first);
  await a.env.clock.advance(20_000);
  assert.deepEqual([a.active()?.name, b.active()?.name], [first.name, ofB.name]);
  assert.deepEqual(first.vault.core.fitness?.causes(), ['witness', 'secondary']);
  apis.areOpen = true;
  await replaced(a, first);
  await leaseHeld(a);
  witness.link = 'up';
  await a.env.clock.advance(10_000);
  assert.equal(b.active()?.name, ofB.name);
});

test('the active node of a DR secondary hands over when it alone has lost the witness', async () => {
  const { b, armed } = await routedPair();
  const first = b.active() as Node;
  b.unrouted.add(first.name);
  await replaced(b, first);
  await armed();
  assert.deepEqual(first.vault.core.fitness?.causes(), ['witness']);
});

test('without the witness, the active node of a DR secondary hands over to one that reaches the primary', async () => {
  const { a, b, witness, isolate, apis } = await routedPair();
  const first = b.active() as Node;
  witness.link = 'silent';
  isolate(first);
  await a.env.clock.advance(30_000);
  assert.equal(b.active()?.name, first.name);
  assert.deepEqual(first.vault.core.fitness?.causes(), ['witness', 'primary']);
  apis.areOpen = true;
  await replaced(b, first);
  await leaseHeld(a);
});

test('an active node whose commits hang hands over, and its site stays the primary', async () => {
  const { a, b, first } = await routedPair();
  first.vault.core.barrier.ledger.commit = () => new Promise(() => undefined);
  void a.ask(first, 'update', 'cubbyhole/k', { value: 'waits' });
  await replaced(a, first);
  assert.deepEqual(first.vault.core.fitness?.causes(), ['commits']);
  await a.env.clock.advance(35_000);
  await inSync(a, b);
  assert.equal(b.active()?.state, 'dr-secondary');
});

test('a primary whose audit devices hang on every node is replaced within the delay and 15 s', async () => {
  const { a, b, first } = await routedPair();
  for (const node of [...a.nodes, ...b.nodes]) node.audited = [];
  await a.settle(a.ask(first, 'update', 'sys/audit/file', { type: 'file', options: { file_path: 'x' } }));
  await inSync(a, b);
  for (const node of a.nodes) node.auditDelay = () => new Promise(() => undefined);
  void a.ask(first, 'update', 'cubbyhole/k', { value: 'waits' });
  await a.env.clock.advance(40_000);
  assert.equal(b.active()?.state, 'active');
  await a.until('it has rejoined', () => a.active()?.state === 'dr-secondary');
});
