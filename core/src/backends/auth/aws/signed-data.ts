/** The PKCS#7 form of an instance identity document: a SignedData (RFC 5652, section 5) in BER, with one signer. */
import { type BerElement, berElement, berParts } from '@holdfast/api/pkcs7';
import { type Bytes, equalConstantTime } from '../../../base/bytes.ts';
import type { Crypto } from '../../../base/crypto.ts';
import { CONTEXT_0, OCTET_STRING, SET } from '../../../base/der.ts';
import type { HashAlgorithm } from '../../../base/keys.ts';
import { latin, objectId, wellFormed } from '../../../base/x509/values.ts';

/** A parsed SignedData. `content` is authentic if `signature` is a valid signature of `message`. */
export type SignedData = {
  readonly content: Bytes;
  readonly message: Bytes;
  readonly signature: Bytes;
  readonly kind: 'dsa' | 'rsa-pkcs1v15';
  readonly hash: HashAlgorithm;
};

const SIGNED_DATA = '1.2.840.113549.1.7.2';
const MESSAGE_DIGEST = '1.2.840.113549.1.9.4';
const DSA = /^(?:1\.2\.840\.10040\.4\.[13]|2\.16\.840\.1\.101\.3\.4\.3\.2)$/;
const HASHES: ReadonlyMap<string, HashAlgorithm> = new Map<string, HashAlgorithm>([
  ['1.3.14.3.2.26', 'sha1'],
  ['2.16.840.1.101.3.4.2.1', 'sha2-256'],
  ['2.16.840.1.101.3.4.2.2', 'sha2-384'],
  ['2.16.840.1.101.3.4.2.3', 'sha2-512'],
]);

/**
 * Parses a SignedData. Returns undefined if it is malformed, or its content is not what was signed. Embedded certificates are
 * ignored.
 */
export function readSignedData(crypto: Crypto, ber: Bytes): SignedData | undefined {
  const [type, wrapped] = partsOf(berElement(latin(ber)));
  const [, , contentInfo, ...rest] = partsOf(partsOf(wrapped)[0]);
  const [octets] = partsOf(partsOf(contentInfo)[1]);
  const [signer, ...otherSigners] = partsOf(rest.at(-1));
  const [, , digest, ...signed] = partsOf(signer);
  const attributes = signed[0]?.tag === CONTEXT_0 ? signed.shift() : undefined;
  const [algorithm, signature] = signed;
  const hash = HASHES.get(idOf(partsOf(digest)[0]));
  if (idOf(type) !== SIGNED_DATA || !octets || otherSigners.length > 0 || !hash || !signature)
    return undefined;
  // BER may split the content into pieces.
  const pieces = octets.tag === OCTET_STRING ? [octets] : partsOf(octets);
  const content = bytesOf(pieces.map((piece) => piece.content).join(''));
  if (attributes && !hasDigest(attributes, crypto.digest(hash, content))) return undefined;
  return {
    content,
    message: attributes ? bytesOf(String.fromCharCode(SET) + attributes.whole.slice(1)) : content,
    signature: bytesOf(signature.content),
    kind: DSA.test(idOf(partsOf(algorithm)[0])) ? 'dsa' : 'rsa-pkcs1v15',
    hash,
  };
}

function hasDigest(attributes: BerElement, digest: Bytes): boolean {
  const attribute = partsOf(attributes)
    .map(partsOf)
    .find(([id]) => idOf(id) === MESSAGE_DIGEST);
  return equalConstantTime(bytesOf(partsOf(attribute?.[1])[0]?.content ?? ''), digest);
}

function partsOf(element: BerElement | undefined): readonly BerElement[] {
  return berParts(element) ?? [];
}

function idOf(element: BerElement | undefined): string {
  if (element === undefined) return '';
  const { tag, content, whole } = element;
  return wellFormed(() => objectId({ tag, content: bytesOf(content), whole: bytesOf(whole) })) ?? '';
}

function bytesOf(latin1: string): Bytes {
  return Uint8Array.from(latin1, (character) => character.charCodeAt(0));
}
