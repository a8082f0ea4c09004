/** Private key files: PEM, and the format of OpenSSH's PROTOCOL.key. */
import { BinaryReader, BinaryWriter, MalformedBinary } from '../../../../base/binary.ts';
import {
  type Bytes,
  concat,
  EMPTY,
  fromBase64,
  toBase64,
  toBase64Url,
  utf8,
} from '../../../../base/bytes.ts';
import type { Jwk, Keys } from '../../../../base/keys.ts';
import { pem, pemBlocks } from '../../../../base/x509/pem.ts';
import { blobOf, type PublicKey, publicKeyOf } from './public-key.ts';
import { readName, strings, unsigned } from './wire.ts';

export type KeyPair = {
  /** PKCS#8 DER. Secret. */
  readonly privateKey: Bytes;
  readonly publicKey: PublicKey;
};

const LABEL = 'OPENSSH PRIVATE KEY';
const MAGIC = 'openssh-key-v1\0';
/** Two equal numbers, by which a reader knows that its passphrase was right. */
const CHECK_BYTES = 8;
const BLOCK_BYTES = 8;
const LOCKED = 'this private key is passphrase protected; unlock a copy with "ssh-keygen -p"';

export function pairOf(keys: Keys, privateKey: Bytes): KeyPair {
  return { privateKey, publicKey: publicKeyOf(keys.toJwk(privateKey)) };
}

/** Parses an unencrypted private key file, in PEM or in OpenSSH's format. Throws MalformedBinary. */
export function readPrivateKey(keys: Keys, file: string): KeyPair {
  if (/BEGIN ENCRYPTED|,ENCRYPTED/.test(file)) throw new MalformedBinary(LOCKED);
  const block = pemBlocks(file).find(({ label }) => label.endsWith('PRIVATE KEY'));
  if (block === undefined) throw new MalformedBinary('no key found');
  const key =
    block.label === LABEL
      ? keys.readJwk(jwkOf(privatePart(fromBase64(block.base64) ?? EMPTY)))
      : keys.read(pem(block.label, block.base64));
  if (key?.privateKey === undefined || key.kind === 'x25519')
    throw new MalformedBinary('expected a key of RSA, ECDSA or Ed25519');
  return pairOf(keys, key.privateKey);
}

/** Encodes a private key in the oldest format that supports it, which most libraries read. */
export function privateKeyFile(keys: Keys, { privateKey, publicKey }: KeyPair): string {
  const { family, algorithm, parts } = publicKey;
  if (family !== 'ed25519') return keys.toPem(privateKey, family === 'rsa' ? 'pkcs1' : 'sec1');
  const seed = fromBase64(keys.toJwk(privateKey).d ?? '') ?? EMPTY;
  const secret = concat(
    new Uint8Array(CHECK_BYTES),
    strings([algorithm, ...parts, concat(seed, ...parts), '']),
  );
  const padding = Uint8Array.from({ length: -secret.length & (BLOCK_BYTES - 1) }, (_, at) => at + 1);
  const file = new BinaryWriter()
    .raw(utf8(MAGIC))
    .raw(strings(['none', 'none', '']))
    .uint32(1)
    .raw(strings([blobOf(publicKey), concat(secret, padding)]));
  return pem(LABEL, toBase64(file.finish()));
}

function privatePart(file: Bytes): BinaryReader {
  const reader = new BinaryReader(file.subarray(MAGIC.length));
  if (readName(reader) !== 'none') throw new MalformedBinary(LOCKED);
  const [_kdf, _kdfOptions, _count, _publicKey] = [
    reader.bytes32(),
    reader.bytes32(),
    reader.uint32(),
    reader.bytes32(),
  ];
  return new BinaryReader(reader.bytes32().subarray(CHECK_BYTES));
}

/** Empty for a key that cannot sign here. */
function jwkOf(reader: BinaryReader): Jwk {
  const algorithm = readName(reader);
  if (algorithm === 'ssh-rsa') return rsaJwk(() => unsigned(reader.bytes32()));
  if (algorithm === 'ssh-ed25519') {
    const x = toBase64Url(reader.bytes32());
    return { kty: 'OKP', crv: 'Ed25519', x, d: toBase64Url(reader.bytes32().subarray(0, 32)) };
  }
  if (!algorithm.startsWith('ecdsa-sha2-')) return {};
  const crv = readName(reader).replace('nistp', 'P-');
  const point = reader.bytes32().subarray(1);
  const width = point.length >> 1;
  const d = toBase64Url(concat(new Uint8Array(width), reader.bytes32()).subarray(-width));
  return {
    kty: 'EC',
    crv,
    x: toBase64Url(point.subarray(0, width)),
    y: toBase64Url(point.subarray(width)),
    d,
  };
}

function rsaJwk(next: () => Bytes): Jwk {
  const stored = { n: next(), e: next(), d: next(), qi: next(), p: next(), q: next() };
  return {
    kty: 'RSA',
    ...Object.fromEntries(Object.entries(stored).map(([name, number]) => [name, toBase64Url(number)])),
  };
}
