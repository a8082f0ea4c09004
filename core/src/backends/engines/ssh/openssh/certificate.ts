/** SSH certificates, in the format of OpenSSH's PROTOCOL.certkeys. */
import { BinaryWriter } from '../../../../base/binary.ts';
import { type Bytes, concat, toBase64, toHex } from '../../../../base/bytes.ts';
import type { Env } from '../../../../base/env.ts';
import type { HashAlgorithm, Keys, PrivateKeySource } from '../../../../base/keys.ts';
import { badRequest } from '../../../../base/refusal.ts';
import { blobOf, type PublicKey } from './public-key.ts';
import { mpint, strings } from './wire.ts';

export type Options = Readonly<Record<string, string>>;

/** The fields of a certificate other than its key. */
export type CertificateTerms = {
  readonly type: 'user' | 'host';
  readonly keyId: string;
  readonly principals: readonly string[];
  /** Seconds since 1970. */
  readonly validAfter: number;
  readonly validBefore: number;
  readonly criticalOptions: Options;
  readonly extensions: Options;
};

/** `algorithm` is one of RSA_HASHES, or "default". */
export type Signer = {
  readonly privateKey: PrivateKeySource;
  readonly publicKey: PublicKey;
  readonly algorithm: string;
};

export const RSA_HASHES: Readonly<Record<string, HashAlgorithm>> = {
  'ssh-rsa': 'sha1',
  'rsa-sha2-256': 'sha2-256',
  'rsa-sha2-512': 'sha2-512',
};

const TYPES = { user: 1, host: 2 } as const;
/** Random bytes come first, so that no caller can prepare two certificates with one hash. */
const NONCE_BYTES = 32;
const SERIAL_BYTES = 8;
const USUAL_BYTES = 1536;

/** Signs a certificate. Returns the line of a -cert.pub file, and the serial number in hex. */
export async function certify(
  env: Env,
  signer: Signer,
  key: PublicKey,
  terms: CertificateTerms,
): Promise<{ readonly line: string; readonly serial: string }> {
  const algorithm = `${key.algorithm.replace('@openssh.com', '')}-cert-v01@openssh.com`;
  const serial = env.entropy.bytes(SERIAL_BYTES);
  const signed = new BinaryWriter(USUAL_BYTES)
    .raw(strings([algorithm, env.entropy.bytes(NONCE_BYTES), ...key.parts]))
    .raw(serial)
    .uint32(TYPES[terms.type])
    .raw(strings([terms.keyId, strings(terms.principals)]))
    .uint64(terms.validAfter)
    .uint64(terms.validBefore)
    .raw(strings([packed(terms.criticalOptions), packed(terms.extensions), '', blobOf(signer.publicKey)]))
    .finish();
  const certificate = concat(signed, strings([await signature(env.crypto.keys, signer, signed)]));
  return { line: `${algorithm} ${toBase64(certificate)}\n`, serial: toHex(serial).replace(/^0+(?=.)/, '') };
}

/** Encodes options, sorted by name. A value is a string within a string, and a flag has none. */
function packed(options: Options): Bytes {
  return strings(
    Object.keys(options)
      .sort()
      .flatMap((name) => [name, options[name] ? strings([options[name]]) : '']),
  );
}

async function signature(keys: Keys, signer: Signer, message: Bytes): Promise<Bytes> {
  const { privateKey, publicKey } = signer;
  const { family, bits, algorithm } = publicKey;
  const chosen = RSA_HASHES[signer.algorithm];
  if (family === 'rsa') {
    const signed = await keys.sign(privateKey, { kind: 'rsa-pkcs1v15', hash: chosen ?? 'sha2-256' }, message);
    return strings([chosen ? signer.algorithm : 'rsa-sha2-256', signed]);
  }
  if (chosen)
    throw badRequest(
      `the role's algorithm_signer ${signer.algorithm} needs an RSA CA key, and this one is ${algorithm}`,
    );
  if (family === 'ed25519')
    return strings([algorithm, await keys.sign(privateKey, { kind: family }, message)]);
  const hash = bits === 256 || bits === 384 ? (`sha2-${bits}` as const) : 'sha2-512';
  const both = await keys.sign(privateKey, { kind: 'ecdsa', hash, form: 'jws' }, message);
  return strings([
    algorithm,
    strings([both.subarray(0, both.length / 2), both.subarray(both.length / 2)].map(mpint)),
  ]);
}
