/**
 * Listens for performance replication connections on the cluster port, on a primary or a former primary. It handles certificate
 * renewals itself, and passes other connections to `serve`.
 */
import type { Signal } from '../../../base/env.ts';
import type { Scope } from '../../../base/scope.ts';
import { expectFrame } from '../../link/frames/channel.ts';
import { PERFORMANCE_ALPN } from '../../link/network.ts';
import { ClusterPort, sendLast } from '../../skeleton/cluster-port.ts';
import type { CredentialIssuer } from '../../skeleton/renewal/issuer.ts';
import type { PerformanceDeps } from '../deps.ts';
import type { KnownSecondary } from '../rows.ts';
import { type Announce, type Channel, CODEC, type Frame, type Hello } from './frames.ts';

export type Issuer = CredentialIssuer<KnownSecondary>;
export type PerformancePort = ClusterPort<Frame>;

export type ServePeer = (
  channel: Channel,
  first: Hello | Announce,
  pin: string,
  signal: Signal,
) => Promise<void>;

export function performancePort(
  deps: PerformanceDeps,
  /** A former primary renews no certificates, so it has no `answer`. */
  issuer: Pick<Issuer, 'certificates'> & Partial<Pick<Issuer, 'answer'>>,
  scope: Scope,
  serve: ServePeer,
): PerformancePort {
  return new ClusterPort(deps, scope, {
    alpn: PERFORMANCE_ALPN,
    codec: CODEC,
    certificates: () => issuer.certificates,
    serve: async ({ channel, first, pin }, signal) =>
      first?.kind === 'renewal'
        ? sendLast(channel, await issuer.answer?.(first, pin, signal))
        : serve(channel, first?.kind === 'announce' ? first : expectFrame(first, 'hello'), pin, signal),
  });
}
