/** Reports each replication link that is up, from its heartbeats: the round trip, and the throughput compared with the write rate. */
import type { Dr } from '../../dr/dr.ts';
import type { LinkLoad } from '../../link/frames/bulk-lane.ts';
import type { Performance } from '../../performance/performance.ts';
import { SILENT_MS } from '../../skeleton/session.ts';
import { type Finding, go, warn } from './hops.ts';

export type LinkRow = Finding & {
  readonly peer: string;
  readonly round_trip_ms: number;
  /** Both are null while they are unknown. */
  readonly throughput_bytes_per_second: number | null;
  readonly write_bytes_per_second: number | null;
};

const REMEDY =
  'Reduce the packet loss or raise the bandwidth between the sites, check the disks of the secondary, or write less.';

export function drLinks({ state, deps }: Dr): readonly LinkRow[] {
  const now = deps.env.clock.monotonic();
  const { connection, heardMonotonic, primaryClusterName, roundTripMs, load } = state.view();
  const secondaries = state.sessions().filter(({ connected, lastHeartbeat }) => connected && lastHeartbeat);
  return [
    ...(connection === 'ready' && heardMonotonic !== undefined
      ? [rowOf(primaryClusterName || 'primary', now - heardMonotonic, roundTripMs, load)]
      : []),
    ...secondaries.map((session) =>
      rowOf(session.id, now - session.lastHeardMonotonic, session.roundTripMs, session.load),
    ),
  ];
}

/** Reports the link of a performance secondary. The doctor has nothing to check on a primary. */
export function performanceLinks({ roles }: Performance): readonly LinkRow[] {
  const role = roles.running();
  const receiver = role?.kind === 'primary' ? undefined : role?.follower?.session;
  if (receiver?.heartbeat === undefined) return [];
  const { time, roundTripMs, load } = receiver.heartbeat;
  const peer = receiver.connected.welcome.clusterName || 'primary';
  return [rowOf(peer, roles.deps.env.clock.now() - time, roundTripMs, load)];
}

function rowOf(peer: string, silentMs: number, roundTripMs: number, load: LinkLoad | undefined): LinkRow {
  return {
    peer,
    round_trip_ms: Math.round(roundTripMs),
    throughput_bytes_per_second: load?.capacity ?? null,
    write_bytes_per_second: load?.writeRate ?? null,
    ...(silentMs > SILENT_MS
      ? warn(
          `Nothing has arrived for ${Math.round(silentMs / 1000)} s.`,
          'Check the peer, and the network link to it.',
        )
      : findingOf(`The round trip takes ${Math.round(roundTripMs)} ms.`, load)),
  };
}

function findingOf(roundTrip: string, load: LinkLoad | undefined): Finding {
  if (load === undefined) return go(`${roundTrip} The throughput is not known yet.`);
  const { writeRate, capacity, isSaturated } = load;
  const writes = `the primary writes ${rateText(writeRate)}`;
  if (capacity === undefined)
    return go(`${roundTrip} The throughput is unknown, because no data has had to wait; ${writes}.`);
  const figures = `${roundTrip} Replication carries ${rateText(capacity)}, and ${writes}.`;
  return isSaturated && writeRate >= capacity ? warn(`${figures} It cannot keep up.`, REMEDY) : go(figures);
}

function rateText(bytesPerSecond: number): string {
  if (bytesPerSecond >= 1e6) return `${(bytesPerSecond / 1e6).toFixed(1)} MB/s`;
  return bytesPerSecond >= 1e3 ? `${Math.round(bytesPerSecond / 1e3)} kB/s` : `${bytesPerSecond} B/s`;
}
