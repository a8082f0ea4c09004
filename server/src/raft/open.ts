/**
 * Opens a node with `storage "raft"`. Its embedded engine stays open in every state, and so locks the directory. A node that is
 * not a Raft member records where it runs (`LastRun`). If a later start finds the original still running there, this directory is
 * marked as an isolated copy, which must not contact anything that it shares with the original.
 */
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import type { Env } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import type { LocalVaultDeps } from '@holdfast/core/cluster/raft/local-vault';
import { createRaftNode, type RaftNode } from '@holdfast/core/cluster/raft/raft-node';
import { DamagedData } from '@holdfast/core/storage/engine/engine';
import type { RaftConfig } from '../config/storage-stanza.ts';
import { DATABASE_FOLDER, type EmbeddedOptions, openEmbeddedStore } from '../storage/embedded.ts';
import { MEMBER_FOLDER } from '../storage/open-storage.ts';
import { watchEngine } from '../watch-engine.ts';
import { type HostOptions, MachineHost } from './host.ts';
import { LastRun } from './last-run.ts';
import { exists, hasMember, isolateIfCopy } from './member/directory.ts';
import { NodeId } from './node-id.ts';

/** How often a single node checks whether its cluster ID is known, or has changed. */
const RECORD_MS = 500;

export type OpenRaftNode = { readonly vault: RaftNode; isIsolated(): boolean; close(): Promise<void> };

export async function openRaftNode(
  options: Pick<HostOptions, 'port' | 'forStandbys' | 'askVersion'> & {
    readonly env: Env;
    readonly storage: RaftConfig;
    /** `id` is '' while the node has none. */
    readonly vault: (node: { id(): string; isMember(): boolean }) => LocalVaultDeps;
    readonly failed: (reason: string) => void;
    /** Called when startup has to wait for a conversion of the store. */
    readonly waiting?: (() => void) | undefined;
  },
): Promise<OpenRaftNode> {
  const { env, storage, failed } = options;
  const log = env.log.named('storage');
  const embedded = await openStore(storage.path, { type: 'raft', log, waiting: options.waiting });
  try {
    const nodeId = await NodeId.read(storage);
    const host = new MachineHost({ ...options, nodeId, embedded });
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

/**
 * Opens the embedded store. For a Raft member, other damaged data does not fail the open, so a DamagedData error means that the
 * store's root database is damaged. That is then moved aside, because a member can rebuild it.
 */
export async function openStore(
  path: string,
  options: EmbeddedOptions,
  memberFolder: string = join(path, MEMBER_FOLDER),
): ReturnType<typeof openEmbeddedStore> {
  try {
    return await openEmbeddedStore(path, options);
  } catch (error) {
    if (!(error instanceof DamagedData && (await hasMember(memberFolder)))) throw error;
    const root = join(path, DATABASE_FOLDER);
    const aside = `${root}.damaged`;
    if (await exists(aside))
      throw new Fault(`${root} is damaged again: check the disk, delete ${aside}, and start again`, error);
    await rename(root, aside);
    options.log.write('error', 'a storage folder is damaged, and was set aside; check the disk', {
      path: aside,
    });
    return openEmbeddedStore(path, options);
  }
}
