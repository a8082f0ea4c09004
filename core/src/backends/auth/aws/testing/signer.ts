/** Signs as AWS does: instance identity documents, and requests of clients. */
import { createHash, createHmac, generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import type { Digests } from '@holdfast/api/aws-login';
import { pem } from '@holdfast/api/pem';
import { type Bytes, toBase64 } from '../../../../base/bytes.ts';
import {
  BIT_STRING,
  CONTEXT_0,
  element,
  INTEGER,
  OCTET_STRING,
  SEQUENCE,
  SET,
} from '../../../../base/der.ts';

export const DIGESTS: Digests = {
  sha256: async (text) => createHash('sha256').update(text).digest(),
  hmac: async (key, text) => createHmac('sha256', key).update(text).digest(),
};

const id = (hex: string) => element(0x06, Buffer.from(hex, 'hex'));
const algorithm = (hex: string) => element(SEQUENCE, id(hex));
const ONE = element(INTEGER, Uint8Array.of(1));
const NOBODY = element(SEQUENCE);

const ALGORITHMS = {
  rsa: { hash: 'sha256', digest: '608648016503040201', signature: '2a864886f70d01010b' },
  dsa: { hash: 'sha1', digest: '2b0e03021a', signature: '2a8648ce380403' },
} as const;

export class DocumentSigner {
  readonly certificate: string;
  readonly #key: KeyObject;
  readonly #algorithms: (typeof ALGORITHMS)['rsa' | 'dsa'];

  constructor(kind: 'rsa' | 'dsa') {
    const { publicKey, privateKey } =
      kind === 'rsa'
        ? generateKeyPairSync('rsa', { modulusLength: 1024 })
        : generateKeyPairSync('dsa', { modulusLength: 1024, divisorLength: 160 });
    this.#key = privateKey;
    this.#algorithms = ALGORITHMS[kind];
    const signedBy = algorithm(this.#algorithms.signature);
    const validity = ['200101000000Z', '490101000000Z'].map((time) => element(0x17, Buffer.from(time)));
    const key = publicKey.export({ type: 'spki', format: 'der' });
    const signed = element(SEQUENCE, ONE, signedBy, NOBODY, element(SEQUENCE, ...validity), NOBODY, key);
    const signature = element(BIT_STRING, Uint8Array.of(0), this.#sign(signed));
    this.certificate = pem('CERTIFICATE', toBase64(element(SEQUENCE, signed, signedBy, signature)));
  }

  /** The fields of a login with a separate signature. */
  identity(document: object) {
    const content = Buffer.from(JSON.stringify(document));
    return { identity: toBase64(content), signature: toBase64(this.#sign(content)) };
  }

  /** Those of a login with PKCS#7, in BER without lengths. `shown` replaces the content after it is signed. */
  pkcs7(document: object, shown = document) {
    const { hash, digest, signature } = this.#algorithms;
    const open = (tag: number, ...parts: Bytes[]) =>
      Buffer.concat([Uint8Array.of(tag, 0x80), ...parts, Uint8Array.of(0, 0)]);
    const sum = element(OCTET_STRING, createHash(hash).update(JSON.stringify(document)).digest());
    const attribute = element(SEQUENCE, id('2a864886f70d010904'), element(SET, sum));
    const signer = element(
      SEQUENCE,
      ...[
        ONE,
        element(SEQUENCE, NOBODY, ONE),
        algorithm(digest),
        element(CONTEXT_0, attribute),
        algorithm(signature),
      ],
      element(OCTET_STRING, this.#sign(element(SET, attribute))),
    );
    const octets = open(0x24, element(OCTET_STRING, Buffer.from(JSON.stringify(shown))));
    const content = open(SEQUENCE, id('2a864886f70d010701'), open(CONTEXT_0, octets));
    const data = open(SEQUENCE, ONE, element(SET, algorithm(digest)), content, element(SET, signer));
    return { pkcs7: toBase64(open(SEQUENCE, id('2a864886f70d010702'), open(CONTEXT_0, data))) };
  }

  #sign(message: Bytes): Bytes {
    return sign(this.#algorithms.hash, message, this.#key);
  }
}
