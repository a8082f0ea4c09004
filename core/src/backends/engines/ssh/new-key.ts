/** Key generation, for CAs and for callers. */
import type { KeyType } from '../../../base/keys.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { type KeyPair, pairOf } from './openssh/private-key.ts';
import type { KeyShape } from './openssh/public-key.ts';

export type NewKey = KeyShape & { readonly type: KeyType };

/** The first of a family is its default. */
const NEW_KEYS: readonly NewKey[] = [
  { type: 'rsa-4096', algorithm: 'ssh-rsa', family: 'rsa', bits: 4096 },
  { type: 'rsa-3072', algorithm: 'ssh-rsa', family: 'rsa', bits: 3072 },
  { type: 'rsa-2048', algorithm: 'ssh-rsa', family: 'rsa', bits: 2048 },
  { type: 'ecdsa-p256', algorithm: 'ecdsa-sha2-nistp256', family: 'ecdsa', bits: 256 },
  { type: 'ecdsa-p384', algorithm: 'ecdsa-sha2-nistp384', family: 'ecdsa', bits: 384 },
  { type: 'ecdsa-p521', algorithm: 'ecdsa-sha2-nistp521', family: 'ecdsa', bits: 521 },
  { type: 'ed25519', algorithm: 'ssh-ed25519', family: 'ed25519', bits: 0 },
];

/** Returns the names by which requests and roles may refer to a key type. */
export function namesOf({ algorithm, family }: KeyShape): readonly string[] {
  return family === 'ecdsa' ? [algorithm, family, 'ec'] : [algorithm, family];
}

/** Returns the key type to generate. Throws Refusal 400 for an unsupported one. */
export function requestedKey(type: string, bits = 0): NewKey {
  const name = type.trim().toLowerCase() || 'rsa';
  const sizes = NEW_KEYS.filter((key) => namesOf(key).includes(name));
  if (sizes.length === 0) throw badRequest(`unknown ssh key pair algorithm: ${type}`);
  const wanted = sizes.find((key) => bits === 0 || sizes.length === 1 || key.bits === bits);
  if (wanted !== undefined) return wanted;
  throw badRequest(`key_bits of a new ${name} key must be one of ${sizes.map((key) => key.bits).join(', ')}`);
}

export async function generatePair({ type }: NewKey, external: ExternalContext): Promise<KeyPair> {
  const { keys } = external.env.crypto;
  return pairOf(keys, (await keys.generatePair(type, external)).privateKey);
}
