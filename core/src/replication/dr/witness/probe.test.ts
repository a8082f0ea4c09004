import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Fault } from '../../../base/refusal.ts';
import { createScope } from '../../../base/scope.ts';
import { seededEntropy, untilIdle } from '../../../base/testing/env.ts';
import { probeWitness } from './probe.ts';
import type { Versioned, WitnessStore } from './store.ts';
import { MemoryWitness } from './testing/memory-witness.ts';

const { signal } = createScope();

type Flaw = (sound: MemoryWitness) => Partial<WitnessStore>;

function probe(flaw: Flaw, sound = new MemoryWitness()) {
  return probeWitness(Object.assign(sound.client(), flaw(sound)), seededEntropy('probe'), signal);
}

function overwrite({ records }: MemoryWitness, name: string, value: string): string {
  records.set(name, { value, version: value });
  return value;
}

const FLAWS: readonly (readonly [string, RegExp, Flaw])[] = [
  [
    'ignores the version',
    /outdated version/,
    (sound) => ({
      swap: async (name, expected, value) =>
        expected ? overwrite(sound, name, value) : sound.swap(name, expected, value, signal),
    }),
  ],
  [
    'creates over a record',
    /already existed/,
    (sound) => ({
      swap: async (name, expected, value) =>
        expected ? sound.swap(name, expected, value, signal) : overwrite(sound, name, value),
    }),
  ],
  [
    'matches no version',
    /refused a write/,
    (sound) => ({ swap: (name, _, value) => sound.swap(name, undefined, value, signal) }),
  ],
  [
    'compares and writes in two steps',
    /two concurrent writes/,
    (sound) => ({
      swap: async (name, expected, value) =>
        (await sound.read(name, signal))?.version === expected ? overwrite(sound, name, value) : undefined,
    }),
  ],
  [
    'caches its reads',
    /a read did not return/,
    (sound) => {
      let cached: Versioned | undefined;
      return { read: async (name) => (cached ??= await sound.read(name, signal)) };
    },
  ],
];

for (const [what, reason, flaw] of FLAWS) {
  test(`a witness that ${what} is refused`, async () => assert.match((await probe(flaw)) ?? '', reason));
}

test('a healthy witness passes, and keeps no record of the test', async () => {
  const sound = new MemoryWitness();
  assert.equal(await probe(() => ({}), sound), undefined);
  await untilIdle();
  assert.equal(sound.records.size, 0);
});

test('a failed call is inconclusive, unless it is the removal', async () => {
  const fail = () => Promise.reject(new Fault('access denied'));
  await assert.rejects(
    probe(() => ({ swap: fail })),
    /access denied/,
  );
  assert.equal(await probe(() => ({ remove: fail })), undefined);
});
