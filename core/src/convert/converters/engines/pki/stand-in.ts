/**
 * Vault and OpenBao store a revocation with its certificate, and read the serial number and the expiry from it. Where Holdfast has no
 * certificate, an export writes a stand-in with these two. It has no usable key and no signature, so nobody can take it for a real one.
 */

import { type Bytes, EMPTY, sameValue } from '../../../../base/bytes.ts';
import { BIT_STRING, element } from '../../../../base/der.ts';
import type { Certificate } from '../../../../base/x509/certificate.ts';
import { writeSubject } from '../../../../base/x509/names.ts';
import { sequence, writeInteger, writeObjectId, writeTime } from '../../../../base/x509/write-values.ts';

const NAME = { commonName: ['Stand-in for a revoked certificate'] };
const ED25519 = '1.3.101.112';
const KEY_BYTES = 32;

export function standIn(serial: string, notAfter: number): Bytes {
  const [name, algorithm] = [writeSubject(NAME), sequence(writeObjectId(ED25519))];
  const body = sequence(
    writeInteger(BigInt(`0x${serial}`)),
    algorithm,
    name,
    sequence(writeTime(0), writeTime(notAfter)),
    name,
    sequence(algorithm, bitString(new Uint8Array(KEY_BYTES))),
  );
  return sequence(body, algorithm, bitString(EMPTY));
}

export function isStandIn({ signature, issuer }: Certificate): boolean {
  return signature.length === 0 && sameValue(issuer, writeSubject(NAME));
}

function bitString(bytes: Bytes): Bytes {
  return element(BIT_STRING, Uint8Array.of(0), bytes);
}
