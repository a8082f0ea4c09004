/** A fake primary that holds a real primary's key, listens at its address, and sends whatever a test wants. */

import assert from 'node:assert/strict';
import { ALPN_DR, DR_CODEC, type Frame } from '../dr/protocol/frames.ts';
import type { Welcome } from '../dr/protocol/handshake.ts';
import { readRole } from '../dr/role-store.ts';
import { loadCertificate } from '../link/enroll/credentials.ts';
import { ABILITIES } from '../link/program.ts';
import type { Cluster } from './world.ts';

export type Guest = {
  send(frame: Frame): Promise<void>;
  /** The next frame; undefined when the link has ended. */
  next(): Promise<Frame | undefined>;
};

/** Halts the primary `a` and serves in its place. `serve` gets the welcome that `a` would have given. */
export async function inPlaceOf(
  a: Cluster,
  serve: (guest: Guest, welcome: Welcome) => Promise<void>,
): Promise<void> {
  const row = await a.barrier.read(readRole);
  assert.ok(row.mode === 'primary');
  const welcome: Welcome = {
    kind: 'welcome',
    version: 5,
    abilities: ABILITIES,
    software: '',
    clusterId: a.clusterId,
    epochs: a.ledger.epochs(),
    head: a.ledger.head(),
    time: a.env.clock.now(),
    apiAddress: '',
    clusterAddresses: [],
  };
  await a.halt();
  await a.world.network.at(a.address).listen({
    alpn: ALPN_DR,
    material: () => ({
      identity: loadCertificate(row.server),
      authority: loadCertificate(row.authority).certificate,
    }),
    accept: (connection) => {
      const guest: Guest = {
        send: (frame) => connection.send(DR_CODEC.encode(frame)),
        async next() {
          const bytes = await connection.receive();
          return bytes === undefined ? undefined : DR_CODEC.decode(bytes);
        },
      };
      // A link that the other side closes is not a failure.
      void serve(guest, welcome).catch(() => undefined);
    },
  });
}
