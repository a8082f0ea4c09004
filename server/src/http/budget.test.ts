import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Budget, sharedBudget } from './budget.ts';

test('threads share one limit, and the share of one that has exited is freed', () => {
  const shared = sharedBudget(10, 2);
  const [main, worker] = [new Budget(shared), new Budget(shared, 1)];
  assert.deepEqual([worker.take(7), main.take(4), main.take(3), worker.take(1)], [true, false, true, false]);
  worker.clear();
  assert.equal(main.held(), 3);
});
