/** Nonces live in the memory of the active node. After a failover a client hears badNonce, and sends its request again. */
import { toBase64Url } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { RecentlyUsed } from '../../../base/recently-used.ts';
import { problem } from './problem.ts';

/** 10 MB. */
const NONCES_MAX = 65_536;
const NONCE_MS_MAX: number = 15 * 60_000;

/** By node: when each was given out. */
const given = new WeakMap<Env, RecentlyUsed<number>>();

export function newNonce(env: Env): string {
  const nonces = given.get(env) ?? new RecentlyUsed<number>(NONCES_MAX);
  const nonce = toBase64Url(env.entropy.bytes(18));
  nonces.set(nonce, env.clock.monotonic());
  given.set(env, nonces);
  return nonce;
}

export function spendNonce(env: Env, nonce: string): void {
  const since = given.get(env)?.get(nonce);
  given.get(env)?.delete(nonce);
  if (since === undefined || env.clock.monotonic() - since > NONCE_MS_MAX)
    throw problem('badNonce', 'invalid or reused nonce');
}
