/**
 * Decides, from the Raft configuration and the nodes' reports, how far the conversion from the storage format of 0.2.0 may go. In
 * that conversion each node copies the rows from etcd into its own store, and the rows are then frozen and deleted.
 */

import type { Member } from '../../../model/ha/nodes.ts';
import type { RaftServer } from '../../../model/ha/raft.ts';
import type { StoreStatus } from '../../../storage/ledger/member/store-status.ts';
import { compareVersions } from '../../autopilot/upgrade.ts';
import type { Peers } from '../../replica/peers.ts';

const LAST_VERSION_WITH_ROWS = '0.2.0';
/** A heartbeat older than this is ignored, ms. */
const HEARTBEAT_MS_MAX = 10_000;

export type ConversionGate =
  /** Some node runs an earlier version, so nothing is copied yet. */
  | { readonly kind: 'closed'; readonly reason: string }
  | { readonly kind: 'preparing'; readonly reason: string }
  /** A majority of the voters is ready. The other nodes are down, sealed or damaged, which may last. */
  | { readonly kind: 'majority'; readonly reason: string; readonly hasLeader: boolean }
  | { readonly kind: 'open' };

/**
 * Returns how far the conversion may go: `closed` allows nothing, `preparing` allows the copies, and `open` means that every node
 * is ready for the freeze. `hasLeader` means that a ready voter is unsealed, and so can become active.
 */
export function conversionGateOf(
  servers: readonly RaftServer[],
  members: readonly Member[],
  multiplier: number,
): ConversionGate {
  const nodes = servers.map((server) => ({
    ...server,
    echo: members.find(
      ({ id, lastEchoAgoMs }) => id === server.id && lastEchoAgoMs < HEARTBEAT_MS_MAX * multiplier,
    ),
  }));
  const old = nodes.filter(
    ({ version, echo }) =>
      compareVersions(version, LAST_VERSION_WITH_ROWS) <= 0 || (echo && !echo.conversion),
  );
  if (old.length > 0) {
    const advice = old.map(({ id, echo }) =>
      echo === undefined
        ? `node "${id}" last ran an earlier version and does not respond: upgrade it, or remove it with "operator raft remove-peer"`
        : `node "${id}" runs an earlier version: upgrade it`,
    );
    return { kind: 'closed', reason: advice.join('; ') };
  }
  const late = nodes.filter(({ echo }) => echo?.conversion?.state !== 'ready' || echo.sealed);
  if (late.length === 0) return { kind: 'open' };
  const reason = late
    .map(
      ({ id, echo }) =>
        `node "${id}": ${echo ? echo.conversion?.detail || 'it is sealed' : 'it does not respond'}`,
    )
    .join('; ');
  const voters = nodes.filter(({ voter }) => voter);
  const ready = voters.filter(({ echo }) => echo?.conversion?.state === 'ready');
  const isBusy = late.some(
    ({ echo }) => echo?.conversion?.state === 'copying' || echo?.conversion?.state === 'blocked',
  );
  if (isBusy || 2 * ready.length <= voters.length) return { kind: 'preparing', reason };
  return { kind: 'majority', reason, hasLeader: ready.some(({ echo }) => !echo?.sealed) };
}

/** Whether a majority of the voters has complete stores, and no node that responds is still reading the frozen rows. */
export function mayDeleteRows(own: StoreStatus | undefined, peers: Pick<Peers, 'list' | 'isVoter'>): boolean {
  const nodes = [{ isVoter: peers.isVoter(), isLive: true, status: own }, ...peers.list()];
  const voters = nodes.filter(({ isVoter }) => isVoter);
  const complete = voters.filter(({ isLive, status }) => isLive && status?.state === 'complete');
  return (
    2 * complete.length > voters.length && !nodes.some(({ isLive, status }) => isLive && status === undefined)
  );
}
