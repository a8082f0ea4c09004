import assert from 'node:assert/strict';
import { test } from 'node:test';
import { put, witnessedPair } from '../../../testing/witnessed-pair.ts';
import { SAFETY_TEXT } from './texts.ts';

const TTL_MS = 20_000;

/** A primary that has restarted after its lease ended, while its secondary is down. */
async function onProbation(stopReads: boolean) {
  const pair = await witnessedPair({ ttlMs: TTL_MS, delayMs: 2 * TTL_MS, stopReads });
  const { sites, a, b, pass, restart } = pair;
  await sites.settle(Promise.all([a.vault.close(), b.vault.close()]));
  await pass(2 * TTL_MS);
  await restart(a);
  await pass(TTL_MS / 2);
  const levels = () =>
    sites.env.log.lines.filter(({ message }) => message.includes('write lease')).map(({ level }) => level);
  return { ...pair, levels };
}

test('the wait for one ttl is not an error, and advises no suspension', async () => {
  for (const stopReads of [true, false]) {
    const { sites, a, pass, write, levels } = await onProbation(stopReads);
    assert.deepEqual((await sites.settle(put(a))).at('errors'), [SAFETY_TEXT.probation]);
    assert.doesNotMatch(JSON.stringify(await a.status('verdict')), /-suspend/);
    await pass(TTL_MS);
    assert.deepEqual([await write(a), levels()], [200, ['warn']]);
  }
});

test('losing the witness during that wait is an error', async () => {
  const { sites, a, witness, pass, levels } = await onProbation(true);
  witness.a.link = 'down';
  await pass(TTL_MS);
  assert.match((await sites.settle(put(a))).text('errors'), /-suspend/);
  assert.deepEqual(levels(), ['warn', 'error']);
});
