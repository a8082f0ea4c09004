/**
 * Limits on the work that the product does for a request or a sync. They count operations, so the results are the same on every
 * machine.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@holdfast/core/base/bytes';
import { untilIdle } from '@holdfast/core/base/testing/env';
import { DR_CODEC } from '@holdfast/core/replication/dr/protocol/frames';
import { enable } from '@holdfast/core/replication/testing/pair';
import { type Cluster, World } from '@holdfast/core/replication/testing/world';
import { MemoryDisk, memoryEngine } from '@holdfast/core/storage/engine/memory';
import { type Staged, stage } from '@holdfast/core/testing/stage';
import type { AnyJson } from '../tools/cluster/api.ts';
import { secretPath, VALUE } from './rig/secrets.ts';

const SECRET = { data: { value: VALUE } };

const times = <T>(count: number, work: (n: number) => Promise<T>): Promise<T[]> =>
  Promise.all(Array.from({ length: count }, (_, n) => work(n)));

/** A server whose storage engine counts its calls. One engine commit is one disk sync. */
async function countingVault(disk = new MemoryDisk(), staged: Staged = {}) {
  const inner = memoryEngine('inmem', disk);
  const engine = memoryEngine('inmem', disk);
  const counts = { syncs: 0, rowsRead: 0 };
  engine.get = (key) => {
    counts.rowsRead += 1;
    return inner.get(key);
  };
  engine.range = async (range) => {
    const rows = await inner.range(range);
    counts.rowsRead += Math.max(1, rows.length);
    return rows;
  };
  engine.commit = async (...asked) => {
    counts.syncs += 1;
    // A disk takes its time, and other requests arrive meanwhile.
    await untilIdle();
    await inner.commit(...asked);
  };
  const { vault, callAs, known } = await stage({ ...staged, engine });
  const ask = async (
    operation: Parameters<typeof callAs>[1],
    path: string,
    body = {},
    token = known.token,
  ) => {
    const { status, json } = await callAs(token, operation, path, body);
    assert.ok(status < 300, `${path}: ${JSON.stringify(json)}`);
    return json;
  };
  const head = async () => Number((await ask('read', 'sys/leader'))['last_wal']);
  const costOf = async (work: () => Promise<unknown>) => {
    await untilIdle();
    const before = await head();
    Object.assign(counts, { syncs: 0, rowsRead: 0 });
    await work();
    return { ...counts, records: (await head()) - before };
  };
  if (staged.known === undefined) await ask('update', 'sys/mounts/secret', { type: 'kv-v2' });
  return { ask, costOf, known, [Symbol.asyncDispose]: () => vault.close() };
}

test('a write request costs one WAL entry and one sync, and a read request costs neither', async () => {
  await using vault = await countingVault();
  for (const [expected, operation, path, body] of [
    [1, 'update', secretPath(0), SECRET],
    [1, 'update', secretPath(0), SECRET],
    [1, 'update', 'auth/token/create', { policies: ['default'], ttl: '1h' }],
    [1, 'update', 'sys/policies/acl/reader', { policy: 'path "a" { capabilities = ["read"] }' }],
    [1, 'update', 'sys/mounts/other', { type: 'kv' }],
    [0, 'read', secretPath(0), {}],
    [0, 'list', 'secret/metadata/', {}],
    [0, 'read', 'auth/token/lookup-self', {}],
  ] as const) {
    const { syncs, records } = await vault.costOf(() => vault.ask(operation, path, body));
    assert.deepEqual({ path, syncs, records }, { path, syncs: expected, records: expected });
  }
});

test('64 writes or new tokens at once share a few syncs', async () => {
  await using vault = await countingVault();
  for (const request of [
    (n: number) => vault.ask('update', secretPath(n), SECRET),
    () => vault.ask('update', 'auth/token/create', { policies: ['default'], ttl: '1h' }),
  ]) {
    const { syncs, records } = await vault.costOf(() => times(64, request));
    assert.equal(records, 64);
    assert.ok(syncs <= 4, `${syncs} syncs`);
  }
});

/** Rows that requests read after a start, in a cluster with `count` secrets, policies and tokens. */
async function rowsReadAmong(count: number) {
  const disk = new MemoryDisk();
  const first = await countingVault(disk);
  const policy = 'path "secret/*" { capabilities = ["read", "update"] }';
  const [token] = await times(count, async (n) => {
    await first.ask('update', secretPath(n), SECRET);
    await first.ask('update', `sys/policies/acl/p${n}`, { policy });
    const { auth }: AnyJson = await first.ask('update', 'auth/token/create', { policies: [`p${n}`] });
    return String(auth.client_token);
  });
  await first[Symbol.asyncDispose]();
  await using vault = await countingVault(disk, { known: first.known });
  const rows = async (operation: 'read' | 'update', n: number, body = {}) =>
    (await vault.costOf(() => vault.ask(operation, secretPath(n), body, token))).rowsRead;
  return {
    first: await rows('read', 0),
    again: await rows('read', 0),
    another: await rows('read', 1),
    write: await rows('update', 2, SECRET),
  };
}

test('a request reads a few rows however much is stored, and a repeated read none', async () => {
  for (const count of [3, 100]) {
    const rows = await rowsReadAmong(count);
    const told = `among ${count}: ${JSON.stringify(rows)}`;
    assert.equal(rows.again, 0, told);
    // The history of the secret, and its version.
    assert.equal(rows.another, 2, told);
    assert.ok(rows.first <= 12 && rows.write <= 4, told);
  }
});

/** Counts the requests of secondaries. Each is at most one round trip, because some overlap. */
function countRequests({ network }: World): () => number {
  let questions = 0;
  const at = network.at.bind(network);
  network.at = (address) => ({
    ...at(address),
    async connect(...asked) {
      const connection = await at(address).connect(...asked);
      const send = connection.send.bind(connection);
      connection.send = (bytes) => {
        if (!['ping', 'pong', 'ack', 'credit'].includes(DR_CODEC.decode(bytes).kind)) questions += 1;
        return send(bytes);
      };
      return connection;
    },
  });
  return () => questions;
}

function writeEntries({ barrier }: Cluster, count: number): Promise<void> {
  return barrier.transact(async (tx) => {
    for (let n = 0; n < count; n++) tx.put(`shared/test/${n}`, utf8(VALUE));
  });
}

test('an initial sync sends the data once, and a Merkle sync only what differs, each in few round trips', async (t) => {
  const entries = 4000;
  const world = new World();
  t.after(() => world.close());
  const questions = countRequests(world);
  const [a, b] = [await world.cluster('a'), await world.cluster('b')];
  const costOf = async (work: () => Promise<void>) => {
    const bytes = () => world.network.bytesBetween(a.address, b.address);
    const before = { bytes: bytes(), questions: questions() };
    await work();
    return { bytes: bytes() - before.bytes, questions: questions() - before.questions };
  };
  await writeEntries(a, entries);
  await a.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
  const copy = await costOf(() => enable(a, b));
  assert.ok(copy.bytes <= 1.4 * entries * VALUE.length, `${copy.bytes} bytes for the first copy`);
  assert.ok(copy.questions <= 20, `${copy.questions} questions for the first copy`);
  for (const differing of [1, 100]) {
    const syncs = Number((await b.status())['synchronizations']);
    world.network.cut(a.address, b.address);
    await writeEntries(a, differing);
    await a.ledger.truncateBefore(a.ledger.head().index + 1);
    const sync = await costOf(() => {
      world.network.heal(a.address, b.address);
      return world.until('b is in sync', () => b.inSync(a));
    });
    assert.equal((await b.status())['synchronizations'], syncs + 1);
    assert.ok(sync.bytes <= 8000 + 2000 * differing, `${sync.bytes} bytes for ${differing} entries`);
    assert.ok(
      sync.questions > 0 && sync.questions <= 16,
      `${sync.questions} questions for ${differing} entries`,
    );
  }
});
