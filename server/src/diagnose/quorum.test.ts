import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StoreStatus } from '@holdfast/core/storage/ledger/member/store-status';
import type { Report } from '../raft/member/status.ts';
import { Check } from './check.ts';
import { type ObservedNode, reportRestartSafety } from './quorum.ts';

const store: StoreStatus = {
  state: 'complete',
  applied: 5000,
  root: '',
  synced: { sequence: 0, bytes: 0 },
  compacted: 0,
};
const voter = { id: 'n', isVoter: true };
const node = (change: Partial<Report>, isSealed = false): ObservedNode => ({
  ...voter,
  kind: 'report',
  isSealed,
  report: {
    active: false,
    hasLeader: true,
    savedVoters: '',
    disk: { room: 'enough', freeBytes: 1 },
    raft: { term: 1, appliedIndex: 1 },
    store,
    ...change,
  },
});
const [fit, sealed] = [node({}), node({}, true)];
const nonVoter = { ...fit, isVoter: false };
const down: ObservedNode = { ...voter, kind: 'unreachable', problem: 'refused' };

test('a restart passes only if the quorum stays, and another voter is known to be able to serve', () => {
  const cases: readonly (readonly [ObservedNode, readonly ObservedNode[], RegExp])[] = [
    [fit, [fit, fit], /^ok/],
    [fit, [fit, sealed], /^warn.*is sealed/s],
    [fit, [sealed, sealed, nonVoter], /^fail.*no node that can serve/s],
    [fit, [sealed, node({ store: { ...store, state: 'incomplete' } })], /^fail.*incomplete/s],
    [fit, [sealed, node({ store: { ...store, applied: 1 } })], /^warn.*4999 commits behind/s],
    [fit, [sealed, { ...voter, kind: 'silent' }], /^warn.*unknown whether another voter/s],
    [fit, [fit, down, nonVoter], /^fail.*its quorum/s],
    [fit, [fit, node({ raft: undefined })], /^fail.*its quorum/s],
    [sealed, [sealed, sealed], /^warn/],
    [nonVoter, [fit, fit, down], /^warn/],
    [down, [fit, down], /^warn/],
    [down, [down, { ...voter, kind: 'caller-removed' }], /^fail.*was removed/s],
  ];
  for (const [self, peers, expected] of cases) {
    const check = new Check('', { isSkipped: () => false, began: () => undefined });
    reportRestartSafety(check, self, peers);
    const { status, message, warnings } = check.result();
    assert.match([status, message, ...warnings].join(' '), expected);
  }
});
