/**
 * Checks whether a Raft cluster stays available while this node restarts. Nodes are queried at their cluster ports, so no
 * listener setting matters. Each Raft node runs an etcd member for the consensus, and keeps its data in its own store. The
 * registry lists the nodes, each with its `pin`, the hash of its public key.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { messageOf } from '@holdfast/api/values';
import { compareVersions, OLDEST_PEER, TOO_OLD } from '@holdfast/core/cluster/autopilot/upgrade';
import { DEFAULT_SETTINGS } from '@holdfast/core/model/ha/autopilot-settings';
import type { Dialler } from '../raft/member/dialler.ts';
import { type NodeRecord, quorumOf, type Registry, votes } from '../raft/member/registry.ts';
import { type Inspected, requestStatus, statusConnection } from '../raft/member/status.ts';
import type { Check } from './check.ts';

export type ObservedNode = { readonly id: string; readonly isVoter: boolean } & (
  | Inspected
  | { readonly kind: 'unreachable'; readonly problem: string }
  | { readonly kind: 'silent' }
);

/** Whether a node could become active. */
type Fitness = { readonly kind: 'fit' } | { readonly kind: 'unfit' | 'unknown'; readonly reason: string };

/** Attempts per voter, because a node's etcd may be too busy to answer one status call. */
const ATTEMPTS_MAX = 6;
const RETRY_MS = 1000;

export const REMOVED = 'this node was removed from its cluster: empty its storage directory to join again';

/** Queries every node of the cluster, and reports to `check` what a restart of `self` would do. */
export async function checkQuorum(
  check: Check,
  dialler: Dialler,
  { nodes }: Registry,
  self: NodeRecord,
  multiplier: number,
): Promise<void> {
  const query = async (node: NodeRecord, attempt = 1): Promise<ObservedNode> => {
    const seen = await inspect(dialler, node, multiplier);
    if (seen.kind !== 'report' || !seen.isVoter || takesPart(seen) || attempt === ATTEMPTS_MAX) return seen;
    await pause(RETRY_MS * multiplier);
    return query(node, attempt + 1);
  };
  const [own, ...peers] = await Promise.all([
    query(self),
    ...nodes.filter((node) => node !== self).map((node) => query(node)),
  ]);
  const old = nodes.find(({ version }) => compareVersions(version, OLDEST_PEER) < 0);
  if (old !== undefined) check.warn(`node "${old.id}": ${TOO_OLD}`);
  reportRestartSafety(check, own, peers);
}

/**
 * Reports to `check` whether, without `self`, the cluster keeps its quorum and has a node that can become active. A `silent` node
 * accepted the connection but sent no report.
 */
export function reportRestartSafety(
  check: Check,
  self: ObservedNode,
  peers: readonly ObservedNode[],
): undefined {
  if (peers.some(({ kind }) => kind === 'caller-removed')) return check.fail(REMOVED);
  const newest = Math.max(
    ...[self, ...peers].map((node) => (node.kind === 'report' && node.report.store?.applied) || 0),
  );
  for (const peer of peers) {
    const fitness = fitnessOf(peer, newest);
    if (fitness.kind !== 'fit') check.warn(`node "${peer.id}": ${fitness.reason}`);
  }
  const others = peers.filter(({ isVoter }) => isVoter);
  const quorum = quorumOf(others.length + Number(self.isVoter));
  const responding = others.filter(takesPart).length;
  check.note(`${responding} of ${others.length} other voters respond; the quorum is ${quorum}`);
  if (responding + Number(self.isVoter) < quorum)
    return check.warn('the cluster has no quorum until more voters run');
  if (!self.isVoter || !takesPart(self)) return;
  if (others.length < quorum)
    return check.warn('with fewer than three voters, the cluster is unavailable during a restart');
  if (responding < quorum)
    return check.fail('a restart now would cost the cluster its quorum: start the other voters first');
  const successors = others.map((node) => fitnessOf(node, newest).kind);
  if (successors.includes('fit') || (self.kind === 'report' && self.isSealed)) return;
  if (successors.includes('unknown')) check.warn('it is unknown whether another voter can take over');
  else check.fail('a restart now would leave no node that can serve: unseal or repair another voter first');
}

/** Whether a node takes part in the quorum. A sealed node votes too. */
function takesPart(node: ObservedNode): boolean {
  return node.kind === 'silent' || (node.kind === 'report' && node.report.raft !== undefined);
}

function fitnessOf(node: ObservedNode, newest: number): Fitness {
  const unfit = (reason: string): Fitness => ({ kind: 'unfit', reason });
  const unknown = (reason: string): Fitness => ({ kind: 'unknown', reason });
  if (node.kind === 'unreachable') return unfit(node.problem);
  if (node.kind !== 'report' || node.isSealed === undefined)
    return unknown('it is unknown whether it is unsealed and has caught up');
  const { raft, store, disk } = node.report;
  // A non-voter may have no etcd member.
  if (raft === undefined && node.isVoter) return unfit('its etcd does not respond');
  if (node.isSealed) return unfit('it is sealed');
  if (store === undefined) return unknown('the state of its data is unknown');
  if (store.state === 'incomplete') return unfit('its data is incomplete');
  if (store.state === 'damaged' || store.problem) return unknown(store.problem ?? 'its data is damaged');
  if (disk.room !== 'enough') return unknown('its disk is short of space');
  const behind = newest - store.applied;
  return behind > DEFAULT_SETTINGS.maxTrailingLogs
    ? unknown(`it is ${behind} commits behind`)
    : { kind: 'fit' };
}

/** Queries a node's state. An ordinary status request would make the peer mistake this process for the node. */
async function inspect(dialler: Dialler, node: NodeRecord, multiplier: number): Promise<ObservedNode> {
  const named = { id: node.id, isVoter: votes(node) };
  try {
    const { socket, pin } = await dialler.dial(node.address, 'status');
    using _connection = { [Symbol.dispose]: () => void socket.destroy() };
    if (pin !== node.pin)
      return { ...named, kind: 'unreachable', problem: `another node responds at ${node.address}` };
    const answer = await requestStatus<Inspected>(
      statusConnection(socket),
      { inspect: true },
      multiplier,
    ).catch(() => undefined);
    return typeof answer === 'object' && 'kind' in answer
      ? { ...named, ...answer }
      : { ...named, kind: 'silent' };
  } catch (error) {
    return { ...named, kind: 'unreachable', problem: messageOf(error) };
  }
}
