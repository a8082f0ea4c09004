/** Key types and sizes, and handlers that generate a key. */

import type { Endpoint } from '@holdfast/api';
import type { KEY_FIELDS } from '@holdfast/api/endpoints/pki-fields';
import type { KeyPair, KeyType } from '../../../base/keys.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import type { PublicKeyInfo } from '../../../base/x509/key-info.ts';
import type { Context, Handler } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import type { Settings } from './settings.ts';

/** The first size is the default. */
const SIZES = { rsa: [2048, 3072, 4096, 8192], ec: [256, 224, 384, 521] } as const;

export const RSA_BITS_MIN = 2048;

/**
 * Validates a requested key type and size, and fills in the default size. Throws Refusal 400 with a message that begins with
 * `before`.
 */
export function requestedKey(
  { key_type: type, key_bits: given }: Settings<typeof KEY_FIELDS>,
  before = '',
): PublicKeyInfo {
  if (type === 'ed25519') return { type, bits: 0 };
  if (type !== 'rsa' && type !== 'ec') throw badRequest(`${before}unknown key type ${type}`);
  const size = given || SIZES[type][0];
  if (type === 'rsa' && size < RSA_BITS_MIN)
    throw badRequest(`${before}RSA keys < ${RSA_BITS_MIN} bits are unsafe and not supported: got ${size}`);
  if (!SIZES[type].some((one) => one === size))
    throw badRequest(`${before}unsupported bit length for ${type.toUpperCase()} key: ${size}`);
  return { type, bits: size };
}

export function checkSignatureBits(size: number): void {
  if (![0, 256, 384, 512].includes(size)) throw badRequest(`unsupported hash signature algorithm: ${size}`);
}

export function noManagedKeys(): Refusal {
  return badRequest('this server has no managed keys; use the type "internal", or import a key');
}

/** A validated request that needs a key pair: the key's type, and `finish`, which completes the request with the pair. */
export type KeyPlan = {
  readonly key: PublicKeyInfo;
  /** An existing key to use instead of generating one. */
  readonly pair?: KeyPair;
  readonly finish: (pair: KeyPair) => Promise<Response>;
};

function typeOf(key: PublicKeyInfo): KeyType {
  // `requestedKey` has checked the size.
  return (
    key.type === 'ed25519' ? key.type : `${key.type === 'rsa' ? 'rsa-' : 'ecdsa-p'}${key.bits}`
  ) as KeyType;
}

/**
 * Builds a handler that generates a key between two transactions, because an RSA key takes up to seconds. The second transaction
 * plans again.
 */
export function withNewKey<E extends Endpoint>(plan: (call: Context<E>) => Promise<KeyPlan>): Handler<E> {
  return withExternalCall<E, KeyType, KeyPair & { readonly type: KeyType }>({
    async tryLocal(call) {
      const { key, pair, finish } = await plan(call);
      if (pair === undefined && key.type === 'rsa') return undefined;
      return finish(
        pair ?? (await call.env.crypto.keys.generatePair(typeOf(key), { queueKey: call.mount.accessor })),
      );
    },
    prepare: async (call) => typeOf((await plan(call)).key),
    call: async (type, external) => ({
      ...(await external.env.crypto.keys.generatePair(type, external)),
      type,
    }),
    async handle(call, generated) {
      const { key, finish } = await plan(call);
      if (typeOf(key) !== generated.type)
        throw new Refusal(503, 'the role has just changed its type of key; try again');
      return finish(generated);
    },
  });
}
