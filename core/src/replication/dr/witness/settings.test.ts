import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DR } from '../../../testing/sites.ts';
import { viewOf, witnessedPair } from '../../../testing/witnessed-pair.ts';
import { applySettingsChange, defaultSettings, whyUnsafe } from './settings.ts';

test('a default ttl follows the delay', () => {
  let settings = defaultSettings();
  for (const [delayMs, ttlMs] of [
    [5000, 4000],
    [5100, 5000],
    [10_000, 9000],
    [2040, 2000],
    [60_000, 10_000],
  ]) {
    settings = applySettingsChange(settings, { delayMs });
    assert.deepEqual([settings.ttlMs, whyUnsafe(settings, 0)], [ttlMs, undefined]);
  }
  assert.match(
    whyUnsafe(applySettingsChange(settings, { delayMs: 2000 }), 0) ?? '',
    /at least 2.04s.*writes$/,
  );
});

test('a chosen ttl stays, and the refusal says to lower it', () => {
  for (const chosen of [defaultSettings(10_000), applySettingsChange(defaultSettings(), { ttlMs: 10_000 })])
    assert.match(
      whyUnsafe(applySettingsChange(chosen, { delayMs: 5000 }), 0) ?? '',
      /at least 10.2s.*lower "ttl"/,
    );
});

test('the secondary learns whether the ttl was chosen', async () => {
  const { b, configure } = await witnessedPair({ ttlMs: undefined, delayMs: 5000 });
  assert.partialDeepStrictEqual(viewOf(b).settings, { ttlMs: 4000, isTtlChosen: false });
  await configure({ ttlMs: 4000 });
  assert.equal(viewOf(b).settings.isTtlChosen, true);
});

test('turning it off ends a pause, and may name a secondary that is gone', async () => {
  const { sites, a, configure } = await witnessedPair();
  await configure({ paused: true });
  await sites.settle(a.write(`${DR}/primary/revoke-secondary`, { id: 'b' }));
  await assert.rejects(configure({ secondary: 'b' }), /unknown secondary/);
  await configure({ mode: 'off', secondary: 'b' });
  assert.partialDeepStrictEqual(viewOf(a).settings, { mode: 'off', paused: false });
});
