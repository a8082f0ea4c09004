/** RSA keys as credentials. A static role stores its private key in place of a password. */
import { type Bytes, toBase64, utf8 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { badRequest } from '../../../base/refusal.ts';
import { pem } from '../../../base/x509/pem.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';

/** Generates a private key, as PKCS #8 in PEM. */
export async function newPrivateKey(external: ExternalContext, bits: number): Promise<string> {
  const type = bits === 4096 ? 'rsa-4096' : bits === 3072 ? 'rsa-3072' : 'rsa-2048';
  return pem('PRIVATE KEY', toBase64(await external.env.crypto.keys.generate(type, external)));
}

/**
 * Whether a stored credential is a private key. The role cannot say: the credential outlasts a change of `credential_type` until
 * the next rotation.
 */
export function isPrivateKey(credential: string): boolean {
  return credential.startsWith('-----BEGIN PRIVATE KEY-----\n');
}

export function publicKeyOf({ crypto }: Env, privateKey: string): Bytes {
  const key = crypto.keys.read(privateKey);
  if (key === undefined) throw badRequest('the stored private key is malformed; rotate the role');
  return utf8(pem('PUBLIC KEY', toBase64(key.publicKey)));
}
