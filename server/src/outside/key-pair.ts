/** A certificate and its private key, in every PEM form that Go reads, and as editors and forms leave them. */
import type { KeyObject, PrivateKeyInput } from 'node:crypto';
import { certificatesPem, pemBlocks } from '@holdfast/api/pem';

export type KeyPair = { readonly cert: string; readonly key: string };

/** PEM header lines (RFC 1421), such as a comment. */
const HEADER_LINES = /(?<=KEY-----\r?\n)(?:[\w-]+:.*\r?\n)+/g;

const crypto = () => process.getBuiltinModule('node:crypto');

/** Normalizes a certificate and its key for OpenSSL. Both may be in the same text. Throws Error, which quotes neither. */
export function keyPair(certificates: string, keyText: string, passphrase?: string): KeyPair {
  const cert = certificatesPem(certificates);
  if (cert === '') throw new Error('failed to find any PEM data in the certificate');
  const key = privateKeyIn(keyText, passphrase);
  if (key === undefined) {
    throw new Error(
      keyText.includes('ENCRYPTED')
        ? 'the private key is encrypted, and its passphrase is missing or wrong'
        : 'failed to find any PEM data in the private key',
    );
  }
  if (!new (crypto().X509Certificate)(cert).checkPrivateKey(key))
    throw new Error('the private key does not match the certificate');
  return { cert, key: keyPem(key) };
}

/** The first private key of `text`. As in Go, its content tells its format, whatever its label says. */
export function privateKeyIn(text: string, passphrase = ''): KeyObject | undefined {
  const block = pemBlocks(text.replace(HEADER_LINES, '')).find(({ label }) => label.endsWith('PRIVATE KEY'));
  const der = Buffer.from(block?.base64 ?? '', 'base64');
  const readings: readonly PrivateKeyInput[] = [
    ...(['pkcs8', 'pkcs1', 'sec1'] as const).map((type) => ({ key: der, format: 'der' as const, type })),
    // OpenSSL's traditional encryption needs its header lines.
    { key: text },
  ];
  for (const reading of readings) {
    try {
      return crypto().createPrivateKey({ ...reading, passphrase });
    } catch {
      // The next format may fit.
    }
  }
  return undefined;
}

export function keyPem(key: KeyObject): string {
  return String(key.export({ type: 'pkcs8', format: 'pem' }));
}
