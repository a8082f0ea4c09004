import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { FencedError, NoFreeSpace } from '@holdfast/core/storage/engine/engine';
import type { Request } from '../../storage/etcd/api.ts';
import { Layout, RAFT_PREFIX } from '../../storage/etcd/layout.ts';
import { openEtcdEngine } from '../../storage/etcd/open.ts';
import { EtcdProblem } from '../../storage/etcd/problem.ts';
import { type Behavior, EtcdWorld, HEALTHY, NO_ANSWER } from '../../storage/etcd/testing/world.ts';
import { etcdCommitLog, type LogOptions } from './commit-log.ts';
import { createLog, formatOf, logBounds, truncateLog, upgradeToLog } from './format.ts';
import {
  commitKey,
  deleteParts,
  INLINE_BYTES_MAX,
  LOG_KEYS,
  PART_BYTES,
  partKey,
  WRITER_KEY,
} from './keys.ts';

const ALL = Number.POSITIVE_INFINITY;
const SMALL = Buffer.from('commit');
const LARGE = randomBytes(40 * PART_BYTES + 1);

async function writing(options?: LogOptions) {
  const world = new EtcdWorld();
  const client = world.client();
  await createLog(client);
  const log = etcdCommitLog(client, options);
  const fence = await log.takeOver();
  const append = (sequence: number, commit = SMALL) => log.append(sequence, commit, fence, 'ordinary');
  return { world, client, log, fence, append, keys: () => world.model.range(LOG_KEYS).count };
}

/** `behavior` for the transactions that name `key`. */
function at(key: Buffer, behavior: Behavior): Behavior {
  return (call) => {
    const named = (call.request as Request<'txn'>).success?.map(({ put, range }) => (put ?? range)?.key);
    return named?.some((each) => each && key.equals(each)) ? behavior(call) : call.answer();
  };
}

const REFUSED: Behavior = () => Promise.reject(new EtcdProblem('refused', 'refused'));

test('commits of every size are read back, within the bytes asked for and at least one', async () => {
  const { log, append } = await writing();
  assert.deepEqual(await log.read(1, ALL, 'latest'), { commits: [], oldest: 1, last: 0 });
  const sizes = [0, INLINE_BYTES_MAX, INLINE_BYTES_MAX + 1, PART_BYTES, 7, LARGE.length, 8 * PART_BYTES];
  const commits = sizes.map((size) => randomBytes(size));
  for (const [i, commit] of commits.entries()) await append(i + 1, commit);
  assert.deepEqual(await log.read(1, ALL, 'latest'), { commits, oldest: 1, last: 7 });
  assert.deepEqual((await log.read(2, PART_BYTES, 'local')).commits, commits.slice(1, 3));
  assert.deepEqual((await log.read(6, 0, 'local')).commits, [commits[5]]);
  for (const from of [0, 8]) assert.deepEqual((await log.read(from, ALL, 'local')).commits, []);
});

test('a read of a long log walks only what it returns, and a trim overlaps with appends', async () => {
  const { world, log, fence, append, keys } = await writing();
  for (let i = 1; i <= 2100; i++) await append(i);
  world.model.walked = 0;
  const { commits } = await log.read(1, 65_536, 'local');
  assert.equal(world.model.walked, commits.length + 1);
  await Promise.all([log.trim(2100, fence), append(2101, LARGE), log.trim(5, fence)]);
  assert.deepEqual(await log.read(2099, ALL, 'local'), { commits: [], oldest: 2100, last: 2101 });
  await log.trim(9999, fence);
  assert.deepEqual(
    [await log.read(2101, ALL, 'local'), keys()],
    [{ commits: [], oldest: 2102, last: 2101 }, 0],
  );
});

test('a former writer neither appends nor trims, and no writer leaves a gap', async () => {
  const { client, log, fence, append } = await writing();
  await append(1);
  for (const sequence of [1, 3]) await assert.rejects(append(sequence), FencedError);
  await etcdCommitLog(client).takeOver();
  await assert.rejects(append(2), FencedError);
  await assert.rejects(log.trim(2, fence), FencedError);
  assert.deepEqual(await logBounds(client), { oldest: 1, last: 1 });
});

test('an append whose response is lost is stored once', async () => {
  const { world, log, append } = await writing();
  world.behavior = at(commitKey(1), ({ answer }) => {
    world.behavior = HEALTHY;
    answer();
    return NO_ANSWER;
  });
  await world.run(append(1));
  await append(2);
  assert.deepEqual((await log.read(1, ALL, 'latest')).commits, [SMALL, SMALL]);
});

test('an unknown outcome is pursued until a retreat, which invalidates the fencing token', async () => {
  const { world, log, append } = await writing();
  world.behavior = at(commitKey(1), () => NO_ANSWER);
  const rejected = assert.rejects(append(1), /did not confirm/);
  await world.pass(80_000);
  assert.ok(log.isWriter);
  log.retreat();
  await rejected;
  await assert.rejects(append(1), FencedError);
});

test('an unfinished commit is invisible, and the next append or writer discards it', async () => {
  const { world, log, append, keys } = await writing();
  const refused = async (sequence: number) => {
    world.behavior = at(partKey(sequence, 20), REFUSED);
    await assert.rejects(append(sequence, LARGE), NoFreeSpace);
    assert.deepEqual((await log.read(sequence, ALL, 'latest')).commits, []);
  };
  await refused(1);
  await append(1);
  assert.equal(keys(), 1);
  await refused(2);
  await log.takeOver();
  assert.equal(keys(), 1);
});

test('full disks refuse an append by its need, and no trim', async () => {
  const { log, fence, append, keys } = await writing({
    whyDiskFull: (need) => (need === 'urgent' ? undefined : 'full'),
  });
  await assert.rejects(append(1), NoFreeSpace);
  await log.append(1, SMALL, fence, 'urgent');
  await log.trim(2, fence);
  assert.equal(keys(), 0);
});

test('a trim between the requests of a read is no damage', async () => {
  const { world, log, fence, append } = await writing({ onDamage: assert.fail });
  await append(1, LARGE);
  world.behavior = at(partKey(1, 32), ({ answer }) => log.trim(2, fence).then(() => answer()));
  assert.deepEqual(await log.read(1, ALL, 'local'), { commits: [], oldest: 2, last: 1 });
});

test('missing and malformed keys are reported as damage', async () => {
  for (const damage of [
    { delete: { key: commitKey(1) } },
    deleteParts(1, 5),
    { put: { key: commitKey(1), value: Buffer.of(1, 255, 0, 0, 0, 0, 0) } },
    { put: { key: WRITER_KEY, value: Buffer.from('{"format":2,"fence":1,"writer":"","commits":1}') } },
    { put: { key: WRITER_KEY, value: Buffer.from('{') } },
  ]) {
    const reasons: string[] = [];
    const { world, log, append } = await writing({ onDamage: (reason) => reasons.push(reason) });
    await append(1, LARGE);
    world.model.txn({ success: [damage] });
    await assert.rejects(log.read(1, ALL, 'local'), /incomplete|malformed/);
    assert.equal(reasons.length, 1);
  }
});

test('several nodes at once upgrade the rows to a log, which completes a staged commit and freezes them', async () => {
  const world = new EtcdWorld();
  const client = world.client();
  const { staged } = new Layout(RAFT_PREFIX);
  const rows = openEtcdEngine(client, { type: 'raft', owned: false });
  assert.equal(await formatOf(client), 'none');
  const fence = await rows.acquire();
  world.behavior = (call) => (world.model.range({ key: staged }).count > 0 ? REFUSED(call) : call.answer());
  await assert.rejects(rows.commit([{ key: 'a', value: LARGE }], fence), /did not apply/);
  world.behavior = HEALTHY;
  for (const refused of [
    () => createLog(client),
    () => truncateLog(client, { oldest: 2, last: 1 }),
    () => etcdCommitLog(client).takeOver(),
  ])
    await assert.rejects(refused, /format of version 0.2.0/);
  assert.equal(await formatOf(client), 'rows');
  await Promise.all([upgradeToLog(client), upgradeToLog(world.client())]);
  assert.equal(await formatOf(client), 'log');
  assert.deepEqual(Buffer.from((await rows.get('a')) ?? []), LARGE);
  await assert.rejects(rows.acquire(), /format 2/);
});

test('creating and upgrading leave an existing log alone, and a restart empties it and fences its writer', async () => {
  const { client, append, keys } = await writing();
  await createLog(client);
  await upgradeToLog(client);
  await append(1, LARGE);
  await truncateLog(client, { oldest: 41, last: 40 });
  await assert.rejects(append(2), FencedError);
  assert.deepEqual([await logBounds(client), keys()], [{ oldest: 41, last: 40 }, 0]);
});
