import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PIECE_BYTES_MAX } from '@holdfast/core/storage/ledger/copy/by-files';
import { FrameAssembler } from './frame-assembler.ts';
import { FramePool } from './frame-socket.ts';

test('frames are the same wherever the stream is cut, and end at a length over the bound', () => {
  const stream = Uint8Array.of(0, 0, 0, 2, 7, 8, 0, 0, 0, 0, 0, 0, 0, 1, 9, 0, 0, 1, 0, 5);
  for (let cut = 0; cut <= stream.length; cut++) {
    const frames = new FrameAssembler(255, new FramePool());
    frames.push(stream.subarray(0, cut));
    assert.equal(frames.push(stream.subarray(cut)), 256);
    const taken = Array.from({ length: 4 }, () => frames.take());
    assert.deepEqual(taken, [Uint8Array.of(7, 8), Uint8Array.of(), Uint8Array.of(9), undefined]);
    assert.equal(frames.waitingBytes, 0);
  }
});

test('a buffer is lent again only once after it was recycled, and foreign memory never', () => {
  const pool = new FramePool();
  const take = () => pool.take(PIECE_BYTES_MAX) ?? assert.fail('a piece has a buffer');
  const [first, foreign] = [take(), new Uint8Array(2 * PIECE_BYTES_MAX)];
  assert.ok(take().buffer !== first.buffer);
  for (const part of [first.subarray(9), first, foreign]) pool.recycle(part);
  assert.ok(take().buffer === first.buffer);
  assert.equal([first.buffer, foreign.buffer].includes(take().buffer), false);
});
