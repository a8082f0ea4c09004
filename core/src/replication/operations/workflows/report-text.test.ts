import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Peer } from '../../dr/rows.ts';
import type { WorkflowRun } from './journal.ts';
import { type CurrentState, reportOf } from './report-text.ts';

const peer = (name: string): Peer => ({
  clusterId: name,
  clusterName: name,
  apiAddress: `https://${name}:8200`,
  clusterAddresses: [],
});

const REJOIN: WorkflowRun = {
  id: 1,
  workflow: 'follow',
  started: 0,
  finished: 1000,
  orderedBy: 'a batch token',
  attempts: 1,
  self: peer('frankfurt'),
  other: peer('dublin'),
  from: { counter: 1, id: 'first' },
  done: {},
  skipped: [],
  stranded: [{ id: 'set', from: 8, to: 9, records: 2, complete: true }],
};

const PRESENT: CurrentState = {
  state: 'done',
  outdated: undefined,
  absent: [],
  inherited: [],
  awaitsFormer: false,
  performanceSteps: [],
  unreachableSince: undefined,
  lostWrites: true,
  shortfall: undefined,
  hooks: [],
  publicUrl: undefined,
};

test('each next step has its page on the right cluster, and names its command only for the CLI', () => {
  const { next, next_steps } = reportOf(REJOIN, {
    ...PRESENT,
    absent: [peer('lisbon')],
    cooldownUntil: 5000,
  });
  assert.deepEqual(
    next_steps.map(({ page }) => `${page?.address}/${page?.path}`),
    [
      'https://lisbon:8200/dr/follow',
      ...Array(2).fill('https://dublin:8200/replication/dr/recovery'),
      'https://dublin:8200/dr/auto-failover',
      '/dr/switchover',
    ],
  );
  assert.equal(next.length, next_steps.length);
  for (const line of next) assert.match(line, /"holdfast operator dr /);
  for (const { text } of next_steps) assert.doesNotMatch(text, /holdfast/);
});

test('a step on a cluster whose address is unknown keeps its command, and has no page', () => {
  const absent = [{ ...peer('lisbon'), apiAddress: '' }];
  const { next, next_steps } = reportOf(REJOIN, { ...PRESENT, absent });
  assert.deepEqual(next_steps[0], { text: next[0] });
});
