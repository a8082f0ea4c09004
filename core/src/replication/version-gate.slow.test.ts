import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text } from '../base/bytes.ts';
import { testEnv } from '../base/testing/env.ts';
import { candidate } from '../cluster/testing/memory-raft.ts';
import type { Json } from '../model/logical/request.ts';
import { messagesIn } from '../storage/archive/message.ts';
import { SEALED_ROOT_KEY } from '../storage/barrier/barrier.ts';
import { FEATURES } from '../storage/ledger/features.ts';
import { addDrSecondary, reopen } from '../testing/performance/steps.ts';
import { addressOf, errorsOf, RaftNodes } from '../testing/raft-nodes.ts';
import { Regions } from '../testing/regions.ts';
import { type Node, SeveralNodes } from '../testing/several-nodes.ts';
import { DR, PERFORMANCE, type Site, Sites } from '../testing/sites.ts';
import { ABILITIES } from './link/program.ts';
import { MemoryNetwork } from './testing/memory-network.ts';
import { snapshotOf } from './testing/snapshot.ts';

const FEATURE = 'performance-replication';
const ENABLE = `${PERFORMANCE}/primary/enable`;
/** The heartbeat of a node of release 0.1.0. */
const OLD_NODE = {
  id: 'old',
  hostname: 'old',
  apiAddress: 'https://old.test:8200',
  clusterAddress: '',
  version: '1.18.3',
};

/** Secondaries that connect during `work` say that they support no feature. */
async function withOlderSecondaries(work: () => Promise<void>): Promise<void> {
  const { features } = ABILITIES;
  Object.assign(ABILITIES, { features: [] });
  await work().finally(() => Object.assign(ABILITIES, { features }));
}

async function snapshotBegin({ vault }: Site): Promise<Json> {
  const { state } = await snapshotOf(vault.core);
  const pieces = async function* () {
    yield state;
  };
  return JSON.parse(text((await messagesIn(pieces()).next()).value.value));
}

test('an older or unknown DR secondary blocks the first use, and is refused afterwards', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  const features = async () => (await a.read('sys/features')).at('data');
  const refusal = async () => (await sites.settle(a.send('update', ENABLE))).text('errors');
  await a.write(`${DR}/primary/secondary-token`, { id: 'never-used' });
  assert.deepEqual(await features(), { in_use: {}, available: FEATURES, blocked: {} });

  await withOlderSecondaries(async () => {
    sites.network.reset(a.address, b.address);
    await clock.advance(2000);
  });
  assert.match(
    await refusal(),
    /cannot use the feature performance-replication yet: DR secondary "b" \(.+\) runs a version without it\./,
  );
  await sites.part(a, b);
  await a.restart();
  await sites.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  const unknown = 'DR secondary "b" is not connected, so its version is unknown';
  const blocked = Object.fromEntries(FEATURES.map((name) => [name, [unknown]]));
  assert.deepEqual(await features(), { in_use: {}, available: [], blocked });
  assert.ok((await refusal()).includes(unknown));
  assert.deepEqual(await snapshotBegin(a), { format: 1, software: '0.1.0' });

  sites.network.heal(a.address, b.address);
  await clock.advance(2000);
  await sites.settle(a.write(ENABLE));
  await sites.inSync(a, b);
  assert.deepEqual(Object.keys(Object((await a.read('sys/features')).at('data.in_use'))), [FEATURE]);
  for (const site of [a, b])
    assert.partialDeepStrictEqual(await snapshotBegin(site), { format: 3, features: [FEATURE] });

  await withOlderSecondaries(async () => {
    sites.network.reset(a.address, b.address);
    await clock.advance(2000);
    assert.match(
      JSON.stringify((await b.read(`${DR}/status`)).at('data')),
      /lacks \(performance-replication\): upgrade it/,
    );
  });
});

test('a performance primary refuses a secondary that lacks a feature in use', async () => {
  const { regions, a, b, clock } = await Regions.joined();
  await withOlderSecondaries(async () => {
    regions.network.reset(a.address, b.address);
    await clock.advance(2000);
    assert.match(
      (await b.read(`${PERFORMANCE}/status`)).text('data.problem'),
      /lacks \(performance-replication\)/,
    );
  });
  await regions.inStep(a, b);
});

test('an older standby node blocks the first use on its own cluster and on its DR primary, until it is upgraded', async () => {
  const env = testEnv();
  const links = new MemoryNetwork(env.timers);
  const network = (address: string) => links.at(address);
  const call = (cluster: SeveralNodes, path: string, body: Json = {}, token?: string) =>
    cluster.settle(cluster.call(cluster.nodes[0] as Node, 'update', path, body, token));
  const a = new SeveralNodes({ env, network, prefix: 'a' });
  const unwrapAtPrimary = async ({ token }: { readonly token: string }) =>
    (await a.ask(a.nodes[0] as Node, 'update', 'sys/wrapping/unwrap', {}, token)).json['data'] as Json;
  const b = new SeveralNodes({ env, network, prefix: 'b', unwrapAtPrimary });
  for (const cluster of [a, b]) await cluster.begin(1);
  await b.leases.of('old').echo(OLD_NODE);
  await env.clock.advance(1100);
  const named = /^400 .* yet: node "old" \(https:\/\/old\.test:8200\) runs a version without it/;
  assert.match(errorsOf(await call(b, ENABLE)), named);
  assert.match(errorsOf(await call(b, `${PERFORMANCE}/secondary/enable`, { token: 'not looked at' })), named);

  await call(a, `${DR}/primary/enable`);
  const { token } = (await call(a, `${DR}/primary/secondary-token`, { id: 'b' })).json['wrap_info'] as Json;
  await call(b, `${DR}/secondary/enable`, { token });
  await env.clock.advance(3000);
  assert.match(
    errorsOf(await call(a, ENABLE)),
    /yet: a standby node of DR secondary "b" runs a version without it/,
  );
  await b.leases.of('new').echo({ ...OLD_NODE, id: 'new', features: [FEATURE] });
  await env.clock.advance(3000);
  assert.equal((await call(a, ENABLE)).status, 200);
  for (const cluster of [a, b]) await cluster.close();
});

test('a new Raft member does not block the first use once autopilot has reported it as healthy', async () => {
  const raft = new RaftNodes();
  const a = await raft.startLone('a');
  await raft.startJoined('b', a);
  await raft.startJoined('c', a);
  await raft.until('autopilot knows it', async () => {
    const { json } = await raft.read(a, 'sys/storage/raft/autopilot/state');
    return Object(json['data']).servers.c?.healthy === true;
  });
  assert.equal((await raft.write(a, ENABLE)).status, 200);
  await raft.close();
});

test('a Raft member without a heartbeat blocks the first use, and an older node cannot join afterwards', async () => {
  const raft = new RaftNodes();
  const a = await raft.startLone('a');
  await raft.startJoined('b', a);
  const members = raft.machine('a').member?.raft ?? assert.fail('a is a member');
  members.add(candidate('down'));
  await raft.pass(1100);
  assert.match(
    errorsOf(await raft.write(a, ENABLE)),
    /yet: node "down" is not connected, so its version is unknown\./,
  );
  await members.of('a').remove('down');
  assert.equal((await raft.write(a, ENABLE)).status, 200);

  raft.intercept = (request, send) =>
    send(
      request.path.endsWith('/answer')
        ? { ...request, body: { ...request.body, features: undefined } }
        : request,
    );
  const c = await raft.start('c');
  await raft.join(c, a);
  assert.match(
    errorsOf(await raft.submitKeys(c)),
    /the version of node "c" lacks \(performance-replication, raft-format-4\)/,
  );
  assert.deepEqual(members.ids(), ['a', 'b']);
  await raft.close();
});

test('an older secondary keeps the root key in place, and one that is away counts with its last version', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  const rotate = () => sites.settle(a.send('update', 'sys/rotate/root'));
  const generation = async () => (await a.read('sys/key-status')).at('data.root_key_generation');
  let key = a.keys.unseal;
  const restartAlone = async () => {
    await sites.part(a, b);
    await a.restart();
    await sites.settle(a.write('sys/unseal', { key }));
  };
  await clock.advance(6000);
  await withOlderSecondaries(async () => {
    sites.network.reset(a.address, b.address);
    await clock.advance(8000);
  });
  assert.match((await rotate()).text('errors'), /root-key-rotation yet: DR secondary "b" .* without it/);
  const started = await sites.settle(a.write('sys/rekey/init', { secret_shares: 1, secret_threshold: 1 }));
  const rekeyed = await sites.settle(a.write('sys/rekey/update', { key, nonce: started.text('nonce') }));
  key = rekeyed.text('keys.0');
  assert.match(rekeyed.text('warnings'), /root key was not replaced.*DR secondary "b"/);
  await sites.inSync(a, b);
  const { ledger } = b.vault.core.barrier;
  assert.deepEqual([ledger.features(), (await ledger.begin().get(SEALED_ROOT_KEY))?.[0]], [[], 1]);
  await restartAlone();
  assert.match((await rotate()).text('errors'), /its version is unknown/);

  sites.network.heal(a.address, b.address);
  await clock.advance(10_000);
  await restartAlone();
  await rotate();
  assert.equal(await generation(), 2);
});

test('a Raft member that has long been down does not block a rotation, unless it was never seen', async () => {
  const raft = new RaftNodes();
  const a = await raft.startLone('a');
  await raft.startJoined('b', a);
  const c = await raft.startJoined('c', a);
  await raft.pass(6000);
  raft.kill(c);
  await raft.pass(70_000);
  const members = raft.machine('a').member?.raft ?? assert.fail('a is a member');
  members.add(candidate('down'));
  assert.match(errorsOf(await raft.write(a, 'sys/rotate/root')), /yet: node "down" is not connected[^;]*$/);
  await members.of('a').remove('down');
  assert.match(errorsOf(await raft.write(a, ENABLE)), /node "c" is not connected/);
  assert.equal((await raft.write(a, 'sys/rotate/root')).status, 204);
  await raft.close();
});

test('an older DR secondary of a performance secondary keeps the root key in place', async () => {
  const { regions, a, b, clock } = await Regions.joined();
  const d = await addDrSecondary(regions, b, 'd');
  const rotateAfterReconnect = async () => {
    regions.network.reset(b.address, d.address);
    await clock.advance(4000);
    return regions.settle(a.send('update', 'sys/rotate/root'));
  };
  const { features } = ABILITIES;
  Object.assign(ABILITIES, { features: features.filter((name) => name !== 'root-key-rotation') });
  const refused = await rotateAfterReconnect().finally(() => Object.assign(ABILITIES, { features }));
  assert.match(
    refused.text('errors'),
    /a node or DR secondary of performance secondary "b" runs a version without it/,
  );
  assert.equal((await rotateAfterReconnect()).status, 204);
});

test('a stopped Raft node of a secondary keeps the root key in place, unless it was seen with this version', async () => {
  const env = testEnv();
  const network = new MemoryNetwork(env.timers);
  const raft: RaftNodes = new RaftNodes(env, {
    network: (address) => network.at(address),
    unwrapAtPrimary: async ({ token }) =>
      (await raft.call(a, 'update', 'sys/wrapping/unwrap', {}, token)).json['data'] as Json,
  });
  const a = await raft.startLone('a');
  const root = raft.token;
  const rotate = () => raft.settle(raft.call(a, 'update', 'sys/rotate/root', {}, root));
  await raft.write(a, `${DR}/primary/enable`);
  const { token } = (await raft.write(a, `${DR}/primary/secondary-token`, { id: 'x' })).json[
    'wrap_info'
  ] as Json;
  const x = await raft.startLone('x');
  const y = await raft.startJoined('y', x);
  await raft.write(x, `${DR}/secondary/enable`, { token, primary_api_addr: addressOf('a') });
  await raft.pass(11_000);
  raft.kill(y);
  const members = raft.machine('x').member?.raft ?? assert.fail('x is a member');
  members.add(candidate('down'));
  await raft.pass(70_000);
  assert.match(errorsOf(await rotate()), /a standby node of DR secondary "x" .* never seen/);
  await members.of('x').remove('down');
  await raft.pass(2000);
  assert.equal((await rotate()).status, 204);
  await raft.close();
});

test('an absent DR secondary of a performance secondary counts with its last version', async () => {
  const { regions, a, b, clock } = await Regions.joined();
  const d = await addDrSecondary(regions, b, 'd');
  const rotateWithout = async () => {
    regions.network.cut(b.address, d.address);
    await reopen(regions, b, a.keys.unseal);
    await clock.advance(15_000);
    return regions.settle(a.send('update', 'sys/rotate/root'));
  };
  const { features } = ABILITIES;
  Object.assign(ABILITIES, { features: features.filter((name) => name !== 'root-key-rotation') });
  regions.network.reset(b.address, d.address);
  await clock.advance(8000).finally(() => Object.assign(ABILITIES, { features }));
  assert.match((await rotateWithout()).text('errors'), /DR secondary of performance secondary "b"/);
  regions.network.heal(b.address, d.address);
  await clock.advance(15_000);
  assert.equal((await rotateWithout()).status, 204);
});
