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

export function transmissionOf(
  { from, to, id, peerCertificate }: Route,
  bytes: Uint8Array,
): Transmission | undefined {
  try {
    return { from, to, connection: id, peerCertificate, bytes, frame: CODEC.decode(bytes) };
  } catch {
    return undefined;
  }
}
