/** Every measurement by its name, in groups. */

import type { Measurement, Sizes } from './measurement.ts';
import { linkCuts, siteLosses, wan } from './measurements/auto-failover.ts';
import { background } from './measurements/background.ts';
import { bucket } from './measurements/bucket.ts';
import { bulkheads } from './measurements/bulkheads.ts';
import { catchUp } from './measurements/catch-up.ts';
import { certificates } from './measurements/certificates.ts';
import { drStalls } from './measurements/dr-stalls.ts';
import { etcd } from './measurements/etcd.ts';
import { events } from './measurements/events.ts';
import { expiry } from './measurements/expiry.ts';
import { exportData } from './measurements/export.ts';
import { failover } from './measurements/failover.ts';
import { firstCopy } from './measurements/first-copy.ts';
import { firstPaint } from './measurements/first-paint.ts';
import { fleet } from './measurements/fleet.ts';
import { floors } from './measurements/floors.ts';
import { handshakes } from './measurements/handshakes.ts';
import { identities } from './measurements/identities.ts';
import { lag } from './measurements/lag.ts';
import { largeDr } from './measurements/large-dr.ts';
import { largeRaft } from './measurements/large-raft.ts';
import { fleetBesideRelease, kvBesideRelease } from './measurements/last-release.ts';
import { launch } from './measurements/launch.ts';
import { ledger } from './measurements/ledger.ts';
import { memory } from './measurements/memory.ts';
import { mounts } from './measurements/mounts.ts';
import { namespaces } from './measurements/namespaces.ts';
import { oldFolder } from './measurements/old-folder.ts';
import { plugin } from './measurements/plugin.ts';
import { postgresql } from './measurements/postgresql.ts';
import { idleRaft, oneNode, raft } from './measurements/raft.ts';
import { randomReads } from './measurements/random-reads.ts';
import { recover } from './measurements/recover.ts';
import { filterChange, regionSync, regions } from './measurements/regions.ts';
import { requests, twoCores, vault } from './measurements/requests.ts';
import { secondaries } from './measurements/secondaries.ts';
import { semiSync } from './measurements/semi-sync.ts';
import { snapshot } from './measurements/snapshot.ts';
import { stalls } from './measurements/stalls.ts';
import { standby } from './measurements/standby.ts';
import { start } from './measurements/start.ts';
import { storedCertificates } from './measurements/stored-certificates.ts';
import { syncs } from './measurements/syncs.ts';
import { tokens } from './measurements/tokens.ts';
import { vaultSnapshot } from './measurements/vault-snapshot.ts';
import { workers } from './measurements/workers.ts';
import { x509 } from './measurements/x509.ts';

const CATALOGUE: Readonly<Record<string, Readonly<Record<string, Measurement>>>> = {
  speed: {
    'two-cores': twoCores,
    requests,
    workers,
    'random-reads': randomReads,
    'first-copy': firstCopy,
    'catch-up': catchUp,
    lag,
    start,
    memory,
    snapshot,
  },
  targets: {
    failover,
    'semi-sync': semiSync,
    'old-folder': oldFolder,
    raft,
    'one-node': oneNode,
    'idle-raft': idleRaft,
    standby,
    events,
    regions,
    'region-sync': regionSync,
    'filter-change': filterChange,
    certificates,
    mounts,
    plugin,
    bulkheads,
    stalls,
    'dr-stalls': drStalls,
  },
  production: { fleet, identities, expiry, background, 'large-dr': largeDr },
  'last-release': { 'release-kv': kvBesideRelease, 'release-fleet': fleetBesideRelease },
  scale: {
    'stored-certs': storedCertificates,
    'large-raft': largeRaft,
    recover,
    bucket,
    'vault-snapshot': vaultSnapshot,
    export: exportData,
    tokens,
    namespaces,
    secondaries,
  },
  witness: { 'site-losses': siteLosses, 'link-cuts': linkCuts, wan },
  context: { vault, etcd, floors, handshakes, syncs },
  parts: { launch, postgresql, ledger, x509, 'first-paint': firstPaint },
};

/** The group "manual": the measurements that the README and docs/performance.md report, with the sizes that differ from the defaults. */
export const MANUAL: Readonly<Record<string, Sizes>> = {
  fleet: {},
  handshakes: {},
  raft: {},
  'one-node': {},
  'idle-raft': {},
  identities: { rounds: 3 },
  plugin: { rounds: 3 },
  background: {},
  expiry: {},
  'large-raft': { records: 20_000, rounds: 1 },
  'large-dr': {},
  'semi-sync': {},
  'region-sync': {},
  standby: {},
  'site-losses': { rounds: 6 },
  'link-cuts': { rounds: 15 },
  wan: { rounds: 1 },
  recover: { secrets: 200_000 },
  events: { rounds: 6 },
  'vault-snapshot': { secrets: 100_000 },
  export: {},
  bulkheads: { rounds: 3 },
};

export const MEASUREMENTS: ReadonlyMap<string, Measurement> = new Map(
  Object.values(CATALOGUE).flatMap((members) => Object.entries(members)),
);

const membersOf = (group: string): readonly string[] => Object.keys(CATALOGUE[group] ?? {});

/** The group "targets" includes "speed". */
export const GROUPS: ReadonlyMap<string, readonly string[]> = new Map(
  Object.keys(CATALOGUE).map((group) => [
    group,
    group === 'targets' ? ['speed', group].flatMap(membersOf) : membersOf(group),
  ]),
).set('manual', Object.keys(MANUAL));

export function listing(): string {
  const lines = ([name, { about, sizes }]: readonly [string, Measurement]): string => {
    const flags = Object.entries(sizes).map(([size, count]) => `--${size} ${count}`);
    return `  ${name.padEnd(16)}${about}\n${' '.repeat(18)}${flags.join(' ')}`;
  };
  return Object.entries(CATALOGUE)
    .map(([group, members]) => [group, ...Object.entries(members).map(lines)].join('\n'))
    .join('\n\n');
}
