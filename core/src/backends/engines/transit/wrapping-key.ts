/**
 * <mount>/wrapping_key: the mount's RSA key for importing keys, generated on first use. Keys arrive as in PKCS#11's
 * CKM_RSA_AES_KEY_WRAP: an AES key encrypted by RSA-OAEP, then the key wrapped with that AES key.
 */

import { transitWrappingKey } from '@holdfast/api/endpoints/transit-keys';
import { type Bytes, concat, fromBase64, toBase64 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import type { HashAlgorithm } from '../../../base/keys.ts';
import { pem } from '../../../base/x509/pem.ts';
import { route } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import { isWritable } from '../../../model/mounts/layout.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import { SharedWrite } from '../../../storage/barrier/set-keys.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { internalError, userError } from './failure.ts';
import { type KeygenContext, privateHalf } from './generate-version.ts';

/** Base64 of PKCS#8 and SubjectPublicKeyInfo. */
export type WrappingKey = { readonly privateKey: string; readonly publicKey: string };

const ENTRY = 'wrapping-key';
const TYPE = 'rsa-4096';
/** The length of an RSA-4096 ciphertext. */
const ENCRYPTED_BYTES = 512;
const AES_KEY_BYTES = 32;

export const wrappingKeyRoute = route(transitWrappingKey, {
  read: withExternalCall({
    async prepare({ tx, view, mount }) {
      const known = await getWrappingKey(view);
      if (known === undefined && !(await isWritable(tx, mount))) throw new SharedWrite();
      return known;
    },
    call: async (known, external) => known ?? (await generateWrappingKey(external)),
    handle: async ({ view }, found) => {
      const known = await getWrappingKey(view);
      if (known === undefined) putWrappingKey(view, found);
      return { data: { public_key: pem('PUBLIC KEY', (known ?? found).publicKey) } };
    },
  }),
});

export function getWrappingKey(view: ReadTx): Promise<WrappingKey | undefined> {
  return getJson<WrappingKey>(view, ENTRY);
}

export function putWrappingKey(view: Tx, key: WrappingKey): void {
  putJson(view, ENTRY, key);
}

async function generateWrappingKey(context: KeygenContext): Promise<WrappingKey> {
  const { env } = context;
  const generated = await env.crypto.keys.generate(TYPE, context);
  const { privateKey = '', publicKey = '' } = privateHalf(env, TYPE, generated);
  return { privateKey, publicKey };
}

const HASHES: Readonly<Record<string, HashAlgorithm>> = {
  SHA1: 'sha1',
  SHA224: 'sha2-224',
  SHA256: 'sha2-256',
  SHA384: 'sha2-384',
  SHA512: 'sha2-512',
};

/** The hash that a request names for RSA-OAEP. */
export function oaepHash(name: string): HashAlgorithm {
  const hash = HASHES[name.toUpperCase()];
  if (hash === undefined) throw userError(`unknown hash function: ${name}`);
  return hash;
}

/** Unwraps an imported key. It fails if the mount has no wrapping key yet. */
export async function unwrapKey(
  env: Env,
  wrappingKey: WrappingKey | undefined,
  wrapped: Bytes,
  hash: HashAlgorithm,
): Promise<Bytes> {
  if (wrapped.length <= ENCRYPTED_BYTES) throw internalError('provided ciphertext is too short');
  const { keys, ciphers } = env.crypto;
  const privateKey = fromBase64(wrappingKey?.privateKey ?? '') as Bytes;
  const encrypted = wrapped.slice(0, ENCRYPTED_BYTES);
  const aesKey = wrappingKey && (await keys.decrypt(privateKey, { hash }, encrypted));
  if (aesKey === undefined) throw internalError('crypto/rsa: decryption error');
  if (aesKey.length !== AES_KEY_BYTES) throw internalError('expected ephemeral AES key to be 256-bit');
  const key = ciphers.unwrapKey(aesKey, wrapped.slice(ENCRYPTED_BYTES));
  if (key === undefined) throw internalError('the supplied AES key does not unwrap the target key');
  return key;
}

/** Base64 of `key` wrapped for the mount whose wrapping key is `publicKey` (SubjectPublicKeyInfo). */
export async function wrapKey(env: Env, publicKey: Bytes, key: Bytes, hash: HashAlgorithm): Promise<string> {
  const aesKey = env.entropy.bytes(AES_KEY_BYTES);
  const encrypted = await env.crypto.keys.encrypt(publicKey, { hash }, aesKey);
  return toBase64(concat(encrypted, env.crypto.ciphers.wrapKey(aesKey, key)));
}
