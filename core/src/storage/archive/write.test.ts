import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UNPACED } from '../../base/pace.ts';
import { createScope } from '../../base/scope.ts';
import { open, write } from '../ledger/testing/world.ts';
import { countBytes } from './write.ts';

test('the size of a copy is that of its entries, however few and large they are', async () => {
  const { ledger } = await open();
  const count = () => countBytes(ledger, UNPACED, createScope().signal);
  await write(ledger, { 'shared/0': '' });
  const before = await count();
  for (const key of ['shared/a', 'shared/b', 'local/ab', 'own/a'])
    await write(ledger, { [key]: ''.padEnd(900_000) });
  assert.equal((await count()) - before, 3 * 900_008);
});
