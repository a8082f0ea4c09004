import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Json } from '../../api/call.ts';
import { parseDr } from '../../cluster/facts.ts';
import { furthestBehindText } from './protection.ts';

const row = (lag: number | null, more: Json = {}): Json => ({
  connection_status: 'connected',
  state: 'stream',
  lag_records: lag,
  ...more,
});
const GONE = { connection_status: 'disconnected' };

test('the maximum lag is that of the connected secondaries, and unknown is never 0', () => {
  const table: readonly (readonly [readonly Json[], string])[] = [
    [[], 'No secondary is connected'],
    [[row(0, GONE)], 'No secondary is connected'],
    [[row(0)], '0 WAL entries'],
    [[row(1)], '1 WAL entry'],
    [[row(14), row(3)], '14 WAL entries'],
    [[row(0), row(14, GONE)], '0 WAL entries'],
    [[row(0, { state: 'compare' })], 'Not known yet'],
    [[row(null)], 'Not known yet'],
  ];
  for (const [secondaries, figure] of table)
    assert.equal(furthestBehindText(parseDr({ mode: 'primary', secondaries })), figure);
});
