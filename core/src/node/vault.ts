/**
 * Builds a `Vault`: all components of one server node, wired over one ledger (its storage and WAL). An `edge` dependency is an
 * interface to I/O that the server supplies. This file holds no state and decides nothing: the life cycle is in `node/node.ts`.
 */
import { createLockout } from '../backends/auth/lockout/lockout.ts';
import { Backups } from '../backup/backups.ts';
import type { BackupDeps, BackupEdge } from '../backup/deps.ts';
import { Drills } from '../backup/drill/drills.ts';
import { guardBackups } from '../backup/rekey-guard.ts';
import { assert } from '../base/assert.ts';
import type { Bytes } from '../base/bytes.ts';
import type { Env } from '../base/env.ts';
import { Memory } from '../base/memory.ts';
import { paceOf } from '../base/pace.ts';
import { steadyClock } from '../base/steady-clock.ts';
import { createAuditBroker } from '../model/audit/devices.ts';
import { CAUSES, Fitness } from '../model/ha/fitness.ts';
import type { Route } from '../model/logical/context.ts';
import { pathHelp } from '../model/logical/path-help.ts';
import { createDefaultMounts } from '../model/mounts/builtin.ts';
import { StartChecks } from '../model/mounts/start-checks.ts';
import { createDefaultPolicies } from '../model/policy/policies.ts';
import { createRootToken } from '../model/tokens/create.ts';
import { PluginBinaries } from '../replication/operations/readiness/plugin-binaries.ts';
import { createReplication } from '../replication/replication.ts';
import type { RequestHandler, RequestHead } from '../requests/kernel/answer.ts';
import { createInFlight } from '../requests/kernel/bulkheads/in-flight.ts';
import { type Core, tokenDeps } from '../requests/kernel/core.ts';
import { EventBus } from '../requests/kernel/events/bus.ts';
import { createRelay } from '../requests/kernel/forwarding/peer-commands.ts';
import { createPipeline } from '../requests/kernel/main-thread.ts';
import type { HelpDeps } from '../requests/kernel/matrix/help.ts';
import type { Serving } from '../requests/kernel/pipeline.ts';
import { LeaseQuotas } from '../requests/kernel/quotas/lease-quotas.ts';
import { RateLimits } from '../requests/kernel/quotas/rate-limits.ts';
import { Gate } from '../requests/kernel/routing/gate.ts';
import { afterLoading, createHandlerTable } from '../requests/kernel/routing/handler-table.ts';
import { type HeadRouting, routeHead } from '../requests/kernel/routing/route-head.ts';
import { healthRoute } from '../requests/system/health.ts';
import { initRoute } from '../requests/system/init.ts';
import { leaderRoute } from '../requests/system/leader.ts';
import { pluginsInUse } from '../requests/system/plugins/usage.ts';
import { sealStatusRoute } from '../requests/system/seal-status.ts';
import { recordVersion } from '../requests/system/version-history.ts';
import { createBarrier } from '../storage/barrier/aes-gcm-barrier.ts';
import type { ReadTx } from '../storage/barrier/store.ts';
import { createCeremonies } from '../storage/seal/ceremonies/token-ceremonies.ts';
import type { SealHooks } from '../storage/seal/control.ts';
import { QuorumSubmissions } from '../storage/seal/key-proofs.ts';
import { readMarker } from '../storage/seal/restore-marker.ts';
import { Seal } from '../storage/seal/seal.ts';
import { SealMemory } from '../storage/seal/seal-memory.ts';
import { Conversions } from './conversions.ts';
import { NO_LOGGERS, type VaultDeps } from './deps.ts';
import { Exports } from './exports.ts';
import { leadershipOf, singleNodeMode } from './ha-mode.ts';
import { Node } from './node.ts';
import { PendingRestore } from './pending-restore.ts';
import { performanceHooks } from './performance-hooks.ts';
import { SelfTests } from './self-tests.ts';
import { standInState } from './state.ts';

export type { VaultDeps };

/** One instance of the server over one ledger. A cluster node replaces its vault when it steps down. */
export interface Vault extends RequestHandler {
  /** On a Raft node: runs `work`, and keeps this node from starting to join a cluster meanwhile. */
  withoutJoin?<T>(work: () => Promise<T>): Promise<T>;
  readonly core: Core;
  /** Seals, and stops everything that runs. The ledger and its engine stay open. */
  close(): Promise<void>;
}

/** A vault as its owner sees it: a cluster node, a drill or a restore test. */
export interface NodeVault extends Vault {
  readonly node: Node;
  readonly selfTests: SelfTests;
  readonly pluginBinaries: PluginBinaries;
  /** Bypasses the rate limits, which are meant for clients. */
  readonly handleUnlimited: Vault['handle'];
  /** Returns whether this node, as a standby, serves the request or forwards it. */
  routeHead(head: RequestHead): HeadRouting;
  /** See `Node.reopen`. */
  reopen(rootKey: Bytes): Promise<void>;
}

/** The routes that supervisors, load balancers and `status` call on a server that has just started. */
const PROBES: readonly Route[] = [healthRoute, initRoute, leaderRoute, sealStatusRoute];

/** Builds a sealed vault over an open ledger. */
export async function createVault(deps: VaultDeps): Promise<NodeVault> {
  const {
    ledger,
    config,
    outside,
    workers,
    ha = singleNodeMode(deps),
    keyProofs = new QuorumSubmissions(),
  } = deps;
  // TTLs are measured on this clock, which notices when the system time is set back, so that this cannot extend them (R26).
  const env: Env = { ...deps.env, clock: steadyClock(deps.env.clock, deps.env.log.named('core')) };
  // A point-in-time recovery compares the times of WAL entries with those of deletions, audit entries and backup files.
  ledger.useClock(env.clock);
  const handlers = createHandlerTable(PROBES, deps.handlers);
  const gate = new Gate();
  const rateLimits = new RateLimits(env.clock);
  ledger.integrity.isSealed = true;
  const barrier = createBarrier(ledger, env);
  const initialized = await barrier.initialized();
  const { fitness = new Fitness(env) } = ha;
  const identity = () => node.cluster()?.identity;

  const auditDeps = {
    env,
    store: barrier,
    openDevice: deps.openAuditDevice,
    loadRegex: deps.loadRegex,
    openLocalRecord: deps.openLocalRecord,
    mustLog: deps.mustLog,
    isStopping: () => gate.isClosed,
  };
  const audit = createAuditBroker({ ...auditDeps, divertTo: deps.divertAuditTo });

  const hooks = sealHooks(() => ({ core, node }), keyProofs);
  const seal = new Seal(barrier, env, hooks, deps);

  const { raft } = deps;
  const autopilot: Core['autopilot'] =
    raft &&
    deps.createAutopilot?.({
      env,
      store: barrier,
      raft,
      ha,
      intervals: config.autopilot,
      isChangingRole: () => replication.workflows.isRunning(),
      stepDown: () => node.stepDown(),
    });

  const startChecks = outside.plugins && new StartChecks(env, outside.plugins);
  const loadSourceReader = async (edge: BackupEdge, stream: NonNullable<typeof outside.stream>) => {
    const { createSourceReader } = await import('../convert/standby/reader.ts');
    return createSourceReader({
      env,
      config,
      barrier,
      seal,
      keyProofs,
      edge,
      stream,
      seals: deps.seals,
      pluginFiles: startChecks,
      otherNodes: () => ha.otherNodes?.() ?? [],
    });
  };
  const [{ backupEdge }, { stream }] = [deps, outside];
  const pluginBinaries = new PluginBinaries({
    env,
    barrier,
    config,
    raft,
    plugins: outside.plugins,
    startChecks,
    pluginsInUse: () => pluginsInUse(barrier, paceOf(env)),
    otherNodes: () => ha.otherNodes?.() ?? [],
  });
  const replication = createReplication({
    env,
    barrier,
    config,
    outside,
    identity,
    seal,
    keyProofs,
    network: deps.network,
    unwrapAtPrimary: deps.unwrapAtPrimary,
    prober: deps.prober,
    pluginBinaries,
    siteBinaries: () => pluginBinaries.siteBinaries(),
    nodeFacts: deps.nodeFacts,
    hookEdge: deps.hookEdge,
    witness: deps.witness,
    leadership: leadershipOf(ha),
    loadSourceReader: backupEdge && stream && (() => loadSourceReader(backupEdge, stream)),
    openAuditDevice: deps.openAuditDevice,
    auditDevices: () => audit.devices(),
    auditProbeFailed: () => selfTests.auditProbeFailed(),
    takesAuditLine: () => selfTests.testAuditWrite(),
    commitChecked: (isOverdue) => selfTests.commitChecked(isOverdue),
    unfitCauses: () => fitness.causes(),
    commitsFail: () => fitness.suspectsCommits || fitness.isFailing('commits'),
    whySiteUnfit: () => {
      const cause = selfTests.siteCause();
      return cause && CAUSES[cause].reason;
    },
    relay: createRelay({ env, audit }, (request) => handleUnlimited(request)),
    performanceHooks: performanceHooks(
      () => core,
      (request) => handleUnlimited(request),
    ),
    async prepareKeeping(restored, options) {
      await handlers.load();
      const { prepareKeeping } = handlers.current();
      assert(prepareKeeping !== undefined, 'a node that restores has all its handlers');
      return prepareKeeping(core, restored, options);
    },
    backends: () => core.backends,
    changeRole: (reason, commit) => node.changeRole(reason, commit),
    drain: (stop, options) => node.drain(stop, options),
    ...(deps.backupEdge && {
      logReaders: () => backups.logReaders(),
      backupDestinations: (tx: ReadTx) => backups.destinations(tx),
      backupChecks: () => backups.checks(),
      repairFromBackups: (signal) => backups.repair(signal),
    }),
    ...(autopilot && { autopilot }),
    ...(deps.hostFacts && { hostFacts: deps.hostFacts }),
    ...(ha.otherAddresses && { otherAddresses: ha.otherAddresses }),
    ...(ha.otherNodes && { otherNodes: ha.otherNodes }),
    raft,
  });

  const backupDeps: BackupDeps = {
    env,
    barrier,
    seal,
    replication,
    config,
    identity,
    edge: deps.backupEdge,
    otherNodes: () => ha.otherNodes?.() ?? [],
    audit,
    createAudit: () => createAuditBroker(auditDeps),
    createCopy: (copy, isolation, divertAuditTo) =>
      createVault({
        ...isolation,
        divertAuditTo,
        ledger: copy,
        isCopy: true,
        config,
        handlers: deps.handlers,
        loadRegex: deps.loadRegex,
      }),
  };
  const backups: Backups = new Backups(backupDeps);
  const drills = new Drills(backupDeps);

  const { backupEdge: edge, sealMemory = new SealMemory() } = deps;
  const conversions: Conversions | undefined =
    edge &&
    new Conversions(
      new PendingRestore({ env, barrier, seal, config, ha, sealMemory }, await readMarker(ledger)),
      () => ({
        core,
        edge,
        seals: deps.seals?.(),
        pluginFiles: startChecks,
        openAuditDevice: deps.openAuditDevice,
        otherNodes: () => ha.otherNodes?.() ?? [],
        changeRole: (reason, commit) => node.changeRole(reason, commit),
      }),
    );

  const ceremonies = createCeremonies({
    env,
    ledger,
    seal,
    sealed: () => barrier.sealed() || conversions?.isPending() === true,
    rekeyGuard: guardBackups(replication.rekeyGuard, backups),
    createRootToken: (text) => barrier.transact((tx) => createRootToken(tx, tokenDeps(core), text)),
    storeOperationToken: (token) => replication.storeOperationToken(token),
  });

  const core: Core = {
    env,
    config,
    store: barrier,
    barrier,
    seal,
    ceremonies,
    replication,
    backups,
    drills,
    conversions,
    exports:
      edge &&
      new Exports(() => ({ core, edge, changeRole: (reason, commit) => node.changeRole(reason, commit) })),
    audit,
    ha,
    fitness,
    ...(raft && { raft }),
    ...(autopilot && { autopilot }),
    ...(deps.raftLifecycle && { raftLifecycle: deps.raftLifecycle }),
    identity,
    events: new EventBus(() => core, deps.loadRegex),
    loggers: deps.loggers ?? NO_LOGGERS,
    metrics: deps.metrics,
    hostInfo: deps.hostInfo,
    memory: new Memory(),
    inFlight: createInFlight(env.clock, workers),
    workers,
    lockout: createLockout(env),
    leaseQuotas: new LeaseQuotas({ env, barrier, store: barrier, backends: () => core.backends }),
    get backends() {
      return handlers.current().backends;
    },
    get routes() {
      return handlers.current().routes;
    },
    get mounts() {
      return node.mounts();
    },
    epochs: () => node.epochs(),
    nodeState: () =>
      standInState(deps.standIn?.()) ?? (conversions?.isPending() ? 'sealed' : node.reportedState()),
    servesReads: () => node.servesReads(),
    knownRole: () => node.knownRole(),
    activeSince: () => node.activeSince(),
    roleChange: () => node.roleChange(),
    sealedFor: () => deps.standIn?.()?.reason() ?? deps.joinProblem?.() ?? node.sealReason(),
    stepDown: () => node.stepDown(),
    drain: (stop, options) => node.drain(stop, options),
    stoppingAs: () => gate.refusesAs,
  };

  const position = () => node.position();
  const selfTests: SelfTests = new SelfTests({
    core,
    ha,
    fitness,
    outside,
    witness: deps.witness,
    position,
    pluginBinaries,
  });
  const runsBackups = deps.backupEdge !== undefined;
  const node: Node = new Node(
    {
      core,
      gate,
      ha,
      handlers,
      replication,
      rateLimits,
      outside,
      runsBackups,
      conversions,
      workers,
      selfTests: deps.isCopy ? undefined : selfTests,
    },
    initialized,
  );

  const help: HelpDeps['help'] = (route, mount, path) =>
    pathHelp(core.routes, route, mount, path, config.apiLevel);
  const pipeline = { core, gate, router: handlers, help };
  const serving: Serving = {
    rateLimits,
    settings: () => node.serving()?.edge.current(),
    standbyReads: () => (node.servesReads() ? node.standbyReads() : undefined),
  };
  const handleUnlimited: Vault['handle'] = afterLoading(handlers, createPipeline(pipeline));

  // A single node starts its seal here. On a cluster node the leader election loop starts it, once this vault is the node's
  // current one.
  if (deps.ha === undefined) seal.start();

  return {
    core,
    node,
    selfTests,
    pluginBinaries,
    handle: afterLoading(handlers, createPipeline({ ...pipeline, serving })),
    handleUnlimited,
    routeHead: (head) => routeHead(handlers, head, node.servesReads()),
    refreshHeaders: async () => node.standbyReads()?.refreshHeaders(),
    isPredecessor: async (certificate) =>
      node.isServing() && replication.forwarding.isPredecessor(certificate),
    cors: () => node.serving()?.edge.headers()?.cors,
    uiHeaders: () => node.serving()?.edge.headers()?.ui,
    reopen: (rootKey) => node.reopen(rootKey),
    close: () => node.close(),
  };
}

/**
 * The seal's callbacks: the data written at init, and how the seal drives the node. The core and the node are built after the seal,
 * so `parts` is called only when a hook runs.
 */
function sealHooks(
  parts: () => { readonly core: Core; readonly node: Node },
  keyProofs: QuorumSubmissions,
): SealHooks {
  return {
    async prepare(tx) {
      await createDefaultMounts(tx, parts().core.env);
      await createDefaultPolicies(tx);
      await recordVersion(tx, parts().core);
    },
    createRootToken: (tx, prepared) => createRootToken(tx, tokenDeps(parts().core), prepared),
    initializing: (work) => parts().node.initialize(work),
    unsealed: () => parts().node.unsealed(),
    sealing: (next) => parts().node.sealing(next),
    sealed: () => parts().node.sealed(),
    isRunning: () => parts().node.isRunning(),
    isReopening: () => parts().node.isReopening(),
    writeAccess: () => parts().node.writeAccess(),
    proved: (nonce) => keyProofs.note({ nonce, time: parts().core.env.clock.now() }),
  };
}
