/** Core's adapters to everything outside this process: the cluster port, other clusters' APIs and audit files. */

import { join, resolve } from 'node:path';
import type { Env } from '@holdfast/core/base/env';
import { openFileDevice } from './audit/file.ts';
import { auditDevices } from './audit/open-device.ts';
import { backupEdge } from './backup/edge.ts';
import { type ClusterPort, clusterPort, type Service } from './cluster/port.ts';
import { networkProber } from './cluster/prober.ts';
import { tlsNetwork } from './cluster/tls-network.ts';
import { unwrapOverHttp } from './cluster/unwrap.ts';
import type { VaultEdges } from './compose.ts';
import { CLUSTER_PORT, distinctSockets, parseHostPort } from './config/address.ts';
import type { ServerConfig } from './config/server-config.ts';
import { multiplierOf } from './config/storage-stanza.ts';
import { filesOfHook, hookEdge } from './hooks/edge.ts';
import { NO_CLUSTERING } from './no-clustering.ts';
import { awsOnDemand } from './outside/aws/on-demand.ts';
import { createDatabases } from './outside/databases/lanes.ts';
import { createDirectories } from './outside/directories/directories.ts';
import { ambientGoogle } from './outside/google/ambient.ts';
import { httpOutside } from './outside/http.ts';
import { pluginsOnDemand } from './plugins/on-demand.ts';
import { descriptorLimit, shareDescriptors } from './process/descriptors.ts';
import { VAULT_API_LEVEL } from './release.ts';
import { STORE_FOLDERS } from './storage/embedded.ts';

/** Returns the server's own paths, which an audit device must never write into or append to. */
function ownPaths(config: ServerConfig): readonly string[] {
  const { storage, listeners, log, pidFile, sources } = config;
  return [
    storage.kind === 'embedded' ? storage.path : undefined,
    ...sources,
    ...(config.secretFiles ?? []),
    ...listeners.flatMap(({ tls }) => [tls?.certFile, tls?.keyFile, tls?.clientCaFile]),
    ...(config.hooks ?? []).flatMap(filesOfHook),
    log.file,
    pidFile,
  ].filter((path) => path !== undefined);
}

/** The file in which this node logs operations while it is a DR secondary, whose audit devices write nothing. */
const LOCAL_RECORD_FILE = 'dr-operations.log';

export type Edges = VaultEdges & {
  /** Undefined with `disable_clustering`. */
  readonly clusterPort: ClusterPort | undefined;
  /** Applies the hooks and `public_addr` of `next`. Throws ConfigError and changes nothing if a hook could not run. */
  reloadHooks(next: ServerConfig): void;
};

/** Builds the adapters. `requests` serves the requests that a former primary forwards. */
export function edges(env: Env, config: ServerConfig, requests?: Omit<Service, 'material'>): Edges {
  const { storage } = config;
  const folder = storage.kind === 'embedded' ? resolve(storage.path) : undefined;
  const log = env.log.named('replication');
  const { strangers } = shareDescriptors(descriptorLimit(), config.listeners.length);
  const binds = config.listeners
    .map((listener) => parseHostPort(listener.clusterAddress, CLUSTER_PORT))
    .filter((bind) => bind !== undefined);
  const port = config.disableClustering
    ? undefined
    : clusterPort(distinctSockets(binds), log, strangers, multiplierOf(config.storage));
  const hooks = hookEdge(env, config);
  const pathsAtStart = ownPaths(config);
  const limit = config.auditLimit;
  const auditRules = {
    forbidden: pathsAtStart,
    rotation: limit && { limit, dataFolder: folder, log: env.log.named('audit') },
    metrics: env.metrics,
  };
  return {
    clusterPort: port,
    reloadHooks(next) {
      const paths = [...(next.secretFiles ?? []), ...(next.hooks ?? []).flatMap(filesOfHook)].filter(
        (path) => path !== undefined,
      );
      hooks.reload(next);
      auditRules.forbidden = [...pathsAtStart, ...paths];
    },
    network: port === undefined ? NO_CLUSTERING : tlsNetwork(port, requests),
    unwrapAtPrimary: unwrapOverHttp(log),
    prober: networkProber(),
    hookEdge: hooks,
    outside: {
      ...httpOutside,
      aws: awsOnDemand,
      google: ambientGoogle(process.env),
      databases: createDatabases(),
      directories: createDirectories(),
      plugins: config.plugins && pluginsOnDemand(env, config.plugins, config.apiLevel ?? VAULT_API_LEVEL),
    },
    openAuditDevice: auditDevices(auditRules),
    backupEdge: backupEdge(env, storage),
    openLocalRecord:
      folder === undefined
        ? undefined
        : () =>
            openFileDevice(join(folder, LOCAL_RECORD_FILE), 0o600, {
              forbidden: STORE_FOLDERS.map((name) => join(folder, name)),
            }),
  };
}
