/** Frames as the checkers read them: what was changed on its way is none. */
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

/** Reads the frames of performance links at one point of their way, and joins those that travel in parts. */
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
