import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Json } from '../../api/call.ts';
import { parseDr } from '../../cluster/facts.ts';
import { demotionTexts, disablingTexts } from './leaving-texts.ts';

const serving = { cluster_name: 'dublin', api_address: 'https://b:8200' };
const status = (more: Json) =>
  parseDr({ mode: 'primary', role: 'primary', known_secondaries: ['dublin'], ...more });
const FENCED = status({ role: 'fenced', serving });
const PROTECTED = status({ protection: { protected: true, known: 1, connected: 1 } });

test('only a primary that has secondaries promises them the last writes', () => {
  for (const loggedIn of [true, false]) {
    const [primary = '', fenced = ''] = [PROTECTED, FENCED].map((dr) =>
      demotionTexts(dr, 'frankfurt', loggedIn).lines.join('\n'),
    );
    assert.match(primary, /The secondaries receive the last writes/);
    assert.doesNotMatch(fenced, /secondaries/);
    assert.match(fenced, /still serves no clients/);
    for (const lines of [primary, fenced]) assert.equal(lines.includes('logged out'), loggedIn);
  }
});

test('the demotion of a primary that nobody can follow is warned of', () => {
  assert.equal(demotionTexts(PROTECTED, 'frankfurt', true).warning, undefined);
  const alone = status({ protection: { protected: false, known: 1, connected: 0 } });
  assert.match(demotionTexts(alone, 'frankfurt', true).warning ?? '', /No secondary is connected/);
});

test('in a split brain the demotion names the cluster that serves, and warns of no outage', () => {
  const alone = status({ protection: { protected: false, known: 1, connected: 0 } });
  const { warning, lines } = demotionTexts(alone, 'frankfurt', false, 'dublin');
  assert.equal(warning, undefined);
  assert.match(lines.join('\n'), /stops serving clients.*rejoin dublin/s);
});

test('ending replication on a replaced primary names the cluster that serves, and has to be agreed to', () => {
  const words = disablingTexts(FENCED, 'frankfurt');
  assert.equal(words.warning, 'dublin is the active primary of this replication set.');
  assert.equal(words.agree, 'Run frankfurt alongside dublin, with different data');
  assert.match(
    words.lines.join('\n'),
    /Writes that exist only on frankfurt stay on frankfurt\. dublin never receives them\./,
  );
  const healthy = disablingTexts(PROTECTED, 'frankfurt');
  assert.deepEqual([healthy.warning, healthy.agree], [undefined, undefined]);
  assert.match(healthy.lines.join('\n'), /^dublin gets no more writes/);
});
