/** Public keys as SSH writes them: RFC 4253, RFC 5656, RFC 8709, and OpenSSH's PROTOCOL.u2f for security keys. */
import { BinaryReader, MalformedBinary } from '../../../../base/binary.ts';
import { type Bytes, concat, EMPTY, fromBase64, toBase64 } from '../../../../base/bytes.ts';
import type { Jwk } from '../../../../base/keys.ts';
import { mpint, readName, strings, unsigned } from './wire.ts';

/** The type and size of a key, which roles restrict. Ed25519 has only one size, which roles write as 0. */
export type KeyShape = {
  readonly algorithm: string;
  readonly family: 'rsa' | 'dsa' | 'ecdsa' | 'ed25519';
  readonly bits: number;
};

/** A public key. `parts` are the fields of its wire encoding that follow the algorithm name. */
export type PublicKey = KeyShape & { readonly parts: readonly Bytes[] };

/**
 * The wire layout of a key type. `count` is the number of fields, `sizedBy` the index of the modulus or the curve point, and
 * `pointBytes` the length of that point.
 */
type Layout = {
  readonly family: KeyShape['family'];
  readonly count: number;
  readonly sizedBy: number;
  readonly bits?: number;
  readonly pointBytes?: number;
};

const LAYOUTS: Readonly<Record<string, Layout>> = {
  'ssh-rsa': { family: 'rsa', count: 2, sizedBy: 1 },
  'ssh-dss': { family: 'dsa', count: 4, sizedBy: 0 },
  'ecdsa-sha2-nistp256': { family: 'ecdsa', count: 2, sizedBy: 1, bits: 256, pointBytes: 65 },
  'ecdsa-sha2-nistp384': { family: 'ecdsa', count: 2, sizedBy: 1, bits: 384, pointBytes: 97 },
  'ecdsa-sha2-nistp521': { family: 'ecdsa', count: 2, sizedBy: 1, bits: 521, pointBytes: 133 },
  'ssh-ed25519': { family: 'ed25519', count: 1, sizedBy: 0, bits: 0, pointBytes: 32 },
  'sk-ecdsa-sha2-nistp256@openssh.com': { family: 'ecdsa', count: 3, sizedBy: 1, bits: 256, pointBytes: 65 },
  'sk-ssh-ed25519@openssh.com': { family: 'ed25519', count: 2, sizedBy: 0, bits: 0, pointBytes: 32 },
};

/** Reads a line of authorized_keys, its base64 alone, or the file of RFC 4716 that PuTTY saves. Throws MalformedBinary. */
export function readPublicKey(given: string): PublicKey {
  const [, digits] = /(?:^|[\s"'])(AAAA[A-Za-z0-9+/\r\n]+={0,2})/.exec(given) ?? [];
  const blob = digits && fromBase64(digits.replace(/\s/g, ''));
  if (!blob) throw new MalformedBinary('expected a line such as "ssh-ed25519 AAAA...", as in a .pub file');
  return fromBlob(blob);
}

/** The public half of a key of RSA, ECDSA or Ed25519. */
export function publicKeyOf(jwk: Jwk): PublicKey {
  const part = (name: keyof Jwk): Bytes => fromBase64(jwk[name] ?? '') ?? EMPTY;
  if (jwk.kty === 'RSA') return fromBlob(strings(['ssh-rsa', mpint(part('e')), mpint(part('n'))]));
  if (jwk.kty === 'OKP') return fromBlob(strings(['ssh-ed25519', part('x')]));
  const curve = `nistp${jwk.crv?.slice('P-'.length)}`;
  return fromBlob(strings([`ecdsa-sha2-${curve}`, curve, concat(Uint8Array.of(4), part('x'), part('y'))]));
}

/** Returns the wire encoding of a key. */
export function blobOf({ algorithm, parts }: PublicKey): Bytes {
  return strings([algorithm, ...parts]);
}

/** Formats a public key as the line of a .pub file. */
export function publicKeyLine(key: PublicKey): string {
  return `${key.algorithm} ${toBase64(blobOf(key))}\n`;
}

function fromBlob(blob: Bytes): PublicKey {
  const reader = new BinaryReader(blob);
  const algorithm = readName(reader);
  if (algorithm.includes('-cert-')) throw new MalformedBinary('it is a certificate; give the key itself');
  const layout = Object.hasOwn(LAYOUTS, algorithm) ? LAYOUTS[algorithm] : undefined;
  if (layout === undefined) throw new MalformedBinary('unknown key algorithm');
  const parts = Array.from({ length: layout.count }, () => reader.bytes32());
  const sized = parts[layout.sizedBy] ?? EMPTY;
  if (reader.left > 0 || sized.length === 0 || sized.length !== (layout.pointBytes ?? sized.length)) {
    throw new MalformedBinary('the key has a wrong length');
  }
  return { algorithm, family: layout.family, bits: layout.bits ?? bitsOf(unsigned(sized)), parts };
}

function bitsOf(number: Bytes): number {
  return number.length * 8 - (Math.clz32(number[0] ?? 0xff) - 24);
}
