import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '@holdfast/core/base/testing/env';
import type { LocalVaultDeps } from '@holdfast/core/cluster/raft/local-vault';
import { isolatedDeps } from './isolation.ts';

test('an isolated copy can neither claim the witness nor move clients by a hook', () => {
  // It only passes the others on.
  const deps = { witness: {}, hookEdge: {} } as LocalVaultDeps;
  const { witness, hookEdge } = isolatedDeps(testEnv(), deps);
  assert.deepEqual([witness, hookEdge], [undefined, undefined]);
});
