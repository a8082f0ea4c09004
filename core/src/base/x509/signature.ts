/** Signature algorithms of X.509 documents, and their verification (RFC 3279, 4055, 5758, 8410). */

import { type Bytes, EMPTY } from '../bytes.ts';
import { element } from '../der.ts';
import type { Env } from '../env.ts';
import type { SignatureScheme } from '../keys.ts';
import type { Signed } from './certificate.ts';
import type { PublicKeyInfo } from './key-info.ts';
import { context, objectId, sequenceOf, wellFormed } from './values.ts';
import { NULL, sequence, writeInteger, writeObjectId } from './write-values.ts';

type Hash = 'sha2-256' | 'sha2-384' | 'sha2-512';

export const HASHES: ReadonlyMap<string, Hash> = new Map<string, Hash>([
  ['2.16.840.1.101.3.4.2.1', 'sha2-256'],
  ['2.16.840.1.101.3.4.2.2', 'sha2-384'],
  ['2.16.840.1.101.3.4.2.3', 'sha2-512'],
]);

const RSA_PSS = '1.2.840.113549.1.1.10';

/** The accepted schemes. SHA-1 and MD5 are excluded, because such signatures can be forged. */
const SCHEMES: ReadonlyMap<string, SignatureScheme> = new Map<string, SignatureScheme>([
  ['1.2.840.113549.1.1.11', { kind: 'rsa-pkcs1v15', hash: 'sha2-256' }],
  ['1.2.840.113549.1.1.12', { kind: 'rsa-pkcs1v15', hash: 'sha2-384' }],
  ['1.2.840.113549.1.1.13', { kind: 'rsa-pkcs1v15', hash: 'sha2-512' }],
  ['1.2.840.10045.4.3.2', { kind: 'ecdsa', hash: 'sha2-256', form: 'asn1' }],
  ['1.2.840.10045.4.3.3', { kind: 'ecdsa', hash: 'sha2-384', form: 'asn1' }],
  ['1.2.840.10045.4.3.4', { kind: 'ecdsa', hash: 'sha2-512', form: 'asn1' }],
  ['1.3.101.112', { kind: 'ed25519' }],
]);

function schemeOf(algorithm: Signed['algorithm']): SignatureScheme | undefined {
  return wellFormed((): SignatureScheme | undefined => {
    const [id, parameters] = sequenceOf(algorithm);
    const name = objectId(id);
    if (name !== RSA_PSS) return SCHEMES.get(name);
    const hash = sequenceOf(parameters?.whole).find(({ tag }) => tag === context(0));
    const found = HASHES.get(objectId(sequenceOf(hash?.content)[0]));
    return found && { kind: 'rsa-pss', hash: found, saltLength: 'hash' };
  });
}

/** Verifies a signed document. `publicKey` is SubjectPublicKeyInfo DER. Returns false for an unsupported algorithm. */
export async function isSignedBy(
  { crypto }: Pick<Env, 'crypto'>,
  { message, algorithm, signature }: Signed,
  publicKey: Uint8Array,
): Promise<boolean> {
  const scheme = schemeOf(algorithm);
  return scheme !== undefined && (await crypto.keys.verify(publicKey, scheme, message, signature));
}

const SHA1_SCHEMES: Readonly<Record<string, SignatureScheme>> = {
  '1.2.840.113549.1.1.5': { kind: 'rsa-pkcs1v15', hash: 'sha1' },
  '1.2.840.10045.4.1': { kind: 'ecdsa', hash: 'sha1', form: 'asn1' },
};

/**
 * Like `isSignedBy`, but accepts SHA-1. Only for signatures that grant nothing: those of CSRs, and those among an operator's
 * issuers.
 */
export async function isSignedByAllowingSha1(
  env: Pick<Env, 'crypto'>,
  signed: Signed,
  publicKey: Bytes,
): Promise<boolean> {
  const old = wellFormed(() => SHA1_SCHEMES[objectId(sequenceOf(signed.algorithm)[0])]);
  const scheme = old ?? schemeOf(signed.algorithm);
  return scheme !== undefined && env.crypto.keys.verify(publicKey, scheme, signed.message, signed.signature);
}

export type Algorithm = {
  /** As Vault names it: `SHA256WithRSA`. */
  readonly name: string;
  readonly scheme: SignatureScheme;
  /** The AlgorithmIdentifier, DER. */
  readonly der: Bytes;
};

const MGF1 = '1.2.840.113549.1.1.8';

/**
 * Chooses the signature algorithm for a key. Only RSA has a choice: a curve uses the hash of its own strength (RFC 5480, section
 * 4).
 */
export function algorithmFor(key: PublicKeyInfo, hashBits = 0, isPss = false): Algorithm {
  if (key.type === 'ed25519') return algorithmNamed('Ed25519') as Algorithm;
  const name =
    key.type === 'ec'
      ? `ECDSAWithSHA${Math.min(512, Math.max(256, key.bits))}`
      : `SHA${hashBits === 384 || hashBits === 512 ? hashBits : 256}WithRSA${isPss ? 'PSS' : ''}`;
  // Each of these names is in the list.
  return algorithmNamed(name) as Algorithm;
}

let algorithmsByName: ReadonlyMap<string, Algorithm> | undefined;

/** Finds an algorithm by name, ignoring case. */
export function algorithmNamed(name: string): Algorithm | undefined {
  algorithmsByName ??= new Map(
    [...[...SCHEMES].map(plainAlgorithm), ...[...HASHES].map(pssAlgorithm)].map((one) => [
      one.name.toLowerCase(),
      one,
    ]),
  );
  return algorithmsByName.get(name.toLowerCase().replace(/^pure/, ''));
}

function plainAlgorithm([id, scheme]: readonly [string, SignatureScheme]): Algorithm {
  const der = sequence(writeObjectId(id), scheme.kind === 'rsa-pkcs1v15' ? NULL : EMPTY);
  if (scheme.kind === 'ed25519') return { name: 'Ed25519', scheme, der };
  const hash = `SHA${scheme.hash.slice(-3)}`;
  return { name: scheme.kind === 'ecdsa' ? `ECDSAWith${hash}` : `${hash}WithRSA`, scheme, der };
}

function pssAlgorithm([id, hash]: readonly [string, Hash]): Algorithm {
  const hashBits = BigInt(hash.slice(-3));
  const named = sequence(writeObjectId(id), NULL);
  const parameters = sequence(
    element(context(0), named),
    element(context(1), sequence(writeObjectId(MGF1), named)),
    element(context(2), writeInteger(hashBits / 8n)),
  );
  return {
    name: `SHA${hashBits}WithRSAPSS`,
    scheme: { kind: 'rsa-pss', hash, saltLength: 'hash' },
    der: sequence(writeObjectId(RSA_PSS), parameters),
  };
}
