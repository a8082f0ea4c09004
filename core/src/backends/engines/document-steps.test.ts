import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text } from '../../base/bytes.ts';
import { paceOf, runPaced } from '../../base/pace.ts';
import { testEnv } from '../../base/testing/env.ts';
import { encodeDocument, readDocument } from './document.ts';
import { mergePatch, withoutValues } from './kv-v2/merge-patch.ts';

test('writing, reading, patching and outlining a document with many fields yields to other requests', async () => {
  const env = testEnv();
  // Each step uses up a whole time slice of this clock.
  let ms = 0;
  let turns = 0;
  Object.assign(env.clock, { monotonic: () => (ms += 10) });
  Object.assign(env.timers, { sleep: async () => void turns++ });
  const inSteps = async <T>(work: () => Promise<T>): Promise<T> => {
    turns = 0;
    const result = await work();
    assert.ok(turns >= 10, `${work}: ${turns} turns`);
    return result;
  };
  const members = (value: unknown) =>
    Object.fromEntries(Array.from({ length: 14_000 }, (_, n) => [`k${n}`, value]));
  const document = members('v');
  const bytes = await inSteps(() => encodeDocument(env, document));
  assert.equal(text(bytes), JSON.stringify(document));
  for (const [steps, expected] of [
    [readDocument(bytes), document],
    [mergePatch(document, { k7: 7 }), { ...document, k7: 7 }],
    [withoutValues(document, 0), members(null)],
  ] as const) {
    assert.deepEqual({ ...(await inSteps(() => runPaced(steps, paceOf(env)))) }, expected);
  }
});
