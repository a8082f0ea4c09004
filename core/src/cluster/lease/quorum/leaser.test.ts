import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type LeaseNode, LeaseWorld } from './testing/lease-world.ts';

const THREE = ['a', 'b', 'c'];
const FIVE = [...THREE, 'd', 'e'];
const STALLED_MS = 1e9;
const SEEDS = Number(process.env['LEASE_SEEDS'] ?? 12);

/** The node a holds the lease. */
async function led(ids = THREE, multiplier = 1) {
  const world = new LeaseWorld(1, ids, THREE);
  const node = (id: string) => world.nodes.get(id) ?? assert.fail(`${id} is down`);
  world.start('a', multiplier);
  for (const id of ids) node(id).isSealed = id !== 'a';
  await world.pass(3000);
  for (const id of ids) node(id).isSealed = false;
  assert.deepEqual(world.holders, ['a']);
  return { world, node };
}

test('renewals, heartbeats and the quorum check make no call to the consensus', async () => {
  const { world, node } = await led();
  const calls = world.recordCalls;
  world.recordMs = STALLED_MS;
  node('c').isSealed = true;
  await world.pass(20_000);
  for (const { leaser } of world.nodes.values()) {
    await leaser.confirmQuorum();
    const members = (await leaser.members()).map(({ id, active, sealed }) => `${id} ${active} ${sealed}`);
    assert.deepEqual(members, ['a true false', 'b false false', 'c false true']);
  }
  assert.deepEqual([world.active?.id, world.holders.length, world.recordCalls], ['a', 1, calls]);
});

const LOSSES: Readonly<Record<string, (world: LeaseWorld) => unknown>> = {
  dies: (world) => world.nodes.delete('a'),
  'is cut off': (world) => world.isolate('a'),
  'cannot send': (world) => world.cut.add('a>b').add('a>c'),
};
for (const [loss, cause] of Object.entries(LOSSES)) {
  test(`a holder that ${loss} is replaced after one lease period`, async () => {
    const { world } = await led();
    cause(world);
    await world.pass(2700);
    assert.match(world.active?.id ?? '', /[bc]/);
  });
}

test('a holder that gets no answers stops binding the others', async () => {
  const { world } = await led();
  world.cut.add('b>a').add('c>a');
  await world.pass(6500);
  assert.match(world.active?.id ?? '', /[bc]/);
});

test('the holder stays through short pauses, a pause of all nodes, and one in which nobody could replace it', async () => {
  const { world, node } = await led();
  const pause = async (ids: readonly string[], ms: number) => {
    for (const id of ids) node(id).pausedUntil = world.now + ms;
    await world.pass(ms + 3130);
  };
  for (let i = 0; i < 4; i++) await pause(['a'], 2000);
  await pause(['b', 'c'], 4000);
  await pause(THREE, 60_000);
  world.recordMs = STALLED_MS;
  await pause(['a'], 10_000);
  assert.deepEqual([world.active?.id, world.holders], ['a', ['a']]);
});

test('a node that alone has lost the holder still names it, and does not depose it', async () => {
  const { world, node } = await led();
  world.cut.add('a>c').add('c>a');
  await world.pass(10_000);
  assert.deepEqual([(await node('c').leaser.holder())?.id, world.holders], ['a', ['a']]);
});

test('the holder stays through a rolling restart, and its release needs no waiting', async () => {
  const { world, node } = await led(THREE, 10);
  for (const id of ['b', 'c']) {
    world.start(id);
    await world.pass(1000);
  }
  assert.deepEqual(world.holders, ['a']);
  Object.assign(node('a'), { resigns: true, isSealed: true });
  await world.pass(450);
  world.nodes.delete('a');
  await world.pass(1100);
  assert.match(world.active?.id ?? '', /[bc]/);
});

for (const third of ['restarts', 'dies']) {
  test(`an expired lease does not bind a restarted node when the third one ${third}`, async () => {
    const { world, node } = await led();
    node('a').pausedUntil = world.now + 5000;
    for (const id of ['b', 'c']) world.nodes.delete(id);
    await world.pass(5000);
    for (const id of third === 'dies' ? ['b'] : ['b', 'c']) world.start(id);
    await world.pass(third === 'dies' ? 3200 : 1500);
    assert.deepEqual([world.holders.length, world.active !== undefined], [2, true]);
  });
}

test('without the consensus, an expired lease waits for a paused node beside a restarted one', async () => {
  const { world, node } = await led();
  world.recordMs = STALLED_MS;
  world.start('b');
  node('c').pausedUntil = world.now + 4000;
  await world.pass(5000);
  assert.deepEqual([world.active?.id, world.holders], ['a', ['a']]);
});

test('a restart of all nodes needs no waiting', async () => {
  const { world } = await led(THREE, 10);
  for (const id of THREE) world.start(id);
  await world.pass(500);
  assert.equal(world.holders.length, 2);
});

test('restarted nodes keep the promises that they have forgotten, also to a holder with a longer lease', async () => {
  const { world } = await led(THREE, 4);
  world.isolate('a');
  for (const id of ['b', 'c']) world.start(id);
  await world.pass(11_000);
  assert.match(world.active?.id ?? '', /[bc]/);
});

test('nodes that have forgotten a successor do not revive the lease before it', async () => {
  const { world, node } = await led();
  Object.assign(node('a'), { diverged: { ...world.record }, isSealed: true });
  node('a').pausedUntil = world.now + 5000;
  world.isolate('a');
  await world.pass(4000);
  for (const id of ['b', 'c']) world.start(id).isSealed = true;
  world.cut.clear();
  await world.pass(3000);
  assert.deepEqual([world.holders.length, world.active], [2, undefined]);
});

test('the end of an expired lease does not shorten the wait for a forgotten successor', async () => {
  const { world, node } = await led();
  Object.assign(node('a'), { diverged: { ...world.record }, pausedUntil: world.now + 5000 });
  node('c').isSealed = true;
  world.isolate('a');
  await world.pass(5000);
  world.cut.clear();
  world.isolate('b');
  world.start('c').isSealed = true;
  await world.pass(4000);
  assert.deepEqual(world.holders, ['a', 'b', 'a']);
});

test('a new majority waits for a holder that has missed the change of voters', async () => {
  const { world, node } = await led(FIVE);
  const informed = ['c', 'd', 'e'];
  for (const one of ['a', 'b'])
    for (const other of informed) world.cut.add(`${one}>${other}`).add(`${other}>${one}`);
  world.reconfigure(FIVE, informed.map(node));
  await world.pass(6000);
  assert.deepEqual(world.holders, ['a']);
  world.cut.clear();
  world.reconfigure(FIVE);
  await world.pass(1000);
  for (const id of ['a', 'b']) world.nodes.delete(id);
  await world.pass(3000);
  assert.match(world.active?.id ?? '', /[cde]/);
});

test('the only survivor of a recovery gets the lease, also with a damaged record', async () => {
  for (const isDamaged of [false, true]) {
    const { world } = await led();
    world.nodes.clear();
    Object.assign(world, { generation: 1, voters: ['c'] });
    if (isDamaged) world.record.value = '{"form';
    world.start('c');
    await world.pass(3000);
    assert.equal(world.active?.id, 'c');
  }
});

type Fault = (world: LeaseWorld, node: LeaseNode, other: string) => unknown;
const FAULTS: readonly Fault[] = [
  (world, { id }) => world.isolate(id),
  (world, { id }, other) => world.cut.add(`${id}>${other}`),
  (world) => world.cut.clear(),
  (world) => world.cut.clear(),
  (world, node) => Object.assign(node, { pausedUntil: world.now + world.random(9000) }),
  (_, node) => Object.assign(node, { resigns: true }),
  (world) => Object.assign(world, { delayMsMax: [5, 5, 300, 3000][world.random(4)] }),
  (world) => Object.assign(world, { recordMs: [10, 10, 1500, 8000][world.random(4)] }),
];
const restart: Fault = (world, _, other) => world.start(other, 1 + world.random(3));
const changeVoters: Fault = (world, _, other) => {
  const rest = world.voters.filter((id) => id !== other);
  const informed = [...world.nodes.values()].filter(() => world.random(3) > 0);
  if (rest.length > 0)
    world.reconfigure(rest.length < world.voters.length ? rest : [...rest, other], informed);
};
const diverge: Fault = (world, node) => Object.assign(node, { diverged: { ...world.record } });

const CAMPAIGNS = {
  restarts: { ids: THREE, more: [restart, restart, restart] },
  'restarts and changes of voters': { ids: FIVE, more: [restart, changeVoters, changeVoters] },
  'diverged copies of the record': { ids: THREE, more: [diverge] },
};
for (const [name, { ids, more }] of Object.entries(CAMPAIGNS)) {
  test(`no lease is valid beside or after its successor through partitions, pauses and ${name}`, async () => {
    const faults = [...FAULTS, ...more];
    let leases = 0;
    for (let seed = 1; seed <= SEEDS; seed++) {
      const world = new LeaseWorld(seed, ids, THREE);
      const pick = <T>(list: readonly T[]) => list[world.random(list.length)] ?? assert.fail();
      for (let step = 0; step < 40; step++) {
        const node = pick([...world.nodes.values()]);
        pick(faults)(world, pick([node, world.active ?? node]), pick(ids));
        await world
          .pass(world.random(pick([50, 1000, 5000])))
          .catch((error: unknown) => assert.fail(`seed ${seed}: ${error}`));
      }
      world.cut.clear();
      world.reconfigure(world.voters);
      Object.assign(world, { delayMsMax: 5, recordMs: 10 });
      for (let waited = 0; world.active === undefined; waited++) {
        assert.ok(waited < 40, `seed ${seed}: no node gets the lease`);
        await world.pass(1000);
      }
      leases += world.holders.length;
    }
    assert.ok(leases > 2 * SEEDS, 'the faults cause takeovers');
  });
}
