/**
 * The form of an encrypted entry, as docs/formats/barrier-entry.md describes it:
 *
 *   4 bytes term | 1 byte version | 12 bytes nonce | ciphertext | 16 bytes tag
 *
 * The term is the version number of the key. The cipher is AES-256-GCM. The additional data binds the header, what the bytes are
 * for, the barrier and the logical key: an entry moved to another key, another barrier or another use does not open.
 *
 * Nonces are random. A key is rotated long before 2^32 encryptions, which keeps the chance of two equal nonces below 2^-32 (NIST
 * SP 800-38D, 8.3); a new epoch always has a new key.
 */

import type { Bytes } from '../../base/bytes.ts';
import type { AeadKey } from '../../base/crypto.ts';
import type { Entropy } from '../../base/env.ts';
import { slabBytes } from '../../base/slab.ts';

const VERSION = 1;
const TERM_BYTES = 4;
const HEADER_BYTES = TERM_BYTES + 1;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** Identifies the kind of encrypted content. It is the first byte of the additional data. */
export const USE_ENTRY = 1;
export const USE_CIPHER = 2;
export const USE_KEYRING = 3;
export type Use = typeof USE_ENTRY | typeof USE_CIPHER | typeof USE_KEYRING;

/** The context that a ciphertext is bound to: its use, the barrier's ID (empty for the keyring), and a name within that use. */
export type EnvelopeContext = { readonly use: Use; readonly barrierId: Bytes; readonly name: Bytes };

/** Encrypts `plaintext` with `key`, whose version is `term`, and binds it to `context`. */
export function sealEnvelope(
  key: AeadKey,
  term: number,
  context: EnvelopeContext,
  plaintext: Bytes,
  entropy: Entropy,
): Bytes {
  const header = Uint8Array.of(term >>> 24, term >>> 16, term >>> 8, term, VERSION);
  const nonce = entropy.bytes(NONCE_BYTES);
  const start = HEADER_BYTES + NONCE_BYTES;
  // A shared slab is safe here: only ciphertext is written to it.
  const envelope = slabBytes(start + plaintext.length + TAG_BYTES);
  envelope.set(header);
  envelope.set(nonce, HEADER_BYTES);
  key.seal(
    envelope.subarray(HEADER_BYTES, start),
    plaintext,
    additionalData(header, context),
    envelope.subarray(start),
  );
  return envelope;
}

/** Term of the key that sealed `envelope`; undefined when it is too short or of an unknown version. */
export function termOf(envelope: Bytes): number | undefined {
  if (envelope.length < HEADER_BYTES + NONCE_BYTES + TAG_BYTES || envelope[TERM_BYTES] !== VERSION) {
    return undefined;
  }
  let term = 0;
  for (let at = 0; at < TERM_BYTES; at++) term = 256 * term + (envelope[at] ?? 0);
  return term;
}

/** Decrypts `envelope`. Returns undefined if the key is wrong or anything was modified. */
export function openEnvelope(key: AeadKey, context: EnvelopeContext, envelope: Bytes): Bytes | undefined {
  if (termOf(envelope) === undefined) return undefined;
  const header = envelope.subarray(0, HEADER_BYTES);
  const nonce = envelope.subarray(HEADER_BYTES, HEADER_BYTES + NONCE_BYTES);
  return key.open(nonce, envelope.subarray(HEADER_BYTES + NONCE_BYTES), additionalData(header, context));
}

function additionalData(header: Bytes, { use, barrierId, name }: EnvelopeContext): Bytes {
  // None of it is secret: the storage has the names in clear.
  const data = slabBytes(1 + HEADER_BYTES + barrierId.length + name.length);
  data[0] = use;
  data.set(header, 1);
  data.set(barrierId, 1 + HEADER_BYTES);
  data.set(name, 1 + HEADER_BYTES + barrierId.length);
  return data;
}
