/**
 * PEM (RFC 7468) parsing for the server and the CLI. Every block is read, however its lines were wrapped, and a PKCS#7 bundle is
 * expanded into the blocks that it contains. OpenSSL's own reader silently skips a block after a byte-order mark.
 */
import { isPkcs7, readPkcs7 } from './pkcs7.ts';
import { decodeLeniently, NotText } from './text.ts';

declare function atob(base64: string): string;
declare function btoa(bytes: string): string;

export type PemBlock = { readonly label: string; readonly base64: string };

const LINE_LENGTH = 64;
const BLOCK = /-----BEGIN ([A-Z0-9 #]+)-----([^-]*)-----END \1-----/g;
/** The number of base64 characters that identify a PKCS#7 bundle. */
const HEAD_LENGTH = 24;
/** The first line of a block in another encoding than its file's: UTF-16 or UTF-32 read as UTF-8, or UTF-8 read as UTF-16. */
const MISREAD_BLOCK = /-\0+B\0+E\0+G|\u2d2d\u2d2d/;

/** Formats a PEM block as Go does, with a trailing newline. */
export function pem(label: string, base64: string): string {
  const lines: string[] = [];
  for (let at = 0; at < base64.length; at += LINE_LENGTH) lines.push(base64.slice(at, at + LINE_LENGTH));
  return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
}

/** Yields the blocks unmodified, with the white space in their base64. For callers that decode megabytes in steps. */
export function* rawBlocks(text: string): Generator<PemBlock> {
  for (const [, label = '', base64 = ''] of text.replaceAll(/\\r|\\n/g, '\n').matchAll(BLOCK))
    yield { label, base64 };
}

/**
 * Returns the blocks of a text, with PKCS#7 bundles expanded. A bundle may also be plain base64. Its label is ignored: Active
 * Directory calls it a CERTIFICATE.
 */
export function pemBlocks(text: string): readonly PemBlock[] {
  const blocks = [...rawBlocks(text)];
  if (blocks.length === 0) return bundled(text.replaceAll(/\s/g, '')) ?? [];
  return blocks.flatMap(({ label, base64: lines }) => {
    const base64 = lines.replaceAll(/\s/g, '');
    return bundled(base64) ?? { label, base64 };
  });
}

/** Whether a block lacks its first or last line, or holds something else than base64. */
export function hasDamagedBlock(text: string): boolean {
  return (text.match(/-----(?:BEGIN|END) /g)?.length ?? 0) > 2 * [...rawBlocks(text)].length;
}

export function isCertificate({ label }: PemBlock): boolean {
  return /^(?:X509 |TRUSTED )?CERTIFICATE$/.test(label);
}

/** Returns the certificates of a text or a file as PEM that OpenSSL reads completely. Empty when there is none. A file may throw NotText. */
export function certificatesPem(source: string | Uint8Array): string {
  return pemBlocks(typeof source === 'string' ? source : pemText(source))
    .filter(isCertificate)
    .map(({ label, base64 }) => pem(label, base64))
    .join('');
}

/**
 * The PEM of a file in UTF-8, in UTF-16 with a byte-order mark, or of a binary PKCS#7 bundle. Other binary files have no blocks.
 * Throws NotText if a block is in another encoding, because it would be skipped silently. `name` begins that message.
 */
export function pemText(file: Uint8Array, name = 'the file'): string {
  const text = pkcs7Pem(file) ?? decodeLeniently(file);
  if (MISREAD_BLOCK.test(text))
    throw new NotText(`${name} is neither UTF-8 nor UTF-16 with a byte-order mark`);
  return text;
}

/** Converts a binary PKCS#7 bundle to PEM. Undefined for any other file. */
export function pkcs7Pem(file: Uint8Array): string | undefined {
  return isPkcs7(String.fromCharCode(...file.subarray(0, HEAD_LENGTH)))
    ? pem('PKCS7', file.toBase64())
    : undefined;
}

function bundled(base64: string): readonly PemBlock[] | undefined {
  const found = isPkcs7(decoded(base64.slice(0, HEAD_LENGTH))) ? readPkcs7(decoded(base64)) : undefined;
  return (
    found && [
      ...found.certificates.map((der) => ({ label: 'CERTIFICATE', base64: btoa(der) })),
      ...found.crls.map((der) => ({ label: 'X509 CRL', base64: btoa(der) })),
    ]
  );
}

function decoded(base64: string): string {
  try {
    return atob(base64);
  } catch {
    // atob reports invalid base64 only by throwing.
    return '';
  }
}
