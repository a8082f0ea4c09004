import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sysInit, sysUnseal } from '@holdfast/api/endpoints/sys-seal';
import { createHandlerTable } from './handler-table.ts';

const probe = { endpoint: sysInit, handlers: {} };
const other = { endpoint: sysUnseal, handlers: {} };

test('a probe loads nothing, any other path loads all, and a failed load is tried again', async () => {
  let loads = 0;
  const table = createHandlerTable([probe], async () => {
    if (++loads === 1) throw new Error('the disk failed');
    return { backends: [], routes: [probe, other] };
  });
  assert.equal(table.load('sys/init'), undefined);
  assert.equal(table.find('sys', 'init')?.route, probe);
  await assert.rejects(async () => table.load('sys/unseal'), /the disk failed/);
  await table.load('sys/unseal');
  assert.equal(table.find('sys', 'unseal')?.route, other);
  assert.equal(table.load(), undefined);
  assert.equal(loads, 2);
});
