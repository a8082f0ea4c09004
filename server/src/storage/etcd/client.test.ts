import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decode } from '@holdfast/api/protobuf';
import { encode } from '../../libraries/protobuf.ts';
import { METHODS } from './api.ts';
import { EtcdClient } from './client.ts';
import { EtcdProblem, statusProblem } from './problem.ts';
import { endpointTo } from './testing/model.ts';
import { type Behavior, EtcdWorld, HEALTHY, NO_ANSWER } from './testing/world.ts';

const key = Buffer.from('k');
const PUT = { success: [{ put: { key, value: key } }] };
const fails = (text: string) => () => Promise.reject(statusProblem(14, text));

const TROUBLES: Readonly<Record<string, Behavior>> = {
  'is paused': () => NO_ANSWER,
  'has no leader': fails('etcdserver: no leader'),
  'is a learner': fails('etcdserver: rpc not supported for learner'),
  'dies with the request': fails('transport is closing'),
};

for (const [name, trouble] of Object.entries(TROUBLES)) {
  test(`a call leaves a local member that ${name}, and returns to it later`, async () => {
    const world = new EtcdWorld();
    const client = world.client();
    world.behavior = (call) => (call.member === 'a' ? trouble(call) : call.answer());
    await world.run(client.txn(PUT, { repeatable: true }));
    assert.ok(world.now() < 500);
    const writers: string[] = [];
    world.behavior = ({ member, method, answer }) => {
      if (method === 'txn') writers.push(member);
      return answer();
    };
    for (let i = 0; i < 3; i++) {
      await world.pass(3000);
      await world.run(client.txn(PUT));
    }
    assert.equal(writers.at(-1), 'a');
  });
}

test('a proposal that was lost with the leader is repeated as soon as there is a new term', async () => {
  const world = new EtcdWorld();
  const client = world.client();
  await client.txn(PUT);
  world.behavior = ({ method, answer }) => (method === 'txn' ? NO_ANSWER : answer());
  world.after(400, () => {
    world.model.term += 1;
    world.behavior = HEALTHY;
  });
  await world.run(client.txn(PUT, { repeatable: true }));
  assert.ok(world.now() <= 500);
});

test('a call that is not repeatable is sent once, and fails as lost', async () => {
  const world = new EtcdWorld();
  let sent = 0;
  world.behavior = ({ method }) => {
    if (method === 'txn') sent += 1;
    return NO_ANSWER;
  };
  await assert.rejects(world.run(world.client().txn(PUT)), { kind: 'lost' });
  assert.equal(sent, 1);
});

test('without a leader, writes are known to have had no effect, and serializable reads go on', async () => {
  const world = new EtcdWorld();
  const client = world.client();
  world.behavior = ({ needsLeader, answer }) => (needsLeader ? fails('etcdserver: no leader')() : answer());
  await assert.rejects(world.run(client.txn(PUT)), { kind: 'unavailable', message: /no leader/ });
  assert.equal((await world.run(client.range({ key, serializable: true }))).count, 0);
});

test("a call that fails at the voter and at learners reports the voter's error", async () => {
  for (const [trouble, message] of [
    [() => NO_ANSWER, 'etcd did not respond in time'],
    [fails('etcdserver: no leader'), 'b: etcdserver: no leader'],
    [fails('transport is closing'), 'b: transport is closing'],
  ] as const) {
    const world = new EtcdWorld();
    const learner = fails('etcdserver: rpc not supported for learner');
    world.behavior = ({ member }) => (member === 'b' ? trouble() : learner());
    await assert.rejects(world.run(world.client().range({ key })), { message });
  }
});

test('an endpoint that leads to another cluster gets no call', async () => {
  for (const answer of [
    async () => ({ header: { clusterId: '2' } }),
    () => Promise.reject(statusProblem(7, 'etcdserver: permission denied')),
  ]) {
    const world = new EtcdWorld();
    const methods = new Set<string>();
    const foreign = endpointTo('foreign', (method) => {
      methods.add(method);
      return answer();
    });
    const endpoints = [{ ...foreign, local: true }, ...world.client().endpoints];
    const client = new EtcdClient(
      endpoints.map((endpoint) => ({ ...endpoint, clusterId: '1' })),
      { time: world },
    );
    await world.run(client.txn(PUT));
    assert.equal((await world.run(client.range({ key }))).count, 1);
    assert.deepEqual([...methods], ['range']);
  }
});

test('closing the client ends its calls', async () => {
  const world = new EtcdWorld();
  const client = world.client();
  world.behavior = () => NO_ANSWER;
  const call = client.range({ key });
  client.close();
  await assert.rejects(call, EtcdProblem);
});

test('messages keep 64-bit IDs, skip unknown fields, and are refused when cut short', () => {
  const { request, response } = METHODS.memberRemove;
  const bytes = encode(request, { id: 'fedcba9876543210' });
  assert.equal(bytes.toString('hex'), '0890e4d0b287d3aeeefe01');
  assert.deepEqual(decode(request, Buffer.concat([Buffer.from('7a026869', 'hex'), bytes])), {
    id: 'fedcba9876543210',
  });
  const whole = encode(response, { header: { revision: 2 ** 40 } });
  assert.equal(decode(response, whole).header?.revision, 2 ** 40);
  assert.throws(() => decode(response, whole.subarray(0, -1)), RangeError);
});
