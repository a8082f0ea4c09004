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

const PREFIX = 'rejoin.';
const SALT_BYTES = 16;
/** Each key encrypts one token. */
const NONCE = new Uint8Array(12);

export function isRejoinToken(token: string): boolean {
  return token.trim().startsWith(PREFIX);
}

/** `activation` is the `data` with which `secondary-token` would respond. */
export function sealRejoinToken(keys: SetKeys, mode: string, activation: Json): string {
  const salt = keys.env.entropy.bytes(SALT_BYTES);
  const sealed = keyOf(keys, mode, salt).seal(NONCE, utf8(JSON.stringify(activation)), EMPTY);
  return PREFIX + toBase64Url(concat(salt, sealed));
}

/** Refusal 400 outside of the replication set. */
export function openRejoinToken(keys: SetKeys, mode: string, token: string): Json {
  const bytes = fromBase64Lines(token.trim().slice(PREFIX.length)) ?? EMPTY;
  const plain = keyOf(keys, mode, bytes.slice(0, SALT_BYTES)).open(NONCE, bytes.slice(SALT_BYTES), EMPTY);
  if (plain === undefined) throw badRequest(ENROLL_TEXT.foreignRejoinToken(mode));
  return JSON.parse(text(plain)) as Json;
}

function keyOf({ env, barrier }: SetKeys, mode: string, salt: Bytes) {
  const label = concat(utf8(`holdfast ${mode} rejoin token v1\n`), salt);
  return env.crypto.aeadKey(mode === 'dr' ? barrier.lineageMac(label) : barrier.setMac(label));
}
