/**
 * Opens a node of a cluster whose nodes share an external storage. The leaser provides the leader lease, which decides which of
 * them is active.
 */
import { hostname } from 'node:os';
import type { Env } from '@holdfast/core/base/env';
import { uuid } from '@holdfast/core/base/ids';
import {
  type ClusterNode,
  type ClusterNodeDeps,
  createClusterNode,
} from '@holdfast/core/cluster/election/cluster-node';
import { sharedStorage } from '@holdfast/core/cluster/election/storage';
import type { Leaser } from '@holdfast/core/cluster/lease/lease';
import type { RowEngine } from '@holdfast/core/storage/engine/engine';

export type OpenNode = {
  readonly vault: ClusterNode;
  /** Hands over to another node, then closes leaser and engine. */
  close(): Promise<void>;
};

/** A storage that several nodes share. */
export type SharedStorage = {
  readonly engine: RowEngine;
  readonly leaser: Leaser;
  /** `ha_enabled` is off. */
  readonly alone: boolean;
  /** Closes leaser and engine. */
  close(): Promise<void>;
};

/** Opens the node, which takes ownership of `storage`. */
export async function openNode(
  storage: SharedStorage,
  env: Env,
  vault: ClusterNodeDeps['vault'],
  askVersion?: ClusterNodeDeps['askVersion'],
): Promise<OpenNode> {
  const { engine, leaser, alone, close } = storage;
  const { apiAddress, clusterAddress, apiLevel: version } = vault.config;
  const info = { id: uuid(env.entropy), hostname: hostname(), apiAddress, clusterAddress, version };
  try {
    const node = await createClusterNode({
      env,
      storage: sharedStorage(engine, env),
      leaser,
      info,
      vault,
      alone,
      askVersion,
    });
    return {
      vault: node,
      async close() {
        try {
          await node.close();
        } finally {
          await close();
        }
      },
    };
  } catch (error) {
    await close();
    throw error;
  }
}
