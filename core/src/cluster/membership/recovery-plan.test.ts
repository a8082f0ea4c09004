import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Obstacle, planRecovery, type Survivor } from './recovery-plan.ts';

const store = (applied: number, prepared?: string) => ({
  store: { applied, prepared, isDamaged: false, time: 0 },
});
const log = (oldest: number, last: number, obstacles: readonly Obstacle[] = [], term = 2) => ({
  log: { oldest, last, obstacles },
  end: { term, index: last },
});
const SWAP = [{ sequence: 8, swapId: 'x' }];

const CASES: Readonly<Record<string, readonly [a: Partial<Survivor>, b: Partial<Survivor>, plan: string]>> = {
  'the most recent log': [{ ...log(5, 8), ...store(8) }, { ...log(5, 9), ...store(4) }, 'b+b 9 of 9'],
  "one's log and another's store": [
    { ...log(5, 7), ...store(6) },
    { ...log(5, 9), ...store(3) },
    'b+a 9 of 9',
  ],
  'no log of an earlier term': [{ ...log(5, 20, [], 1), ...store(6) }, log(5, 9), 'b+a 9 of 9'],
  'a store that is ahead of the logs': [{ ...log(5, 9), ...store(9) }, store(12), 'a+b 12 of 12'],
  'the furthest store without any log': [store(9), store(12), 'b+b 12 of 12'],
  'the holder of a swap': [{ ...log(5, 9, SWAP), ...store(7) }, store(6, 'x'), 'a+b 9 of 9'],
  'an intact log': [{ ...log(5, 9, [{ sequence: 7 }]), ...store(6) }, log(5, 9), 'b+a 9 of 9'],
  'a named loss before a swap that nobody holds': [
    { ...log(5, 9, SWAP), ...store(5, 'y') },
    {},
    'a+a 7 of 9',
  ],
  'a named loss when the log is trimmed past every store': [
    { ...log(5, 9), ...store(2) },
    store(3),
    'a+b 3 of 9',
  ],
  'nothing without a store': [log(1, 9), {}, 'none'],
};

for (const [name, [a, b, expected]] of Object.entries(CASES)) {
  test(`a recovery continues with ${name}`, () => {
    const survivors = Object.entries({ a, b }).map(([id, has]) => ({
      id,
      end: { term: 0, index: 0 },
      ...has,
    }));
    for (const plan of [survivors, survivors.toReversed()].map(planRecovery))
      assert.equal(
        plan ? `${plan.leader.id}+${plan.source} ${plan.last} of ${plan.known}` : 'none',
        expected,
      );
  });
}
