/** Opens a node with `storage "raft"`. Its embedded engine stays open in every state, and so locks the directory. */
import { join } from 'node:path';
import type { Env } from '@holdfast/core/base/env';
import type { LocalVaultDeps } from '@holdfast/core/raft/local-vault';
import { createRaftNode, type RaftNode } from '@holdfast/core/raft/raft-node';
import type { RaftConfig } from '../config/storage-stanza.ts';
import { openEmbeddedStore } from '../storage/embedded.ts';
import { MEMBER_FOLDER } from '../storage/open-storage.ts';
import { watchEngine } from '../watch-engine.ts';
import { type HostOptions, MachineHost } from './host.ts';
import { LastRun } from './last-run.ts';
import { isolateIfCopy } from './member/directory.ts';
import { NodeId } from './node-id.ts';

/** How often a single node looks whether its cluster ID is known, or has changed. */
const RECORD_MS = 500;

export type OpenRaftNode = { readonly vault: RaftNode; isIsolated(): boolean; close(): Promise<void> };

export async function openRaftNode(
  options: Pick<HostOptions, 'port' | 'forStandbys' | 'askVersion'> & {
    readonly env: Env;
    readonly storage: RaftConfig;
    /** `id` is '' while the node has none. */
    readonly vault: (node: { id(): string; isMember(): boolean }) => LocalVaultDeps;
    readonly failed: (reason: string) => void;
    /** Told when the start has to wait for a conversion of the store. */
    readonly waiting?: (() => void) | undefined;
  },
): Promise<OpenRaftNode> {
  const { env, storage, failed } = options;
  const log = env.log.named('storage');
  const embedded = await openEmbeddedStore(storage.path, { type: 'raft', log, waiting: options.waiting });
  try {
    const nodeId = await NodeId.read(storage);
    const host = new MachineHost({
      ...options,
      nodeId,
      compactEmbedded: async () => void (await embedded.compact()),
    });
    const vault = options.vault({ id: () => nodeId.value ?? '', isMember: () => node.isMember() });
    const lastRun = await LastRun.read(storage.path, vault.config.apiAddress, log);
    if (!(await host.hasMember()))
      await isolateIfCopy(env, join(storage.path, MEMBER_FOLDER), () => lastRun.findOriginal());
    await host.readIsolation();
    const node: RaftNode = await createRaftNode({
      env,
      host,
      engine: watchEngine(embedded, failed),
      settings: storage.raft,
      vault: host.permitted(vault),
      failed,
    });
    const record = async () => {
      const clusterId = node.core.identity()?.clusterId;
      if (node.isMember()) await lastRun.record(undefined);
      else if (clusterId !== undefined) await lastRun.record(clusterId);
    };
    const recording = setInterval(record, RECORD_MS).unref();
    return {
      vault: node,
      isIsolated: () => host.isIsolated,
      async close() {
        clearInterval(recording);
        await Promise.all([record(), node.close()]).finally(() => embedded.close());
      },
    };
  } catch (error) {
    await embedded.close();
    throw error;
  }
}
