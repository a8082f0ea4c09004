/** Whether this node reaches the cluster port of every node that it may have to call after an election or a switchover. */
import { NETWORK } from '@holdfast/api/checks';
import type { DoctorPeer, NodeCheck } from '@holdfast/api/doctor/report';
import type { DrContext } from '../../dr/context.ts';
import { addressesOf } from '../../link/primary-link.ts';
import { finding } from '../findings/table.ts';
import { checkClusterPort } from './cluster-port.ts';
import { hasFailed } from './hops.ts';
import { MODES } from './modes.ts';
import type { Prober } from './prober.ts';

const { alpn } = MODES.dr;

/**
 * Returns the network checks. `siblings` are the cluster addresses of this cluster's other nodes, and `peers` are the other
 * clusters. A secondary also checks that it reaches the primary's active node.
 */
export async function routeChecks(
  dr: DrContext,
  prober: Prober | undefined,
  siblings: readonly string[],
  peers: readonly DoctorPeer[],
): Promise<readonly NodeCheck[]> {
  if (prober === undefined) return [finding('no-network')];
  const isPrimary = dr.state.row().mode === 'primary';
  const checks = await Promise.all([
    ...siblings.map((address) => routeCheck(prober, address, false)),
    ...peers.flatMap(({ cluster_addresses: all, cluster_id: peer }) =>
      all.map(async (address) => {
        const check = await routeCheck(prober, address, isPrimary && all.length === 1);
        return check.state === 'go' ? check : { ...check, peer };
      }),
    ),
    primaryChecks(dr, prober),
  ]);
  return checks.flat();
}

/**
 * Checks only that the port accepts a TCP connection, because only the active node of a primary completes the handshake.
 * `mayBeClosed` is for a secondary with a single node, which does not even listen.
 */
async function routeCheck(prober: Prober, address: string, mayBeClosed: boolean): Promise<NodeCheck> {
  const { failure, connectMs } = await prober.traceCluster(address, alpn);
  if (failure === undefined || connectMs !== undefined)
    return NETWORK.of(address).go('The cluster port accepts connections.');
  if (failure.cause === 'refused' && mayBeClosed)
    return NETWORK.of(address).go('The host responds. Its cluster port opens at a promotion.');
  return finding('route-fails', { address, failure });
}

async function primaryChecks({ state, deps }: DrContext, prober: Prober): Promise<readonly NodeCheck[]> {
  const row = state.row();
  if (row.mode !== 'secondary' || row.link === undefined) return [];
  const visit = {
    prober,
    alpn,
    now: deps.env.clock.now(),
    setId: row.setId,
    pin: row.link.primaryPin,
    apiPin: undefined,
  };
  const all = await Promise.all(
    addressesOf(row.link).map((address) => checkClusterPort({ ...visit, address })),
  );
  if (!all.every(hasFailed)) return [NETWORK.go('The active node of the primary responds.')];
  // A wrong certificate, or a handshake that times out, says more than one that a standby node refuses.
  const cause = all
    .flatMap(({ proxy, certificate, tls }) => [
      proxy,
      certificate,
      tls?.code === 'mtu-black-hole' ? tls : undefined,
    ])
    .find((hop) => hop?.state === 'stop');
  return [{ ...finding('primary-not-reached', { hop: cause }), peer: row.link.primaryClusterId }];
}
