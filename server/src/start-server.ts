/**
 * Starts and controls a server: its log, listeners and core, and their reload and shutdown. The "front" is the HTTP layer that
 * all listeners share, and the "edges" are the adapters through which core does I/O. `vault` is core's request handler for this
 * node. `config.written` has a digest of each setting in effect, and `config.unobeyed` lists the settings that lack a secret
 * or a file on this host.
 */

import { hostname } from 'node:os';
import { fileURLToPath } from 'node:url';
import { messageOf } from '@holdfast/api/values';
import { BackgroundBudget } from '@holdfast/core/base/budget';
import { Charges } from '@holdfast/core/base/charge';
import type { Env } from '@holdfast/core/base/env';
import { SHUTDOWN_MS_MAX } from '@holdfast/core/base/limits';
import { paceOf } from '@holdfast/core/base/pace';
import { createScope } from '@holdfast/core/base/scope';
import type { Vault } from '@holdfast/core/node/vault';
import type { Listener as ClusterListener } from '@holdfast/core/replication/link/network';
import type { ConfigFacts } from '@holdfast/core/replication/operations/deps';
import { findOwner } from '@holdfast/core/requests/kernel/bulkheads/request-charge';
import { clusterState } from '@holdfast/core/requests/kernel/core';
import { gaugeState } from '@holdfast/core/requests/system/state-gauges';
import { thisNode } from '@holdfast/core/requests/system/storage/raft/this-node';
import { clearScratch } from './backup/scratch-storage.ts';
import { commitVersions, VersionClient } from './cluster/commit-versions.ts';
import type { Service } from './cluster/port.ts';
import { type OpenVault, openVault } from './compose.ts';
import type { RegistrationConfig } from './config/registration-stanza.ts';
import { sanitizedState } from './config/sanitized.ts';
import type { ServerConfig } from './config/server-config.ts';
import { withDigestsFrom } from './config/setting-digests.ts';
import { multiplierOf } from './config/storage-stanza.ts';
import { nodeCrypto, threadsOf } from './crypto/node-crypto.ts';
import { installedFiles } from './deploy/installed-files.ts';
import { reportDisk } from './disk-metrics.ts';
import type { Edges } from './edges.ts';
import { Budget, type SharedBudget, sharedBudget } from './http/budget.ts';
import { ConnectionPool } from './http/connection-pool.ts';
import { forwardedRequests, nodeRequests, predecessorRequests } from './http/forwarded.ts';
import { createFront, type Front, type FrontDeps } from './http/front.ts';
import { type Listener, openListener } from './http/listener.ts';
import { STATUS_PAGE_FILES, statusPage } from './http/status-page.ts';
import { createUi, type Ui } from './http/ui.ts';
import { holdUiFiles, type UiFile, withManual } from './http/ui-files.ts';
import { threadLibraries } from './libraries/threaded.ts';
import { type RequestMemory, requestMemoryFor } from './process/capacity.ts';
import { causeOf, configChanges, examineDisk, RELOADED, reloadedStanzaOf } from './process/config-changes.ts';
import { measureCpuFactor } from './process/cpu-factor.ts';
import {
  lowLimitWarning,
  requestsInFlightMaxOf,
  shareDescriptors,
  subscribersMaxOf,
} from './process/descriptors.ts';
import { faultReader } from './process/faults.ts';
import { watchLoadBalancers } from './process/load-balancers.ts';
import { createLog, gatedSink, type LogSink, type ServerLog } from './process/log.ts';
import { type LogFile, openLogFile } from './process/log-file.ts';
import { nodeFacts } from './process/node-facts.ts';
import { openMetrics } from './process/open-metrics.ts';
import { systemClock, systemEntropy, systemTimers } from './process/system-env.ts';
import type { Registration } from './registration/registration.ts';
import type { Release } from './release.ts';
import { Seals } from './seal/seals.ts';
import { SelfInit } from './self-init.ts';
import { sumThread } from './snapshot/sum-thread.ts';
import { openThreadPrograms } from './threads/programs.ts';
import type { Witness } from './witness/witness.ts';
import { planWorkers, thisMachine } from './workers/plan.ts';
import { RequestWorkers } from './workers/request-workers.ts';

export type RunningServer = {
  readonly vault: Vault;
  readonly env: Env;
  /** Bound addresses, in the order of the configuration. */
  readonly listeners: readonly Listener[];
  config(): ServerConfig;
  /** Lets log lines through, which are held back until then. */
  openLog(): void;
  /** Applies the reloadable settings from the result of `read`, if any, and reopens the log and audit files. It logs each failure. */
  reload(read: () => ServerConfig | undefined): Promise<void>;
  hasReloadFailed(): boolean;
  /** Stops accepting, lets requests finish, seals, closes the storage. */
  stop(): Promise<void>;
};

/** Starts the server. Throws Error with a message for the operator if a listener, the log or the storage cannot be opened. */
export async function startServer(options: {
  readonly config: ServerConfig;
  /** Absent without a configuration file. `read` reads the files again, as a start does. */
  readonly onDisk?: { readonly read: () => ServerConfig; readonly systemd: boolean } | undefined;
  readonly release: Release;
  /** Builds the adapters of core that need its `Env`. */
  readonly edges: (env: Env, config: ServerConfig, requests: Omit<Service, 'material'>) => Edges;
  readonly logSink: LogSink;
  readonly storageFailed: (reason: string) => void;
}): Promise<RunningServer> {
  let config = options.config;
  const clock = systemClock();
  const files: LogFile[] = [];
  const gate = gatedSink(options.logSink);
  const log = openLog(config, clock, gate, files);
  const registry = openMetrics(config, clock, log.named('telemetry'));
  openThreadPrograms();
  const machine = thisMachine();
  const plan = planWorkers(config.requestWorkers, machine);
  const memory = requestMemoryFor(machine.memoryBytes, plan.workersMax);
  const charges = new Charges(clock, memory.nodeBytes);
  const env: Env & { readonly charges: Charges } = {
    clock,
    entropy: systemEntropy(),
    timers: systemTimers(),
    crypto: nodeCrypto(),
    ...sumThread(),
    libraries: threadLibraries,
    budget: new BackgroundBudget(measureCpuFactor(clock)),
    charges,
    jobs: new Set(),
    threadsOf,
    log,
    metrics: registry,
    faults: faultReader(registry, clock),
    awaitsInitialization: () => registration?.awaitsInitialization() === true,
    ...(config.entryBytesMax !== undefined && { entryBytesMax: config.entryBytesMax }),
  };
  let handler: Vault | undefined;
  const start = Promise.withResolvers<void>();
  let isConverting = false;
  const limit = machine.descriptors;
  const shares = shareDescriptors(limit, config.listeners.length, plan.workersMax);
  const budgets: Budgets = {
    requestsInFlight: sharedBudget(requestsInFlightMaxOf(shares), 1 + plan.workersMax),
    memory,
  };
  const nodeHeaders = nodeHeadersOf(config, () => handler);
  const front = openFront(config, env, budgets, {
    handler: () => handler,
    started: start.promise,
    isConverting: () => isConverting,
    nodeHeaders,
    subscribersMax: subscribersMaxOf(shares),
  });
  registry.onRead(() => registry.gauge('vault.core.in_flight_requests', front.inFlight()));
  const lowLimit = lowLimitWarning(limit, shares);
  if (lowLimit !== undefined) log.write('warn', lowLimit);
  const pool = new ConnectionPool(
    shares.connections,
    log.named('http'),
    clock,
    () => workers?.connections() ?? 0,
  );
  const listeners: Listener[] = [];
  registry.onRead(() => {
    for (const listener of listeners) {
      const {
        config: { address },
        certificateEnd,
      } = listener.settings();
      if (certificateEnd !== undefined)
        registry.gauge('holdfast.listener.certificate_expiry_time', certificateEnd / 1000, { address });
    }
  });
  const workers: RequestWorkers | undefined =
    plan.workersMax === 0
      ? undefined
      : new RequestWorkers(plan, {
          ...{ env, registry, front, pool, listeners, nodeHeaders, ...budgets },
          connectionsMax: shares.connections,
          requestMsMax: config.defaultMaxRequestMs,
        });
  const { onDisk } = options;
  const hostFiles = onDisk && installedFiles(config, onDisk.systemd);
  let failedReload: ConfigFacts['failedReload'];
  let pendingRestart = 0;
  registry.onRead(() => {
    registry.gauge('holdfast.config.reload_failed', Number(failedReload !== undefined));
    registry.gauge('holdfast.config.pending_restart', pendingRestart);
  });
  let sealsConfig = config.seals;
  const seals = new Seals(config.seals, log.named('seal'), 'full', env);
  const versions = new VersionClient(log.named('core'));
  const selfInit = new SelfInit(config, env);
  const founding = createScope();
  let mayFound = false;
  let open: OpenVault | undefined;
  let reloadHooks: Edges['reloadHooks'];
  let witness: Witness | undefined;
  let forwarded: ClusterListener | undefined;
  let registration: Registration | undefined;
  let stopPushing: (() => void) | undefined;
  let stopMeasuring: (() => void) | undefined;
  const register = async (next: RegistrationConfig | undefined): Promise<void> => {
    if (next === undefined) {
      const previous = registration;
      registration = undefined;
      return previous?.stop();
    }
    const { startRegistration } = await import('./registration/registration.ts');
    if (registration !== undefined) return registration.reload(next);
    registration = startRegistration(next, env, options.release.apiLevel, () =>
      open?.isIsolated?.() ? undefined : handler?.core,
    );
  };
  const closeAll = async (): Promise<void> => {
    start.resolve();
    await founding.end();
    let [deregistered, drained]: (Promise<unknown> | undefined)[] = [];
    const announce = async () => {
      deregistered = registration?.stop();
      front.closeConnections();
      drained = Promise.all([
        ...listeners.map((listener) => listener.close(SHUTDOWN_MS_MAX)),
        workers?.drain(SHUTDOWN_MS_MAX),
      ]);
      // Without a quorum the requests in flight can only time out. Closing core fails them immediately.
      await Promise.race([drained, open?.vault.quorumLost?.() ?? drained]);
    };
    await (open?.vault.core.drain(async () => open?.close(), { announce }) ?? announce());
    await drained;
    await versions.close();
    await workers?.close();
    seals.close();
    witness?.close();
    // Close this last: until another node is active, it tells standby nodes that their requests did not run here.
    await forwarded?.close();
    await deregistered;
    stopPushing?.();
    stopMeasuring?.();
    for (const file of files) file.close();
  };
  try {
    for (const [index, listener] of config.listeners.entries()) {
      const deps = {
        front,
        log: log.named('http'),
        clock,
        metrics: registry,
        pool,
        ...workers?.forListener(index),
      };
      listeners.push(await openListener(listener, deps));
    }
    watchLoadBalancers(registry, env, () =>
      config.publicAddr ? listeners.flatMap((one) => one.settings().config.proxyProtocol?.proxies ?? []) : [],
    );
    await register(config.registration);
    if (config.telemetry.collectors.length > 0) {
      const { pushMetrics } = await import('./process/statsd/push.ts');
      stopPushing = pushMetrics(config.telemetry, registry, env, () => handler && gaugeState(handler.core));
    }
    const {
      clusterPort,
      reloadHooks: reloadHookEdge,
      ...edges
    } = options.edges(
      env,
      config,
      predecessorRequests(front, () => handler),
    );
    reloadHooks = reloadHookEdge;
    if (config.witness !== undefined) {
      const { openWitness } = await import('./witness/open.ts');
      witness = await openWitness(config.witness, log.named('witness'));
    }
    const forStandbys = [
      forwardedRequests(front, () => handler),
      nodeRequests(front, () => handler),
      commitVersions(() => handler),
    ];
    open = await openVault({
      current: () => config,
      env,
      log,
      registry,
      release: options.release,
      edges: {
        ...edges,
        ...(witness && { witness }),
        seals: () => seals.current(),
        nodeFacts: () => ({
          ...nodeFacts(
            { ...config, seals: sealsConfig },
            listeners.map((listener) => listener.settings()),
          ),
          ...(onDisk && {
            configuration: {
              failedReload,
              disk: examineDisk({ config, listeners }, onDisk.read, clock.now()),
            },
          }),
          ...(hostFiles && { files: hostFiles() }),
        }),
      },
      selfInit: selfInit.shown,
      workers: workers?.writer,
      storageFailed: options.storageFailed,
      waiting() {
        isConverting = config.storage.kind === 'embedded';
        gate.open();
      },
      clustering: { port: clusterPort, forStandbys, askVersion: versions.ask },
    });
    await clearScratch(config.storage, env.log.named('backup'));
    if (config.storage.kind === 'embedded')
      stopMeasuring = reportDisk(registry, config.storage.path, () => handler?.core.raft !== undefined);
    await selfInit.atStart(open.vault);
    if (open.vault.forwardedBy !== undefined && config.storage.type !== 'raft') {
      forwarded = await clusterPort?.serve(forStandbys);
    }
    log
      .named('workers')
      .write('info', 'limit of request workers', { workers: plan.workersMax, cores: machine.cores });
    // Workers do not check `handler`. So on a node that may still initialize the cluster (the founder), they start only after
    // that is decided.
    mayFound = selfInit.isCandidate(open.vault);
    if (!mayFound) await workers?.start();
  } catch (error) {
    gate.open();
    await closeAll();
    throw error;
  }
  const { vault } = open;
  handler = vault;
  start.resolve();
  founding.run(
    async (signal) => {
      if (!mayFound) return;
      if (await selfInit.isFounder(vault, signal)) {
        // Neither clients nor joining nodes see a cluster that is half configured.
        handler = undefined;
        await selfInit.run(vault);
        handler = vault;
      }
      if (!signal.aborted) await workers?.start();
    },
    (error) => options.storageFailed(messageOf(error)),
  );
  const apply = async (next: ServerConfig, failed: ReloadFailed): Promise<void> => {
    const applied = (names: readonly string[]): void => {
      config = { ...config, written: withDigestsFrom(config.written, next.written, names) };
    };
    reloadListeners(listeners, next, failed);
    workers?.reload();
    log.setLevel(next.log.level);
    const { restart } = configChanges({ config, listeners }, next);
    for (const name of restart) log.write('warn', `changing ${name} requires a restart`);
    pendingRestart = restart.length;
    try {
      reloadHooks(next);
      if (next.hooks || config.hooks)
        log.write('info', 'reloaded the hooks', { hooks: next.hooks?.length ?? 0 });
      config = { ...config, hooks: next.hooks, publicAddr: next.publicAddr };
      applied(RELOADED.hooks);
    } catch (error) {
      // A broken hook must not hold up a new certificate or seal.
      failed('could not reload the hooks; they and public_addr are unchanged', error);
    }
    vault.core.replication.hooks.reload();
    config = { ...config, ...reloadable(next, config) };
    applied(RELOADED.switches);
    seals.reload(next.seals);
    sealsConfig = next.seals;
    applied(RELOADED.seals);
    void vault.core.seal.checkNow();
    for (const mistake of next.unobeyed ?? []) log.write('warn', mistake);
    // A `service_registration` stanza without its token is parsed as absent, which must not deregister the node.
    if (next.registration !== undefined || next.unobeyed === undefined) await register(next.registration);
    else if (registration)
      return log.write('warn', 'service registration is unchanged until these are corrected');
    applied(RELOADED.registration);
  };
  return {
    vault,
    env,
    listeners,
    config: () => config,
    openLog: () => gate.open(),
    async reload(read) {
      const errors: unknown[] = [];
      const failed: ReloadFailed = (message, error, fields) => {
        errors.push(error);
        log.write('error', message, { ...fields, error: messageOf(error) });
      };
      try {
        const next = read();
        if (next !== undefined) await apply(next, failed);
      } catch (error) {
        failed('could not reload the configuration; continuing with the old one', error);
      }
      // Also after a failure, because logrotate has renamed the files.
      try {
        for (const file of files) file.reopen();
        await vault.core.audit.reload();
        await vault.core.drills.reload();
      } catch (error) {
        failed('could not reopen the log and audit files', error);
      }
      failedReload = errors.length === 0 ? undefined : { time: clock.now(), cause: causeOf(errors) };
    },
    hasReloadFailed: () => failedReload !== undefined,
    stop: closeAll,
  };
}

type ReloadFailed = (message: string, error: unknown, fields?: Readonly<Record<string, string>>) => void;

/** What SIGHUP may change besides the hooks; all else stays as it was at the start. */
function reloadable(
  next: ServerConfig,
  { hooks, publicAddr }: ServerConfig,
): Pick<ServerConfig, 'log' | 'unauthenticatedAccess' | 'sanitized'> {
  return {
    log: next.log,
    unauthenticatedAccess: next.unauthenticatedAccess,
    sanitized: sanitizedState({ ...next, hooks, publicAddr }),
  };
}

function reloadListeners(listeners: readonly Listener[], next: ServerConfig, failed: ReloadFailed): void {
  for (const listener of listeners) {
    const wanted = reloadedStanzaOf(listener, next);
    try {
      if (wanted !== undefined) listener.reload(wanted);
    } catch (error) {
      // The old certificate stays in use: a typo must not take the server off the network.
      failed('could not reload the listener; it keeps its certificate and settings', error, {
        listener: listener.config.address,
      });
    }
  }
}

function openLog(config: ServerConfig, clock: Env['clock'], gate: LogSink, files: LogFile[]): ServerLog {
  const { file: path, rotateBytes, rotateMs, maxFiles, level, format } = config.log;
  if (path !== undefined) files.push(openLogFile({ path, rotateBytes, rotateMs, maxFiles, clock }));
  return createLog({ level, format, clock, sinks: [gate, ...files] });
}

type Budgets = { readonly requestsInFlight: SharedBudget; readonly memory: RequestMemory };

function openFront(
  config: ServerConfig,
  env: Env & { readonly charges: Charges },
  budgets: Budgets,
  node: Pick<FrontDeps, 'started' | 'isConverting' | 'nodeHeaders' | 'subscribersMax'> & {
    handler(): Vault | undefined;
  },
): Front {
  return createFront({
    entropy: env.entropy,
    log: env.log.named('http'),
    metrics: env.metrics,
    pace: () => paceOf(env),
    ...node,
    isOutOfService: () => {
      const core = node.handler()?.core;
      return core === undefined || ['uninitialized', 'sealed', 'fenced'].includes(clusterState(core));
    },
    requestsInFlight: new Budget(budgets.requestsInFlight),
    charges: env.charges,
    async ownerOf(token, address) {
      const core = node.handler()?.core;
      return core && findOwner(core, token, address);
    },
    ui: config.ui ? openUi(node.handler, env) : undefined,
    requestMsMax: config.defaultMaxRequestMs,
    forwards: !config.disableClustering,
    multiplier: multiplierOf(config.storage),
    ...(config.storage.kind === 'embedded' && { scratchFolder: config.storage.path }),
  });
}

function nodeHeadersOf(config: ServerConfig, handler: () => Vault | undefined): FrontDeps['nodeHeaders'] {
  const named = { ...(config.responseHeaderHostname && { 'x-vault-hostname': hostname() }) };
  const sendsNodeId = config.responseHeaderRaftNodeId && config.storage.type === 'raft';
  return () => {
    const vault = sendsNodeId ? handler() : undefined;
    return vault === undefined ? named : { ...named, 'x-vault-raft-node-id': thisNode(vault.core).id };
  };
}

/** The built web interface, or the plain status page while there is none. */
function openUi(handler: () => Vault | undefined, env: Env): Ui {
  const custom = () => handler()?.uiHeaders?.() ?? {};
  const folder = fileURLToPath(new URL('../../web/dist', import.meta.url));
  const read = holdUiFiles(folder);
  const files = withManual(read ?? (() => STATUS_PAGE_FILES), folder);
  if (read === undefined) return createUi(files, () => statusPage(handler(), env.entropy), custom);
  return createUi(
    files,
    async () => files.get('index.html') as UiFile,
    custom,
    async () => (await handler()?.core.replication.locator.peerAddresses()) ?? [],
  );
}
