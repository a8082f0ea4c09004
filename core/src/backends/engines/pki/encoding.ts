/** Serial numbers, times, certificates and keys as clients write and read them. */

import { hasDamagedBlock, pem, pemBlocks } from '@holdfast/api/pem';
import { type Bytes, EMPTY, equalConstantTime, fromBase64, toBase64, utf8 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import type { KeyPair } from '../../../base/keys.ts';
import { badRequest } from '../../../base/refusal.ts';
import { rfc3339 } from '../../../base/time.ts';
import { type Certificate, readCertificate } from '../../../base/x509/certificate.ts';
import { type PublicKeyInfo, publicKeyInfoOf, traditionalKey } from '../../../base/x509/key-info.ts';
import type { Context } from '../../../model/logical/context.ts';
import type { Response } from '../../../model/logical/request.ts';

/** Formats a serial number for storage keys: whole bytes in lowercase hexadecimal. */
export function serialHex(serial: bigint): string {
  const digits = (serial < 0n ? -serial : serial).toString(16);
  return digits.length % 2 === 0 ? digits : `0${digits}`;
}

/** Converts a serial number as users write it to the form of `serialHex`. Returns undefined if it is malformed. */
export function parseSerial(given: string): string | undefined {
  const digits = given.slice(0, 512).replace(/^(?:serial=|0x)|[\s:.-]/gi, '');
  return /^[0-9a-f]{1,128}$/i.test(digits) ? serialHex(BigInt(`0x${digits}`)) : undefined;
}

const COLON = 0x3a;

export function withColons(hex: string): string {
  // A CRL has up to a million serial numbers, and a regular expression takes several times as long.
  const codes: number[] = [];
  for (let at = 0; at < hex.length; at++) {
    if (at > 0 && at % 2 === 0) codes.push(COLON);
    codes.push(hex.charCodeAt(at));
  }
  return String.fromCharCode(...codes);
}

/** Certificates have four digits for a year. */
const TIME_MAX = 253_402_300_799_000;

/** Parses an RFC 3339 time. */
export function parseMoment(name: string, given: string): number {
  const day = /^([1-9]\d{3}-\d\d-\d\d)T\d\d:\d\d:\d\d(?:\.\d{1,9})?(?:Z|[+-]\d\d:\d\d)$/i.exec(given)?.[1];
  const ms = day === undefined ? Number.NaN : Date.parse(given.toUpperCase());
  // Date reads the 30th of February as a day in March.
  if (day !== undefined && ms <= TIME_MAX && rfc3339(Date.parse(day)).startsWith(day)) return ms;
  throw badRequest(`${name} ${JSON.stringify(given.slice(0, 64))} is not a time like 2030-12-31T23:59:59Z`);
}

/** Encodes DER as PEM, without a trailing newline. */
export function pemOf(der: Bytes, label = 'CERTIFICATE'): string {
  return pem(label, toBase64(der)).trimEnd();
}

export type Block = { readonly label: string; readonly der: Bytes };

/** The maximum length of a document: more than a certificate with a thousand typical names. */
export const DOCUMENT_LENGTH_MAX: number = 128 * 1024;

/** Parses PEM blocks. Throws Refusal 400 for a truncated or encrypted one. */
export function blocksIn(given: string, lengthMax = DOCUMENT_LENGTH_MAX): readonly Block[] {
  if (given.length > lengthMax) throw badRequest(`the PEM text is longer than ${lengthMax} bytes`);
  if (/BEGIN ENCRYPTED|4,ENCRYPTED/.test(given))
    throw badRequest('the private key is encrypted; decrypt it first, with "openssl pkey -in FILE"');
  const blocks = pemBlocks(given).map(({ label, base64 }) => ({ label, der: fromBase64(base64) ?? EMPTY }));
  if (hasDamagedBlock(given) || blocks.some(({ label }) => /^(?:PKCS ?#?7|CMS)/.test(label)))
    throw badRequest('provided PEM block contained no data: a block is damaged or lacks its END line');
  return blocks.filter(({ label }) => !label.startsWith('EC PARAM'));
}

/** Parses a PEM certificate that may be followed by its chain, and returns the first. Throws Refusal 400 for anything else. */
export function certificateIn(given: string): Certificate {
  const blocks = blocksIn(given);
  if (blocks.length === 0)
    throw badRequest(
      'certificate could not be PEM-decoded; give the contents of the file, as certificate=@FILE',
    );
  const certificates = blocks.map(({ der }) => readCertificate(der));
  const [first] = certificates;
  if (first === undefined || !certificates.every((one) => one !== undefined))
    throw badRequest('certificate could not be parsed');
  const isInChain = (one: Certificate) =>
    one.isAuthority &&
    certificates.some((other) => other !== one && equalConstantTime(other.issuer, one.subject));
  if (!certificates.slice(1).every(isInChain))
    throw badRequest(
      'the PEM text contains several certificates that are not one chain; give one in each request',
    );
  return first;
}

/**
 * Returns the one block whose label ends with `label`, among certificates and other blocks. Throws Refusal 400 if there are
 * several.
 */
export function onlyBlock(given: string, label: string): Block | undefined {
  const blocks = blocksIn(given);
  const [wanted, more] = blocks.filter((block) => block.label.endsWith(label));
  if (more !== undefined)
    throw badRequest(`the PEM text contains more than one ${label}; give one in each request`);
  return wanted ?? blocks[0];
}

/** Parses a private key that can sign. Returns undefined for any other block. */
export function keyPairIn({ crypto }: Env, { label, der }: Block): KeyPair | undefined {
  const key = crypto.keys.read(pemOf(der, label));
  return (
    key?.privateKey &&
    publicKeyInfoOf(key.publicKey) && { publicKey: key.publicKey, privateKey: key.privateKey }
  );
}

export type Formats = { readonly format: string; readonly private_key_format: string };

export function checkFormat({ format }: Formats): void {
  if (!['pem', 'der', 'pem_bundle'].includes(format))
    throw badRequest('the "format" path parameter must be "pem", "der", or "pem_bundle"');
}

/** Encodes DER in the requested format: base64 for "der", and otherwise PEM. */
export function inFormat({ format }: Formats, der: Bytes, label?: string): string {
  return format === 'der' ? toBase64(der) : pemOf(der, label);
}

export function shownPrivateKey(formats: Formats, { privateKey }: KeyPair, { type }: PublicKeyInfo) {
  const [label, der] =
    formats.private_key_format === 'pkcs8'
      ? (['PRIVATE KEY', privateKey] as const)
      : traditionalKey(privateKey, type);
  return { private_key: inFormat(formats, der, label), private_key_type: type };
}

/** Returns the document. For the format pem_bundle it is preceded by its key, and followed by its chain. */
export function inBundle(
  { format }: Formats,
  document: string,
  key: string | undefined,
  chain: readonly string[] = [],
): string {
  return format === 'pem_bundle'
    ? [...(key === undefined ? [] : [key]), document, ...chain].join('\n')
    : document;
}

export const DER_CERTIFICATE = 'application/pkix-cert';
export const PEM_CERTIFICATES = 'application/pem-certificate-chain';

/** Builds a raw response. Empty content gives 204, as in Vault. */
export function rawResponse(contentType: string, content: Bytes | string): Response {
  return {
    status: content.length === 0 ? 204 : 200,
    raw: { contentType, bytes: typeof content === 'string' ? utf8(content) : content },
  };
}

/**
 * Returns a 304 response if the client's If-Modified-Since is after `changeTime`. As in Vault, the mount must be tuned to pass
 * the header.
 */
export function notModified(
  { request, mount }: Pick<Context, 'request' | 'mount'>,
  changeTime: number,
): Response | undefined {
  const header = 'if-modified-since';
  const isPassed = mount.config.passthroughRequestHeaders.some((name) => name.toLowerCase() === header);
  if (!isPassed || !(changeTime < Date.parse(request.headers[header] ?? ''))) return undefined;
  return {
    ...rawResponse('text/plain', EMPTY),
    status: 304,
    headers: { 'last-modified': new Date(changeTime).toUTCString() },
  };
}
