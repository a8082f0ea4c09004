/** Finds where a request goes that this node may not serve. While no node is active, the request waits a bounded time. */
import { CONVERSION_PATH } from '@holdfast/api/conversion-status';
import { ACTIVE_NODE_WAIT_MS_MAX, LEASE_TRY_MS_MIN } from '../../base/limits.ts';
import { NotServing } from '../../base/refusal.ts';
import { DatabaseUnreachable } from '../../model/ha/state.ts';
import { dialAddress } from '../../replication/link/enroll/address.ts';
import type { ForwardTarget, RequestHead } from '../../requests/kernel/answer.ts';
import type { ActiveNode } from './commit-version.ts';
import type { ClusterParts } from './election.ts';
import type { VaultInstance } from './state.ts';

const NO_ACTIVE_NODE = 'local node not active but active cluster node not found';
/** Paths at which the active node may replace the root key before it responds, which seals this node. */
const REPLACES_KEYS = /^sys\/(?:unseal|storage\/raft\/snapshot-(?:force|convert))$/;

/**
 * Returns where to forward a request, or undefined if this node serves it. `current` is called on every attempt, because a
 * step-down replaces the instance. In `head`, `sentTo` is the node whose response the request is waiting for, and `refused` means
 * that the previous target did not accept it. The request also goes to the active node if it concerns a snapshot restore that is
 * pending there.
 */
export async function findDestination(
  parts: ClusterParts,
  current: () => VaultInstance,
  head: RequestHead,
): Promise<ForwardTarget | undefined> {
  const { env, database, exclusiveUse, membership } = parts;
  const { path, noForwarding, refused, sentTo } = head;
  if (head.node !== undefined)
    return refused ? undefined : (sentTo ?? namedNode(parts, current(), head.node));
  if (
    sentTo !== undefined &&
    REPLACES_KEYS.test(path) &&
    membership.otherLeader()?.clusterAddress === sentTo.to.clusterAddress
  )
    return sentTo;
  const deadline = env.clock.monotonic() + ACTIVE_NODE_WAIT_MS_MAX * (parts.consensus?.multiplier ?? 1);
  for (;;) {
    const instance = current();
    const { core } = instance.vault;
    const isForRestore =
      core.conversions?.isPendingElsewhere() && (head.declined || path === CONVERSION_PATH);
    const state = isForRestore ? 'standby' : core.nodeState();
    if (state === 'sealed' || state === 'uninitialized') return undefined;
    // Load balancers must skip a node that will never serve.
    if (state === 'standby' && path === 'sys/health') exclusiveUse?.refuseIfShared();
    if (!isForRestore && instance.vault.routeHead(head) !== 'active-node') return undefined;
    if (state === 'standby') {
      exclusiveUse?.refuseIfShared();
      const found = activeNode(parts, instance, noForwarding);
      // If only this node has lost the database, it still knows the active node. If the active node refuses too, all nodes have
      // lost it.
      if (refused && database.isUnreachable()) membership.forgetLeader();
      else if (found?.kind === 'forward' || (found !== undefined && !database.isUnreachable())) return found;
    } else {
      const confirming = instance.ha.confirmLease();
      if (confirming === undefined || (await succeeds(confirming))) return undefined;
    }
    if (await database.isStillUnreachable()) throw new DatabaseUnreachable(database.problem);
    if (env.clock.monotonic() >= deadline) throw new NotServing(503, NO_ACTIVE_NODE);
    await env.timers.sleep(LEASE_TRY_MS_MIN);
  }
}

/**
 * Returns the cluster port of the active node. Undefined unless this node knows that another one is active, and can reach that
 * port.
 */
export function activeClusterPort(parts: ClusterParts, instance: VaultInstance): ActiveNode | undefined {
  const found = activeNode(parts, instance, false);
  return found?.kind === 'forward'
    ? { clusterAddress: found.to.clusterAddress, material: found.material }
    : undefined;
}

function activeNode(
  parts: ClusterParts,
  { vault }: VaultInstance,
  noForwarding: boolean,
): ForwardTarget | undefined {
  const to = parts.membership.otherLeader();
  if (to === undefined || parts.exclusiveUse !== undefined) return undefined;
  const material = vault.node.cluster()?.tls;
  if (!noForwarding && to.clusterAddress !== '') return material && { kind: 'forward', to, material };
  return to.apiAddress === '' ? undefined : { kind: 'redirect', apiAddress: to.apiAddress };
}

/** Returns the other node of this cluster that has the cluster address `address`. No other address is ever dialed. */
function namedNode(
  { membership }: ClusterParts,
  { vault }: VaultInstance,
  address: string,
): ForwardTarget | undefined {
  const to = membership.otherNodes().find(({ clusterAddress }) => dialAddress(clusterAddress) === address);
  const material = vault.node.cluster()?.tls;
  return to && material && { kind: 'forward', to, material, isForNode: true };
}

function succeeds(promise: Promise<void>): Promise<boolean> {
  return promise.then(
    () => true,
    () => false,
  );
}
