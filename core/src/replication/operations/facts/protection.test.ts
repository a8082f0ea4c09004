import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Head } from '../../../storage/ledger/ledger.ts';
import type { SessionView } from '../../dr/primary/session-view.ts';
import { ABILITIES } from '../../link/program.ts';
import { protectionOf, protectionView } from './protection.ts';

const SECOND_MS = 1000;

/** The head of a primary that writes a WAL entry each second. */
function headAt(index: number): Head {
  return {
    index,
    hash: `h${index}`,
    time: index * SECOND_MS,
    root: `r${index}`,
    sharedRoot: '',
    localRoot: '',
    epoch: { counter: 1, id: 'e' },
  };
}

/** A secondary that confirmed at second 100 that it has every entry. */
function sessionAt(changes: Partial<SessionView> = {}): SessionView {
  return {
    id: 'b',
    clusterId: 'cluster-b',
    instanceId: 'i',
    software: '0.2.0',
    abilities: ABILITIES,
    phase: 'stream',
    connected: true,
    apiAddress: '',
    clusterAddresses: [],
    durable: 100,
    applied: 100,
    pinned: undefined,
    lastHeartbeat: 100 * SECOND_MS,
    lastHeardMonotonic: 100 * SECOND_MS,
    clockSkewMs: 0,
    roundTripMs: 1,
    canaryAgeMs: 0,
    strandedRecords: 0,
    held: headAt(100),
    bytesSent: 0,
    ...changes,
  };
}

function shownAt(second: number, index: number, session: SessionView, semiSynchronous?: readonly string[]) {
  const facts = { ledger: { head: () => headAt(index) }, sessions: [session], semiSynchronous };
  return protectionView(protectionOf({ ...facts, monotonic: second * SECOND_MS }, ['b']), false);
}

test('the reason names the WAL entries that the status counts', () => {
  const busy = shownAt(101, 102, sessionAt());
  assert.deepEqual([busy['protected'], busy['unconfirmed_records']], [true, 2]);
  assert.equal(
    busy['reason'],
    '1 secondary is connected and caught up; the last 2 WAL entries are in flight.',
  );
  assert.equal(shownAt(101, 100, sessionAt())['reason'], '1 secondary is connected and caught up.');
});

test('a hanging secondary protects nothing, long before its link times out', () => {
  const hung = shownAt(104, 103, sessionAt());
  assert.deepEqual([hung['protected'], hung['connected'], hung['unconfirmed_records']], [false, 1, 3]);
  assert.equal(
    hung['reason'],
    '1 secondary is connected, but not responding: the last 3 WAL entries are not confirmed.',
  );
  assert.equal(shownAt(104, 100, sessionAt())['protected'], false, 'it has everything, but may be down');
});

test('a secondary protects nothing from the moment at which writes stop waiting for it', () => {
  assert.equal(shownAt(102, 102, sessionAt(), ['b'])['protected'], true);
  assert.partialDeepStrictEqual(shownAt(102, 102, sessionAt(), []), {
    protected: false,
    reason:
      '1 secondary is connected, and still catching up: the last 2 WAL entries are not confirmed. Replication is asynchronous meanwhile.',
  });
  assert.equal(shownAt(102, 100, sessionAt(), [])['protected'], true, 'it has everything');
});

test('WAL entries protect once they are on the disk of a secondary, applied or not', () => {
  const stored = shownAt(200, 900, sessionAt({ durable: 900, lastHeardMonotonic: 200 * SECOND_MS }));
  assert.deepEqual([stored['protected'], stored['unconfirmed_records']], [true, 0]);
});

test('what a secondary lacks is counted when its link is lost, too', () => {
  const lost = shownAt(200, 101, sessionAt({ connected: false }));
  assert.deepEqual([lost['protected'], lost['connected'], lost['unconfirmed_records']], [false, 0, 1]);
});
