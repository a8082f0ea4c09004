import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lowestListNumber } from './crl-number.ts';

const after = (...times: number[]) => lowestListNumber(times.map((time) => ({ id: String(time), time })));
const NOW = Date.UTC(2030, 0, 1);

test('the lowest CRL number rises with each promotion or restore, also where a clock is behind', () => {
  assert.equal(after(NOW), 1);
  assert.ok(after(NOW, NOW + 10) >= 1e6);
  assert.ok(after(NOW, NOW + 10, NOW - 3_600_000) >= after(NOW, NOW + 10) + 1e6);
});

test('a restore that knows nothing of later promotions still passes their numbers', () => {
  assert.ok(after(NOW, NOW + 60_000) > after(NOW, NOW + 1000, NOW + 2000, NOW + 3000) + 1e6);
});
