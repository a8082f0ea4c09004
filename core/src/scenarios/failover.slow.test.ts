/** Readiness and the four DR workflows through the API of whole clusters. The simulation crashes them at every step. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { testEnv } from '../base/testing/env.ts';
import type { Json } from '../model/logical/request.ts';
import { AGREEMENT_KEYS } from '../replication/dr/switchover-agreement.ts';
import { MemoryNetwork } from '../replication/testing/memory-network.ts';
import { type Node, SeveralNodes } from '../testing/several-nodes.ts';

const DR = 'sys/replication/dr';

const nodeOf = (cluster: SeveralNodes) => cluster.nodes[0] as Node;
const coreOf = (cluster: SeveralNodes) => nodeOf(cluster).vault.core;
const portOf = (cluster: SeveralNodes) => coreOf(cluster).config.clusterAddress.replace('https://', '');
const reportsOf = (cluster: SeveralNodes) => coreOf(cluster).replication.workflows.reports();

/** Rejects with `<status> <errors>`. */
async function post(cluster: SeveralNodes, path: string, body: Json = {}, token?: string): Promise<Json> {
  const { status, json } = await cluster.settle(cluster.call(nodeOf(cluster), 'update', path, body, token));
  if (status >= 300) throw new Error(`${status} ${json['errors']}`);
  return (json['data'] ?? json['auth']) as Json;
}

async function order(cluster: SeveralNodes, verb: string, body: Json = {}): Promise<Json> {
  await coreOf(cluster).replication.storeOperationToken('operation');
  return post(cluster, `${DR}/${verb}`, body, 'operation');
}

async function batchToken(primary: SeveralNodes, command: string, rules = ''): Promise<string> {
  const policy = `path "${DR}/secondary/${command}" { capabilities = ["update"] }\n${rules}`;
  await post(primary, `sys/policies/acl/${command}`, { policy });
  return String(
    (await post(primary, 'auth/token/create-orphan', { type: 'batch', policies: [command] }))['client_token'],
  );
}

function inSync(primary: SeveralNodes, standby: SeveralNodes): Promise<number> {
  return standby.until('the standby streams', async () => {
    const [ours, theirs] = await Promise.all(
      [primary, standby].map((each) => coreOf(each).replication.status()),
    );
    return theirs?.['state'] === 'stream-wals' && ours?.['merkle_root'] === theirs['merkle_root'];
  });
}

async function pair(t: TestContext) {
  const env = testEnv();
  const network = new MemoryNetwork(env.timers);
  const make = async (prefix: string) => {
    const cluster = new SeveralNodes({ env, prefix, network: (address) => network.at(address) });
    t.after(() => cluster.close());
    await cluster.begin(1);
    return cluster;
  };
  const a = await make('a');
  await post(a, `${DR}/primary/enable`);
  const activation = async (primary: SeveralNodes, standby: SeveralNodes, id: string) =>
    post(primary, `${DR}/primary/secondary-token`, {
      id,
      ...(await post(standby, `${DR}/secondary/generate-public-key`)),
    });
  const standby = async (id: string) => {
    const cluster = await make(id);
    await post(cluster, `${DR}/secondary/enable`, await activation(a, cluster, id));
    await inSync(a, cluster);
    cluster.token = a.token;
    return cluster;
  };
  return { env, network, a, b: await standby('b'), standby, activation };
}

test('a refused workflow and a dry run change nothing', async (t) => {
  const { a, b } = await pair(t);
  await assert.rejects(order(b, 'failover'), /400 only "force" .* is alive and connected/);
  await assert.rejects(order(b, 'switchover', { cluster: 'paris' }), /400 this cluster is .*, not "paris"/);
  await assert.rejects(order(b, 'switchover', { primary_cluster_addr: 'a b' }), /400/);
  await assert.rejects(post(a, `${DR}/switchover`), /400 .* is already the primary/);
  await assert.rejects(post(b, `${DR}/switchover`), /403/);
  await assert.rejects(order(b, 'switchover', { 'dry-run': true }), /400 .*did you mean "dry_run"/);
  await assert.rejects(order(b, 'switchover', { preview: true }), /400 .* has no parameter preview/);
  assert.equal((await order(b, 'switchover', { dry_run: true }))['possible'], 'yes');
  assert.deepEqual([nodeOf(a).state, nodeOf(b).state, await reportsOf(b)], ['active', 'dr-secondary', []]);
});

test('a switchover happens once, however often it is sent, and its token authorizes no second one', async (t) => {
  const { a, b } = await pair(t);
  const [first, second] = await Promise.all([order(b, 'switchover'), order(b, 'switchover')]);
  assert.deepEqual([first['state'], first['epoch'], typeof first['gap_ms']], ['done', 2, 'number']);
  assert.deepEqual([second, await post(b, `${DR}/switchover`, {}, 'operation')], [first, first]);
  await order(a, 'failback');
  await inSync(a, b);
  await assert.rejects(post(b, `${DR}/switchover`, {}, 'operation'), /403/);
});

test('a primary that cannot reach the switchover target keeps serving, and the same command continues', async (t) => {
  const { network, a, b } = await pair(t);
  network.balance(portOf(b), 'nowhere.test:1');
  await assert.rejects(order(b, 'switchover'), /400 .* cannot reach the cluster port/);
  await post(a, 'cubbyhole/still', { value: 'served' });
  assert.equal((await reportsOf(b))[0]?.state, 'interrupted');
  network.balance(portOf(b), portOf(b));
  assert.partialDeepStrictEqual(await order(b, 'switchover'), {
    id: 1,
    attempts: 2,
    state: 'done',
    error: null,
  });
});

test('a batch token for promote authorizes a failover, and the report names what force skipped', async (t) => {
  const { a, b } = await pair(t);
  const [promotes, recovers] = [await batchToken(a, 'promote'), await batchToken(a, 'recover')];
  await inSync(a, b);
  await assert.rejects(post(b, `${DR}/failover`, { force: true }, recovers), /403/);
  await assert.rejects(post(b, `${DR}/follow`, {}, promotes), /403/);
  assert.match(String((await post(b, `${DR}/failover`, { force: true }, promotes))['skipped']), /^link: /);
});

test('a rule that denies a workflow overrides the grant of promote', async (t) => {
  const { a, b } = await pair(t);
  const token = await batchToken(a, 'promote', `path "${DR}/switchover" { capabilities = ["deny"] }`);
  await inSync(a, b);
  await assert.rejects(post(b, `${DR}/switchover`, {}, token), /403/);
});

test('only a token of the new primary lets a cluster follow it', async (t) => {
  const { a, b } = await pair(t);
  await order(b, 'failover', { force: true });
  await a.until('a is fenced', () => nodeOf(a).state === 'fenced');
  const weak = await batchToken(b, 'promote');
  await assert.rejects(post(a, `${DR}/follow`), /400 .*"primary_token"/);
  await assert.rejects(post(a, `${DR}/follow`, { primary_token: weak }), /400 .*permission denied/);
  await assert.rejects(post(a, `${DR}/failback`, { primary_token: b.token }), /403/);
  await post(b, `${DR}/primary/secondary-token`, { id: 'taken' });
  await assert.rejects(
    post(a, `${DR}/follow`, { primary_token: b.token, id: 'taken' }),
    /another secondary has the id/,
  );
  assert.equal(nodeOf(a).state, 'fenced');
  assert.equal((await post(a, `${DR}/follow`, { primary_token: b.token }))['state'], 'done');
  assert.partialDeepStrictEqual(await post(a, `${DR}/follow`), { id: 1, state: 'done' });
  assert.equal((await reportsOf(b))[0]?.missing?.exact, true);
});

test('follow refuses a disk that is too small for the differences, and leaves the data as it is', async (t) => {
  const { a, b } = await pair(t);
  await order(b, 'failover', { force: true });
  await a.until('a is fenced', () => nodeOf(a).state === 'fenced');
  for (let n = 0; n < 4; n++) await post(b, `cubbyhole/large-${n}`, { value: ''.padEnd(500_000) });
  const { ledger } = coreOf(a).barrier;
  const [{ hasFreeSpace }, before] = [ledger, ledger.head()];
  await coreOf(b).barrier.ledger.truncateBefore(coreOf(b).barrier.ledger.head().index);
  ledger.hasFreeSpace = async (bytes = 0) => bytes < 3_000_000;
  await assert.rejects(
    post(a, `${DR}/follow`, { primary_token: b.token }),
    /400 .*needs at least 8 MiB more, and the disk of the active node .* The data is unchanged/,
  );
  assert.deepEqual([ledger.head(), ledger.repairing()], [before, false]);
  ledger.hasFreeSpace = hasFreeSpace;
  assert.equal((await order(a, 'follow', { primary_token: b.token }))['state'], 'done');
});

test('a failback without a link names the link as the reason for a token', async (t) => {
  const { a, b } = await pair(t);
  const summary = async () => String((await order(b, 'failback', { dry_run: true }))['summary']);
  assert.doesNotMatch(await summary(), /no link/);
  await post(a, 'sys/seal');
  await b.until(
    'the link is down',
    async () => (await coreOf(b).replication.status())['connection_state'] !== 'ready',
  );
  await assert.rejects(order(b, 'failback'), /400 .*has no link to the primary/);
  assert.match(await summary(), /has no link to .* is lost or demoted, run "failover"/);
  assert.match(String((await order(b, 'failover'))['next']), /Point clients at /);
});

test('a demoted primary finds its successor, and another secondary follows with an activation token', async (t) => {
  const { env, a, b, standby, activation } = await pair(t);
  const c = await standby('c');
  await env.clock.advance(3000);
  await post(a, `${DR}/primary/demote`);
  await order(b, 'failover');
  const toFollow = async () =>
    (await reportsOf(b))[0]?.next.filter((line) => line.includes('dr follow')).length;
  assert.deepEqual([(await reportsOf(b))[0]?.missing?.summary, await toFollow()], ['Nothing is missing.', 2]);
  await order(a, 'follow', { primary_token: b.token });
  await order(c, 'follow', await activation(b, c, 'c'));
  await inSync(b, c);
  assert.equal(await toFollow(), 0);
});

test('a resumed switchover keeps the last cluster address that an attempt gave', async (t) => {
  const { network, a, b } = await pair(t);
  network.balance(portOf(b), 'nowhere.test:1');
  for (const primary_cluster_addr of ['wrong.test:1', 'door.test:1'])
    await assert.rejects(order(b, 'switchover', { primary_cluster_addr }), /cannot reach/);
  network.balance('door.test:1', portOf(b));
  await order(b, 'switchover');
  await inSync(b, a);
  assert.match(String((await coreOf(b).replication.status())['primary_cluster_addr']), /door\.test/);
});

test('a switchover that was interrupted after its promise resumes at a new cluster address', async (t) => {
  const { network, a, b } = await pair(t);
  const { barrier } = coreOf(b);
  const cut = () => network.cut(portOf(a), portOf(b));
  let armed = true;
  barrier.ledger.onChange((keys) => {
    if (armed && keys.includes(AGREEMENT_KEYS.switchover)) cut();
  });
  await assert.rejects(order(b, 'switchover'), /became unreachable/);
  armed = false;
  network.heal(portOf(a), portOf(b));
  network.balance(portOf(b), 'nowhere.test:1');
  network.balance('door.test:1', portOf(b));
  await order(b, 'switchover', { primary_cluster_addr: 'door.test:1' });
  await inSync(b, a);
});
