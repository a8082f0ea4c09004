import assert from 'node:assert/strict';
import { test } from 'node:test';
import { REPLICATION_PAGES } from '../../replication-pages.ts';
import { entryGroups, pageAt, pagesOf } from './area-pages.ts';

const ROLES = [
  { screen: 'app', mode: 'primary', storage: 'raft' },
  { screen: 'login', mode: 'primary', storage: 'raft' },
  { screen: 'dr-secondary', mode: 'secondary', storage: 'raft' },
  { screen: 'fenced', mode: 'primary', storage: 'raft' },
] as const;

test('every DR role has status, readiness, history, operations, lost writes and drills, each once', () => {
  for (const role of ROLES) {
    const entries = pagesOf('dr', role).flatMap(({ entry }) => entry ?? []);
    assert.equal(new Set(entries).size, entries.length, role.screen);
    const common = [
      'Details',
      'Readiness',
      'History',
      'Fail over',
      'Switch over',
      'Rejoin',
      'Guided operations',
      'Manage',
      'Lost writes',
      'Drills',
    ];
    assert.deepEqual(
      common.filter((name) => !entries.some((entry) => entry === name)),
      [],
      role.screen,
    );
  }
});

test('"Fail over" leads the second group, also while a hardened listener hides the mode', () => {
  for (const role of [...ROLES, { ...ROLES[2], mode: undefined }]) {
    const [first, second] = entryGroups(pagesOf('dr', role));
    assert.ok(first && first.shown.length <= 3, role.screen);
    assert.equal(second?.shown[0]?.entry, 'Fail over', role.screen);
  }
});

test('each entry is in the group of its task', () => {
  const groups = entryGroups(REPLICATION_PAGES);
  for (const [group, entries] of Object.entries({
    Monitor: 'Details, Readiness, History',
    Operate:
      'Guided operations, Automatic failover, Source, Secondaries, Operation Token, Promote, Update Primary, Manage, Raft storage',
    Recover: 'Lost writes, Reports',
    Test: 'Drills, Doctor',
  }))
    for (const name of entries.split(', '))
      assert.equal(groups.find(({ shown }) => shown.some(({ entry }) => entry === name))?.label, group, name);
});

test('no two pages of a role share a title', () => {
  for (const { screen } of ROLES) {
    const labels = REPLICATION_PAGES.filter(({ screens }) => screens.includes(screen)).map(
      ({ label }) => label,
    );
    assert.equal(new Set(labels).size, labels.length, screen);
  }
});

test('an address without an entry of its own marks the entry that leads to it', () => {
  assert.equal(pageAt('/replication', 'performance')?.to, '/replication/performance');
  assert.equal(pageAt('/replication/dr/stranded', 'dr')?.entry, 'Lost writes');
  assert.equal(pageAt('/replication/performance/secondaries/filter/us', 'performance')?.entry, 'Secondaries');
  assert.equal(pageAt('/dr/failback', 'dr')?.below, 'Switch over');
  assert.equal(pageAt('/dr-secondary', 'dr')?.entry, 'Details');
});
