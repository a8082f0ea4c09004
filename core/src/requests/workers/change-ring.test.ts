import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ChangeRing } from './change-ring.ts';

test('a reader gets every key and sequence number, across the end of the ring', () => {
  const ring = ChangeRing.create(256);
  const reader = new ChangeRing(ring.buffer);
  for (let n = 0; n < 300; n++) {
    const from = reader.position();
    const changes = [
      { sequence: 2 ** 40 + n * 65_537, key: `shared/${'é🔑'.repeat(n % 5)}` },
      { sequence: n, key: `own/${n}` },
    ];
    for (const { sequence, key } of changes) ring.append(sequence, key);
    assert.deepEqual(reader.read(from, reader.position()), changes);
  }
});

test('a reader is lapped before the writer can reach its entries', () => {
  const ring = ChangeRing.create(256);
  const key = 'k'.repeat(28);
  for (let n = 0; n < 7; n++) ring.append(n, key);
  assert.equal(ring.read(0, ring.position())?.length, 7);
  ring.append(7, 'k');
  assert.equal(ring.read(0, ring.position()), undefined);
});

test('a key that is too long for the ring laps every reader', () => {
  const ring = ChangeRing.create(256);
  ring.append(1, 'k'.repeat(29));
  assert.equal(ring.read(0, ring.position()), undefined);
  const from = ring.position();
  ring.append(2, 'k');
  assert.deepEqual(ring.read(from, ring.position()), [{ sequence: 2, key: 'k' }]);
});
