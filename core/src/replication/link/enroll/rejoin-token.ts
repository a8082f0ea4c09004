/**
 * A rejoin token is an activation token that is encrypted under a key of the replication set. Only a cluster that has been a member
 * can use it, so whoever requests or carries it gains no access to the data.
 */
import { concat, EMPTY, fromBase64Lines, toBase64Url } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import { openSalted, SALT_BYTES, type SaltedKeys, sealSalted } from '../salted-aead.ts';
import { ENROLL_TEXT } from './texts.ts';

export type SetKeys = { readonly env: Env; readonly barrier: Pick<BarrierControl, 'lineageMac' | 'setMac'> };

/** A kind of replication: its name in the token, and the MAC whose key only the members of one of its sets have. */
export type TokenKind = { readonly mode: string; readonly mac: keyof SetKeys['barrier'] };

const PREFIX = 'rejoin.';

export function isRejoinToken(token: string): boolean {
  return token.trim().startsWith(PREFIX);
}

/** Encrypts an activation into a rejoin token. `activation` is the `data` with which `secondary-token` would respond. */
export function sealRejoinToken(keys: SetKeys, kind: TokenKind, activation: Json): string {
  const { salt, sealed } = sealSalted(keysOf(keys, kind), activation, EMPTY);
  return PREFIX + toBase64Url(concat(salt, sealed));
}

/** Decrypts a rejoin token. Refusal 400 on a cluster outside the replication set. */
export function openRejoinToken(keys: SetKeys, kind: TokenKind, token: string): Json {
  const bytes = fromBase64Lines(token.trim().slice(PREFIX.length)) ?? EMPTY;
  const salted = { salt: bytes.slice(0, SALT_BYTES), sealed: bytes.slice(SALT_BYTES) };
  const activation = openSalted<Json>(keysOf(keys, kind), salted, EMPTY);
  if (activation === undefined) throw badRequest(ENROLL_TEXT.foreignRejoinToken(kind.mode));
  return activation;
}

function keysOf({ env, barrier }: SetKeys, { mode, mac }: TokenKind): SaltedKeys {
  return { env, label: `holdfast ${mode} rejoin token v1\n`, mac: (input) => barrier[mac](input) };
}
