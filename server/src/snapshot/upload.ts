/** A file that a client sends: taken as fast as it is used, and never held as a whole. */

import { BodyAborted } from '../http/body.ts';
import type { HttpRequest } from '../http/messages.ts';

/** Longest pause of a client that sends a file, ms. */
const SILENCE_MS_MAX = 60_000;

const PLACE = /^\/+v1\/+sys\/+storage\/+raft\/+snapshot(?:-force|-convert|-dry-run|-load)?\/*(?:\?|$)/;

/** Whether the body of `request` is a file, for which other limits hold. */
export function bringsSnapshot(request: HttpRequest): boolean {
  return PLACE.test(request.url ?? '');
}

/** Throws BodyAborted when the client goes away or falls silent. */
export async function* uploadOf(request: HttpRequest): AsyncGenerator<Uint8Array> {
  request.socket.setTimeout(SILENCE_MS_MAX);
  try {
    for await (const chunk of request) yield chunk;
  } catch {
    throw new BodyAborted('client closed the connection');
  } finally {
    request.socket.setTimeout(0);
  }
}
