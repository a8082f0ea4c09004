/** The performance protocol on the cluster port, for a primary or a former primary. */
import type { Signal } from '../../../base/env.ts';
import { CONNECT_MS_MAX, HEARTBEAT_MS } from '../../../base/limits.ts';
import type { Scope } from '../../../base/scope.ts';
import { expectFrame } from '../../link/frames/channel.ts';
import { PERFORMANCE_ALPN } from '../../link/network.ts';
import { ClusterPort } from '../../skeleton/cluster-port.ts';
import type { Certificates } from '../../skeleton/commands.ts';
import type { PerformanceDeps } from '../deps.ts';
import {
  type Announce,
  type Channel,
  CODEC,
  type EpochReport,
  type Frame,
  type Hello,
  type Refuse,
} from './frames.ts';

export type PerformancePort = ClusterPort<Frame>;

export type ServePeer = (
  channel: Channel,
  first: Hello | Announce,
  pin: string,
  signal: Signal,
) => Promise<void>;

export function performancePort(
  deps: PerformanceDeps,
  certificates: Certificates,
  scope: Scope,
  serve: ServePeer,
): PerformancePort {
  return new ClusterPort(deps, scope, {
    alpn: PERFORMANCE_ALPN,
    codec: CODEC,
    certificates,
    serve: ({ channel, first, pin }, signal) =>
      serve(channel, first?.kind === 'announce' ? first : expectFrame(first, 'hello'), pin, signal),
  });
}

/** Sends the only frame of a connection, and gives the peer time to close: closing first could discard the frame. */
export async function sendLast(channel: Channel, frame: Refuse | EpochReport): Promise<void> {
  await channel.sendWithin(frame, CONNECT_MS_MAX);
  await channel.receiveWithin(HEARTBEAT_MS).catch(() => undefined);
}
