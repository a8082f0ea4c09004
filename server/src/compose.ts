/**
 * Opens the storage engine, the ledger (the WAL and data on top of it) and core's `Vault` instance, in that order, and closes
 * them in reverse.
 */
import { join } from 'node:path';
import type { Env } from '@holdfast/core/base/env';
import { Refusal } from '@holdfast/core/base/refusal';
import type { RaftNode } from '@holdfast/core/cluster/raft/raft-node';
import { createVault, type Vault, type VaultDeps } from '@holdfast/core/node/vault';
import type { CoreConfig } from '@holdfast/core/requests/kernel/core';
import type { Handlers } from '@holdfast/core/requests/kernel/routing/handler-table';
import { openLedger } from '@holdfast/core/storage/ledger/open';
import { loadRegex } from './audit/regex.ts';
import type { ServerConfig } from './config/server-config.ts';
import { bcrypt } from './crypto/password.ts';
import type { OpenNode } from './open-node.ts';
import { capacitiesFor } from './process/capacity.ts';
import { hostInfo } from './process/host-info.ts';
import type { ServerLog } from './process/log.ts';
import type { MetricsRegistry } from './process/metrics.ts';
import { metricsSummary } from './process/metrics-json.ts';
import { PROMETHEUS_CONTENT_TYPE, prometheusText } from './process/prometheus-text.ts';
import { standbyFacts } from './process/standby-facts.ts';
import type { HostOptions } from './raft/host.ts';
import { isolatedDeps, warnOfIsolation } from './raft/isolation.ts';
import { isIsolated } from './raft/member/directory.ts';
import type { Release } from './release.ts';
import { MEMBER_FOLDER, openSharedStorage, openStorage } from './storage/open-storage.ts';
import { watchEngine } from './watch-engine.ts';

/** The dependencies through which core performs I/O. The server implements them. */
export type VaultEdges = Pick<
  VaultDeps,
  | 'seals'
  | 'network'
  | 'unwrapAtPrimary'
  | 'prober'
  | 'nodeFacts'
  | 'witness'
  | 'hookEdge'
  | 'outside'
  | 'openAuditDevice'
  | 'openLocalRecord'
  | 'backupEdge'
>;

export type OpenVault = {
  readonly vault: Vault & Partial<Pick<RaftNode, 'quorumLost'>>;
  /** Whether this is an isolated copy of a node's directory, which clients must not be sent to. */
  isIsolated?(): boolean;
  /** Seals, then closes ledger and engine. */
  close(): Promise<void>;
};

/**
 * Opens the storage and builds a sealed core over it. `current` returns the current configuration (SIGHUP may replace it).
 * `storageFailed` is called once when a commit failed: nothing more will be committed.
 */
export async function openVault(options: {
  readonly current: () => ServerConfig;
  readonly env: Env;
  readonly log?: ServerLog;
  readonly registry: MetricsRegistry;
  readonly release: Release;
  readonly selfInit?: CoreConfig['selfInit'];
  readonly edges: VaultEdges;
  readonly workers?: VaultDeps['workers'];
  readonly storageFailed: (reason: string) => void;
  /** Called when startup has to wait for a database. */
  readonly waiting?: () => void;
  /**
   * The cluster port, the services that the active node offers to standby nodes there, and a standby node's query for the active
   * node's commit version. A Raft node opens the port itself, when it becomes a member.
   */
  readonly clustering?: Pick<HostOptions, 'port' | 'forStandbys' | 'askVersion'>;
}): Promise<OpenVault> {
  const { env, log, registry, edges } = options;
  const { storage } = options.current();
  const deps: Omit<VaultDeps, 'env' | 'ledger' | 'place' | 'handlers'> = {
    config: coreConfig(options),
    ...edges,
    loadRegex,
    ...(options.workers && { workers: options.workers }),
    ...(log !== undefined && {
      loggers: log,
      mustLog: (...line) => log.mustWrite('audit', ...line),
    }),
    metrics: (format) => readMetrics(registry, options.current(), format),
    hostFacts: () => standbyFacts(options.current()),
    hostInfo: () => hostInfo(env.clock.now(), ['/', ...(storage.kind === 'embedded' ? [storage.path] : [])]),
  };
  if (storage.type === 'raft') {
    const { openRaftNode } = await import('./raft/open.ts');
    return openRaftNode({
      ...{ env, storage, port: undefined, forStandbys: [], ...options.clustering },
      failed: options.storageFailed,
      waiting: options.waiting,
      vault: (node) => ({
        ...deps,
        config: coreConfig(options, node.id),
        hostFacts: () => standbyFacts(options.current(), node.isMember()),
        handlers: loadHandlers,
      }),
    });
  }
  const storageLog = env.log.named('storage');
  // A node on a shared database keeps running when the database fails.
  if (storage.kind === 'postgresql' || storage.kind === 'etcd') {
    const { openNode } = await import('./open-node.ts');
    let node: OpenNode | undefined;
    const shared = await openSharedStorage(storage, env, {
      log: storageLog,
      ...(options.waiting !== undefined && { waiting: options.waiting }),
      lost: (reason) => node?.vault.storeWentBack(reason),
    });
    node = await openNode(
      shared,
      env,
      { ...deps, handlers: await loadHandlers() },
      // The query for the commit version is passed only with etcd. With PostgreSQL the database's clock ends the leader lease,
      // and may step forward while the active node still believes that it holds the lease.
      storage.kind === 'etcd' ? options.clustering?.askVersion : undefined,
    );
    return node;
  }
  const marked = storage.kind === 'embedded' ? join(storage.path, MEMBER_FOLDER) : undefined;
  const isCopy = marked !== undefined && (await isIsolated(marked));
  if (isCopy) warnOfIsolation(env, marked);
  const engine = watchEngine(
    await openStorage(storage, { log: storageLog, ...(options.waiting && { waiting: options.waiting }) }),
    options.storageFailed,
  );
  try {
    const ledger = await openLedger(engine, await engine.acquire(), env);
    const local = { ...deps, handlers: loadHandlers };
    const vault = await createVault({ ...(isCopy ? isolatedDeps(env, local) : local), env, ledger });
    return {
      vault,
      isIsolated: () => isCopy,
      async close() {
        try {
          await vault.close();
        } finally {
          await ledger.close();
          await engine.close();
        }
      },
    };
  } catch (error) {
    await engine.close();
    throw error;
  }
}

async function loadHandlers(): Promise<Handlers> {
  // Load bcrypt now: an upgrade may remove its native code before the first login.
  await bcrypt();
  return (await import('@holdfast/core/node/handlers')).HANDLERS;
}

/** Core's view of the configuration. It uses getters, because SIGHUP changes some settings. */
function coreConfig(
  { current, release, selfInit }: Parameters<typeof openVault>[0],
  raftNodeId = () => '',
): CoreConfig {
  const start = current();
  const { type } = start.storage;
  const raft = 'raft' in start.storage ? start.storage.raft : undefined;
  return {
    apiAddress: start.apiAddr,
    clusterAddress: start.disableClustering ? '' : start.clusterAddr,
    siteAddress: start.disableClustering ? undefined : start.siteAddr,
    clusterName: start.clusterName,
    defaultLeaseTtlMs: start.defaultLeaseTtlMs,
    maxLeaseTtlMs: start.maxLeaseTtlMs,
    ...release,
    selfInit,
    storageType: type,
    get raftNodeId() {
      return raftNodeId();
    },
    ...(raft && {
      autopilot: { updateIntervalMs: raft.updateIntervalMs, reconcileIntervalMs: raft.reconcileIntervalMs },
    }),
    haEnabled:
      !start.disableClustering &&
      (type === 'raft' ||
        type.endsWith('_ha') ||
        (start.storage.kind === 'etcd' && start.storage.haEnabled) ||
        (start.storage.kind === 'postgresql' && start.storage.haTable !== undefined)),
    get logLevel() {
      return current().log.level;
    },
    get unauthenticatedAccess() {
      return current().unauthenticatedAccess;
    },
    performanceStandby: start.performanceStandby,
    forwardsViaHeader: start.replication.forwardsViaHeader === true,
    strictParsing: start.strictParsing,
    sharesCredentials: start.sharesCredentials,
    requestMsMax: start.defaultMaxRequestMs,
    ...capacitiesFor(start),
    rawStorageEndpoint: start.rawStorageEndpoint,
    userLockout: start.userLockout,
    safety: start.replication.safety,
    walWaitMs: start.replication.walWaitMs,
    disableLocalEntities: start.disableLocalEntities === true,
    syncBytesPerSecond: start.replication.syncBytesPerSecond,
    ...(start.replication.logRetainedBytesMax !== undefined && {
      logRetainedBytesMax: start.replication.logRetainedBytesMax,
    }),
    get sanitized() {
      return current().sanitized;
    },
  };
}

function readMetrics(
  registry: MetricsRegistry,
  config: ServerConfig,
  format: 'prometheus' | 'json',
): { readonly contentType: string; readonly text: string } {
  if (format === 'json') {
    return { contentType: 'application/json', text: JSON.stringify(metricsSummary(registry)) };
  }
  if (config.telemetry.prometheusRetentionMs === 0) throw new Refusal(400, 'prometheus is not enabled');
  return { contentType: PROMETHEUS_CONTENT_TYPE, text: prometheusText(registry) };
}
