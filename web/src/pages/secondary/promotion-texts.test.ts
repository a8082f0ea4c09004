import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Json } from '../../api/call.ts';
import { contactOf } from '../../cluster/contact.ts';
import { parseDr } from '../../cluster/facts.ts';
import { type PromotionTexts, promotionTexts } from './promotion-texts.ts';

const HEARD = '2026-12-17T03:12:08Z';

function words(more: Json, promoted: Json = {}): PromotionTexts {
  const dr = parseDr({
    mode: 'secondary',
    role: 'secondary',
    connection_state: 'ready',
    last_contact: HEARD,
    seconds_since_contact: 0.4,
    serving: { cluster_name: 'frankfurt', api_address: 'https://a:8200' },
    if_promoted: { possible: 'yes', missing_records: 0, missing_seconds: 0.4, ...promoted },
    ...more,
  });
  return promotionTexts(dr, contactOf(dr, Date.parse(HEARD)), 'dublin');
}

const CUT = { connection_state: 'transient_failure', seconds_since_contact: 75 };

test('a promotion beside a running primary names it, and needs confirmation', () => {
  const alive = words({});
  assert.equal(alive.title, 'frankfurt is running: dublin had contact with it 0.4 s ago.');
  assert.match(alive.text, /fences it.*demote frankfurt first/);
  assert.equal(alive.agree, 'Stop frankfurt and let dublin take over');
});

test('for a dead primary it says since when, and which cluster last had contact', () => {
  const dead = words(CUT);
  assert.match(
    dead.title,
    /^frankfurt is not responding\. dublin last had contact with it at [\d:]+.*, 1 min 15 s ago\.$/,
  );
  assert.equal(dead.agree, undefined);
});

test('the loss is reported in numbers where they are known; unknown is never 0', () => {
  const lines = (more: Json, promoted: Json): string => words(more, promoted).losses.join('\n');
  assert.match(lines(CUT, {}), /All writes reported by frankfurt were replicated\./);
  assert.match(lines(CUT, { missing_records: 1 }), /1 write reported by frankfurt was not replicated\./);
  assert.match(lines(CUT, { missing_records: 12 }), /12 writes .* were not replicated\./);
  assert.match(lines(CUT, { missing_records: null }), /number of writes that are missing here is unknown/);
  assert.match(lines({}, { loses_nothing: true }), /^No data loss/);
  assert.match(lines({ role: 'replaced' }, {}), /Their number is unknown/);
  assert.match(lines({ role: 'idle' }, {}), /is unknown/);
});

test('a forced promotion of a replaced primary names the cluster that stops', () => {
  const replaced = words({ role: 'replaced' });
  assert.equal(replaced.title, 'frankfurt was promoted and is serving clients.');
  assert.equal(replaced.agree, 'Stop frankfurt and let dublin take over');
});
