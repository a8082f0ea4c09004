/**
 * How a secondary gets new credentials after a root key rotation (docs/formats/frames.md). Each call has its own connection. The
 * *package key* is the secondary's public key, to which the primary encrypts secrets. A *pin* is the fingerprint of a
 * certificate's public key. `rotation` is the ID of the root key.
 *
 *   secondary                                         primary
 *   request {new package key}, old certificate ───▶   stores an offer; old and new credentials are valid
 *   stores the offer                           ◀───   offer {CA, pin, certificate}, encrypted to the package key
 *   confirm, new certificate                   ───▶   deletes the old credentials
 *
 * Every message has a MAC under the present root key, so neither side stores a new secret under an old key, and the old keys can
 * pass as neither side. The MAC of a call covers the caller's pin, and that of a response the call, which has a nonce.
 */

import { assert } from '../../../base/assert.ts';
import { type Bytes, equalConstantTime, text, toHex, utf8 } from '../../../base/bytes.ts';
import { bytes, frame, type Of } from '../../link/frames/fields.ts';
import { FrameWriter } from '../../link/frames/wire.ts';
import type { RenewalDeps } from './follow-up.ts';
export const RENEWAL = frame(90, 'renewal', { body: bytes, mac: bytes });
export type RenewalFrame = Of<typeof RENEWAL>;

export type RenewalCall =
  | { readonly kind: 'request'; readonly packageKey: string }
  | { readonly kind: 'confirm'; readonly instanceId: string };

/**
 * The primary's response. In `confirmed`, `awaited` lists the pins of the secondaries that have not renewed yet. `later` asks the
 * secondary to retry.
 */
export type RenewalResponse =
  /** The new `LinkCertificates`, encrypted to the package key, in base64. */
  | { readonly kind: 'offer'; readonly sealed: string }
  | { readonly kind: 'confirmed'; readonly awaited: readonly string[] }
  | { readonly kind: 'later' };

const NONCE_BYTES = 16;

/** Builds a frame with its MAC. `context` is the caller's pin in a call, and the call's MAC in a response. */
export function renewalFrame(
  { env, barrier }: RenewalDeps,
  rotation: string,
  context: Bytes,
  message: RenewalCall | RenewalResponse,
): RenewalFrame {
  const body = utf8(JSON.stringify({ ...message, nonce: toHex(env.entropy.bytes(NONCE_BYTES)) }));
  const mac = barrier.rootMac(statementOf(context, body), rotation);
  assert(mac !== undefined, 'a cluster keeps every root key that it has used');
  return { kind: 'renewal', body, mac };
}

/** Verifies and decodes a frame. Undefined unless the sender has the root key of `rotation`. */
export function messageIn<M extends RenewalCall | RenewalResponse>(
  { barrier }: RenewalDeps,
  rotation: string,
  context: Bytes,
  { body, mac }: RenewalFrame,
): M | undefined {
  const expected = barrier.rootMac(statementOf(context, body), rotation);
  return expected !== undefined && equalConstantTime(expected, mac) ? JSON.parse(text(body)) : undefined;
}

function statementOf(context: Bytes, body: Bytes): Bytes {
  return new FrameWriter().text('holdfast renewal v1').bytes(context).bytes(body).finish();
}
