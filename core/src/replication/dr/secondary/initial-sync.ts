/** One connection of a new secondary's initial sync, which stages the primary's data and leaves the cluster's own data alone. */

import type { Signal } from '../../../base/env.ts';
import type { Ledger } from '../../../storage/ledger/ledger.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import { logStranded } from '../../skeleton/stranded/save.ts';
import { dialPrimary } from '../protocol/dial.ts';
import { helloOf, NO_HEAD } from '../protocol/greeting.ts';
import { keepOwnWrites } from '../stranded/own-writes.ts';
import type { FollowerDeps } from './follower-context.ts';
import { type FrameHandler, PrimaryConnection } from './primary-connection.ts';
import type { StagedData } from './staged-data.ts';

export type InitialSyncDeps = Pick<
  FollowerDeps,
  'env' | 'barrier' | 'network' | 'identity' | 'link' | 'tracker' | 'syncBytesPerSecond'
>;

/**
 * Resolves with the staged ledger when it holds a state of the primary, and this cluster's writes that the primary lacks are
 * saved as a stranded set.
 */
export async function initialSync(deps: InitialSyncDeps, data: StagedData, signal: Signal): Promise<Ledger> {
  const { env, barrier, network, identity, link, tracker, syncBytesPerSecond: bytesPerSecond } = deps;
  tracker.connecting();
  const hello = helloOf(env, identity, link.secondaryId, 'follow', undefined);
  const { channel, welcome } = await dialPrimary(env, network, link, hello, signal);
  const connection = new PrimaryConnection(env, channel, handlerOf(deps), signal);
  try {
    tracker.connected({ primaryClusterId: welcome.clusterId });
    tracker.heardWhileBootstrapping(welcome.head);
    connection.start();
    const primary = connection.sync;
    const { buffers } = channel.connection;
    const source = {
      primary,
      buffers,
      version: welcome.version,
      progress: tracker.syncing(),
      bytesPerSecond,
    };
    const staged = await data.fill(source, signal);
    // This cluster has written nothing since it began to join, so what is saved now is complete.
    const kept = await keepOwnWrites({
      barrier,
      staged,
      primary,
      setId: identity.setId,
      now: env.clock.now(),
    });
    if (kept !== undefined) logStranded(env.log.named('replication'), kept.set);
    tracker.synced();
    return staged;
  } finally {
    await connection.close();
  }
}

/** Until the staged data is adopted, this cluster holds nothing of the set: it takes no records and grants no write lease. */
function handlerOf({ identity, tracker }: InitialSyncDeps): FrameHandler {
  return {
    pingFacts() {
      const { clockSkewMs, roundTripMs } = tracker.snapshot();
      const { apiAddress, clusterAddresses } = identity;
      const empty = { head: NO_HEAD, syncing: true, canaryAgeMs: 0, strandedRecords: 0 };
      return { ...empty, clockSkewMs, roundTripMs, apiAddress, clusterAddresses };
    },
    onBytes: (bytesReceived) => tracker.received(bytesReceived),
    async onPong(pong, roundTripMs) {
      tracker.measured(roundTripMs, pong.time);
      tracker.heardWhileBootstrapping(pong.head);
      return false;
    },
    onRecords: () => Promise.reject(new MalformedFrame('unsolicited records')),
    onSealed: async () => undefined,
    strandedRows: async () => [],
    entries: { node: () => undefined, fetch: async () => [] },
  };
}
