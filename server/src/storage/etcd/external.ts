/** `storage "etcd"`: the engine on an externally managed cluster. Startup waits for a cluster that is not reachable yet. */
import type { Env, Log } from '@holdfast/core/base/env';
import { LEASE_MS } from '@holdfast/core/base/limits';
import { Fault } from '@holdfast/core/base/refusal';
import type { EtcdConfig } from '../../config/etcd-stanza.ts';
import type { SharedStorage } from '../../open-node.ts';
import type { StorageOptions } from '../open-storage.ts';
import { revisionOf } from './api.ts';
import { EtcdClient } from './client.ts';
import { addressesOf, endpointOf, loadTls, withAdvertised } from './endpoints.ts';
import type { EtcdEngine } from './engine.ts';
import { Layout } from './layout.ts';
import { etcdLeaser } from './leaser.ts';
import { startMaintenance } from './maintenance.ts';
import { openEtcdEngine } from './open.ts';
import { EtcdProblem, hasReason } from './problem.ts';
import { pause } from './time.ts';

/** Vault writes this key at its initialization. */
const VAULTS_KEY = 'core/keyring';
const RETRY_MS = 1000;
/** How often to log that startup is waiting, ms. */
const LOG_INTERVAL_MS = 30_000;
/** A longer history means that the cluster is never compacted. An idle node writes this many revisions in about two days. */
const REVISIONS_KEPT_MAX = 500_000;

export type ExternalEtcd = {
  readonly client: EtcdClient;
  readonly engine: EtcdEngine;
  readonly prefix: string;
  close(): Promise<void>;
};

/**
 * Connects to the cluster and opens the engine. Rejects with a Fault for the operator if waiting would not help, or after the
 * first failure if `waiting` is absent.
 */
export async function openExternalEtcd(storage: EtcdConfig, options: StorageOptions): Promise<ExternalEtcd> {
  await loadTls(storage.tls);
  const prefix = `${storage.path}holdfast/`;
  const client = new EtcdClient([], {
    probeKey: `${prefix}writer`,
    ...(storage.login && { login: storage.login }),
  });
  try {
    await retryUntilReachable(client, options, () => prepare(client, storage, prefix, options.log));
  } catch (error) {
    client.close();
    throw error;
  }
  const engine = openEtcdEngine(client, {
    ...options,
    type: 'etcd',
    prefix,
    timeoutMs: storage.requestTimeoutMs,
  });
  return { client, engine, prefix, close: () => engine.close().finally(() => client.close()) };
}

/** Like `openExternalEtcd`, and adds the leaser and the maintenance that a server needs. */
export async function openSharedEtcd(
  storage: EtcdConfig,
  env: Env,
  options: StorageOptions,
): Promise<SharedStorage> {
  const { client, engine, prefix, close } = await openExternalEtcd(storage, options);
  const maintenance = startMaintenance(client, {
    engine,
    env: { log: options.log, metrics: env.metrics },
    quotaBytes: storage.quotaBytes,
    readOnly: !storage.maintenance,
    isActive: () => engine.isWriter,
  });
  return {
    engine,
    leaser: etcdLeaser(client, { clock: env.clock, prefix }),
    alone: !storage.haEnabled,
    close() {
      maintenance.close();
      return close();
    },
  };
}

/** Whether a running server uses this path. Each server writes a heartbeat more than once per lease period. */
export async function isInUse({ client, prefix }: ExternalEtcd): Promise<boolean> {
  const newest = async () => {
    const { kvs } = await client.range({ ...new Layout(prefix).nodes, keysOnly: true });
    return Math.max(0, ...kvs.map(({ modRevision }) => modRevision));
  };
  const before = await newest();
  if (before === 0) return false;
  await pause(client.time, LEASE_MS);
  return (await newest()) > before;
}

async function prepare(client: EtcdClient, storage: EtcdConfig, prefix: string, log: Log): Promise<void> {
  const addresses = await addressesOf(storage);
  if (addresses.length === 0) throw new EtcdProblem('unavailable', 'no SRV record names an etcd member');
  client.setEndpoints(addresses.map((address) => endpointOf(address, storage.tls)));
  const options = { timeoutMs: storage.requestTimeoutMs };
  const key = new Layout(prefix).writer;
  const ours = await client.range({ key }, options);
  const vaults = await client.range(
    { key: Buffer.from(storage.path + VAULTS_KEY), countOnly: true },
    options,
  );
  if (ours.count === 0 && vaults.count > 0) {
    throw new Fault(
      `the etcd path "${storage.path}" contains data of Vault, which is left as it is: give another "path", and see docs/moving-in.md for how to migrate`,
    );
  }
  if (storage.sync) {
    const members = await client.members(options);
    client.setEndpoints(withAdvertised(addresses, storage.tls, members, ours.header?.clusterId));
  }
  const revision = revisionOf(ours) - REVISIONS_KEPT_MAX;
  if (storage.maintenance || (ours.count > 0 && revision <= 0)) return;
  if (revision > 0 && (await isCompacted(client, key, revision))) return;
  log.write(
    'warn',
    'etcd fills up unless its history is compacted: run it with --auto-compaction-retention, or set "maintenance = true" in storage "etcd"',
  );
}

async function isCompacted(client: EtcdClient, key: Buffer, revision: number): Promise<boolean> {
  try {
    await client.range({ key, revision, countOnly: true });
    return false;
  } catch (error) {
    if (hasReason(error, 'compacted')) return true;
    throw error;
  }
}

async function retryUntilReachable(
  client: EtcdClient,
  { log, waiting }: StorageOptions,
  work: () => Promise<void>,
): Promise<void> {
  for (let loggedAt = Number.NEGATIVE_INFINITY; ; await pause(client.time, RETRY_MS)) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof EtcdProblem)) throw error;
      if (error.kind === 'refused' || waiting === undefined)
        throw new Fault(`cannot open the storage: ${error.message}`, error);
      if (client.time.now() - loggedAt < LOG_INTERVAL_MS) continue;
      loggedAt = client.time.now();
      waiting();
      log.write('warn', 'waiting for etcd', { reason: error.message });
    }
  }
}
