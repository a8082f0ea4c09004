/** Wires the operations layer on top of `dr/`, and routes the notifications of `dr/` to the components that need them. */

import type { Signal } from '../../base/env.ts';
import type { DrObserver } from '../dr/context.ts';
import type { Dr } from '../dr/dr.ts';
import type { Performance } from '../performance/performance.ts';
import { FailoverDriver } from './auto-failover/driver.ts';
import type { OperationsDeps } from './deps.ts';
import { FormerPrimaryTracker } from './facts/former-primary.ts';
import { PeerRegistry } from './facts/peer-registry.ts';
import { drSnapshotOf } from './facts/snapshot.ts';
import { atStart, changesBetween } from './history/changes.ts';
import { HistoryRecorder } from './history/history.ts';
import { observationOf } from './history/observation.ts';
import { Hooks } from './hooks/hooks.ts';
import { DamageRepairer } from './maintenance/damage-repairer.ts';
import { MerkleChecker } from './maintenance/merkle-check.ts';
import { Reindexer } from './maintenance/reindex.ts';
import { Scrubber } from './maintenance/scrubber.ts';
import { PerformanceMonitor } from './performance/monitor.ts';
import { ReadinessChecker } from './readiness/checker.ts';
import { Reports } from './reports/reports.ts';
import { Gauges } from './status/gauges.ts';
import { PrimaryLocator } from './status/locator.ts';
import { StatusReader } from './status/reader.ts';
import { adoptLegacyPromotion, recordFormerPrimaryEnd } from './workflows/journal.ts';
import { RoleChanges } from './workflows/role-changes.ts';
import { createRpcHandler } from './workflows/rpc-handler.ts';
import { Workflows } from './workflows/workflows.ts';

type Component = { start(sealed: Signal): Promise<void> | void; stop(): Promise<void> };

export function createOperations(dr: Dr, performance: Performance, deps: OperationsDeps) {
  const { env, barrier } = dr.deps;
  const history = new HistoryRecorder(env, barrier, {
    prefix: 'own/replication/dr/history/',
    observe: () => observationOf(drSnapshotOf(dr)),
    changesBetween,
    atStart,
  });
  const peers = new PeerRegistry(dr);
  const hooks = new Hooks(dr, performance, deps.hookEdge);
  const formerPrimary = new FormerPrimaryTracker(dr);
  const merkle = new MerkleChecker(dr, new DamageRepairer(dr, performance, deps));
  const reindexer = new Reindexer(dr, performance, merkle);
  const scrubber = new Scrubber(dr, merkle);
  const readiness = new ReadinessChecker(dr, { ...deps, performanceListens: () => performance.listens() });
  const gauges = new Gauges(dr, readiness, history, hooks);
  const autoFailover: FailoverDriver = new FailoverDriver(dr, readiness, peers, (request) =>
    workflows.run(request),
  );
  const status = new StatusReader(dr, { peers, readiness, reindexer, autoFailover });
  const locator = new PrimaryLocator(dr, deps.outside, peers, status);
  const roleChanges = new RoleChanges();
  const reports: Reports = new Reports(dr, () => workflows.runningId());
  const workflows = new Workflows({ dr, roleChanges, history, hooks, peers, readiness, locator, reports });
  const monitor = new PerformanceMonitor(performance, locator, deps);
  const components: readonly Component[] = [
    history,
    hooks,
    peers,
    formerPrimary,
    reindexer,
    scrubber,
    readiness,
    autoFailover,
    gauges,
    monitor,
    reports,
  ];

  const observer: DrObserver = {
    async started(sealed) {
      for (const component of components) await component.start(sealed);
      // A storage that accepts no writes must not prevent the start.
      await adoptLegacyPromotion(dr).catch(() => undefined);
      reports.changed();
    },
    async stopped() {
      for (const component of components.toReversed()) await component.stop();
    },
    roleStarting() {
      history.sample();
      readiness.roleStarting();
      autoFailover.roleStarting();
      scrubber.wake();
      reports.changed();
      if (dr.state.row().mode === 'secondary') peers.refresh();
    },
    secondaryConnected() {
      readiness.secondaryConnected();
      peers.refresh();
    },
    secondaryGreeted: (hello) => recordFormerPrimaryEnd(dr, hello).finally(() => reports.changed()),
    secondaryRevoked: (clusterId) => peers.forget(clusterId),
    peers: () => peers.known(),
    event: (kind, level, text) => history.record(kind, level, text),
    isTestingForFailover: () => autoFailover.isTesting(),
    failoverObstacle: () => autoFailover.obstacle(),
    failOver: (claim) => autoFailover.failOver(claim),
    wouldFailOver: (outage) => autoFailover.observe(outage),
    reportsDigest: () => reports.digest(),
    handleRpc: createRpcHandler({ dr, peers, readiness, roleChanges, reports }),
  };
  return {
    observer,
    history,
    hooks,
    peers,
    readiness,
    status,
    locator,
    autoFailover,
    workflows,
    reports,
    reindexer,
    merkle,
    monitor,
  };
}
