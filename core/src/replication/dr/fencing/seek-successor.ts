/**
 * Looks for a successor, a cluster that was promoted in this primary's place, which may have no route to this one. It listens at
 * the addresses that it had as a secondary. A load balancer in front of the cluster port may lead to it too, so a primary also
 * calls its own addresses. Without a successor nobody answers.
 */
import type { Env, Signal } from '../../../base/env.ts';
import { CONNECT_MS_MAX, RECONNECT_MS_MAX } from '../../../base/limits.ts';
import { createScope } from '../../../base/scope.ts';
import { dialAddress } from '../../link/enroll/address.ts';
import {
  type Connection,
  type ReplicationNetwork,
  type TlsMaterial,
  UnknownAuthority,
} from '../../link/network.ts';
import { ALPN_DR } from '../protocol/frames.ts';
import type { Peer } from '../rows.ts';

export type SeekDeps = {
  readonly env: Env;
  readonly network: ReplicationNetwork;
  readonly material: () => TlsMaterial;
  /** This cluster's own addresses and, on a restored copy, those of the original's secondaries. */
  readonly addresses: () => readonly string[];
  /** The IDs of the clusters that could have been promoted without this one knowing. */
  readonly promotable: () => Promise<readonly string[]>;
  /** The known clusters that do not follow this one right now. */
  readonly silentPeers: () => readonly Peer[];
  /** Handles the connection like a secondary's: the peer sends the first frame. */
  readonly accept: (connection: Connection) => void;
};

/** Dials each address once a second until `parent` is aborted. A call that hangs delays no other. */
export async function seekSuccessor(deps: SeekDeps, parent: Signal): Promise<void> {
  const { env, network, material } = deps;
  if (network.connectAlternate === undefined) return;
  const scope = createScope(parent);
  const inFlight = new Set<string>();
  const call = async (address: string, signal: Signal) => {
    inFlight.add(address);
    try {
      // The successor may have missed a root key rotation, so the certificates from before it are tried too.
      const present = material();
      for (const one of [present, ...(present.retired ?? [])]) {
        try {
          const options = { material: one, alpn: ALPN_DR, timeoutMs: CONNECT_MS_MAX };
          const connection = await network.connectAlternate?.(address, options, signal);
          if (connection !== undefined) return deps.accept(connection);
        } catch (error) {
          if (!(error instanceof UnknownAuthority)) throw error;
        }
      }
    } finally {
      inFlight.delete(address);
    }
  };
  try {
    for (;;) {
      for (const address of await addressesToCall(deps)) {
        // Nearly every call fails, because no cluster has replaced this one.
        if (!inFlight.has(address))
          scope.run(
            (signal) => call(address, signal),
            () => undefined,
          );
      }
      await env.timers.sleep(RECONNECT_MS_MAX, scope.signal);
    }
  } finally {
    await scope.end();
  }
}

async function addressesToCall({
  addresses,
  promotable,
  silentPeers,
}: SeekDeps): Promise<ReadonlySet<string>> {
  // If storage cannot be read, calling every peer is the safe choice.
  const ids = await promotable().catch(() => undefined);
  if (ids?.length === 0) return new Set();
  const peers = silentPeers().filter(({ clusterId }) => ids?.includes(clusterId) ?? true);
  const all = [...addresses(), ...peers.flatMap(({ clusterAddresses }) => clusterAddresses)];
  return new Set(all.flatMap((address) => dialAddress(address) ?? []));
}
