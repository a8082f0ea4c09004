/** The code that each scenario tests. CI always runs a scenario whose code, or whose own file, has changed. */
import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { ROOT } from '../../tools/layers.ts';

type Group = {
  readonly scenarios: readonly string[];
  readonly file: string;
  readonly sources: readonly string[];
};

const DR = 'core/src/replication/dr';
/** Without the wording of its messages, which decides nothing. */
const WITNESS = globSync(`${DR}/witness/*`, { cwd: ROOT }).filter(
  (file) => !/(?:\/texts|\.test)\.ts$/.test(file),
);
/** The transport of an established link. */
const LINK = [
  ...['dial', 'frames/', 'leased-network', 'network', 'primary-link', 'requests'].map(
    (name) => `core/src/replication/link/${name}`,
  ),
  'server/src/cluster/',
];
/** The code that writes, syncs and verifies files. */
const STORE = [
  ...['commit/', 'engine-ledger', 'folder/', 'inbox/', 'integrity/', 'open', 'pages/', 'wal/'].map(
    (name) => `core/src/storage/ledger/${name}`,
  ),
  'server/src/storage/disk',
  'server/src/storage/embedded',
  'server/src/storage/level',
  'server/src/storage/room',
];

const GROUPS: readonly Group[] = [
  {
    scenarios: ['nodes'],
    file: 'nodes',
    sources: ['core/src/cluster/election/', 'server/src/storage/postgresql/', 'tests/chaos/nodes/'],
  },
  {
    scenarios: ['witness'],
    file: 'witness',
    sources: [
      ...WITNESS,
      'core/src/replication/operations/auto-failover/',
      ...['etcd', 'open', 'redact', 'witness'].map((name) => `server/src/witness/${name}.ts`),
      'tests/chaos/witness/',
    ],
  },
  {
    scenarios: ['switchover'],
    file: 'switchover',
    sources: ['core/src/replication/operations/workflows/', `${DR}/commands/`],
  },
  { scenarios: ['zombie-primary', 'pause'], file: 'pause', sources: [`${DR}/fencing/`, `${DR}/safety/`] },
  {
    scenarios: ['partition', 'partition-silent', 'partition-clients', 'slow-link'],
    file: 'partition',
    sources: [...LINK, `${DR}/primary/`, `${DR}/secondary/`],
  },
  { scenarios: ['disk-full', 'slow-disk', 'sync-error'], file: 'disk', sources: STORE },
  {
    scenarios: ['few-files'],
    file: 'files',
    sources: [
      'server/src/http/connection',
      'server/src/process/descriptors',
      'server/src/storage/held-files',
    ],
  },
  {
    scenarios: ['rot-primary', 'rot-secondary'],
    file: 'corruption',
    sources: [...STORE, 'tests/chaos/damage'],
  },
  {
    scenarios: ['rollback-primary', 'rollback-secondary', 'clone-primary', 'clone-secondary'],
    file: 'clone',
    sources: [`${DR}/fencing/`, `${DR}/protocol/`, 'core/src/replication/sync/'],
  },
  {
    scenarios: ['clock-jumps'],
    file: 'clock',
    sources: ['core/src/model/leases/', 'server/src/process/world'],
  },
  { scenarios: ['role-storm'], file: 'storm', sources: [`${DR}/commands/`, `${DR}/role`] },
  {
    scenarios: ['tls-rotation', 'tls-strangers'],
    file: 'tls',
    sources: ['server/src/http/tls', 'server/src/cluster/'],
  },
  {
    scenarios: ['idle-connections', 'slow-clients', 'hostile-bodies', 'memory-squeeze'],
    file: 'flood',
    sources: ['server/src/http/', 'server/src/process/memory-limit'],
  },
  { scenarios: ['processor-squeeze'], file: 'flood', sources: [`${DR}/secondary/`, 'tests/chaos/squeeze'] },
  { scenarios: ['hosts'], file: 'hosts', sources: ['core/src/replication/link/', 'server/src/cluster/'] },
  {
    scenarios: ['watched-enable'],
    file: 'enable',
    sources: [`${DR}/commands/`, 'core/src/replication/link/enroll/'],
  },
];

export function sourcesOfScenario(name: string): readonly string[] {
  const group = GROUPS.find(({ scenarios }) => scenarios.includes(name));
  assert.ok(group !== undefined, `the scenario ${name} needs a row in tests/chaos/sources.ts`);
  return [`tests/chaos/scenarios/${group.file}.ts`, ...group.sources];
}
