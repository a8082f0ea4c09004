import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Json } from '../../api/call.ts';
import { parseDr } from '../../cluster/facts.ts';
import { furthestBehindText, protectionText } from './protection.ts';

const row = (lag: number | null, more: Json = {}): Json => ({
  connection_status: 'connected',
  state: 'stream',
  lag_records: lag,
  ...more,
});
const GONE = { connection_status: 'disconnected' };

test('the sentence on the protection follows the figures', () => {
  const table: readonly (readonly [readonly Json[], RegExp, string])[] = [
    [[], /^No secondary is connected: .* no other is ready to take over/, 'No secondary is connected'],
    [
      [row(0, GONE)],
      /^No secondary is connected: new writes exist only on this cluster/,
      'No secondary is connected',
    ],
    [[row(0)], /^One DR secondary is fully caught up/, '0 WAL entries'],
    [[row(14)], /has everything except the last 14 WAL entries/, '14 WAL entries'],
    [[row(1)], /has everything except the last WAL entry\.$/, '1 WAL entry'],
    [[row(14), row(3)], /everything except the last 3 WAL entries/, '14 WAL entries'],
    [[row(0), row(3)], /^One DR secondary is fully caught up/, '3 WAL entries'],
    [[row(0), row(14, GONE)], /^One DR secondary is fully caught up/, '0 WAL entries'],
    [[row(0), row(0)], /^2 DR secondaries are fully caught up/, '0 WAL entries'],
    [[row(0, { state: 'compare' })], /has not caught up yet/, 'Not known yet'],
    [[row(null)], /has not caught up yet/, 'Not known yet'],
  ];
  for (const [secondaries, sentence, figure] of table) {
    const known_secondaries = secondaries.map((_, at) => `site-${at}`);
    const dr = parseDr({ mode: 'primary', known_secondaries, secondaries });
    assert.match(protectionText(dr), sentence);
    assert.equal(furthestBehindText(dr), figure);
  }
});

test('a cluster without a secondary is told what one is for', () => {
  for (const dr of [undefined, parseDr({ mode: 'disabled' })]) {
    assert.match(protectionText(dr), /^If this cluster is lost, no other is ready to take over\./);
  }
});
