import assert from 'node:assert/strict';
import { PassThrough, Writable } from 'node:stream';
import { test } from 'node:test';
import { EtcdWorld } from '../../storage/etcd/testing/world.ts';
import { pause } from '../../storage/etcd/time.ts';
import { Batching, NOTICE_MS, PERIOD_MS } from './batching.ts';

const COMMITS = 1500;
const NEVER = Number.POSITIVE_INFINITY;

function writerOf(batching: Batching, stream: string, pin: string, socket: Writable) {
  return (
    batching.writerFor(Buffer.from(`GET /raft/stream/${stream}/1 HTTP/1.1`), pin, socket) ?? assert.fail()
  );
}

/** A leader commits one entry after another, with followers that answer after these times. */
async function commit(roundTripsMs: readonly number[], { pauseMs = 0, isActive = true } = {}) {
  const world = new EtcdWorld();
  const needed = Math.ceil(roundTripsMs.length / 2);
  const batching = new Batching({
    time: world,
    isActive: () => isActive,
    isQuorum: (pins) => pins.length >= needed,
  });
  const onAnswer = new Map<Buffer, () => void>();
  const followers = roundTripsMs.map((ms, i) => {
    const packets: Buffer[][] = [];
    const socket = new Writable({
      writev(chunks, done) {
        packets.push(chunks.map(({ chunk }) => chunk));
        if (ms !== NEVER)
          for (const { chunk } of chunks)
            if (onAnswer.has(chunk)) world.after(ms, () => onAnswer.get(chunk)?.());
        done();
      },
    });
    return { packets, write: writerOf(batching, 'msgapp', String(i), socket) };
  });
  const sent: Buffer[] = [];
  const send = (chunk: Buffer) => {
    sent.push(chunk);
    for (const { write } of followers) write(chunk);
  };
  const took: number[] = [];
  for (let i = 0; i < COMMITS; i++) {
    const [entry, begun] = [Buffer.alloc(100, i), world.now()];
    let answers = 0;
    const committed = new Promise<void>((resolve) =>
      onAnswer.set(entry, () => ++answers === needed && resolve()),
    );
    send(entry);
    await world.run(committed);
    took.push(world.now() - begun);
    send(Buffer.alloc(23));
    if (pauseMs > 0) await world.run(pause(world, pauseMs));
  }
  await world.pass(NOTICE_MS);
  for (const { packets } of followers) assert.deepEqual(packets.flat(), sent);
  return {
    packets: followers.map(({ packets }) => Math.round(packets.length / COMMITS)),
    meanMs: took.reduce((sum, ms) => sum + ms) / COMMITS,
    longestMs: Math.max(...took),
  };
}

test('the nearest quorum gets one packet for each commit, and the other followers get batches', async () => {
  assert.deepEqual((await commit([1, 3])).packets, [1, 0]);
  assert.deepEqual((await commit([3, 1])).packets, [0, 1]);
  assert.deepEqual((await commit([40, 1, 4, 1])).packets, [0, 1, 0, 1]);
  assert.deepEqual((await commit([1])).packets, [1]);
});

test('a follower that has stopped answering delays few commits, by one period at most', async () => {
  const { meanMs, longestMs } = await commit([2, NEVER]);
  assert.ok(meanMs < 2.1 && longestMs <= 2 + PERIOD_MS, `${meanMs}, ${longestMs}`);
});

test('nothing waits when commits are rare, or when another node writes', async () => {
  for (const options of [{ pauseMs: NOTICE_MS }, { isActive: false }])
    assert.deepEqual(await commit([1, 3], options), { packets: [2, 2], meanMs: 1, longestMs: 1 });
});

test('with one commit in a period, only the notices wait', async () => {
  assert.deepEqual(await commit([1, 3], { pauseMs: PERIOD_MS }), {
    packets: [1, 1],
    meanMs: 1,
    longestMs: 1,
  });
});

test('a follower that is given a read index gets its notices at once', () => {
  const batching = new Batching({ time: new EtcdWorld(), isActive: () => true, isQuorum: () => true });
  const socket = new PassThrough();
  const append = writerOf(batching, 'msgapp', 'a', socket);
  const tell = writerOf(batching, 'message', 'a', new PassThrough());
  const notice = Buffer.alloc(23);
  const [heartbeat, readIndex] = [Buffer.from('08081001', 'hex'), Buffer.from('08101001', 'hex')];
  const delivered = [notice, notice, heartbeat, readIndex, notice].map((chunk) => {
    (chunk === notice ? append : tell)(chunk);
    return socket.readableLength / notice.length;
  });
  assert.deepEqual(delivered, [1, 1, 1, 2, 3]);
});
