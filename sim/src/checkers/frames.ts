/** Decodes frames for the checkers. A frame that was corrupted in transit is ignored. */
import { DR_CODEC, type Frame } from '@holdfast/core/replication/dr/protocol/frames';
import { CODEC } from '@holdfast/core/replication/performance/protocol/frames';
import type { Route } from '../world/network.ts';
import type { Transmission } from './checker.ts';

export function frameIn(bytes: Uint8Array): Frame | undefined {
  try {
    return DR_CODEC.decode(bytes);
  } catch {
    return undefined;
  }
}

/** Returns a decoder for the frames of performance links at one point on their route. It reassembles fragmented frames. */
export function transmissionReader(): (route: Route, bytes: Uint8Array) => Transmission | undefined {
  const parts = new Map<string, readonly Uint8Array[]>();
  return function read(route, bytes): Transmission | undefined {
    const { from, to, id, peerCertificate } = route;
    const frame = performanceFrameIn(bytes);
    if (frame?.kind !== 'part') return frame && { from, to, connection: id, peerCertificate, bytes, frame };
    const key = `${id} ${from}`;
    const all = [...(parts.get(key) ?? []), frame.bytes.slice()];
    parts.set(key, frame.isLast ? [] : all);
    return frame.isLast ? read(route, Buffer.concat(all)) : undefined;
  };
}

function performanceFrameIn(bytes: Uint8Array): Transmission['frame'] | undefined {
  try {
    return CODEC.decode(bytes);
  } catch {
    return undefined;
  }
}
