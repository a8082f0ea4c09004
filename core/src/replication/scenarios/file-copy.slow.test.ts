/** The initial sync between embedded stores: by files, and by the logical copy when that fails. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UNVERIFIED } from '@holdfast/api/dr-status';
import { type Bytes, utf8 } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { memoryEngine } from '../../storage/engine/memory.ts';
import { memoryVolume, VolumeDisk } from '../../storage/engine/testing/memory-volume.ts';
import type { Volume } from '../../storage/engine/volume.ts';
import { DIFFERENCES_PREFIX } from '../../storage/ledger/copy/staged-repair.ts';
import { convertStore } from '../../storage/ledger/folder/conversion.ts';
import { FolderEngine } from '../../storage/ledger/folder/engine.ts';
import { DR_CODEC } from '../dr/protocol/frames.ts';
import { activate, enable, promote } from '../testing/pair.ts';
import { type Cluster, type ClusterOptions, World } from '../testing/world.ts';

const KEYS = 60;
/** The copy takes several seconds. */
const SLOW = { syncBytesPerSecond: 6000 };

/** A machine with the embedded store, whose scans of all data can be held. */
class Machine {
  disk = new VolumeDisk();
  #scans = Promise.withResolvers<void>();
  freeBytes = Number.POSITIVE_INFINITY;

  constructor() {
    this.releaseScans();
  }

  holdScans(): void {
    this.#scans = Promise.withResolvers();
  }

  releaseScans(): void {
    this.#scans.resolve();
  }

  paths(prefix: string): readonly string[] {
    const { files, tables, folders } = this.disk;
    return [...files.keys(), ...tables.keys(), ...folders].filter((path) => path.startsWith(prefix));
  }

  readonly engine = async (_: unknown, env: Env): Promise<FolderEngine> => {
    const plain = memoryVolume(this.disk);
    const volume: Volume = {
      ...plain,
      table: async (path, options) => {
        const table = await plain.table(path, options);
        return {
          ...table,
          takes: async (bytes, need) => bytes < this.freeBytes && table.takes(bytes, need),
          range: async (range) => {
            if (range.from === 'shared/' && !range.keysOnly) await this.#scans.promise;
            return table.range(range);
          },
        };
      },
    };
    const root = memoryEngine('file', this.disk.root);
    await convertStore(root, volume, env);
    return FolderEngine.open(root, volume, env);
  };
}

async function setUp(options: { a?: ClusterOptions; b?: ClusterOptions } = {}) {
  const world = new World();
  const [atA, atB] = [new Machine(), new Machine()];
  const a = await world.cluster('a', { engine: atA.engine, ...options.a });
  const b = await world.cluster('b', { engine: atB.engine, ...options.b });
  for (let i = 0; i < KEYS; i++) await a.write(`seed/${i}`, `value ${i}`);
  await b.write('mine', 'of b');
  await a.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
  const traffic: Bytes[] = [];
  world.network.onFrame = (frame) => traffic.push(frame.slice());
  const count = (kind: string) => traffic.filter((frame) => DR_CODEC.decode(frame).kind === kind).length;
  /** Resolves when some of the files have arrived. */
  const begin = async () => {
    const token = await a.token('b');
    await activate(b, token);
    b.rootKey = a.rootKey;
    await world.until('pieces arrive', async () => Number((await b.status())['sync_bytes']) > 0);
  };
  const verified = () =>
    world.until('b is verified', async () => (await b.inSync(a)) && (await copyState(b)) === undefined);
  return { world, a, b, atA, atB, traffic, count, begin, verified };
}

async function copyState(cluster: Cluster): Promise<string | undefined> {
  return (await cluster.replication.status()).initial_copy?.state;
}

function logged(cluster: Cluster, pattern: RegExp): boolean {
  return cluster.log.lines.some((line) => pattern.test(JSON.stringify(line)));
}

test('a secondary copies files at its bandwidth limit while the primary writes, and then streams', async () => {
  const { world, a, b, atA, count, begin, verified } = await setUp({ b: SLOW });
  const started = world.env.clock.monotonic();
  await begin();
  const { sync_bytes: bytes = 0, sync_total_bytes: total = 0 } = await b.replication.status();
  assert.ok(bytes < total);
  await a.write('seed/1', 'changed');
  await a.remove('seed/2');
  await verified();
  assert.ok(world.env.clock.monotonic() - started >= (1000 * total) / SLOW.syncBytesPerSecond);
  const values = await Promise.all(['seed/0', 'seed/1', 'seed/2', 'mine'].map((key) => b.read(key)));
  assert.deepEqual(values, ['value 0', 'changed', undefined, undefined]);
  assert.deepEqual(['checkpoint-request', 'scan-request', 'nodes-request'].map(count), [1, 0, 0]);
  assert.deepEqual(atA.paths('generations/exports/'), []);
});

test('no own entry is in the traffic, whether it is current, overwritten or deleted', async () => {
  const { a, b, traffic } = await setUp();
  for (const [key, value] of [
    ['own/test/kept', 'MARK stale'],
    ['own/test/kept', 'MARK current'],
    ['own/test/deleted', 'MARK deleted'],
    ['own/test/deleted', undefined],
  ] as const) {
    const transaction = a.ledger.begin();
    transaction.put('local/test/beside', utf8('replicated in the same commit'));
    if (value === undefined) transaction.delete(key);
    else transaction.put(key, utf8(value));
    await a.ledger.commit(transaction);
  }
  await enable(a, b);
  const pieces = traffic
    .map((frame) => DR_CODEC.decode(frame))
    .flatMap((frame) => (frame.kind === 'piece-answer' ? frame.piece : []));
  assert.ok(Buffer.concat(pieces).includes('replicated in the same commit'));
  for (const text of ['MARK', 'own/']) assert.equal(Buffer.concat(traffic).includes(text), false, text);
});

test('both clusters report an unverified copy, also after a restart, until every entry is checked', async () => {
  const { world, a, b, atB, verified } = await setUp();
  const seenByPrimary = async () => (await a.replication.status()).secondaries?.[0]?.initial_copy?.state;
  atB.holdScans();
  await enable(a, b);
  atB.disk = atB.disk.crashed(() => 0);
  await world.settle(b.crash());
  await b.restart();
  await world.until(
    'the primary knows',
    async () => (await b.inSync(a)) && (await seenByPrimary()) === UNVERIFIED,
  );
  const { initial_copy: copy, verdict } = await b.replication.status();
  assert.equal(copy?.state, UNVERIFIED);
  assert.match(verdict?.checks.find(({ name }) => name === 'storage')?.reason ?? '', /not yet verified/);
  assert.equal((await a.replication.status()).protection?.protected, true);
  atB.releaseScans();
  await verified();
  await world.until('the primary knows', async () => (await seenByPrimary()) === undefined);
});

test('a verification that finds damaged, missing and surplus entries has them repaired', async () => {
  const { a, b, atB, verified } = await setUp();
  atB.holdScans();
  await enable(a, b);
  const rows = atB.disk.tables.get('generations/2/data')?.disk.rows;
  rows?.set('shared/test/seed/7', utf8('rotten'));
  rows?.set('shared/test/surplus', utf8('rotten'));
  rows?.delete('shared/test/seed/8');
  await assert.rejects(b.read('seed/7'), /damaged/);
  atB.releaseScans();
  await verified();
  assert.deepEqual([await b.read('seed/7'), await b.read('seed/8')], ['value 7', 'value 8']);
  assert.equal(await b.read('surplus'), undefined);
  assert.equal((await b.status())['corrupted_merkle_tree'], false);
});

test('a promotion does not wait for the verification, which ends on the new primary', async () => {
  const { world, a, b, atB } = await setUp();
  atB.holdScans();
  await enable(a, b);
  await world.settle(a.halt());
  await promote(b);
  await world.settle(b.write('after', 'promotion'));
  assert.deepEqual([await b.read('seed/5'), await copyState(b)], ['value 5', UNVERIFIED]);
  atB.releaseScans();
  await world.until('b is verified', async () => (await copyState(b)) === undefined);
});

for (const side of ['a', 'b'] as const) {
  test(`with another storage engine on the ${side === 'a' ? 'primary' : 'secondary'}, the logical copy is used`, async () => {
    const { a, b, count } = await setUp({ [side]: { engine: undefined } });
    await enable(a, b);
    assert.deepEqual([count('piece-request'), count('scan-request') > 0], [0, true]);
    assert.equal(logged(b, /failed|verified the copied/), false);
  });
}

test('a copy resumes where its connection broke, however often that happens', async () => {
  const { world, a, b, atA, count, begin, verified } = await setUp({ b: { syncBytesPerSecond: 1200 } });
  await begin();
  let bytes = 0;
  for (let broken = 1; broken <= 4; broken++) {
    await world.until('more has arrived', async () => Number((await b.status())['sync_bytes']) > bytes);
    bytes = Number((await b.status())['sync_bytes']);
    world.network.reset(a.address, b.address);
    await world.until('b asks again', () => count('checkpoint-request') > broken);
  }
  await verified();
  assert.equal(a.log.lines.filter((line) => /sending a checkpoint/.test(JSON.stringify(line))).length, 1);
  assert.deepEqual([count('scan-request'), atA.paths('generations/exports/')], [0, []]);
});

test('a lost checkpoint leaves no files on either side, and the logical copy takes over after the third', async () => {
  const { world, a, atA, atB, count, begin, verified } = await setUp({ b: SLOW });
  await begin();
  assert.notDeepEqual(atA.paths('generations/exports/'), []);
  for (const attempt of [1, 2, 3]) {
    await world.until('files arrive', () => atB.paths(`generations/${attempt + 1}/`).length > 0);
    assert.deepEqual(['checkpoint-request', 'scan-request'].map(count), [attempt, 0]);
    await a.command((replication) => replication.recover());
  }
  await world.until('the logical copy runs', () => count('scan-request') > 0);
  assert.deepEqual(atB.paths('generations/2'), []);
  await verified();
  assert.deepEqual(atA.paths('generations/exports/'), []);
});

test('a Merkle sync that does not fit the disk is refused before any entry is requested', async () => {
  const { world, a, b, atB, count, verified } = await setUp();
  await enable(a, b);
  await verified();
  world.network.cut(a.address, b.address);
  for (let i = 0; i < 30; i++) await a.write(`large/${i}`, ''.padEnd(100_000));
  await a.ledger.truncateBefore(a.ledger.head().index);
  const before = b.ledger.head();
  atB.freeBytes = 2_900_000;
  world.network.heal(a.address, b.address);
  await world.until('b says why', () =>
    logged(b, /the sync needs at least 12 MiB more, and the disk of the active node/),
  );
  assert.deepEqual([count('fetch-request'), count('range-request')], [0, 0]);
  assert.deepEqual([b.ledger.head(), await b.read('seed/1')], [before, 'value 1']);
  atB.freeBytes = Number.POSITIVE_INFINITY;
  await verified();
});

test('a Merkle sync stops with the data unchanged if the disk fills up meanwhile', async () => {
  const { world, a, b, atB, count, verified } = await setUp({ b: { syncBytesPerSecond: 500_000 } });
  await enable(a, b);
  await verified();
  world.network.cut(a.address, b.address);
  for (let i = 0; i < 30; i++) await a.write(`large/${i}`, ''.padEnd(100_000));
  await a.ledger.truncateBefore(a.ledger.head().index);
  const before = b.ledger.head();
  world.network.heal(a.address, b.address);
  await world.until('entries are requested', () => count('fetch-request') + count('range-request') > 0);
  atB.freeBytes = 2_900_000;
  await world.until('b says why', () =>
    logged(b, /the sync needs at least \d MiB more, and the disk of the active node/),
  );
  assert.deepEqual([b.ledger.head(), await b.read('seed/1')], [before, 'value 1']);
  atB.freeBytes = Number.POSITIVE_INFINITY;
  await verified();
});

test('files that do not fit the disk are refused before any is requested', async () => {
  const { world, a, b, atB, count } = await setUp();
  await a.write('large', 'x'.repeat(50_000));
  atB.freeBytes = 50_000;
  const token = await a.token('b');
  await activate(b, token);
  await world.until('b says why', () =>
    logged(b, /needs at least 1 MiB more, and the disk of the active node/),
  );
  assert.deepEqual([count('piece-request'), await b.read('mine')], [0, 'of b']);
  await world.until('b has asked more often than a copy may start', () => count('checkpoint-request') > 3);
  atB.freeBytes = Number.POSITIVE_INFINITY;
  await world.until('b is in sync', () => b.inSync(a));
  assert.equal(count('scan-request'), 0);
});

test('a logical copy that does not fit the disk is refused before any entry is requested', async () => {
  const { world, a, b, atB, count } = await setUp({ a: { engine: (disk) => memoryEngine('inmem', disk) } });
  for (let i = 0; i < 30; i++) await a.write(`large/${i}`, ''.padEnd(100_000));
  atB.freeBytes = 2_900_000;
  const token = await a.token('b');
  await activate(b, token);
  await world.until('b says why', () => logged(b, /the sync needs at least 3 MiB more/));
  assert.deepEqual([count('scan-request'), await b.read('mine')], [0, 'of b']);
  atB.freeBytes = 4_000_000;
  await world.until('b is in sync', () => b.inSync(a));
});

for (const [step, left] of [
  ['fetched', undefined],
  ['applied', ''.padEnd(100_000)],
] as const) {
  test(`a disk that is full for a while as differences are ${step} leaves a copy that is promoted without force`, async () => {
    const { world, a, b, atB, verified } = await setUp();
    await enable(a, b);
    await verified();
    world.network.cut(a.address, b.address);
    for (let i = 0; i < 30; i++) await a.write(`large/${i}`, ''.padEnd(100_000));
    await a.ledger.truncateBefore(a.ledger.head().index);
    const sign = step === 'fetched' ? DIFFERENCES_PREFIX : 'shared/test/large/';
    const unwatch = b.ledger.onChange((keys) => {
      if (keys.some((key) => key.startsWith(sign))) atB.freeBytes = 0;
    });
    world.network.heal(a.address, b.address);
    await world.until('the sync has failed', () => logged(b, /no space left|MiB more/));
    unwatch();
    await a.halt();
    await world.env.clock.advance(5000);
    assert.equal((await b.status())['role'], 'syncing');
    atB.freeBytes = Number.POSITIVE_INFINITY;
    await world.until('b is whole', async () => (await b.status())['role'] === 'secondary');
    await promote(b);
    const values = await Promise.all(['seed/1', 'large/0', 'large/29'].map((key) => b.read(key)));
    assert.deepEqual(values, ['value 1', left, left]);
  });
}

test('a primary whose disk fills up releases its checkpoint', async () => {
  const { world, atA, begin, verified } = await setUp({ b: SLOW });
  await begin();
  atA.freeBytes = 0;
  await world.until('the links are gone', () => atA.paths('generations/exports/').length === 0);
  atA.freeBytes = Number.POSITIVE_INFINITY;
  await verified();
});

test('after a power cut during the copy, the next start deletes the links and the received files', async () => {
  const { world, a, b, atA, atB, begin, verified } = await setUp({ b: SLOW });
  const ownKey = b.rootKey;
  await begin();
  [atA.disk, atB.disk] = [atA.disk.crashed(), atB.disk.crashed()];
  assert.ok(atA.paths('generations/exports/').length > 0 && atB.paths('generations/2').length > 0);
  for (const cluster of [a, b]) await world.settle(cluster.crash());
  await a.restart();
  await b.boot();
  assert.deepEqual([atA.paths('generations/exports/'), atB.paths('generations/2')], [[], []]);
  await b.unseal(ownKey);
  assert.equal(await b.read('mine'), 'of b');
  await verified();
});

test('a former member keeps its data when the files of its primary are damaged', async () => {
  const { world, a, b, atA } = await setUp();
  await enable(a, b, 'b');
  await b.command((replication) => replication.disable({ force: true }));
  await world.settle(a.ledger.compact());
  assert.ok(atA.disk.tables.get('generations/1/data')?.disk.rows.get('shared/test/seed/8'));
  atA.disk.tables.get('generations/1/data')?.disk.rows.delete('shared/test/seed/8');
  const token = await a.token('again');
  await activate(b, token);
  await world.until('b has refused the files', () => logged(b, /primary's data is damaged/));
  assert.equal(await b.read('seed/8'), 'value 8');
});

/** The secondary has found the damage, and its primary cannot repair it. */
async function copyOfDamagedPrimary() {
  const pair = await setUp();
  const { world, a, b, atA } = pair;
  await a.ledger.truncateBefore(a.ledger.head().index + 1);
  await world.settle(a.ledger.compact());
  atA.disk.tables.get('generations/1/data')?.disk.rows.set('shared/test/seed/8', utf8('rotten'));
  const token = await a.token('b');
  await activate(b, token);
  b.rootKey = a.rootKey;
  await world.until('both know', () => logged(a, /no intact copy/) && logged(b, /no intact copy/));
  return pair;
}

test('a copy of a damaged primary cannot take over until that entry is rewritten', async () => {
  const { a, b, verified } = await copyOfDamagedPrimary();
  const { checks, can_take_over } = await b.replication.readiness();
  assert.equal(can_take_over, false);
  assert.match(checks.find(({ name }) => name === 'storage')?.reason ?? '', /damaged/);
  await a.write('seed/8', 'again');
  await verified();
  assert.equal(await b.read('seed/8'), 'again');
});

test('a forced promotion of a damaged copy warns of the damage, and the status keeps reporting it', async () => {
  const { world, a, b } = await copyOfDamagedPrimary();
  await world.settle(a.halt());
  const { warnings } = await promote(b, true);
  assert.match(String(warnings), /The stored data is damaged/);
  await world.env.clock.advance(30_000);
  assert.equal((await b.status())['corrupted_merkle_tree'], true);
  await assert.rejects(b.read('seed/8'));
});
