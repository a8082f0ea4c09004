import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ObservedCluster } from '@holdfast/api/failover';
import { confirmationText, failoverWarnings, unknownStateWarnings } from './failover-warnings.ts';

const NOW = '2026-03-01T03:15:00Z';
const DUBLIN: ObservedCluster = {
  cluster_name: 'dublin',
  cluster_id: 'd',
  api_address: 'https://dublin:8200',
  this_cluster: true,
  state: 'standby',
  serves: false,
  epoch: 2,
  last_contact: '2026-03-01T03:12:08Z',
  contact_address: '',
  last_index: 100,
};

function boxBeside(lisbon: Partial<ObservedCluster>): string | undefined {
  const clusters = [DUBLIN, { ...DUBLIN, cluster_name: 'lisbon', this_cluster: false, ...lisbon }];
  return confirmationText(
    { possible: 'yes' },
    failoverWarnings({ serving: null, summary: '', clusters }, Date.parse(NOW)),
  );
}

test('a failover needs a confirmation whenever another cluster is the better target', () => {
  assert.equal(boxBeside({ state: 'serving' }), 'I know that lisbon is still serving');
  assert.equal(boxBeside({ last_contact: NOW }), 'I know that lisbon is still connected to the primary');
  assert.equal(boxBeside({ last_index: 101 }), 'I know that lisbon has newer data');
  assert.equal(boxBeside({ epoch: 3, last_index: 90 }), 'I know that lisbon has newer data');
});

test('the right cluster needs no confirmation, unless the server requires force', () => {
  for (const other of [
    {},
    { last_index: 99 },
    { epoch: 1, last_index: 500 },
    { state: 'unreachable' },
  ] as const) {
    assert.equal(boxBeside(other), undefined);
  }
  assert.match(confirmationText({ possible: 'force' }, []) ?? '', /force overrides/);
});

test('a sealed primary and a silent DR secondary get a warning, and a silent primary does not', () => {
  const known = (state: ObservedCluster['state'], primaryId: string) =>
    unknownStateWarnings({ serving: null, summary: '', clusters: [{ ...DUBLIN, state }] }, primaryId)[0]
      ?.known;
  assert.equal(known('sealed', 'd'), 'dublin is running but sealed');
  assert.equal(known('unreachable', 'f'), 'dublin could not be queried');
  assert.equal(known('unreachable', 'd'), undefined);
});
