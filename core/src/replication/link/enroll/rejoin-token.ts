/**
 * A rejoin token is an activation token that is encrypted under a key of the replication set. Only a cluster that has been a member
 * can use it, so whoever requests or carries it gains no access to the data.
 */
import { type Bytes, concat, EMPTY, fromBase64Lines, text, toBase64Url, utf8 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import { ENROLL_TEXT } from './texts.ts';

export type SetKeys = { readonly env: Env; readonly barrier: Pick<BarrierControl, 'lineageMac' | 'setMac'> };

/** A kind of replication: its name in the token, and the MAC whose key only the members of one of its sets have. */
export type TokenKind = { readonly mode: string; readonly mac: keyof SetKeys['barrier'] };

const PREFIX = 'rejoin.';
const SALT_BYTES = 16;
/** Each key encrypts one token. */
const NONCE = new Uint8Array(12);

export function isRejoinToken(token: string): boolean {
  return token.trim().startsWith(PREFIX);
}

/** `activation` is the `data` with which `secondary-token` would respond. */
export function sealRejoinToken(keys: SetKeys, kind: TokenKind, activation: Json): string {
  const salt = keys.env.entropy.bytes(SALT_BYTES);
  const sealed = keyOf(keys, kind, salt).seal(NONCE, utf8(JSON.stringify(activation)), EMPTY);
  return PREFIX + toBase64Url(concat(salt, sealed));
}

/** Refusal 400 outside of the replication set. */
export function openRejoinToken(keys: SetKeys, kind: TokenKind, token: string): Json {
  const bytes = fromBase64Lines(token.trim().slice(PREFIX.length)) ?? EMPTY;
  const plain = keyOf(keys, kind, bytes.slice(0, SALT_BYTES)).open(NONCE, bytes.slice(SALT_BYTES), EMPTY);
  if (plain === undefined) throw badRequest(ENROLL_TEXT.foreignRejoinToken(kind.mode));
  return JSON.parse(text(plain)) as Json;
}

function keyOf({ env, barrier }: SetKeys, { mode, mac }: TokenKind, salt: Bytes) {
  const label = concat(utf8(`holdfast ${mode} rejoin token v1\n`), salt);
  return env.crypto.aeadKey(barrier[mac](label));
}
