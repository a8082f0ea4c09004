/**
 * Looks for a successor, a cluster that was promoted in this primary's place, at this cluster's own addresses. A load balancer in
 * front of the cluster port leads to the current primary, so a former primary that calls its own address reaches its successor,
 * even one that has no route back. Without a successor nobody answers.
 */
import type { Env, Signal } from '../../../base/env.ts';
import { CONNECT_MS_MAX, RECONNECT_MS_MAX } from '../../../base/limits.ts';
import { createScope } from '../../../base/scope.ts';
import {
  type Connection,
  type ReplicationNetwork,
  type TlsMaterial,
  UnknownAuthority,
} from '../../link/network.ts';
import { ALPN_DR } from '../protocol/frames.ts';

export type SeekDeps = {
  readonly env: Env;
  readonly network: ReplicationNetwork;
  readonly material: () => TlsMaterial;
  readonly addresses: () => readonly string[];
  /** Whether a secondary could have been promoted without this cluster knowing. */
  readonly open: () => Promise<boolean>;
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
      // If storage cannot be read, calling is the safe choice.
      const asked = (await deps.open().catch(() => true)) ? deps.addresses() : [];
      for (const address of asked) {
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
