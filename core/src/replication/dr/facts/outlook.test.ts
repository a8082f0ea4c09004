import assert from 'node:assert/strict';
import { test } from 'node:test';
import { START } from '../../../storage/ledger/content.ts';
import { newSecondaryView, type SecondaryView } from '../secondary/view.ts';
import { missingRecords } from './outlook.ts';

test('the WAL indexes of two epochs are compared only while the secondary streams', () => {
  const headAt = (index: number, counter: number) => ({
    ...START,
    root: '',
    sharedRoot: '',
    localRoot: '',
    time: 0,
    index,
    epoch: { counter, id: `e${counter}` },
  });
  const missing = (state: SecondaryView['state'], counter: number) =>
    missingRecords({
      role: 'secondary',
      ledger: { head: () => headAt(10, 1), inbox: undefined },
      view: {
        ...newSecondaryView(),
        state,
        contact: { time: 0, head: headAt(14, counter), sealed: false, address: '' },
      },
    });
  assert.equal(missing('idle', 1), 4);
  assert.equal(missing('stream-wals', 2), 4);
  assert.equal(missing('idle', 2), undefined);
});
