/**
 * Changes etcd's membership to match the registry, the cluster's desired list of nodes, by executing the steps of `plan.ts`. It
 * runs on the node whose member is etcd's leader, sealed or not. A 'record' step writes only the registry.
 */
import type { Log, Signal } from '@holdfast/core/base/env';
import type { EtcdClient } from '../../storage/etcd/client.ts';
import { nextStep, type ReconcilerView, type Step } from './plan.ts';
import { peerUrl } from './registry.ts';
import type { RegistryStore, StoredRegistry } from './registry-store.ts';

export const MOVE_LEADER_MS_MAX = 1000;

export type ReconcilerDeps = {
  readonly client: EtcdClient;
  readonly store: RegistryStore;
  readonly log: Log;
  /** The client's endpoint for the local member. */
  readonly endpoint: string;
};

/** Executes at most one step, and returns whether there was one. */
export async function reconcile(
  parts: ReconcilerDeps,
  seen: Omit<ReconcilerView, 'registry' | 'members'>,
  signal: Signal,
): Promise<boolean> {
  const before = await parts.store.read();
  const members = await parts.client.members({ signal });
  const step = nextStep({ ...seen, registry: before.registry, members });
  if (step === undefined) return false;
  // Skip the step if the registry has changed meanwhile: a member that a newer leader has added would look like one that belongs
  // to no node.
  if ((await parts.store.read()).revision === before.revision) await executeStep(parts, step, before, signal);
  return true;
}

async function executeStep(
  { client, store, log, endpoint }: ReconcilerDeps,
  step: Step,
  before: StoredRegistry,
  signal: Signal,
): Promise<void> {
  switch (step.kind) {
    case 'record':
      await store.replace(before, step.registry);
      return;
    case 'add':
      await client.addMember(peerUrl(step.node, step.node.serial), 'learner', { signal });
      return log.write('info', 'replicating to node', { node_id: step.node.id });
    case 'promote':
      await client.promoteMember(step.memberId, { signal });
      return log.write('info', 'promoted node to voter', { node_id: step.node.id });
    case 'remove':
      await client.removeMember(step.memberId, { signal });
      return log.write('debug', 'removed etcd member', { member_id: step.memberId });
    case 'move-leader':
      await client.moveLeader(endpoint, step.memberId, { signal, timeoutMs: MOVE_LEADER_MS_MAX });
      return log.write('debug', 'transferred Raft leadership', { node_id: step.node.id });
  }
}
