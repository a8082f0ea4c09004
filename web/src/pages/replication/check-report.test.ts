import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseCheckReport } from './check-report.ts';

const tree = (type: string, pages: unknown, corrupted = false) => ({
  corrupted_index_tuples_map: pages,
  corrupted_subtree_root: corrupted,
  root_hash: Buffer.from('00ff10', 'hex').toString('base64'),
  tree_type: type,
});

test('a report without damage has both Merkle roots and the time', () => {
  const report = parseCheckReport({
    merkle_check_report: {
      corrupted_root: false,
      corrupted_tree_map: { '1': tree('replicated', null), '2': tree('local', null) },
      last_corruption_check_epoch: '2026-01-02T03:04:05Z',
    },
  });
  assert.deepEqual(report, {
    damaged: false,
    checked: '2026-01-02T03:04:05Z',
    trees: [
      { kind: 'replicated', root: '00ff10', damaged: false, pages: [] },
      { kind: 'local', root: '00ff10', damaged: false, pages: [] },
    ],
  });
});

test('damaged pages are counted and sorted by number; a page no index has is left out', () => {
  const report = parseCheckReport({
    merkle_corruption_report: {
      corrupted_root: true,
      corrupted_tree_map: {
        '1': tree('replicated', { '200': { subpages: [1, 2] }, '9': {}, '256': {}, x: {} }, true),
      },
    },
  });
  assert.equal(report?.damaged, true);
  assert.deepEqual(report?.trees[0]?.pages, [
    { page: 9, parts: 0 },
    { page: 200, parts: 2 },
  ]);
});

test('input that is not a report yields none, and a report of any shape is read without an error', () => {
  assert.equal(parseCheckReport({}), undefined);
  assert.equal(parseCheckReport({ merkle_check_report: 'x' }), undefined);
  const odd = parseCheckReport({ merkle_check_report: { corrupted_tree_map: [1], root_hash: 7 } });
  assert.deepEqual(odd, { damaged: false, checked: '', trees: [] });
});
