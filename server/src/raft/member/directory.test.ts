import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseState, stateText } from './directory.ts';
import { votersOf } from './testing/registries.ts';

const state = parseState(JSON.stringify({ format: 1, registry: votersOf('a') }));

test('member.json survives any flipped bit', () => {
  const intact = Buffer.from(stateText(state));
  for (let bit = 0; bit < 8 * intact.length; bit++) {
    const damaged = Buffer.from(intact);
    damaged.writeUInt8(intact.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3);
    assert.deepEqual(parseState(damaged.toString()), state);
  }
});

test('what version 0.2.0 has changed in member.json counts', () => {
  const registry = votersOf('ab');
  assert.deepEqual(parseState(JSON.stringify({ ...JSON.parse(stateText(state)), registry })), {
    ...state,
    registry,
  });
});
