/** Nonces live in the memory of the active node. After a failover a client gets badNonce, and sends its request again. */
import { toBase64Url } from '../../../../base/bytes.ts';
import type { ExternalContext } from '../../../../model/logical/external-call.ts';
import { pooledCache } from '../../../../model/logical/instance.ts';
import { problem } from './problem.ts';

/** The limit for all mounts together: 15 MB. */
const NONCES_MAX = 65_536;
const NONCE_MS_MAX: number = 15 * 60_000;

/** When each was issued. */
const noncesOf = pooledCache<number>(NONCES_MAX);

export function newNonce({ env, instance }: Pick<ExternalContext, 'env' | 'instance'>): string {
  const nonce = toBase64Url(env.entropy.bytes(18));
  noncesOf(instance).set(nonce, env.clock.monotonic());
  return nonce;
}

export function spendNonce(
  { env, instance }: Pick<ExternalContext, 'env' | 'instance'>,
  nonce: string,
): void {
  const nonces = noncesOf(instance);
  const since = nonces.get(nonce);
  nonces.delete(nonce);
  if (since === undefined || env.clock.monotonic() - since > NONCE_MS_MAX)
    throw problem('badNonce', 'invalid or reused nonce');
}
