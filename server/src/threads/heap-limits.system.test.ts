import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { V8_FLAGS } from '../process/v8-flags.ts';

const MEASURE = `(() => {
  const v8 = process.getBuiltinModule('node:v8');
  for (let i = 0, kept = []; i < 1e6; i++) kept[i % 50_000] = { i };
  const young = v8.getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
  return { mib: young.space_size / 2 ** 20, tag: v8.cachedDataVersionTag() };
})()`;

test('under the flags of the launcher only a helper thread has a small young generation, and compiled code stays valid', () => {
  const program = `require('node:worker_threads').parentPort.postMessage(${MEASURE})`;
  const script = `
    const { heapLimitsOf } = require(${JSON.stringify(`${import.meta.dirname}/heap-limits.ts`)});
    const before = ${MEASURE};
    const start = (kind) => new worker_threads.Worker(${JSON.stringify(program)}, { eval: true, resourceLimits: heapLimitsOf(kind) });
    Promise.all(['helper', 'requests'].map((kind) => events.once(start(kind), 'message')))
      .then((found) => console.log(JSON.stringify([before, ${MEASURE}, ...found.flat()])));`;
  const [before, after, helper, requests] = JSON.parse(
    execFileSync(process.execPath, [...V8_FLAGS, '--eval', script], { encoding: 'utf8' }),
  );
  for (const { mib } of [before, after, requests]) assert.ok(mib >= 8 && mib <= 16, `${mib} MiB`);
  assert.ok(helper.mib <= 2, `${helper.mib} MiB`);
  assert.deepEqual([after.tag, helper.tag, requests.tag], Array(3).fill(before.tag));
});
