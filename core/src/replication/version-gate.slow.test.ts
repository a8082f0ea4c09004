import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text } from '../base/bytes.ts';
import { testEnv } from '../base/testing/env.ts';
import { COMMIT_LOG_FEATURE } from '../cluster/raft/join/join-protocol.ts';
import { candidate } from '../cluster/testing/memory-raft.ts';
import type { Json } from '../model/logical/request.ts';
import { messagesIn } from '../storage/archive/message.ts';
import { putJson } from '../storage/barrier/json-entry.ts';
import { NoFreeSpace } from '../storage/engine/engine.ts';
import { MemoryDisk } from '../storage/engine/memory.ts';
import {
  BASELINE,
  FEATURES,
  type Features,
  featureKey,
  LOCAL_MARK,
  SHARED_MARK,
} from '../storage/ledger/features.ts';
import { addDrSecondary, reopen } from '../testing/performance/steps.ts';
import { errorsOf, RaftNodes } from '../testing/raft-nodes.ts';
import { Regions } from '../testing/regions.ts';
import { servedSite } from '../testing/served.ts';
import { type Node, SeveralNodes } from '../testing/several-nodes.ts';
import { DR, PERFORMANCE, type Site, Sites } from '../testing/sites.ts';
import { stage } from '../testing/stage.ts';
import { ABILITIES } from './link/program.ts';
import { CODEC, type Frame } from './performance/protocol/frames.ts';
import { engineWithCommit } from './testing/engine-with-commit.ts';
import { inPlaceOf } from './testing/false-primary.ts';
import { MemoryNetwork } from './testing/memory-network.ts';
import { pairInSync } from './testing/pair.ts';
import { snapshotOf } from './testing/snapshot.ts';

const GATED = 'local-copy';
const OF_TOMORROW = 'of-tomorrow';
const MARKS = [LOCAL_MARK, SHARED_MARK];
const WAY_FORWARD = 'only with 0.5.0 or later: upgrade both sites to 0.5.0 first, or stop both sites';
const OF_0_4_0 = BASELINE.filter((name) => name !== LOCAL_MARK);
/** The heartbeat of a node of release 0.5.0. */
const OLD_NODE = {
  id: 'old',
  hostname: 'old',
  apiAddress: 'https://old.test:8200',
  clusterAddress: '',
  version: '1.18.3',
  features: BASELINE,
};

/** Clusters that connect during `work` say that they support these features. */
async function announcing(features: Features, work: () => Promise<unknown>): Promise<void> {
  Object.assign(ABILITIES, { features });
  await work().finally(() => Object.assign(ABILITIES, { features: FEATURES }));
}

function blockersOf({ vault: { core } }: Pick<Site, 'vault'>, feature = GATED): Promise<readonly string[]> {
  return core.store.read((tx) => core.replication.versionGate.blockers(tx, feature));
}

function featuresOf({ vault }: Pick<Site, 'vault'>): Features {
  return vault.core.barrier.ledger.features();
}

function startUsing({ vault }: Site, feature: string): Promise<void> {
  return vault.core.store.transact(async (tx) => putJson(tx, featureKey(feature), { time: 0 }));
}

async function snapshotBegin({ vault }: Site): Promise<Json> {
  const { state } = await snapshotOf(vault.core);
  const pieces = async function* () {
    yield state;
  };
  return JSON.parse(text((await messagesIn(pieces()).next()).value.value));
}

test('new data is marked, also on a secondary and in a snapshot, and earlier data at its first start', async () => {
  const { sites, a, b } = await Sites.pair();
  for (const site of [a, b])
    assert.partialDeepStrictEqual(await snapshotBegin(site), { format: 3, features: MARKS });
  await sites.settle(
    a.vault.core.store.transact(async (tx) => {
      for (const mark of MARKS) tx.delete(featureKey(mark));
    }),
  );
  await sites.inSync(a, b);
  assert.deepEqual(featuresOf(b), []);
  await a.restart();
  await sites.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  await sites.inSync(a, b);
  assert.deepEqual([featuresOf(a), featuresOf(b)], [MARKS, MARKS]);
});

test('a node serves although its disk has no room for the marks, and stores no write without them', async () => {
  let isFull = false;
  const engine = engineWithCommit(new MemoryDisk(), (commit, writes, fence) =>
    isFull && writes.some(({ key }) => key.endsWith(LOCAL_MARK))
      ? Promise.reject(new NoFreeSpace('full'))
      : commit(writes, fence),
  );
  const { vault, call } = await stage({ engine });
  await vault.core.store.transact(async (tx) => tx.delete(featureKey(LOCAL_MARK)));
  isFull = true;
  await call('update', `${DR}/primary/disable`);
  assert.deepEqual([vault.core.nodeState(), featuresOf({ vault })], ['active', [SHARED_MARK]]);
  const write = async () => (await call('update', 'cubbyhole/x', { a: 'b' })).status;
  assert.equal(await write(), 500);
  assert.equal((await call('delete', 'sys/policies/acl/none')).status, 204);
  isFull = false;
  assert.deepEqual([await write(), featuresOf({ vault })], [204, MARKS]);
  await vault.close();
});

test('a request worker hands its write over while the marks are still to be stored', async () => {
  const { site, one } = await servedSite();
  site.vault.core.barrier.addToNextWrite(async (tx) => putJson(tx, featureKey(GATED), {}));
  assert.equal((await one.try('update', 'kv/data/x', { data: { value: 1 } })).status, 200);
  assert.ok(featuresOf(site).includes(GATED));
  await one.put('x', 2);
});

test('a performance secondary marks its own data, and leaves the shared data to its primary', async () => {
  const { regions, a, b } = await Regions.joined();
  assert.deepEqual(featuresOf(b), MARKS);
  await regions.settle(a.vault.core.store.transact(async (tx) => tx.delete(featureKey(SHARED_MARK))));
  await regions.inStep(a, b);
  await reopen(regions, b, a.keys.unseal);
  assert.deepEqual(featuresOf(b), [LOCAL_MARK]);
});

test('a DR primary tells a secondary before 0.5.0 the way forward, and admits it after its upgrade', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  await announcing(OF_0_4_0, async () => {
    sites.network.reset(a.address, b.address);
    await clock.advance(2000);
  });
  const status = JSON.stringify((await b.read(`${DR}/status`)).at('data'));
  assert.match(status, new RegExp(`the secondary runs .*${WAY_FORWARD}`));
  assert.doesNotMatch(status, /new activation token/);
  await sites.inSync(a, b);
});

test('a DR secondary does not follow a primary before 0.5.0, and names the way forward', async () => {
  const { world, a, b } = await pairInSync();
  const received = new Set<string>();
  await inPlaceOf(a, async (guest, welcome) => {
    const abilities = { ...welcome.abilities, features: OF_0_4_0 };
    for (let frame = await guest.next(); frame !== undefined; frame = await guest.next()) {
      received.add(frame.kind);
      await guest.send({ ...welcome, software: '0.4.0', abilities });
    }
  });
  const refusal = new RegExp(`the primary runs 0.4.0, .*${WAY_FORWARD}`);
  await world.until('it is refused', async () => refusal.test(JSON.stringify(await b.status())));
  assert.deepEqual([...received], ['hello']);
});

test('a performance primary and secondary each refuse a peer before 0.5.0, and name the way forward', async (t) => {
  const { regions, a, b, clock } = await Regions.joined();
  const problem = async () => {
    regions.network.reset(a.address, b.address);
    await clock.advance(2000);
    return (await b.read(`${PERFORMANCE}/status`)).text('data.problem');
  };
  await announcing(OF_0_4_0, async () =>
    assert.match(await problem(), new RegExp(`secondary runs .*${WAY_FORWARD}`)),
  );
  await regions.inStep(a, b);

  const encode = CODEC.encode.bind(CODEC);
  const asOlder = t.mock.method(CODEC, 'encode', (frame: Frame) =>
    encode(frame.kind === 'welcome' ? { ...frame, measures: undefined } : frame),
  );
  assert.match(await problem(), new RegExp(`primary runs .*${WAY_FORWARD}`));
  asOlder.mock.restore();
  await regions.inStep(a, b);
});

test('a DR secondary of 0.5.0, or of an unknown version, blocks only a later feature, and is refused once that is used', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  const blocked = async () => (await a.read('sys/features')).at('data.blocked');
  const reconnect = () =>
    announcing(BASELINE, async () => {
      sites.network.reset(a.address, b.address);
      await clock.advance(2000);
    });
  await a.write(`${DR}/primary/secondary-token`, { id: 'never-used' });
  assert.deepEqual(await blocked(), {});
  await reconnect();
  assert.match(String(await blockersOf(a)), /^DR secondary "b" \(.+\) runs a version without it$/);
  await sites.part(a, b);
  await a.restart();
  await sites.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  assert.deepEqual(await blocked(), {
    [GATED]: ['DR secondary "b" is not connected, so its version is unknown'],
  });
  const { store, replication } = a.vault.core;
  await assert.rejects(
    store.transact((tx) => replication.versionGate.use(tx, GATED)),
    /cannot use the feature local-copy yet: DR secondary "b" is not connected/,
  );
  await sites.settle(a.write('sys/namespaces/team'));

  await sites.reconnect(a, b);
  assert.deepEqual(await blocked(), {});
  await sites.settle(startUsing(a, GATED));
  await reconnect();
  assert.match(JSON.stringify((await b.read(`${DR}/status`)).at('data')), /lacks \(local-copy\): upgrade it/);
});

test('a performance secondary, and its DR secondary, block a shared feature, and are refused once it is used', async () => {
  const { regions, a, b, clock } = await Regions.joined();
  assert.deepEqual(await blockersOf(a, OF_TOMORROW), ['performance secondary "b" runs a version without it']);
  const d = await addDrSecondary(regions, b, 'd');
  await announcing(BASELINE, async () => {
    regions.network.reset(b.address, d.address);
    await clock.advance(4000);
  });
  assert.deepEqual(await blockersOf(a), [], 'a local feature does not concern them');
  assert.match(
    String(await blockersOf(a, OF_TOMORROW)),
    /^a node or DR secondary of performance secondary "b"/,
  );

  await regions.settle(startUsing(a, OF_TOMORROW));
  regions.network.reset(a.address, b.address);
  await clock.advance(2000);
  assert.match((await b.read(`${PERFORMANCE}/status`)).text('data.problem'), /lacks \(of-tomorrow\)/);
});

test('an older standby node blocks the first use on its own cluster and on its DR primary, until it is upgraded', async () => {
  const env = testEnv();
  const links = new MemoryNetwork(env.timers);
  const network = (address: string) => links.at(address);
  const call = (cluster: SeveralNodes, path: string, body: Json = {}) =>
    cluster.settle(cluster.call(cluster.nodes[0] as Node, 'update', path, body));
  const blockers = async (cluster: SeveralNodes) => String(await blockersOf(cluster.nodes[0] as Node));
  const a = new SeveralNodes({ env, network, prefix: 'a' });
  const unwrapAtPrimary = async ({ token }: { readonly token: string }) =>
    (await a.ask(a.nodes[0] as Node, 'update', 'sys/wrapping/unwrap', {}, token)).json['data'] as Json;
  const b = new SeveralNodes({ env, network, prefix: 'b', unwrapAtPrimary });
  for (const cluster of [a, b]) await cluster.begin(1);
  await b.leases.of('old').echo(OLD_NODE);
  await env.clock.advance(1100);
  assert.equal(await blockers(b), 'node "old" (https://old.test:8200) runs a version without it');

  await call(a, `${DR}/primary/enable`);
  const { token } = (await call(a, `${DR}/primary/secondary-token`, { id: 'b' })).json['wrap_info'] as Json;
  await call(b, `${DR}/secondary/enable`, { token });
  await env.clock.advance(3000);
  assert.equal(await blockers(a), 'a standby node of DR secondary "b" runs a version without it');
  await b.leases.of('new').echo({ ...OLD_NODE, id: 'new', features: FEATURES });
  await env.clock.advance(3000);
  assert.equal(await blockers(a), '');
  for (const cluster of [a, b]) await cluster.close();
});

test('on a shared database, each node names one of a release before 0.5.0, once', async () => {
  const cluster = new SeveralNodes();
  await cluster.begin(2);
  await cluster.leases.of('old').echo(OLD_NODE);
  await cluster.leases.of('older').echo({ ...OLD_NODE, id: 'older', hostname: 'older', features: OF_0_4_0 });
  await cluster.env.clock.advance(3000);
  for (const { log } of cluster.nodes) {
    const warnings = log.lines.filter(({ message }) => message === 'another node is too old');
    assert.deepEqual(
      warnings.map(({ fields }) => fields?.['hostname']),
      ['older'],
    );
  }
  await cluster.close();
});

test('a Raft member blocks the first use only while it sends no heartbeat', async () => {
  const raft = new RaftNodes();
  const a = await raft.startLone('a');
  const blocked = async () => Object((await raft.read(a, 'sys/features')).json['data']).blocked;
  await raft.startJoined('b', a);
  await raft.until('autopilot knows it', async () => {
    const { json } = await raft.read(a, 'sys/storage/raft/autopilot/state');
    return Object(json['data']).servers.b?.healthy === true;
  });
  assert.deepEqual(await blocked(), {});
  const members = raft.machine('a').member?.raft ?? assert.fail('a is a member');
  members.add(candidate('down'));
  await raft.pass(1100);
  assert.deepEqual(await blocked(), { [GATED]: ['node "down" is not connected, so its version is unknown'] });
  await raft.close();
});

test('a node that lacks a feature in use cannot join a Raft cluster', async () => {
  const raft = new RaftNodes();
  const a = await raft.startLone('a');
  await raft.startJoined('c', a);
  const features = [...FEATURES.filter((name) => name !== SHARED_MARK), COMMIT_LOG_FEATURE];
  raft.intercept = (request, send) =>
    send(request.path.endsWith('/answer') ? { ...request, body: { ...request.body, features } } : request);
  const b = await raft.start('b');
  await raft.join(b, a);
  assert.match(errorsOf(await raft.submitKeys(b)), /the version of node "b" lacks \(policy-settings\)/);
  assert.deepEqual(raft.machine('a').member?.raft.ids(), ['a', 'c']);
  await raft.close();
});
