/** Finds the active primary by reading the public status of every known cluster. It also works on a sealed node. */

import type { ObservedCluster, WhoServes } from '@holdfast/api/failover';
import type { TopologyCluster } from '@holdfast/api/history';
import { type NodeHealth, nodeHealthOf } from '@holdfast/api/node-health';
import { observeCluster, observedClusterOf, whoServes } from '@holdfast/api/who-serves';
import type { Signal } from '../../../base/env.ts';
import { sealedRefusal } from '../../../base/refusal.ts';
import { createScope, withDeadline } from '../../../base/scope.ts';
import { SingleFlight } from '../../../base/single-flight.ts';
import type { Dr } from '../../dr/dr.ts';
import { isPrimaryReachable, servingClusterOf } from '../../dr/facts/serving.ts';
import { publicGet } from '../../dr/public-get.ts';
import type { Peer } from '../../dr/rows.ts';
import { isRefusedByPrimary } from '../../dr/secondary/view.ts';
import { isUnsealed } from '../../dr/source/follower.ts';
import type { OperationsDeps } from '../deps.ts';
import { type PeerRegistry, storedPeerList } from '../facts/peer-registry.ts';
import { clusterView, selfOf } from '../facts/peers.ts';
import { type DrSnapshot, drSnapshotOf, isSealed, type SnapshotSource } from '../facts/snapshot.ts';
import type { StatusReader } from './reader.ts';
import { topologyOf } from './topology.ts';

type LocatorContext = SnapshotSource & Pick<Dr, 'source'>;

/** One query of all peers. `expiresMonotonic` is infinite while it is in flight. */
type Round = {
  readonly clusterIds: string;
  readonly result: Promise<readonly ObservedCluster[]>;
  expiresMonotonic: number;
};

const RESPONSE_MS_MAX = 2000;
/** How long a result is cached. The endpoint needs no token, so callers share one round of queries. */
const CACHED_MS = 1000;

export class PrimaryLocator {
  readonly #dr: LocatorContext;
  readonly #outside: OperationsDeps['outside'];
  readonly #peers: PeerRegistry;
  readonly #status: StatusReader;
  readonly #healthRequests = new SingleFlight<NodeHealth>();
  #round: Round | undefined;

  constructor(
    dr: LocatorContext,
    outside: OperationsDeps['outside'],
    peers: PeerRegistry,
    status: StatusReader,
  ) {
    this.#outside = outside;
    this.#dr = dr;
    this.#peers = peers;
    this.#status = status;
  }

  /** Returns the state of this cluster and of every known peer, and which of them serves clients. */
  async locate(): Promise<WhoServes> {
    const dr = this.#dr;
    const self = await this.observeOwnCluster();
    if (self === undefined) return whoServes([]);
    if (isSealed(dr)) {
      const stored = await storedPeerList(dr.deps.barrier.ledger);
      return whoServes([self, ...(await this.#queryAll(stored?.peers ?? [], stored?.setId ?? ''))]);
    }
    const source = dr.state.view().source && servingClusterOf(drSnapshotOf(dr));
    if (source !== undefined) return whoServes([self, await observeSource(dr, source)]);
    const row = dr.state.row();
    const others = await this.#queryAll(this.#peers.known(), row.mode === 'disabled' ? '' : row.setId);
    return whoServes([self, ...(isSealed(dr) ? others : withLinkedPrimary(others, drSnapshotOf(dr)))]);
  }

  async topology(): Promise<readonly TopologyCluster[]> {
    const { clusters } = await this.locate();
    // This node may have been sealed in the seconds that the other clusters took to respond.
    if (this.#dr.deps.identity() === undefined) throw sealedRefusal();
    return topologyOf(drSnapshotOf(this.#dr), this.#peers.known(), clusters);
  }

  /** Reads a node's sys/health, for a client that reaches only this one. Callers share a request, so each node gets one at a time. */
  nodeHealth(address: string): Promise<NodeHealth> {
    const read = (signal: Signal) => publicGet(this.#outside, address, signal)('health?faults=true');
    return this.#healthRequests.share(address, () =>
      withDeadline(this.#dr.deps.env.timers, RESPONSE_MS_MAX, 'timed out', read).then(
        ({ status, body }) => nodeHealthOf(address, status, body),
        () => nodeHealthOf(address),
      ),
    );
  }

  /** Describes this cluster. Undefined on a sealed node that belongs to no replication set. */
  async observeOwnCluster(): Promise<ObservedCluster | undefined> {
    const dr = this.#dr;
    if (isSealed(dr)) {
      const stored = await storedPeerList(dr.deps.barrier.ledger);
      return stored && { ...observedClusterOf(clusterView(stored.self), 'sealed'), this_cluster: true };
    }
    const standalone = dr.state.role() === 'disabled' && { state: 'serving' as const };
    return {
      ...observedClusterOf(clusterView(selfOf(dr)), { data: await this.#status.read() }),
      ...standalone,
      this_cluster: true,
    };
  }

  /**
   * Returns the API addresses of the other clusters, from storage and from memory. A standby node has only the stored list, and
   * the active node stores a new peer with a short delay.
   */
  async peerAddresses(): Promise<readonly string[]> {
    const stored = (await storedPeerList(this.#dr.deps.barrier.ledger))?.peers ?? [];
    const known = isSealed(this.#dr) ? [] : this.#peers.known();
    return [...new Set([...stored, ...known].map(({ apiAddress }) => apiAddress))];
  }

  #queryAll(peers: readonly Peer[], setId: string): Promise<readonly ObservedCluster[]> {
    const { clock, timers } = this.#dr.deps.env;
    const clusterIds = peers.map(({ clusterId }) => clusterId).join();
    const last = this.#round;
    if (last?.clusterIds === clusterIds && clock.monotonic() < last.expiresMonotonic) return last.result;
    const deadline = createScope();
    timers.sleep(RESPONSE_MS_MAX, deadline.signal).then(deadline.end, () => undefined);
    const result = Promise.all(
      peers.map((peer) =>
        observeCluster(clusterView(peer), publicGet(this.#outside, peer.apiAddress, deadline.signal), setId),
      ),
    ).finally(() => {
      round.expiresMonotonic = clock.monotonic() + CACHED_MS;
      return deadline.end();
    });
    const round: Round = { clusterIds, result, expiresMonotonic: Number.POSITIVE_INFINITY };
    this.#round = round;
    return result;
  }
}

/** Queries the Vault or OpenBao cluster that this warm standby copies. */
async function observeSource(dr: LocatorContext, source: Peer): Promise<ObservedCluster> {
  const seen = await dr.source.sharedProbe(dr.state.signal());
  const observedCluster = observedClusterOf(
    clusterView(source),
    seen.kind === 'sealed' ? 'sealed' : undefined,
  );
  return isUnsealed(seen)
    ? { ...observedCluster, api_address: seen.address, state: 'serving', serves: true }
    : observedCluster;
}

/**
 * Adds what the replication link shows, since many sites open only the cluster port to each other. A primary that responds there
 * is running, even if it rejects this cluster.
 */
function withLinkedPrimary(
  observed: readonly ObservedCluster[],
  snapshot: DrSnapshot,
): readonly ObservedCluster[] {
  const { row, role, view } = snapshot;
  const responds =
    row.mode === 'secondary' &&
    role !== 'replaced' &&
    (isPrimaryReachable(snapshot) || isRefusedByPrimary(view));
  const primary = responds ? servingClusterOf(snapshot) : undefined;
  return observed.map((seen) =>
    seen.state === 'unreachable' && seen.cluster_id === primary?.clusterId
      ? { ...seen, state: 'serving', serves: true, epoch: primary.epoch ?? null }
      : seen,
  );
}
